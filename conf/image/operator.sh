#!/bin/bash
# What pravega's zookeeper-operator calls in its image: zookeeperStart.sh, zookeeperReady.sh, zookeeperLive.sh, zookeeperTeardown.sh
# and zookeeperMetrics.sh are links to this file.
#
# The operator makes one pod after the other. The first begins alone; each other one follows without a vote, until its readiness probe
# adds it to the configuration. /conf holds the operator's zoo.cfg and env.sh; what the server rewrites is kept in /data.
#
# Readiness has three effects: the pod gets its DNS name, the next pod is created, and a rolling update stops the next voter. A server
# needs its name to join, because servers with larger ids open the election connections. So if a server does not serve:
#   * With data, it is ready. The exception is the last member beside a quorum. It needs no name, so a bad update halts there.
#   * Without data, beside a quorum, it is not ready. It registers its IP address in place of its name until it has recovered.
#   * Without data and without a quorum, it is ready only while a later pod, which may have the data, is still to be created.
set -e
export PADDOCK_PROFILE=${PADDOCK_PROFILE:-none}  # a user's default profile must not affect a probe
conf=${ZOO_CONF_DIR:-/conf} data=${ZOO_DATA_DIR:-/data}
data=${data%/.}  # see the Dockerfile
# shellcheck source=/dev/null
. "$conf/env.sh"  # DOMAIN CLIENT_HOST CLIENT_PORT QUORUM_PORT LEADER_PORT CLUSTER_NAME CLUSTER_SIZE

# By default, the liveness probe ends a start after 30 s, and the grace period ends a stop after 30 s.
JOIN_PATIENCE_S=${JOIN_PATIENCE_S:-20}
TEARDOWN_WAIT_S=15
# Until all nodes have removed the pod from the Service, clients could reconnect to it and wait for their connect timeout.
ENDPOINT_REMOVAL_S=5
pod=$(hostname -s)
ordinal=${pod##*-}
id=$((ordinal + ${OFFSET:-1}))
own=localhost:$CLIENT_PORT
service=${SEED_NODE:-$CLIENT_HOST}
config=$data/conf/zoo.cfg
joined=$data/conf/joined  # this pod has been a member

fail() { echo "$0: $*" >&2; exit 1; }

# --- Members

name_of() {  # ordinal
  if [[ -n $FQDN_TEMPLATE ]]; then echo "${FQDN_TEMPLATE//%/$(($1 + 1))}"; else echo "${pod%-*}-$1.$DOMAIN"; fi
}

member_line() {  # ordinal [host]
  echo "server.$(($1 + ${OFFSET:-1}))=${2:-$(name_of "$1")}:$QUORUM_PORT:$LEADER_PORT:participant;$CLIENT_PORT"
}

members_file() { sed -n 's/^dynamicConfigFile=//p' "$config" 2>/dev/null || true; }
stored_members() { grep -s '^server\.' "$(members_file)" || true; }
members_at() { paddock -s "$1" -t 3 config 2>/dev/null | grep '^server\.'; }

# These take server lines. The first prints "id host client-port" for each.
fields() { sed -nE 's/^server\.([0-9]+)=(\[([^]]*)\]|([^:]*)):.*[:;]([^:;]*)$/\1 \3\4 \5/p' <<<"$1"; }
own_host() { fields "$1" | awk -v id="$id" '$1 == id { print $2 }'; }
later_hosts() { fields "$1" | awk -v id="$id" '$1 > id { print $2 }'; }

is_listed_by_name() {  # server lines
  local host
  host=$(own_host "$1")
  [[ $host == "$(name_of "$ordinal")" || ($host == *[a-zA-Z]* && $host != *:*) ]]
}

# Whether the operator wants this pod; it writes how many there are to be.
is_wanted() {  # the server to ask
  local size no_connection=3
  size=$(paddock -s "$1" -t 5 get "/zookeeper-operator/$CLUSTER_NAME" 2>/dev/null) || (($? != no_connection)) ||
    fail "cannot read the size of the ensemble from $1"
  size=$(sed -n 's/^CLUSTER_SIZE=//p' <<<"$size")
  [[ -z $size ]] || ((ordinal < size))
}

# --- Servers

addresses_of() { timeout 2 getent ahosts "$1" | awk '$2 == "STREAM" { print $1 }' | grep .; }

# shellcheck disable=SC2016  # the inner shell expands its arguments
ask() { timeout "$1" bash -c 'exec 3<>"/dev/tcp/$0/$1" && printf %s "$2" >&3 && cat <&3' "${@:2}"; }  # seconds, host, port, command
ask_itself() { ask 5 127.0.0.1 "$CLIENT_PORT" "$1"; }
status_of() { ask 2 "$1" "${2:-$CLIENT_PORT}" srvr 2>/dev/null || true; }
is_serving() { [[ $1 =~ Mode:\ (leader|follower|observer|standalone) ]]; }  # responses to srvr

status_of_ready_pods() {
  local address
  for address in $(addresses_of "$DOMAIN"); do status_of "$address" & done
  wait
}

# A recovering server stores an epoch only when it has all the data.
has_data() { [[ $(ask_itself hist) == *$'\nEpoch: '[1-9]* ]]; }
cluster_of() { ask 2 "$1" "$CLIENT_PORT" hist 2>/dev/null | grep -xE 'History: [0-9a-f]+'; }

# Certificates and Kerberos principals are checked against the host in a server's line.
peers_verify_names() { grep -qiE '^(zookeeper\.)?(sslQuorum=true|quorum\.auth\.kerberos\.servicePrincipal=.*_HOST)' "$config"; }

# --- Start

# DNS may still cache that no pod was ready. The client Service has no such cache.
ensemble_exists() { addresses_of "${SEED_NODE:-$DOMAIN}" >/dev/null || [[ -n $(status_of "$service") ]]; }

# Prints the server lines to start with, or nothing for a new ensemble. Without a quorum they are a guess, which the first election
# message of a member corrects. An empty server that lists others starts no cluster without them.
find_members() {  # the stored lines
  local exists='' n
  while true; do
    if ensemble_exists; then
      exists=yes
      if members_at "$service:$CLIENT_PORT"; then return; fi
    fi
    ((SECONDS < JOIN_PATIENCE_S)) || break
    sleep 1
  done
  if [[ -n $1 ]]; then
    echo "$1"
  elif [[ -n $exists ]]; then
    [[ -z $SEED_NODE && ${CLUSTER_SIZE:-1} -gt 1 ]] || fail "the ensemble at $service has no quorum; start its other servers"
    for ((n = 0; n < CLUSTER_SIZE; n++)); do member_line "$n"; done
  elif ((ordinal > 0)); then
    fail "there is no ensemble to join: cannot resolve $DOMAIN. The first pod must be ready"
  elif [[ -n $KUBERNETES_SERVICE_HOST ]] && ! addresses_of kubernetes.default.svc >/dev/null; then
    fail "cannot tell whether an ensemble exists, because kubernetes.default.svc does not resolve either; check the cluster's DNS"
  fi
}

start() {
  local file members=
  mkdir -p "$data/conf"
  rm -f "$joined"
  file=$(members_file)
  [[ $(cat "$data/myid" 2>/dev/null) != "$id" ]] || members=$(stored_members)
  if ! is_listed_by_name "$members"; then
    members=$(find_members "$members")
    is_listed_by_name "$members" || members=$(sed "/^server\.$id=/d; /^$/d" <<<"$members" && member_line "$ordinal")
    file=$data/zoo.cfg.dynamic
    echo "$members" >"$file.new"
    mv "$file.new" "$file"
    echo "$id" >"$data/myid"
  fi
  { grep -v '^dynamicConfigFile=' "$conf/zoo.cfg"; echo "dynamicConfigFile=$file"; } >"$config.new"
  # The operator puts a Service in front of the admin port, and relies on ZooKeeper's default: all addresses.
  grep -qE '^[[:space:]]*(zookeeper\.)?admin\.serverAddress[[:space:]=:]' "$config.new" || sed -i '$i admin.serverAddress=0.0.0.0' "$config.new"
  mv "$config.new" "$config"
  exec zkServer.sh --config "$data/conf" start-foreground
}

# --- Readiness

require_wanted() {  # server lines, the server to ask
  [[ -z $(own_host "$1") ]] || return 0
  if [[ -e $joined ]] || ! is_wanted "$2"; then fail "server $id has been removed; to add it again, raise spec.replicas and delete this pod"; fi
}

# If all pods are gone and the first has lost its volume, it cannot tell that from a new installation. It stays ready until the
# others serve, or they would not be created.
is_split_by_first_pod() {  # a quorum's server lines
  local cluster address other
  [[ $(fields "$1" | wc -l) -eq 1 ]] && cluster=$(cluster_of 127.0.0.1) || return 1
  for address in $(addresses_of "$DOMAIN"); do
    if other=$(cluster_of "$address") && [[ $other != "$cluster" ]] && is_serving "$(status_of "$address")"; then return; fi
  done
  return 1
}

ready_while_serving() {
  local members
  members=$(members_at "$own") || fail "server $id does not return its configuration"
  require_wanted "$members" "$own"
  ! is_split_by_first_pod "$members" ||
    fail "other pods serve a different cluster. To discard this server's data and join them, delete its claim and its pod"
  # The operator's own image registers a new server as an observer first.
  if ! is_listed_by_name "$members" || grep -q "^server\.$id=.*:observer" <<<"$members"; then
    paddock -s "$own" -t 5 reconfig -add "$(member_line "$ordinal")"
  fi
  touch "$joined"
}

register_address() {  # the quorum's server lines
  local address
  address=$(addresses_of "$(name_of "$ordinal")" | head -n 1)  # the pod's /etc/hosts has it
  [[ -n $address && $address != "$(own_host "$1")" ]] || return 0
  [[ $address != *:* ]] || address=[$address]
  paddock -s "$service:$CLIENT_PORT" -t 3 reconfig -add "$(member_line "$ordinal" "$address")" >/dev/null
}

# A failed request does not show that the quorum is lost, so a ready pod must confirm that.
is_quorum_lost() {
  local others
  others=$(status_of_ready_pods)
  [[ -n $others ]] && ! is_serving "$others"
}

waits_for_later_pod() {  # server lines
  local host
  is_quorum_lost || return 1
  for host in $(later_hosts "$1"); do addresses_of "$host" >/dev/null || return 0; done
  return 1
}

ready_without_serving() {  # the response to srvr
  local members stored reason
  stored=$(stored_members)
  if members=$(members_at "$service:$CLIENT_PORT"); then require_wanted "$members" "$service:$CLIENT_PORT"; fi
  if [[ -n $(later_hosts "$members") ]] && ! peers_verify_names && ! { has_data && is_listed_by_name "$members"; }; then
    register_address "$members"
  elif has_data && [[ -n $(own_host "$stored") ]]; then
    if [[ -n $(later_hosts "$stored"$'\n'"$members") ]] || peers_verify_names || is_split_by_first_pod "$members"; then return; fi
    if [[ -z $members ]] && { is_quorum_lost || ! addresses_of "$DOMAIN" >/dev/null; }; then return; fi
  elif [[ -z $members ]] && waits_for_later_pod "$stored"; then
    return
  fi
  reason=$(sed -n 's/^Reason: //p' <<<"$1")
  fail "server $id has not joined a quorum${reason:+: $reason}. If the others cannot resolve its name, set publishNotReadyAddresses" \
    "on the Service ${DOMAIN%%.*} until it has joined"
}

ready() {
  local status
  status=$(ask_itself srvr) || fail "the server does not answer"
  if is_serving "$status"; then ready_while_serving; else ready_without_serving "$status"; fi
}

# --- Stop

all_members_serve() {
  local host port
  while read -r _ host port; do
    is_serving "$(status_of "$host" "$port")" || return 1
  done < <(fields "$(stored_members)")
}

# The pod that was replaced before this one may be ready only to get its name.
teardown() {
  members_at "$own" >/dev/null || return 0
  sleep "$ENDPOINT_REMOVAL_S"
  is_wanted "$own" || exec paddock -s "$own" -t 5 reconfig -remove "$id"
  while ((SECONDS < TEARDOWN_WAIT_S)) && is_serving "$(status_of 127.0.0.1)" && ! all_members_serve; do sleep 1; done
}

case ${0##*/} in
  zookeeperStart.sh) start ;;
  zookeeperReady.sh) ready ;;
  zookeeperLive.sh) [[ $(ask_itself ruok) == imok ]] ;;
  zookeeperTeardown.sh) teardown ;;
  zookeeperMetrics.sh) ask_itself mntr ;;
  *) fail "call it by one of the names that the operator knows" ;;
esac
