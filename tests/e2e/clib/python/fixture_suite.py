"""The fixture crocket_server, as pytest finds it in the installed package."""

import os
import subprocess
import sys
import threading
import time

import crocket
import pytest
from crocket.testing import Server

pytestmark = pytest.mark.crocket(brokerName="of-the-module", defaultTopicQueueNums=2)


def until(condition):
    end = time.monotonic() + 30
    while not condition():
        assert time.monotonic() < end
        time.sleep(0.05)


@pytest.mark.parametrize("turn", [1, 2])
def test_each_test_has_an_empty_server(crocket_server, turn):
    assert os.environ["NAMESRV_ADDR"] == crocket_server.namesrv
    with crocket.Producer() as producer:
        assert producer.send(crocket.Message("orders", "a book", sharding_key="k")).offset == 0


@pytest.mark.crocket(brokerName="of-the-test")
def test_the_closest_marker_wins(crocket_server):
    with crocket.Producer() as producer:
        producer.send(crocket.Message("orders", "a book"))
        until(lambda: len(producer.queues("orders")) == 2)
        assert all("of-the-test" in str(queue) for queue in producer.queues("orders"))


def test_a_failed_message_soon_becomes_a_dead_letter(crocket_server):
    with crocket.Producer() as producer:
        producer.send(crocket.Message("orders", "a book"))
    attempts = []
    with crocket.Consumer("billing", "orders", maxReconsumeTimes=3) as consumer:
        consumer.consume(lambda message: attempts.append(message) or False)
        until(lambda: len(attempts) == 4)  # with the usual delays after 100 s


def test_the_largest_message_fits(crocket_server):
    with crocket.Producer(sendMsgTimeout=30000) as producer:
        producer.send(crocket.Message("orders", os.urandom(4 << 20)))


def test_stop_removes_the_data(crocket_server):
    assert os.path.isdir(crocket_server.data)
    crocket_server.stop()
    assert not os.path.exists(crocket_server.data)


def test_it_outlives_the_thread_that_started_it():
    servers = []
    thread = threading.Thread(target=lambda: servers.append(Server()))
    thread.start()
    thread.join()
    with servers[0] as server, crocket.Producer(namesrvAddr=server.namesrv) as producer:
        time.sleep(0.5)
        producer.send(crocket.Message("orders", "a book"))


def test_failed_starts_say_why(monkeypatch):
    with pytest.raises(RuntimeError, match="did you mean enablePropertyFilter"):
        Server(enablePropertyFiltre=True)
    monkeypatch.setenv("CROCKET", "/nowhere/crocket")
    with pytest.raises(FileNotFoundError, match="set the variable CROCKET"):
        Server()


def test_the_package_does_not_need_pytest():
    subprocess.run([sys.executable, "-c", "import sys; sys.modules['pytest'] = None; import crocket, crocket.aio"], check=True)
