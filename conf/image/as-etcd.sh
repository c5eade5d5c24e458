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

# Arguments: a flag's name, its default, and the command line. etcd refuses a flag together with its variable.
default_etcd_flag() {
  local variable=ETCD_${1^^} word
  variable=${variable//-/_}
  for word in "${@:3}"; do
    [[ ! $word =~ ^--?$1(=|$) ]] || return 0
  done
  export "$variable=${!variable:-$2}"
}

use_bitnami_defaults() {
  local data=${ETCD_VOLUME_DIR:-/bitnami/etcd}/data name
  [[ ${ALLOW_NONE_AUTHENTICATION,,} =~ ^(yes|true|1)$ ]] ||
    fail "ALLOW_NONE_AUTHENTICATION=$ALLOW_NONE_AUTHENTICATION is not supported; enable authentication with etcdctl"
  # Version 0.1.0 used etcd's default directory if the command had a flag.
  if [[ ! -d $data/paddock ]] && compgen -G '*.etcd/paddock' >/dev/null; then
    echo "$0: $PWD holds the data of an earlier start, so the default directory is not $data" >&2
  else
    default_etcd_flag data-dir "$data" "$@"
    export PADDOCK_DEFAULT_DATA_DIR=${ETCD_DATA_DIR:-$data}  # a configuration file hides all ETCD_* variables
  fi
  default_etcd_flag listen-client-urls http://0.0.0.0:2379 "$@"
  default_etcd_flag advertise-client-urls http://127.0.0.1:2379 "$@"

  data=${ETCD_DATA_DIR:-$data}
  # Once member-id exists, the removal of `member` empties the member.
  if [[ ${ETCD_START_FROM_SNAPSHOT,,} =~ ^(yes|true|1)$ && ! -e $data/member/snap/db ]] &&
    [[ ! -d $data/paddock || -e $data/etcd-entry/member-id ]]; then
    fail "ETCD_START_FROM_SNAPSHOT has no effect, and the keyspace would be empty; unset it, and run etcdutl snapshot restore into $data"
  fi
  for name in BITNAMI_DEBUG ETCD_CLUSTER_DOMAIN ETCD_CONF_FILE ETCD_DISABLE_PRESTOP ETCD_DISABLE_STORE_MEMBER_ID \
    ETCD_DISASTER_RECOVERY ETCD_EXTRA_AUTH_FLAGS ETCD_INIT_SNAPSHOT_FILENAME ETCD_INIT_SNAPSHOTS_DIR ETCD_ON_K8S \
    ETCD_SNAPSHOT_HISTORY_LIMIT ETCD_SNAPSHOTS_DIR ETCD_START_FROM_SNAPSHOT "${!ETCD_CFG_@}"; do
    [[ ${!name} =~ ^(|no|false)$ ]] || echo "$0: $name has no effect, because the image does not have Bitnami's scripts" >&2
  done
  unset ETCD_VOLUME_DIR
}

start_etcd() {
  case $1 in
    -*) ;;
    etcd | */etcd) shift ;;
    *) set -- ;;
  esac
  # The working directory of etcd's image holds the default data directory. An engine may have chosen another.
  [[ $PWD != /usr/share/paddock ]] || cd /var/lib/etcd || exit
  # Bitnami's image requires this variable.
  [[ -z $ALLOW_NONE_AUTHENTICATION ]] || use_bitnami_defaults "$@"
  exec paddockd --etcd "$@"
}
