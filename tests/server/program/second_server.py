"""A second server on a machine: one message names all ports that are in use, and --port-offset moves them."""

import os
import re

from harness.brokers import SMALL
from harness.servers import crocket, exits, says, servers

servers.spawn("first", "--data one", **SMALL).wait_until_ready()
exits(1, "ports 9876, 10909 and 10911 are in use on 127.0.0.1: Crocket already runs there", "")
assert not os.path.exists("crocket-data"), "the refused start left a data directory"

second = servers.spawn("second", "--data two --port-offset 100", **SMALL).wait_until_ready()
crocket("send T -n 127.0.0.1:9976 -m hello")
says(":11011", second.log)
for port in 8181, 8180, 11012:
    refusal = exits(1, "in use", f"server --roles namesrv --namesrv-port {port} --data three")
assert re.search("by another program.*--namesrv-port", refusal), refusal
