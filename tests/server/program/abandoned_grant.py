"""An ordered pop waits for a replica that hangs, and its connection closes. When the replica has left the in-sync set, the next consumer gets the message."""

import os
import signal
import socket
import sys
import time

from harness.isolation import MISSED
from harness.machines import until
from harness.peers import master_of, start_cluster
from harness.protocols.frames import ANY_CODE, Connection, records
from harness.protocols.remoting import POP, SEND
from harness.servers import crocket, servers


def pop():
    queue = dict(consumerGroup="workers", topic="jobs", queueId=0, order=True)
    return POP, dict(queue, maxMsgNums=1, invisibleTime=3600000, pollTime=0, bornTime=int(time.time() + 60) * 1000, initMode=0)


start_cluster()
crocket("create topic jobs --queues 1")
crocket("create group workers --ordered")
crocket("reset group workers --topic jobs --to start")
master = master_of("broker-a")
first, second = (Connection(master, 60) for _ in range(2))
second.ask(SEND, dict(a="shop", b="jobs", c="TBW102", d=1, e=0, f=0, g=0, h=0), b"job")
replica = int(master.split(":")[0][-1]) % 3 + 1
servers[replica].send_signal(signal.SIGSTOP)
os.waitpid(servers[replica].pid, os.WUNTRACED)
first.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_CORK, 1)  # the request and the end arrive together
first.socket.sendall(first.frame(*pop()))
first.socket.shutdown(socket.SHUT_WR)
if first.socket.recv(1):
    print("missed: the pop has not waited for the replica")
    sys.exit(MISSED)
until(lambda: any(records(second.ask(*pop(), good=ANY_CODE)[2])), 60, "the next consumer gets the message")
