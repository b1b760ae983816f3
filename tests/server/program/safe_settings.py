"""The start screen says whether users and TLS are on, and doctor notes the settings with which a failover can lose messages."""

import re
from pathlib import Path

from harness.brokers import CONTROLLER, ELECTED, await_in_sync, start_broker, start_controller, start_name_server
from harness.servers import crocket, exits, servers, will_say
from harness.users import USERS

RECIPE = re.search(r"```properties\n(.*?)```", (Path(__file__).resolve().parents[3] / "docs/replicas.md").read_text(), re.S)[1]
BROKERS = "127.0.0.1:10911", "127.0.0.1:10921"


def screen(users, tls, **keys):
    server = servers.start("one", "server --data one", mappedFileSizeCommitLog=1 << 20, **keys)
    will_say(f"^  users +{users}", server.log)
    will_say(f"^  TLS +{tls}", server.log)
    servers.stop()


def start_screen():
    crocket("cert server --dir certs --name one localhost")
    certificate = {"tls.server.certPath": "certs/one.pem", "tls.server.keyPath": "certs/one-key.pem"}
    screen("off", "off, unless")
    screen("off", "off$", **{"tls.server.mode": "disabled"})
    screen("on, but .* not checked", "on, but plain", **{**USERS, "authorizationEnabled": "false"}, **certificate)
    screen("on$", "on$", **USERS, **certificate, **{"tls.server.mode": "enforcing", "tls.enable": "true"})


def change(key, value, brokers=BROKERS):
    for broker in brokers:
        crocket(f"admin updateBrokerConfig -b {broker} -k {key} -v {value}")


def notes(setting):
    said = exits(0, f"failover of the replica group pair can lose .* has {setting}", "doctor", 30)
    assert said.count("can lose acknowledged") == 1, said


def failover():
    start_name_server()
    start_controller()
    start_broker("first", "pair", **ELECTED)
    start_broker("second", "pair", 10921, **ELECTED)
    await_in_sync(2, "pair")
    notes("allAckInSyncStateSet=false")
    for key, value in (line.split("=") for line in RECIPE.splitlines()):
        if key not in ELECTED:
            change(key, value)
    will_say("^Nothing found", "doctor")
    change("minInSyncReplicas", 1, BROKERS[1:])
    notes("minInSyncReplicas=1")
    change("minInSyncReplicas", 2)
    crocket(f"admin updateControllerConfig -a {CONTROLLER} -k enableElectUncleanMaster -v true")
    notes("enableElectUncleanMaster=true")


start_screen()
failover()
