"""A consumer that moves to another replica keeps its job, one that crashes or hangs loses it, and a drain waits for the jobs."""
# label: patient

import subprocess
import time

from harness.machines import until
from harness.peers import master_of, start_cluster
from harness.protocols import is_readable
from harness.protocols.grpc import OK, duration
from harness.protocols.http2 import Channel, field
from harness.servers import CROCKET, crocket

PUSH_CONSUMER = 2
DRAINED, OTHER = "127.0.0.3:8081", "127.0.0.2:8081"


class Consumer(Channel):
    def __init__(self, address, group, name="worker", has_stream=True):
        super().__init__(address, f"{group}-{name}")
        self.socket.settimeout(60)
        self.group = {2: group}
        if has_stream:
            self.begin("Telemetry", {2: {1: PUSH_CONSUMER, 6: {1: self.group, 2: {1: {2: "jobs"}}}}}, ends=False)

    def receive(self, wait_ms=20):
        queue = {1: {2: "jobs"}, 2: -1, 4: {1: "broker-a"}}
        responses = self.call("ReceiveMessage", {1: self.group, 2: queue, 3: {1: 1, 2: "*"}, 4: 1, 6: 1, 7: duration(wait_ms)})
        return next((field(m, 3, 12) for response in responses if (m := field(response, 2))), None)

    def ack(self, handle):
        assert field(self.call("AckMessage", {1: self.group, 2: {2: "jobs"}, 3: {1: "id", 2: handle}})[0], 1, 1) == OK


def await_release(*wanted):
    def are_released():
        for consumer in moved.values():
            consumer.call("Heartbeat", {1: consumer.group})
        for consumer in first["idles"], first["streamless"]:
            while is_readable(consumer.socket):
                consumer.read()  # responds to pings
        released.update(group for group, rival in rivals.items() if rival.receive())
        assert released <= set(wanted), released
        time.sleep(1)
        return released == set(wanted)

    until(are_released, 200, f"others get the jobs of {wanted}")


start_cluster(slowMasterStepsAside="false", grpcClientConsumerMinLongPollingTimeoutMillis=0)
crocket("create topic jobs --queues 1")
crocket(f"send --address {master_of('broker-a')} jobs -m job")
groups, released = ("closes", "idles", "streamless", "crashes-later", "crashes", "hangs"), set()
for group in groups:
    crocket(f"create group {group}" + " --ordered" * (group == "closes"))
first = {group: Consumer(DRAINED, group, has_stream=group != "streamless") for group in groups}
handles = {group: consumer.receive(20000) for group, consumer in first.items()}
assert all(handles.values()), handles
moved = {group: Consumer(OTHER, group) for group in groups[:4]}
rivals = {group: Consumer(OTHER, group, "rival", has_stream=False) for group in groups}

time.sleep(6)  # what was sent just before a break is not renewed
for group in "closes", "crashes-later", "crashes":
    assert not first[group].receive()
    first[group].socket.close()
drain = subprocess.Popen([CROCKET, "admin", "switchMaster", "-m", "127.0.0.3", "-w", "1"])
await_release("crashes")
await_release("crashes", "hangs")
moved.pop("crashes-later").socket.close()
await_release("crashes", "hangs", "crashes-later")

assert drain.poll() is None, "the drain waits"
for group in "idles", "streamless":
    first[group].ack(handles[group])
Consumer(DRAINED, "closes").ack(handles["closes"])
assert drain.wait(60) == 0
