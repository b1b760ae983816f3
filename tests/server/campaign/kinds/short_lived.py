"""short-lived topic, not yet expired"""

from . import plain


class Case(plain.Case):
    attributes = "+expire.after=3000"  # more than a trial takes, less than the step of a clock
