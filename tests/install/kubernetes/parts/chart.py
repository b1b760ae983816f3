"""What needs no pod: helm's linter, the values' schema, and the API server's verdict on the manifests."""

import re
from pathlib import Path

from harness.cluster import ROOT
from harness.machines import run

from ..cluster import CHART, kubectl, shell
from ..results import check, fails, works

MANIFESTS = Path(ROOT, "packaging/kubernetes/crocket.yaml")
FILE = "--set-file apply.file=shop.yml"
ALL_OPTIONS = (
    f"{FILE} --set machines=5,openTo=192.0.2.0/24,users.secret=users,tls.secret=certificates,tls.only=true,apply.secret=shop,storage.className=fast"
    " --set separateNodes=true,proxy.pods=2,proxy.service.type=LoadBalancer,proxy.service.annotations.a=b"
    " --set 'imagePullSecrets[0].name=key,serviceAccount=rocketmq,nodeSelector.disk=fast,tolerations[0].key=own'"
)
CHOICE = "--set openTo=192.0.2.0/24"
SHARD = "--set shard.name=two,shard.of=main"


def plain():
    """It leaves openTo empty, so that the servers do not start until their user has chosen."""
    manifests = run("helm", "template", "rocketmq", f"{ROOT}/{CHART}", "--no-hooks", "--set", "openTo=any").stdout
    manifests = manifests.replace('value: "any"', 'value: "" # who may connect, such as 10.244.0.0/16. The servers do not start without it')
    return re.sub(r"^(# Source: |.*managed-by: Helm).*\n", "", manifests, flags=re.M)


def render(options="", chart=CHART, check=False, choice=CHOICE):
    return shell(f"helm template rocketmq {chart} -n shop {choice} {options}", check)


def validate(manifests):
    Path("manifests.yaml").write_text(manifests)
    return kubectl("apply --dry-run=server --validate=strict --warnings-as-errors -f manifests.yaml", check=False)


def documents(options=""):
    return {document.strip() for document in render(options, check=True).stdout.split("---\n")}


def check_shard():
    manifests = render(f"{ALL_OPTIONS} {SHARD}", check=True).stdout
    works("helm's linter takes a shard", shell(f"helm lint --strict {CHART} {ALL_OPTIONS} {SHARD}", check=False))
    works("and so does the API server", validate(manifests))
    kinds = sorted(re.findall(r"^kind: (\w+)", manifests, re.M))
    wanted = ["ConfigMap", "ConfigMap", "Job", "Job", "Job", "PodDisruptionBudget", "Service", "StatefulSet"]
    check("a shard has no proxy, no service for clients and no file to apply", kinds == wanted, why_not=str(kinds))
    jobs = re.findall(r"^kind: Job\nmetadata:\n  name: (.*)", manifests, re.M)
    check("its Jobs have different names, as Argo CD and Flux demand", len(set(jobs)) == 3, why_not=str(jobs))
    for options, count in ("machines=3", 3), ("machines=5", 5), ("machines=3,shard.firstMachines=5", 5), ("machines=5,shard.firstMachines=3", 3):
        joined = re.findall(r'--join, "(.*)"', render(f"{SHARD},users.secret=users,{options}").stdout)
        hosts = ",".join(f"main-{number}.main.$(NAMESPACE).svc.cluster.local:9876" for number in range(count))
        check(f"with {options} it joins {count} machines", set(joined) == {hosts}, why_not=str(joined))
    works("without users it trusts the Jobs of the whole cluster", render(SHARD), "value: main-trusted.")
    for options, reason in (
        ("shard.name=two", "shard.of has to name"),
        ("shard.of=main", "needs shard.name"),
        ("shard.name=two,shard.of=rocketmq", "not this one"),
        ("shard.name=first,shard.of=main", "/shard/name"),
        ("shard.name=Two,shard.of=main", "/shard/name"),
    ):
        fails(f"{options} is refused", render(f"--set users.secret=users,{options}"), reason)


def open_to(options):
    return set(re.findall(r'name: CROCKET_OPEN_TO\n +value: "(.*)"', render(options, check=True, choice="").stdout))


def check_choice():
    for remedy in "--set users.secret=", "--set openTo=":
        fails(f"without a choice the chart names {remedy}", render(choice=""), remedy)
    own = "rocketmq-pods.$(NAMESPACE).svc.cluster.local"
    for options, wanted in (
        ("users.secret=users", set()),
        ("config=authenticationEnabled=true", set()),
        ("openTo=any,proxy.pods=1", {"any"}),
        ("openTo={192.0.2.7,shop},proxy.pods=1", {f"192.0.2.7,shop,{own}"}),
        ("openTo=192.0.2.7,users.secret=users,proxy.pods=1", {f"192.0.2.7,{own}"}),
    ):
        served = open_to(f"--set '{options}'")
        check(f"with {options} the servers get the right openTo", served == wanted, why_not=str(served))
    fails("a line openTo in config is refused", render("--set config=openTo=any"), "--set openTo=")
    for kind in "NodePort", "LoadBalancer":
        fails(f"a proxy behind a {kind} needs users", render(f"--set openTo=any,proxy.pods=1,proxy.service.type={kind}"), "needs users")


def test():
    works("helm's linter", shell(f"helm lint --strict {CHART} {CHOICE}", check=False))
    check("crocket.yaml is up to date (run.sh write)", MANIFESTS.read_text() == plain())

    kubectl("create namespace shop")
    kubectl("label namespace shop pod-security.kubernetes.io/warn=restricted")
    works("the API server takes crocket.yaml, under restricted pod security", validate(MANIFESTS.read_text()))
    works("and the chart with all options", validate(render(ALL_OPTIONS, check=True).stdout))
    fails("but no misspelt field", validate(plain().replace("readinessProbe", "readyProbe")), "readyProbe")

    check("a file to apply restarts no machine", documents() < documents(FILE))
    check("nor does a proxy", {one for one in documents() if "kind: Job" not in one} < documents("--set proxy.pods=1"))
    fails("a misspelt option is refused", render("--set storge.size=1Gi"), "storge")
    fails("four machines are refused", render("--set machines=4"), "/machines")
    check_choice()
    check_shard()

    # As with --reuse-values from a release whose chart had no such values.
    shell(f"cp -r {CHART} older && sed -i '/^apply:/,/^$/d; /^shard:/,/^$/d; /^openTo:/d' older/values.yaml")
    works("it renders with the values of an older chart", render(chart="older"))
    works("with users in place of openTo", render(chart="older", choice="--set users.secret=users"))
    works("with a file too", render(FILE, "older"))
