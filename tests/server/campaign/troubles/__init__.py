"""The kinds of trouble of the scenario "troubles", and the tools that have to name them.

To add a kind, add a row to the KINDS of a file *_kinds.py; Kind in trial.py explains its fields, and harness/cluster.py has what can be done to machines. A
new file is listed here. Each kind has a cluster of its own, which is whole and under load when the fault begins.
"""

from . import disk_kinds, fixed_kinds, group_kinds, machine_kinds, mirror_kinds, port_kinds, secure_kinds

TABLES = (machine_kinds, fixed_kinds, port_kinds, secure_kinds, disk_kinds, group_kinds, mirror_kinds)
KINDS = {kind.name: kind for table in TABLES for kind in table.KINDS}
