#!/bin/bash
# The entry point of the image, and every script that starts a server in it. $0 is the name by which it was called: the Dockerfile
# lists them. It decides between ZooKeeper (as-zookeeper.sh), etcd (as-etcd.sh) and any other command.
#
# No script chooses a data directory. They ask paddockd, which has the rule (server/startup/image_directories.h).
set -e
scripts=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
arguments=("$@")
PATH=$PATH:$scripts/../bin

warn() { echo "$0: $*" >&2; }
fail() { warn "$@"; exit 1; }
# Kubernetes sets variables such as ZOOKEEPER_CLIENT_PORT=tcp://... for each Service.
is_number() { [[ $1 =~ ^[0-9]+$ ]]; }
is_yes() { [[ ${1,,} == yes || ${1,,} == true || $1 == 1 ]]; }

# shellcheck source=users.sh
. "$scripts/users.sh"
# shellcheck source=etcd-pods.sh
. "$scripts/etcd-pods.sh"
# shellcheck source=etcd-hooks.sh
. "$scripts/etcd-hooks.sh"
# shellcheck source=as-etcd.sh
. "$scripts/as-etcd.sh"
# shellcheck source=other-images.sh
. "$scripts/other-images.sh"
# shellcheck source=as-zookeeper.sh
. "$scripts/as-zookeeper.sh"

start_default_server() {
  if [[ $0 == */etcd/* ]] || is_configured_as_etcd; then start_default_etcd; fi
  start_zookeeper start-foreground "$@"
}

# Kafka's script takes [-daemon] FILE. In Confluent's image, the variables generate the usual file.
start_as_kafka_does() {
  local command=start-foreground
  if [[ $1 == -daemon ]]; then command=start && shift; fi
  [[ $# -eq 1 ]] || fail "usage: ${0##*/} [-daemon] zookeeper.properties"
  [[ -e $1 || $1 != /etc/kafka/zookeeper.properties ]] || start_zookeeper "$command"
  [[ -f $1 ]] || fail "$1 does not exist"
  start_zookeeper "$command" "$(realpath "$1")"
}

run_command() {
  case $1 in
    '') start_default_server ;;
    etcd | */etcd) start_etcd "${@:2}" ;;
    -*) start_etcd "$@" ;;
    zkServer.sh)
      [[ $* != 'zkServer.sh start-foreground' ]] || start_default_server
      start_zookeeper "${@:2}"
      ;;
    # These need no zoo.cfg, or come back here under their own name.
    etcdctl | */etcdctl | /run.sh | /opt/bitnami/scripts/*/run.sh | /etc/confluent/docker/run | *zookeeper-server-start*) exec "$@" ;;
    /opt/bitnami/scripts/etcd/*) exec "$@" ;;
    */run.sh) [[ -e $1 ]] || start_default_server "${@:2}" ;;
  esac
  [[ $0 != */etcd/* ]] || exec "$@"
  prepare_for_command "$@"
}

case $0 in
  zkServer.sh) start_zookeeper "$@" ;;
  */etcd) start_etcd "$@" ;;
  */etcd/run.sh) start_default_etcd "$@" ;;
  */etcd/healthcheck.sh) etcd_healthcheck ;;
  */etcd/prestop.sh) etcd_prestop ;;
  */etcd/preupgrade.sh) etcd_preupgrade ;;
  */etcd/snapshot.sh) etcd_snapshot ;;
  /run.sh) start_default_server "$@" ;;
  */zookeeper/run.sh) start_zookeeper start-foreground "$@" ;;
  /etc/confluent/docker/run) start_zookeeper start-foreground ;;
  */zookeeper-server-start*) start_as_kafka_does "$@" ;;
  *) run_command "$@" ;;
esac
