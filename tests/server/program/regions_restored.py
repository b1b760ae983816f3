"""The home is restored from a backup, and soon has more messages than before. A planned switch refuses; a forced one keeps the messages of both regions."""

import shutil
import signal

from harness.machines import suspend
from harness.regions import await_copied, east, mirror, status, west
from harness.servers import crocket, says, servers, will_say

west.start()
east.start()
east.send(1, 20)
mirror()
await_copied()
crocket("store backup east backup")
east.send(21, 40)
await_copied()
suspend(servers["mirror"])
servers["east"].end()
shutil.rmtree("east")
shutil.move("backup", "east")
east.start()
east.send(41, 140)
servers["mirror"].send_signal(signal.SIGCONT)
will_say("waits: .*is not the one that was copied", servers["mirror"].log)
says("^diverged:orders", status)
says("nothing was changed.*is not the one that was copied", f"mirror switch --to {west}")
says("does not pass the audit", f"mirror switch --to {west} --force")
west.switch("--force --yes")
will_say("^140 different", west.stored())
await_copied(way="back")
