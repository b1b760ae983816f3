"""crocket where names a broker that it cannot search, and concludes nothing from its absence."""

from harness.brokers import start_broker, start_name_server
from harness.machines import suspend
from harness.servers import exits, servers

start_name_server()
start_broker("a", "a")
start_broker("b", "b", 20911)
exits(0, "success", "admin updateTopic -b 127.0.0.1:10911 -t stays")
exits(0, "success", "admin updateTopic -b 127.0.0.1:20911 -t leaves")
exits(0, "SEND_OK", "admin sendMessage -t stays -k one -p body", 60)
exits(0, "SEND_OK", "admin sendMessage -t leaves -k two -p body", 60)
exits(0, "on broker b", "where two", 60)
exits(1, "it was never stored there", "where nobody", 60)

suspend(servers["b"])
exits(1, "it is unknown whether a message has the key or id two, because broker b is unreachable", "where two", 60)
servers["b"].crash()
exits(1, "because broker b is unreachable: it has stopped", "where two", 60)
exits(1, "because broker b is unreachable", "where two -t leaves", 60)
exits(0, "^The result may be incomplete: broker b is unreachable", "where one", 60)
exits(0, r'"notSearched":\["broker b is unreachable', "where one --json", 60)
