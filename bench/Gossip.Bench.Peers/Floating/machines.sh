#!/bin/bash
# Runs three machines on the bridge bridge0, each with a node and with keepalived. They end with the caller's PID namespace.
# Usage: machines.sh GOSSIP DIRECTORY GOSSIP_ADDRESS KEEPALIVED_ADDRESS
set -euo pipefail
export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=$2
cd "$2"
command -v keepalived >/dev/null || { echo "keepalived is not installed"; exit 1; }

wait_for() { # COMMAND...
  local end=$((SECONDS + 60))
  until "$@" >/dev/null 2>&1; do
    ((SECONDS < end)) || { echo "timed out: $*: $(tail -qn 1 ./*.log)"; exit 1; }
    sleep 0.2
  done
}

(umask 077; "$1" keygen >key)
join=()
for i in 1 2 3; do
  unshare --net --mount sh -c "mount -t tmpfs none /run; touch n$i.up; exec sleep inf" >/dev/null &
  on=(nsenter --target $! --net --mount --wd="$PWD")
  wait_for test -e "n$i.up"
  ip link add "port$i" type veth peer name eth0 address "02:00:00:00:00:0$i" netns $!
  ip link set "port$i" master bridge0 up
  "${on[@]}" sh -ec "ip link set lo up; ip address add 10.0.0.$i/24 dev eth0; ip link set eth0 up"
  "${on[@]}" "$1" run --name "n$i" --data "$PWD/n$i" --key-file key --bind "10.0.0.$i" --api 0.0.0.0:6443 \
    --docker none --oci off --process-isolation none "${join[@]}" >"n$i.log" 2>&1 &
  wait_for grep -q '^ready' "n$i.log"
  join=(--join 10.0.0.1)
  printf '%s\n' 'vrrp_instance bench {' 'interface eth0' 'virtual_router_id 1' 'virtual_ipaddress {' "$4" '}' '}' >"keepalived$i.conf"
  "${on[@]}" keepalived --vrrp --dont-fork --log-console --no-syslog --use-file "$PWD/keepalived$i.conf" >"keepalived$i.log" 2>&1 &
done
"$1" kubeconfig --key-file key --server https://10.0.0.1:6443 >kubeconfig
KUBECONFIG=kubeconfig wait_for "$1" address add "$3"
echo ready
