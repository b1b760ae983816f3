"""usage: proof.py JARS LIBCROCKET. The examples of docs/change-capture.md share one database and one cluster, and go through the same faults."""

import json
import os
import random
import shutil
import sys
import threading
import time
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path

from harness.machines import until
from harness.peers import start_cluster, start_machine
from harness.servers import START_S, crocket, printed, servers

TOP = Path(__file__).resolve().parents[3]
sys.path.append(str(Path(__file__).parent))
import postgres  # noqa: E402

CHANGES, EVENTS, GROUP = "shop_public_customers", "order-events", "customers-copy"
ROWS, WRITERS = 40, 3
BEGAN = time.monotonic()

# Each change of a table, in the order of the row's locks. The sequence also counts the changes that the consumer ignores.
HISTORY = """
    CREATE TABLE history (number serial, source text, id bigint, name text);
    CREATE FUNCTION remember() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
        INSERT INTO history (source, id, name) VALUES (TG_TABLE_NAME, coalesce(NEW.id, OLD.id), NEW.name);
        RETURN NULL;
    END $$;
    CREATE TRIGGER remember AFTER INSERT OR UPDATE OR DELETE ON customers FOR EACH ROW EXECUTE FUNCTION remember();
    CREATE TRIGGER remember AFTER INSERT OR UPDATE OR DELETE ON customers_copy FOR EACH ROW EXECUTE FUNCTION remember();
    CREATE TABLE published (number serial, id bigint, key text);
    CREATE SEQUENCE deliveries;
    ALTER TABLE customers_applied ADD delivery bigint DEFAULT nextval('deliveries');
"""


def value(query):
    return db.execute(query).fetchone()[0]


def wait(condition, what):
    def holds():
        servers.check()
        return condition()

    until(holds, START_S, what)
    print(f"{time.monotonic() - BEGAN:3.0f} s: {what}", flush=True)


def kill(*names):
    for name in names:
        servers.pop(name).crash()


def start_capture():
    options = f"-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Duser.home={os.getcwd()}"
    servers.spawn("capture", f"{options} -cp {sys.argv[1]}/* Capture.java", "java")


def start_python(name, program):
    sanitizer = ("env", *os.environ.get("CLIB_ENV", "").split())
    servers.spawn(name, f"-B {program}", sys.executable, sanitizer)


def publish(connection, key):
    with connection.transaction():
        (number,) = connection.execute("SELECT publish(%s, 'an event')", [key]).fetchone()
        connection.execute("INSERT INTO published (id, key) VALUES (%s, %s)", [number, key])


def change(connection, chance):
    """One transaction, which changes a row several times in a row, and may be rolled back."""
    row = chance.randrange(ROWS)
    with connection.transaction(force_rollback=chance.random() < 0.1):
        for _ in range(chance.randint(1, 3)):
            if chance.random() < 0.2:
                connection.execute("DELETE FROM customers WHERE id = %s", [row])
            else:
                save = "INSERT INTO customers VALUES (%s, %s) ON CONFLICT (id) DO UPDATE SET name = excluded.name"
                connection.execute(save, [row, f"Zoë '{chance.random()}"])
        for _ in range(2):
            publish(connection, f"order-{row % 8}")
            time.sleep(chance.random() / 50)  # so that transactions commit out of the order of their ids


@contextmanager
def writing():
    def write(seed):
        with postgres.connect() as connection:
            chance = random.Random(seed)
            while not enough.wait(0.02):
                change(connection, chance)

    enough = threading.Event()
    with ThreadPoolExecutor() as pool:
        writers = [pool.submit(write, seed) for seed in range(WRITERS)]
        try:
            yield
        finally:
            enough.set()
    for writer in writers:
        writer.result()


def history(table):
    names = defaultdict(list)
    for row, name in db.execute("SELECT id, name FROM history WHERE source = %s ORDER BY number", [table]):
        names[row].append(name)
    return names


def applied():
    return value("SELECT count(*) FROM history WHERE source = 'customers_copy'")


def await_in_step(when):
    def is_in_step():
        tables = [db.execute(f"SELECT * FROM {table} ORDER BY id").fetchall() for table in ("customers", "customers_copy")]
        return tables[0] == tables[1] and history("customers") == history("customers_copy")

    wait(is_in_step, f"{when}, the copy has gone through each change once, and in order")
    wait(lambda: value("SELECT count(*) FROM outbox") == 0, f"{when}, the outbox is empty")


def snapshot_beside_an_open_transaction():
    """A new slot waits for two generations of transactions. One of the third is older than the snapshot, but not in it."""

    def begin():
        connection = postgres.connect()
        connection.execute("BEGIN")
        return connection, connection.execute("SELECT pg_current_xact_id()::text").fetchone()[0]

    def await_slot_behind(transaction):
        query = f"SELECT count(*) FROM pg_locks WHERE NOT granted AND transactionid::text = '{transaction}'"
        wait(lambda: value(query), "the new slot waits for a transaction")

    first, number = begin()
    start_capture()
    await_slot_behind(number)
    second, number = begin()
    first.execute("COMMIT")
    await_slot_behind(number)
    third, _ = begin()
    third.execute("UPDATE customers SET name = 'changed during the snapshot' WHERE id = 0")
    second.execute("COMMIT")
    wait(lambda: applied() == ROWS + 1, "the snapshot is in the copy")
    third.execute("COMMIT")
    wait(lambda: applied() == ROWS + 2, "the change that is older than the snapshot is in the copy")
    check_replay()


def late_commits():
    slow, waiting = postgres.connect(), postgres.connect()
    with ThreadPoolExecutor() as pool:
        with slow.transaction():
            publish(slow, "slow")
            publish(db, "fast")
            pool.submit(publish, waiting, "slow")
            wait(lambda: value("SELECT count(*) FROM outbox") == 0, "an event with a higher id is sent first")
            query = f"SELECT count(*) FROM pg_locks WHERE NOT granted AND pid = {waiting.info.backend_pid}"
            wait(lambda: value(query), "an event with the same key waits")


def rows_that_fail():
    """With more rows than queues, some of the others are behind them in their queue."""
    db.execute("ALTER TABLE customers_copy ADD CONSTRAINT refusal CHECK (name <> 'refused')")
    db.execute("UPDATE customers SET name = 'refused' WHERE id < %s", [ROWS // 2])
    db.execute("UPDATE customers SET name = 'later'")
    others = f"SELECT count(*) FROM customers_copy WHERE name = 'later' AND id >= {ROWS // 2}"
    wait(lambda: value(others) == ROWS // 2, "rows that fail hold up no other row")
    db.execute("ALTER TABLE customers_copy DROP CONSTRAINT refusal")


def messages(topic):
    return [json.loads(line) for line in crocket(f"tail {topic} --from-beginning --end --json").stdout.splitlines()]


def check_events():
    wanted, found = defaultdict(list), defaultdict(list)
    for number, key in db.execute("SELECT id, key FROM published ORDER BY number"):
        wanted[key].append(number)
    for message in messages(EVENTS):
        number, earlier = int(message["properties"]["outbox-id"]), found[message["properties"]["__SHARDINGKEY"]]
        if not earlier or number > earlier[-1]:  # as the manual tells consumers to do
            earlier.append(number)
    assert found == wanted, (found, wanted)


def check_replay():
    before = applied()
    goal = value("SELECT last_value FROM deliveries") + before
    crocket(f"reset group {GROUP} --topic {CHANGES} --to start")
    wait(lambda: value("SELECT last_value FROM deliveries") >= goal and lag() == 0, "the consumer has read everything again")
    assert applied() == before


def lag():
    return next(group["lag"] for group in printed("groups")["groups"] if group["group"] == GROUP)


for file in [*(TOP / "examples/debezium").glob("*.*"), TOP / "examples/outbox/relay.py"]:
    shutil.copy(file, ".")
shutil.copytree(TOP / "python/crocket", "crocket")
shutil.copy(TOP / "include/crocket/crocket.h", "crocket")
shutil.copy(sys.argv[2], "crocket/libcrocket.so")
postgres.start()
db = postgres.connect()
for example in ("debezium", "outbox"):
    db.execute((TOP / "examples" / example / "schema.sql").read_text())
db.execute(HISTORY)
db.execute("INSERT INTO customers SELECT n, 'from the snapshot' FROM generate_series(0, %s) n", [ROWS - 1])
db.execute("INSERT INTO customers VALUES (-1, 'has large notes', %s)", [random.randbytes(20_000).hex()])
start_cluster(slowMasterStepsAside=False)
for topic in (CHANGES, EVENTS):
    crocket(f"create topic {topic} --ordered")

start_python("follow", "follow.py")
start_python("relay", "relay.py")
snapshot_beside_an_open_transaction()
db.execute("UPDATE customers SET name = 'keeps its large notes' WHERE id = -1")
rows_that_fail()
late_commits()
await_in_step("at the start")
start_python("standby", "relay.py")
wait(lambda: value("SELECT count(*) FROM pg_locks WHERE NOT granted AND classid = 'outbox'::regclass"), "a second relay waits")

with writing():
    goal = applied() + 100
    wait(lambda: applied() > goal, "changes flow")
    kill(1)
    goal = value("SELECT count(*) FROM history WHERE source = 'customers'") + 100
    wait(lambda: applied() > goal, "changes flow without the first machine")
await_in_step("after a machine's death")

# Whoever moves an offset or deletes an event before the send is stored loses these changes.
kill(2, 3)
failures = {name: servers[name].log().count("will be sent again") for name in ("capture", "relay")}
with db.transaction():
    db.execute("UPDATE customers SET name = 'written while all machines are down' WHERE id = -1")
    publish(db, "order-1")
wait(lambda: all(servers[name].log().count("will be sent again") > n + 1 for name, n in failures.items()), "sends fail")
kill("capture", "relay")
for number in (1, 2, 3):
    start_machine(number, slowMasterStepsAside=False)
start_capture()
await_in_step("after the death of all machines and senders")

check_events()
check_replay()
assert servers.pop("follow").end() == 0
print(f"{applied()} changes and {value('SELECT count(*) FROM published')} events")
