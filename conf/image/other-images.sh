# shellcheck shell=bash
# Sourced by docker-entrypoint.sh: the settings that the variables of Bitnami's and Confluent's ZooKeeper images stand for. Compose
# files often mix the variables of several images, so one kind never switches another off.
# shellcheck disable=SC2154  # as-zookeeper.sh sets `data`, `log`, `own_config` and `port`

# An empty file in the data directory: the server was new when SERVER_COUNT first applied. A start without SERVER_COUNT removes it.
DEBEZIUM_MARK=.member-by-server-count

has_bitnami_variables() {
  [[ $0 == /entrypoint.sh || $0 == /run.sh || $0 == /opt/bitnami/* ||
    -n $ALLOW_ANONYMOUS_LOGIN$ZOO_ENABLE_AUTH$ZOO_SERVER_ID$ZOO_PORT_NUMBER ]]
}

has_confluent_variables() {
  [[ $0 == /etc/confluent/* || $0 == */zookeeper-server-start* ]] ||
    is_number "$ZOOKEEPER_CLIENT_PORT" || is_number "$ZOOKEEPER_SECURE_CLIENT_PORT"
}

# A level of Log4j or Logback, perhaps with appenders ("WARN, stdout"), as a value of paddock.log.level.
log_level_of() {
  local level=${1%%,*}
  level=${level//[[:space:]\"\']/}
  case ${level,,} in
    all) echo trace ;;
    fatal) echo critical ;;
    '' | trace | debug | info | warn | warning | error | critical | off) echo "${level,,}" ;;
    *) echo "$0: '$1' is not a log level; using INFO" >&2 ;;
  esac
}

# Without a JVM these options have no effect, and a user may be waiting for their metrics.
report_java_options() {
  local words word advice="Paddock serves Prometheus metrics at /metrics of its admin port"
  read -d '' -ra words <<<"$SERVER_JVMFLAGS $JVMFLAGS" || true
  for word in "${words[@]}"; do
    [[ $word != -javaagent:* ]] || echo "$0: ${word%%=*} is ignored, because there is no JVM; $advice" >&2
  done
  [[ -z $KAFKA_JMX_PORT$JMXPORT ]] || echo "$0: the JMX port is ignored, because there is no JVM; $advice" >&2
}

use_java_options() {
  has_confluent_variables || return 0
  # A shell may have passed through the entry point already.
  [[ $JVMFLAGS == *"$KAFKA_OPTS" ]] || JVMFLAGS="$JVMFLAGS $KAFKA_OPTS"
  export JVMFLAGS
}

# Prints the list $1 as words `server.N=...`. The official image has it in that form. The others have "HOST:PORT:PORT[:observer]",
# numbered from 1 or by Bitnami's "::ID", with blanks, commas or semicolons between. Compose passes quotes on.
server_lines() {
  local list=${1//[\"\']/} entries entry number=0
  if [[ $list == *=* ]]; then
    sed -E 's/[;,]+[[:space:]]*(server\.|$)/ \1/g' <<<"$list"
    return
  fi
  read -d '' -ra entries <<<"${list//[;,]/ }" || true
  for entry in "${entries[@]}"; do
    if is_number "$entry"; then  # the client port of the entry before it
      printf ';%s' "$entry"
    elif number=$((number + 1)) && [[ $entry =~ ^(.*)::([0-9]+)$ ]]; then
      printf ' server.%s=%s' "${BASH_REMATCH[2]}" "${BASH_REMATCH[1]}"
    else
      printf ' server.%s=%s' "$number" "$entry"
    fi
  done
}

# Only a member records its id, and only a member of Apache ZooKeeper has an epoch file. The mark covers the time before that record: a
# first start that is interrupted, and a restore. With standaloneEnabled=false, a single server records its id too.
has_standalone_data() {
  [[ ! -e $data/$DEBEZIUM_MARK ]] || return 1
  if [[ -e $data/paddock/FORMAT ]]; then
    [[ ! -e $data/paddock/ID || $ZOO_STANDALONE_ENABLED == false ]]
  else
    [[ ! -e $data/version-2/currentEpoch ]] &&
      { compgen -G "$data/version-2/snapshot.[0-9a-f]*" || compgen -G "${log:-$data}/version-2/log.*"; } >/dev/null
  fi
}

# The names of Debezium's variables are common, so without its volume they apply only together, and never to a server that has run alone.
may_join_without_debeziums_volume() {
  local ignored="warning: SERVER_COUNT is ignored, because the data is not in /zookeeper/data. For an ensemble, set ZOO_SERVERS and ZOO_MY_ID"
  if [[ $ZOO_CFG_EXTRA =~ (^|[[:space:]])(server\.[0-9]+|dynamicConfigFile)= ]] ||
    { has_bitnami_variables && compgen -e | grep -qE '^ZOO_CFG_(server_[0-9]+|dynamicConfigFile)$'; }; then
    warn "warning: SERVER_COUNT is ignored, because a variable ZOO_CFG_* also lists the servers"
  elif ! is_number "${SERVER_ID-}"; then
    warn "$ignored, or add SERVER_ID"
  elif has_standalone_data; then
    warn "$ignored, or empty $data, which holds the data of a standalone server"
  else
    return 0
  fi
  return 1
}

read_debezium_servers() {
  local n host
  is_number "$SERVER_COUNT" && ((SERVER_COUNT > 1)) || return 0
  if [[ $data == /zookeeper/* ]]; then
    server_id=${SERVER_ID:-1}
  elif ! may_join_without_debeziums_volume; then
    return 0
  elif [[ -n $own_config ]]; then  # its list applies; it may be the one that the last start has generated
    server_id=${server_id:-$SERVER_ID}
  else
    server_id=$((10#$SERVER_ID))
    ((server_id >= 1 && server_id <= SERVER_COUNT)) ||
      warn "SERVER_ID is $SERVER_ID, but must be between 1 and SERVER_COUNT, which is $SERVER_COUNT. For a standalone server, remove SERVER_COUNT"
    [[ -e $data/$DEBEZIUM_MARK ]] || : >"$data/$DEBEZIUM_MARK"
    # A standalone server that has been reset leaves the default id.
    [[ -e $data/paddock/ID || $(cat "$data/myid" 2>/dev/null) == "$server_id" ]] || rm -f "$data/myid"
  fi
  servers_variable=SERVER_COUNT
  for ((n = 1; n <= SERVER_COUNT; n++)); do
    if [[ $n == "$server_id" ]]; then host=0.0.0.0; else host=zookeeper-$n; fi
    servers+=("server.$n=$host:2888:3888")
  done
}

# Sets `servers` to the words of the list, `servers_variable` to its variable, and `server_id` to the id that goes with that variable.
read_servers() {
  local confluents unused=ZOOKEEPER_SERVERS
  read -d '' -ra servers < <(server_lines "$ZOO_SERVERS") || true
  read -d '' -ra confluents < <(server_lines "$ZOOKEEPER_SERVERS") || true
  # Other programs use this name for the addresses of the client ports.
  has_confluent_variables || [[ $ZOOKEEPER_SERVERS =~ :[0-9]+:[0-9]+ ]] || confluents=()
  servers_variable=ZOO_SERVERS server_id=${ZOO_SERVER_ID:-${ZOO_MY_ID:-$ZOOKEEPER_SERVER_ID}}
  [[ $ZOO_SERVERS != *=* ]] || server_id=${ZOO_MY_ID:-$server_id}
  [[ -n ${servers[*]}${confluents[*]} ]] || read_debezium_servers
  [[ ${#confluents[@]} -gt 0 ]] || return 0
  if [[ ${#servers[@]} -eq 0 || (${#servers[@]} -eq 1 && ${#confluents[@]} -gt 1) ]] ||
    { [[ ${#confluents[@]} -gt 1 ]] && has_confluent_variables && ! has_bitnami_variables; }; then
    servers=("${confluents[@]}") servers_variable=ZOOKEEPER_SERVERS server_id=${ZOOKEEPER_SERVER_ID:-$server_id} unused=ZOO_SERVERS
  fi
  [[ -z ${!unused} ]] || warn "warning: $unused is ignored, because $servers_variable also lists the servers"
}

# Prints the client port, or nothing if no variable sets it. Bitnami's image ignores the variables of the others.
client_port() {
  local candidates=("$ZOO_PORT_NUMBER") candidate
  [[ $ZOO_SERVERS != *=* ]] || candidates+=("$ZOO_PORT")
  [[ $data == /bitnami/* || -n $ZOO_SERVER_ID$ZOO_ENABLE_AUTH ]] && has_bitnami_variables || candidates+=("$ZOOKEEPER_CLIENT_PORT")
  has_bitnami_variables || is_number "$ZOOKEEPER_SECURE_CLIENT_PORT" || candidates+=("$ZOO_PORT")
  for candidate in "${candidates[@]}"; do
    [[ -z $candidate || $candidate == tcp://* ]] || { echo "$candidate"; return; }
  done
}

server_settings() {
  local line client=";${port:-2181}"
  [[ -n $port ]] || ! is_number "$ZOOKEEPER_SECURE_CLIENT_PORT" || client=  # TLS alone
  if [[ $servers_variable != ZOO_SERVERS || $ZOO_SERVERS == *=* ]]; then
    settings_in "${servers[@]}"
  elif [[ ${#servers[@]} -gt 1 ]]; then  # in Bitnami's form, a single server is standalone
    for line in "${servers[@]}"; do
      if [[ $line == *\;* ]]; then settings_in "$line"; else settings_in "$line$client"; fi
    done
    [[ ${servers[*]} == *\;* || -z $client ]] || setting clientPort "${port:-2181}"
  elif [[ $ZOO_STANDALONE_ENABLED == false ]] || ! { has_bitnami_variables || has_confluent_variables; }; then
    setting server.1 "localhost:2888:3888$client"
  fi
}

# Lines `VARIABLE key [flag]` from the standard input: what is set becomes a setting. A flag is yes or no.
settings_of_variables() {
  local name key flag
  while read -r name key flag; do
    [[ -n ${!name} && ${!name} != tcp://* ]] || continue
    if [[ -z $flag ]]; then
      setting "$key" "${!name//\\/\\\\}"  # zoo.cfg takes a backslash for an escape
    else
      if is_yes "${!name}"; then setting "$key" true; else setting "$key" false; fi
    fi
  done
}

other_settings() {
  if has_confluent_variables || [[ $servers_variable == ZOOKEEPER_SERVERS ]]; then confluent_settings; fi
  if has_bitnami_variables; then bitnami_settings; fi
}

bitnami_settings() {
  local name key
  [[ -n $(value_of 4lw.commands.whitelist) ]] || setting 4lw.commands.whitelist 'srvr, mntr'
  # Health checks expect the admin port on localhost, also if no variable opens it.
  [[ -n $ZOO_ENABLE_ADMIN_SERVER$ZOOKEEPER_ADMIN_SERVER_ADDRESS ]] || setting admin.serverAddress 127.0.0.1
  ZOO_LOG_LEVEL=$(log_level_of "$ZOO_LOG_LEVEL")
  settings_of_variables <<'END'
ZOO_MAX_CNXNS maxCnxns
ZOO_AUTOPURGE_INTERVAL autopurge.purgeInterval
ZOO_AUTOPURGE_RETAIN_COUNT autopurge.snapRetainCount
ZOO_MAX_SESSION_TIMEOUT maxSessionTimeout
ZOO_PRE_ALLOC_SIZE preAllocSize
ZOO_SNAPCOUNT snapCount
ZOO_RECONFIG_ENABLED reconfigEnabled flag
ZOO_LISTEN_ALLIPS_ENABLED quorumListenOnAllIPs flag
ZOO_PEER_TYPE peerType
ZOO_LOG_LEVEL paddock.log.level
ZOO_ENABLE_ADMIN_SERVER admin.enableServer flag
ZOO_ADMIN_SERVER_PORT_NUMBER admin.serverPort
ZOO_ADMIN_SERVER_ADDRESS admin.serverAddress
END
  if is_yes "$ZOO_ENABLE_PROMETHEUS_METRICS"; then
    setting metricsProvider.className org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
    setting metricsProvider.httpPort "${ZOO_PROMETHEUS_METRICS_PORT_NUMBER:-7000}"
  fi
  if is_yes "$ZOO_TLS_CLIENT_ENABLE"; then
    setting secureClientPort "${ZOO_TLS_PORT_NUMBER:-3181}"
    bitnami_stores CLIENT ssl
  fi
  if is_yes "$ZOO_TLS_QUORUM_ENABLE"; then
    setting sslQuorum true
    bitnami_stores QUORUM ssl.quorum
  fi
  bitnami_logins
  for name in $(compgen -e ZOO_CFG_); do
    [[ $name != ZOO_CFG_EXTRA ]] || continue
    key=${name#ZOO_CFG_}
    setting "${key//_/.}" "${!name}"
  done
}

bitnami_stores() {  # CLIENT or QUORUM, what their keys begin with
  local auth=ZOO_TLS_$1_CLIENT_AUTH
  [[ $1 == QUORUM ]] || auth=ZOO_TLS_CLIENT_AUTH
  setting "$2.clientAuth" "${!auth:-need}"
  settings_of_variables <<END
ZOO_TLS_$1_KEYSTORE_FILE $2.keyStore.location
ZOO_TLS_$1_KEYSTORE_PASSWORD $2.keyStore.password
ZOO_TLS_$1_KEYSTORE_TYPE $2.keyStore.type
ZOO_TLS_$1_TRUSTSTORE_FILE $2.trustStore.location
ZOO_TLS_$1_TRUSTSTORE_PASSWORD $2.trustStore.password
ZOO_TLS_$1_TRUSTSTORE_TYPE $2.trustStore.type
END
}

login_module() {  # options
  printf '  org.apache.zookeeper.server.auth.DigestLoginModule required'
  printf ' %s' "$@"
  printf ';\n'
}

quoted() { local text=${1//\\/\\\\}; printf '"%s"' "${text//\"/\\\"}"; }

user_options() {  # users, passwords: lists
  local users passwords i
  read -ra users <<<"${1//[;,]/ }"
  read -ra passwords <<<"${2//[;,]/ }"
  [[ ${#users[@]} -eq ${#passwords[@]} ]] || fail "there are ${#users[@]} users (${users[*]}) and ${#passwords[@]} passwords"
  for i in "${!users[@]}"; do printf 'user_%s=%s\n' "${users[i]}" "$(quoted "${passwords[i]}")"; done
}

bitnami_logins() {
  local file=$data/jaas.conf listed options text=
  if is_yes "$ZOO_ENABLE_AUTH"; then
    setting authProvider.1 org.apache.zookeeper.server.auth.SASLAuthenticationProvider
    setting requireClientAuthScheme sasl
    listed=$(user_options "$ZOO_SERVER_USERS" "$ZOO_SERVER_PASSWORDS")
    mapfile -t options <<<"$listed"
    text+="Server {"$'\n'$(login_module "${options[@]}")$'\n'"};"$'\n'
  fi
  if is_yes "$ZOO_ENABLE_QUORUM_AUTH"; then
    setting quorum.auth.enableSasl true
    setting quorum.auth.learnerRequireSasl true
    setting quorum.auth.serverRequireSasl true
    listed=$(user_options "$ZOO_QUORUM_SERVER_USERS" "$ZOO_QUORUM_SERVER_PASSWORDS")
    mapfile -t options <<<"$listed"
    text+="QuorumServer {"$'\n'$(login_module "${options[@]}")$'\n'"};"$'\n'
    text+="QuorumLearner {"$'\n'$(login_module "username=$(quoted "$ZOO_QUORUM_LEARNER_USER")" \
      "password=$(quoted "$ZOO_QUORUM_LEARNER_PASSWORD")")$'\n'"};"$'\n'
  fi
  [[ -n $text ]] || return 0
  rm -f "$file"
  (umask 077 && printf '%s' "$text" >"$file")
  setting java.security.auth.login.config "$file"
}

# Groups or weights with semicolons between, numbered from 1.
confluent_list() {  # what each line begins with, the list
  local entries i
  IFS=';' read -ra entries <<<"$2"
  for i in "${!entries[@]}"; do setting "$1.$((i + 1))" "${entries[i]}"; done
}

confluent_settings() {
  if [[ $servers_variable == ZOOKEEPER_SERVERS ]]; then
    ZOOKEEPER_INIT_LIMIT=${ZOOKEEPER_INIT_LIMIT:-10}
    ZOOKEEPER_SYNC_LIMIT=${ZOOKEEPER_SYNC_LIMIT:-5}
  fi
  confluent_list group "$ZOOKEEPER_GROUPS"
  confluent_list weight "$ZOOKEEPER_WEIGHTS"
  ZOOKEEPER_LOG4J_ROOT_LOGLEVEL=$(log_level_of "$ZOOKEEPER_LOG4J_ROOT_LOGLEVEL")
  settings_of_variables <<'END'
ZOOKEEPER_CLIENT_PORT_ADDRESS clientPortAddress
ZOOKEEPER_SECURE_CLIENT_PORT secureClientPort
ZOOKEEPER_CLIENT_PORT_UNIFICATION client.portUnification
ZOOKEEPER_TICK_TIME tickTime
ZOOKEEPER_INIT_LIMIT initLimit
ZOOKEEPER_SYNC_LIMIT syncLimit
ZOOKEEPER_CNX_TIMEOUT cnxTimeout
ZOOKEEPER_ELECTION_ALG electionAlg
ZOOKEEPER_LEADER_SERVES leaderServes
ZOOKEEPER_SYNC_ENABLED syncEnabled
ZOOKEEPER_QUORUM_LISTEN_ON_ALL_IPS quorumListenOnAllIPs
ZOOKEEPER_MAX_CLIENT_CNXNS maxClientCnxns
ZOOKEEPER_MIN_SESSION_TIMEOUT minSessionTimeout
ZOOKEEPER_MAX_SESSION_TIMEOUT maxSessionTimeout
ZOOKEEPER_GLOBAL_OUTSTANDING_LIMIT globalOutstandingLimit
ZOOKEEPER_JUTE_MAX_BUFFER jute.maxbuffer
ZOOKEEPER_PRE_ALLOC_SIZE preAllocSize
ZOOKEEPER_SNAP_COUNT snapCount
ZOOKEEPER_FORCE_SYNC forceSync
ZOOKEEPER_FSYNC_WARNING_THRESHOLDMS fsync.warningthresholdms
ZOOKEEPER_AUTOPURGE_SNAP_RETAIN_COUNT autopurge.snapRetainCount
ZOOKEEPER_AUTOPURGE_PURGE_INTERVAL autopurge.purgeInterval
ZOOKEEPER_SKIP_ACL skipACL
ZOOKEEPER_4LW_COMMANDS_WHITELIST 4lw.commands.whitelist
ZOOKEEPER_SERVER_CNXN_FACTORY serverCnxnFactory
ZOOKEEPER_AUTH_PROVIDER_X509 authProvider.x509
ZOOKEEPER_AUTH_PROVIDER_SASL authProvider.sasl
ZOOKEEPER_X509_AUTHENTICATION_PROVIDER_SUPER_USER X509AuthenticationProvider.superUser
ZOOKEEPER_ADMIN_ENABLE_SERVER admin.enableServer
ZOOKEEPER_ADMIN_SERVER_ADDRESS admin.serverAddress
ZOOKEEPER_ADMIN_SERVER_PORT admin.serverPort
ZOOKEEPER_ADMIN_IDLE_TIMEOUT admin.idleTimeout
ZOOKEEPER_ADMIN_COMMAND_URL admin.commandURL
ZOOKEEPER_LOG4J_ROOT_LOGLEVEL paddock.log.level
ZOOKEEPER_SSL_AUTH_PROVIDER ssl.authProvider
ZOOKEEPER_SSL_QUORUM sslQuorum
END
  confluent_stores ZOOKEEPER_SSL ssl
  confluent_stores ZOOKEEPER_SSL_QUORUM ssl.quorum
}

confluent_stores() {  # what the variables and the keys begin with
  settings_of_variables <<END
$1_CLIENT_AUTH $2.clientAuth
$1_KEYSTORE_LOCATION $2.keyStore.location
$1_KEYSTORE_PASSWORD $2.keyStore.password
$1_KEYSTORE_TYPE $2.keyStore.type
$1_TRUSTSTORE_LOCATION $2.trustStore.location
$1_TRUSTSTORE_PASSWORD $2.trustStore.password
$1_TRUSTSTORE_TYPE $2.trustStore.type
$1_ENABLED_PROTOCOLS $2.enabledProtocols
$1_CIPHER_SUITES $2.ciphersuites
$1_CONTEXT_SUPPLIER_CLASS $2.context.supplier.class
$1_HOSTNAME_VERIFICATION $2.hostnameVerification
$1_CRL $2.crl
$1_OCPS $2.ocsp
$1_HANDSHAKE_DETECTION_TIMEOUT_MILLIS $2.handshakeDetectionTimeoutMillis
END
}
