# A server for development: "docker compose up -d --wait". See docs/install.md#docker.
#
#                       on the host             in containers of this network
#   name server         localhost:9876          crocket:9876
#   gRPC                localhost:8081          crocket:8081
#   console             http://localhost:8080
#
# Log in to the console as admin, with this secret key: docker compose exec crocket cat /var/lib/crocket/console-secret
services:
  crocket:
    image: crocket
    build: .
    pull_policy: never
    hostname: crocket # also the broker's name
    command:
      - --advertise=crocket
      - --console-secret-file=/var/lib/crocket/console-secret
      - --set=externalListenPort=9877 # a name server port whose routes say 127.0.0.1 instead of crocket
      - --set=mappedFileSizeCommitLog=67108864 # 64 MiB instead of 1 GiB; cannot change once there is data
    environment:
      CROCKET_OPEN_TO: any # other containers of this network, and whoever reaches the ports below
    ports: # Clients do not sign, so only this machine may connect.
      - 127.0.0.1:9876:9877
      - 127.0.0.1:10909:10909 # routes name the broker's ports: keep both sides equal
      - 127.0.0.1:10911:10911
      - 127.0.0.1:8081:8081
      - 127.0.0.1:8080:8080
    volumes:
      - data:/var/lib/crocket
    healthcheck:
      test: [CMD, crocket, health, -q, --ready]
      interval: 2s
      start_period: 60s
    stop_grace_period: 1m

volumes:
  data:
