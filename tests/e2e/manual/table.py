"""What pages.py cannot read in the manual."""

from pathlib import Path

# The pages of e2e/manual. The others take minutes, or more of the processor; e2e-long/manual runs every page.
QUICK = {
    "README.md",
    "docs/access.md",
    "docs/backup.md",
    "docs/clients.md",
    "docs/concepts.md",
    "docs/console.md",
    "docs/first-steps.md",
    "docs/grpc.md",
    "docs/http.md",
    "docs/install.md",
    "docs/java.md",
    "docs/security.md",
    "docs/testing.md",
    "docs/tutorial.md",
}

PAGES_LEFT_OUT = {
    "docs/README.md": "the index",
    "docs/celery.md": "needs packages of PyPI; e2e:celery runs its programs and commands",
    "docs/client-settings.md": "a table of settings",
    "docs/known-issues.md": "has no commands",
    "docs/glossary.md": "has no commands",
    "docs/migration.md": "needs Java's servers; e2e:migrate",
    "docs/mirror.md": "two clusters; e2e:mirror and e2e:regions",
    "docs/performance.md": "measures for minutes",
    "docs/python-client.md": "needs packages of PyPI; e2e:clib_python runs its programs",
    "docs/scaling.md": "six machines; program/shards",
    "docs/secure-cluster.md": "four machines; program/secure_cluster",
    "docs/tiered-storage.md": "needs a bucket; e2e:tier",
}

# What runs before the first command of a page.
CONFIGURE = "printf 'mappedFileSizeCommitLog=16777216\\nbrokerName=broker-a\\nopenTo=192.0.2.0/24\\n' >/etc/crocket/broker.conf\n"
DEFAULT = CONFIGURE + "systemctl start crocket\n"
MESSAGES = DEFAULT + "crocket admin updateTopic -c DefaultCluster -t orders\ncrocket send orders --key order-17 -m hello\n"
SERVERS = """for i in 0 1 2; do
    crocket server --peers 127.0.0.1:9876,127.0.0.2:9976,127.0.0.3:10076 --namesrv-port $((9876 + i * 100)) --broker-port $((11011 + i * 100)) \\
        --data first-$i --set mappedFileSizeCommitLog=16777216 &
done
wait
export NAMESRV_ADDR='127.0.0.1:9876;127.0.0.2:9976;127.0.0.3:10076'
"""
BROKERS = """crocket namesrv --listen 127.0.0.1
export NAMESRV_ADDR=127.0.0.1:9876
for i in 0 1 2 3; do
    name=$(echo abcd | cut -c $((i + 1)))
    crocket broker --data /var/lib/crocket/$i --listen 127.0.0.1 --broker-port $((11011 + i * 100)) --grpc-port $((8081 + i)) --console-port -1 \\
        --set brokerName=broker-$name --set haListenPort=$((11012 + i * 100)) --set mappedFileSizeCommitLog=16777216 --set brokerIP1=127.0.0.1 --set enableLmq=true --set enableMultiDispatch=true
done
crocket admin updateTopic -b 127.0.0.1:11011 -t orders
"""
BEFORE = {
    "CHANGELOG.md": MESSAGES,
    "README.md": "crocket",
    "docs/access.md": CONFIGURE,
    "docs/apply.md": DEFAULT + f"sed '1,/^```yaml/d; /^```/,$d' {Path(__file__).resolve().parents[3]}/docs/apply.md >shop.yml",
    "docs/backup.md": MESSAGES,
    "docs/c-client.md": DEFAULT + "crocket create topic Orders; crocket admin updateSubGroup -c DefaultCluster -g billing",
    "docs/cluster.md": SERVERS,
    "docs/maintenance.md": SERVERS + "crocket health --wait; crocket create topic orders\n",
    "docs/configuration.md": "echo fileReservedTime=48 >broker.conf",
    "docs/durability.md": MESSAGES + "crocket store backup /var/lib/crocket DIR",
    "docs/consumer-groups.md": MESSAGES
    + "crocket consume orders -g shop --fail --max-attempts 1 --count 1; "
    + "POD_IP=127.0.0.1; \"$CROCKET\" consume orders -g billing >/dev/null & until crocket groups | grep '^billing  *1 '; do sleep 0.2; done",
    "docs/grpc.md": CONFIGURE + "echo grpcServerPort=8084 >>/etc/crocket/broker.conf; systemctl start crocket",
    "docs/first-steps.md": "",
    "docs/http.md": "",
    "docs/install.md": DEFAULT + "cp /etc/crocket/broker.conf .",
    "docs/monitoring.md": MESSAGES + "crocket create topic clicks; crocket send clicks -m hello; crocket create group shop",
    "docs/legacy.md": BROKERS,
    "docs/replicas.md": MESSAGES,
    "docs/retention.md": MESSAGES,
    "docs/security.md": "",
    "docs/testing.md": "",
    "docs/command-line.md": MESSAGES
    + "crocket consume orders -g shop --count 1; printf 'accessKey: admin\\nsecretKey: secret\\n' >prod.keys",
    "docs/topics.md": BROKERS,
    "docs/troubleshooting.md": MESSAGES + "crocket consume orders -g shop --count 1; crocket create user shop --secret shop-secret --topic orders",
    "docs/tutorial.md": f". {Path(__file__).resolve().parent}/tutorial.sh",
    "docs/upgrades.md": MESSAGES,
}

# What has to happen just before a command: (page, its beginning).
# The reader ends the servers of other terminals, and waits until their ports are free.
END_THEM = """kill $(cat /run/terminals); for pid in $(cat /run/terminals); do for i in $(seq 100); do \
grep -qs '^State:.[^Z]' /proc/$pid/status || break; sleep 0.1; done; done; : >/run/terminals; sleep 1"""
# A group has its master before its other replicas are in sync. Only the controller that leads tells.
IN_SYNC = """crocket health --wait; for i in $(seq 30); do for at in 1:9878 2:9978 3:10078; do \
"$CROCKET" admin getSyncStateSet -a 127.0.0.$at -c DefaultCluster 2>&1; done | sort -u | grep -c ^InSync | grep -qx 9 && break; sleep 1; done"""
CONTROLLERS = """sed 's/11:9878/11:9888/; s/12:9878/12:9898/' properties >controller.conf; ip address add 192.0.2.12/32 dev lo; \
for n in n1 n2; do sed s/SelfId=n0/SelfId=$n/ controller.conf >$n.conf; crocket controller -c $n.conf --data $n; done"""
MEMBER = """crocket broker --open-to 192.0.2.0/24 --data member --broker-port 11011 --grpc-port -1 --console-port -1 --set haListenPort=11012 \
--set brokerName=broker-a --set enableControllerMode=true --set controllerAddr=HOST:9878"""
CONTAINER = """port=12911; for n in x y z; do printf '%s\\n' brokerName=broker-$n listenPort=$((port += 100)) storePathRootDir=/var/lib/crocket/$n \
mappedFileSizeCommitLog=16777216 >/etc/crocket/broker-$n.conf; done; cp properties container.conf; "$CROCKET" container -c container.conf >container.log 2>&1 & \
for i in $(seq 300); do grep -qsx ready container.log && break; sleep 0.1; done"""
WHEN = {
    ("docs/legacy.md", "properties"): f'if grep -q brokerConfigPaths properties; then {CONTAINER}; else "$CROCKET" broker -c properties --listen 127.0.0.1 --check-config; fi',
    ("docs/access.md", "crocket set user shop --new-secret"): "export ROCKETMQ_ACCESS_KEY=admin ROCKETMQ_SECRET_KEY='a long secret'",
    ("docs/access.md", "properties"): "cat properties >>/etc/crocket/broker.conf; systemctl start crocket",
    ("docs/backup.md", "find"): "systemctl stop crocket",
    ("docs/backup.md", "crocket store export"): "systemctl start crocket",
    ("docs/maintenance.md", "crocket admin switchMaster"): IN_SYNC,
    ("docs/install.md", "properties"): "crocket server -c properties --check-config",
    ("docs/monitoring.md", "properties"): "crocket server -c properties --check-config",
    ("docs/production.md", "properties"): "cp properties /etc/crocket/broker.conf",
    ("docs/replicas.md", "properties"): f'if grep -q DLeger properties; then {CONTROLLERS}; else "$CROCKET" broker -c properties --listen 127.0.0.1 --check-config; fi',
    ("docs/replicas.md", "crocket admin getSyncStateSet"): "until crocket admin getControllerMetaData -a HOST:9878 | grep 'LeaderId.n[0-9]'; do sleep 0.2; done; "
    + MEMBER,
    ("docs/security.md", "sudo systemctl"): END_THEM,
    ("docs/security.md", "properties"): "if grep -q openTo properties; then crocket server -c properties --check-config; else crocket topics --tls-config properties; fi",
    ("docs/tutorial.md", "grep order-1"): "billed order-1 placed paid shipped",
    ("docs/tutorial.md", "rm bank-is-down"): "billed order-2 placed; is_dead_letter order-2; is_limited",
    ("docs/tutorial.md", "grep order-2"): "billed order-2 placed paid",
    ("docs/tutorial.md", "grep order-3"): "billed order-3 placed paid",
    ("docs/tutorial.md", "kill -9"): "is_ready_to_fail order-42",
    ("docs/tutorial.md", "grep order-42"): "billed order-42 placed paid",
    ("docs/consumer-groups.md", "crocket delete group GROUP"): "crocket send TOPIC -m hello; crocket consume TOPIC -g GROUP --count 1",
    ("docs/consumer-groups.md", "crocket delete group 'cache-*'"): "crocket create group cache-1",
    ("docs/command-line.md", "crocket delete group 'cache-*'"): "crocket create group cache-1",
    ("docs/command-line.md", "crocket consume"): "crocket send orders -m hello",
}

# Commands that cannot run here: (page, their beginning).
NAMED = "named in a sentence, without what it needs"
PACKAGES = "./dev check packages"
ROLES = "needs several machines; e2e:machines, e2e:controller"
README = "builds or downloads; e2e:readme runs it"
AWS = "needs an account; ./dev check cloud"
KUBERNETES = "needs a cluster; ./dev test kubernetes"
UNDECIDED = "needs the id of an open transaction; program/undecided_transactions"
LEFT_OUT = {
    ("README.md", "./dev run"): README,
    ("README.md", "./dev test"): "CI runs it",
    ("README.md", "python3 -m venv"): README,
    ("README.md", "CROCKET_LIBRARY"): README,
    ("docs/access.md", "crocket admin copy"): "needs a Java broker with users",
    ("docs/aws.md", "./dev package"): PACKAGES,
    ("docs/aws.md", "aws"): AWS,
    ("docs/aws.md", "crocket admin removeShard"): AWS,
    ("docs/aws.md", "secret="): AWS,
    ("docs/aws.md", "ssh"): AWS,
    ("docs/c-client.md", "cc shop.c"): "e2e:clib_python, with an installed library",
    ("docs/c-client.md", "NAMESRV_ADDR=127.0.0.1:9876 ./shop"): "e2e:clib_python",
    **{
        ("docs/change-capture.md", start): "needs PostgreSQL; e2e:capture runs these programs"
        for start in ("createdb ", "mvn ", "java ", "python ", "psql ", "sleep 2 && psql ")
    },
    ("docs/clients.md", "go "): "downloads; e2e:examples builds and runs this program",
    ("docs/clients.md", "node "): "needs the client; e2e:examples runs this program",
    ("docs/clients.md", "npm "): "downloads; e2e:examples runs this program",
    ("docs/cluster.md", "export NAMESRV_ADDR"): "the addresses of three machines",
    ("docs/maintenance.md", "crocket admin rollingRestart"): ROLES,
    ("docs/maintenance.md", "crocket admin addMachine"): ROLES,
    ("docs/maintenance.md", "crocket admin removeMachine"): ROLES,
    ("docs/maintenance.md", "crocket admin switchMaster -m"): ROLES,
    ("docs/maintenance.md", "sudo -u crocket crocket server"): "needs lost machines; program/lost_majority",
    ("docs/consumer-groups.md", "crocket skip"): "needs a queue that has been blocked for a minute",
    ("docs/durability.md", "crocket admin commitTransaction"): UNDECIDED,
    ("docs/durability.md", "crocket admin rollbackTransaction"): UNDECIDED,
    ("docs/grpc.md", "example"): "e2e:sdk, with this SDK",
    ("docs/grpc.md", "pip install"): "downloads; e2e:sdk installs it",
    ("docs/install.md", "docker"): "needs a Docker engine; ./dev check docker",
    ("docs/upgrades.md", "crocket admin rollingRestart"): ROLES,
    ("docs/upgrades.md", "for machine"): ROLES,
    ("docs/upgrades.md", "sudo dpkg"): PACKAGES,
    ("docs/upgrades.md", "zones="): AWS,
    ("docs/upgrades.md", "aws"): AWS,
    ("docs/legacy.md", "crocket container -c"): "does not end; WHEN starts it with the page's file",
    ("docs/java.md", "crocket server --ephemeral"): "e2e:examples, in Tested.java",
    ("docs/kubernetes.md", "docker"): KUBERNETES,
    ("docs/kubernetes.md", "for number"): KUBERNETES,
    ("docs/kubernetes.md", "helm"): KUBERNETES,
    ("docs/kubernetes.md", "kubectl"): KUBERNETES,
    ("docs/monitoring.md", "grep -o"): "needs the report of a crash; program/crash_report runs it",
    ("docs/replicas.md", "crocket controller -c controller.conf --take-over"): "needs Java's controllers; e2e:takeover",
    ("docs/testing.md", "crocket server --ephemeral"): NAMED,
    ("docs/testing.md", "example"): "needs pytest; e2e:clib_python runs these tests",
    ("docs/tutorial.md", "pip install"): "parts/manual.sh has installed it",
}
