# Completes the redoubt command in bash. In every shell's file, _redoubt_words PLACE tells what may stand at a place:
#   "redoubt up" its commands, "redoubt up -" its options, "redoubt up --app" that option's value, "redoubt new #1" its first argument
# and fails where there is nothing of that name.

# Where a service has redoubt among its packages only.
command -v redoubt >/dev/null || redoubt() { npx --no -- redoubt "$@"; }

_redoubt() {
  local word=${COMP_WORDS[COMP_CWORD]} place=redoubt option= count=1 each i
  for ((i = 1; i < COMP_CWORD; i++)); do
    each=${COMP_WORDS[i]}
    if [[ $each == = ]]; then continue
    elif [[ -n $option ]]; then option=
    elif [[ $each == -* ]]; then _redoubt_words "$place $each" >/dev/null && option=$each
    elif _redoubt_words "$place $each" >/dev/null; then place="$place $each"
    else count=$((count + 1))
    fi
  done
  [[ $word == = ]] && word=
  COMPREPLY=()
  if [[ -n $option ]]; then _redoubt_reply "$place $option"
  elif [[ $word == -* ]]; then _redoubt_reply "$place -"
  else
    _redoubt_reply "$place"
    _redoubt_reply "$place #$count"
    ((${#COMPREPLY[@]})) || _redoubt_reply "$place -"
  fi
}

_redoubt_reply() {
  local found
  while IFS=$'\t' read -r found _; do
    case $found in
      '<folder>') _redoubt_paths -d ;;
      '<file>') _redoubt_paths -f ;;
      '<server>')
        for found in "${REDOUBT_DATA:-.redoubt}"/logs/*-*-[0-9]*.log; do
          found=${found##*/}
          [[ $found == "$word"*.log && $found != \** ]] && COMPREPLY+=("${found%.log}")
        done
        ;;
      "$word"*) COMPREPLY+=("$found") ;;
    esac
  done < <(_redoubt_words "$1")
}

_redoubt_paths() {
  local path
  compopt -o filenames 2>/dev/null
  while IFS= read -r path; do COMPREPLY+=("$path"); done < <(compgen "$1" -- "$word")
}

complete -F _redoubt redoubt
