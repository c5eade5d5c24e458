# An image that takes the place of ZooKeeper's official one, or of etcd's: docker build -t paddock .
# docs/kubernetes.md says what it understands.
# Debian 12, whose compiler builds the packages, with the Python and CMake that it lacks.
FROM python:3.15-bookworm AS build
RUN pip install 'cmake>=4.4'
COPY . /paddock
WORKDIR /paddock
ENV PADDOCK_TESTS=OFF PADDOCK_SITE=OFF
RUN scripts/package deb

# The packages are unpacked here, because a copy in the image would stay in its layer. In the image, /lib is a symbolic link.
RUN mkdir unpacked && \
    for package in build/packages/paddockd_*.deb build/packages/paddock_*.deb; do \
      dpkg-deb --extract "$package" unpacked && dpkg-deb --field "$package" Depends >>depends.all || exit 1; \
    done && \
    tr , '\n' <depends.all | sed 's/^ *//' | grep -v '^paddock' | sort -u | paste -s -d , >depends && \
    rm -rf unpacked/lib unpacked/usr/share/man unpacked/usr/share/doc/paddock/docs

FROM debian:12-slim
LABEL org.opencontainers.image.title="Paddock" org.opencontainers.image.version="0.9.0"
# The "/." tells the entry point that the user has not named these two directories.
ENV ZOO_CONF_DIR=/conf \
    ZOO_DATA_DIR=/data/. \
    ZOO_DATA_LOG_DIR=/datalog/. \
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
    LANG=C.UTF-8 \
    PATH=/usr/share/paddock/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin

# What probes and scripts of charts call: nc, openssl, getent, curl, wget, etcdctl. What logins by Kerberos load: libsasl2.
COPY --from=build /paddock/depends /usr/share/paddock/depends
RUN apt-get update && \
    DEBIAN_FRONTEND=noninteractive apt-get satisfy -y --no-install-recommends "$(cat /usr/share/paddock/depends)" \
      ca-certificates curl etcd-client libsasl2-modules-gssapi-mit netcat-openbsd openssl tini wget && \
    rm -rf /var/lib/apt/lists/*
COPY --from=build /paddock/unpacked /

# Any user may run it, so everybody may write in its directories. A new volume gets the owner of its directory, and Bitnami's is 1001.
RUN groupadd --gid 1000 zookeeper && \
    useradd --uid 1000 --gid zookeeper --home-dir /tmp --no-create-home zookeeper && \
    useradd --uid 1001 --gid 0 --home-dir /tmp --no-create-home bitnami && \
    mkdir -p /conf /data /datalog /logs /bitnami/zookeeper/data /bitnami/etcd /var/lib/zookeeper/data /var/lib/zookeeper/log \
      /var/etcd /var/lib/etcd /etc/kafka /zookeeper/data /zookeeper/txns && \
    chown -R zookeeper:zookeeper /conf /data /datalog /logs /var/lib/zookeeper && \
    chown -R bitnami /bitnami/zookeeper /bitnami/etcd /zookeeper && \
    chmod -R 0777 /conf /data /datalog /logs /bitnami /var/lib/zookeeper /var/etcd /var/lib/etcd /etc/kafka /zookeeper

# One entry point under the names of the scripts of other images. They are no links, because a script that a user mounts on a
# link would replace the entry point itself.
COPY conf/image /usr/share/paddock/image
RUN for name in /docker-entrypoint.sh /entrypoint.sh /run.sh /usr/local/bin/etcd /opt/bitnami/etcd/bin/etcd \
      /opt/bitnami/scripts/zookeeper/entrypoint.sh /opt/bitnami/scripts/zookeeper/run.sh \
      /opt/bitnami/scripts/etcd/entrypoint.sh /opt/bitnami/scripts/etcd/run.sh /etc/confluent/docker/run \
      /opt/bitnami/scripts/etcd/healthcheck.sh /opt/bitnami/scripts/etcd/prestop.sh \
      /opt/bitnami/scripts/etcd/preupgrade.sh /opt/bitnami/scripts/etcd/snapshot.sh \
      /usr/bin/zookeeper-server-start /usr/local/bin/zookeeper-server-start.sh; do \
      mkdir -p "$(dirname "$name")" && \
      printf '#!/bin/bash\nexec /bin/bash -c ". /usr/share/paddock/image/docker-entrypoint.sh" %s "$@"\n' "$name" >"$name" && \
      chmod 0755 "$name" || exit 1; \
    done && \
    for name in Start Ready Live Teardown Metrics; do \
      ln -s /usr/share/paddock/image/operator.sh "/usr/local/bin/zookeeper$name.sh" || exit 1; \
    done && \
    for name in cub zookeeper-shell zookeeper-shell.sh; do \
      ln -s /usr/share/paddock/image/confluent-tools.sh "/usr/local/bin/$name" || exit 1; \
    done && \
    ln -s /usr/share/paddock/image/healthcheck.sh /opt/bitnami/scripts/zookeeper/healthcheck.sh && \
    mkdir /opt/bitnami/zookeeper && \
    ln -s /conf /opt/bitnami/zookeeper/conf && \
    ln -s /usr/share/paddock/bin /opt/bitnami/zookeeper/bin && \
    ln -s /usr/bin/etcdctl /usr/local/bin/ && \
    ln -s /usr/bin/etcdctl /opt/bitnami/etcd/bin/

WORKDIR /usr/share/paddock
# Compose hands anonymous volumes to a new image only for the paths that it declares. A volume below a path that people mount would
# hide their data.
VOLUME ["/data", "/datalog", "/logs"]
# ZooKeeper's ports, and those of the etcd API and service discovery, which are closed until they are configured.
EXPOSE 2181 2888 3888 8080 2379 8500 8600 8600/udp
ENTRYPOINT ["/docker-entrypoint.sh"]
CMD ["zkServer.sh", "start-foreground"]
