"""What crocket doctor and the metrics say of troubles that only the servers know: a replica that does not reach the replication port of
its master, though both run, and a certificate that expires soon.
"""

import os
import re
from pathlib import Path

from harness.brokers import SLAVE, SMALL, start_broker
from harness.servers import NAMES, crocket, page, servers, will_say

os.environ["NAMESRV_ADDR"] = NAMES
crocket("cert server --dir certs --name server --days 5 127.0.0.1")

# The master names an address where nothing listens. With fixed roles it refuses messages, as it wants two copies.
keys = dict(SMALL, brokerName="pair", brokerRole="SYNC_MASTER", brokerIP2="127.0.0.9", minInSyncReplicas=2, inSyncReplicas=2)
keys["tls.config.file"] = Path("certs/server.properties").absolute()
servers.start("master", "server --data master --console-port -1", **keys, metricsExporterType="PROM")
will_say("refuses messages: 1 of 2 required replicas", "doctor")
will_say("Start the missing replicas", "doctor")

start_broker("slave", "pair", 10921, **SLAVE, metricsExporterType="PROM", metricsPromExporterPort=5558)
will_say("replica of pair at 127.0.0.1:10921 cannot reach the replication port of its master: .*127.0.0.9:10912", "doctor")
findings = will_say("though enough are running", "doctor")
assert not re.search("Start the missing|lower minInSync", findings), findings
will_say('^crocket_trouble{.*trouble="replica-port".* 1$', page("http://127.0.0.1:5558/metrics"))

will_say("the certificate of 127.0.0.1 expires on 20", "doctor --tls")
will_say("^crocket_certificate_expires_timestamp_seconds{.*server.pem", page("http://127.0.0.1:5557/metrics"))
