#!/usr/bin/env python3
"""A consumer with libcrocket, for what "crocket consume" does not do: it takes its time for each message, or has the client id of another.

usage: consumer.py GROUP TOPIC TAGS SECONDS [KEY=VALUE...]
"""

import sys
import time

from crocket import Consumer


def main() -> None:
    group, topic, tags, seconds, *settings = sys.argv[1:]
    with Consumer(group, **dict(setting.split("=", 1) for setting in settings)) as consumer:
        consumer.subscribe(topic, tags)
        consumer.consume(lambda message: time.sleep(float(seconds)))
        consumer.wait()


main()
