"""every kind of message, through every protocol, across each operation of the manual, as a table

A row is OPERATION or OPERATION:TOPOLOGY. With --older the upgrade and the way back are among them.
"""

import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

from .. import table, trial
from ..operations import TOPOLOGIES
from . import report


def add_options(parser):
    trial.add_options(parser)
    parser.add_argument("--page", help="the page in which these rows are renewed: tests/server/campaign/MATRIX.md")
    parser.add_argument("rows", nargs="*", metavar="ROW")


def all_rows():
    return [(name, key) for key, topology in TOPOLOGIES.items() for name, module in trial.OPERATIONS.items() if topology in module.Row.topologies]


def chosen_rows(options):
    def can_run(operation):
        return (options.older or not operation.needs_older) and not (options.defaults and operation.settings)

    rows = [(name, key) for name, key in all_rows() if can_run(trial.OPERATIONS[name].Row)]
    unknown = set(options.rows) - {name for name, _ in rows} - {":".join(row) for row in rows}
    if unknown:
        sys.exit(f"matrix: there is no row {', '.join(unknown)}; there are {', '.join(':'.join(row) for row in rows)}")
    return [row for row in rows if not options.rows or {row[0], ":".join(row)} & set(options.rows)]


def run(options):
    def run_row(row):
        result = trial.run_isolated(options, row[1], [(row[0], 0)], "-".join(row))
        report(":".join(row), result.wrong())
        return result

    if options.page and (options.only or options.defaults):
        sys.exit("matrix: --page renews whole rows, so it cannot be combined with --only or --defaults")
    rows = chosen_rows(options)
    with ThreadPoolExecutor(options.at_once) as pool:
        results = list(pool.map(run_row, rows))
    version = subprocess.run([options.crocket, "--version"], capture_output=True, text=True, check=True).stdout.split()[1]
    run_with = f"{version} and RocketMQ's clients" if options.long else version
    cells = [table.row_of(trial.OPERATIONS[name], TOPOLOGIES[key], result, run_with) for (name, key), result in zip(rows, results, strict=True)]
    if options.page:
        table.renew(options.page, cells, [(trial.OPERATIONS[name].__doc__, TOPOLOGIES[key].name) for name, key in all_rows()])
    else:
        print(table.rows_text(cells) + ("" if options.rows else f"\n{table.notes_text()}"))
    return trial.conclude([result for result in results if result.checked or result.failures])
