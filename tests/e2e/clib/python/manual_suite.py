"""The programs of docs/python-client.md, as they stand there. For pytest."""

import re
import runpy
import socket
import sqlite3
import subprocess
import sys
import time
import urllib.request
from contextlib import closing
from pathlib import Path

import crocket
import pytest
from crocket import Consumer, Message, Producer
from opentelemetry import trace
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import SimpleSpanProcessor
from opentelemetry.sdk.trace.export.in_memory_span_exporter import InMemorySpanExporter

PATIENCE_S = 60
BLOCKS = re.findall(r"^```python\n(.*?)^```$", (Path(__file__).parents[4] / "docs/python-client.md").read_text(), re.S | re.M)
FILES = {block.split()[1]: block for block in BLOCKS if block.startswith("# ")}
PROGRAMS = [block for block in BLOCKS if not block.startswith("# ")]
# Unbuffered, print() writes each word apart, and threads mix their lines.
WHOLE_LINES = "import sys; sys.stdout.reconfigure(line_buffering=True, write_through=False)\n"
# For each program: the last line that it prints, and the exit code after SIGTERM if it does not end by itself.
ENDS = [
    ("received Hello, world", None),
    ("stored 100", None),
    ("all are stored", None),
    ("handling 17", 0),
    ("shipping 17", -15),
    ("archiving [12]", -15),
    ("labelling 17", -15),
    ("booking 17", -15),
    (r"received \d+", None),
]
DJANGO_COMMAND = "accounts/management/commands/consume_signups.py"
DJANGO_CACHE = """
from django.core.cache.backends.locmem import LocMemCache

class Counted(LocMemCache):
    def __init__(self, *arguments):
        super().__init__(*arguments)
        os.write(1, b"a new cache\\n")

CACHES = {"default": {"BACKEND": "settings.Counted"}}
"""
DJANGO_SETTINGS = """
import os
from django.db.backends.signals import connection_created
connection_created.connect(lambda **_: os.write(1, b"connected\\n"), weak=False)
INSTALLED_APPS = ["django.contrib.contenttypes", "django.contrib.auth", "accounts"]
DATABASES = {"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": "db", "OPTIONS": {"timeout": 60}, "CONN_MAX_AGE": %d}}
"""


def write_files(folder):
    for name, text in FILES.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)


def test_every_block_is_run():
    assert len(PROGRAMS) == len(ENDS) and set(FILES) == {"orders.py", "shop.py", "gunicorn.conf.py", "tracing.py", DJANGO_COMMAND}


@pytest.mark.parametrize("number", range(len(ENDS)))
def test_a_program(crocket_server, number):
    last, code = ENDS[number]
    with Producer() as producer:
        producer.send_batch([Message("orders", "no JSON"), Message("orders", "17", tag="books")])
    command = ["timeout", "--preserve-status", str(PATIENCE_S), sys.executable, "-c", WHOLE_LINES + PROGRAMS[number]]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as program:
        assert any(re.fullmatch(last, line.strip()) for line in program.stdout)
        if code is not None:
            program.terminate()
    assert program.returncode in ((-15, 143) if code else (0,))


@pytest.mark.parametrize("options", [[], ["--preload"], ["--preload", "--worker-class", "gevent"]])
def test_gunicorn(crocket_server, tmp_path, options):
    write_files(tmp_path)
    assert subprocess.check_output([sys.executable, "orders.py"], cwd=tmp_path, timeout=PATIENCE_S).startswith(b"committed")
    with Consumer("g", "orders") as consumer:
        assert [message.body for message in consumer.poll(timeout=PATIENCE_S)] == [b"a lamp"]
        consumer.commit()
    with Producer("shop", check=lambda _: None) as earlier, closing(sqlite3.connect(tmp_path / "shop.db")) as db, db:
        db.execute("INSERT INTO outcomes VALUES (?, TRUE)", [earlier.transaction(Message("orders", "left open")).__enter__().id])
    with socket.create_server(("127.0.0.1", 0)) as listener, Consumer("g", "orders") as consumer:
        command = [sys.executable, "-m", "gunicorn", "--bind", f"fd://{listener.fileno()}", "--no-control-socket", *options]
        with subprocess.Popen(command, cwd=tmp_path, pass_fds=[listener.fileno()]) as server:
            try:
                assert [message.body for message in consumer.poll(timeout=PATIENCE_S)] == [b"left open"]  # before any request
                direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
                address = f"http://127.0.0.1:{listener.getsockname()[1]}"
                ids = {direct.open(f"{address}/{number}", timeout=PATIENCE_S).read().decode() for number in range(20)}
            finally:
                server.terminate()
        assert server.returncode == 0 and len(ids) == 20
        end = time.monotonic() + PATIENCE_S
        while ids and time.monotonic() < end:
            ids -= {message.id for message in consumer.poll()}
        assert not ids


@pytest.mark.parametrize("max_age", [0, 600])
def test_django(crocket_server, tmp_path, max_age):
    def django(command):
        return [sys.executable, "-m", "django", command, "--settings", "settings", "--skip-checks"]

    write_files(tmp_path)
    (tmp_path / "settings.py").write_text(DJANGO_SETTINGS % max_age + DJANGO_CACHE)
    subprocess.run(django("migrate"), cwd=tmp_path, check=True)
    with Producer(sendMsgTimeout=PATIENCE_S * 1000) as producer:
        producer.send_batch([Message("signups", f"user{number}") for number in range(20)])
    with subprocess.Popen(django("consume_signups"), cwd=tmp_path, stdout=subprocess.PIPE, text=True) as worker:
        try:
            with closing(sqlite3.connect(tmp_path / "db", timeout=PATIENCE_S)) as db:
                while db.execute("SELECT count(*) FROM auth_user").fetchall() != [(20,)]:
                    assert worker.poll() is None
                    time.sleep(0.1)
        finally:
            worker.terminate()
        output = worker.stdout.read()
    connections = output.count("connected")
    assert 1 <= output.count("a new cache") <= 4, "Django's cache for Redis has one pool of connections in each such object"
    assert worker.returncode == 0
    assert connections <= 4 if max_age else connections >= 20


def test_opentelemetry(crocket_server, tmp_path):
    exporter, provider = InMemorySpanExporter(), TracerProvider()
    provider.add_span_processor(SimpleSpanProcessor(exporter))
    trace.set_tracer_provider(provider)
    (tmp_path / "tracing.py").write_text(FILES["tracing.py"])
    recipe = runpy.run_path(str(tmp_path / "tracing.py"))
    with Producer() as producer, crocket.Consumer("g", "orders") as consumer:
        recipe["send"](producer, Message("orders", "a book"))
        consumer.retry(consumer.poll(timeout=PATIENCE_S)[0])
        producer.send(consumer.poll(timeout=PATIENCE_S)[0].forward("audit"))
    with Consumer("auditors", "audit") as consumer:
        recipe["handle"](consumer.poll(timeout=PATIENCE_S)[0])
    sent, processed = exporter.get_finished_spans()
    assert (sent.name, processed.name) == ("send orders", "process audit")
    assert (processed.context.trace_id, processed.parent.span_id) == (sent.context.trace_id, sent.context.span_id)
