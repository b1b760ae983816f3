"""A simple consumer until it is killed, with the output of filter-client's BusyMember.java: member.py ENDPOINT TOPIC_AND_GROUP NAME."""

import os
import sys

from rocketmq import ClientConfiguration, Credentials, FilterExpression, SimpleConsumer

ENDPOINT, GROUP, NAME = sys.argv[1:]
INVISIBLE_S = 10

consumer = SimpleConsumer(ClientConfiguration(ENDPOINT, Credentials(), request_timeout=15), GROUP, {GROUP: FilterExpression()}, await_duration=1)
consumer.startup()
while True:
    for message in consumer.receive(16, INVISIBLE_S) or []:
        number = int(message.body.split(b"\n")[0])
        os.write(1, f"{NAME} 0 0 {number}\n".encode())  # a kill must not cut the line
        consumer.ack(message)
