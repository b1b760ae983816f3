"""Messages outlive their container or machine: the image declares its stores as volumes, and the AWS templates keep theirs."""

import re
from pathlib import Path

from harness.cluster import ROOT

volumes = re.search(r"^VOLUME (.*)", Path(ROOT, "Dockerfile").read_text(), re.M)[1].split()
assert "/var/lib/crocket" in volumes and "/home/rocketmq/store" in volumes, volumes

for name in ("cluster.yaml", "shard.yaml"):
    disks = re.findall(r"Ebs: .*DiskSize.*", Path(ROOT, "packaging/aws", name).read_text())
    assert disks and all("DeleteOnTermination: false" in disk for disk in disks), (name, disks)
