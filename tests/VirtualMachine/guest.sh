#!/bin/bash
# Runs at each boot of the machine that scripts/test-vm starts: once to install Gossip, and once more after the reboot.
source /opt/checks.sh

server() { pgrep -f '^busybox httpd'; }
limit_is() { [ "$(<"/sys/fs/cgroup$(cut -d: -f3 "/proc/$(server)/cgroup")/$1")" = "$2" ]; }
has_limits() { limit_is memory.max $((64 << 20)) && limit_is cpu.max "50000 100000"; }
looks_right_inside() {
  local seen
  seen=$(kubectl exec deploy/web -- sh -c '
    for try in 1 2 3 4 5; do busybox wget -qO- http://web.default.svc.cluster.local/debian_version && break; sleep 1; done
    grep -qs . /etc/gossip/cluster.key || echo no key
    pgrep systemd-journal || echo no journal')
  echo "$seen"
  [ "$seen" = "$(</etc/debian_version)"$'\nno key\nno journal' ]
}
was_killed_for_memory() { kubectl get pod greedy -o jsonpath='{..terminated.reason}' | grep -q OOMKilled; }
score_is() { [ "$(<"/proc/$1/oom_score_adj")" = "$2" ]; }
spare_goes_first() { [ "$(kubectl logs spare)" = 1000 ]; }
resolves() { resolvectl query "$1" && getent hosts "$1"; }

check_pod() {
  check "the pod runs" eventually server
  check "it reaches its Service by name, and sees neither the key nor other processes" eventually looks_right_inside
  check "it has its limits" has_limits
  check "the Guaranteed pod is killed late" score_is "$(server)" -997
  check "the node is killed last" score_is "$(unit MainPID)" -999
  check "the unit has no limit on tasks" test "$(unit TasksMax)" = infinity
  check "the pod has an AppArmor profile" grep -x 'gossip-default (enforce)' "/proc/$(server)/attr/current"
  check "systemd-resolved resolves a Service" eventually resolves web.default.svc.cluster.local
  check "systemd-resolved resolves the API" eventually resolves kubernetes.default.svc.cluster.local
}

if [ -e /opt/rebooted ]; then
  check "the node starts at boot" eventually systemctl is-active gossip
  check_pod
  echo "guest: all checks passed"
  exec systemctl poweroff
fi

echo "guest: Debian $(</etc/debian_version), Linux $(uname -r), $(systemctl --version | head -1), $(runc --version | head -1)"
check "the machine has cgroup v2" test -e /sys/fs/cgroup/cgroup.controllers
check "the package installs" dpkg -i /opt/gossip.deb
check "gossip doctor" gossip doctor
check "gossip init" gossip init
check "kubectl applies" kubectl apply -f - <<'YAML'
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      runtimeClassName: process
      containers:
      - name: web
        image: none
        command: [sh, -c, exec busybox httpd -f -p 8080 -h /etc]
        resources: {limits: {cpu: 500m, memory: 64Mi}}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports: [{port: 80, targetPort: 8080}]
---
apiVersion: v1
kind: Pod
metadata: {name: greedy}
spec:
  runtimeClassName: process
  restartPolicy: Never
  containers:
  - name: greedy
    image: none
    command: [tail, /dev/zero]
    resources: {limits: {memory: 32Mi}}
---
apiVersion: v1
kind: Pod
metadata: {name: spare}
spec:
  runtimeClassName: process
  restartPolicy: Never
  containers: [{name: spare, image: none, command: [cat, /proc/self/oom_score_adj]}]
YAML
check_pod
check "a pod above its memory limit is killed" eventually was_killed_for_memory
check "a BestEffort pod is killed first" eventually spare_goes_first

before=$(server)
check "the unit restarts" sh -c 'systemctl daemon-reload && systemctl restart gossip'
check_pod
check "it is the same process" test "$(server)" = "$before"

touch /opt/rebooted
systemctl reboot
