"""The commands warn of a lane without a base group, and deleting a lane keeps its dead letters."""

from harness.machines import until
from harness.protocols.remoting import Remoting
from harness.servers import NAMES, crocket, printed, servers

LANE = "admin updateSubGroup -c DefaultCluster -g blue --attributes +lane.of=billing,+lane.percent=100"


def lane_is_open():
    list(client.consume("orders", "blue"))
    return any(row["state"] == "open" for row in printed("admin laneStatus -g blue").get("lanes", ()))


servers.start("a", "server --data a --advertise 127.0.0.1 --remoting-port -1", brokerName="broker-a")
until(lambda: crocket("admin updateTopic -c DefaultCluster -t orders -r 1 -w 1", check=False).returncode == 0, 30, "the topic is created")
done = crocket(LANE)
assert "warning: the base group billing does not exist" in done.stderr, done
crocket("admin updateSubGroup -c DefaultCluster -g billing")
done = crocket(LANE)
assert "warning" not in done.stderr, done

client = Remoting(NAMES)
until(lane_is_open, 30, "the lane opens")
client.send("orders", "fails")
until(lambda: list(client.fail("orders", "blue", dead=True)), 30, "the lane gets the message")
until(lambda: client.brokers("%DLQ%blue"), 30, "its dead letters have a route")
crocket("admin deleteSubGroup -c DefaultCluster -g blue --yes")
until(lambda: [m.body for m in client.consume("%DLQ%billing", "TOOLS_CONSUMER")] == ["fails"], 30, "the stopped base group has the dead letter")
done = crocket("consume orders -g blue --timeout 1s", check=False)
assert done.returncode == 1 and "it was a lane" in done.stderr and "autoCreate" not in done.stderr, done
