#compdef paddock
# Tab completion for paddock in zsh. The program supplies the candidates, including znode paths from the
# server that the command line or $PADDOCK_SERVER names.

_paddock() {
  local program=${~${(Q)words[1]}}
  local -a found
  found=("${(@f)$("$program" --complete "${(@Q)words[2,CURRENT-1]}" "${(Q)PREFIX}" 2>/dev/null </dev/null)}")
  case $found[1] in
    words) compadd -- "${(@)found[2,-1]}" ;;
    paths) compadd -S '' -- "${(@)found[2,-1]}" ;;
    files) _files ;;
    programs) _command_names -e ;;
  esac
}

# The file is either loaded from $fpath as the function _paddock, or sourced.
if [[ $funcstack[1] == _paddock ]]; then
  _paddock "$@"
else
  compdef _paddock paddock
fi
