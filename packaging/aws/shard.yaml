# A further shard for the cluster of cluster.yaml: three machines in its subnets and its security group. docs/aws.md has the commands.
#
# Creating the stack adds the shard. Deleting it takes the shard's messages out of the cluster, so run "crocket admin removeShard" first.
AWSTemplateFormatVersion: '2010-09-09'
Description: Crocket, a further shard of three machines

Parameters:
  Cluster:
    Type: String
    Description: Name of the stack of cluster.yaml; never change it
    AllowedPattern: '[A-Za-z][A-Za-z0-9-]*'
  Name:
    Type: String
    Description: Name of the shard, such as two; never change it
    AllowedPattern: (?!(first|all)$)[a-z0-9][a-z0-9-]{0,39}
    ConstraintDescription: must have up to 40 of a-z, 0-9 and -, and be another name than first or all
  Addresses:
    Type: String
    Default: 81,141,201
    Description: Last numbers of the three machines' addresses, which must be free, such as 82,142,202 for the next shard; never change them
    AllowedPattern: (6[89]|[7-9][0-9]|1[01][0-9]|12[0-6]),(13[2-9]|1[4-8][0-9]|190),(19[6-9]|2[0-4][0-9]|25[0-4])
    ConstraintDescription: must be three numbers, from 68 to 126, from 132 to 190, and from 196 to 254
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
    Description: The same as that of the cluster's stack
    AllowedPattern: '[A-Za-z0-9_.+/=-]{12,64}'
    ConstraintDescription: must have 12 to 64 letters, digits or any of _.+/=-
  Certificate:
    Type: String
    NoEcho: true
    Default: ''
    Description: Key and certificate of these machines, and the cluster's authority, as base64 of PEM; leave it out if the cluster has none
    AllowedPattern: '[A-Za-z0-9+/=]*'
  Image:
    Type: AWS::EC2::Image::Id
    Description: Debian 12 for the processor of the package
  KeyName:
    Type: AWS::EC2::KeyPair::KeyName
    Description: SSH key for all machines
  Configuration:
    Type: String
    NoEcho: true
    Default: ''
    Description: Lines that you have added to broker.conf on the first machines, as base64
    AllowedPattern: '[A-Za-z0-9+/=]*'
  MachineType:
    Type: String
    Default: m6i.large
    Description: Any type of the Nitro generations
  DiskSize:
    Type: Number
    Default: 100
    MinValue: 10
    Description: GiB for messages on each machine; every message of the shard is on all three

Resources:
  # They keep version 1 of the launch template, as the machines of cluster.yaml do.
  Machine1:
    Type: AWS::EC2::Instance
    UpdateReplacePolicy: Retain
    DeletionPolicy: Delete
    Properties:
      LaunchTemplate: {LaunchTemplateId: !Ref Machine, Version: '1'}
      ImageId: !Ref Image
      SubnetId: {Fn::ImportValue: !Sub '${Cluster}-Subnet1'}
      PrivateIpAddress: !Join [., [{Fn::ImportValue: !Sub '${Cluster}-Network'}, !Select [0, !Split [',', !Ref Addresses]]]]
      Tags: [{Key: Name, Value: !Sub '${AWS::StackName}-1'}]
  Machine2:
    Type: AWS::EC2::Instance
    UpdateReplacePolicy: Retain
    DeletionPolicy: Delete
    Properties:
      LaunchTemplate: {LaunchTemplateId: !Ref Machine, Version: '1'}
      ImageId: !Ref Image
      SubnetId: {Fn::ImportValue: !Sub '${Cluster}-Subnet2'}
      PrivateIpAddress: !Join [., [{Fn::ImportValue: !Sub '${Cluster}-Network'}, !Select [1, !Split [',', !Ref Addresses]]]]
      Tags: [{Key: Name, Value: !Sub '${AWS::StackName}-2'}]
  Machine3:
    Type: AWS::EC2::Instance
    UpdateReplacePolicy: Retain
    DeletionPolicy: Delete
    Properties:
      LaunchTemplate: {LaunchTemplateId: !Ref Machine, Version: '1'}
      ImageId: !Ref Image
      SubnetId: {Fn::ImportValue: !Sub '${Cluster}-Subnet3'}
      PrivateIpAddress: !Join [., [{Fn::ImportValue: !Sub '${Cluster}-Network'}, !Select [2, !Split [',', !Ref Addresses]]]]
      Tags: [{Key: Name, Value: !Sub '${AWS::StackName}-3'}]
  # Each machine reports at the end of its start-up script, or why that failed.
  Started:
    Type: AWS::CloudFormation::WaitConditionHandle
  MachinesRun:
    Type: AWS::CloudFormation::WaitCondition
    DependsOn: [Machine1, Machine2, Machine3]
    Properties: {Handle: !Ref Started, Count: 3, Timeout: '3600'}
  Machine:
    Type: AWS::EC2::LaunchTemplate
    Properties:
      LaunchTemplateName: !Sub ${AWS::StackName}-machine
      LaunchTemplateData:
        InstanceType: !Ref MachineType
        KeyName: !Ref KeyName
        SecurityGroupIds: [{Fn::ImportValue: !Sub '${Cluster}-MachineGroup'}]
        MetadataOptions: {HttpTokens: required}
        BlockDeviceMappings:
          - DeviceName: /dev/sdf
            Ebs: {VolumeType: gp3, VolumeSize: !Ref DiskSize, Encrypted: true, DeleteOnTermination: false}
        # The script of cluster.yaml, but for the server's options and the end. tests/install/cloud/stack.py compares the two.
        UserData:
          Fn::Base64: !Sub
            - |
              #!/bin/sh
              set -eu
              export DEBIAN_FRONTEND=noninteractive
              secret='${AdminSecret}' certificate='${Certificate}'
              first=${Network}.80:9876,${Network}.140:9876,${Network}.200:9876
              machines=$(echo '${Addresses}' | sed 's/[0-9][0-9]*/${Network}.&:9876/g')

              # For the tools, when somebody logs in.
              echo "export NAMESRV_ADDR='$(echo $first | tr , ';')' JAVA_OPT=-Dtls.enable=true" >/etc/profile.d/crocket.sh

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
              echo '${Configuration}' | base64 -d >>/etc/crocket/broker.conf

              mkdir -p /etc/systemd/system/crocket.service.d
              cat >/etc/systemd/system/crocket.service.d/cluster.conf <<END
              [Service]
              ExecStart=
              ExecStart=/usr/bin/crocket server -c /etc/crocket/broker.conf --data /var/lib/crocket --peers $machines --shard ${Name} --join $first
              END
              systemctl daemon-reload
              systemctl enable --now crocket
              . /etc/profile.d/crocket.sh
              own=$(hostname -I | cut -d ' ' -f 1)
              crocket health --wait --timeout 900 --ready -n "$own:9876"

              # The first machine adds the shard, unless it replaces a lost one. The same command continues after a failure.
              case $machines in "$own":*) ;; *) exit 0 ;; esac
              hosts=$(echo "$machines" | sed 's/:9876//g' | tr , '|')
              if crocket admin shardList | grep -Eqw "^${Name} .*[ ,]($hosts)"; then exit 0; fi
              export ROCKETMQ_ACCESS_KEY=admin ROCKETMQ_SECRET_KEY="$secret"
              add() { crocket admin addShard -m "$own:9876" --timeout 300; }
              add || { sleep 20 && add; }
            - Network: {Fn::ImportValue: !Sub '${Cluster}-Network'}

Outputs:
  Machines:
    Description: Addresses of the shard's machines; clients keep the name servers of the cluster's stack
    Value: !Join
      - ','
      - [!GetAtt Machine1.PrivateIp, !GetAtt Machine2.PrivateIp, !GetAtt Machine3.PrivateIp]
