"""The commands scale and drain leave a compaction topic at its broker, since its keys would be deleted there. Other topics move."""

from harness.brokers import start_broker, start_name_server
from harness.servers import crocket, exits, says

start_name_server()
start_broker("a", "a")
start_broker("b", "b", 20911)
crocket("admin updateTopic -b 127.0.0.1:10911 -t table -a +cleanup.policy=COMPACTION")
crocket("admin updateTopic -b 127.0.0.1:10911 -t orders")

for command in "scale table --brokers b --dry-run", "scale table --brokers b --finish", "drain a":
    exits(1, "table is a compaction topic", f"admin {command} -w 0")
says("^table +a +8 ", "admin scale table")
says("^orders +b +8 ", "admin scale orders")
