"""Creates packaging/aws on moto, and writes what the machines get: stack.py CERTIFICATE SHARD_CERTIFICATE PACKAGE CHECKSUM FOLDER

FOLDER/machines         their addresses, in the order of --peers; the last three are those of a shard
FOLDER/rules            their security group, for nft; the bastion is BASTION, a producer's or consumer's machine CLIENT
FOLDER/user-data        the start-up script of the first machines
FOLDER/shard-user-data  that of the shard's machines, which have SHARD_CERTIFICATE

What moto cannot create is a failure, not a warning.
"""

import base64
import logging
import os
import sys
import warnings
from collections.abc import Iterator
from typing import Any

os.environ.update(AWS_ACCESS_KEY_ID="none", AWS_SECRET_ACCESS_KEY="none", AWS_DEFAULT_REGION="us-east-1")
import boto3
import jmespath
from moto import mock_aws
from moto.cloudformation import parsing
from moto.core.common_models import CloudFormationModel

NETWORK = "198.51.100"
SECRET = "a-long-secret"
ZONES = ["us-east-1d", "us-east-1b", "us-east-1c"]
REPORTS = "http://203.0.113.1/reports?stack=mq&key=a%2Fb"
SHARD_LINE = b"diskMaxUsedSpaceRatio=74\n"  # start.sh looks for it
BASTION, CLIENT = NETWORK + ".10", NETWORK + ".100"


def add_to_moto(kind: str, identity: str) -> type:
    """Adds a type of resource that moto leaves out."""
    members = {
        "__module__": "moto.cloudformation",  # where moto looks for them
        "physical_resource_id": identity,
        "cloudformation_type": staticmethod(lambda: kind),
        "create_from_cloudformation_json": classmethod(lambda cls, *_, **__: cls()),
    }
    return type(kind.split("::")[-1], (CloudFormationModel,), members)


# The machines report to an address on the "internet" of start.sh.
WAITING = [
    add_to_moto("AWS::CloudFormation::WaitConditionHandle", REPORTS),
    add_to_moto("AWS::CloudFormation::WaitCondition", "condition"),
]


class Refuse(logging.Handler):
    def emit(self, record: logging.LogRecord) -> None:
        sys.exit("moto: " + record.getMessage())


def create(name: str, file_name: str, parameters: dict[str, str]) -> tuple[dict[str, str], dict[str, str]]:
    """Returns the ids of the stack's resources by their names, and its outputs."""
    stacks = boto3.client("cloudformation")
    with open(os.path.join(os.path.dirname(__file__), "../../../packaging/aws", file_name), encoding="utf-8") as file:
        template = file.read()
    assert template.count("HttpTokens: required") == 1 + ("Bastion:" in template)  # moto forgets it for the bastion
    stacks.create_stack(
        StackName=name,
        TemplateBody=template,
        Parameters=[{"ParameterKey": key, "ParameterValue": value} for key, value in parameters.items()],
    )
    stack = stacks.describe_stacks(StackName=name)["Stacks"][0]
    assert stack["StackStatus"] == "CREATE_COMPLETE", stack
    resources = stacks.describe_stack_resources(StackName=name)["StackResources"]
    assert all(r["ResourceStatus"] == "CREATE_COMPLETE" for r in resources), resources
    return (
        {r["LogicalResourceId"]: r.get("PhysicalResourceId") for r in resources},
        {o["OutputKey"]: o["OutputValue"] for o in stack["Outputs"]},
    )


def zones() -> list[str]:
    """Those of the machines, by the question of docs/upgrades.md for stacks of older templates."""
    query = "Subnets[].[Tags[?Key=='aws:cloudformation:logical-id']|[0].Value,AvailabilityZone]"
    with open(os.path.join(os.path.dirname(__file__), "../../../docs/upgrades.md"), encoding="utf-8") as file:
        assert query in file.read()
    subnets = boto3.client("ec2").describe_subnets(Filters=[{"Name": "tag:aws:cloudformation:stack-name", "Values": ["mq"]}])
    return [zone for name, zone in sorted(jmespath.search(query, subnets)) if name != "PublicSubnet"]


def machines(ids: dict[str, str]) -> list[str]:
    """Their addresses; each is in its zone."""
    found = []
    for name in ("Machine1", "Machine2", "Machine3"):
        answer = boto3.client("ec2").describe_instances(InstanceIds=[ids[name]])
        found.append(answer["Reservations"][0]["Instances"][0])
    assert [m["Placement"]["AvailabilityZone"] for m in found] == ZONES
    return [m["PrivateIpAddress"] for m in found]


def replace(stack: str, ids: dict[str, str], template: dict[str, Any], address: str) -> None:
    """The command of docs/aws.md for a lost machine. Moto keeps the address of the old one, so this takes another."""
    ec2 = boto3.client("ec2")
    lost = ec2.describe_instances(InstanceIds=[ids["Machine2"]])["Reservations"][0]["Instances"][0]
    new = ec2.run_instances(
        LaunchTemplate={"LaunchTemplateName": f"{stack}-machine", "Version": "$Latest"},
        ImageId=lost["ImageId"],
        SubnetId=lost["SubnetId"],
        PrivateIpAddress=address,
        MinCount=1,
        MaxCount=1,
    )["Instances"][0]
    assert new["PrivateIpAddress"] == address, new
    assert new["InstanceType"] == template["InstanceType"], new
    assert [group["GroupId"] for group in new["SecurityGroups"]] == template["SecurityGroupIds"], new
    script = ec2.describe_instance_attribute(InstanceId=new["InstanceId"], Attribute="userData")["UserData"]
    assert script["Value"] == template["UserData"], script


def rules(group: str, members: dict[str, list[str]]) -> Iterator[str]:
    """The group's rules as those of nft; members: the addresses in each group."""
    answer = boto3.client("ec2").describe_security_groups(GroupIds=[group])
    for rule in answer["SecurityGroups"][0]["IpPermissions"]:
        assert rule["IpProtocol"] == "tcp" and not rule["IpRanges"], rule
        for source in rule["UserIdGroupPairs"]:
            addresses = ", ".join(members[source["GroupId"]])
            yield f"ip saddr {{ {addresses} }} tcp dport {rule['FromPort']}-{rule['ToPort']} accept"


def launch_template(ids: dict[str, str], group: str) -> dict[str, Any]:
    versions = boto3.client("ec2").describe_launch_template_versions(LaunchTemplateId=ids["Machine"], Versions=["1"])
    template = versions["LaunchTemplateVersions"][0]["LaunchTemplateData"]
    assert template["SecurityGroupIds"] == [group], template
    return template


def script_of(template: dict[str, Any]) -> str:
    script = base64.b64decode(template["UserData"]).decode()
    assert len(script) < 16384  # what AWS takes
    return script


def compare(first: str, shard: str) -> None:
    """A change of the first script has to be made in the shard's too."""
    differ = ("secret=", "machines=", 'echo "export NAMESRV_ADDR', "ExecStart=/", "crocket health")
    lacking = [line for line in first.splitlines() if line not in shard.splitlines() and not line.startswith(differ)]
    assert not lacking, lacking


def main(certificate: str, shard_certificate: str, package: str, checksum: str, folder: str) -> None:
    ec2 = boto3.client("ec2")
    ec2.create_key_pair(KeyName="key")
    common = {
        "Package": package,
        "Checksum": checksum,
        "AdminSecret": SECRET,
        "Image": ec2.describe_images()["Images"][0]["ImageId"],
        "KeyName": "key",
        "DiskSize": "10",
    }
    own = {"Certificate": certificate, "Administrators": "203.0.113.7/32", "Zones": ",".join(ZONES), "Network": NETWORK}
    ids, outputs = create("mq", "cluster.yaml", common | own)
    addresses = machines(ids)
    assert zones() == ZONES
    assert outputs["NameServers"] == ";".join(a + ":9876" for a in addresses), outputs
    assert outputs["Bastion"], outputs
    template = launch_template(ids, ids["MachineGroup"])
    replace("mq", ids, template, NETWORK + ".150")

    own = {"Certificate": shard_certificate, "Cluster": "mq", "Name": "two", "Configuration": base64.b64encode(SHARD_LINE).decode()}
    shard_ids, outputs = create("mq-two", "shard.yaml", common | own)
    addresses += machines(shard_ids)
    assert outputs["Machines"] == ",".join(addresses[3:]), outputs
    shard_template = launch_template(shard_ids, ids["MachineGroup"])
    replace("mq-two", shard_ids, shard_template, NETWORK + ".151")

    members = {ids["MachineGroup"]: addresses, ids["BastionGroup"]: [BASTION], ids["ClientGroup"]: [CLIENT]}
    files = {
        "machines": "\n".join(addresses),
        "rules": "\n".join(rules(ids["MachineGroup"], members)),
        "user-data": script_of(template),
        "shard-user-data": script_of(shard_template),
    }
    compare(files["user-data"], files["shard-user-data"])
    for name, text in files.items():
        with open(os.path.join(folder, name), "w", encoding="utf-8") as file:
            file.write(text + "\n")


if __name__ == "__main__":
    if len(sys.argv) != 6:
        sys.exit(__doc__)
    logging.getLogger("moto").addHandler(Refuse(logging.WARNING))
    warnings.filterwarnings("error", module="moto")
    parsing.NULL_MODELS.clear()
    with mock_aws():
        main(*sys.argv[1:])
