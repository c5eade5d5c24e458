# shellcheck shell=bash
# Sourced by docker-entrypoint.sh: the user that a server runs as if the container starts as root.

BITNAMI_USER=1001

# Whether the data directory $1 belongs to the user of Bitnami's images. Root's files say nothing: an engine creates mount points as root.
belongs_to_bitnami_user() {
  local owner
  owner=$(stat -L -c %u "$1"/{paddock,member/paddock,version-2,member,myid} "$1" "${1%/*}" "${1%/*/*}" 2>/dev/null | grep -v -x -m 1 0)
  [[ $owner == "$BITNAMI_USER" ]]
}

# Arguments: a user, a file that the server reads (or ""), and the directories that it writes. Gives the directories to the user, and
# sets `as_user` to a command that runs its arguments as that user. Fails if the server has to stay root, as without capabilities.
hand_over_to() {
  local directory
  as_user=(env HOME=/tmp setpriv --reuid "$1" --regid "$1" --init-groups)
  [[ $1 != "$BITNAMI_USER" ]] || as_user=(env HOME=/tmp setpriv --reuid "$1" --regid 0 --keep-groups)
  "${as_user[@]}" true 2>/dev/null || return 1
  # shellcheck disable=SC2016  # the inner shell expands $0
  [[ ! -f $2 ]] || "${as_user[@]}" sh -c '[ -r "$0" ]' "$2" || return 1
  for directory in "${@:3}"; do
    # A file that is mounted read-only keeps its owner.
    [[ $directory -ef / ]] || find -H "$directory" ! -user "$1" -exec chown -h "$1" {} + 2>/dev/null || true
    # shellcheck disable=SC2016
    "${as_user[@]}" sh -c '[ -w "$0" ] && { [ -w "$0/paddock" ] || [ ! -e "$0/paddock" ]; }' "$directory" || return 1
  done
}
