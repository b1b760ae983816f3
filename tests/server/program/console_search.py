"""Paging in the console reaches every message once, and a search applies all its terms."""

from urllib.parse import urlencode

from harness.machines import until
from harness.servers import crocket, lines
from server.program.support.console_user import Console, start_server


def search(status=200, **terms):
    return console(f"messages?{urlencode(terms)}", status)


def paged(**terms):
    """Returns the bodies of all pages."""
    bodies = []
    for _ in range(500):
        page = search(**terms)
        assert not page.get("errors") and not page.get("incomplete"), page
        bodies += [message["text"] for message in page["items"]]
        if "next" not in page and "nextOffset" not in page:
            return bodies
        terms |= dict(at=page["next"]) if "next" in page else dict(offset=page["nextOffset"])
    raise AssertionError(f"the pages of {terms} do not end")


def numbers(first, last, step=1):
    return [str(number) for number in range(first, last + step, step)]


start_server()
console = Console("admin")
for topic, queues in dict(one=1, many=4, keyed=2).items():
    console("topic/create", name=topic, queues=queues)

# The messages of a batch share their millisecond.
crocket("send one -q", input=lines(1, 1000))
assert [message["text"] for message in search(topic="one", size=3)["items"]] == ["1000", "999", "998"]
assert paged(topic="one") == numbers(1000, 1, -1)
assert paged(topic="one", text="7", size=20) == [text for text in numbers(1000, 1, -1) if "7" in text]
assert paged(topic="one", offset=900, text="7", size=4) == [text for text in numbers(901, 1000) if "7" in text]
for first in range(1, 200, 25):
    crocket("send many -q", input=lines(first, first + 24))
assert sorted(paged(topic="many", size=7), key=int) == numbers(1, 200)
by_queue = [paged(topic="many", queue=queue) for queue in range(4)]
assert sorted((text for texts in by_queue for text in texts), key=int) == numbers(1, 200)

# The key index returns only the latest 64.
created = console("message/send", topic="keyed", body="0", key="order 99", tag="created")
crocket("send keyed -q --key order --tag paid", input=lines(1, 150))
crocket("send keyed -q --key few", input=lines(201, 220))
assert paged(topic="keyed", key="order", tag="created") == paged(topic="keyed", key="order 99") == ["0"]
assert sorted(paged(topic="keyed", key="order"), key=int) == numbers(0, 150)
assert sorted(paged(topic="keyed", key="few", size=6)) == numbers(201, 220)

place = dict(topic="keyed", queue=created["queue"])
assert paged(**place, offset=0, key="99") == paged(**place, id=created["id"]) == ["0"]
assert paged(**place, id=created["id"], tag="paid") == paged(topic="keyed", id=created["id"], to=1) == []
assert paged(topic="keyed", key="99", queue=1 - created["queue"]) == []
assert "no readable queue 99" in search(400, topic="keyed", queue=99, offset=0)["error"]
assert "a broker named other" in search(400, topic="keyed", broker="other")["error"]
search(400, topic="keyed", queue="first")
search(400, topic="keyed", at="nonsense")

console("message/send", topic="keyed", body="later", key="reminder", delay="1h")
assert paged(topic="keyed", key="reminder") == ["later"]

# Live messages has the message that creates its topic, and counts as skipped only what it would have shown.
console("tail?topic=live", 404)
crocket("send live -m first")
until(lambda: "live" in str(console("topics")), 60, "the new topic has a route")
assert [message["text"] for message in console("tail?topic=live&age=3600000")["items"]] == ["first"]
at = console("tail?topic=one")["at"]
crocket("send one -q", input=lines(1, 2500))
for terms, expected in {"": (100, 2400, 0), "&text=2499": (1, 0, 500)}.items():
    tail = console(f"tail?topic=one&at={at}{terms}")
    assert (len(tail["items"]), tail["skipped"], tail["unsearched"]) == expected, terms
