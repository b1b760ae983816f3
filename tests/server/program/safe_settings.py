"""The start screen says whether users and TLS are on. Controllers are safe by default, and doctor notes the settings that can lose messages."""

from harness.brokers import CONTROLLER, ELECTED, await_in_sync, start_broker, start_controller, start_name_server
from harness.servers import crocket, exits, servers, will_say
from harness.users import USERS

BROKERS = "127.0.0.1:10911", "127.0.0.1:10921", "127.0.0.1:10931"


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


def flush():
    servers.start("fast", "server --data fast", mappedFileSizeCommitLog=1 << 20, flushDiskType="ASYNC_FLUSH")
    exits(0, "a power failure can lose acknowledged messages, because .* has flushDiskType=ASYNC_FLUSH", "doctor", 30)
    servers.stop()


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
    notes("minInSyncReplicas=1")
    crocket("create topic orders")
    servers["second"].crash()
    will_say("SEND_OK", "send orders -m lamp")  # a group of two goes on
    start_broker("second", "pair", 10921, **ELECTED)
    start_broker("third", "pair", 10931, **ELECTED)
    await_in_sync(3, "pair")
    will_say("^Nothing found", "doctor")
    for name in "second", "third":
        servers[name].crash()
    will_say("in-sync replicas is not enough: 1 of 2", "admin sendMessage -t orders -p book")
    start_broker("second", "pair", 10921, **ELECTED)
    start_broker("third", "pair", 10931, **ELECTED)
    await_in_sync(3, "pair")
    change("allAckInSyncStateSet", "false", BROKERS[1:])
    notes("allAckInSyncStateSet=false")
    change("allAckInSyncStateSet", "true")
    change("minInSyncReplicas", 1, BROKERS[1:])
    notes("minInSyncReplicas=1")
    change("minInSyncReplicas", 2)
    crocket(f"admin updateControllerConfig -a {CONTROLLER} -k enableElectUncleanMaster -v true")
    notes("enableElectUncleanMaster=true")


start_screen()
flush()
failover()
