"""The fixture crocket_server, as pytest finds it in the installed package."""

import json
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


SHOP = """
topics:
  orders: {queues: 3, ordered: true}
groups:
  billing: {retries: 5}
users:
  shop: {secret-env: SHOP_SECRET, produce: [orders]}
  mailer: {secret-file: absent.txt}
  exported: {}
"""
PROJECT = """
import crocket, pytest
pytestmark = [pytest.mark.crocket(autoCreateTopicEnable=False), pytest.mark.crocket_apply("two.yml")]

def queues(*topics):
    with crocket.Producer() as producer:
        return [len(producer.queues(topic)) for topic in topics]

def test_of_all(crocket_server):
    assert queues("orders", "mails") == [3, 2]

@pytest.mark.crocket_apply("five.yml")
def test_the_closest_comes_last(crocket_server):
    assert queues("orders", "mails") == [3, 5]

@pytest.mark.crocket_apply("wrong.yml")
def test_wrong(crocket_server):
    pass
"""


def test_a_project_applies_its_files(crocket_server, tmp_path):
    own = {"current": "own", "contexts": {"own": {"namesrvAddr": crocket_server.namesrv, "protected": True}}}
    files = {
        "pytest.ini": "[pytest]\ncrocket_apply = shop.yml",
        "shop.yml": SHOP,
        "two.yml": "topics: {mails: {queues: 2}}",
        "five.yml": "topics: {mails: {queues: 5}}",
        "wrong.yml": "topics:\n  mails: {queus: 5}",
        "tests/test_shop.py": PROJECT,
        "crocket/contexts.json": json.dumps(own),
    }
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(text)
    environment = {**os.environ, "XDG_CONFIG_HOME": str(tmp_path), "CROCKET_CONTEXT": "own"}
    command = [sys.executable, "-m", "pytest", "--strict-markers", "--strict-config"]
    said = subprocess.run(command, cwd=tmp_path / "tests", env=environment, capture_output=True, text=True, check=False).stdout
    assert "2 passed, 1 error" in said and 'wrong.yml, line 2: topic mails has no setting "queus"' in said, said
    assert "orders" not in subprocess.check_output([os.environ["CROCKET"], "export"], text=True)


@pytest.mark.crocket(authenticationEnabled=True, authorizationEnabled=True, initAuthenticationUser='{"username":"admin","password":"admin-secret"}')
def test_the_users_of_a_file_can_be_tested(crocket_server, tmp_path, monkeypatch):
    (tmp_path / "shop.yml").write_text(SHOP)
    with monkeypatch.context() as patch:
        patch.setenv("SHOP_SECRET", "shop-secret")
        patch.setenv("ROCKETMQ_ACCESS_KEY", "developer")
        patch.setenv("ROCKETMQ_SECRET_KEY", "of another cluster")
        crocket_server.apply(tmp_path / "shop.yml")
    crocket_server.apply(tmp_path / "shop.yml")  # without the variable the secret stays
    with crocket.Producer(accessKey="shop", secretKey="shop-secret") as producer:
        producer.send(crocket.Message("orders", "a book", sharding_key="k"))


def test_the_package_does_not_need_pytest():
    subprocess.run([sys.executable, "-c", "import sys; sys.modules['pytest'] = None; import crocket, crocket.aio"], check=True)
