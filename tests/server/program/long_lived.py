"""A topic whose reserve.time is longer than that of the log, without a bucket: the tools, a mirror that starts after the log has expired, a purge, a backup,
and a bucket that is added later."""
# label: patient

import os
import re
import shutil
from pathlib import Path

from harness.machines import run, until
from harness.regions import east, mirror, west
from harness.servers import crocket, says, servers, will_say

FORGETFUL = dict(fileReservedTime=0, deleteCommitLogFilesInterval=0, mappedFileSizeCommitLog=1 << 20, cleanFileForciblyEnable="false")


def expire(region):
    """All that was sent so far leaves the log."""
    last = max(Path(region.name, "commitlog").iterdir())
    region.send(1, 50, "filler", width=50000)
    until(lambda: region.admin("deleteExpiredCommitLog -c DefaultCluster") and not last.exists(), 60, "the log expires")


west.start(**FORGETFUL)
east.start(**FORGETFUL)
for name in "orders", "ord_purged", "short":
    east.topic(name, "-a +reserve.time=8760" * (name != "short"))
    east.send(1, 20, name)
east.send(21, 21, options="--key old")
east.gets(1, 20, "short", "early")
expire(east)
says("^0 different", east.stored("short"))
says("^21 different, 21 in all", east.stored())
east.gets(1, 21)
will_say("readers +consumed", f"where -n {east} old")
says("retainedBytes", f"admin brokerStatus -n {east} -b 127.0.0.2:10911")
assert crocket("store export -t orders east").stdout.count("\n") == 21

mirror("--topics ord*")
will_say("^21 different, 21 in all", west.stored())
will_say("^20 different", west.stored("ord_purged"))
expire(west)
says("^21 different, 21 in all", west.stored())

says('"purged": *20', f"admin purgeTopic -n {east} -t ord_purged --json")
says("^0 different", east.stored("ord_purged"))
will_say("^0 different", west.stored("ord_purged"))
servers["mirror"].end()
east.send(21, 25, "ord_purged")
expire(east)

crocket("store backup east backup")
retained = re.search(r"^retained +(\d+) messages", crocket("store check backup").stdout, re.M)
assert int(retained[1]) >= 46  # the others are those of the filler, which nobody has read
run("cp", "-a", "backup", "damaged")
part = min(file for file in Path("damaged/retained/log").rglob("*") if file.is_file())
with part.open("r+b") as file:
    file.write(b"damage")
says("^PROBLEM +retained messages: .* damaged", "store check damaged")
part.unlink()
says("^PROBLEM +retained messages: .* missing", "store check damaged")

servers["east"].end()
shutil.rmtree("east")
os.rename("backup", "east")
east.start(**FORGETFUL)
says("^21 different, 21 in all", east.stored())
says("^5 different, 5 in all", east.stored("ord_purged"))

servers["east"].end()
os.mkdir("bucket")
east.start(**FORGETFUL, tieredStoreEnable="true", tieredStoreFilePath=Path("bucket").resolve(), tieredStoreGroupCommitTimeout=100)
will_say("tiered storage has the retained messages now", servers["east"].log)
says("^21 different, 21 in all", east.stored())
says("^5 different, 5 in all", east.stored("ord_purged"))
