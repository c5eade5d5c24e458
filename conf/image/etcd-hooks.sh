# shellcheck shell=bash
# Sourced by docker-entrypoint.sh: the probe, the hooks and the snapshot job that Bitnami's etcd chart calls in /opt/bitnami/scripts/etcd.
# shellcheck disable=SC2154  # etcd-pods.sh sets pod_marker

# `etcdctl endpoint health` would pass before the member votes, and a rolling update would then take the quorum.
etcd_healthcheck() {
  local url=${ETCD_CFG_LISTEN_CLIENT_URLS:-${ETCD_LISTEN_CLIENT_URLS:-${ETCD_ADVERTISE_CLIENT_URLS:-http://127.0.0.1:2379}}}
  url=${url%%,*}
  get_status_page "${url/\/0.0.0.0:/\/127.0.0.1:}/readyz"
}

# Arguments: a function that selects members by their peer host and name, and client URLs. A member that has never started has no name.
# One refusal does not end the round, because a running member may be removable only after one that is down.
try_to_remove_members() {
  local url members id name peer_urls result=0
  url=$(first_ready "${@:2}") || { warn "no member with a quorum responds at ${*:2}" && return 1; }
  members=$(etcdctl_at "$url" member list) || return 1
  while IFS=, read -r id _ name peer_urls _; do
    if "$1" "$(host_of_url "$peer_urls")" "${name# }"; then etcdctl_at "$url" member remove "$id" || result=1; fi
  done <<<"$members"
  return "$result"
}

# A removal fails during another one, or during an election.
remove_members() {
  for _ in {1..9}; do
    if try_to_remove_members "$@"; then return; fi
    sleep 1
  done
  try_to_remove_members "$@"
}

is_own_host() { [[ $1 == "$(host_of_url "$ETCD_INITIAL_ADVERTISE_PEER_URLS")" ]]; }
is_unlisted() { [[ ,$ETCD_INITIAL_CLUSTER != *",$2="* && ,$ETCD_INITIAL_CLUSTER != *",${1%%.*}="* && $ETCD_INITIAL_CLUSTER != *"://$1:"* ]]; }

# The hook's ETCD_INITIAL_CLUSTER has the pods that the upgrade keeps or adds, with their client URLs.
etcd_preupgrade() {
  local entries
  IFS=, read -r -a entries <<<"$ETCD_INITIAL_CLUSTER"
  [[ ${#entries[@]} -gt 0 ]] || return 0
  sleep "${ETCD_PREUPGRADE_START_DELAY:-0}"
  remove_members is_unlisted "${entries[@]#*=}" ||
    fail "cannot adjust the members to replicaCount. If the upgrade does not lower it, run it with --no-hooks"
}

# Charts before version 11 have no upgrade hook, and a pod cannot tell a restart from scaling down. So it leaves at every stop.
etcd_prestop() {
  local others
  mapfile -t others < <(other_client_urls)
  if is_yes "$ETCD_DISABLE_PRESTOP" || [[ ${#others[@]} -eq 0 ]]; then return; fi
  # Every size includes the first pod, so it stays a member. Pods that stop at the same time need its vote to leave.
  [[ $ETCD_INITIAL_CLUSTER != "$ETCD_NAME="* ]] || exec sleep 10
  # After a failed liveness probe, the next container runs in the same pod.
  rm -f "$pod_marker"
  remove_members is_own_host "${others[@]}" || fail "$ETCD_NAME is still a member. If it does not return, run etcdctl member remove"
}

# The pods' names come first, because a certificate may lack that of their Service.
snapshot_urls() {
  local count ordinal
  [[ -n $ETCD_CLUSTER_DOMAIN ]] || { client_url_of_host 127.0.0.1 && return; }
  count=$(getent ahosts "$ETCD_CLUSTER_DOMAIN" | grep -c STREAM) || true
  for ((ordinal = 0; ordinal <= count; ordinal++)); do
    client_url_of_host "${MY_STS_NAME:-${ETCD_CLUSTER_DOMAIN%%-headless.*}}-$ordinal.$ETCD_CLUSTER_DOMAIN"
  done
  client_url_of_host "$ETCD_CLUSTER_DOMAIN"
}

# As in Bitnami's image, the limit does not count the new snapshot.
etcd_snapshot() {
  local directory=${ETCD_SNAPSHOTS_DIR:-/snapshots} limit=${ETCD_SNAPSHOT_HISTORY_LIMIT:-1} urls url new file earlier=() index
  is_number "$limit" || fail "ETCD_SNAPSHOT_HISTORY_LIMIT=$limit is not a number"
  mapfile -t urls < <(snapshot_urls)
  url=$(first_ready "${urls[@]}") || fail "no member with a quorum responds at ${urls[*]}; start the pods"
  mkdir -p "$directory"
  new=$directory/db-$(date -u +%F_%H-%M)
  etcdctl_at "$url" snapshot save "$new"
  for file in "$directory"/db-????-??-??_??-??; do
    [[ $file == "$new" ]] || earlier+=("$file")
  done
  for ((index = 0; index < ${#earlier[@]} - 10#$limit; index++)); do rm -f "${earlier[index]}"; done
}
