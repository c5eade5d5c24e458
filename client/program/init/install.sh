#!/bin/sh
# Installs this directory, which `paddock init` wrote, on a host that has the packages paddockd and paddock.
#
#   sh install.sh [--no-start | --restart [--if-needed] | --verify | --remove] [--keep-going] [[USER@]HOST]
#
# With HOST, it runs there through ssh, and with sudo unless USER is root. Otherwise it runs on this machine.
# The first run copies the files to /etc/paddock, and keeps those that were there as NAME.~N~. A server without data is
# started, unless --no-start is given. Later runs install the certificate, the revocations, the administrators and the
# readers. Isolation, a new super password and a round of `paddock init --new-ca` are installed only while the server is stopped.
# A working certificate is replaced only by a valid one that is newer or of a later round.
# The exit code is 1 if the host keeps an older certificate or round, or if an invalid line of the revocation list has become
# a comment. Everything else is installed first.
# --keep-going only warns of an older certificate or round, so that a script takes a revocation to the other hosts too.
# A restart still fails if its round cannot be installed.
# --restart drains and stops the server, installs everything, starts it, and waits until it serves.
# With --if-needed, a running server restarts only for isolation, a password or a round that it lacks.
# --verify only checks that the host is ready for this round. A host gets a round only if all others have passed that.
# --remove stops the server and deletes its secrets, but not its data.
# Every run can be repeated. The last line of a successful one is "HOST: changed" or "HOST: unchanged".
set -eu
etc=/etc/paddock
secrets='server.pem session-secret super-password admin.profile'
state=$etc/init-state # which ensemble, round and password this host has; release 0.5.0 wrote none
revoked='revoked-certificates'
users='init-users' # for each administrator and reader, the revocation that came with its last removal or admission
shared='init-names' # the shared names in the host's certificate

say() { echo "$(uname -n): $*"; }
warn() { say "warning: $*" >&2; }
fail() { say "$@" >&2; exit 1; }
as_service() { (cd / && runuser -u paddock -- "$@"); }
as_super() { as_service paddock --profile $etc/admin.profile "$@"; }
is_loading() { [ "$(systemctl show --property=SubState --value paddockd 2>/dev/null)" = start ]; }
# A server that is loading its data has read its configuration, although its unit is not yet active.
is_running() { is_loading || systemctl --quiet is-active paddockd; }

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
holds() { as_service cmp -s - "$2" && [ "$(stat -Lc %a "$2")" = "$1" ]; } # MODE PATH <CONTENTS

# `changes` lists the files, keys and services that this run has changed, so these functions must not run in a pipeline.
note_change() { changes="$changes $1"; }
has_changed() { case $changes in *" $1"*) ;; *) return 1 ;; esac; } # BEGINNING OF A NAME
put() { # MODE FILE PATH [OPTION OF mv]
  holds "$1" "$3" <"$2" && return
  store "$1" "$3" "${4-}" <"$2"
  note_change "${3##*/}"
}
put_text() { # MODE FILE TEXT
  printf '%s\n' "$3" | holds "$1" "$etc/$2" && return
  printf '%s\n' "$3" | store "$1" "$etc/$2"
  note_change "$2"
}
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
  [ "$after" != "$before" ] || return 0
  put_text "$(stat -Lc %a $etc/zoo.cfg)" zoo.cfg "$after"
  note_change "$1"
}

# Moves a note after the entry in an invalid line to a line of its own. "CN=web, O=Example" has no note, but a misspelled
# subject: its first part would revoke somebody else.
split_revocation_note() { # LINE_NUMBER <LIST
  LC_ALL=C awk -v number="$1" '
    NR == number && match($0, /^[ \t]*[0-9]+[ \t]+/) {
      for (i = RLENGTH + 1; i <= length($0); i++) {
        rest = substr($0, i)
        if (rest ~ /^\\/) i++
        if (rest !~ /^ *([;,] |[;,]?\t| #)/ && rest !~ /^ *[;,]$/) continue
        if (toupper(rest) ~ /^[;, \t]*(CN|C|L|ST|O|OU|STREET|DC|UID|EMAILADDRESS|[0-9.]+) *=/) break
        print substr($0, 1, i - 1)
        sub(/^[;,# \t]*/, "", rest)
        if (rest != "") print "# " rest
        next
      }
    }
    { print }'
}

# Keeps a line for finish(), because the caller makes it a comment.
report_invalid_line() { # LINE
  printf '%s\n' "warning: this line of the revocation list is invalid, and becomes a comment: $1" >&2
  disabled="$disabled
  $1"
}

finish() {
  if [ -n "$changes" ]; then say changed; else say unchanged; fi
  [ -n "$disabled$left_out" ] || exit 0
  [ -z "$left_out" ] || say "$left_out
Everything else is installed. Run the commands after this one too" >&2
  [ -z "$disabled" ] || printf '%s\n' "$(uname -n): these lines of $etc/$revoked were invalid, and revoke nothing now:$disabled
Correct each line there and remove its #; see docs/tls.md#the-revocation-list. Then run this again, and any commands after it" >&2
  exit 1
}

# The host keeps its entries, so an outdated copy of this directory admits no revoked key again. Sets host_list to those entries.
install_revocations() {
  host_list=$(text_of $revoked) || fail "let the user paddock read $etc/$revoked, and run this again"
  [ -e $revoked ] || return 0
  list=$(printf '%s\n' "$host_list" "$(cat $revoked)" | tr '\r' '\n' | tr -d '\376\377' | LC_ALL=C awk '
    { sub(/^\357\273\277/, "") }
    $1 !~ /^#/ { # An append without a line end has run two entries together.
      while (match($0, /=[^=]*[0-9][0-9][0-9][0-9][0-9][0-9][0-9][0-9][0-9][0-9] [A-Z]+=/)) {
        match(substr($0, 1, RSTART + RLENGTH - 1), / [A-Z]+=$/)
        print substr($0, 1, RSTART - 11)
        $0 = substr($0, RSTART - 10)
      }
      # The running server may still enforce an entry to which a comment was appended.
      if (match($0, /[^=\\ \t][ \t]*#[ \t]/)) {
        print substr($0, 1, RSTART)
        $0 = substr($0, RSTART + RLENGTH - 2)
      }
    }
    { print }')
  # shellcheck disable=SC2016  # for awk
  is_invalid='NF && $1 !~ /^#/ && !($1 ~ /^[0-9]+$/ && $1 + 0 <= 253402300799 && $2 ~ /=/)'
  while IFS= read -r line; do [ -z "$line" ] || report_invalid_line "$line"; done <<END
$(printf '%s\n' "$list" | LC_ALL=C awk "$is_invalid")
END
  list=$(printf '%s\n' "$list" | LC_ALL=C awk "$is_invalid"' { $0 = "# " $0 } NF && !seen[$0]++')
  put_text 644 $revoked "$list"
  # One line that the server refuses would keep the whole list out of force.
  while number=$(as_service paddockd --check $etc/zoo.cfg 2>&1 | sed -n "s/.*$revoked: line \([0-9]*\).*/\1/p" | grep -m 1 .); do
    line=$(printf '%s\n' "$list" | LC_ALL=C sed -n "${number}p")
    case $line in '' | '#'*) break ;; esac
    # The running server may still enforce the entry as it was before somebody added a note.
    repaired=$(printf '%s\n' "$list" | split_revocation_note "$number")
    if [ "$repaired" != "$list" ]; then
      printf '%s\n' "warning: the note in this line of the revocation list gets a line of its own: $line" >&2
      list=$repaired
    else
      report_invalid_line "$line"
      list=$(printf '%s\n' "$list" | LC_ALL=C sed "${number}s/^/# /")
    fi
    put_text 644 $revoked "$list"
  done
  awk -v now="$(date +%s)" '$1 + 0 > now + 0 { print $2 }' $revoked | while read -r subject; do
    warn "the new certificate of $subject works only later, because the clock of paddock init was ahead of this host's. Check both clocks"
  done
}

# Prints the latest time of a name in a revocation list, or 0.
revocation_time() { # NAME <LIST
  tr -d '\r' | LC_ALL=C awk -v subject="CN=$1" '
    BEGIN { time = 0 }
    NF == 2 && $1 ~ /^[0-9]+$/ && tolower($2) == tolower(subject) && $1 + 0 > time + 0 { time = $1 }
    END { print time }'
}
wanted_revocation() { if [ -e $revoked ]; then revocation_time "$1" <$revoked; else echo 0; fi; } # NAME
has_key() { [ -n "$(text_of zoo.cfg | setting "\(zookeeper\.\)\?$1" -)" ]; }
user_record() { text_of $users | awk -v key="$1" '$1 == key { print $2, $3 }'; } # KEY
record_user() { # KEY removed|admitted TIME
  [ "$(user_record "$1")" = "$2 $3" ] || put_text 644 $users "$(text_of $users | awk -v key="$1" '$1 != key' && echo "$*")"
}

# A removal revokes the name, and a directory that admits the name again still has the time of that revocation. Any other
# time means a copy that does not know of the removal, even if that copy has revoked the name since.
admit_user() { # KEY NAME
  time=$(wanted_revocation "$2") record=$(user_record "$1")
  if [ "${record% *}" = removed ]; then
    removal=${record#* }
  elif has_key "$1"; then
    removal=0
  else
    removal=$(printf '%s\n' "$host_list" | revocation_time "$2") # release 0.6.0 kept no record
  fi
  if [ "$removal" = 0 ] || [ "$removal" = "$time" ]; then
    configure "$1" "CN=$2"
    if [ "$removal" != 0 ] || [ "$time" -gt "0${record#* }" ]; then record_user "$1" admitted "$time"; fi
  elif ! has_key "$1"; then
    record_user "$1" removed "$removal"
    warn "$2 was removed from this host, and stays out. Use the current copy of this directory.
If this is the current copy, run the commands of \`paddock init DIR --remove $2\`, and then add $2 again"
  fi
}

remove_user() { # KEY NAME
  time=$(wanted_revocation "$2") record=$(user_record "$1")
  if [ "${record% *}" = admitted ] && [ "$time" -le "${record#* }" ] && printf '%s\n' "$host_list" | grep -qFx "$time CN=$2" && has_key "$1"; then
    warn "$2 stays, because this host has admitted $2 again after that removal. Use the current copy of this directory"
    return
  fi
  if [ "${record% *}" = removed ]; then earlier=${record#* }; else earlier=$(printf '%s\n' "$host_list" | revocation_time "$2"); fi
  [ "$time" -ge "$earlier" ] || has_key "$1" || time=$earlier
  record_user "$1" removed "$time"
  configure "$1" ''
}

install_users() {
  for name in $(wanted former-admins); do remove_user "X509AuthenticationProvider.superUser.$name" "$name"; done
  for name in $(wanted admins); do admit_user "X509AuthenticationProvider.superUser.$name" "$name"; done
  for name in $(wanted former-readers); do remove_user "paddock.reader.$name" "$name"; done
  for name in $(wanted readers); do admit_user "paddock.reader.$name" "$name"; done
}

# Prints a line for each certificate: its beginning and end as YYYYMMDDhhmmss in UTC, its issuer and its subject. The host
# need not have openssl, so this walks the DER encoding (RFC 5280, section 4.1).
certificates() { # <PEM
  tr -d ' \t\r\000' | LC_ALL=C awk '
    /-----ENDCERTIFICATE/ { print text }
    { text = /-----BEGIN/ ? "" : text $0 }' | while read -r text; do
    echo "$text" | base64 -d 2>/dev/null | od -An -v -tu1 | LC_ALL=C awk '
      function enter(count) { # moves from a tag to its contents, and sets their size
        size = byte[at + 1]; at += 2
        if (size < 128) return
        count = size - 128
        for (size = 0; count > 0; count--) size = size * 256 + byte[at++]
      }
      function take(format, text) {
        enter()
        for (; size > 0 && at < bytes; size--) text = text sprintf(format, byte[at++])
        return text
      }
      function time(text) {
        text = take("%c"); sub(/Z$/, "", text)
        return length(text) != 12 ? text : (substr(text, 1, 2) + 0 < 50 ? "20" : "19") text
      }
      { for (i = 1; i <= NF; i++) byte[bytes++] = $i + 0 }
      END {
        at = 0; enter()
        if (at + size != bytes) exit
        enter()
        if (byte[at] == 160) take("%02x") # the version
        take("%02x"); take("%02x")        # the serial number and the algorithm
        issuer = take("%02x"); enter(); begins = time(); ends = time()
        if ((begins ends) ~ /^[0-9]+$/ && length(begins ends) == 28) print begins, ends, issuer, take("%02x")
      }'
  done
}

# Prints "BEGINNING ISSUER" of a server's certificate, followed by the reason if it is not valid now.
inspect() { # PEM CAS
  own=$(printf '%s\n' "$1" | certificates | head -n 1)
  case $own:$1 in ?*:*-----END*PRIVATE\ KEY-----*) ;; *) echo "0 none is damaged, or lacks its key" && return ;; esac
  printf '%s\n' "$2" | certificates | awk -v own="$own" -v now="$(date -u +%Y%m%d%H%M%S)" '
    function shown(t) { return substr(t, 1, 4) "-" substr(t, 5, 2) "-" substr(t, 7, 2) " " substr(t, 9, 2) ":" substr(t, 11, 2) " UTC" }
    BEGIN { split(own, field) }
    $4 "" == field[3] && (authority == "" || $1 < authority) { authority = $1 }
    END {
      begins = authority + 0 > field[1] + 0 ? authority : field[1]
      print field[1], field[3], (field[2] + 0 <= now + 0 ? "expired on " shown(field[2]) : begins + 0 > now + 0 ? "is valid only from " shown(begins) : "")
    }'
}

# Sets `flaw` to why the certificate of this directory is not valid, and `unfit` to why the host's must stay.
judge_certificate() {
  read -r new_begins new_issuer flaw <<END
$(inspect "$(tr -d '\000' <server.pem)" "$(tr -d '\000' <servers-ca.pem)")
END
  read -r host_begins host_issuer host_flaw <<END
$(inspect "$(text_of server.pem | tr -d '\000')" "$(text_of servers-ca.pem | tr -d '\000')")
END
  renew="paddock init DIR --renew $host"
  case $flaw in
    '') ;;
    *damaged*) flaw="server.pem $flaw. Delete it, run \`$renew\`, and run this again" ;;
    *) flaw="server.pem $flaw. Check the clocks here and on your machine, and use the current copy of this directory. Or run \`$renew\`, and run this again" ;;
  esac
  # The rounds need the certificate of the new CA, even if the host's is newer.
  changes_ca=false
  has_round || [ "$new_issuer" = "$host_issuer" ] || changes_ca=true
  unfit=''
  if [ -n "$flaw" ]; then
    [ -n "$host_flaw" ] && { $changes_ca || [ "$new_begins" -ge "$host_begins" ]; } || unfit=$flaw
  elif [ -z "$host_flaw" ] && ! $changes_ca && [ "$new_begins" -lt "$host_begins" ]; then
    unfit="this host has a newer one. Use the current copy of this directory, or run \`$renew\`, and run this again"
  elif [ -z "$host_flaw" ]; then
    # An outdated copy can issue a newer certificate, which the clients of a load balancer would refuse.
    for name in $(text_of $shared); do
      case " $(wanted shared-names) $(wanted former-shared-names) " in *" $name "*) continue ;; esac
      unfit="it lacks the shared name $name. Use the current copy of this directory, or run \`paddock init DIR --shared-name $name\`, and run this again"
    done
  fi
}

record_shared_names() { [ -z "$(wanted shared-names)$(text_of $shared)" ] || put_text 644 $shared "$(wanted shared-names)"; }

# Whether the host's certificate does all that this directory's would.
is_superseded() {
  [ -z "$host_flaw" ] && [ "$new_begins" != 0 ] && [ "$new_begins" -lt "$host_begins" ] || return 1
  for name in $(wanted shared-names); do
    case " $(text_of $shared) " in *" $name "*) ;; *) return 1 ;; esac
  done
}

leave_out() { if [ -n "$keep_going" ]; then warn "$1"; else left_out=$1; fi; } # REASON

install_certificate() {
  if [ -z "$unfit" ]; then
    put 600 server.pem $etc/server.pem
    record_shared_names
    [ -z "$flaw" ] || warn "$flaw"
  elif is_superseded; then
    warn "the certificate is not installed, because $unfit"
  else
    leave_out "the certificate is not installed, because $unfit"
  fi
}

# A host on which somebody has set paddock.isolation keeps that value.
host_isolation() { text_of zoo.cfg | setting '\(zookeeper\.\)\?paddock\.isolation' - | tr '[:upper:]' '[:lower:]'; }
lacks_isolation() { [ "$(wanted isolation)" = true ] && [ -z "$(host_isolation)" ]; }
install_isolation() { ! lacks_isolation || configure paddock.isolation true; }

# An earlier run may have stored the setting, and then failed to drain the server.
awaits_isolation() { [ "$(host_isolation)" = true ] && ! as_super word 'srvr more' 2>/dev/null | grep -q '^Isolation: on'; }
needs_restart() {
  [ "$option" = --restart ] && { [ -z "$if_needed" ] || ! has_round || ! $has_password || lacks_isolation || awaits_isolation; }
}
wait_until_serving() {
  as_super wait-ready >/dev/null || fail "the server does not serve again. Read its log, and repair it before you restart another"
}

check_config() {
  report=$(as_service paddockd --check $etc/zoo.cfg) || fail "$report
Correct $etc/zoo.cfg on this host, and run this again"
}

start_server() { # ARGUMENTS OF systemctl
  note_change paddockd
  systemctl "$@" paddockd || fail "$(journalctl -qo cat -u paddockd -n 10 2>&1)
The server does not start, and systemd keeps trying. Correct the cause, which \`journalctl -u paddockd\` shows"
}

# A server ignores a reload until it has loaded its data.
reload_server() {
  ! is_loading || say "waiting for the server to load its data"
  while is_loading; do sleep 0.2; done
  is_running || return 0
  systemctl reload paddockd && return
  warn "systemctl reload paddockd has failed. The server keeps running, and reads new certificates and revocations in any case"
  check_config
  fail "read \`journalctl -u paddockd\`, correct the cause, and run this again"
}

confirm_access() {
  [ -e $revoked ] || [ -n "$(wanted admins)" ] || return 0
  check_config
  checksum=$(echo "$report" | sed -n 's/^revoked certificates: .* checksum //p')
  is_running || return 0
  deadline=$(($(date +%s) + 30))
  until status=$(as_super word 'srvr more' 2>&1) && echo "$status" | grep -q "^Revoked certificates: $checksum"; do
    [ "$(date +%s)" -lt $deadline ] || fail "$status
The server does not confirm its revocations and administrators. Read its log. If you have upgraded its packages, restart it first"
    sleep 0.2
  done
}

has_readers() { [ -n "$(wanted readers)" ] && has_key 'paddock\.reader\.[^=:]*'; }

confirm_isolation() {
  [ "$(host_isolation)" = true ] || has_readers || return 0
  check_config
  is_running && has_readers || return 0
  checksum=$(echo "$report" | sed -n 's/^isolation: .* checksum //p')
  deadline=$(($(date +%s) + 30))
  until status=$(as_super word 'srvr more' 2>&1) && echo "$status" | grep -q "^Isolation: .*$checksum"; do
    [ "$(date +%s)" -lt $deadline ] || fail "$status
The server does not confirm its readers. Read its log. If you have upgraded its packages, restart it first"
    sleep 0.2
  done
}

report_access() {
  ! has_changed $revoked || say "installed the revocations"
  ! has_changed X509AuthenticationProvider.superUser. || say "installed the administrators"
  ! has_changed paddock.reader. || say "installed the readers"
}

find_digest() {
  algorithm=$(setting '\(zookeeper\.\)\?DigestAuthenticationProvider.digestAlg' "$config" | tr -dc '[:alnum:]' | tr '[:lower:]' '[:upper:]')
  case $algorithm in '' | SHA) algorithm=SHA1 ;; esac
  digest=$(wanted "digest-$algorithm")
  [ -n "$digest" ] || fail "paddock init has no digest for $algorithm. Set digestAlg in $config to SHA-256, and run this again"
}

install_password() {
  configure DigestAuthenticationProvider.superDigest "$digest"
  put 600 super-password $etc/super-password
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
  put 644 both-cas.pem $etc/init-cas.pem
  present=$(text_of session-secret)
  # The other servers have dropped the secrets of a rotation whose end this host has missed.
  [ "$host_rounds" -ge $((rounds - round)) ] || present=''
  case $((rounds % 3)) in
    1) list=$(echo "$present" && cat session-secret) ;;
    2) list=$(cat session-secret && echo && echo "$present") ;;
    0) list=$(cat session-secret) ;;
  esac
  put_text 600 session-secret "$(echo "$list" | tr -d '\r' | awk 'NF && !seen[$0]++')"
  host_rounds=$rounds host_ca=$ca
}

save_state() {
  put_text 644 init-state "$(printf '%s\n' "ensemble=$(wanted ensemble)" "ca-rounds=$host_rounds" "ca=$host_ca" "password-time=$host_password")"
}

has_round() { [ "$host_rounds $rounds" = "0 0" ] || [ "$host_rounds $host_ca" = "$rounds $ca" ]; }
has_missed_rounds() { [ "$host_rounds" -lt $((rounds - 1)) ]; }
is_idle() { as_super word srvr 2>/dev/null | grep -q 'not currently serving'; }

# Going back in the directory helps only if the other servers lack the round too. Otherwise it locks the administrator out.
missed_round_advice() {
  missed=$(((rounds - 2) % 3 + 1))
  go_back="run the commands of: paddock init DIR --new-ca --round $missed"
  if is_running && ! is_idle; then
    echo "this host lacks round $missed. If the other servers have finished round $round, stop paddockd here, and run install.sh --restart. Otherwise $go_back"
  elif [ -n "$unverified" ]; then
    echo "this host lacks round $missed, and does not serve. Run install.sh --verify for $unverified, and then install.sh --restart for this host. If they lack that round too, $go_back"
  else
    echo "this host lacks round $missed, and does not serve. Run install.sh --restart for it"
  fi
}

# Prints why the host cannot take the round of this directory now.
round_obstacle() {
  if has_round; then
    return
  elif [ "$host_rounds" -gt "$rounds" ]; then
    echo "this host has a later round of --new-ca than this directory. Use the current copy of the directory, or its next round"
  elif $changes_ca && [ -n "$unfit" ]; then
    echo "round $round needs a valid certificate, but $unfit"
  elif has_missed_rounds; then
    # A server that is stopped or does not serve has no sessions to lose, so it may skip rounds.
    if [ "$option" = --verify ] || [ -n "$unverified" ] || { is_running && ! { [ "$option" = --restart ] && is_idle; }; }; then
      missed_round_advice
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

option='' if_needed='' keep_going='' named='' unverified='' disabled='' left_out='' changes=''
case ${1-} in --no-start | --restart | --verify | --remove) option=$1 && shift ;; esac
case ${1-} in --if-needed) if_needed=$1 && shift ;; esac
case ${1-} in --keep-going) keep_going=$1 && shift ;; esac
# What the script has found out on the operator's machine.
case ${1-} in --found) named=$2 unverified=$3 && shift 3 ;; esac
case $#:${1-} in 0: | 1:[!-]*) ;; *) fail "usage: sh $0 [--no-start | --restart [--if-needed] | --verify | --remove] [--keep-going] [[USER@]HOST]" ;; esac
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
    $([ "$(id -u)" = 0 ] || echo sudo -n) sh "$copy/files/install.sh"' "$option $if_needed $keep_going --found '$(other_member "${1#*@}")' '${unverified# }'"
  [ "$option" != --verify ] || echo "$rounds $ca" >verified
  exit
fi

[ "$(id -u)" = 0 ] || fail "run this script as root, or name a host, as in: sh $0 root@HOST"
if [ "$option" = --remove ] && [ ! -e $etc/server.pem ] && [ ! -e $etc/servers-ca.pem ] && ! is_running; then
  say "no server is installed here"
  finish
fi
{ id paddock && command -v paddockd; } >/dev/null 2>&1 ||
  fail "install the packages first: apt install ./paddockd_*.deb ./paddock_*.deb
On other distributions, see docs/installing.md#install-the-archive-as-a-service"

# servers-ca.pem marks a complete installation.
installed=false config=zoo.cfg host_rounds=0 host_password=0
if [ -e $etc/servers-ca.pem ]; then
  first_ca=$(sed '/-----END/,$d' $etc/servers-ca.pem | tr -d ' \t\r\n' | tail -c 40)
  ensemble=$(recorded ensemble) host_ca=$(recorded ca)
  [ "${ensemble:-$first_ca}" = "$(wanted ensemble)" ] || cmp -s servers-ca.pem $etc/servers-ca.pem ||
    fail "this host belongs to another ensemble. To reuse it, stop paddockd and move $etc away"
  installed=true config=$etc/zoo.cfg host_ca=${host_ca:-$first_ca}
  # This comes first, so that no other fault of the host or the directory leaves a stolen key working.
  case $option in --verify | --remove) ;; *) install_revocations ;; esac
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

has_password=true
[ "$password" -le "$host_password" ] || has_password=false

case $option in
  --remove)
    # An interrupted installation has left the secrets too.
    $installed || cmp -s server.pem $etc/server.pem || fail "this ensemble is not installed here, but another server is. Check the name of the host"
    ! systemctl --quiet is-enabled paddock-backup.timer || say "this host took the nightly backups; enable paddock-backup.timer on another"
    systemctl disable --now paddockd paddock-backup.timer
    for file in $secrets servers-ca.pem $revoked init-cas.pem init-state $users $shared; do rm -f "$etc/$file"; done
    say "stopped server $(cat myid); its data remains in $data"
    note_change paddockd
    finish
    ;;
  --verify)
    $installed || fail "this ensemble is not installed here. Run install.sh without --verify, or remove this server"
    judge_certificate
    obstacle=$(round_obstacle)
    [ -z "$obstacle" ] || fail "$obstacle"
    say "ready"
    has_round || say "round $round of --new-ca still needs install.sh --restart"
    $has_password || say "the new super password still needs install.sh --restart"
    finish
    ;;
esac

# Release 0.5.0 ignores revocations without a message, and 0.6.0 lets a reader write.
case $(paddockd --version) in
  'paddockd 0.'[0-6].*) fail "this release of paddockd is too old for these files. Upgrade its packages one release at a time, and run this again" ;;
esac

$has_password || find_digest

if ! $installed; then
  [ -z "$named" ] || [ "$option" = --no-start ] ||
    fail "these are the files of $host, but you have named $named. Use the directory $named, or the host $host.
If that name does lead to $host, run this with --no-start first"
  named=${named:-$(other_member "$(uname -n)")}
  [ -z "$named" ] || warn "these are the files of $host, but this machine has the name of $named. To undo this, use --remove"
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
    if cmp -s "$file" "$etc/$file"; then put 600 "$file" "$etc/$file"; else put 600 "$file" "$etc/$file" --backup=numbered; fi
  done
  put 644 myid "$data/myid" --backup=numbered
  for file in zoo.cfg backup.env both-cas.pem; do put 644 $file $etc/$file --backup=numbered; done
  put 644 both-cas.pem $etc/init-cas.pem
  record_shared_names
  install_revocations
  # An edited zoo.cfg lacks later administrators, readers and passwords.
  install_users
  install_isolation
  $has_password || install_password
  host_rounds=$rounds host_ca=$ca
  save_state
  put 644 servers-ca.pem $etc/servers-ca.pem --backup=numbered
  judge_certificate
  [ -z "$flaw" ] || warn "$flaw"
else
  install_users
  [ "$(wanted isolation):$(host_isolation)" != true:false ] || warn "isolation stays off, because $etc/zoo.cfg has paddock.isolation=false"
  judge_certificate
  obstacle=$(round_obstacle)
  if is_running && has_missed_rounds && [ -z "$obstacle" ]; then
    check_config
    systemctl stop paddockd
  fi
  ! has_round || install_certificate
  if is_running; then
    reload_server
    confirm_access
  fi
  if [ -n "$obstacle" ]; then
    [ "$option" != --restart ] || fail "$obstacle"
    if [ "$host_rounds" -ge "$rounds" ]; then
      [ -n "$keep_going" ] || fail "$obstacle"
      warn "$obstacle"
      report_access
      finish
    fi
    leave_out "the certificate is not installed, because $obstacle"
  fi
  if is_running && ! needs_restart; then
    confirm_isolation
    report_access
    ! has_changed server.pem || say "installed the certificate"
    has_round || [ -n "$obstacle" ] || leave_out "the certificate is not installed, because round $round of --new-ca needs install.sh --restart"
    $has_password || say "the new super password needs install.sh --restart"
    ! lacks_isolation || say "isolation needs install.sh --restart"
    # The next command may stop another server.
    [ "$option" != --restart ] || wait_until_serving
    finish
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
  if [ -z "$obstacle" ] && ! has_round; then
    install_round
    install_certificate
  fi
  save_state
  put 644 myid "$data/myid"
fi

check_config
confirm_access
confirm_isolation
if $installed && [ "$option" = --restart ]; then
  start_server start
  wait_until_serving
  say "restarted server $(cat myid)"
elif [ "$option" = --no-start ] || [ -e "$data/paddock" ]; then
  ! $installed || report_access
  if [ -n "$changes" ]; then outcome="installed server $(cat myid)"; else outcome="server $(cat myid) is stopped"; fi
  say "$outcome; to start it: systemctl enable --now paddockd"
else
  start_server --quiet enable --now
  say "started server $(cat myid)"
fi
finish
