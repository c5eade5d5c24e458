#!/bin/bash
# The entry point of the image. It takes the variables of ZooKeeper's official image, and those of Bitnami's and Confluent's
# (other-images.sh), writes zoo.cfg and myid where there are none, and becomes the command that it is given.
#
#   ZOO_CONF_DIR /conf, ZOO_DATA_DIR /data, ZOO_DATA_LOG_DIR /datalog, ZOO_LOG_DIR /logs
#   ZOO_MY_ID, ZOO_SERVERS ("server.1=zoo1:2888:3888;2181 server.2=..."), ZOO_TICK_TIME, ZOO_INIT_LIMIT, ZOO_SYNC_LIMIT,
#   ZOO_MAX_CLIENT_CNXNS, ZOO_STANDALONE_ENABLED, ZOO_ADMINSERVER_ENABLED, ZOO_AUTOPURGE_PURGEINTERVAL,
#   ZOO_AUTOPURGE_SNAPRETAINCOUNT, ZOO_4LW_COMMANDS_WHITELIST, ZOO_CFG_EXTRA ("key=value key=value")
#   NAME_FILE names a file that holds the value of NAME
#
# With etcd's command, flags or variables it becomes the etcd entry point instead (as-etcd.sh).
set -e
. "$(dirname "$(readlink -f "$0")")/other-images.sh"
. "$(dirname "$(readlink -f "$0")")/as-etcd.sh"

ZOO_CONF_DIR=${ZOO_CONF_DIR:-/conf}
ZOO_DATA_DIR=${ZOO_DATA_DIR:-/data}
ZOO_LOG_DIR=${ZOO_LOG_DIR:-/logs}

fail() { echo "$0: $*" >&2; exit 1; }

# Those that end in _FILE by themselves name no secret.
read_secrets() {
  local name of
  for name in $(compgen -e | grep -E '^((ZOO|ZOOKEEPER)_.*|(SERVER_)?JVMFLAGS)_FILE$' | grep -vE '(STORE|LOG)_FILE$'); do
    of=${name%_FILE}
    [[ -n ${!name} ]] || continue
    [[ -r ${!name} ]] || fail "$name: cannot read ${!name}"
    export "$of=$(<"${!name}")"
    unset "$name"
  done
}

lines=()
setting() {  # key, value: the last one of a key counts
  local i
  for i in "${!lines[@]}"; do
    [[ ${lines[i]%%=*} != "$1" ]] || { lines[i]=$1=$2; return; }
  done
  lines+=("$1=$2")
}

settings_in() {  # words `key=value`
  local word
  for word in "$@"; do
    if [[ $word == *=* ]]; then setting "${word%%=*}" "${word#*=}"; else lines+=("$word"); fi
  done
}

write_configuration() {  # into file $1
  setting dataDir "$ZOO_DATA_DIR"
  [[ -z $ZOO_DATA_LOG_DIR ]] || setting dataLogDir "$ZOO_DATA_LOG_DIR"
  setting tickTime "${ZOO_TICK_TIME:-2000}"
  setting initLimit "${ZOO_INIT_LIMIT:-5}"
  setting syncLimit "${ZOO_SYNC_LIMIT:-2}"
  setting autopurge.snapRetainCount "${ZOO_AUTOPURGE_SNAPRETAINCOUNT:-3}"
  setting autopurge.purgeInterval "${ZOO_AUTOPURGE_PURGEINTERVAL:-0}"
  setting maxClientCnxns "${ZOO_MAX_CLIENT_CNXNS:-60}"
  setting standaloneEnabled "${ZOO_STANDALONE_ENABLED:-true}"
  setting admin.enableServer "${ZOO_ADMINSERVER_ENABLED:-true}"
  setting admin.serverAddress 0.0.0.0  # ZooKeeper's default; Paddock's is this machine alone
  set -f  # blanks separate words, and an asterisk stands for itself
  other_settings
  if [[ $image == official || $image == bitnami && $ZOO_SERVERS == server.* ]]; then
    settings_in ${ZOO_SERVERS:-server.1=localhost:2888:3888;2181}
  fi
  [[ -z $ZOO_4LW_COMMANDS_WHITELIST ]] || setting 4lw.commands.whitelist "$ZOO_4LW_COMMANDS_WHITELIST"
  settings_in $ZOO_CFG_EXTRA
  set +f
  (umask 027 && printf '%s\n' "${lines[@]}" >"$1")  # there may be passwords in it
}

! is_for_etcd "$@" || start_etcd "$@"

# Other images name a script of theirs that starts the server; here each is a link to this one.
case $1 in
  '' | /run.sh | */run.sh) set -- zkServer.sh start-foreground "${@:2}" ;;
esac
read_secrets
choose_image
other_folders
mkdir -p "$ZOO_DATA_DIR" ${ZOO_DATA_LOG_DIR:+"$ZOO_DATA_LOG_DIR"} "$ZOO_LOG_DIR" 2>/dev/null || true

if [[ $1 == zkServer.sh && $(id -u) == 0 ]]; then
  find "$ZOO_DATA_DIR" ${ZOO_DATA_LOG_DIR:+"$ZOO_DATA_LOG_DIR"} "$ZOO_LOG_DIR" ! -user zookeeper -exec chown zookeeper {} +
  HOME=/tmp exec setpriv --reuid zookeeper --regid zookeeper --init-groups "$0" "$@"
fi

[[ -w $ZOO_DATA_DIR ]] || fail "user $(id -u) may not write in $ZOO_DATA_DIR, which belongs to user $(stat -c %u "$ZOO_DATA_DIR")"
if [[ ! -f $ZOO_CONF_DIR/zoo.cfg ]]; then
  if [[ -w $ZOO_CONF_DIR ]]; then
    write_configuration "$ZOO_CONF_DIR/zoo.cfg"
  else  # zkEnv.sh finds it there
    mkdir -p "$ZOO_DATA_DIR/conf"
    write_configuration "$ZOO_DATA_DIR/conf/zoo.cfg"
  fi
fi
[[ -f $ZOO_DATA_DIR/myid ]] || echo "${ZOO_MY_ID:-1}" >"$ZOO_DATA_DIR/myid"
[[ $1 != zkServer.sh ]] || report_java_options

# Probes that are cut off leave their children to the first process of a container.
[[ $$ -ne 1 ]] || ! command -v tini >/dev/null || exec tini -- "$@"
exec "$@"
