# shellcheck shell=bash
# Sourced by docker-entrypoint.sh: the image in the place of etcd's image, or of Bitnami's etcd image.

# Whether the container's command is etcd, or is missing and the variables configure etcd and not ZooKeeper.
is_for_etcd() {
  case $1 in
    etcd | */etcd | -*) return 0 ;;
  esac
  [[ -z $1 || $* == 'zkServer.sh start-foreground' ]] || return 1
  [[ -z $ZOO_MY_ID$ZOO_SERVER_ID$ZOO_SERVERS$ZOOKEEPER_CLIENT_PORT && ! -f $ZOO_CONF_DIR/zoo.cfg ]] || return 1
  [[ -n $ETCD_LISTEN_CLIENT_URLS$ETCD_ADVERTISE_CLIENT_URLS$ETCD_CONFIG_FILE$ALLOW_NONE_AUTHENTICATION$ETCD_ROOT_PASSWORD ]]
}

start_etcd() {
  case $1 in
    -*) ;;
    etcd | */etcd) shift ;;
    *) set -- ;;
  esac
  # Bitnami's image requires this variable, and has other defaults than etcd. A flag must not meet its variable.
  if [[ -n $ALLOW_NONE_AUTHENTICATION && $# -eq 0 ]]; then
    [[ ${ALLOW_NONE_AUTHENTICATION,,} =~ ^(yes|true|1)$ ]] ||
      fail "ALLOW_NONE_AUTHENTICATION=$ALLOW_NONE_AUTHENTICATION is not supported; enable authentication with etcdctl"
    export ETCD_DATA_DIR=${ETCD_DATA_DIR:-/bitnami/etcd/data}
    export ETCD_LISTEN_CLIENT_URLS=${ETCD_LISTEN_CLIENT_URLS:-http://0.0.0.0:2379}
    export ETCD_ADVERTISE_CLIENT_URLS=${ETCD_ADVERTISE_CLIENT_URLS:-http://127.0.0.1:2379}
  fi
  # The working directory of etcd's image holds the default data directory. An engine may have chosen another.
  [[ $PWD != /usr/share/paddock ]] || cd /var/lib/etcd || exit
  exec paddockd --etcd "$@"
}
