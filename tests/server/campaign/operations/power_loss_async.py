"""all machines lose power, with ASYNC_FLUSH, five seconds after the last send"""

from . import power_loss


class Row(power_loss.Row):
    settings = ("flushDiskType=ASYNC_FLUSH",)
    is_random = False
    has_traffic = False
    limit = "the messages of the last 0.5 s may be lost"
