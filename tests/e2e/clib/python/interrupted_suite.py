"""Every consuming program of the manual and of examples/, in Python and C, loses nothing when its work goes wrong. For pytest."""

import os
import re
import shlex
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path
from typing import NamedTuple

import crocket
import pytest
from crocket import Consumer, Message, Producer

PATIENCE_S = 60
HERE = Path(__file__).parent
TOP, PACKAGE = HERE.parents[3], Path(crocket.__file__).parent
FAULTS = ["fail", "slow", "stop", "kill"]  # a handler fails, takes long, or is at work when a signal comes
FIRST = {"consumeFromWhere": "CONSUME_FROM_FIRST_OFFSET"}


class Program(NamedTuple):
    name: str
    text: str
    topic: str
    group: str
    fault_at: int
    """The number of the piece of work that goes wrong."""


def blocks(page, language):
    return re.findall(rf"^```{language}\n(.*?)^```$", (TOP / "docs" / page).read_text(), re.S | re.M)


def python_manual():
    for text in blocks("python-client.md", "python"):
        if "Consumer(" in text and "transaction(" not in text and "django" not in text:  # that needs the project of manual_suite.py
            group, topic = re.search(r'Consumer\("(\w+)".*?"(hello|news|orders)"', text, re.S).groups()
            yield Program(f"{group}.py", text, topic, group, 2 if topic == "orders" and "batch" not in text else 1)


def c_manual():
    """Its pieces, put together in each way that it describes."""
    _, handler, signals, batches, event_loop = blocks("c-client.md", "c")
    function, start = handler.split("\n}\n")
    descriptor, loop = event_loop.split("\n", 1)
    for group, main in ("c_signals", signals.replace("/* ... */", start)), ("c_loop", descriptor + start + loop), ("c_batches", batches):
        text = f"{function}}}\nint main(void) {{ const crocket_error *err; crocket_client *client = crocket_client_new();\n{main}}}\n"
        yield Program(f"{group}.c", re.sub('"billing"|"archive"', f'"{group}"', text), "Orders", group, 1 if main is batches else 2)


def examples():
    for file in sorted([*TOP.glob("examples/python/*.py"), *TOP.glob("examples/c/*.c")]):
        if file.stem != "transaction":
            text, topic = file.read_text(), f"{file.suffix[1:]}-{file.stem}"
            group = re.search(r'(?:Consumer\(|consumer_new\(client, )"([\w-]+)"', text)[1]
            yield Program(file.name, text, topic, group, {"order": 3, "filter": 2, "retry": 2}.get(file.stem, 1))


PROGRAMS = [*python_manual(), *c_manual(), *examples()]


@pytest.fixture(scope="module")
def commands(tmp_path_factory):
    folder, found = tmp_path_factory.mktemp("programs"), {}
    (folder / "libcrocket.so.1").symlink_to(PACKAGE / "libcrocket.so")
    for program in PROGRAMS:
        source = folder / program.name
        source.write_text(program.text)
        found[program] = [sys.executable, HERE / "interrupt.py", source] if source.suffix == ".py" else [source.with_suffix("")]
        if source.suffix == ".c":
            options = ["-include", HERE / "interrupt.h", f"-DCHECKS_PRINTF={int(program.topic == 'Orders')}", f"-I{TOP / 'include'}"]
            options += [*shlex.split(os.environ.get("CLIB_CFLAGS", "")), f"-Wl,-rpath,{folder}"]
            subprocess.run(["cc", *options, source, folder / "libcrocket.so.1", "-o", *found[program]], check=True)
    return found


def all_ids(program):
    """Those of the messages that the program has subscribed to."""
    tags, ids = re.search(r'"(\w+ \|\| \w+)"', program.text), set()
    with Consumer(f"all_of_{program.group}", **FIRST) as consumer:
        queues = consumer.queues(program.topic, for_reading=True)
        consumer.assign(queues)
        left = sum(map(consumer.find_offset, queues))
        while left:
            messages = consumer.poll(200, PATIENCE_S)
            assert messages
            left -= len(messages)
            ids |= {one.id for one in messages if not tags or one.tag in tags[1].split(" || ")}
    assert ids
    return ids


def lost(program, command, fault, folder):
    log, output = folder / f"{program.name}.handled", folder / f"{program.name}.out"
    log.touch()
    variables = {**os.environ, "HANDLED": str(log), "FAULT": fault, "FAULT_AT": str(program.fault_at)}
    is_service, end = program.topic.lower() == "orders", time.monotonic() + PATIENCE_S
    wanted = all_ids(program) if is_service else None
    with output.open("w") as out, subprocess.Popen(command, env=variables, stdout=out, stderr=out) as process:
        while process.poll() is None and time.monotonic() < end and not (wanted and wanted <= set(log.read_text().split())):
            time.sleep(0.05)
        process.kill()
    handled = set(log.read_text().split())
    assert "fault" in handled, f"{program.name} has not met its fault: {output.read_text()}"
    missing, end = all_ids(program) - handled, time.monotonic() + PATIENCE_S
    with ExitStack() as stack:
        readers = [stack.enter_context(Consumer(program.group, program.topic, **FIRST))]
        if "%DLQ%" in program.text and not is_service:
            group = program.group.replace("retry", "dead-letter")
            readers.append(stack.enter_context(Consumer(group, f"%DLQ%{program.group}", pollNameServerInterval=200, **FIRST)))
        while missing and time.monotonic() < end:
            missing -= {one.id for reader in readers for one in reader.poll(200, 0.2)}
    return len(missing)


def test_all_programs_are_found():
    assert len(PROGRAMS) == 7 + 3 + 12


@pytest.mark.parametrize("fault", FAULTS)
def test_nothing_is_lost(crocket_server, commands, tmp_path, fault):
    with Producer(sendMsgTimeout=PATIENCE_S * 1000) as producer:
        for topic in "orders", "Orders":
            producer.send_batch([Message(topic, str(number), tag="books") for number in range(6)])
    with ThreadPoolExecutor(8) as pool:
        losses = pool.map(lambda program: lost(program, commands[program], fault, tmp_path), PROGRAMS)
        assert {program.name: count for program, count in zip(PROGRAMS, losses, strict=False) if count} == {}
