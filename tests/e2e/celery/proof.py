"""The real Celery on Crocket. For harness/run.

usage: proof.py PACKAGES short|more|failover
"""

import itertools
import os
import re
import shlex
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime
from pathlib import Path

HERE = Path(__file__).parent
sys.path[:0] = [sys.argv[1], str(HERE)]
os.environ["PYTHONPATH"] = f"{sys.argv[1]}:{HERE}"
os.environ["PYTHONDONTWRITEBYTECODE"] = "1"

from crocket import Error, Message, Producer  # noqa: E402
from crocket.celery.names import name_of  # noqa: E402
from harness import peers, users  # noqa: E402
from harness.machines import until  # noqa: E402
from harness.servers import NAMES, crocket, output, says, servers, will_say  # noqa: E402
from kombu import Exchange, Queue  # noqa: E402
from kombu.exceptions import OperationalError  # noqa: E402
from support import INVISIBLE_S, LATE, PATIENCE_S, SOON_BACK, Application, Worker, await_all_acknowledged, await_steps, let_end, raises, steps  # noqa: E402

URL = f"crocket://{NAMES}"
LONGEST_DELAY_S = 4
OTHER_NAMES, OTHER_PORTS = "127.0.0.1:19876", "--namesrv-port 19876 --broker-port 20911 --grpc-port -1 --console-port -1"
SMALL = {"mappedFileSizeCommitLog": 1 << 24}


def names():
    """No two queues share a name, however much they resemble an escape."""
    queues = ["".join(letters) for length in range(1, 7) for letters in itertools.product("-.2DE_", repeat=length)]
    found = {name_of("celery", queue) for queue in queues}
    assert len(found) == len(queues) and all(re.fullmatch(r"[\w-]+", name, re.ASCII) for name in found)
    assert name_of("celery", "high-priority_mail") == "celery-high-priority_mail"


def several_queues():
    """Tasks that were sent before any worker ran arrive, each at a worker of its own queue."""
    app = Application(URL, accept_content=["json", "pickle"])
    queues = ["celery", "a.b", "a_b", "a-b", "a--2Eb", "%DLQ%é", "q" * 113]
    for queue in [*queues, "other"]:
        app.send("note", f"queue {queue}", queue=queue)
    Application(f"{URL}/tenant").send("note", "queue of a tenant")
    raises(ValueError, "too long", app.send, "note", "never", queue="q" * 114)
    # Each task gets a new process, which is forked from a worker whose library is at work.
    worker = app.worker("queues", f"-c 2 --max-tasks-per-child 1 -Q {','.join(queues)}")
    await_steps("queue ", len(queues))
    app.send("note", "binary", bytes(range(256)), serializer="pickle", compression="zlib")
    assert await_steps("binary")[0]["what"] == bytes(range(256)).hex()
    app.send("note", "first link", link=app.celery.signature("tasks.note", ["second link"], immutable=True))
    await_steps("second link")
    worker.stop()
    assert sorted((step["name"], step["queue"]) for step in steps("queue ")) == sorted((f"queue {queue}", queue) for queue in queues)
    assert not re.search("WARNING|ERROR", worker.log()), worker.log()
    says(r"^celery-a--2Eb ", "topics")
    await_all_acknowledged("celery-celery")


def later_starts():
    """The broker holds a task until it is due, also beyond its longest delay. Nothing runs early, or twice."""
    app = Application(f"{URL}/later", **LATE)
    worker = app.worker("later")
    began = time.time()
    app.send("note", "later soon", countdown=3)
    app.send("note", "later beyond", eta=datetime.fromtimestamp(began + 2.5 * LONGEST_DELAY_S, UTC))
    app.send("note", "later past", countdown=-5)
    distant = app.send("note", "later distant", countdown=10 * 365 * 86400)
    app.send("flaky", "flaky")
    says("waits for its delivery", f"where {distant.id} --topic later-celery", PATIENCE_S)
    times = {step["name"]: step["time"] - began for step in await_steps("later ", 3)}
    assert times["later soon"] >= 3 and times["later beyond"] >= 2.5 * LONGEST_DELAY_S, times
    tries = await_steps("flaky", 3)
    assert [step["what"] for step in tries] == ["try 0", "try 1", "try 2"]
    assert all(second["time"] - first["time"] >= 1.5 for first, second in itertools.pairwise(tries)), tries
    worker.stop()
    assert distant.id not in worker.log() and len(steps("later ")) == 3 and not any(step["again"] for step in steps("later "))


def killed_worker():
    """With acks_late a task stays hidden while it runs, and comes back when its worker dies."""
    app = Application(f"{URL}/killed", **LATE, **SOON_BACK)
    first = app.worker("killed-first")
    app.send("hold", "killed")
    await_steps("killed")
    second = app.worker("killed-second")
    time.sleep(1.6 * INVISIBLE_S)
    assert len(steps("killed")) == 1
    first.crash()
    await_steps("killed", 2)
    let_end("killed")
    found = [(step["what"], step["worker"], step["again"]) for step in await_steps("killed", 3)]
    assert found == [("began", "killed-first@test", False), ("began", "killed-second@test", True), ("ended", "killed-second@test", True)], found
    await_all_acknowledged("killed-celery")
    second.stop()


def warm_shutdown():
    """The running task ends and is acknowledged. The prefetched ones go to the next worker, and have lost no attempt."""
    crocket("create group warm-celery --retries 0")
    app = Application(f"{URL}/warm", **LATE | {"worker_prefetch_multiplier": 4})
    first = app.worker("warm-first")
    app.send("hold", "running")
    await_steps("running")
    for number in range(10):
        app.send("note", f"waiting {number}")
    first.will_log("] received", 2)
    first.terminate()
    first.will_log("Warm shutdown")
    time.sleep(2)  # Celery notices the signal in its next round
    let_end("running")
    first.ends_well()
    assert first.log().count("] received") < 11, "the first worker has taken the whole backlog"
    second = app.worker("warm-second")
    await_steps("waiting", 10)
    await_all_acknowledged("warm-celery")
    second.stop()
    assert [step["what"] for step in steps("running")] == ["began", "ended"]
    assert len(steps("waiting")) == 10 and not any(step["again"] for step in steps("waiting"))


def dead_letters():
    """What Celery cannot run is kept, and the worker goes on."""
    crocket("create group dead-celery --retries 1 --retry-delays 1s")
    app = Application(f"{URL}/dead", **LATE, worker_lost_wait=1, task_acks_on_failure=False)
    app.send("die", "poison")
    app.send("refuse", "refused")
    app.send("fail", "failed")
    app.send("misspelt", "unknown")
    with Producer() as producer:
        producer.send(Message("dead-celery", "a stranger"))
        producer.send(Message("dead-celery", '{"headers": 5}\nanother stranger'))
    app.send("note", "innocent")
    worker = app.worker("dead")
    for text in ("tasks.die", "tasks.refuse", "tasks.fail", "tasks.misspelt", "a stranger", "another stranger"):
        will_say(text, "tail %DLQ%dead-celery --from-beginning --end")
    await_steps("innocent")
    worker.stop()
    assert [len(steps(name)) for name in ("poison", "refused", "failed", "innocent")] == [2, 1, 1, 1]


def refusals():
    """What does not work says so, and leaves nothing behind."""
    app = Application(f"{URL}/refusals")
    done = app.command("inspect ping")
    assert done.returncode and "Crocket does not support" in done.stdout + done.stderr, done
    with app.celery.connection() as connection:
        raises(NotImplementedError, "events", app.celery.events.Receiver(connection).capture, limit=1, timeout=1)
    raises(NotImplementedError, "remote control", app.celery.control.revoke, "an id")
    raises(NotImplementedError, "crocket reset group refusals-celery", app.celery.control.purge)
    raises(NotImplementedError, "rpc://", Application(f"{URL}/refusals", result_backend="rpc://").send, "note", "never")
    raises(LookupError, "name the task's queue", app.send, "note", "never", exchange="nowhere", routing_key="nobody")
    raises(ValueError, "only letters", Application(f"{URL}/a-b").send, "note", "never")
    raises(ValueError, "tls_enable", Application(f"{URL}/ssl", broker_use_ssl=True).send, "note", "never")
    raises(Error, "tls.enabled", Application(URL, broker_transport_options={"tls_enabled": True}).send, "note", "never")
    raises(OperationalError, "127.0.0.1:9", Application("crocket://127.0.0.1:9").send, "note", "never", retry=False)
    assert set(re.findall(r"^refusals-\S+", output("topics"), re.M)) <= {"refusals-celery"}


def exchanges():
    """A topic exchange routes by the bindings of the sender's queues. The manual's command purges a queue."""
    app = Application(f"{URL}/routed")
    feeds = Queue("feeds", Exchange("news", "topic"), routing_key="feed.#")
    app.send("note", "purged", queue=feeds, routing_key="feed.old")
    raises(LookupError, "'mail.new'", app.send, "note", "never", queue=feeds, routing_key="mail.new")
    crocket("create group routed-feeds")
    crocket("reset group routed-feeds --topic routed-feeds --to end")
    app.send("note", "routed", queue=feeds, routing_key="feed.new")
    worker = app.worker("routed", "-c 1 -Q feeds")
    assert await_steps("routed")[0]["queue"] == "feed.new"
    app.send("flaky", "retried by its route", queue=feeds, routing_key="feed.flaky")
    await_steps("retried by its route", 3)
    await_all_acknowledged("routed-feeds")
    worker.stop()
    assert not steps("purged")


def outage():
    """While the only server is down, a send fails as Celery's users expect. Afterwards the same sender and worker go on."""
    command = f"server --data outage {OTHER_PORTS}"
    server = servers.start("outage-server", command, **SMALL, haListenPort=20912)
    rarely = {"pollNameServerInterval": 600_000}  # the worker must still look for its topic, which is created just before the crash
    app = Application(f"crocket://{OTHER_NAMES}", **LATE, task_publish_retry_policy={"max_retries": 1}, broker_transport_options=rarely)
    worker = app.worker("outage")
    app.send("note", "outage delayed", countdown=3)
    server.crash()
    raises(OperationalError, "127.0.0.1", app.send, "note", "never")
    servers.start("outage-server", command, **SMALL, haListenPort=20912)
    app.send("note", "outage over", retry_policy={"max_retries": 20})
    until(lambda: len({step["name"] for step in steps("outage ")}) == 2, PATIENCE_S, "both tasks have run")
    worker.stop()


def forked_sender():
    """A web server that has sent a task before it forks, without telling Celery."""
    program = """if True:
        import os, tasks
        tasks.note.delay("fork before")
        if child := os.fork():
            assert os.waitpid(child, 0)[1] == 0
        tasks.note.delay("fork parent" if child else "fork child")
        os._exit(0)  # whatever is not stored by now is lost
    """
    subprocess.run([sys.executable, "-c", program], env=Application(f"{URL}/forked").environment, check=True)
    assert sorted(re.findall(r'\["fork (\w+)"\]', output("tail forked-celery --from-beginning --end"))) == ["before", "child", "parent"]


def users_and_tls():
    """The manual's user and options, on a server that accepts only TLS."""
    address, secret = OTHER_NAMES, "a/secret@with:signs"
    crocket("cert server --name broker 127.0.0.1")
    tls = {"tls.config.file": "crocket-certs/broker.properties", "tls.server.mode": "enforcing", "tls.enable": "true"}
    servers.start("secure", f"server --data secure {OTHER_PORTS}", **SMALL, **users.USERS, **tls, haListenPort=20912)
    Path("client.properties").write_text("tls.enable=true\ntls.client.trustCertPath=crocket-certs/ca.pem\n")
    admin = users.environment("admin", address)
    crocket(f"create user shop --secret {secret} --topic celery-* --group celery-* --tls-config client.properties", env=admin)
    options = {"tls_enable": True, "tls_client_trustCertPath": "crocket-certs/ca.pem"}
    url = f"crocket://shop:a%2Fsecret%40with%3Asigns@{address}"
    app = Application(url, **LATE, broker_transport_options=options)
    app.send("flaky", "secure flaky", queue="under_score")
    app.send("refuse", "secure refused", queue="under_score")
    worker = app.worker("secure-worker", "-c 1 -Q under_score")
    await_steps("secure flaky", 3)
    says("tasks.refuse", "tail %DLQ%celery-under_score --from-beginning --end --tls-config client.properties", PATIENCE_S, env=admin)
    worker.stop()
    assert "signs" not in worker.log()
    reminder = app.send("note", "never", countdown=3600, queue="under_score")
    listing = f"delayed celery-under_score --key {reminder.id} --tls-config client.properties"
    says(reminder.id, listing, PATIENCE_S, env=admin)
    crocket(f"{listing} --cancel", env=admin)
    raises(Error, "signature", Application(f"crocket://shop:wrong@{address}", broker_transport_options=options).send, "note", "never")
    raises(Error, "permission", Application(f"{url}/foreign", broker_transport_options=options).send, "note", "never")
    crocket("cert server --dir foreign-certs --name broker 127.0.0.1")
    distrustful = Application(url, broker_transport_options=options | {"tls_client_trustCertPath": "foreign-certs/ca.pem"})
    raises(OperationalError, "no TLS connection", distrustful.send, "note", "never", retry=False)


def pool(name):
    """The pool runs tasks side by side, as many as it should, and sends from its tasks."""
    at_once = 1 if name == "solo" else 3
    app = Application(f"{URL}/{name}", **LATE, task_send_sent_event=True)
    worker = app.worker(name, f"-P {name} -c {at_once} --task-events")
    for _ in range(at_once):
        app.send("hold", f"{name} hold")
    await_steps(f"{name} hold", at_once)
    for number in range(50):
        app.send("note", f"{name} note {number}")
    app.send("flaky", f"{name} flaky")
    let_end(f"{name} hold")
    await_steps(f"{name} ", 2 * at_once + 50 + 3)
    await_all_acknowledged(f"{name}-celery")
    worker.stop()
    assert len(steps(f"{name} ")) == 2 * at_once + 50 + 3


def gevent_shutdown():
    """The worker runs the task that waited for its pool, and one from the last round of Celery's loop. The others go back."""
    app = Application(f"{URL}/green", **LATE)
    for number in range(8):
        app.send("hold", f"green {number}")
    worker = app.worker("green", "-P gevent -c 1 --prefetch-multiplier 8")
    await_steps("green ")
    worker.terminate()
    worker.will_log("Warm shutdown")
    for number in range(8):
        let_end(f"green {number}")
    worker.ends_well()
    assert len({step["name"] for step in steps("green ")}) <= 3


def manual():
    """The programs and commands of the manual, as they stand there."""
    page = (HERE.parents[2] / "docs/celery.md").read_text()
    application, *programs = re.findall(r"^```python\n(.*?)^```$", page, re.S | re.M)
    Path("manual").mkdir()
    Path("manual/tasks.py").write_text(application)
    environment = os.environ | {"PYTHONPATH": f"{sys.argv[1]}:manual"}
    for command in re.findall(r"^crocket (.*)", page, re.M):
        crocket("", *shlex.split(command))
    for program in programs:
        subprocess.run([sys.executable, "-c", program], env=environment, check=True)
    worker = Worker("manual", "-A tasks worker -c 1", environment)
    worker.will_log("resizing cat.png")
    worker.stop()


def failover():
    """The machine of the first URL dies while tasks are sent, wait and run. Each task whose send has returned runs."""
    peers.start_cluster()
    app = Application(";".join(f"crocket://{address}" for address in peers.name_servers()), **LATE, **SOON_BACK)
    worker = app.worker("failover", "-c 5")
    for _ in range(3):
        app.send("hold", "running")
    await_steps("running", 3)
    for number in range(120):
        if number == 60:
            servers[1].crash()
        app.send("note", f"task {number}", countdown=5 if number % 4 == 0 else None)
        time.sleep(0.02)
    let_end("running")
    until(lambda: len({step["name"] for step in steps("task ")}) == 120, PATIENCE_S, "all tasks have run")
    await_all_acknowledged("celery-celery")
    worker.stop()
    assert sum(step["what"] == "ended" for step in steps("running")) >= 3
    assert "Connection to broker lost" not in worker.log()
    # A process that starts now finds the cluster by the other URLs.
    subprocess.run([sys.executable, "-c", "import tasks; tasks.note.delay('new')"], env=app.environment, check=True)


def side_by_side(*cases):
    servers.start("server", "server --data data", **SMALL, timerMaxDelaySec=LONGEST_DELAY_S)
    with ThreadPoolExecutor(len(cases)) as threads:
        errors = [error for running in [threads.submit(case) for case in cases] if (error := running.exception())]
    if errors:
        raise ExceptionGroup("cases have failed", errors)


Path("steps").touch()
match sys.argv[2]:
    case "short":
        side_by_side(names, several_queues, later_starts, killed_worker, warm_shutdown, dead_letters, refusals, forked_sender, users_and_tls)
    case "more":
        side_by_side(manual, exchanges, outage, gevent_shutdown, lambda: pool("solo"), lambda: pool("threads"), lambda: pool("gevent"))
    case "failover":
        failover()
    case _:
        sys.exit(__doc__)
