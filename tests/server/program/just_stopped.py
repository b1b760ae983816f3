"""A broker that was stopped a moment ago raises no alarm, but nobody calls the cluster healthy."""

from harness.servers import NAMES, exits, page, printed, servers, will_say

HEALTH = page("http://127.0.0.1:8080/api/health")
SECOND = f"broker --data second -n {NAMES} --advertise 127.0.0.2 --listen 127.0.0.2"
KEYS = dict(brokerName="second", listenPort=10931, grpcServerPort=-1, mappedFileSizeCommitLog=1 << 22)

servers.start("first", "server --data first --advertise 127.0.0.1", mappedFileSizeCommitLog=1 << 22)
servers.start("second", SECOND, **KEYS)
will_say("second", "admin clusterList")
servers["second"].end()
exits(0, "^Nothing found yet: brokers on 127.0.0.2 were stopped a moment ago", "doctor", 30)
assert printed("doctor")["stopped"] == "127.0.0.2"
will_say('^{"well":true,.*"stopped":"127.0.0.2"', HEALTH)

servers.start("second", SECOND, **KEYS)
will_say("^Nothing found: .* are healthy", "doctor")
will_say(r'"machines":\[\]}', HEALTH)
