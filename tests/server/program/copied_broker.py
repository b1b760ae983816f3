"""A broker and a copy of its data directory, as on a cloned machine. The copy does not start while the original answers, and a
controller refuses it. If both run all the same, crocket doctor and the metrics of both say so.
"""

import signal

from harness.brokers import ELECTED, spawn_broker, start_controller, start_name_server
from harness.machines import run, suspend
from harness.servers import START_S, page, will_say


def spawn(name, number, **keys):
    return spawn_broker(name, "shop", host=f"127.0.0.{number}", metricsExporterType="PROM", **keys)


def clone(server, folder):
    run("cp", "-r", server.name, folder, check=False)  # temporary files of a running server may vanish


start_name_server()
original = spawn("original", 2)
will_say("127.0.0.2:10911", "admin clusterList")
clone(original, "copy")

copy = spawn("copy", 3)
will_say("shop with brokerId 0 runs at 127.0.0.2:10911 already", copy.log)
assert copy.wait(START_S) != 0, "the copy was refused, but reports success"

suspend(original)  # so that it does not respond
copy = spawn("copy", 3).wait_until_ready()
original.send_signal(signal.SIGCONT)
will_say("shop runs twice with the same brokerId, at 127.0.0.[23]:10911 and at 127.0.0.[23]:10911", "doctor")
will_say('^crocket_trouble{.*trouble="same-broker-id".* 1$', page("http://127.0.0.2:5557/metrics"))
original.end()
copy.end()

start_controller()
member = spawn("member", 4, **ELECTED)
will_say("knows this broker as number 1", member.log)
clone(member.wait_until_ready(), "copied")
spawn("copied", 5, **ELECTED)
will_say("at 127.0.0.5:10911 runs, but cannot open its ports: .*broker 1 of shop runs at 127.0.0.4:10911 already", "doctor")
