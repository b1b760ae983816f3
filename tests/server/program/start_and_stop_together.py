"""Machines that start together are ready only when a send works, and those that stop together do not wait for each other."""

from concurrent.futures import ThreadPoolExecutor

from harness.machines import Host, make_bridge, until
from harness.servers import crocket, servers


def is_ready(host):
    return crocket(f"health --ready -n {host.address}:9876", check=False).returncode == 0


make_bridge()
hosts = [Host(number) for number in (1, 2, 3)]
names = ";".join(f"{host.address}:9876" for host in hosts)
for host in hosts:
    servers.spawn(host.number, f"server --peers {names.replace(';', ',')} --data {host.number}", inside=host.inside, mappedFileSizeCommitLog=1048576)
until(lambda: all(map(is_ready, hosts)), 90, "all machines are ready")
healthy = crocket(f"health -n {names}").stdout
assert healthy.count("broker ") == 3, healthy
crocket(f"create topic orders -n {names}")
crocket(f"send orders -m hello -n {names}")

crocket(f"admin switchMaster -m {hosts[2].address} -w 0 -n {names}")
moves = crocket(f"admin switchMaster -m {hosts[1].address} -w 0 -n {names}")
assert f"{hosts[2].address}:" not in moves.stdout + moves.stderr, f"a master goes to a drained machine: {moves}"

with ThreadPoolExecutor(3) as pool:
    for done in pool.map(lambda host: crocket(f"admin switchMaster -m {host.address} -w 3600 -n {names}", check=False), hosts):
        assert done.returncode == 1 and "all other machines are being drained" in done.stderr, done
