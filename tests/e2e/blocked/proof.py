"""The steps of parts/blocked.sh: STEP FOLDER NAME... Each name is a topic and a group, whose consumer prints to FOLDER/NAME.log."""

import re
import sys
import time
from pathlib import Path

from harness.machines import until
from harness.servers import crocket, lines, output, printed, says, will_say

step, folder, *names = sys.argv[1:]
NOT_BLOCKED = {"slow": "resume group slow", "limited": "set group limited --rate 1/s", "paused": "pause group paused"}


def behind(name):
    """More than a consumer caches, so that it has stopped pulling."""
    return 1500 if name.endswith("_full") else 3


def consumed(name):
    return re.findall(r"^consumed (.*)", Path(folder, f"{name}.log").read_text(), re.M)


def send(name, text, tag="wanted"):
    return crocket(f"send {name} --tag {tag} --order key", input=text).stdout.split()[0]


def prepare(name):
    crocket(f"create topic {name} --queues {4 if name.endswith('_wide') else 1}")
    crocket(f"create group {name} --ordered")
    crocket(f"reset group {name} --topic {name} --to start")
    if name in NOT_BLOCKED:
        crocket(NOT_BLOCKED[name])
        send(name, f"{name}\n" * 300)
        return
    if name.endswith("_wide"):  # one response has all its queues
        ids = [crocket(f"send {name} --tag wanted --queue {queue} -m {body}").stdout.split()[0] for queue, body in enumerate(["a", "poison", "b", "c"])]
        Path(folder, f"{name}.id").write_text(ids[1])
        return
    send(name, "first\n")
    send(name, "filtered\n", "other")
    Path(folder, f"{name}.id").write_text(send(name, "poison\n"))
    send(name, lines(1, behind(name)))


def poison(name):
    return Path(folder, f"{name}.id").read_text()


def found(name):
    text = will_say(rf"group {name} has been blocked .* of topic {name}: the consumer \S+@\S+ .* offset 2 of .* broker-a:0", "doctor")
    assert f"crocket skip group {name} --id {poison(name)}" in text and "Add consumers" not in text, text
    assert not any(f"skip group {other}" in text for other in NOT_BLOCKED), text
    says(f"Message {poison(name)} blocks", f"group {name}")
    says("does not report its attempts", f"where {poison(name)} -t {name}")


def skip(name):
    command = f"skip group {name} --id {poison(name)}"
    will_say(f"skip.* {poison(name)}", f"{command} --dry-run")
    assert consumed(name) == ["first"], consumed(name)
    assert printed(command)["offset"] == 2


def goes_on(name):
    wanted = ["first", *lines(1, behind(name)).split()]
    until(lambda: len(consumed(name)) >= len(wanted), 90, f"{name} goes on")
    assert consumed(name) == wanted, consumed(name)
    assert output(f"tail %DLQ%{name} --from-beginning --end").count("poison") == 1


def reset(name):
    """Its cache is full, so it sends no pull that could learn of the new offset."""
    will_say(f"skip.* {poison(name)}", f"skip group {name} --id {poison(name)} --dry-run")
    for _ in range(2 if name.startswith("go") else 1):  # with two requests, Go's client would consume the queue twice
        crocket(f"reset group {name} --topic {name} --to end")
    for number in range(1, 5):
        send(name, lines(number, number))
        until(lambda number=number: str(number) in consumed(name), 90, f"{name} goes on")
        time.sleep(0.5)
    assert consumed(name) == ["first", *lines(1, 4).split()], consumed(name)


def frees_others(name):
    """The SDK has not tried the messages that came behind the failing one, and keeps them in its batch."""
    text = will_say(f"skip group {name} --id {poison(name)}", "doctor")
    assert text.count(f"skip group {name} ") == 1, text
    crocket(f"skip group {name}")
    until(lambda: sorted(consumed(name)) == ["a", "b", "c"], 90, f"{name} goes on")


def resend(name):
    Path(folder, "mended").touch()
    assert printed(f"resend group {name}")["resent"] == 1
    until(lambda: "poison" in consumed(name), 90, f"{name} gets its dead letter")


for one in names:
    {"prepare": prepare, "found": found, "skip": skip, "reset": reset, "goes_on": goes_on, "frees_others": frees_others, "resend": resend}[step](one)
