"""batch topic"""

from . import REMOTING, batch


class Case(batch.Case):
    protocols = REMOTING
    others = "only Java's client of the Remoting protocol has batch topics"
    attributes = "+queue.type=BatchCQ"
