"""A load balancer for gRPC ports. It checks each every second, and gives no new connections to one that does not respond.

A closing balancer also ends the old connections of that port. A silent one leaves them open, as kube-proxy does.
"""

import asyncio
import contextlib
import random
import threading

from .machines import run

PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + bytes([0, 0, 0, 4, 0, 0, 0, 0, 0])
CLOSING, SILENT = "closing", "silent"


async def probe(host, port):
    reader, writer = await asyncio.open_connection(host, port)
    with contextlib.closing(writer):
        writer.write(PREFACE)
        await reader.readexactly(1)


async def watch(hosts, port, note):
    async def watch_one(host):
        while await asyncio.sleep(1, True):
            try:
                await asyncio.wait_for(probe(host, port), 2)
            except (TimeoutError, OSError, EOFError):
                note(host, False)
            else:
                note(host, True)

    await asyncio.gather(*map(watch_one, hosts))


async def closing(address, hosts, port):
    healthy = {host: [] for host in hosts}  # with their connections

    async def copy(reader, writer):
        with contextlib.suppress(OSError), contextlib.closing(writer):
            while data := await reader.read(1 << 16):
                writer.write(data)

    async def forward(reader, writer):
        with contextlib.suppress(OSError, LookupError), contextlib.closing(writer):
            host = random.choice(list(healthy))
            healthy[host].append(writer)
            theirs = await asyncio.open_connection(host, port)
            await asyncio.gather(copy(reader, theirs[1]), copy(theirs[0], writer))

    def note(host, responds):
        if responds:
            healthy.setdefault(host, [])
        else:
            for writer in healthy.pop(host, ()):
                writer.close()

    async with await asyncio.start_server(forward, address, port):
        await watch(hosts, port, note)


async def silent(address, hosts, port):
    """Translates the address in the kernel: a relay would acknowledge packets, and so keep the client's TCP from timing out.

    What a client sees depends on the host that it was given, so that is not left to chance: it is the first healthy one.
    """
    healthy, chosen = dict.fromkeys(hosts, True), None

    def note(host, responds):
        nonlocal chosen
        healthy[host] = responds
        if (first := next(filter(healthy.get, hosts), chosen)) != chosen:
            chosen = first
            run("nft", f"flush chain ip balancer output; add rule ip balancer output ip daddr {address} tcp dport {port} dnat to {chosen}")

    run("nft", "table ip balancer { chain output { type nat hook output priority -100; }; }")
    note(hosts[0], True)
    await watch(hosts, port, note)


def start_balancer(address, hosts, port, mode):
    balance = {CLOSING: closing, SILENT: silent}[mode]
    threading.Thread(target=asyncio.run, args=[balance(address, hosts, port)], daemon=True).start()
