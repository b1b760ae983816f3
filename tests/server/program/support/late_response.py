"""Forwards a port on loopback. While the file "hold" exists, a response with the text waits.

usage: late_response.py PORT TARGET_PORT TEXT
"""

import asyncio
import sys
from pathlib import Path


async def copy(reader, writer, text):
    try:
        while data := await reader.read(1 << 20):
            if text and text in data and Path("hold").exists():
                print("holding", flush=True)
                while Path("hold").exists():
                    await asyncio.sleep(0.01)
            writer.write(data)
    except ConnectionError:
        pass
    writer.close()


async def forward(client_reader, client_writer):
    server_reader, server_writer = await asyncio.open_connection("127.0.0.1", int(sys.argv[2]))
    await asyncio.gather(
        copy(client_reader, server_writer, None), copy(server_reader, client_writer, sys.argv[3].encode())
    )


async def main():
    server = await asyncio.start_server(forward, "127.0.0.1", int(sys.argv[1]))
    print("listening", flush=True)
    await server.serve_forever()


asyncio.run(main())
