"""Each way to start a proxy reads conf/rmq-proxy.json, and ignores no setting about access or TLS in silence. SDKs may use port 8080."""

import json
import os
from pathlib import Path

from harness.machines import until
from harness.protocols import Refused
from harness.protocols.grpc import Grpc
from harness.servers import CROCKET, NAMES, crocket, output, says, servers
from harness.users import USERS, environment


def configure(**keys):
    Path("conf/rmq-proxy.json").write_text(json.dumps(keys))


def sends(port):
    try:
        return Grpc(NAMES, f"127.0.0.1:{port}").send("orders", "x")
    except Refused:
        return None


for folder in "conf", "bin":
    os.mkdir(folder)
os.symlink(CROCKET, "bin/mqproxy")
Path("conf/broker.conf").write_text("brokerName=of-file\nbrokerIP1=127.0.0.1\nmappedFileSizeCommitLog=1048576\n")
configure(grpcServerPort=8091, localServeAddr="127.0.0.7", namesrvAddr=NAMES)
says("^grpcServerPort=8091", "-p", program="bin/mqproxy")
for variables in dict(RMQ_PROXY_HOME="."), dict(JAVA_OPT="-Dcom.rocketmq.proxy.configPath=conf/rmq-proxy.json"):
    says("^grpcServerPort=8091", "mqproxy -p", env=os.environ | variables)
os.environ["ROCKETMQ_HOME"] = os.getcwd()
for command in "proxy", "mqproxy", "mqproxy -pm local", "mqbroker --enable-proxy", "mqbroker --enable-proxy -c conf/broker.conf":
    says("^grpcServerPort=8091", f"{command} -p")
assert "=8091" not in output("mqbroker -p")
assert "brokerIP1=127.0.0.1\n" in says("^brokerName=of-file", "mqbroker --enable-proxy -p")

servers.start("names", "namesrv --data names")
servers.start("a", f"mqbroker -n {NAMES}", brokerName="earlier", mappedFileSizeCommitLog=1 << 20).end()
says("^brokerName=earlier", "mqbroker --enable-proxy -p")
configure(proxyMode="LOCAL", namesrvAddr=NAMES)
servers.start("a", "mqproxy")
crocket("health --wait")
crocket("create topic orders")
until(lambda: sends(8081) and sends(8080), 30, "both ports take messages")
servers["a"].end()

configure(namesrvAddr=NAMES, **USERS)
says("authenticationEnabled applies to all ports", servers.start("a", "mqbroker --enable-proxy").log)
crocket("health --wait", env=environment("admin"))
crocket("send orders -m x", env=environment("admin"))
assert not sends(8081) and not sends(8080)

for none in 0, -1:
    limits = "maxMessageSize", "maxMessageGroupSize", "maxTransactionRecoverySecond", "maxInvisibleTimeMills"
    configure(maxDelayTimeMills=none, **dict.fromkeys(limits, none))
    says(r"^maxMessageSize=\d{8}", "mqproxy -p")
    for key in limits[1:]:
        says(rf"^{key}=\d{{10}}", "mqbroker --enable-proxy -p")

for key, value in dict(authenticationWhitelist="x", authorizationProvider="x", tlsCertPath="none.crt", authenticationEnabled="perhaps").items():
    configure(**{key: value})
    says(f"rmq-proxy.json: {key} ", "mqproxy -p")
configure(tlsTestModeEnable=False)
says("tlsCertPath names no file", "mqproxy -p")
os.mkdir("conf/tls")
for name in "crt", "key":
    Path(f"conf/tls/rocketmq.{name}").write_text("damaged")
says("conf/tls/rocketmq", "mqproxy -p")
