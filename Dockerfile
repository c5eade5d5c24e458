# An image that takes the place of ZooKeeper's official one, or of etcd's: docker build -t paddock .
# docs/installing.md says what it understands.
FROM debian:12 AS build
COPY . /paddock
WORKDIR /paddock
ENV PADDOCK_TESTS=OFF
RUN scripts/package deb

FROM debian:12-slim
LABEL org.opencontainers.image.title="Paddock" org.opencontainers.image.version="0.2.0"
ENV ZOO_CONF_DIR=/conf \
    ZOO_DATA_DIR=/data \
    ZOO_DATA_LOG_DIR=/datalog \
    ZOO_LOG_DIR=/logs \
    ZOO_TICK_TIME=2000 \
    ZOO_INIT_LIMIT=5 \
    ZOO_SYNC_LIMIT=2 \
    ZOO_AUTOPURGE_PURGEINTERVAL=0 \
    ZOO_AUTOPURGE_SNAPRETAINCOUNT=3 \
    ZOO_MAX_CLIENT_CNXNS=60 \
    ZOO_STANDALONE_ENABLED=true \
    ZOO_ADMINSERVER_ENABLED=true \
    ZOOCFGDIR=/conf \
    PATH=/usr/share/paddock/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin

# What probes and scripts of charts call: nc, openssl, getent, curl, etcdctl. What logins by Kerberos load: libsasl2.
COPY --from=build /paddock/build/packages/paddockd_*.deb /paddock/build/packages/paddock_*.deb /packages/
RUN apt-get update && \
    DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends /packages/*.deb \
      ca-certificates curl etcd-client libsasl2-modules-gssapi-mit netcat-openbsd openssl tini && \
    rm -rf /packages /var/lib/apt/lists/*

# Any user may run it, so everybody may write in its folders.
RUN groupadd --gid 1000 zookeeper && \
    useradd --uid 1000 --gid zookeeper --home-dir /tmp --no-create-home zookeeper && \
    mkdir -p /conf /data /datalog /logs /bitnami/zookeeper/data /var/lib/zookeeper/data /var/lib/zookeeper/log \
      /opt/bitnami/scripts/zookeeper /opt/bitnami/zookeeper /etc/confluent/docker && \
    chown -R zookeeper:zookeeper /conf /data /datalog /logs /bitnami /var/lib/zookeeper && \
    chmod -R 0777 /conf /data /datalog /logs /bitnami /var/lib/zookeeper

# One entry point under the names that it has in other images.
COPY conf/image /usr/share/paddock/image
RUN for name in /docker-entrypoint.sh /entrypoint.sh /run.sh /opt/bitnami/scripts/zookeeper/entrypoint.sh \
      /opt/bitnami/scripts/zookeeper/run.sh /etc/confluent/docker/run; do \
      ln -s /usr/share/paddock/image/docker-entrypoint.sh "$name" || exit 1; \
    done && \
    for name in Start Ready Live Teardown Metrics; do \
      ln -s /usr/share/paddock/image/operator.sh "/usr/local/bin/zookeeper$name.sh" || exit 1; \
    done && \
    for name in cub zookeeper-shell zookeeper-shell.sh; do \
      ln -s /usr/share/paddock/image/confluent-tools.sh "/usr/local/bin/$name" || exit 1; \
    done && \
    ln -s /usr/share/paddock/image/healthcheck.sh /opt/bitnami/scripts/zookeeper/healthcheck.sh && \
    ln -s /conf /opt/bitnami/zookeeper/conf && \
    ln -s /usr/share/paddock/bin /opt/bitnami/zookeeper/bin

# The programs and directories of etcd's image and of Bitnami's.
RUN ln -s /usr/libexec/paddock/etcd /usr/bin/etcdctl /usr/local/bin/ && \
    mkdir -p /var/etcd /var/lib/etcd /bitnami/etcd && \
    chmod 0777 /var/etcd /var/lib/etcd /bitnami/etcd

WORKDIR /usr/share/paddock
VOLUME ["/data", "/datalog", "/logs"]
# ZooKeeper's ports, and those of the etcd API and service discovery, which are closed until they are configured.
EXPOSE 2181 2888 3888 8080 2379 8500 8600 8600/udp
ENTRYPOINT ["/docker-entrypoint.sh"]
CMD ["zkServer.sh", "start-foreground"]
