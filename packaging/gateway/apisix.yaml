# Apache APISIX between clients outside and Crocket: conf/apisix.yaml of its standalone mode. docs/grpc.md explains it, and has the
# lines for conf/config.yaml.
#
# 10.0.0.11 and 10.0.0.12 are proxies. For a single broker leave only one line of each kind.

# Port 8081, whole connections: the SDKs of RocketMQ 5. TLS ends at Crocket, which has the certificate.
stream_routes:
  - id: sdks
    server_port: 8081
    upstream:
      scheme: tcp
      type: least_conn
      nodes:
        "10.0.0.11:8081": 1
        "10.0.0.12:8081": 1

routes:
  # Port 9443, single calls: the same for networks that let only HTTPS pass.
  - id: sdks
    uris: ["/apache.rocketmq.v2.MessagingService/*", "/grpc.health.v1.Health/*", "/grpc.reflection.*"]
    upstream:
      scheme: grpc
      type: chash # all calls of a client to the same server
      hash_on: header
      key: x-mq-client-id
      timeout: {connect: 2, send: 3600, read: 3600} # streams may be quiet for long
      nodes:
        "10.0.0.11:8081": 1
        "10.0.0.12:8081": 1

  # A service of yours, whose requests are logged to a topic.
  - id: shop
    uri: /shop/*
    upstream:
      type: roundrobin
      nodes:
        "10.0.0.21:8000": 1
    plugins:
      rocketmq-logger:
        nameserver_list: ["10.0.0.11:9876"]
        topic: gateway-requests
        batch_max_size: 1 # one message for each request; by default one for up to 1000

# For port 9443.
ssls:
  - id: gateway
    snis: ["mq.example.com"]
    cert: |
      -----BEGIN CERTIFICATE-----
      ...
      -----END CERTIFICATE-----
    key: |
      -----BEGIN PRIVATE KEY-----
      ...
      -----END PRIVATE KEY-----
#END
