"""every kind of message, through every protocol, across each operation of the manual, as a table

A row is OPERATION or OPERATION:TOPOLOGY. With --older the upgrade and the way back are among them.
"""

import sys
from concurrent.futures import ThreadPoolExecutor

from .. import table, trial
from ..operations import TOPOLOGIES
from . import report


def add_options(parser):
    trial.add_options(parser)
    parser.add_argument("--page", help="the page whose table is replaced: tests/server/campaign/MATRIX.md")
    parser.add_argument("rows", nargs="*", metavar="ROW")


def chosen_rows(options):
    rows = [
        (name, key)
        for key, topology in TOPOLOGIES.items()
        for name, module in trial.OPERATIONS.items()
        if topology in module.Row.topologies and (options.older or not module.Row.needs_older) and not (options.defaults and module.Row.settings)
    ]
    unknown = set(options.rows) - {name for name, _ in rows} - {":".join(row) for row in rows}
    if unknown:
        sys.exit(f"matrix: there is no row {', '.join(unknown)}; there are {', '.join(':'.join(row) for row in rows)}")
    return [row for row in rows if not options.rows or {row[0], ":".join(row)} & set(options.rows)]


def run(options):
    def run_row(row):
        result = trial.run_isolated(options, row[1], [(row[0], 0)], "-".join(row))
        report(":".join(row), result.wrong())
        return result

    if options.page and (options.rows or options.only or options.defaults):
        sys.exit("matrix: --page replaces the whole table, so it cannot be combined with rows, --only or --defaults")
    rows = chosen_rows(options)
    with ThreadPoolExecutor(options.at_once) as pool:
        results = list(pool.map(run_row, rows))
    text = table.write([(trial.OPERATIONS[name], TOPOLOGIES[key], result) for (name, key), result in zip(rows, results, strict=True)], options.long)
    if options.page:
        table.replace(options.page, text)
    else:
        print(text.split("\n\n")[0] if options.rows else text)
    return trial.conclude([result for result in results if result.checked or result.failures])
