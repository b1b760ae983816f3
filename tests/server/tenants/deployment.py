"""A master, a former master that forwards to it, a proxy and a console, on the loopback addresses of a machine of their own."""

from harness.machines import until
from harness.servers import NAMES, START_S, servers
from harness.users import USERS, as_admin, environment

CONTROLLER, CONSOLE = "127.0.0.1:9878", 8080
# The ports of each server, for Remoting, gRPC and the Admin service.
PORTS = {"slave": (10911, 8081, 8082), "master": (10921, 8091, 8092), "proxy": (8180, 8181, 8182)}
HTTP_PORTS = {"slave": 8083, "master": 8093, "proxy": 8183}

GRPC = {"enableTopicMessageTypeCheck": "false", "grpcClientConsumerMinLongPollingTimeoutMillis": 0}
BROKER = {
    "brokerName": "broker-a",
    "enableControllerMode": "true",
    "controllerAddr": CONTROLLER,
    "allAckInSyncStateSet": "true",
    "mappedFileSizeCommitLog": 16 << 20,
    "channelExpiredTimeout": 3600000,
    "enableLmq": "true",
    "enableMultiDispatch": "true",
    "recallMessageEnable": "true",
    "messageDelayLevel": "1s",
    "transactionTimeOut": 200,
    "transactionCheckMax": 100000,
    "transactionCheckInterval": 300,
}


def start_broker(name, command, **keys):
    remoting, grpc, admin = PORTS[name]
    ports = f"--advertise 127.0.0.1 --broker-port {remoting} --grpc-port {grpc} --http-port {HTTP_PORTS[name]}"
    servers.spawn(name, f"{command} --data {name} {ports}", **USERS, **GRPC, **BROKER, **keys, grpcAdminServerEnable="true", grpcAdminServerPort=admin)


def wait_for(master, replicas):
    def is_so():
        servers.check()
        text = as_admin("getSyncStateSet", "-a", CONTROLLER, "-b", "broker-a", check=False)
        return text.count("\nInSync") == replicas and f"MasterAddr\t127.0.0.1:{PORTS[master][0]}" in text

    until(is_so, START_S, f"{replicas} replicas are in sync")


def start_brokers(**keys_of_master):
    servers.spawn("controller", "controller --data controller --listen 127.0.0.1", **USERS)
    start_broker("slave", f"server --console-port {CONSOLE}")
    wait_for("slave", 1)
    start_broker("master", f"broker -n {NAMES} --listen 127.0.0.1", **keys_of_master)
    wait_for("slave", 2)
    as_admin("switchMaster", "-b", "broker-a")
    wait_for("master", 2)


def start_proxy():
    remoting, grpc, admin = PORTS["proxy"]
    command = f"proxy -n {NAMES} --remoting-port {remoting} --grpc-port {grpc} --http-port {HTTP_PORTS['proxy']}"
    servers.start("proxy", command, env=environment("inner"), **GRPC, grpcAdminServerEnable="true", grpcAdminServerPort=admin)
