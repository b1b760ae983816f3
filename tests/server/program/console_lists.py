"""The console sorts topics and groups by their numbers, and finds messages by a field of their JSON."""

import json
import os
from urllib.parse import quote

from harness.brokers import SMALL
from harness.machines import until
from harness.servers import NAMES, crocket, lines, page, servers

ORDERS = ['{"customer":{"id":17},"paid":true}', '{"customer":{"id":170,"name":"a=b"}}', '{"id":17}', '[{"id":17}]', '{"id":17', "id=17"]


def items(call, member):
    return [item[member] for item in json.loads(page(f"127.0.0.1:8080/api/{call}")().partition("\n#")[0])["items"]]


os.environ["NAMESRV_ADDR"] = NAMES
servers.start("server", "server --data data", **SMALL)
crocket("send many -q", input=lines(1, 20))
crocket("send large -q", input=lines(1, 2, 20000))
crocket("send orders -q", input="\n".join(ORDERS))
assert items("topics?sort=-messages", "name") == ["many", "orders", "large"]
assert items("topics?sort=bytes", "name") == ["orders", "many", "large"]
assert items("topics?sort=-updated&size=1", "name") == ["orders"]

crocket("create group idle")
servers.spawn("consumer", "consume many -g working")
until(lambda: items("groups?sort=-clients", "name") == ["working", "idle"], 60, "the group with a client comes first")

for field, found in {"customer.id=17": [0], "id=17": [2, 3], "paid=true": [0], "customer.name=a=b": [1], "customer": [0, 1], "customer.id=": [], "paid.id": []}.items():
    assert sorted(map(ORDERS.index, items(f"messages?topic=orders&field={field}", "text"))) == found, field

CART = '{"items":[{"sku":"A-1"},{"sku":"B-2"}],"tags":["red"],"note":null,"total":19.90,"id":9007199254740993}'
crocket("send carts -q", input=CART)
FOUND = 'items.0.sku=A-1 items[1].sku=B-2 items.sku=B-2 items[].sku=B-2 items[*].sku="B-2" tags=red note=null total=19.9 id=9007199254740993'
MISSED = 'items.1.sku=A-1 items.2 sku=A-1 tags=re total=19.91 total="19.90" id=9007199254740992'
for fields, found in (FOUND, [CART]), (MISSED, []):
    for field in fields.split():
        assert items(f"messages?topic=carts&field={quote(field)}", "text") == found, field
