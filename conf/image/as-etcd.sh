# shellcheck shell=bash
# Sourced by docker-entrypoint.sh: the image in the place of etcd's image, or of Bitnami's etcd image.

bitnami_file=${ETCD_CONF_FILE:-/opt/bitnami/etcd/conf/etcd.yaml}

# For a container without a command: whether something configures etcd, and nothing ZooKeeper.
is_configured_as_etcd() {
  [[ -z $ZOO_MY_ID$ZOO_SERVER_ID$ZOO_SERVERS$ZOOKEEPER_SERVERS ]] || return 1
  [[ ! -f $ZOO_CONF_DIR/zoo.cfg ]] || is_draft || return 1
  ! is_number "$ZOOKEEPER_CLIENT_PORT" || return 1
  [[ -n $ETCD_LISTEN_CLIENT_URLS$ETCD_ADVERTISE_CLIENT_URLS$ETCD_INITIAL_CLUSTER$ETCD_CONFIG_FILE ||
    -n $ALLOW_NONE_AUTHENTICATION$ETCD_ROOT_PASSWORD$ETCD_ROOT_PASSWORD_FILE || -f $bitnami_file ]]
}

has_flag() {  # a flag's name, and the command line
  local word
  for word in "${@:2}"; do
    [[ ! $word =~ ^--?($1)(=|$) ]] || return 0
  done
  return 1
}

# Arguments: a flag's name, its default, and the command line. etcd refuses a flag together with its variable.
default_etcd_flag() {
  local variable=ETCD_${1^^}
  variable=${variable//-/_}
  has_flag "$1" "${@:3}" || export "$variable=${!variable:-$2}"
}

# Sets `data` and `log` for this command line. They are empty if the start is going to fail, and paddockd then reports why.
find_etcd_directories() {
  local found
  mapfile -t found < <(paddockd --image-directories etcd "$@" 2>/dev/null)
  data=${found[0]} log=${found[1]}
}

# Prints the path of the store in the data directory $1. It is beside `member` until a start has moved it there.
etcd_store() {
  if [[ -d $1/paddock && ! -d $1/member/paddock ]]; then echo "$1/paddock"; else echo "$1/member/paddock"; fi
}

use_bitnami_defaults() {
  # A configuration file hides all ETCD_* variables, but not this one.
  export PADDOCK_DEFAULT_DATA_DIR=${ETCD_DATA_DIR:-${ETCD_VOLUME_DIR:+$ETCD_VOLUME_DIR/data}}
  # A script that starts etcd itself may enable authentication later, so it is not refused. But it has to open the port itself.
  if [[ -n $is_default_start ]] || is_yes "${ALLOW_NONE_AUTHENTICATION:-yes}"; then
    default_etcd_flag listen-client-urls http://0.0.0.0:2379 "$@"
  fi
  default_etcd_flag advertise-client-urls http://127.0.0.1:2379 "$@"
  ! is_yes "$ETCD_DISASTER_RECOVERY" || warn "ETCD_DISASTER_RECOVERY restores no snapshot; after an outage, the members continue with their own data"
  ! is_yes "$ETCD_START_FROM_SNAPSHOT" || warn "ETCD_START_FROM_SNAPSHOT has no effect"
  # The server would report them as unrecognized.
  export -n ETCD_CLUSTER_DOMAIN ETCD_DISABLE_PRESTOP ETCD_DISASTER_RECOVERY ETCD_EXTRA_AUTH_FLAGS ETCD_ON_K8S ETCD_START_FROM_SNAPSHOT
  unset ETCD_VOLUME_DIR ETCD_CONF_FILE
}

# Whether etcd.yaml or the variables ETCD_CFG_* turn on TLS.
bitnami_settings_demand_tls() {
  [[ -n $ETCD_CFG_CLIENT_CERT_FILE$ETCD_CFG_CERT_FILE || $ETCD_CFG_LISTEN_CLIENT_URLS == *https://* ]] ||
    grep -qsE "^[^#]*(cert-file\"?: *[\"']?[^ \"'#[:cntrl:]]|listen-client-urls\"?:[^#]*https://)" "$bitnami_file"
}

# Bitnami's run.sh starts etcd with etcd.yaml, into which its setup has written the variables ETCD_CFG_*.
use_bitnami_file() {
  local names=("${!ETCD_CFG_@}") source name flag previous
  source=${names[0]}
  [[ ! -f $bitnami_file ]] || source=$bitnami_file
  [[ -n $source ]] || return 0
  if [[ -n $ETCD_CONFIG_FILE ]] || has_flag config-file "$@"; then return; fi
  if [[ $# -gt 0 && $0 != */run.sh ]]; then
    if bitnami_settings_demand_tls && [[ -z $ETCD_CERT_FILE ]] && ! is_yes "$ETCD_AUTO_TLS" && ! has_flag 'cert-file|auto-tls' "$@"; then
      [[ -f $bitnami_file ]] || source='ETCD_CFG_*'
      fail "$source demands TLS, but the flags of the command do not; remove one of the two"
    fi
    warn "$source is ignored, as in Bitnami's image, because the command has flags"
    return
  fi

  find_etcd_directories "$@"
  previous=$data
  if [[ -f $bitnami_file ]]; then
    [[ ${#names[@]} -eq 0 ]] || fail "${names[0]} cannot be combined with $bitnami_file; move the setting into that file"
    export ETCD_CONFIG_FILE=$bitnami_file
  fi
  for name in "${names[@]}"; do
    flag=${name#ETCD_CFG_}
    [[ $flag == CLIENT_CERT_AUTH ]] || flag=${flag#CLIENT_}
    [[ -z ${!name} ]] || export "ETCD_$flag=${!name}"
    unset "$name"
  done
  find_etcd_directories "$@"
  # Release 0.2.0 ignored these settings.
  if [[ -n $previous && -n $data && -d $(etcd_store "$previous") && ! -d $(etcd_store "$data") ]]; then
    fail "$source now applies, and moves the data directory to $data. The data is in $previous; name that directory, or move the data"
  fi
}

refuse_start_from_snapshot() {
  is_yes "$ETCD_START_FROM_SNAPSHOT" && [[ -n $data && ! -e $data/member/snap/db ]] || return 0
  # With either of these files, the removal of the database empties the member.
  [[ -d $(etcd_store "$data") && ! -e $data/etcd-entry/member-id && ! -e $data/member/paddock/MEMBER ]] ||
    fail "ETCD_START_FROM_SNAPSHOT has no effect, and the keyspace would be empty; unset it, and run etcdctl snapshot restore into $data"
}

# etcd's own image runs as root, and so did release 0.2.0, whose keys may be closed to other users.
runs_as_bitnami_user() {
  [[ $EUID -eq 0 && -n $data && ! -O $(etcd_store "$data") ]] && ! has_flag 'version|help|h' "$@" || return 1
  [[ -n $is_bitnami || $data == /bitnami/* ]] && belongs_to_bitnami_user "$data" || return 1
  setpriv --reuid "$BITNAMI_USER" true 2>/dev/null || return 1
  local directories=("$data" ${log:+"$log"})
  # It may be a link to another disk.
  [[ ! -d $data/member ]] || directories+=("$data/member")
  mkdir -p "$(dirname "$data")" && (umask 077 && mkdir -p "${directories[@]}") &&
    hand_over_to "$BITNAMI_USER" "$ETCD_CONFIG_FILE" "${directories[@]}"
}

start_etcd() {  # etcd's arguments
  local is_bitnami='' data log as_user password
  # Relative paths begin in the working directory of etcd's image, unless an engine or a shell has chosen one.
  [[ $PWD != /usr/share/paddock || $0 == */etcd ]] || cd /var/lib/etcd || exit
  if [[ -n $ALLOW_NONE_AUTHENTICATION || $0 == /opt/bitnami/scripts/* || -f $bitnami_file ||
    (-n $is_default_start && -n $ETCD_ROOT_PASSWORD$ETCD_ROOT_PASSWORD_FILE) ]]; then
    is_bitnami=yes
    use_bitnami_defaults "$@"
    use_bitnami_file "$@"
  fi
  find_etcd_directories "$@"
  [[ -z $is_bitnami ]] || refuse_start_from_snapshot
  if [[ -n $is_default_start && -n $data && -z $ETCD_CONFIG_FILE ]] && is_yes "$ETCD_ON_K8S"; then
    join_cluster
    mark_pod
  fi
  runs_as_bitnami_user "$@" || as_user=()
  # Perhaps only root can read the file. The server reports one that is missing or empty.
  if [[ ${#as_user[@]} -gt 0 ]] && password=$(root_password 2>/dev/null) && [[ -n $password ]]; then
    export ETCD_ROOT_PASSWORD=$password ETCD_ROOT_PASSWORD_FILE=''
  fi
  exec "${as_user[@]}" paddockd --etcd "$@"
}

# Without a command, or through run.sh. Only then does Bitnami's image check its variables and join a cluster.
start_default_etcd() {
  local is_default_start=yes
  is_yes "${ALLOW_NONE_AUTHENTICATION:-yes}" || [[ -n $ETCD_ROOT_PASSWORD$ETCD_ROOT_PASSWORD_FILE ]] ||
    fail "ALLOW_NONE_AUTHENTICATION=$ALLOW_NONE_AUTHENTICATION needs a password; set ETCD_ROOT_PASSWORD or ETCD_ROOT_PASSWORD_FILE"
  start_etcd "$@"
}
