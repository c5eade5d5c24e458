# shellcheck shell=bash
# Sourced by docker-entrypoint.sh: the image in the place of a ZooKeeper image. It writes zoo.cfg and myid where there are none.
# other-images.sh adds the variables of Bitnami's and Confluent's images to those of the official one:
#
#   ZOO_CONF_DIR, ZOO_DATA_DIR, ZOO_DATA_LOG_DIR, ZOO_LOG_DIR
#   ZOO_MY_ID, ZOO_SERVERS, ZOO_PORT, ZOO_TICK_TIME, ZOO_INIT_LIMIT, ZOO_SYNC_LIMIT, ZOO_MAX_CLIENT_CNXNS, ZOO_STANDALONE_ENABLED,
#   ZOO_ADMINSERVER_ENABLED, ZOO_AUTOPURGE_PURGEINTERVAL, ZOO_AUTOPURGE_SNAPRETAINCOUNT, ZOO_4LW_COMMANDS_WHITELIST, ZOO_CFG_EXTRA
#   NAME_FILE names a file that holds the value of NAME
#
# One start can pass through here several times: for a shell, for the start script that the shell calls, and again after root is
# dropped. The variables PADDOCK_START_* tell a later pass what an earlier one has done.
# shellcheck disable=SC2154  # docker-entrypoint.sh sets `scripts` and `arguments`, and other-images.sh sets `server*`

ZOO_CONF_DIR=${ZOO_CONF_DIR:-/conf}
ZOO_LOG_DIR=${ZOO_LOG_DIR:-/logs}
ZOOKEEPER_USER=1000
# The checksum of a zoo.cfg that was written for a command other than a start script.
draft_mark=$ZOO_CONF_DIR/.zoo.cfg.draft

# Names that end in _FILE by themselves hold no secret.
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

# --- The user's own configuration

value_in() {  # file, key
  sed -nE $'1s/^\xef\xbb\xbf//; '"s/^[[:space:]]*$2[[:space:]]*[=:[:space:]][[:space:]]*(.*[^[:space:]])[[:space:]]*\$/\\1/p" "$1" 2>/dev/null |
    tail -n 1
}

# A shell may set more variables before it calls a start script, so a draft is written again unless the shell has edited it.
is_draft() { [[ -f $draft_mark && $(<"$draft_mark") == "$(cksum 2>/dev/null <"$ZOO_CONF_DIR/zoo.cfg")" ]]; }

# Sets `own_config` from the arguments of zkServer.sh. It is empty if zoo.cfg is to be generated.
find_own_config() {
  local directory=${ZOOCFGDIR:-$ZOO_CONF_DIR} file
  if [[ $1 == --config ]]; then directory=$2 && shift 2; fi
  file=${2:-${ZOOCFG:-zoo.cfg}}
  [[ $file == */* ]] || file=$directory/$file
  # The last one is where wurstmeister's image has it.
  for own_config in "$file" "$ZOO_CONF_DIR/zoo.cfg" /opt/zookeeper*/conf/zoo.cfg; do
    [[ -f $own_config ]] || continue
    [[ $own_config -ef $ZOO_CONF_DIR/zoo.cfg ]] && is_draft || return 0
  done
  own_config=
}

# --- Directories

# The Dockerfile ends its own values with "/.", so that they differ from the same directory named by the user.
is_named() { [[ $1 != "$2/." && (-z $3 || $1 != "$3") ]]; }  # value, default, what an earlier pass has exported

extra_setting() {  # key: its value in ZOO_CFG_EXTRA or in Bitnami's ZOO_CFG_key
  local words word variable=ZOO_CFG_$1 value=
  ! has_bitnami_variables || value=${!variable}
  read -d '' -ra words <<<"$ZOO_CFG_EXTRA" || true
  for word in "${words[@]}"; do
    [[ $word != "$1="* ]] || value=${word#*=}
  done
  echo "$value"
}

# Sets `named`, and `previous` to what release 0.2.0 would use. Each holds a data and a log directory. "-" is one that is not named.
read_directory_variables() {
  local keys=(dataDir dataLogDir) i value
  named=(- -) previous=(/data /datalog)
  ! is_named "${ZOO_DATA_DIR:-/data/.}" /data "$PADDOCK_START_DATA" || named[0]=$ZOO_DATA_DIR previous[0]=$ZOO_DATA_DIR
  ! is_named "$ZOO_DATA_LOG_DIR" /datalog "$PADDOCK_START_LOG" || named[1]=$ZOO_DATA_LOG_DIR previous[1]=$ZOO_DATA_LOG_DIR
  if has_bitnami_variables; then
    [[ ${previous[0]} != /data ]] || previous[0]=/bitnami/zookeeper/data
    [[ ${previous[1]} != /datalog ]] || previous[1]=
  elif has_confluent_variables; then
    [[ ${previous[0]} != /data ]] || previous[0]=/var/lib/zookeeper/data
    [[ ${previous[1]} != /datalog ]] || previous[1]=/var/lib/zookeeper/log
  fi
  for i in 0 1; do
    value=$(extra_setting "${keys[i]}")
    [[ -z $value ]] || named[i]=$value previous[i]=$value
  done
}

# Sets `working` to the directory in which the server must start, so that a relative dataDir in the user's file leads to the data.
# A working directory that an engine or a shell has chosen stays.
find_working_directory() {
  local relative found
  working=$PWD
  [[ $configured_data == [!/]* && ! -e $configured_data && $own_config == /* && $PWD == /usr/share/paddock ]] || return 0
  relative=$(realpath -ms --relative-to=. "$configured_data")
  found=$(paddockd --image-directories zookeeper "$relative" - "$PWD/$relative" "") || return 1
  found=${found%%$'\n'*}
  working=${found%"$relative"}
  [[ $working != */ ]] || return 0
  warn "dataDir in $own_config is relative, and cannot lead to $found; set it to an absolute path"
  return 1
}

path_for_server() {
  if [[ $1 == [!/]* ]]; then realpath -ms "$working/$1"; elif [[ -n $1 ]]; then realpath -ms "$1"; fi
}

# Sets `data` and `log`, which is empty if the log is with the data. Fails if several directories hold data.
find_directories() {  # "start" or "draft"
  local answer=$PADDOCK_START_FOUND found warning
  read_directory_variables
  configured_data=$(value_in "$own_config" dataDir)
  find_working_directory || return 1
  if [[ -n $configured_data ]]; then
    named=("$(path_for_server "$configured_data")" "$(path_for_server "$(value_in "$own_config" dataLogDir)")")
    # Release 0.2.0 did not read wurstmeister's file.
    [[ $own_config == /opt/zookeeper*/conf/zoo.cfg && -d ${previous[0]}/paddock ]] || previous=("${named[@]}")
  fi
  if [[ $scripts != /usr/share/paddock/image ]]; then  # only the image is searched
    answer=${previous[0]}$'\n'${previous[1]}
  elif [[ -z $answer ]]; then
    answer=$(paddockd --image-directories zookeeper "${named[@]}" "${previous[@]}") || return 1
  fi
  mapfile -t found <<<"$answer"
  data=${found[0]} log=${found[1]}
  for warning in "${found[@]:2}"; do
    # A command may start etcd, or no server at all, and have its own use for a mount.
    [[ $1 == draft && $warning == *' mounted, but '* ]] || warn "warning: $warning"
  done
  [[ -z $configured_data || $data == "${named[0]}" ]] ||
    fail "$own_config now applies, and moves the data directory to ${named[0]}. The data is in $data; name that directory, or move the data"
  mkdir -p "$data" ${log:+"$log"} "$ZOO_LOG_DIR" 2>/dev/null || true
}

export_directories() {
  [[ -n $configured_data || ${named[0]} != - ]] || export PADDOCK_START_DATA=$data
  [[ -n $configured_data || ${named[1]} != - ]] || export PADDOCK_START_LOG=${log:-$data} ZOO_DATA_LOG_DIR=${log:-$data}
  [[ -n $configured_data ]] || export ZOO_DATA_DIR=$data
}

# --- zoo.cfg and myid

lines=()
setting() {  # key, value: the last one of a key counts
  local i
  for i in "${!lines[@]}"; do
    [[ ${lines[i]%%=*} != "$1" ]] || { lines[i]=$1=$2; return; }
  done
  lines+=("$1=$2")
}

value_of() { printf '%s\n' "${lines[@]}" | sed -n "s/^$1=//p"; }  # a pattern for keys

settings_in() {  # words `key=value`
  local words word
  read -d '' -ra words <<<"$*" || true
  for word in "${words[@]}"; do
    if [[ $word == *=* ]]; then setting "${word%%=*}" "${word#*=}"; else lines+=("$word"); fi
  done
}

# Only ZooKeeper 3.5 and later have the client port in the line of the server.
add_client_port() {
  local own
  own=$(value_of "server\\.$(tr -dc 0-9 2>/dev/null <"$data/myid")")
  [[ ${own:-$(value_of 'server\.[0-9]*')} != *\;* && -z $(value_of clientPort) ]] || return 0
  # A server that is configured for TLS alone gets no plaintext port.
  if [[ -z $port && -n $(value_of secureClientPort) ]]; then
    has_bitnami_variables && [[ -z $ZOOKEEPER_SECURE_CLIENT_PORT ]] || return 0
  fi
  setting clientPort "${port:-2181}"
}

write_configuration() {  # into file $1
  local port
  port=$(client_port)
  setting dataDir "$data"
  [[ -z $log ]] || setting dataLogDir "$log"
  setting tickTime "${ZOO_TICK_TIME:-2000}"
  setting initLimit "${ZOO_INIT_LIMIT:-5}"
  setting syncLimit "${ZOO_SYNC_LIMIT:-2}"
  setting autopurge.snapRetainCount "${ZOO_AUTOPURGE_SNAPRETAINCOUNT:-3}"
  setting autopurge.purgeInterval "${ZOO_AUTOPURGE_PURGEINTERVAL:-0}"
  setting maxClientCnxns "${ZOO_MAX_CLIENT_CNXNS:-60}"
  setting standaloneEnabled "${ZOO_STANDALONE_ENABLED:-true}"
  setting admin.enableServer "${ZOO_ADMINSERVER_ENABLED:-true}"
  setting admin.serverAddress 0.0.0.0  # ZooKeeper's default; Paddock's is loopback
  server_settings
  other_settings
  [[ -z $ZOO_4LW_COMMANDS_WHITELIST ]] || setting 4lw.commands.whitelist "$ZOO_4LW_COMMANDS_WHITELIST"
  settings_in "$ZOO_CFG_EXTRA"
  add_client_port
  setting dataDir "$data"
  [[ -z $(value_of dataLogDir) ]] || setting dataLogDir "${log:-$data}"
  rm -f "$1"
  (umask 027 && printf '%s\n' "${lines[@]}" >"$1")  # there may be passwords in it
}

# For `zkServer.sh status` in a health check, which has only the container's variables.
link_configuration() {  # file
  local link=$ZOO_CONF_DIR/zoo.cfg
  if [[ ! -w $ZOO_CONF_DIR ]]; then
    [[ $scripts == /usr/share/paddock/image && ! -f $link ]] || return 0
    link=/data/conf/zoo.cfg
  elif is_draft; then
    rm -f "$link"
  fi
  [[ ! $1 -ef $link && (-L $link || ! -e $link) ]] || return 0
  { mkdir -p "${link%/*}" && ln -sfn "$1" "$link"; } 2>/dev/null || true
}

write_myid() {
  local id=$server_id
  [[ ! -f $data/myid || ($data == "$PADDOCK_START_MYID" && $(<"$data/myid") == 1) ]] || return 0
  if [[ -z $id ]]; then
    # The default must not replace an id that the data records, nor appear in a directory of the user's choice.
    [[ ! -e $data/paddock/ID && (-z $configured_data || $data -ef $ZOO_DATA_DIR || $data == /bitnami/*) ]] || return 0
    if [[ $servers_variable == ZOOKEEPER_SERVERS && -z $own_config ]]; then
      [[ $1 != start ]] || fail "ZOOKEEPER_SERVERS is set, and ZOOKEEPER_SERVER_ID is not"
      return 0
    fi
    id=1
    export PADDOCK_START_MYID=$data
  fi
  rm -f "$data/myid"
  echo "$id" >"$data/myid"
}

write_files() {  # "start" or "draft"
  [[ -w $data ]] || fail "user $EUID may not write in $data, which belongs to user $(stat -c %u "$data" 2>/dev/null || echo 0)"
  read_servers
  [[ $1 != start || $servers_variable == SERVER_COUNT ]] || rm -f "$data/$DEBEZIUM_MARK"
  write_myid "$1"
  if [[ -n $own_config ]]; then
    [[ ${#servers[@]} -le 1 || -n $(value_in "$own_config" '(server\.[0-9]+|dynamicConfigFile)') ]] ||
      warn "warning: $servers_variable is ignored, because $own_config exists. That file lists no servers, so this one runs standalone"
    link_configuration "$own_config"
  elif [[ -w $ZOO_CONF_DIR ]]; then
    write_configuration "$ZOO_CONF_DIR/zoo.cfg"
    rm -f "$draft_mark"
    [[ $1 == start ]] || cksum <"$ZOO_CONF_DIR/zoo.cfg" >"$draft_mark"
  else  # zkEnv.sh finds it there
    mkdir -p "$data/conf"
    write_configuration "$data/conf/zoo.cfg"
    link_configuration "$data/conf/zoo.cfg"
  fi
  export_directories
}

# --- Starts

# Probes that are cut off leave their children to the first process of a container.
become() {
  [[ $$ -ne 1 ]] || ! command -v tini >/dev/null || exec tini -- "$@"
  exec "$@"
}

# Returns if the server stays root. A shell that calls zkServer.sh stays root, as in the official image.
drop_root() {
  local user=$ZOOKEEPER_USER as_user
  # Debezium's user has the same id as Bitnami's.
  if { [[ $data == /bitnami/* || $data == /zookeeper/* ]] || has_bitnami_variables; } && belongs_to_bitnami_user "$data"; then
    user=$BITNAMI_USER
  elif [[ $0 == zkServer.sh ]]; then
    return
  fi
  # The draft is root's. The server must be able to read an edited one.
  ! is_draft || rm -f "$ZOO_CONF_DIR/zoo.cfg" "$draft_mark"
  [[ ! -f $draft_mark ]] || chown "$user" "$ZOO_CONF_DIR/zoo.cfg" 2>/dev/null || true
  hand_over_to "$user" "$own_config" "$data" ${log:+"$log"} || return 0
  hand_over_to "$user" "" "$ZOO_LOG_DIR" || true  # a server in the foreground does not need it
  PADDOCK_START_FOUND=$data$'\n'$log exec "${as_user[@]}" "$BASH" -c ". $scripts/docker-entrypoint.sh" "$0" "${arguments[@]}"
}

start_zookeeper() {  # the arguments of zkServer.sh
  read_secrets
  find_own_config "$@"
  find_directories start || exit
  [[ $working == "$PWD" ]] || cd "$working" || exit
  [[ $EUID -ne 0 ]] || drop_root
  write_files start
  use_java_options
  report_java_options
  [[ $own_config != /opt/zookeeper*/conf/zoo.cfg ]] || export ZOOCFG=$own_config
  PADDOCK_START_READY=yes become zkServer.sh "$@"
}

# Commands rely on zoo.cfg and myid, as in the official image. A shell must open even if no directory can be chosen.
prepare_for_command() {
  read_secrets
  find_own_config
  if find_directories draft; then write_files draft; fi
  use_java_options
  become "$@"
}
