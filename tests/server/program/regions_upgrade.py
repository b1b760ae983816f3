"""Regions, mirror and command upgrade in any order from the release in CROCKET_OLDER: each mix copies and switches there and back."""
# label: patient


from harness.regions import await_copied, east, mirror, west
from harness.servers import CROCKET, printed, release, says, servers, will_say

OLDER = release("CROCKET_OLDER")
last = 0


def there_and_back(command):
    global last
    for home in west, east:
        east.send(last + 1, last + 20)
        west.gets(last + 1, last + 20)
        west.send(last + 21, last + 30)
        says("is the (home|primary region) of 1 topic", f"mirror switch --to {home}", program=command)
        east.gets(last + 21, last + 30)
        last += 30
        says(f"^{last} different, {last} in all", home.stored())
    last += 1
    east.send(last, last)
    east.gets(last, last)
    await_copied()


east.start(program=OLDER)
west.start(program=OLDER)
east.topic("orders")
mirror(program=OLDER)
await_copied()
there_and_back(CROCKET)
for name, start in ("west", west.start), ("mirror", mirror):
    servers[name].end()
    start()
    there_and_back(OLDER)
    there_and_back(CROCKET)
will_say("^orders +0.0 +0 +copy +passes", f"top -n {west} --once")
findings = printed(f"doctor -n {east}")["findings"]
assert {found["name"] for found in findings} <= {"flush-unsafe"}, findings  # 0.6.0 does not wait for the disk
servers["east"].end()
east.start()
there_and_back(OLDER)
servers["mirror"].end()
mirror(program=OLDER)
there_and_back(CROCKET)
