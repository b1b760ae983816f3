"""long-lived topic"""

from . import plain


class Case(plain.Case):
    attributes = "+reserve.time=8760"
    outlives_log = True
