# Sourced by the scripts that run in the machine that scripts/test-vm starts.
set -uo pipefail
exec > >(cat) 2>&1 # not a terminal, so that commands print plain output

fail() {
  echo "guest: FAILED: $1"
  kubectl get pods -o wide
  kubectl get events
  journalctl --no-pager -u gossip -u peer | tail -100
  systemctl poweroff
  exit 1
}
check() { # WHAT COMMAND...
  "${@:2}" && echo "guest: ok after $SECONDS s: $1" || fail "$1"
}
eventually() { # COMMAND...
  local deadline=$((SECONDS + ${TIMEOUT:-60}))
  until "$@" >/dev/null 2>&1; do
    [ "$SECONDS" -lt "$deadline" ] || { "$@"; return; }
    sleep 3
  done
}
unit() { systemctl show --value --property "$1" gossip; }
