"""usage: python3 -m tenants CROCKET, in an empty directory on a machine without other servers (tests/program/tenants.sh)"""

import sys

from . import cases, controls, tables
from .clients import Remoting
from .http_port import sweep_http
from .judge import Judge
from .servers import CONSOLE, PORTS, Servers
from .sweep import Sweep
from .tenant import Tenant


def test(servers):
    servers.start()
    admin = Remoting(PORTS["master"][0], "admin")
    bank, shop = (Tenant(name, admin, PORTS["master"][0]) for name in ("bank", "shop"))
    servers.start_proxy()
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
    derived = [f"%RETRY%{shop.group}", f"%RETRY%{shop.group}_{shop.topic}", f"%DLQ%{shop.group}", shop.light, shop.lite]
    judge.search("in the end", [shop.topic, shop.chats, *derived])
    servers.check()
    return sweep.count, judge.failures


def main(crocket):
    if missing := tables.missing_rows():
        sys.exit(f"tests/data/permissions.tsv has no row for {', '.join(missing)}")
    servers = Servers(crocket)
    try:
        count, failures = test(servers)
    except Exception:
        print(servers.log("controller")[-3000:])  # it says why, if the master has changed
        raise
    finally:
        servers.stop()
    print(f"{count} requests, {failures} failures")
    sys.exit(bool(failures))


main(*sys.argv[1:])
