"""usage: proof.py LIBCROCKET. The query of examples/keda counts each unfinished task once, in a cluster of three.

A client of the HTTP port brings single tasks into each state, and a real Worker holds its tasks through a failover.
"""

import json
import os
import shutil
import sys
import time
import urllib.parse
from pathlib import Path

from harness.machines import until
from harness.peers import start_cluster
from harness.protocols.http_api import Connection, Json
from harness.servers import START_S, crocket, lines, output, servers

TOP = Path(__file__).resolve().parents[3]
sys.path.append(str(TOP / "build/python-packages"))
import yaml  # noqa: E402

EXAMPLE = (TOP / "examples/keda/scaled-object.yaml").read_text()
(TRIGGER,) = yaml.safe_load(EXAMPLE)["spec"]["triggers"]
QUERY = TRIGGER["metadata"]["query"]
PROMETHEUS, HOUR_S = "127.0.0.1:9090", 3600
BEGAN = time.monotonic()
WORKER = """
import os, time, crocket

def handle(message):
    print("begun", flush=True)
    while not os.path.exists("finish"):
        time.sleep(0.1)

with crocket.Worker("resize", "images", at_once=12, popInvisibleTime=5000) as worker:
    worker.consume(handle)
    worker.wait()
"""


def start_prometheus():
    discovery = [{"url": "http://127.0.0.2:5557/targets", "refresh_interval": "1s"}]
    job = {"job_name": "rocketmq", "scrape_interval": "1s", "http_sd_configs": discovery}
    Path("prometheus.yml").write_text(json.dumps({"scrape_configs": [job]}))
    servers.spawn("prometheus", f"--config.file=prometheus.yml --storage.tsdb.path=series --web.listen-address={PROMETHEUS}", os.environ.get("PROMETHEUS", "prometheus"))
    until(lambda: servers.check() or "ready to receive" in servers["prometheus"].log(), START_S, "Prometheus starts")


def start_worker():
    shutil.copy(TOP / "include/crocket/crocket.h", shutil.copytree(TOP / "python/crocket", "crocket"))
    shutil.copy(sys.argv[1], "crocket/libcrocket.so")
    Path("resize.py").write_text(WORKER)
    servers.spawn("worker", "resize.py", sys.executable, ("env", *os.environ.get("CLIB_ENV", "").split()))


def query(text):
    """Reads the response as KEDA does, which refuses several values. Returns None for an empty result."""
    found = Connection(PROMETHEUS).call("GET", "/api/v1/query?" + urllib.parse.urlencode({"query": text})).good().json()["data"]["result"]
    assert len(found) <= 1, found
    return float(found[0]["value"][1]) if found else None


def expect(tasks, what, brokers=9):
    """Only scrapes that begin after this call count, so that an old value cannot pass."""
    fresh = f"count(timestamp(up) > {time.time()})"
    try:
        until(lambda: query(fresh) == 9 and query("sum(up)") == brokers and query(QUERY) == tasks, 60, what, every=0.1)
    except TimeoutError:
        raise AssertionError(f"{what}: {query(QUERY)} instead of {tasks}, from {query('sum(up)')} brokers") from None
    print(f"{time.monotonic() - BEGAN:3.0f} s: {what}: {tasks}", flush=True)


def take(count):
    handles = []

    def has_all():
        handles.extend(task["handle"] for task in client.take("images", "resize", invisible=HOUR_S, max=count - len(handles), wait=1))
        return len(handles) == count

    until(has_all, START_S, f"the client gets {count} tasks", every=0)
    return handles


def is_dead():
    """A broker finds that a message has no attempts left when it is about to deliver it."""
    assert not client.take("images", "resize", wait=1)
    return '"body"' in output("tail %DLQ%resize --from-beginning --end --json")


def finish(handles):
    client.acknowledge("images", "resize", *handles)


assert f"```yaml\n{EXAMPLE[EXAMPLE.index('apiVersion') :]}```" in (TOP / "docs/monitoring.md").read_text(), "the manual shows another file"
start_cluster(metricsExporterType="PROM", httpPort=8082, slowMasterStepsAside=False)
start_prometheus()
client = Json("127.0.0.2:8082", START_S)

crocket("create topic images")
expect(0, "a topic without messages")
crocket("send images -q", input=lines(1, 12))
expect(12, "a group that does not exist")
crocket("create group resize --retries 1")
expect(12, "a group that has never run")

finish(take(3))
expect(9, "a backlog")
assert query('sum(rocketmq_consumer_lag_messages{consumer_group="resize"})') > 9, "replicas do report lags, which must not count"
long_task, *others = take(9)
expect(9, "tasks in flight")
finish(others)
expect(1, "one long task")
long_task = client.hide("images", "resize", long_task, HOUR_S)
expect(1, "a long task that has got more time")

client.hide("images", "resize", long_task, 1)  # it has failed
until(lambda: query('sum(crocket_group_lag{topic=~"%RETRY%.*"})') == 1, START_S, "the retry is due")
expect(1, "a retry that is due")
(retry,) = take(1)
expect(1, "a retry in flight")
client.hide("images", "resize", retry, 1)
until(is_dead, START_S, "the task is a dead letter", every=0)
expect(0, "a dead letter")
crocket("resend group resize")
expect(1, "a dead letter that was resent")
finish(take(1))
expect(0, "no tasks")

# A lag of 0 in another topic must not hide the tasks of this one.
crocket("create topic videos")
crocket("reset group resize --topic videos --to start")
crocket("delete topic images --yes")
crocket("create topic images")
crocket("send images -q", input=lines(1, 12))
expect(12, "a topic that the group has never read")
assert query('sum(crocket_group_lag{consumer_group="resize"})') == 0, "the case is not the one that was meant"

start_worker()
until(lambda: servers.check() or servers["worker"].log().count("begun") >= 12, START_S, "the Worker begins all tasks")
expect(12, "the tasks of a busy Worker")
has_tasks = [number for number in (1, 2, 3) if query(f'sum(crocket_group_lag{{instance=~"127.0.0.{number}:.*"}})')]
servers.pop(has_tasks[0]).crash()
expect(12, "tasks in flight after a failover", brokers=6)
Path("finish").touch()
expect(0, "a Worker that has finished", brokers=6)

for number in {1, 2, 3} & servers.keys():
    servers.pop(number).crash()
expect(None, "no broker", brokers=0)
assert TRIGGER["metadata"]["ignoreNullValues"] == "false", "KEDA would take that for 0, and stop busy workers"
