"""whether operators are told the truth: each kind of trouble in a cluster of its own

crocket doctor, the console, the alerts of a real Prometheus and the history have to name it in time, and doctor's first advice has to end it. What they said is
written to the file --page. The scenario "healthy" is the opposite test.
"""

import argparse
import glob
import json
import os
import shutil
import sys
from concurrent.futures import ThreadPoolExecutor

from harness.cluster import Cluster
from harness.isolation import MISSED, Aborted, isolated

from ..troubles import KINDS, faces, page
from ..troubles.trial import LATE, WATCHED_S, Result, Seen, Trial
from . import chosen_of, conclude, report


def add_options(parser: argparse.ArgumentParser) -> None:
    faces.add_options(parser)
    parser.add_argument("--at-once", type=int, default=6, help="so many clusters run at the same time")
    parser.add_argument("--page", default="build/troubles-tried.md", help="default: %(default)s")
    parser.add_argument(
        "--watch", type=float, default=WATCHED_S, help="for so many seconds at least: a wrong alert may come later than the right one"
    )
    parser.add_argument("--short", action="store_true", help="Prometheus asks every 2 s, and a trial ends as soon as everything is named")
    parser.add_argument(
        "--set", action="append", default=[], metavar="KEY=VALUE", help="for all servers, such as slowMasterStepsAside=false on a busy machine"
    )
    parser.add_argument("kinds", nargs="*", metavar="KIND")


def run_inside(options: argparse.Namespace, name: str, folder: str) -> Result:
    kind = KINDS[name]
    settings = (*options.set, *kind.setup.settings)
    cluster = Cluster(options.crocket, options.clock, folder, kind.setup._replace(settings=settings))
    cluster.start()
    asked = faces.Faces(cluster, options.prometheus, asks_s=2 if options.short else 10)
    return Trial(kind, cluster, asked, watched_s=0 if options.short else options.watch).run()


def try_kind(options: argparse.Namespace, name: str) -> list[str]:
    folder = os.path.join(options.data, name)
    shutil.rmtree(folder, ignore_errors=True)
    try:
        result = isolated(run_inside, options, name, folder)
    except Aborted as failure:
        result = Result([f"the trial broke off: {failure}"], {})
    with open(f"{folder}.json", "w", encoding="utf-8") as file:
        json.dump(result, file)
    for data in glob.glob(f"{folder}/*/data") if result.wrong else [folder]:
        shutil.rmtree(data, ignore_errors=True)
    report(f"{name}: " + ", ".join(f"{face} {seen.after_s:.0f} s" for face, seen in result.faces.items() if seen.told), result.wrong)
    return result.wrong


def read_result(path: str) -> Result:
    with open(path, encoding="utf-8") as file:
        wrong, seen = json.load(file)
    return Result(wrong, {face: Seen(after_s, [faces.Told(*told) for told in all_told]) for face, (after_s, all_told) in seen.items()})


def write_page(options: argparse.Namespace) -> None:
    """With the last trial of each kind, if it was good, so that single ones can be tried again."""
    results = [(kind, read_result(path)) for name, kind in KINDS.items() if os.path.exists(path := f"{options.data}/{name}.json")]
    good = [(kind, result) for kind, result in results if not result.wrong]
    page.write(options.page, KINDS.values(), good)
    print(f"{options.page} has what was said of {len(good)} of {len(KINDS)} kinds")


def run(options: argparse.Namespace) -> int:
    kinds = chosen_of(options.kinds, KINDS)
    if unknown := set(kinds) - set(KINDS):
        sys.exit(f"troubles: there is no kind {', '.join(sorted(unknown))}; there are {', '.join(KINDS)}")
    if missing := page.missing(KINDS.values()):
        sys.exit(f"troubles: page.py and the kinds do not agree about {', '.join(sorted(missing))}")
    os.makedirs(options.data, exist_ok=True)
    with ThreadPoolExecutor(options.at_once) as pool:
        failures = list(pool.map(lambda name: try_kind(options, name), kinds))
    write_page(options)
    code = conclude(failures)
    wrong = [line for lines in failures for line in lines]
    if wrong and all(LATE in line for line in wrong):
        print(f"missed: {'; '.join(wrong)}")
        return MISSED
    return code
