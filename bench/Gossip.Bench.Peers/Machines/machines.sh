# Sourced first by a script that makes machines on the bridge bridge0. Machine I is 10.0.0.I, at the bridge's port portI.
# The script keeps its files in the working directory. All that it starts ends when its input closes.
set -euo pipefail
export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=$PWD
name=${PWD##*/}

if [ $$ != 1 ]; then
  unshare --pid --mount --fork --kill-child --mount-proc bash "$0" "$@" </dev/null &
  disown
  read -r _ || true
  kill -KILL $! 2>/dev/null || true
  # All ends with the namespaces, except files, devices and control groups.
  for i in 1 2 3; do ip link delete "port$i" 2>/dev/null || true; done
  groups=("$name" $(grep -rhoE --include='*.json' 'gossip/[0-9a-f]{16}' . | sort -u || true))
  for _ in $(seq 100); do
    sleep 0.2
    left=
    for group in "${groups[@]}"; do
      for top in /sys/fs/cgroup{,/*}/"$group"; do [ ! -d "$top" ] || find "$top" -depth -type d -delete 2>/dev/null || left=$top; done
    done
    [ -n "$left" ] || break
  done
  exit
fi

wait_for() { # COMMAND...
  local end=$((SECONDS + 180))
  until "$@" >/dev/null 2>&1; do
    ((SECONDS < end)) || { echo "timed out: $*"; tail -n 5 ./*.log; exit 1; }
    sleep 0.2
  done
}
start() { "${@:2}" >"$1.log" 2>&1 & }

declare -A init
on() { nsenter --target "${init[$1]}" --net --mount --uts --pid --wd="$PWD" "${@:2}"; }
machine() { # NUMBER
  unshare --net --mount --uts --pid --fork --mount-proc bash -c "mount -t tmpfs none /run; hostname n$1; touch n$1.up; sleep inf & wait" &
  wait_for test -e "n$1.up"
  init[$1]=$(tr -d ' ' <"/proc/$!/task/$!/children")
  ip link add "port$1" type veth peer name eth0 address "02:00:00:00:00:0$1" netns "${init[$1]}"
  ip link set "port$1" master bridge0 up
  on "$1" sh -ec "ip link set lo up; ip address add 10.0.0.$1/24 dev eth0; ip link set eth0 up; ip route add default via 10.0.0.254"
}
