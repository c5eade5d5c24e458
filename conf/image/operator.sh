#!/bin/bash
# What pravega's zookeeper-operator calls in its image: zookeeperStart.sh, zookeeperReady.sh, zookeeperLive.sh, zookeeperTeardown.sh
# and zookeeperMetrics.sh are links to this file.
#
# The operator makes one pod after the other. The first begins alone; each other one follows without a vote, until its readiness probe
# adds it to the configuration. /conf holds the operator's zoo.cfg and env.sh; what the server rewrites is kept in /data.
set -e
conf=${ZOO_CONF_DIR:-/conf} data=${ZOO_DATA_DIR:-/data}
data=${data%/.}  # see the Dockerfile
# shellcheck source=/dev/null
. "$conf/env.sh"  # DOMAIN CLIENT_HOST CLIENT_PORT QUORUM_PORT LEADER_PORT CLUSTER_NAME

JOIN_PATIENCE_S=${JOIN_PATIENCE_S:-40}  # the name of an ensemble that is there may come late
pod=$(hostname -s)
ordinal=${pod##*-}
id=$((ordinal + ${OFFSET:-1}))
own=localhost:$CLIENT_PORT
config=$data/conf/zoo.cfg
joined=$data/conf/joined  # this pod has been a member

fail() { echo "$0: $*" >&2; exit 1; }

as_member() {
  local name=$pod.$DOMAIN
  [[ -z $FQDN_TEMPLATE ]] || name=${FQDN_TEMPLATE//%/$((ordinal + 1))}
  echo "server.$id=$name:$QUORUM_PORT:$LEADER_PORT:participant;$CLIENT_PORT"
}

# shellcheck disable=SC2016  # the inner shell expands $0 and $1
ask_itself() { timeout 5 bash -c 'exec 3<>"/dev/tcp/127.0.0.1/$0" && printf %s "$1" >&3 && cat <&3' "$CLIENT_PORT" "$1"; }

ensemble_is_there() {
  local deadline=$((SECONDS + JOIN_PATIENCE_S))
  until getent hosts "${SEED_NODE:-$DOMAIN}" >/dev/null; do
    ((SECONDS < deadline)) || return 1
    sleep 1
  done
}

start() {
  local members
  mkdir -p "$data/conf"
  rm -f "$joined"
  members=$(sed -n 's/^dynamicConfigFile=//p' "$config" 2>/dev/null || true)
  if [[ ! -f $members || $(cat "$data/myid" 2>/dev/null) != "$id" ]]; then
    members=$data/zoo.cfg.dynamic
    if ensemble_is_there; then
      paddock -s "${SEED_NODE:-$CLIENT_HOST}:$CLIENT_PORT" config | grep '^server\.' >"$members"
    elif [[ $id -eq ${OFFSET:-1} ]]; then
      : >"$members"
    else
      fail "there is no ensemble to join: cannot resolve $DOMAIN"
    fi
    grep -q "^server\.$id=" "$members" || as_member >>"$members"
    echo "$id" >"$data/myid"
  fi
  { grep -v '^dynamicConfigFile=' "$conf/zoo.cfg"; echo "dynamicConfigFile=$members"; } >"$config.new"
  # The operator puts a Service in front of the admin port, and relies on ZooKeeper's default: all addresses.
  grep -qE '^[[:space:]]*(zookeeper\.)?admin\.serverAddress[[:space:]=:]' "$config.new" || echo admin.serverAddress=0.0.0.0 >>"$config.new"
  mv "$config.new" "$config"
  exec zkServer.sh --config "$data/conf" start-foreground
}

# Whether the operator wants this pod; it writes how many there are to be.
is_wanted() {
  local size
  size=$(paddock -s "$own" -t 5 get "/zookeeper-operator/$CLUSTER_NAME" 2>/dev/null | sed -n 's/^CLUSTER_SIZE=//p')
  [[ -z $size ]] || ((ordinal < size))
}

ready() {
  local members
  [[ $(ask_itself ruok) == imok ]] || fail "the server does not answer"
  members=$(paddock -s "$own" -t 5 config) || fail "server $id belongs to no quorum"
  if ! grep -q "^server\.$id=" <<<"$members"; then
    if [[ -e $joined ]] || ! is_wanted; then fail "server $id has been removed"; fi
    paddock -s "$own" -t 5 reconfig -add "$(as_member)"
  fi
  touch "$joined"
}

teardown() { is_wanted || paddock -s "$own" -t 5 reconfig -remove "$id"; }

case ${0##*/} in
  zookeeperStart.sh) start ;;
  zookeeperReady.sh) ready ;;
  zookeeperLive.sh) [[ $(ask_itself ruok) == imok ]] ;;
  zookeeperTeardown.sh) teardown ;;
  zookeeperMetrics.sh) ask_itself mntr ;;
  *) fail "call it by one of the names that the operator knows" ;;
esac
