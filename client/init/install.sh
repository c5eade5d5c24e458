#!/bin/sh
# Installs this directory, which `paddock init` wrote, on a host that has the packages paddockd and paddock.
#
#   sh install.sh [--no-start | --restart | --verify | --remove] [[USER@]HOST]
#
# With HOST, it runs there through ssh, and with sudo unless USER is root. Otherwise it runs on this machine.
# The first run copies the files to /etc/paddock, and keeps those that were there as NAME.~N~. A server without data is
# started, unless --no-start is given. Later runs install the certificate, the revocations, the administrators and the
# readers. Isolation, a new super password and a round of `paddock init --new-ca` are installed only while the server is stopped.
# --restart drains and stops the server, installs everything, starts it, and waits until it serves.
# --verify only checks that the host is ready for this round. A host gets a round only if all others have passed that.
# --remove stops the server and deletes its secrets, but not its data.
set -eu
etc=/etc/paddock
secrets='server.pem session-secret super-password admin.profile'
state=$etc/init-state # which ensemble, round and password this host has; release 0.5.0 wrote none
revoked='revoked-certificates'

say() { echo "$(uname -n): $*"; }
fail() { say "$@" >&2; exit 1; }
as_service() { (cd / && runuser -u paddock -- "$@"); }
as_super() { as_service paddock --profile $etc/admin.profile "$@"; }
is_running() { systemctl --quiet is-active paddockd; }
# The shell of release 0.5.0 has no wait-ready.
wait_until_serving() {
  if paddock help wait-ready >/dev/null 2>&1; then as_super wait-ready; else as_super -t 600 ls /; fi
}

setting() { # KEY FILE
  sed -n "s/[[:space:]]*\$//; s/^[[:space:]]*$1[[:space:]]*[=:][[:space:]]*//p" "$2" | tail -n 1
}
wanted() { setting "$1" install.conf; }
recorded() { [ ! -e $state ] || setting "$1" $state; }

# The directories belong to the service, so root does not write to them. A running server never sees half a file.
store() { # MODE PATH [OPTION OF mv] <CONTENTS
  # shellcheck disable=SC2016  # the inner shell expands them
  as_service sh -ec 'umask 077; cat >"$2.new"; chmod "$1" "$2.new"; sync "$2.new"; mv -f $3 "$2.new" "$2"' sh "$1" "$2" "${3-}"
}
put() { store "$1" "$3/$2" "${4-}" <"$2"; }                 # MODE FILE DIRECTORY [OPTION OF mv]
put_text() { printf '%s\n' "$3" | store "$1" "$etc/$2"; }   # MODE FILE TEXT
text_of() { [ ! -e "$etc/$1" ] || as_service cat "$etc/$1"; } # FILE

# Prints the member that a name stands for, unless that is the host of this directory.
other_member() { # NAME
  name=$(echo "$1" | tr '[:upper:]' '[:lower:]')
  for member in "$host" $(wanted members); do
    case $name. in "$member".*) ;; *) case $member in "$name".*) ;; *) continue ;; esac ;; esac
    [ "$member" = "$host" ] || echo "$member"
    return
  done
}

# Keeps all other lines of the host's zoo.cfg. An empty value removes the key.
configure() { # KEY VALUE
  before=$(text_of zoo.cfg)
  after=$(printf '%s\n' "$before" | LC_ALL=C awk -v key="$1" -v value="$2" '
    { name = $0; sub(/^[ \t]*(zookeeper\.)?/, "", name); sub(/[ \t\r=:].*/, "", name) }
    name != key { print; next }
    value != "" && !written++ { print key "=" value }
    END { if (value != "" && !written) print key "=" value }')
  [ "$after" = "$before" ] || put_text "$(stat -Lc %a $etc/zoo.cfg)" zoo.cfg "$after"
}

# The host keeps its entries, so an outdated copy of this directory admits no revoked key again.
install_access() {
  if [ -e $revoked ]; then
    list=$(text_of $revoked) || fail "let the user paddock read $etc/$revoked, and run this again"
    list=$(printf '%s\n' "$list" "$(cat $revoked)" | tr -d '\r\376\377' | LC_ALL=C awk '
      { sub(/^\357\273\277/, "") }
      NF && $1 !~ /^#/ && !($1 ~ /^[0-9]+$/ && $1 + 0 <= 253402300799 && $2 ~ /=/) {
        print "warning: this line of the revocation list is invalid, and becomes a comment: " $0 | "cat >&2"
        $0 = "# " $0
      }
      NF && !seen[$0]++')
    put_text 644 $revoked "$list"
  fi
  for name in $(wanted former-admins); do configure "X509AuthenticationProvider.superUser.$name" ''; done
  for name in $(wanted admins); do configure "X509AuthenticationProvider.superUser.$name" "CN=$name"; done
  for name in $(wanted former-readers); do configure "paddock.reader.$name" ''; done
  for name in $(wanted readers); do configure "paddock.reader.$name" "CN=$name"; done
}

# A host on which somebody has set paddock.isolation keeps that value.
host_isolation() { text_of zoo.cfg | setting '\(zookeeper\.\)\?paddock\.isolation' - | tr '[:upper:]' '[:lower:]'; }
lacks_isolation() { [ "$(wanted isolation)" = true ] && [ -z "$(host_isolation)" ]; }
install_isolation() { ! lacks_isolation || configure paddock.isolation true; }

check_config() {
  report=$(as_service paddockd --check $etc/zoo.cfg) || fail "$report
Correct $etc/zoo.cfg on this host, and run this again"
}

# Release 0.5.0 ignores the revocations and the further administrators without a message.
confirm_access() {
  [ -e $revoked ] || [ -n "$(wanted admins)" ] || return 0
  check_config
  checksum=$(echo "$report" | sed -n 's/^revoked certificates: .* checksum //p')
  upgrade="Upgrade its packages, restart it, and run this again"
  [ ! -e $revoked ] || [ -n "$checksum" ] || fail "this release of paddockd admits revoked certificates. $upgrade"
  is_running || return 0
  deadline=$(($(date +%s) + 30))
  until status=$(as_super word 'srvr more' 2>&1) && echo "$status" | grep -q "^Revoked certificates: $checksum"; do
    [ "$(date +%s)" -lt $deadline ] || fail "$status
The server does not confirm its revocations and administrators. Read its log. If it runs an earlier release: $upgrade"
    sleep 0.2
  done
}

# Release 0.6.0 ignores isolation, and lets a reader write.
confirm_isolation() {
  [ "$(host_isolation)" = true ] || [ -n "$(wanted readers)" ] || return 0
  check_config
  checksum=$(echo "$report" | sed -n 's/^isolation: .* checksum //p')
  upgrade="Upgrade its packages, restart it, and run this again"
  [ -n "$checksum" ] || fail "this release of paddockd has neither isolation nor readers. $upgrade"
  is_running && [ -n "$(wanted readers)" ] || return 0
  deadline=$(($(date +%s) + 30))
  until status=$(as_super word 'srvr more' 2>&1) && echo "$status" | grep -q "^Isolation: .*$checksum"; do
    [ "$(date +%s)" -lt $deadline ] || fail "$status
The server does not confirm its readers. Read its log. If it runs an earlier release: $upgrade"
    sleep 0.2
  done
}

find_digest() {
  algorithm=$(setting '\(zookeeper\.\)\?DigestAuthenticationProvider.digestAlg' "$config" | tr -dc '[:alnum:]' | tr '[:lower:]' '[:upper:]')
  case $algorithm in '' | SHA) algorithm=SHA1 ;; esac
  digest=$(wanted "digest-$algorithm")
  [ -n "$digest" ] || fail "paddock init has no digest for $algorithm. Set digestAlg in $config to SHA-256, and run this again"
}

install_password() {
  configure DigestAuthenticationProvider.superDigest "$digest"
  put 600 super-password $etc
  host_password=$password
}

# CAs and session secrets that somebody has added on the host stay, so that their clients keep working.
install_round() {
  from_init=$(text_of init-cas.pem)
  # Release 0.5.0 kept no such copy. After round 2, this directory no longer has the CAs that it installed.
  [ -n "$from_init" ] || [ "$rounds" -lt 3 ] || from_init=$(text_of both-cas.pem)
  for file in both-cas.pem servers-ca.pem; do
    present=$(text_of $file)
    list=$(printf '%s\n' "$(cat $file)" skip "$from_init" keep "$present" | tr -d '\r' | awk '
      $0 == "skip" || $0 == "keep" { mode = $0 }
      sub(/^.*-----BEGIN/, "-----BEGIN") { block = "" }
      { block = block $0 "\n" }
      /-----END/ && !seen[block]++ && mode != "skip" { printf "%s", block }')
    put_text 644 $file "$list"
  done
  store 644 $etc/init-cas.pem <both-cas.pem
  present=$(text_of session-secret)
  case $((rounds % 3)) in
    1) list=$(echo "$present" && cat session-secret) ;;
    2) list=$(cat session-secret && echo && echo "$present") ;;
    0) list=$(cat session-secret) ;;
  esac
  put_text 600 session-secret "$(echo "$list" | tr -d '\r' | awk 'NF && !seen[$0]++')"
  host_rounds=$rounds host_ca=$ca
}

save_state() {
  printf '%s\n' "ensemble=$(wanted ensemble)" "ca-rounds=$host_rounds" "ca=$host_ca" "password-time=$host_password" | store 644 $state
}

has_round() { [ "$host_rounds $rounds" = "0 0" ] || [ "$host_rounds $host_ca" = "$rounds $ca" ]; }

# Prints why the host cannot take the round of this directory now.
round_obstacle() {
  if has_round; then
    return
  elif [ "$host_rounds" -gt "$rounds" ]; then
    echo "this host has a later round of --new-ca than this directory. Use the current copy of the directory, or its next round"
  elif [ "$host_rounds" -lt $((rounds - 1)) ]; then
    # A stopped server has no sessions to lose, so it may skip rounds.
    if [ "$option" = --verify ] || is_running || [ -n "$unverified" ]; then
      echo "this host lacks round $(((rounds - 2) % 3 + 1)). Run the commands of: paddock init DIR --new-ca --round $(((rounds - 2) % 3 + 1))"
    fi
  elif [ "$host_ca" != "$(wanted previous-ca)" ] && { [ "$round" != 1 ] || [ "$host_rounds" != "$rounds" ]; }; then
    echo "this host has its CAs from another copy of this directory. Go on with that copy"
  elif [ "$option" != --verify ] && [ -n "$unverified" ]; then
    echo "round $round must wait for $unverified. Run install.sh --verify for each of them, or remove a dead server"
  fi
}

# The id of an added server comes from the inventory, which may be an outdated copy.
check_id_is_free() {
  peers=$(wanted peers)
  [ -n "$peers" ] && [ "$option" != --no-start ] || return 0
  key="server.$(cat myid)"
  line=$(paddock --profile none -s "$peers" -t 5 --ca servers-ca.pem --cert server.pem config 2>/dev/null | setting "$key" -)
  own=$(setting "$key" zoo.cfg | sed 's/:[0-9]*:[0-9]*\(:[a-z]*\)\?\(;.*\)\?$//')
  case $line in '' | "$own":* | "$host":*) return ;; esac
  fail "the ensemble has $key=$line, so this directory is an outdated copy that gives $host the same id.
Add $host from the current copy. If that line does mean this host, use --no-start"
}

option='' named='' unverified=''
case ${1-} in --no-start | --restart | --verify | --remove) option=$1 && shift ;; esac
# What the script has found out on the operator's machine.
case ${1-} in --found) named=$2 unverified=$3 && shift 3 ;; esac
case $#:${1-} in 0: | 1:[!-]*) ;; *) fail "usage: sh $0 [--no-start | --restart | --verify | --remove] [[USER@]HOST]" ;; esac
CDPATH='' cd -- "$(dirname -- "$0")"
[ -e install.conf ] || fail "install.conf is missing. Copy the whole directory, or run paddock init again"
host=$(wanted host) rounds=$(wanted ca-rounds) ca=$(wanted ca) password=$(wanted password-time)
round=$(((rounds + 2) % 3 + 1))

if [ $# = 1 ]; then
  for member in $(wanted members); do
    [ "$member" = "$host" ] || [ ! -d "../$member" ] || grep -qsFx "$rounds $ca" "../$member/verified" || unverified="$unverified $member"
  done
  [ "$option" != --verify ] || rm -f verified
  # shellcheck disable=SC2029  # only the script's arguments are expanded here
  tar -chf - . | ssh "$1" 'set -e; copy=$(mktemp -d); trap "rm -rf $copy" EXIT; mkdir "$copy/files"; tar -xmof - -C "$copy/files"
    $([ "$(id -u)" = 0 ] || echo sudo -n) sh "$copy/files/install.sh"' "$option --found '$(other_member "${1#*@}")' '${unverified# }'"
  [ "$option" != --verify ] || echo "$rounds $ca" >verified
  exit
fi

[ "$(id -u)" = 0 ] || fail "run this script as root, or name a host, as in: sh $0 root@HOST"
{ id paddock && command -v paddockd; } >/dev/null 2>&1 ||
  fail "install the packages first: apt install ./paddockd_*.deb ./paddock_*.deb"

# servers-ca.pem marks a complete installation.
installed=false config=zoo.cfg host_rounds=0 host_password=0
if [ -e $etc/servers-ca.pem ]; then
  first_ca=$(sed '/-----END/,$d' $etc/servers-ca.pem | tr -d ' \t\r\n' | tail -c 40)
  ensemble=$(recorded ensemble) host_ca=$(recorded ca)
  [ "${ensemble:-$first_ca}" = "$(wanted ensemble)" ] || cmp -s servers-ca.pem $etc/servers-ca.pem ||
    fail "this host belongs to another ensemble. To reuse it, stop paddockd and move $etc away"
  installed=true config=$etc/zoo.cfg host_ca=${host_ca:-$first_ca}
  [ ! -e $state ] || host_rounds=$(recorded ca-rounds) host_password=$(recorded password-time)
  case $host_rounds:$host_password in :* | *: | *[!0-9:]*) fail "$state is damaged. Copy it from another server, and run this again" ;; esac
fi
data=$(setting dataDir $config)
log=$(setting dataLogDir $config)
case $data in /*) ;; *) fail "set dataDir in $config to an absolute path, and save the file as UTF-8" ;; esac
if $installed && [ -e "$data/myid" ] && ! cmp -s myid "$data/myid"; then
  fail "this host is server $(cat "$data/myid"), but these are the files of server $(cat myid) ($host). Use the directory with this host's name.
If this host was installed from the wrong directory, first run that directory's install.sh --remove for this host"
fi

case $option in
  --remove)
    $installed || fail "this ensemble is not installed here"
    ! systemctl --quiet is-enabled paddock-backup.timer || say "this host took the nightly backups; enable paddock-backup.timer on another"
    systemctl disable --now paddockd paddock-backup.timer
    for file in $secrets servers-ca.pem $revoked init-cas.pem init-state; do rm -f "$etc/$file"; done
    say "stopped server $(cat myid); its data remains in $data"
    exit
    ;;
  --verify)
    $installed || fail "this ensemble is not installed here. Run install.sh without --verify, or remove this server"
    obstacle=$(round_obstacle)
    [ -z "$obstacle" ] || fail "$obstacle"
    say "ready"
    exit
    ;;
esac

has_password=true
[ "$password" -le "$host_password" ] || { has_password=false && find_digest; }

if ! $installed; then
  [ -z "$named" ] || [ "$option" = --no-start ] ||
    fail "these are the files of $host, but you have named $named. Use the directory $named, or the host $host.
If that name does lead to $host, run this with --no-start first"
  named=${named:-$(other_member "$(uname -n)")}
  [ -z "$named" ] || say "warning: these are the files of $host, but this machine has the name of $named. To undo this, use --remove" >&2
  old=$(for directory in "$data" "${log:-$data}"; do ls -d "$directory/paddock" "$directory/version-2" 2>/dev/null || :; done | sort -u)
  [ -z "$old" ] || fail "this host has the data of an earlier server. Stop that server, move these away, and run this again:
$old"
  ! is_running || fail "paddockd is running with another configuration. Stop it, and run this again"
  check_id_is_free
  # The server rewrites zoo.cfg when the members change.
  install -d -o paddock -g paddock -m 755 $etc
  install -d -o paddock -g paddock -m 750 "$data" "${log:-$data}"
  for file in $secrets; do
    # A repeated run must leave no copy of a secret, which --remove would miss.
    if cmp -s "$file" "$etc/$file"; then put 600 "$file" $etc; else put 600 "$file" $etc --backup=numbered; fi
  done
  put 644 myid "$data" --backup=numbered
  for file in zoo.cfg backup.env both-cas.pem; do put 644 $file $etc --backup=numbered; done
  store 644 $etc/init-cas.pem <both-cas.pem
  # An edited zoo.cfg lacks later administrators, readers and passwords.
  install_access
  install_isolation
  $has_password || install_password
  host_rounds=$rounds host_ca=$ca
  save_state
  put 644 servers-ca.pem $etc --backup=numbered
else
  install_access
  [ "$(wanted isolation):$(host_isolation)" != true:false ] || say "warning: isolation stays off, because $etc/zoo.cfg has paddock.isolation=false" >&2
  obstacle=$(round_obstacle)
  if is_running; then
    ! has_round || put 600 server.pem $etc
    systemctl reload paddockd
    confirm_access
  fi
  if [ -n "$obstacle" ]; then
    if [ "$option" = --restart ] || [ "$host_rounds" -ge "$rounds" ]; then fail "$obstacle"; fi
    say "warning: the certificate is not installed, because $obstacle" >&2
  fi
  if is_running && [ "$option" != --restart ]; then
    confirm_isolation
    [ ! -e $revoked ] || say "installed the revocations"
    [ -z "$(wanted admins)" ] || say "installed the administrators"
    [ -z "$(wanted readers)" ] || say "installed the readers"
    ! has_round || say "installed the certificate"
    has_round || [ -n "$obstacle" ] || say "the certificate and round $round of --new-ca need install.sh --restart"
    $has_password || say "the new super password needs install.sh --restart"
    ! lacks_isolation || say "isolation needs install.sh --restart"
    exit 0
  fi
  for directory in "$data" "${log:-$data}"; do
    as_service test -w "$directory" || fail "the user paddock cannot write to $directory. Run: install -d -o paddock -g paddock $directory"
  done
  install_isolation
  if is_running; then
    check_config
    confirm_isolation
    [ "$(wanted voters)" -lt 3 ] || as_super -t 60 drain "$(setting server $etc/admin.profile)" >/dev/null ||
      fail "the server was not restarted. Run this again when all servers are healthy.
If an outage is acceptable, stop paddockd, run install.sh without --restart, and start paddockd"
    systemctl stop paddockd
  fi
  $has_password || install_password
  if [ -z "$obstacle" ]; then
    has_round || install_round
    put 600 server.pem $etc
  fi
  save_state
  put 644 myid "$data"
fi

check_config
confirm_access
confirm_isolation
if $installed && [ "$option" = --restart ]; then
  systemctl start paddockd
  wait_until_serving >/dev/null || fail "the server does not serve again. Read its log, and repair it before you restart another"
  say "restarted server $(cat myid)"
elif [ "$option" = --no-start ] || [ -e "$data/paddock" ]; then
  say "installed server $(cat myid); to start it: systemctl enable --now paddockd"
else
  systemctl --quiet enable --now paddockd
  say "started server $(cat myid)"
fi
