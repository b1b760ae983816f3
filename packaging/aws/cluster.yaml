# A Crocket cluster on AWS: three machines in three zones, and a bastion as the only way in. docs/aws.md has the commands.
#
#   internet -- bastion -- machine 1, 2, 3 -- NAT gateway -- internet, for the packages
#
# Addresses are fixed here, so every machine knows the others from its first start.
AWSTemplateFormatVersion: '2010-09-09'
Description: Crocket, a replicated cluster of three machines behind a bastion

Parameters:
  Package:
    Type: String
    Description: Address of Crocket's Debian package
    AllowedPattern: https?://[!-&(-~]+
    ConstraintDescription: must be an http or https address without spaces and single quotes
  Checksum:
    Type: String
    Description: SHA-256 of the package
    AllowedPattern: '[0-9a-f]{64}'
  AdminSecret:
    Type: String
    NoEcho: true
    Description: Secret key of the first user, admin
    AllowedPattern: '[A-Za-z0-9_.+/=-]{12,64}'
    ConstraintDescription: must have 12 to 64 letters, digits or any of _.+/=-
  Certificate:
    Type: String
    NoEcho: true
    Default: ''
    Description: Key, certificate and authority of the machines, as base64 of PEM; without it they make their own, which clients cannot verify
    AllowedPattern: '[A-Za-z0-9+/=]*'
  Image:
    Type: AWS::EC2::Image::Id
    Description: Debian 12 for the processor of the package
  KeyName:
    Type: AWS::EC2::KeyPair::KeyName
    Description: SSH key for all machines
  Administrators:
    Type: String
    Description: Who may connect to the bastion, such as 203.0.113.7/32
    AllowedPattern: '[0-9.]+/[0-9]+'
  Zones:
    Type: List<AWS::EC2::AvailabilityZone::Name>
    Description: Zones of the three machines, such as eu-west-1a,eu-west-1b,eu-west-1c; never change them
  WaitForMachines:
    Type: String
    Default: 'true'
    AllowedValues: ['true', 'false']
    Description: Whether the stack is complete only when its machines run; false for stacks of templates without this parameter
  Network:
    Type: String
    Default: 10.20.30
    Description: First three numbers of all addresses
    AllowedPattern: '[0-9]+\.[0-9]+\.[0-9]+'
  MachineType:
    Type: String
    Default: m6i.large
    Description: Any type of the Nitro generations
  BastionType:
    Type: String
    Default: t3.micro
  DiskSize:
    Type: Number
    Default: 100
    MinValue: 10
    Description: GiB for messages on each machine; every message is on all three

Conditions:
  Waits: !Equals [!Ref WaitForMachines, 'true']

Resources:
  # ---- network: one subnet for the way in and out, and one for each machine ----
  Vpc:
    Type: AWS::EC2::VPC
    Properties:
      CidrBlock: !Sub ${Network}.0/24
      EnableDnsHostnames: true
      Tags: [{Key: Name, Value: !Ref AWS::StackName}]
  Internet:
    Type: AWS::EC2::InternetGateway
  InternetAttachment:
    Type: AWS::EC2::VPCGatewayAttachment
    Properties: {VpcId: !Ref Vpc, InternetGatewayId: !Ref Internet}
  PublicSubnet:
    Type: AWS::EC2::Subnet
    Properties:
      VpcId: !Ref Vpc
      CidrBlock: !Sub ${Network}.0/26
      AvailabilityZone: !Select [0, !Ref Zones]
  Subnet1:
    Type: AWS::EC2::Subnet
    Properties: {VpcId: !Ref Vpc, CidrBlock: !Sub '${Network}.64/26', AvailabilityZone: !Select [0, !Ref Zones]}
  Subnet2:
    Type: AWS::EC2::Subnet
    Properties: {VpcId: !Ref Vpc, CidrBlock: !Sub '${Network}.128/26', AvailabilityZone: !Select [1, !Ref Zones]}
  Subnet3:
    Type: AWS::EC2::Subnet
    Properties: {VpcId: !Ref Vpc, CidrBlock: !Sub '${Network}.192/26', AvailabilityZone: !Select [2, !Ref Zones]}

  PublicRoutes:
    Type: AWS::EC2::RouteTable
    Properties: {VpcId: !Ref Vpc}
  PublicRoute:
    Type: AWS::EC2::Route
    DependsOn: InternetAttachment
    Properties: {RouteTableId: !Ref PublicRoutes, DestinationCidrBlock: 0.0.0.0/0, GatewayId: !Ref Internet}
  PublicSubnetRoutes:
    Type: AWS::EC2::SubnetRouteTableAssociation
    Properties: {RouteTableId: !Ref PublicRoutes, SubnetId: !Ref PublicSubnet}

  # The machines reach the internet, but nobody there reaches them.
  NatAddress:
    Type: AWS::EC2::EIP
    DependsOn: InternetAttachment
    Properties: {Domain: vpc}
  Nat:
    Type: AWS::EC2::NatGateway
    Properties: {SubnetId: !Ref PublicSubnet, AllocationId: !GetAtt NatAddress.AllocationId}
  Routes:
    Type: AWS::EC2::RouteTable
    Properties: {VpcId: !Ref Vpc}
  Route:
    Type: AWS::EC2::Route
    Properties: {RouteTableId: !Ref Routes, DestinationCidrBlock: 0.0.0.0/0, NatGatewayId: !Ref Nat}
  Subnet1Routes:
    Type: AWS::EC2::SubnetRouteTableAssociation
    Properties: {RouteTableId: !Ref Routes, SubnetId: !Ref Subnet1}
  Subnet2Routes:
    Type: AWS::EC2::SubnetRouteTableAssociation
    Properties: {RouteTableId: !Ref Routes, SubnetId: !Ref Subnet2}
  Subnet3Routes:
    Type: AWS::EC2::SubnetRouteTableAssociation
    Properties: {RouteTableId: !Ref Routes, SubnetId: !Ref Subnet3}

  # ---- who may connect to what ----
  BastionGroup:
    Type: AWS::EC2::SecurityGroup
    Properties:
      GroupDescription: The bastion
      VpcId: !Ref Vpc
      SecurityGroupIngress:
        - {IpProtocol: tcp, FromPort: 22, ToPort: 22, CidrIp: !Ref Administrators, Description: SSH}
  ClientGroup:
    Type: AWS::EC2::SecurityGroup
    Properties:
      GroupDescription: Give this group to the machines of your producers and consumers
      VpcId: !Ref Vpc
  MachineGroup:
    Type: AWS::EC2::SecurityGroup
    Properties:
      GroupDescription: The machines of the cluster
      VpcId: !Ref Vpc
      SecurityGroupIngress:
        - {IpProtocol: tcp, FromPort: 22, ToPort: 22, SourceSecurityGroupId: !Ref BastionGroup, Description: SSH}
        - {IpProtocol: tcp, FromPort: 8080, ToPort: 8080, SourceSecurityGroupId: !Ref BastionGroup, Description: console}
        - {IpProtocol: tcp, FromPort: 9876, ToPort: 9876, SourceSecurityGroupId: !Ref ClientGroup, Description: name server}
        - {IpProtocol: tcp, FromPort: 8081, ToPort: 8081, SourceSecurityGroupId: !Ref ClientGroup, Description: SDKs of RocketMQ 5}
        - {IpProtocol: tcp, FromPort: 8091, ToPort: 8091, SourceSecurityGroupId: !Ref ClientGroup, Description: the same for broker-b}
        - {IpProtocol: tcp, FromPort: 8101, ToPort: 8101, SourceSecurityGroupId: !Ref ClientGroup, Description: the same for broker-c}
        - {IpProtocol: tcp, FromPort: 10909, ToPort: 10911, SourceSecurityGroupId: !Ref ClientGroup, Description: broker-a}
        - {IpProtocol: tcp, FromPort: 10919, ToPort: 10921, SourceSecurityGroupId: !Ref ClientGroup, Description: broker-b}
        - {IpProtocol: tcp, FromPort: 10929, ToPort: 10931, SourceSecurityGroupId: !Ref ClientGroup, Description: broker-c}
  # Rules that name their own group are resources of their own.
  NameServersAndControllers:
    Type: AWS::EC2::SecurityGroupIngress
    Properties: {GroupId: !Ref MachineGroup, SourceSecurityGroupId: !Ref MachineGroup, IpProtocol: tcp, FromPort: 9876, ToPort: 9878}
  PortsOfSdks: # crocket doctor tries them
    Type: AWS::EC2::SecurityGroupIngress
    Properties: {GroupId: !Ref MachineGroup, SourceSecurityGroupId: !Ref MachineGroup, IpProtocol: tcp, FromPort: 8081, ToPort: 8101}
  BrokersAndReplication:
    Type: AWS::EC2::SecurityGroupIngress
    Properties: {GroupId: !Ref MachineGroup, SourceSecurityGroupId: !Ref MachineGroup, IpProtocol: tcp, FromPort: 10909, ToPort: 10932}

  # ---- machines ----
  Bastion:
    Type: AWS::EC2::Instance
    DependsOn: PublicRoute
    Properties:
      ImageId: !Ref Image
      InstanceType: !Ref BastionType
      KeyName: !Ref KeyName
      SubnetId: !Ref PublicSubnet
      SecurityGroupIds: [!Ref BastionGroup]
      MetadataOptions: {HttpTokens: required}
      Tags: [{Key: Name, Value: !Sub '${AWS::StackName}-bastion'}]
  BastionAddress:
    Type: AWS::EC2::EIP
    Properties: {Domain: vpc, InstanceId: !Ref Bastion}

  # They keep version 1 of the launch template, so an update of the stack does not touch running machines. Where AWS would replace
  # one nevertheless, it keeps the old one with its messages.
  Machine1:
    Type: AWS::EC2::Instance
    UpdateReplacePolicy: Retain
    DeletionPolicy: Delete
    Properties:
      LaunchTemplate: {LaunchTemplateId: !Ref Machine, Version: '1'}
      ImageId: !Ref Image
      SubnetId: !Ref Subnet1
      PrivateIpAddress: !Sub ${Network}.80
      Tags: [{Key: Name, Value: !Sub '${AWS::StackName}-1'}]
  Machine2:
    Type: AWS::EC2::Instance
    UpdateReplacePolicy: Retain
    DeletionPolicy: Delete
    Properties:
      LaunchTemplate: {LaunchTemplateId: !Ref Machine, Version: '1'}
      ImageId: !Ref Image
      SubnetId: !Ref Subnet2
      PrivateIpAddress: !Sub ${Network}.140
      Tags: [{Key: Name, Value: !Sub '${AWS::StackName}-2'}]
  Machine3:
    Type: AWS::EC2::Instance
    UpdateReplacePolicy: Retain
    DeletionPolicy: Delete
    Properties:
      LaunchTemplate: {LaunchTemplateId: !Ref Machine, Version: '1'}
      ImageId: !Ref Image
      SubnetId: !Ref Subnet3
      PrivateIpAddress: !Sub ${Network}.200
      Tags: [{Key: Name, Value: !Sub '${AWS::StackName}-3'}]
  # Each machine reports at the end of its start-up script, or why that failed.
  Started:
    Type: AWS::CloudFormation::WaitConditionHandle
  MachinesRun:
    Type: AWS::CloudFormation::WaitCondition
    Condition: Waits
    DependsOn: [Machine1, Machine2, Machine3]
    Properties: {Handle: !Ref Started, Count: 3, Timeout: '1800'}
  Machine:
    Type: AWS::EC2::LaunchTemplate
    Properties:
      LaunchTemplateName: !Sub ${AWS::StackName}-machine
      LaunchTemplateData:
        InstanceType: !Ref MachineType
        KeyName: !Ref KeyName
        SecurityGroupIds: [!Ref MachineGroup]
        MetadataOptions: {HttpTokens: required}
        BlockDeviceMappings:
          - DeviceName: /dev/sdf
            Ebs: {VolumeType: gp3, VolumeSize: !Ref DiskSize, Encrypted: true, DeleteOnTermination: false}
        # Runs once, as root, at the first start. Its output is in /var/log/cloud-init-output.log.
        UserData:
          Fn::Base64: !Sub |
            #!/bin/sh
            set -eu
            export DEBIAN_FRONTEND=noninteractive
            secret='${AdminSecret}' certificate='${Certificate}'
            machines=${Network}.80:9876,${Network}.140:9876,${Network}.200:9876

            # For the tools, when somebody logs in.
            echo "export NAMESRV_ADDR='$(echo $machines | tr , ';')' JAVA_OPT=-Dtls.enable=true" >/etc/profile.d/crocket.sh

            # The way to the internet may open later than the machine starts, and the system may be installing updates.
            # A source that has been archived fails every update, so only the installation counts.
            apt_install() {
                for _ in $(seq 100); do
                    apt-get update -q || :
                    if apt-get install -y -q "$1"; then return; fi
                    sleep 5
                done
                return 1
            }
            apt_install curl

            # Tells the stack how the start ended. A stack that fails deletes its machines, so the last lines of the output go with it.
            report() {
                [ $? = 0 ] && status=SUCCESS || status=FAILURE
                sleep 1 # until the output is in the file
                reason=$(tail -n 4 /var/log/cloud-init-output.log | tr -c '[:alnum:].:;,()/_-' ' ' | tail -c 900)
                curl -sS -m 30 --retry 5 --retry-all-errors -X PUT -H Content-Type: '${Started}' --data-binary \
                    "{\"Status\":\"$status\",\"UniqueId\":\"$(hostname -I | cut -d ' ' -f 1)\",\"Data\":\"\",\"Reason\":\"$reason\"}" || :
            }
            trap report EXIT

            # The disk for messages is the one without partitions.
            for disk in /dev/disk/by-id/nvme-Amazon_Elastic_Block_Store_vol*; do
                case $disk in *-part*) continue ;; esac
                [ -e "$disk-part1" ] || data=$disk
            done
            blkid "$data" || mkfs.ext4 -q -m 0 "$data"
            mkdir -p /var/lib/crocket
            echo "$data /var/lib/crocket ext4 defaults,nofail 0 2" >>/etc/fstab
            mount /var/lib/crocket

            curl -fsSL --connect-timeout 5 --retry 60 --retry-delay 5 --retry-all-errors -o /tmp/crocket.deb '${Package}'
            echo '${Checksum}  /tmp/crocket.deb' | sha256sum -c
            apt_install /tmp/crocket.deb

            # Users, and TLS on all ports. The machines sign in to each other with a secret made from the first user's.
            inner=$(echo "inner $secret" | sha256sum | cut -c 1-64)
            chmod 600 /etc/crocket/broker.conf
            cat >>/etc/crocket/broker.conf <<END
            authenticationEnabled=true
            authorizationEnabled=true
            initAuthenticationUser={"username":"admin","password":"$secret"}
            innerClientAuthenticationCredentials={"accessKey":"inner","secretKey":"$inner"}
            tls.enable=true
            tls.server.mode=enforcing
            END
            if [ -n "$certificate" ]; then
                file=/etc/crocket/certificate.pem
                install -m 600 -o crocket /dev/null $file
                echo "$certificate" | base64 -d >$file
                for key in server.certPath server.keyPath client.trustCertPath; do echo "tls.$key=$file"; done >>/etc/crocket/broker.conf
            fi

            mkdir -p /etc/systemd/system/crocket.service.d
            cat >/etc/systemd/system/crocket.service.d/cluster.conf <<END
            [Service]
            ExecStart=
            ExecStart=/usr/bin/crocket server -c /etc/crocket/broker.conf --data /var/lib/crocket --peers $machines
            END
            systemctl daemon-reload
            systemctl enable --now crocket
            . /etc/profile.d/crocket.sh
            crocket health --wait --timeout 900
            crocket health --wait --timeout 900 --ready

Outputs:
  Bastion:
    Description: Address of the bastion
    Value: !Ref BastionAddress
  NameServers:
    Description: For clients
    Value: !Sub ${Network}.80:9876;${Network}.140:9876;${Network}.200:9876
  ClientGroup:
    Description: Security group for the machines of producers and consumers
    Value: !Ref ClientGroup
  # For shard.yaml. While a shard imports them, AWS refuses to delete this stack.
  Network:
    Description: First three numbers of all addresses
    Value: !Ref Network
    Export: {Name: !Sub '${AWS::StackName}-Network'}
  MachineGroup:
    Description: Security group of the machines of all shards
    Value: !Ref MachineGroup
    Export: {Name: !Sub '${AWS::StackName}-MachineGroup'}
  Subnet1:
    Description: Subnet of the first machine of each shard
    Value: !Ref Subnet1
    Export: {Name: !Sub '${AWS::StackName}-Subnet1'}
  Subnet2:
    Description: Subnet of the second machine of each shard
    Value: !Ref Subnet2
    Export: {Name: !Sub '${AWS::StackName}-Subnet2'}
  Subnet3:
    Description: Subnet of the third machine of each shard
    Value: !Ref Subnet3
    Export: {Name: !Sub '${AWS::StackName}-Subnet3'}
