"""What operators look at: crocket doctor, the console, the alerts of a real Prometheus, and the history. Each names troubles in its way."""

import argparse
import json
import os
import subprocess
import time
from typing import Any, NamedTuple

from harness.cluster import GROUPS, ROOT, Cluster, address, run

ALERTS = f"{ROOT}/packaging/monitoring/alerts.yml"
FIRST_METRICS_PORT = 5557
PROMETHEUS = "127.0.0.1:9090"


class Told(NamedTuple):
    """One thing that a face says."""

    name: str  # of the trouble, the alert or the event
    text: str
    mend: str


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--prometheus", default=os.environ.get("PROMETHEUS") or "prometheus", help="its executable")


def fetch(url: str) -> Any:
    done = run("curl", "-s", "--noproxy", "*", "--max-time", "5", url, check=False)
    try:
        return json.loads(done.stdout)
    except ValueError:
        return {}


class Faces:
    def __init__(self, cluster: Cluster, prometheus: str, asks_s: int = 10) -> None:
        """asks_s: how often Prometheus asks the brokers and looks at its rules."""
        self.cluster = cluster
        self.began_ms = 0
        folder = os.path.join(cluster.folder, "prometheus")
        os.makedirs(folder)
        roles = cluster.setup.roles
        brokers = [
            machine
            for machine in cluster.machines
            if not roles.get(machine, "").startswith("namesrv") and machine not in cluster.setup.spare
        ]
        targets = [
            f"{address(machine)}:{FIRST_METRICS_PORT + 10 * group}" for machine in brokers for group in range(1 if roles else GROUPS)
        ]
        settings = {
            "global": {"scrape_interval": f"{asks_s}s", "evaluation_interval": f"{asks_s}s", "scrape_timeout": f"{min(asks_s, 5)}s"},
            "rule_files": [ALERTS],
            "scrape_configs": [{"job_name": "rocketmq", "static_configs": [{"targets": targets}]}],
        }
        with open(f"{folder}/prometheus.yml", "w", encoding="utf-8") as file:
            json.dump(settings, file)  # which is YAML
        with open(f"{folder}/log", "w", encoding="utf-8") as log:
            command = [
                prometheus,
                f"--config.file={folder}/prometheus.yml",
                f"--storage.tsdb.path={folder}/data",
                f"--web.listen-address={PROMETHEUS}",
            ]
            subprocess.Popen(command, stdout=log, stderr=log, env={**os.environ, "GOMAXPROCS": "1"})

    def doctor(self) -> list[Told]:
        return [Told(f["name"], f["text"], f["mend"]) for f in self.cluster.json("doctor").get("findings", [])]

    def console(self) -> list[Told]:
        """What the console's first line and the list behind it have, the worst first."""
        cookies = os.path.join(self.cluster.folder, "cookies")
        ask = ("curl", "-s", "--max-time", "15", "-b", cookies, "-c", cookies, "-H", "Content-Type: application/json")
        setup = self.cluster.setup
        viewer = self.cluster[self.cluster.viewer]
        if setup.user and not os.path.exists(cookies):
            viewer.run(*ask, "-d", json.dumps({"name": setup.user, "secret": setup.secret}), "http://127.0.0.1:8080/api/login")
        done = viewer.run(*ask, "http://127.0.0.1:8080/api/health", check=False)
        try:
            return [Told(f["name"], f["text"], f["mend"]) for f in json.loads(done.stdout).get("findings", [])]
        except ValueError:
            return [Told("console-silent", done.stdout, "")]

    def alerts(self) -> list[Told]:
        """The firing alerts."""
        answer = fetch(f"http://{PROMETHEUS}/api/v1/alerts")
        if "data" not in answer:
            return [Told("prometheus-silent", str(answer), "")]
        firing = [a for a in answer["data"]["alerts"] if a["state"] == "firing"]
        return [Told(alert_name(a["labels"]), a["annotations"]["summary"], a["annotations"]["description"]) for a in firing]

    def history(self) -> list[Told]:
        """Events since begin()."""
        events = self.cluster.json("history", "--events", "--last", "1h").get("events", [])
        return [Told(e["event"], e["text"], e["mend"]) for e in events if e["at"] >= self.began_ms]

    def begin(self) -> None:
        self.began_ms = int(time.time() * 1000)


def alert_name(labels: dict[str, str]) -> str:
    """RocketMQTrouble is one alert for many troubles."""
    return labels["alertname"] + (f" {labels['trouble']}" if "trouble" in labels else "")
