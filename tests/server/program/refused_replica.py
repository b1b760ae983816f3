"""A replica with another inner secret than its master cannot copy it, and crocket doctor says why."""

import json

from harness.brokers import SLAVE, spawn_broker, start_name_server
from harness.servers import says
from harness.users import USERS, environment


def doctor_says(pattern):
    says(pattern, "doctor", 90, env=environment("admin"))


start_name_server()
spawn_broker("master", "shop", **USERS, brokerRole="SYNC_MASTER")
other_secret = USERS | dict(innerClientAuthenticationCredentials=json.dumps(dict(accessKey="inner", secretKey="other")))
slave = spawn_broker("slave", "shop", host="127.0.0.2", **other_secret, **SLAVE)
doctor_says("the master of shop refuses the requests of its replica at 127.0.0.2:10911")
doctor_says("the same innerClientAuthenticationCredentials")
slave.end()
spawn_broker("slave", "shop", host="127.0.0.2", **USERS, **SLAVE).wait_until_ready()
doctor_says("Nothing found")
