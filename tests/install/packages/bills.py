"""Every bill of materials in a folder of packages is valid, belongs to a package, and names the libraries that the executable itself names.

That of an image also names the other programs in it. The licence of a wheel names those of all libraries in it."""
import glob
import json
import os
import re
import subprocess
import sys
import tempfile
import zipfile

from cyclonedx.schema import SchemaVersion
from cyclonedx.validation.json import JsonStrictValidator

folder = sys.argv[1]
bills = glob.glob(folder + "/*.cdx.json")
faults = []


def components(name: str) -> dict[str, str]:
    with open(name, encoding="utf-8") as file:
        text = file.read()
    fault = JsonStrictValidator(SchemaVersion.V1_5).validate_str(text)
    if fault:
        faults.append("%s: %s" % (name, fault))
    return {component["name"]: component["version"] for component in json.loads(text)["components"]}


found = {os.path.basename(name): components(name) for name in bills}
packages = [name for kind in ("deb", "rpm", "tar.gz", "whl") for name in glob.glob(folder + "/*." + kind)]
for package in packages:
    if os.path.basename(package) + ".cdx.json" not in found:
        faults.append("%s has no bill" % package)

for name in found:
    absent = {"bash", "busybox", "ca-certificates", "glibc", "tzdata"} - found[name].keys() if "-image-" in name else None
    if absent:
        faults.append("%s lacks %s" % (name, ", ".join(sorted(absent))))

for name in glob.glob(folder + "/*.whl"):
    with zipfile.ZipFile(name) as archive:
        metadata = next(file for file in archive.namelist() if file.endswith(".dist-info/METADATA"))
        licence = re.search("^License-Expression: (.*)$", archive.read(metadata).decode(), re.M)
    with open(name + ".cdx.json", encoding="utf-8") as file:
        for component in json.load(file)["components"]:
            own = component["licenses"][0]
            choice = own["expression"] if "expression" in own else own["license"].get("id", "")
            if not licence or not set(choice.split(" OR ")) & set(licence[1].split(" AND ")):
                faults.append("%s: its licence lacks that of %s, %s" % (name, component["name"], choice))

# With static libraries, the list that the executable has from the libraries' own functions.
for name in glob.glob(folder + "/*%s.tar.gz" % os.uname().machine):
    with tempfile.TemporaryDirectory() as place:
        subprocess.run(["tar", "-xzf", name, "-C", place, "--wildcards", "--strip-components=2", "*/bin/crocket"], check=True)
        listed = subprocess.run([place + "/crocket", "version", "--libraries"], check=True, stdout=subprocess.PIPE, text=True).stdout
    bill = found[os.path.basename(name) + ".cdx.json"]
    for line in listed.splitlines():
        library, version = line.split()[:2]
        if not any(re.sub("^lib", "", library) in other and bill[other].startswith(version) for other in bill):
            faults.append("%s: %s %s is in the executable, but not in the bill" % (name, library, version))

print(len(bills), "bills")
sys.exit("\n".join(faults) or not bills)
