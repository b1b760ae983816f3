"""Two tenants: whatever one sends to a master, a slave, a proxy or the console, it sees and changes nothing of the other."""

import sys

from harness.servers import servers
from server.tenants import cases, controls, tables
from server.tenants.clients import Remoting
from server.tenants.deployment import CONSOLE, PORTS, start_brokers, start_proxy
from server.tenants.http_port import sweep_http
from server.tenants.judge import Judge
from server.tenants.sweep import Sweep
from server.tenants.tenant import Tenant


def test():
    start_brokers()
    admin = Remoting(PORTS["master"][0], "admin")
    bank, shop = (Tenant(name, admin, PORTS["master"][0]) for name in ("bank", "shop"))
    start_proxy()
    judge = Judge(admin, bank, {place: ports[1] for place, ports in PORTS.items() if place != "slave"})
    sdks = cases.sdk_producers(bank)
    for case in cases.CASES:
        case(shop, bank, judge)
        judge.after(case.__name__.replace("_", " "), shop.connection)
    shop.connection.close()  # nobody would answer the broker's requests to it
    controls_end = controls.begin(admin, judge)
    judge.after("retention, rate, hand-over and lanes of others")
    sweep = Sweep(shop, bank, judge)
    sweep_http(sweep)
    for place, (remoting, grpc, admin_service) in PORTS.items():
        sweep.remoting(place, remoting)
        sweep.grpc(place, grpc, "grpc")
        sweep.grpc(f"Admin service of the {place}", admin_service, "admin")
    sweep.console(CONSOLE)
    controls_end()
    cases.undecided_transactions(bank, judge, sdks)
    derived = [f"%RETRY%{shop.group}", f"%RETRY%{shop.group}+{shop.topic}", f"%DLQ%{shop.group}", shop.light, shop.lite]
    judge.search("in the end", [shop.topic, shop.chats, *derived])
    servers.check()
    return sweep.count, judge.failures


if missing := tables.missing_rows():
    sys.exit(f"tests/harness/data/permissions.tsv has no row for {', '.join(missing)}")
count, failures = test()
print(f"{count} requests, {failures} failures")
sys.exit(bool(failures))
