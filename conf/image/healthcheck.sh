#!/bin/bash
# The probe of Bitnami's chart. It succeeds while the server responds, even without a quorum: the chart uses it for
# liveness, and a restart does not help the survivors of an outage.

# The port is asked first, because `status` also fails if zoo.cfg or a key store has become invalid since the start. The server
# would not start again then.
if [[ -n $ZOO_PORT_NUMBER ]]; then
  # shellcheck disable=SC2016  # the inner shell expands $0
  response=$(timeout "${ZOO_HC_TIMEOUT:-5}" bash -c 'exec 3<>"/dev/tcp/localhost/$0" && printf srvr >&3 && cat <&3' "$ZOO_PORT_NUMBER" 2>/dev/null)
  [[ $response != *'Mode: '* && $response != *'not currently serving'* ]] || exit 0
fi

# A server that accepts only TLS gets its own certificate.
if [[ -n $ZOO_TLS_CLIENT_KEYSTORE_FILE ]]; then
  export CLIENT_JVMFLAGS="-Dzookeeper.ssl.keyStore.location=$ZOO_TLS_CLIENT_KEYSTORE_FILE
    -Dzookeeper.ssl.keyStore.password=$ZOO_TLS_CLIENT_KEYSTORE_PASSWORD
    -Dzookeeper.ssl.trustStore.location=$ZOO_TLS_CLIENT_TRUSTSTORE_FILE
    -Dzookeeper.ssl.trustStore.password=$ZOO_TLS_CLIENT_TRUSTSTORE_PASSWORD $CLIENT_JVMFLAGS"
fi

# `status` sends srvr, which needs no entry in the whitelist, unlike ruok.
if ! status=$(timeout "${ZOO_HC_TIMEOUT:-5}" zkServer.sh status 2>&1) && [[ $status != *'not currently serving'* ]]; then
  echo "$status" >&2
  exit 1
fi
