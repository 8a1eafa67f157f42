#!/bin/bash
# Runs three machines on the bridge bridge0, each with a node and with keepalived.
# Usage: keepalived.sh GOSSIP GOSSIP_ADDRESS KEEPALIVED_ADDRESS
source "${0%/*}/../Machines/machines.sh"
command -v keepalived >/dev/null || { echo "keepalived is not installed"; exit 1; }

(umask 077; "$1" keygen >key)
join=()
for i in 1 2 3; do
  machine "$i"
  start "n$i" on "$i" "$1" run --name "n$i" --data "$PWD/n$i" --key-file key --bind "10.0.0.$i" --api 0.0.0.0:6443 \
    --docker none --oci off --process-isolation none "${join[@]}"
  wait_for grep -q '^ready' "n$i.log"
  join=(--join 10.0.0.1)
  printf '%s\n' 'vrrp_instance bench {' 'interface eth0' 'virtual_router_id 1' 'virtual_ipaddress {' "$3" '}' '}' >"keepalived$i.conf"
  start "keepalived$i" on "$i" keepalived --vrrp --dont-fork --log-console --no-syslog --use-file "$PWD/keepalived$i.conf"
done
"$1" kubeconfig --key-file key --server https://10.0.0.1:6443 >kubeconfig
KUBECONFIG=kubeconfig wait_for "$1" address add "$2"
echo ready
wait
