"""A rolling upgrade under load, from the last release's chart and image to this one. Then users are turned on, and a proxy for clients outside."""

import os

from harness.machines import until

from .. import manual
from ..cluster import CHART, CLIENTS, IMAGE, MACHINES, check_no_refusals, check_stops_early, doctor, execute, get, install, kubectl, masters, shell, upgrade
from ..load import SECRET, USER, Client, Load
from ..results import fails, works
from ..rollouts import rollout, rollout_with_restart


def send_from_outside():
    manual.follow("proxy.advertise=mq.example.com")
    kubectl("rollout status deployment/rocketmq-proxy")
    # There is no load balancer, so the name leads to the service. The file is that of confine.sh.
    shell(f"echo {get('service rocketmq-proxy')['spec']['clusterIP']} mq.example.com >>/etc/hosts")
    until(lambda: shell(": </dev/tcp/mq.example.com/8080", check=False).returncode == 0, 20, "kube-proxy knows the proxy")
    send = "crocket send java5-plain -m 0 -n mq.example.com:8080"
    works("a client outside sends through the proxy", shell(f"ROCKETMQ_ACCESS_KEY={USER} ROCKETMQ_SECRET_KEY={SECRET} {send}", check=False))
    fails("but not without a key", shell(send, check=False), "ROCKETMQ_ACCESS_KEY")


def test():
    install("--wait", f"{os.environ['CROCKET_RELEASE']}/{CHART}", "crocket:released", open_to="")
    until(lambda: len(masters()) == len(MACHINES) and doctor().returncode == 0, 120, "the released cluster is well", 3)
    load = Load([Client("java5"), Client("go-sdk")])
    execute(f"crocket create user {USER} --secret {SECRET} --topic '*' --group '*'")

    check_stops_early("a missing openTo", f"--set image={IMAGE}", "--set openTo=")
    check_stops_early("a wrong openTo", f"--set image={IMAGE},openTo=192.0.2.0/99", "192.0.2.0/99", in_job=True)
    with rollout_with_restart(load, "from the last release"):
        upgrade(f"--set image={IMAGE},openTo={CLIENTS},config=fileReservedTime=96")
    works("the new pods have the new config", execute("cat /etc/crocket/broker.conf"), "fileReservedTime=96")

    with rollout(load, "users"):
        manual.follow("create secret generic rocketmq-users", "users.secret")
    fails("nobody sends without a key", shell("crocket send java5-ordered -m 0 -n rocketmq-nameserver.shop:9876", check=False), "ROCKETMQ_ACCESS_KEY")
    check_no_refusals()
    load.finish()
    send_from_outside()
