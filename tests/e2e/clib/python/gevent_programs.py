"""What gevent_suite.py runs, in a process of its own. A wait that stops other greenlets makes it hang."""

# ruff: noqa: E402 - the patches have to come before the other imports

import sys

if sys.argv[1] == "imported first":
    import crocket
from gevent import monkey

monkey.patch_all()

import os
import socket
import threading

import crocket
import gevent
from crocket import Consumer, Message, Producer, SendError
from gevent.event import AsyncResult
from gevent.queue import Queue

PATIENCE_S = 60
FIRST = {"consumeFromWhere": "CONSUME_FROM_FIRST_OFFSET"}
TOO_LARGE = {"note": "x" * 40000}
producer = Producer(sendMsgTimeout=PATIENCE_S * 1000, backPressureForAsyncSendNum=20)


def program(function):
    """Runs it at once, with a topic of its own."""
    producer.create_topic(function.__name__, 1)
    function(function.__name__)


def error_of(function, *arguments):
    try:
        function(*arguments)
    except crocket.Error as error:
        return error
    return None


@program
def many_calls_wait_side_by_side(topic):
    """No request gets its reply before all have come."""
    with Consumer(topic, topic, **FIRST) as consumer:
        asking = [gevent.spawn(producer.request, Message(topic, str(number)), PATIENCE_S) for number in range(40)]
        requests = []
        while len(requests) < 40:
            requests += consumer.poll()
        for request in requests:
            producer.reply(request, request.body)
        consumer.commit()
    assert [int(one.get().body) for one in asking] == list(range(40))


@program
def a_loop_lets_others_run_and_can_be_killed(topic):
    got = Queue()
    with Consumer(topic, topic, **FIRST) as consumer:
        loop = gevent.spawn(lambda: [got.put(message.body) for message in consumer])
        for body in b"a", b"b":
            producer.submit(Message(topic, body)).result()
            assert got.get() == body
        loop.kill()
        producer.send(Message(topic, "c"))
        assert b"c" in [message.body for message in consumer.poll(timeout=PATIENCE_S)]
        consumer.commit()


@program
def what_an_ended_greenlet_has_polled_comes_again(topic):
    producer.send(Message(topic, "a"))
    with Consumer(topic, topic, orderly=True, **FIRST) as consumer:
        assert gevent.spawn(consumer.poll, 1, PATIENCE_S).get()
        assert consumer.poll(1, PATIENCE_S)
        consumer.commit()


@program
def handlers_use_sockets_and_may_return_greenlets(topic):
    ours, theirs = socket.socketpair()

    def work(message):
        assert threading.get_native_id() == os.getpid()
        theirs.sendall(b"%d" % message.reconsume_times)
        return theirs.recv(1) == b"y"

    producer.send(Message(topic, "a"))
    with ours, theirs, Consumer(topic, topic, orderly=True, **FIRST) as consumer:
        consumer.consume(lambda message: gevent.spawn(work, message) if message.reconsume_times == 1 else work(message))
        for attempt, answer in (b"0", b"n"), (b"1", b"n"), (b"2", b"y"):
            assert ours.recv(1) == attempt
            ours.sendall(answer)


@program
def a_handler_closes_its_consumer(topic):
    producer.send(Message(topic, "a"))
    consumer = Consumer(topic, topic, **FIRST)
    consumer.consume(lambda _: consumer.close())
    consumer.wait()


@program
def callbacks_keep_their_rules(topic):
    results, errors = [], AsyncResult()
    for number in range(200):
        producer.produce(topic, str(number), on_result=lambda error: (gevent.sleep(0.001), results.append(error)))
    producer.flush()
    assert results == [None] * 200

    def wait(_):
        message = Message(topic, "audit")
        errors.set([error_of(producer.send, message), error_of(producer.flush), error_of(producer.submit(message).result)])

    producer.produce(topic, "first", on_result=wait)
    sent, flushed, awaited = errors.get()
    assert sent is None and "in a callback" in str(flushed) and "in a callback" in str(awaited)


@program
def each_greenlet_hears_of_its_failure(topic):
    producer.produce(topic, "bad", properties=TOO_LARGE)
    assert len(gevent.spawn(error_of, producer.flush).get().messages) == 1
    assert isinstance(error_of(producer.flush), SendError)


@program
def a_dropped_producer_still_sends(topic):
    result = AsyncResult()
    Producer(sendMsgTimeout=PATIENCE_S * 1000).produce(topic, "a", on_result=result.set)
    assert result.get() is None


@program
def a_forked_child_has_its_own(topic):
    child = os.fork()
    if not child:
        try:
            with Producer(sendMsgTimeout=PATIENCE_S * 1000) as own:
                os._exit(own.submit(Message(topic, "a")).result().offset)
        finally:
            os._exit(1)
    assert os.waitpid(child, 0)[1] == 0


producer.produce("last", "a", on_result=lambda error: (gevent.sleep(0.1), print("the exit has waited:", error)))
