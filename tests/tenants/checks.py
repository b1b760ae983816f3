"""For tests that are a list of checks against running servers."""

import sys
import traceback

from harness.machines import until

from .servers import START_S


def wait_until_ready(servers, name):
    until(lambda: servers.check() or "\nready" in "\n" + servers.log(name), START_S, f"the {name} starts")


def send_fields(topic, properties=""):
    return dict(a="producers", b=topic, c="TBW102", d=1, e=0, f=0, g=1, h=0, i=properties)


def add_user(servers, name, secret, *grants):
    """A grant is "RESOURCE ACTIONS DECISION", and further options of createAcl."""
    servers.admin("createUser", "-c", "DefaultCluster", "-u", name, "-p", secret)
    for grant in grants:
        allow(servers, name, grant)


def allow(servers, name, grant):
    resource, actions, decision, *more = grant.split()
    servers.admin("createAcl", "-c", "DefaultCluster", "-s", f"User:{name}", "-r", resource, "-a", actions, "-d", decision, *more)


def run_checks(servers, checks):
    """Runs all of them, stops the servers, and ends the process."""
    failed = 0
    try:
        for check in checks:
            try:
                check(servers)
                servers.check()
            except Exception:
                failed += 1
                print(f"FAILED {check.__name__}\n{traceback.format_exc()}")
    finally:
        servers.stop()
    sys.exit(1 if failed else 0)
