"""A permission that is limited by address holds for sends that a former home forwards, if both regions know the servers' user."""

import os

from harness.machines import run
from harness.regions import await_copied, east, mirror, west
from harness.servers import crocket, says
from harness.users import USERS, environment, secret_of

SEND = f"bench produce -n {east} --broker 127.0.0.2:10911 -t orders --count 1 --json"

# Clients of east come from this address, and its own connections to west from another one.
run(*"ip address add 127.0.0.9/32 dev lo".split())
run(*"ip route replace local 127.0.0.2 dev lo src 127.0.0.9 table local".split())
east.start(**USERS)
west.start(**USERS)
os.environ.update(environment("admin"))
east.topic("orders")
for region in east, west:
    crocket(f"admin createUser -n {region} -c DefaultCluster -u shop -p", secret_of("shop"))
    region.admin("createAcl -c DefaultCluster -s User:shop -r Topic:orders -a Pub -d Allow -i 127.0.0.9")
mirror("--topics orders --standby")
await_copied()
west.switch()
says('"messages":1,.*"errors":0', SEND, env=environment("shop"))
west.admin("updateAcl -c DefaultCluster -s User:shop -r Topic:orders -a Pub -d Allow -i 127.0.0.1")
says("no permission.* from 127.0.0.9", SEND, env=environment("shop"))
