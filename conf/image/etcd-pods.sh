# shellcheck shell=bash
# Sourced by docker-entrypoint.sh: how a pod of Bitnami's etcd chart reaches the cluster, and joins it before the server starts.
# shellcheck disable=SC2154  # as-etcd.sh sets data

# Exists once a server has started in this pod. Charts with an upgrade hook keep /tmp for the life of the pod.
pod_marker=/tmp/etcd-started-in-this-pod
mark_pod() { touch "$pod_marker" 2>/dev/null || true; }

root_password() {
  if [[ -n $ETCD_ROOT_PASSWORD_FILE ]]; then cat "$ETCD_ROOT_PASSWORD_FILE"; else printf %s "$ETCD_ROOT_PASSWORD"; fi
}

host_of_url() {
  local address=${1#*://}
  echo "${address%:*}"
}

# All pods have the same scheme and client port. The snapshot job is told neither.
client_url_of_host() {
  local own=${ETCD_ADVERTISE_CLIENT_URLS:-http${ETCD_CERT_FILE:+s}://localhost:2379}
  own=${own%%,*}
  echo "${own%%://*}://$1:${own##*:}"
}

other_client_urls() {
  local entry
  for entry in ${ETCD_INITIAL_CLUSTER//,/ }; do
    [[ ${entry%%=*} == "$ETCD_NAME" ]] || client_url_of_host "$(host_of_url "$entry")"
  done
}

# The server is not verified, because the request has no secret, and certificates seldom name the loopback address.
get_status_page() {
  local identity=()
  [[ ! -f $ETCD_CERT_FILE ]] || identity=(--cert "$ETCD_CERT_FILE" --key "$ETCD_KEY_FILE")
  curl --silent --show-error --fail-with-body --globoff --noproxy '*' --connect-timeout 2 --max-time 10 --insecure "${identity[@]}" "$1"
}

# Prints the first of these client URLs whose member votes in a quorum.
first_ready() {
  local url
  for url in "$@"; do
    if get_status_page "$url/readyz" &>/dev/null; then echo "$url" && return; fi
  done
  return 1
}

# Arguments: a client URL and a command. Unlike flags, variables hide the password, and cannot conflict with the user's ETCDCTL_*.
etcdctl_at() (
  local password extra
  password=$(root_password) || exit
  read -r -a extra <<<"${ETCD_EXTRA_AUTH_FLAGS//[,;]/ }"
  export ETCDCTL_API=3 ETCDCTL_ENDPOINTS=$1
  unset ETCDCTL_WRITE_OUT
  # This includes the login, which is slow under the chart's CPU limit.
  export ETCDCTL_DIAL_TIMEOUT=${ETCDCTL_DIAL_TIMEOUT:-10s}
  [[ -z $password ]] || export ETCDCTL_USER=root ETCDCTL_PASSWORD=$password
  [[ ! -f $ETCD_CERT_FILE ]] || export ETCDCTL_CERT=$ETCD_CERT_FILE ETCDCTL_KEY=$ETCD_KEY_FILE
  [[ ! -f $ETCD_TRUSTED_CA_FILE ]] || export ETCDCTL_CACERT=$ETCD_TRUSTED_CA_FILE
  # The chart does the same for its jobs if it has no CA.
  [[ $1 != https://* || -n $ETCDCTL_CACERT${extra[*]} ]] || export ETCDCTL_INSECURE_SKIP_TLS_VERIFY=true ETCDCTL_INSECURE_TRANSPORT=false
  exec etcdctl "${extra[@]}" "${@:2}"
)

pause_because() {
  [[ $1 == "$last_pause" ]] || warn "$1"
  last_pause=$1
  sleep 1
}

# Fails if it has to be repeated. A member that has only lost its volume is still listed, and keeps its id.
add_own_member() {  # a client URL
  local output
  output=$(etcdctl_at "$1" member add "$ETCD_NAME" --peer-urls="$ETCD_INITIAL_ADVERTISE_PEER_URLS" 2>&1) && return
  case $output in
    *'Peer URLs already exists'*) ;;
    *'authentication failed'* | *'user name is empty'* | *'permission denied'*)
      warn "the cluster rejects the login, so this pod starts only if it is a member. Set ETCD_ROOT_PASSWORD to root's current password"
      ;;
    *)
      pause_because "cannot add this member yet; start or remove the members that are down. ${output##*$'\n'}"
      return 1
      ;;
  esac
}

cluster_id_at() { etcdctl_at "$1" member list --write-out=fields 2>/dev/null | sed -n 's/^"ClusterID" : //p'; }

# A member that was down at its removal has no record of it. The probe is a linearizable read, so the list is current.
has_been_removed() {  # client URLs
  local url members
  [[ ! -e $data/member/etcd-entry/removed ]] || return 0
  url=$(first_ready "$@") && members=$(etcdctl_at "$url" member list 2>/dev/null) || return 1
  [[ -n $members && $members != *", $ETCD_NAME, "* && $members != *"://$(host_of_url "$ETCD_INITIAL_ADVERTISE_PEER_URLS"):"* ]] || return 1
  if [[ -s $data/joined-cluster && $(cluster_id_at "$url") != "$(<"$data/joined-cluster")" ]]; then
    warn "$url belongs to a different cluster, so this member keeps its data. Delete the claims and pods with the unwanted data"
    return 1
  fi
}

# Prints "empty", "stored", or nothing if the member at the client URL $1 does not tell.
state_of_member() {
  get_status_page "$1/version" &>/dev/null || return 0
  # A login would need a quorum.
  local ETCD_ROOT_PASSWORD='' ETCD_ROOT_PASSWORD_FILE='' ETCDCTL_USER='' ETCDCTL_PASSWORD=''
  case $(etcdctl_at "$1" endpoint status --write-out=fields 2>&1) in
    *'"RaftIndex" : 0'*) echo empty ;;
    *'"RaftIndex"'* | *'etcdserver: '*) echo stored ;;
  esac
}

# After `kubectl scale`, the list of the first pod has only itself. Without its volume, it would start a second cluster.
list_running_pods() {
  local name url
  [[ $ETCD_INITIAL_CLUSTER == "$ETCD_NAME=$ETCD_INITIAL_ADVERTISE_PEER_URLS" && $ETCD_INITIAL_CLUSTER == *"://$ETCD_NAME."* ]] || return 0
  for name in "${ETCD_NAME%-*}"-{1..4}; do
    url=${ETCD_INITIAL_ADVERTISE_PEER_URLS/"://$ETCD_NAME."/"://$name."}
    [[ $(state_of_member "$(client_url_of_host "$(host_of_url "$url")")") != stored ]] ||
      export ETCD_INITIAL_CLUSTER+=",$name=$url" ETCD_INITIAL_CLUSTER_STATE=existing
  done
}

# Makes an empty or removed member in `data` a member of the running cluster. Waits for one, unless the cluster is new.
join_cluster() {
  local others url is_removed='' rounds_without_quorum=0
  [[ -d $(etcd_store "$data") || -e $data/member/snap/db ]] || list_running_pods
  mapfile -t others < <(other_client_urls)
  [[ ${#others[@]} -gt 0 ]] || return 0
  # After `kubectl scale`, the list lacks the new pods.
  if [[ ,$ETCD_INITIAL_CLUSTER != *",$ETCD_NAME="* ]]; then
    export ETCD_INITIAL_CLUSTER+=",$ETCD_NAME=$ETCD_INITIAL_ADVERTISE_PEER_URLS" ETCD_INITIAL_CLUSTER_STATE=existing
  fi
  # The first process of a container ignores a signal without a handler.
  trap 'exit 143' TERM
  if [[ -d $(etcd_store "$data") ]]; then
    [[ -d $data/member/paddock ]] && has_been_removed "${others[@]}" || return 0
    # The container restarts between the upgrade hook and the deletion of the pod. If it joined again, that could cost the quorum.
    [[ ! -e $pod_marker ]] || fail "this member has been removed from the cluster; to let it join again, delete the pod $ETCD_NAME"
    is_removed=yes
  elif [[ -e $data/member/snap/db ]]; then
    return 0  # a restored snapshot, or etcd's own data
  fi

  [[ ! -e $data/member.removed ]] || export ETCD_INITIAL_CLUSTER_STATE=existing
  while true; do
    if url=$(first_ready "${others[@]}"); then
      # This comes first, because the old member would look listed once the new one is added.
      [[ -z $is_removed ]] || retire_member
      is_removed=''
      mkdir -p "$(dirname "$data")" && (umask 077 && mkdir -p "$data") && cluster_id_at "$url" >"$data/joined-cluster"
      if add_own_member "$url"; then break; fi
      continue
    fi
    if [[ -z $is_removed ]]; then
      [[ $ETCD_INITIAL_CLUSTER != "$ETCD_NAME="* ]] || return 0
      case $(state_of_member "${others[0]}") in
        # When one pod grows to three, the two new ones are a majority. So only an empty first pod shows that the cluster is new.
        empty) return 0 ;;
        # If this is more than an election, the quorum may need this member.
        stored) ((++rounds_without_quorum < 10)) || break ;;
      esac
    fi
    pause_because "waiting for a cluster to join; start the other pods, above all ${ETCD_INITIAL_CLUSTER%%=*}"
  done
  export ETCD_INITIAL_CLUSTER_STATE=existing
}

retire_member() {
  rm -rf "$data/member.removed"
  mv "$data/member" "$data/member.removed"
  warn "this member has been removed, and joins as a new one. Its earlier data is in $data/member.removed, which you may delete"
}
