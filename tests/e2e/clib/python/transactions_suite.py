"""A message comes if and only if its work was done, or the application is told. For pytest."""

import asyncio
import json
import os
import signal
import sqlite3
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path

import crocket
import pytest
from crocket import Consumer, Message, Producer, aio

PATIENCE_S = 60
HERE = Path(__file__).parent
HALVES, ENDS = "RMQ_SYS_TRANS_HALF_TOPIC", "RMQ_SYS_TRANS_OP_HALF_TOPIC"
PROGRAMS = {
    "example": ((HERE.parents[3] / "examples/python/transaction.py").read_text(), "py-transaction"),
    "manual": ((HERE.parents[3] / "docs/python-client.md").read_text().split("```python\n# orders.py\n")[1].split("```")[0], "orders"),
}

pytestmark = pytest.mark.crocket(transactionTimeOut=100, transactionCheckInterval=100, transactionOpBatchInterval=20, transactionCheckMax=10000)


def until(condition):
    end = time.monotonic() + PATIENCE_S
    while not condition():
        assert time.monotonic() < end
        time.sleep(0.02)


def stored(topic):
    with Producer() as client:
        return sum(client.find_offset(queue) for queue in client.queues(topic))


def await_questions():
    """Each question stores the half message again."""
    before = stored(HALVES)
    until(lambda: stored(HALVES) >= before + 4)


def tool(*words):
    return subprocess.run([os.environ["CROCKET"], *words], capture_output=True, text=True, timeout=PATIENCE_S).stdout


# ---- a producer and its own transactions ----


def test_an_open_transaction_is_not_checked(crocket_server):
    asked = []
    with Producer("shop", check=lambda message: bool(asked.append(message))) as producer:
        with producer.transaction(Message("t", "slow")):
            await_questions()
            assert not asked
        assert stored("t") == 1


def test_nor_is_one_of_a_task(crocket_server):
    async def check(_):
        return False

    async def main():
        async with aio.Producer("shop", check=check) as producer, producer.transaction(Message("t", "slow")):
            await asyncio.to_thread(await_questions)

    asyncio.run(main())
    assert stored("t") == 1


def test_a_dropped_transaction_is_checked(crocket_server):
    with Producer("shop", check=lambda _: True) as producer:
        for number in range(40):
            producer.transaction(Message("t", str(number))).__enter__()
        until(lambda: stored("t") == 40)


@pytest.mark.parametrize("saved", [False, True])
def test_the_check_decides_after_a_cancellation(crocket_server, saved):
    async def main():
        async with aio.Producer("shop", check=lambda _: saved) as producer:
            transaction = producer.transaction(Message("t", "cancelled"))
            with pytest.raises(asyncio.CancelledError):
                async with transaction:
                    raise asyncio.CancelledError
            await asyncio.to_thread(until, lambda: stored(ENDS))

    asyncio.run(main())
    assert stored("t") == saved


@pytest.mark.parametrize(("error", "comes"), [(TimeoutError, True), (ValueError, False)])
def test_the_check_decides_after_the_named_exceptions(crocket_server, error, comes):
    async def main():
        async with aio.Producer("shop", check=lambda _: True) as producer:
            with pytest.raises(TypeError, match="check_after"):
                producer.transaction(Message("t", "never"), check_after=True)
            with pytest.raises(error):
                async with producer.transaction(Message("t", "a lamp"), check_after=(KeyError, OSError)):
                    raise error
            await asyncio.to_thread(until, lambda: stored(ENDS))

    asyncio.run(main())
    assert stored("t") == comes


def test_a_cancellation_does_not_keep_a_commit_from_being_sent(crocket_server):
    async def place(producer, has_worked, release):
        async with producer.transaction(Message("t", "a lamp")):
            asyncio.get_running_loop().run_in_executor(None, release.wait)  # the only thread is busy
            has_worked.set()

    async def main():
        asyncio.get_running_loop().set_default_executor(ThreadPoolExecutor(1))
        has_worked, release = asyncio.Event(), threading.Event()
        async with aio.Producer("shop", check=lambda _: True) as producer:
            task = asyncio.create_task(place(producer, has_worked, release))
            await has_worked.wait()
            task.cancel()
            with pytest.raises(asyncio.CancelledError) as raised:  # its traceback refers to the transaction
                await task
            release.set()
            await asyncio.to_thread(until, lambda: stored("t") == 1)
            assert raised.tb

    asyncio.run(main())


# ---- another worker has a wrong check ----


@pytest.fixture
def hasty(crocket_server):
    """Starts a process whose check gives this answer at once, and waits until that has ended a transaction."""
    workers = []

    def start(answer):
        program = f"import crocket, sys\nwith crocket.Producer('shop', check=lambda _: {answer}): sys.stdin.read()"
        workers.append(subprocess.Popen([sys.executable, "-c", program], stdin=subprocess.PIPE))
        until(lambda: stored(ENDS))

    yield start
    for worker in workers:
        worker.communicate()


def test_a_commit_overrides_the_rollback_of_a_check(hasty):
    with Producer("shop", check=lambda _: None) as producer, producer.transaction(Message("t", "a lamp", keys="order-18")) as message:
        hasty(False)
    assert stored("t") == 1 and message.id not in tool("admin", "listDiscards", "--findings")
    assert not any(found.get("discarded") for found in json.loads(tool("where", "order-18", "--json"))["messages"])


def test_a_rollback_after_a_commit_is_an_error(hasty):
    async def main():
        async with aio.Producer("shop", check=lambda _: None) as producer, producer.transaction(Message("t", "a lamp")):
            await asyncio.to_thread(hasty, True)
            raise ZeroDivisionError

    with pytest.raises(crocket.Error, match="committed before this rollback"):
        asyncio.run(main())
    assert stored("t") == 1


def test_a_commit_that_is_not_heard_is_left_to_the_check(crocket_server, caplog):
    """The server hangs: once it had ended, that of another test could get its port, and respond."""
    server = crocket_server._process
    with Producer("shop", check=lambda _: None, mqClientApiTimeout=2000) as producer:
        try:
            with producer.transaction(Message("t", "a lamp")):
                server.send_signal(signal.SIGSTOP)
                os.waitpid(server.pid, os.WUNTRACED)
        finally:
            server.send_signal(signal.SIGCONT)
    assert "has not heard how a transaction ended" in caplog.text


# ---- the programs that we show, with several workers ----


@pytest.fixture
def worker(crocket_server, tmp_path):
    workers = []

    def start(program, *moment):
        (tmp_path / "program.py").write_text(program)
        command = [sys.executable, str(HERE / "transaction_worker.py"), "program.py", *moment]
        workers.append(subprocess.Popen(command, cwd=tmp_path, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1))
        assert said(workers[-1], "ready")
        return workers[-1]

    yield start
    for one in workers:
        one.kill()
        one.communicate()


def said(process, *words):
    return next(line.strip() for line in process.stdout if line.strip() in words)


# When the database of the first worker stalls, what happens then, whether a second one is asked meanwhile, and whether the order is saved.
CASES = [
    ("before the work", "goes on", True, False),  # the check comes first
    ("before the commit", "goes on", True, True),  # the check has to wait
    ("after the commit", "goes on", True, True),
    ("before the commit", "fail", True, False),
    ("after the commit", "fail", False, True),  # the response of the database is lost
    ("before the commit", signal.SIGKILL, True, False),
    ("after the commit", signal.SIGKILL, False, True),
    ("before the commit", signal.SIGINT, False, False),
    ("after the commit", signal.SIGINT, False, True),
]


@pytest.mark.parametrize(("moment", "then", "asked", "saved"), CASES)
@pytest.mark.parametrize("name", PROGRAMS)
def test_a_program_with_a_slow_database(worker, tmp_path, name, moment, then, asked, saved):
    program, topic = PROGRAMS[name]
    first = worker(program, moment)
    said(first, "stalls")
    if asked:
        said(worker(program), "asked")
        questions = stored(HALVES) + 4
        until(lambda: stored(ENDS) or (moment == "before the commit" and stored(HALVES) >= questions))
    if isinstance(then, str):
        print(then, file=first.stdin)
        assert said(first, "placed", "failed") == ("placed" if saved and then != "fail" else "failed")
    else:
        first.send_signal(then)
        first.wait()
        worker(program)
    until(lambda: stored(ENDS))
    with closing(sqlite3.connect(tmp_path / "shop.db", timeout=PATIENCE_S)) as db:
        assert db.execute("SELECT item FROM orders").fetchall() == [("a lamp",)] * saved
    assert stored(topic) == saved
    if saved:
        with Consumer("billing", topic) as consumer:
            assert [message.body for message in consumer.poll(timeout=PATIENCE_S)] == [b"a lamp"]
