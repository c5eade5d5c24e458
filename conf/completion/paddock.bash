# shellcheck shell=bash
# Tab completion for paddock in bash. The program supplies the candidates, including znode paths from the
# server that the command line or $PADDOCK_SERVER names.

_paddock() {
  local -a words=() reply=()
  local i piece previous='' program=${COMP_WORDS[0]/#\~\//$HOME/}
  # bash splits "host:2181" and "--output=json" into several pieces. Join them again, and remove quotes.
  for ((i = 1; i <= COMP_CWORD; i++)); do
    piece=${COMP_WORDS[i]}
    # shellcheck disable=SC2162  # read removes the backslashes
    case $piece in
      [\"\']*) piece=${piece:1} && piece=${piece%"${COMP_WORDS[i]:0:1}"} ;;
      *\\*) IFS='' read piece <<<"$piece" ;;
    esac
    if ((i > 1)) && [[ $piece =~ ^[:=@]+$ || ($previous =~ ^[:=@]+$ && -n $piece) ]]; then
      words[-1]+=$piece
    else
      words+=("$piece")
    fi
    previous=$piece
  done
  mapfile -t reply < <("$program" --complete "${words[@]}" 2>/dev/null </dev/null)

  local word=${words[-1]} typed=${COMP_WORDS[COMP_CWORD]} candidate kept=''
  # bash replaces only the text after the last ":" or "=" of an unquoted word.
  [[ $typed == [\"\']* || $word != *[:=]* ]] || kept=${word%"${word##*[:=]}"}
  COMPREPLY=()
  case ${reply[0]-} in
    words) COMPREPLY=("${reply[@]:1}") ;;
    paths)
      compopt -o nospace 2>/dev/null
      # Any client can choose a node's name, so the name is quoted and never evaluated.
      for candidate in "${reply[@]:1}"; do
        candidate=${candidate#"$kept"}
        case $typed in
          \'*) candidate=${candidate//\'/\'\\\'\'} ;;
          \"*) [[ $candidate != *[\"\$\`\\!]* ]] || continue ;;
          *) [[ -z $candidate ]] || printf -v candidate %q "$candidate" ;;
        esac
        COMPREPLY+=("$candidate")
      done
      ;;
    files) compopt -o default 2>/dev/null ;;
    programs) mapfile -t COMPREPLY < <(compgen -c -- "$word") ;;
  esac
  return 0
}

complete -F _paddock paddock
