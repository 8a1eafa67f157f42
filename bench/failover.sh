#!/usr/bin/env bash
# Measures how long calls to a Service fail after the machine of one of its pods goes silent. Needs root.
# Three nodes with default timings and TLS each have their own network, mounts and processes, on one bridge.
# Usage: bench/failover.sh EXECUTABLE 1|2    (the number of replicas). Prints one tab-separated sample.
set -euo pipefail
export LC_ALL=C PATH=$PATH:/usr/sbin:/sbin

fail() { echo "bench/failover.sh: $*" >&2; exit 1; }
[[ $# = 2 && -x $1 && $2 = [12] ]] || fail "usage: bench/failover.sh EXECUTABLE 1|2"
gossip=$(realpath "$1") replicas=$2

# Everything ends with the namespaces, except files and control groups.
clean() {
  if [ -n "${inner:-}" ] && kill -KILL "$inner" 2>/dev/null; then sleep 1; fi
  # Other nodes may run on this machine, so remove only the groups that these nodes' containers name.
  for node in $(grep -rhoE --include='*.json' '/gossip/[0-9a-f]{16}' "$FAILOVER_DIR" | sort -u); do
    for group in /sys/fs/cgroup{,/*}"$node"; do
      [ ! -d "$group" ] || find "$group" -depth -type d -exec rmdir {} + || true
    done
  done
  rm -rf "$FAILOVER_DIR"
}
if [ $$ != 1 ]; then
  [ "$(id -u)" = 0 ] || fail "run this as root"
  FAILOVER_DIR=$(mktemp -d -t gossip-failover.XXXXXX)
  export FAILOVER_DIR
  trap clean EXIT
  unshare --net --mount --pid --fork --kill-child --mount-proc bash "$0" "$@" &
  inner=$! status=0
  wait "$inner" || status=$?
  inner=
  exit "$status"
fi

cd "${FAILOVER_DIR:?}"
declare -A init
on() { nsenter --target "${init[$1]}" --net "${@:2}"; }

wait_for() { # WHAT COMMAND...
  local end=$((SECONDS + 90))
  until "${@:2}" >/dev/null 2>&1; do
    ((SECONDS < end)) || { tail -n 5 n?.log >&2; fail "timed out waiting for $1"; }
    sleep 0.3
  done
}

# The bridge has nothing but these nodes, so their certificates need no check.
api() { # NODE PATH CURL_OPTIONS...
  curl -fsSk --noproxy '*' -m 10 -H "Authorization: Bearer $token" -H 'Content-Type: application/json' "${@:3}" "https://10.0.0.$1:6443$2"
}

start_machine() { # NUMBER OPTIONS...
  # The first process of a machine waits for its network. When it is killed, so is everything on the machine.
  unshare --net --mount --pid --fork --mount-proc sh -c 'mount -t tmpfs none /run; until [ -e "$0" ]; do sleep 0.1; done; "$@" & wait' \
    "n$1.up" "$gossip" run --name "n$1" --bind "10.0.0.$1" --api "10.0.0.$1:6443" --data "$PWD/n$1" --key-file key --token-file tokens \
    --docker none "${@:2}" </dev/null >"n$1.log" 2>&1 &
  wait_for "machine $1" grep -q . "/proc/$!/task/$!/children"
  init[$1]=$(tr -d ' ' <"/proc/$!/task/$!/children")
  disown
  ip link add "port$1" type veth peer name eth0 netns "${init[$1]}"
  ip link set "port$1" master bridge0 up
  on "$1" sh -ec "ip link set lo up; ip address add 10.0.0.$1/24 dev eth0; ip link set eth0 up; ip route add default via 10.0.0.254"
  touch "n$1.up"
}

has_voters() { api "$1" /gossip/v1/voters | jq -e '.voters | length == 3'; }
hosts() { api 1 /api/v1/namespaces/default/pods | jq -r '.items[] | select(.status.phase == "Running") | .spec.nodeName[1:]'; }
is_running() { [ "$(hosts | wc -l)" = "$replicas" ]; }

# Every 50 ms, whether or not earlier calls have returned. A line has a call's start and end in microseconds, and its exit code.
call_forever() {
  while sleep 0.05; do
    {
      local started=${EPOCHREALTIME/./} code=0
      on "$client" timeout 0.25 busybox wget -Y off -qO /dev/null "http://$address/" 2>/dev/null || code=$?
      echo "$started ${EPOCHREALTIME/./} $code"
    } &
  done
}
last_calls_succeeded() { tail -n "$1" calls | awk -v count="$1" '$3 == 0 { good++ } END { exit good != count }'; }

ip link set lo up
ip link add bridge0 type bridge
ip address add 10.0.0.254/24 dev bridge0
ip link set bridge0 up
token=$(od -An -N16 -tx1 /dev/urandom | tr -d ' ')
(umask 077; head -c 32 /dev/urandom | base64 >key; echo "$token,bench,bench,system:masters" >tokens)
start_machine 1
wait_for "the first node" api 1 /api/v1/nodes
for node in 2 3; do start_machine "$node" --join 10.0.0.1; done
for node in 1 2 3; do wait_for "three voters" has_voters "$node"; done

api 1 /apis/apps/v1/namespaces/default/deployments -o /dev/null -d @- <<END
{"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"},
 "spec": {"replicas": $replicas, "selector": {"matchLabels": {"app": "web"}}, "template": {"metadata": {"labels": {"app": "web"}}, "spec": {
  "runtimeClassName": "process",
  "affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [
    {"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": {"app": "web"}}}]}},
  "containers": [{"name": "web", "image": "none",
    "command": ["sh", "-c", "echo ok >/tmp/index.html; exec busybox httpd -f -p 8080 -h /tmp"]}]}}}}
END
address=$(api 1 /api/v1/namespaces/default/services -d '{"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"},
  "spec": {"selector": {"app": "web"}, "ports": [{"port": 80, "targetPort": 8080}]}}' | jq -r .spec.clusterIP)
wait_for "the pods" is_running
victim=$(hosts | shuf -n 1)
client=$(seq 3 | grep -vxF "$(hosts)" | shuf -n 1)

call_forever >>calls &
wait_for "calls to succeed" last_calls_succeeded 80
sleep "1.$RANDOM" # so that the failure is not in step with the probes

# The link goes first, so that no RST tells the others.
ip link set "port$victim" down
silent=${EPOCHREALTIME/./}
kill -KILL "${init[$victim]}"
echo "replicas: $replicas, silent: n$victim, client: n$client" >&2
sleep 20 # with two replicas, calls might fail again while the lost one is replaced
wait_for "calls to succeed again" last_calls_succeeded 80

sort -n calls | awk -v silent="$silent" -v replicas="$replicas" '
  $1 < silent { next }
  $3 != 0 { failed++; last = $1 - silent; again = 0 }
  $3 == 0 && !again { again = $2 - silent }
  END {
    printf "replicas: %d, failed calls: %d\n", replicas, failed >"/dev/stderr"
    if (replicas == 1) printf "Silent machine, one replica: until calls succeed again\tGossip\t%.2f\ts\n", again / 1e6
    else printf "Silent machine, two replicas: until the last failed call\tGossip\t%.2f\ts\n", last / 1e6
  }'
