"""batch topic"""

from . import REMOTING, batch


class Case(batch.Case):
    protocols = REMOTING
    others = "only Java's client of the Remoting protocol has batch topics"
    without = batch.Case.without | {"go": "it cannot unpack the batches"}
    attributes = "+queue.type=BatchCQ"
