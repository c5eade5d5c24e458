#!/usr/bin/env bash
# zkServer-initialize.sh [--configfile=FILE] [--myid=N] [--force]: makes the folders of a new server, its myid, and the file
# `initialize`, with which it may begin a history though not every other server is there. As ZooKeeper's script does.
# --force puts old data aside instead of deleting it.

# `sh zkServer-initialize.sh` may start another shell, such as dash.
[ -n "${BASH_VERSION-}" ] || exec bash "$0" "$@"

. "$(dirname "$(readlink -f "$0")")/zkEnv.sh"

usage() {
  echo "usage: $0 [--configfile=FILE] [--myid=1-255] [--force]"
  exit 1
}
[[ $ZOOCFG == */* ]] || ZOOCFG=$ZOOCFGDIR/$ZOOCFG
myid='' force=''
while [[ $# -gt 0 ]]; do
  case $1 in
    --configfile | --myid) [[ $# -gt 1 ]] || usage; set -- "$1=$2" "${@:3}" ;;
    --configfile=?*) ZOOCFG=${1#*=}; shift ;;
    --myid=?*) myid=${1#*=}; shift ;;
    --force) force=yes; shift ;;
    *) usage ;;
  esac
done
[[ -f $ZOOCFG ]] || { echo "Unable to find config file at $ZOOCFG"; exit 1; }

folder() { tr -d '\r' <"$ZOOCFG" | sed -nE "s/^[[:space:]]*$1[[:space:]]*[=:][[:space:]]*(.*[^[:space:]])[[:space:]]*\$/\1/p" | tail -n 1; }
data=$(folder dataDir) log=$(folder dataLogDir)
[[ -n $data ]] || { echo "Unable to determine dataDir from $ZOOCFG"; exit 1; }
for place in "$data" ${log:+"$log"}; do
  for held in "$place"/{paddock,version-2}; do
    [[ -e $held ]] || continue
    [[ -n $force ]] || { echo "there is data in $held already (--force puts it aside)"; exit 1; }
    mv "$held" "$held.$(date +%Y%m%d%H%M%S)" || exit 1
  done
  mkdir -p "$place" || exit 1
done
if [[ -n $myid ]]; then
  echo "Using myid of $myid"
  echo "$myid" >"$data/myid"
else
  echo "No myid provided, be sure to specify it in $data/myid if using non-standalone"
fi
touch "$data/initialize"
