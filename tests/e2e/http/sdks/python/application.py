"""Calls the Python SDK for each line of the input; ../../applications.py describes the lines."""

import functools
import json
import sys

from mq_http_sdk.mq_client import MQClient
from mq_http_sdk.mq_exception import MQServerException
from mq_http_sdk.mq_producer import TopicMessage

client = functools.cache(MQClient)


def send(server, c):
    message = TopicMessage(c["body"], c.get("tag", ""))
    for name, value in c.get("properties", {}).items():
        message.put_property(name, value)
    setters = dict(key=message.set_message_key, shardingKey=message.set_sharding_key, at=message.set_start_deliver_time)
    for name, setter in (setters | dict(checkAfter=message.set_trans_check_immunity_time)).items():
        if name in c:
            setter(c[name])
    producer = server.get_trans_producer(c["ns"], c["topic"], c["group"]) if "checkAfter" in c else server.get_producer(c["ns"], c["topic"])
    sent = producer.publish_message(message)
    return dict(id=sent.message_id, md5=sent.message_body_md5)


def receive(server, c):
    consumer = server.get_consumer(c["ns"], c["topic"], c["group"], c.get("tag"))
    try:
        messages = (consumer.consume_message_orderly if c.get("ordered") else consumer.consume_message)(c["max"], c["wait"])
    except MQServerException as error:
        if error.type != "MessageNotExist":
            raise
        return []
    return [
        dict(id=m.message_id, md5=m.message_body_md5, body=m.message_body, tag=m.message_tag, handle=m.receipt_handle, attempt=m.consumed_times)
        | dict(sentAt=m.publish_time, visibleAt=m.next_consume_time, properties=m.properties)
        for m in messages
    ]


def acknowledge(server, c):
    try:
        server.get_consumer(c["ns"], c["topic"], c["group"]).ack_message(c["handles"])
    except MQServerException as error:
        if not error.sub_errors:
            raise
        return {one["ReceiptHandle"]: one["ErrorCode"] for one in error.sub_errors}
    return {}


for line in sys.stdin:
    command = json.loads(line)
    try:
        verb = dict(send=send, receive=receive, acknowledge=acknowledge)[command["verb"]]
        response = dict(result=verb(client(command["url"], command["user"], command["secret"]), command))
    except MQServerException as error:
        response = dict(code=error.type, error=error.message, request=error.req_id)
    except Exception as error:
        response = dict(error=f"{error!r} {error}")
    print(json.dumps(response), flush=True)
