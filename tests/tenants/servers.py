"""A master, a former master that forwards to it, a proxy and a console, on the loopback addresses of a machine of their own."""

import json
import os
import subprocess

from harness.machines import run, until

from .clients import secret_of

NAMES, CONTROLLER, CONSOLE = "127.0.0.1:9876", "127.0.0.1:9878", 8080
# The ports of each server, for Remoting, gRPC and the Admin service.
PORTS = {"slave": (10911, 8081, 8082), "master": (10921, 8091, 8092), "proxy": (8180, 8181, 8182)}
HTTP_PORTS = {"slave": 8083, "master": 8093, "proxy": 8183}
START_S = 120

USERS = {
    "authenticationEnabled": "true",
    "authorizationEnabled": "true",
    "initAuthenticationUser": json.dumps({"username": "admin", "password": secret_of("admin")}),
    "innerClientAuthenticationCredentials": json.dumps({"accessKey": "inner", "secretKey": secret_of("inner")}),
}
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


class Servers:
    def __init__(self, crocket):
        self.crocket, self.processes = crocket, {}

    def environment(self, user):
        return {**os.environ, "NAMESRV_ADDR": NAMES, "ROCKETMQ_ACCESS_KEY": user, "ROCKETMQ_SECRET_KEY": secret_of(user)}

    def admin(self, *command, check=True):
        return run(self.crocket, "admin", *command, env=self.environment("admin"), check=check, seconds=START_S).stdout

    def spawn(self, name, command, keys, environment=None):
        settings = [word for key, value in keys.items() for word in ("--set", f"{key}={value}")]
        with open(f"{name}.log", "w") as log:
            self.processes[name] = subprocess.Popen([self.crocket, *command.split(), *settings], stdout=log, stderr=log, env=environment)

    def broker(self, name, command):
        remoting, grpc, admin = PORTS[name]
        ports = f"--advertise 127.0.0.1 --broker-port {remoting} --grpc-port {grpc} --http-port {HTTP_PORTS[name]}"
        self.spawn(name, f"{command} --data {name} {ports}", USERS | GRPC | BROKER | {"adminGrpcPort": admin})

    def wait_for(self, master, replicas):
        def is_so():
            self.check()
            text = self.admin("getSyncStateSet", "-a", CONTROLLER, "-b", "broker-a", check=False)
            return text.count("\nInSync") == replicas and f"MasterAddr\t127.0.0.1:{PORTS[master][0]}" in text

        until(is_so, START_S, f"{replicas} replicas are in sync")

    def start(self):
        self.spawn("controller", "controller --data controller --listen 127.0.0.1", USERS)
        self.broker("slave", f"server --console-port {CONSOLE}")
        self.wait_for("slave", 1)
        self.broker("master", f"broker -n {NAMES} --listen 127.0.0.1")
        self.wait_for("slave", 2)
        self.admin("switchMaster", "-b", "broker-a")
        self.wait_for("master", 2)

    def start_proxy(self):
        remoting, grpc, admin = PORTS["proxy"]
        command = f"proxy -n {NAMES} --listen 127.0.0.1 --remoting-port {remoting} --grpc-port {grpc} --http-port {HTTP_PORTS['proxy']}"
        self.spawn("proxy", command, GRPC | {"adminGrpcPort": admin}, self.environment("inner"))
        until(lambda: self.check() or "\nready" in "\n" + self.log("proxy"), START_S, "the proxy starts")

    def log(self, name):
        with open(f"{name}.log", errors="replace") as log:
            return log.read()

    def check(self):
        for name, process in self.processes.items():
            if process.poll() is not None:
                raise RuntimeError(f"the {name} has ended with {process.returncode}: {self.log(name)[-2000:]}")

    def stop(self):
        for process in self.processes.values():
            process.kill()
            process.wait()
