"""A client that trusts an authority checks the server's name. A server reaches itself over loopback without that name."""

from pathlib import Path

from harness.servers import crocket, exits, says, servers, will_say

crocket("cert server --dir certs --name server 127.0.0.2")
crocket("cert server --dir certs --name other other.example.com")
STRICT = "tls.enable=true\ntls.client.trustCertPath=certs/ca.pem\n"
Path("client.properties").write_text(STRICT)
Path("lax.properties").write_text(STRICT + "tls.client.checkHost=false\n")
for name in "server", "other":
    Path(f"{name}.properties").write_text(f"{STRICT}tls.server.mode=enforcing\ntls.server.certPath=certs/{name}.pem\ntls.server.keyPath=certs/{name}-key.pem\n")


def clients():
    keys = {"tls.config.file": "server.properties", "mappedFileSizeCommitLog": 1 << 20}
    servers.start("one", "server --data one --listen 0.0.0.0 --advertise 127.0.0.2", **keys)  # it registers at 127.0.0.1
    will_say("SEND_OK", "send orders -m lamp -n 127.0.0.2:9876 --tls-config client.properties")
    exits(1, "IP address mismatch.*tls.client.checkHost", "topics -n 127.0.0.1:9876 --tls-config client.properties")
    exits(1, "hostname mismatch", "topics -n localhost:9876 --tls-config client.properties")
    says("orders", "topics -n 127.0.0.1:9876 --tls-config lax.properties")
    crocket("health -n localhost:9876 --tls-config server.properties")  # as a probe does
    servers.stop()


def check(code, pattern, options, name="server"):
    exits(code, pattern, f"{options} --data checked --set tls.config.file={name}.properties --check-config")


def before_the_start():
    single = "server --listen 0.0.0.0 --advertise 127.0.0.2"
    check(0, "is valid", single)
    check(1, "certs/other.pem does not name 127.0.0.2 .*crocket cert server.*checkHost=false", single, "other")
    check(0, "is valid", "server --listen 0.0.0.0 --advertise other.example.com", "other")
    check(1, r"does not name 127.0.0.3 \(brokerIP2", f"{single} --set brokerIP2=127.0.0.3")
    check(1, "does not name proxy.example.com", "proxy -n 127.0.0.1:9876 --advertise proxy.example.com")
    check(0, "is valid", "server")  # as the manual checks the file of a service
    peers = "server --peers 127.0.0.1:9871,127.0.0.2:9872,127.0.0.3:9873 --namesrv-port"
    check(0, "is valid", f"{peers} 9872")
    check(1, r"does not name 127.0.0.3 \(--peers", f"{peers} 9873")
    controller = "controller --set controllerDLegerPeers=a-127.0.0.2:9878;b-127.0.0.3:9878;c-127.0.0.4:9878 --set controllerDLegerSelfId="
    check(0, "is valid", f"{controller}a")
    check(1, r"does not name 127.0.0.3 \(controllerDLegerPeers", f"{controller}b")
    for line in "tls.client.checkHost=false", "tls.client.authServer=false":
        Path("off.properties").write_text(Path("other.properties").read_text() + line + "\n")
        check(0, "is valid", single, "off")


clients()
before_the_start()
