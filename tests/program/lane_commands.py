"""What the commands say about a lane without a base group, and to the consumer of a deleted lane."""

from harness.machines import until
from local_servers import Servers, crocket

LANE = "admin updateSubGroup -c DefaultCluster -g blue --attributes +lane.of=billing,+lane.percent=5"

with Servers() as servers:
    servers.start("a", "server --data a --advertise 127.0.0.1 --remoting-port -1", brokerName="broker-a")
    until(lambda: crocket("admin updateTopic -c DefaultCluster -t orders -r 1 -w 1", check=False).returncode == 0, 30, "the topic is created")
    done = crocket(LANE)
    assert done.returncode == 0 and "warning: the base group billing does not exist" in done.stderr, done
    crocket("admin updateSubGroup -c DefaultCluster -g billing")
    done = crocket(LANE)
    assert done.returncode == 0 and "warning" not in done.stderr, done

    done = crocket("admin deleteSubGroup -c DefaultCluster -g blue --yes")
    assert done.returncode == 0, done
    done = crocket("consume orders -g blue --timeout 1s", check=False)
    assert done.returncode == 1 and "it was a lane" in done.stderr and "autoCreate" not in done.stderr, done
