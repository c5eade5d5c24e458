#!/bin/sh
# Installs this directory, which `paddock init` wrote, on a host that has the packages paddockd and paddock.
#
#   sh install.sh [--no-start | --remove] [[USER@]HOST]
#
# With HOST, it runs there through ssh, and with sudo unless USER is root. Otherwise it runs on this machine.
# The first run copies the files to /etc/paddock, and keeps those that were there as NAME.~N~. Later runs replace only
# the certificate. A server without data is started, unless --no-start is given.
# --remove stops the server and deletes its secrets, but not its data.
set -eu
etc=/etc/paddock
secrets='server.pem session-secret super-password admin.profile'

say() { echo "$(uname -n): $*"; }
fail() { say "$@" >&2; exit 1; }
as_service() { (cd / && runuser -u paddock -- "$@"); }

setting() { # KEY FILE
  sed -n "s/[[:space:]]*\$//; s/^[[:space:]]*$1[[:space:]]*[=:][[:space:]]*//p" "$2" | tail -n 1
}

# The directories belong to the service, so root does not write to them. A running server never sees half a file.
put() { # MODE FILE DIRECTORY [OPTION OF mv]
  # shellcheck disable=SC2016  # the inner shell expands them
  as_service sh -ec 'umask 077; cat >"$2.new"; chmod "$1" "$2.new"; sync "$2.new"; mv -f $3 "$2.new" "$2"' sh "$1" "$3/$2" "${4-}" <"$2"
}

option=
case ${1-} in --no-start | --remove) option=$1 && shift ;; esac
case $#:${1-} in 0: | 1:[!-]*) ;; *) fail "usage: sh $0 [--no-start | --remove] [[USER@]HOST]" ;; esac
CDPATH='' cd -- "$(dirname -- "$0")"

if [ $# = 1 ]; then
  # shellcheck disable=SC2029  # only $option is expanded here
  tar -chf - . | ssh "$1" 'set -e; copy=$(mktemp -d); trap "rm -rf $copy" EXIT; mkdir "$copy/files"; tar -xmof - -C "$copy/files"
    $([ "$(id -u)" = 0 ] || echo sudo -n) sh "$copy/files/install.sh"' "$option"
  exit
fi

[ "$(id -u)" = 0 ] || fail "run this script as root, or name a host, as in: sh $0 root@HOST"
{ id paddock && command -v paddockd; } >/dev/null 2>&1 ||
  fail "install the packages first: apt install ./paddockd_*.deb ./paddock_*.deb"

# servers-ca.pem marks a complete installation.
installed=false config=zoo.cfg
if [ -e $etc/servers-ca.pem ]; then
  cmp -s servers-ca.pem $etc/servers-ca.pem || fail "this host belongs to another ensemble. To reuse it, stop paddockd and move $etc away"
  installed=true config=$etc/zoo.cfg
fi
data=$(setting dataDir $config)
log=$(setting dataLogDir $config)
case $data in /*) ;; *) fail "set dataDir in $config to an absolute path, and save the file as UTF-8" ;; esac
if $installed && [ -e "$data/myid" ] && ! cmp -s myid "$data/myid"; then
  fail "this host is server $(cat "$data/myid"), but these are the files of server $(cat myid). Use the directory with this host's name"
fi

if [ "$option" = --remove ]; then
  $installed || fail "this ensemble is not installed here"
  ! systemctl --quiet is-enabled paddock-backup.timer || say "this host took the nightly backups; enable paddock-backup.timer on another"
  systemctl disable --now paddockd paddock-backup.timer
  for file in $secrets servers-ca.pem; do rm -f "$etc/$file"; done
  say "stopped server $(cat myid); its data remains in $data"
  exit
fi

if ! $installed; then
  old=$(for directory in "$data" "${log:-$data}"; do ls -d "$directory/paddock" "$directory/version-2" 2>/dev/null || :; done | sort -u)
  [ -z "$old" ] || fail "this host has the data of an earlier server. Stop that server, move these away, and run this again:
$old"
  ! systemctl --quiet is-active paddockd || fail "paddockd is running with another configuration. Stop it, and run this again"
  # The server rewrites zoo.cfg when the members change.
  install -d -o paddock -g paddock -m 755 $etc
  install -d -o paddock -g paddock -m 750 "$data" "${log:-$data}"
  for file in $secrets; do put 600 "$file" $etc --backup=numbered; done
  put 644 myid "$data" --backup=numbered
  for file in zoo.cfg backup.env both-cas.pem servers-ca.pem; do put 644 $file $etc --backup=numbered; done
else
  put 600 server.pem $etc
  if systemctl --quiet is-active paddockd; then
    systemctl reload paddockd
    say "installed the certificate"
    exit
  fi
  for directory in "$data" "${log:-$data}"; do
    as_service test -w "$directory" || fail "the user paddock cannot write to $directory. Run: install -d -o paddock -g paddock $directory"
  done
  put 644 myid "$data"
fi

report=$(as_service paddockd --check $etc/zoo.cfg) || fail "$report
Correct $etc/zoo.cfg on this host, and run this again"
if [ "$option" = --no-start ] || [ -e "$data/paddock" ]; then
  say "installed server $(cat myid); to start it: systemctl enable --now paddockd"
else
  systemctl --quiet enable --now paddockd
  say "started server $(cat myid)"
fi
