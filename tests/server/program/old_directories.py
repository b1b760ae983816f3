"""The data directories that each release has written open with their messages, offsets and settings (tests/harness/data/releases)."""
# test old_servers, quick: server
# test old_clusters: peers

import shutil
import sys
from pathlib import Path

from harness.servers import servers
from server.program.support import archives

KIND = sys.argv[1]
ROWS = (Path(__file__).parents[2] / "releases/commits.txt").read_text().splitlines()
RELEASED = {row.split()[1] for row in ROWS if row[:1].isalnum()}
ARCHIVED = {path.name.partition("-")[0] for path in archives.FOLDER.glob("*.tar.xz")}

for version in sorted(RELEASED | ARCHIVED):
    print(version, flush=True)
    shutil.unpack_archive(archives.FOLDER / f"{version}-{KIND}.tar.xz", filter="tar")
    client = archives.start(KIND, transactionCheckInterval=200)
    archives.check(client)
    client.close()
    servers.check()
    servers.stop()
    for folder in Path().glob("data?"):
        shutil.rmtree(folder)
