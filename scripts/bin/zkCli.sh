#!/usr/bin/env bash
# zkCli.sh [-server HOST:PORT[,...]] [COMMAND...]: Paddock's shell under the name of ZooKeeper's.
# It accepts only the paths that ZooKeeper's accepts. From CLIENT_JVMFLAGS and JVMFLAGS it applies the -D options for
# TLS (zookeeper.client.secure, zookeeper.ssl.*), for SASL (java.security.*, zookeeper.sasl.*) and jute.maxbuffer.

# `sh zkCli.sh` may start another shell, such as dash.
[ -n "${BASH_VERSION-}" ] || exec bash "$0" "$@"

. "$(dirname "$(readlink -f "$0")")/zkEnv.sh"
paddock=$(paddock_program paddock) || exit 1

properties=$(defines_of "$CLIENT_JVMFLAGS $JVMFLAGS" | sed 's/^-D//')

# Bitnami's image turns these variables into the Client section of its JAAS file.
if [[ ${ZOO_ENABLE_AUTH,,} =~ ^(yes|true|1)$ && -n $ZOO_CLIENT_USER ]]; then
  [[ ! -r $ZOO_CLIENT_PASSWORD_FILE ]] || ZOO_CLIENT_PASSWORD=$(<"$ZOO_CLIENT_PASSWORD_FILE")
  properties+=$'\n'"paddock.fallbackSaslUser=$ZOO_CLIENT_USER"
  export PADDOCK_ZKCLI_PASSWORD=$ZOO_CLIENT_PASSWORD
fi

# jute.maxbuffer only raises the limit of --max-data, because the server enforces its own limit.
limit=()
maxbuffer=$(sed -nE 's/^jute\.maxbuffer=([1-9][0-9]{0,9}|0x[0-9a-fA-F]{1,8})$/\1/p' <<<"$properties" | tail -n 1)
((${maxbuffer:-0} <= 64 << 20)) || [[ " $* " == *' --max-data'* ]] || limit=(--max-data "$((maxbuffer))")

PADDOCK_ZKCLI_PROPERTIES=$properties exec "$paddock" --zkcli "${limit[@]}" "$@"
