# Builds Crocket, then an image that takes the place of apache/rocketmq. "./dev image" makes the same without Docker.
FROM debian:12-slim AS build
WORKDIR /src
# The packages have a layer of their own, which outlasts changes of the sources.
COPY tools/packages.sh tools/
RUN . tools/packages.sh && need $BUILD_NEEDS make zlib curl ca venv node busybox tzdata
COPY . .
RUN ./dev build && packaging/image/tree build/crocket build/release/generated/NOTICE /image
# COPY gives all to root unless told otherwise.
RUN mkdir -p /owned/var/lib && mv /image/home /owned/ && mv /image/var/lib/crocket /owned/var/lib/

FROM scratch
LABEL org.opencontainers.image.title="Crocket" org.opencontainers.image.licenses="Apache-2.0"
COPY --from=build /image /
COPY --from=build --chown=3000:3000 /owned /
ENV PATH=/usr/local/bin:/usr/bin:/bin JAVA_HOME=/opt/java/openjdk ROCKETMQ_VERSION=5.3.3 ROCKETMQ_HOME=/home/rocketmq/rocketmq-5.3.3
USER 3000:3000
WORKDIR /home/rocketmq/rocketmq-5.3.3/bin
VOLUME /var/lib/crocket /home/rocketmq/store
EXPOSE 9876 9878 10909 10911 10912 8080 8081
HEALTHCHECK --interval=10s --start-period=60s CMD ["./healthcheck.sh"]
# A server starts only with users or with the addresses that may connect: -e CROCKET_ADMIN=NAME:SECRET or -e CROCKET_OPEN_TO=10.0.0.0/8
# Clients are told the address given by --advertise, which they must be able to reach: docker run -e ... IMAGE --advertise ADDR
ENTRYPOINT ["./docker-entrypoint.sh"]
