# Apache APISIX between clients outside and Crocket: conf/apisix.yaml of its standalone mode (docs/grpc.md, "Gateways").
# With etcd, send its routes to the Admin API. Add these lines to conf/config.yaml:
#
#   deployment:
#     role: data_plane
#     role_data_plane:
#       config_provider: yaml
#   apisix:
#     proxy_mode: http&stream
#     stream_proxy:
#       tcp: [8081]
#     proxy_protocol:
#       enable_tcp_pp_to_upstream: true   # for Crocket's proxyProtocolAddresses
#   nginx_config:
#     http:
#       client_body_timeout: 3600s        # streams may be quiet for long
#     http_server_configuration_snippet: |
#       keepalive_requests 1000000000;    # by default a client has to connect again after 1000 calls
#
# APISIX offers no ALPN on port 8081, which the SDKs need. So TLS ends at Crocket, whose certificate must have the gateway's name.
# Give Crocket users. Otherwise its openTo must name this machine and its clients, and port 9443 lets in everybody who reaches it.
# With users, the plugin rocketmq-logger needs access_key and secret_key. Create its topic first.
#
# 10.0.0.11 and 10.0.0.12 are proxies. For a single broker leave only one line of each kind.

# Port 8081, whole connections: the SDKs of RocketMQ 5. TLS ends at Crocket, which has the certificate.
stream_routes:
  - id: sdks
    server_port: 8081
    upstream:
      scheme: tcp
      type: least_conn
      checks: # leaves out a machine that is sick, cut off or catching up. With TLS at Crocket: type https
        active:
          type: http
          http_path: /ready
          healthy: {interval: 5, successes: 1}
          unhealthy: {interval: 5, http_failures: 2, http_statuses: [503]}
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
      checks:
        active:
          type: http
          http_path: /ready
          healthy: {interval: 5, successes: 1}
          unhealthy: {interval: 5, http_failures: 2, http_statuses: [503]}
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
