#!/bin/bash
# The readiness probe of conf/kubernetes/paddock.yaml: pod-ready.sh [--ordered]. A pod is ready when its server serves.
# Read-only mode does not count: that server is outside the quorum, so a rolling update must not stop another voter.
#
# Kubernetes replaces a pod only when all above it are ready; with podManagementPolicy OrderedReady it does nothing at all before all
# are. So a server that serves nobody is ready, too, when it waits for what Kubernetes would do next:
#   * The members have become more, and too few of those that serve were started with the new list: they are to be replaced.
#   * --ordered: this server was started with the old list, and cannot follow a new one: it is to be replaced.
#   * --ordered: another member has no name yet, and this one has: its pod is to be made.
set -e
export PADDOCK_PROFILE=${PADDOCK_PROFILE:-none}  # a user's default profile must not affect a probe
. "$(dirname "$(command -v zkServer.sh)")/zkEnv.sh"

if said=$(zkServer.sh status 2>&1) && [[ $said != *'Mode: read-only'* ]]; then
  echo "$said"
  exit
fi
fail() { printf '%s\n' "$said" "$@" >&2; exit 1; }
waits() { echo "server $id waits for $1"; exit; }
numbers() { sed -nE 's/^server\.([0-9]+)=.*/\1/p' <<<"$1" | sort; }
voters() { grep -c '^server\..*:participant' <<<"$1" || true; }

[[ $ZOOCFG == */* ]] && config=$ZOOCFG || config=$ZOOCFGDIR/$ZOOCFG
ours=$(paddockd --check "$config") || fail "$ours"
id=$(sed -nE 's/^server ([0-9]+) of [0-9]+$/\1/p' <<<"$ours")
[[ -n $id ]] || fail  # it stands alone
client_port=$(sed -n 's/^clientPort=//p' <<<"$ours")
others=() nameless=()
while IFS='=' read -r key line; do
  host=${line%%:*} port=${line##*:}
  [[ $port =~ ^[0-9]+$ ]] || port=$client_port
  getent ahosts "$host" >/dev/null || nameless+=("${key#server.}")
  [[ $key == "server.$id" ]] || others+=("$host:$port")
done < <(grep '^server\.' <<<"$ours")

if [[ $1 == --ordered && ${#nameless[@]} -gt 0 && " ${nameless[*]} " != *" $id "* ]]; then
  waits "the pods of servers ${nameless[*]}"
fi
theirs=$(IFS=, && paddock -s "${others[*]}" -t 3 config 2>/dev/null) || fail
if ! grep -q "^server\.$id=" <<<"$theirs" && (($(voters "$theirs") < $(voters "$ours") / 2 + 1)); then
  waits "the servers that do not know it yet to be replaced"
fi
if [[ $1 == --ordered && -n $(comm -13 <(numbers "$ours") <(numbers "$theirs")) ]]; then
  waits "its own end, for it does not know all members"
fi
fail
