"""For tests that are a list of checks against running servers."""

import sys
import traceback

from harness.servers import servers
from harness.users import as_admin


def send_fields(topic, properties=""):
    return dict(a="producers", b=topic, c="TBW102", d=1, e=0, f=0, g=1, h=0, i=properties)


def add_user(name, secret, *grants):
    """A grant is "RESOURCE ACTIONS DECISION", and further options of createAcl."""
    as_admin("createUser", "-c", "DefaultCluster", "-u", name, "-p", secret)
    for grant in grants:
        allow(name, grant)


def allow(name, grant):
    resource, actions, decision, *more = grant.split()
    as_admin("createAcl", "-c", "DefaultCluster", "-s", f"User:{name}", "-r", resource, "-a", actions, "-d", decision, *more)


def run_checks(checks):
    """Runs all of them, and ends the process."""
    failed = 0
    for check in checks:
        try:
            check()
            servers.check()
        except Exception:
            failed += 1
            print(f"FAILED {check.__name__}\n{traceback.format_exc()}")
    sys.exit(1 if failed else 0)
