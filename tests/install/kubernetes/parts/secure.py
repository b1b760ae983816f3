"""An installation with users, only TLS and a proxy, and the Job that applies a file."""

import textwrap
from pathlib import Path

from .. import manual
from ..cluster import MACHINES, await_ready, check_stops_early, doctor, execute, install, kubectl, pod_ids, shell, upgrade
from ..results import check, fails, works

KEYLESS = "env -u ROCKETMQ_ACCESS_KEY -u ROCKETMQ_SECRET_KEY"


def job_log():
    return kubectl("logs job/rocketmq-apply")


def stored():
    return execute("crocket tail orders --from-beginning --end --raw", MACHINES[2], check=False)


def install_everything():
    kubectl("create namespace shop")
    kubectl("label namespace shop pod-security.kubernetes.io/enforce=restricted")
    # These would need escapes in JSON or in a configuration file.
    keys = "accessKey=admin", 'secretKey=a "long" secret', "innerKey=another: secret"
    kubectl("create secret generic rocketmq-users" + "".join(f" --from-literal='{key}'" for key in keys))
    manual.follow("crocket cert server", "create secret")
    manual.follow("create secret generic shop-secrets", "SHOP_SECRET")
    Path("windows.yml").write_bytes(textwrap.indent(Path("shop.yml").read_text(), "  ").replace("\n", "\r\n").encode("utf-8-sig"))
    # Without --wait, so that the Job starts together with the machines.
    install(
        "--set proxy.pods=1,users.secret=rocketmq-users,tls.secret=rocketmq-tls,tls.only=true"
        " --set apply.secret=shop-secrets --set-file apply.file=windows.yml",
        open_to="",
    )
    works("the Job waits for the cluster, and applies the file", job_log(), "3 changed")
    await_ready()
    for machine in MACHINES:
        queues = execute("crocket admin updateOrderConf -m get -t orders -n localhost:9876", machine).stdout
        check(f"{machine} has the ordered topic on all brokers", all(f"broker-{group}:2" in queues for group in "abc"), why_not=queues)
    works("crocket doctor finds nothing", doctor())


def check_access():
    kubectl("rollout status deployment/rocketmq-proxy")
    user = "env ROCKETMQ_ACCESS_KEY=shop ROCKETMQ_SECRET_KEY='a third secret'"
    for name, address in ("a machine", "rocketmq-nameserver.shop:9876"), ("the proxy", "rocketmq-proxy.shop:8080"):
        send = f"crocket send orders -m 'through {name}' -n {address}"
        works(f"the file's user sends through {name}", execute(f"{user} {send}", check=False))
        works("the message is there", stored(), f"through {name}")
        fails("nobody does without a key", execute(f"{KEYLESS} {send}", check=False), "ROCKETMQ_ACCESS_KEY")
        fails("or without TLS", execute(f"env -u JAVA_OPT {send}", check=False), "TLS")
    works("the readiness check needs no key", execute(f"{KEYLESS} crocket health --ready", check=False))


def check_jobs():
    before = pod_ids()
    said = manual.follow("apply.file=shop.yml")
    check("the same file changes nothing", "0 changed" in said, why_not=said)
    Path("wrong.yml").write_text(Path("shop.yml").read_text().replace("retries", "retrys"))
    fails("a wrong file fails the upgrade", upgrade("--set-file apply.file=wrong.yml", check=False), "rocketmq-apply")
    works("the log names its line", job_log(), "line 5")
    prune = "--set apply.file=topics:,apply.prune=true"
    fails("a risk fails the upgrade", upgrade(prune, check=False), "rocketmq-apply")
    works("the log says that nothing was changed", job_log(), "nothing was changed")
    works("the topic has its messages", stored(), "through a machine")
    upgrade(f"{prune},apply.acceptRisks=true")
    works("an accepted risk is taken", job_log(), "delete topic orders")
    check("no machine has restarted for these", pod_ids() == before)


def check_certificates():
    machines = [f"{machine}.rocketmq.shop.svc.cluster.local" for machine in MACHINES]
    names = [*machines, "rocketmq-proxy.shop", "rocketmq-nameserver.shop"]
    for number, missing in enumerate(names[2:]):
        name = f"short-{number}"
        shell(f"crocket cert server --dir certs --name {name} {' '.join(one for one in names if one != missing)}")
        kubectl(f"create secret generic {name} --from-file=tls.crt=certs/{name}.pem --from-file=tls.key=certs/{name}-key.pem --from-file=ca.crt=certs/ca.pem")
        check_stops_early(f"a certificate without {missing}", f"--set tls.secret={name}", f"does not name {missing}", in_job=True)


def test():
    install_everything()
    check_access()
    check_certificates()
    check_jobs()
