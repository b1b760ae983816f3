"""A subcommand refuses an option that it would ignore. The commands of mqadmin warn of it."""

import os

from harness.brokers import start_broker
from harness.servers import NAMES, crocket, says, servers


def check(code, text, command):
    done = crocket(command, check=False)
    assert done.returncode == code and text in done.stderr, done


names = servers.start("names", "namesrv --data names --broker-port 1")
says("warning: --broker-port has no effect", names.log)
check(1, "no broker is registered", "send orders -m x")
start_broker("store", "a", options=f"-n {NAMES}")
crocket("health --wait")
crocket("cert server --dir tls")

check(0, "delay level 10, by default 6m", "send orders -q -m x --delay 10")
check(2, "cannot be combined", "send orders -m x --delay 10 --delay-level 2")
check(2, "--key can be given only once", "send orders -m x --key a --key b")
check(2, "--broker has no effect with --address", "send orders -m x --address 127.0.0.1:10911 --broker b")
check(2, "--from has no effect with --from-beginning", "tail orders --from-beginning --from 1h --end")
check(2, "--raw has no effect with --json", "tail orders --raw --json --end")
check(2, "--key has an effect only with dump, export or stats", "store import --namesrvAddr 127.0.0.1:9876 -k other")
check(2, "--dry-run has an effect only with repair", "store import --dry-run new")
check(2, "--topic has an effect only with dump", "store repair --cut -t orders store")
check(2, "--since has an effect only with", "store backup --since 1h store copy")
check(2, "--topic has no effect with --queues", "store dump --queues -t orders store")
check(2, "--all has an effect only with check", "store stats --all store")
check(2, "--timeout has an effect only with --wait", "health --timeout 5")
check(2, "--interval has no effect with --once", "top --once -i 5")
check(2, "--protected has an effect only with add", "context list --protected")
check(2, "--name has no effect with renew", "cert renew --dir tls --name one")
check(2, "--change has no effect with --leave", "migrate --leave a --change true")
check(2, "--seed", "plan --messages 5M --seed 2")
check(2, "--rate has no effect with consume", "bench consume -t orders --count 1 --rate 1")
check(0, "warning: --topicName has an effect only with --groupName", "admin consumerProgress -t orders")
check(0, "warning: --clusterName has no effect with --brokerAddr", "admin updateTopic -b 127.0.0.1:10911 -c DefaultCluster -t orders")
check(0, "warning: -c is ignored", "admin printMsg -t orders -c GBK")
check(2, "--namesrv has no effect with --brokerAddr", "health -b 127.0.0.1:10911 --namesrv")
check(0, "counts only for tiered storage", "admin updateTopic -c DefaultCluster -t table -a +cleanup.policy=COMPACTION,+reserve.time=100")
check(2, "--tag can be given only once", "send tagged -m x --tag default --tag override")
check(2, "write --tag 'A || B'", "tail tagged --end --tag a --tag b")
for tag in "ab":
    crocket(f"send tagged -m {tag} --tag {tag}")
got = crocket("consume tagged -g both --tag a --tag b --count 2 --timeout 60s").stdout
assert sorted(line.split()[-1] for line in got.splitlines()) == ["a", "b"], got
assert "b" in crocket("consume tagged -g all --tag * --tag a --count 2 --timeout 60s").stdout.split()
assert not os.path.exists("new")
