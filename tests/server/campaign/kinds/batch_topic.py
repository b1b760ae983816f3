"""batch topic"""

from . import REMOTING, batch


class Case(batch.Case):
    protocols = REMOTING
    others = "only Java's client of the Remoting protocol sends such batches; the column stream topic has the other readers"
    attributes = "+queue.type=BatchCQ"
