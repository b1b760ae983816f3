"""The packaged image has the settings that the Dockerfile gives its own, such as the health check."""

import json
import shlex
import tarfile
from pathlib import Path

from harness.cluster import ROOT
from harness.machines import run
from harness.servers import CROCKET


def pairs(text):
    return dict(word.split("=", 1) for word in shlex.split(text))


def health_check(text):
    options, command = text.split("CMD")
    times = {name.title().replace("-", ""): int(value.removesuffix("s")) * 10**9 for name, value in pairs(options).items()}
    return {"Test": ["CMD", *json.loads(command)], **times}


MEANING = {
    "LABEL": ("Labels", pairs),
    "ENV": ("Env", lambda text: sorted(text.split())),
    "USER": ("User", str),
    "WORKDIR": ("WorkingDir", str),
    "VOLUME": ("Volumes", lambda text: {path: {} for path in text.split()}),
    "EXPOSE": ("ExposedPorts", lambda text: {f"{port}/tcp": {} for port in text.split()}),
    "HEALTHCHECK": ("Healthcheck", health_check),
    "ENTRYPOINT": ("Entrypoint", json.loads),
}

wanted = {}
for line in Path(ROOT, "Dockerfile").read_text().split("FROM scratch\n")[1].splitlines():
    instruction, _, text = line.partition(" ")
    if instruction not in ("", "#", "COPY"):
        key, parse = MEANING[instruction]
        wanted[key] = parse(text)

# The header of an executable tells the processor, and packs faster than all of it.
folder = Path(f"root{wanted['WorkingDir']}")
folder.mkdir(parents=True)
with open(CROCKET, "rb") as executable:
    (folder / "crocket").write_bytes(executable.read(64))
run(f"{ROOT}/packaging/image/oci", "root", "image.tar")
with tarfile.open("image.tar") as archive:
    packed = json.load(archive.extractfile(json.load(archive.extractfile("manifest.json"))[0]["Config"]))["config"]
packed["Env"].sort()
for key in wanted | packed:
    assert packed.get(key) == wanted.get(key), f"{key} is {packed.get(key)} in packaging/image/oci, but {wanted.get(key)} in the Dockerfile"
