"""A load balancer for gRPC ports. It checks each every second, and closes the connections of one that does not respond."""

import asyncio
import contextlib
import random
import threading

PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + bytes([0, 0, 0, 4, 0, 0, 0, 0, 0])


async def balance(address, hosts, port):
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

    async def probe(host):
        reader, writer = await asyncio.open_connection(host, port)
        with contextlib.closing(writer):
            writer.write(PREFACE)
            await reader.readexactly(1)

    async def watch(host):
        while await asyncio.sleep(1, True):
            try:
                await asyncio.wait_for(probe(host), 2)
                healthy.setdefault(host, [])
            except (OSError, EOFError, asyncio.TimeoutError):
                for writer in healthy.pop(host, ()):
                    writer.close()

    async with await asyncio.start_server(forward, address, port):
        await asyncio.gather(*map(watch, hosts))


def start_balancer(address, hosts, port):
    threading.Thread(target=asyncio.run, args=[balance(address, hosts, port)], daemon=True).start()
