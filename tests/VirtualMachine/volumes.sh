#!/bin/bash
# Runs at both boots. It checks a replicated volume under memory pressure, and what pods and volumes do at a reboot.
# The installed node is "guest". The node "peer" stands in for a second machine: it has its own network, and stops after the first.
source /opt/checks.sh
TIMEOUT=120

volume_files() { echo "$(findmnt -rn -o TARGET | grep -m1 '^/var/lib/gossip/.*replicated.*/mount$')/files"; }
db() { pgrep -of '^sh -c .* db$'; }
db_has_started() { [ "$(grep -c started "$(volume_files)/log")" = "$1" ]; }
daemons() { pgrep -x 'qemu-storage-da|nbdfuse'; }
get() { nsenter --net=/run/netns/peer busybox wget -qO- "http://127.0.0.1:8080/api/v1/$1"; } # kubectl is slow under emulation
is_true() { get "$1" | grep -o '{[^{}]*}' | grep "\"type\":\"$2\"" | grep -q '"status":"True"'; } # OBJECT CONDITION
is_in_sync() { is_true namespaces/default/persistentvolumeclaims/data Replicated; }
nodes_are_ready() { is_true nodes/guest Ready && is_true nodes/peer Ready; }
logs_match() { get "namespaces/default/pods/$1/log" | xargs | grep -E "$2"; }
has_no_disk_errors() { [ -e "$1" ] && ! grep -E 'I/O error|Aborting journal' "$1"; }
stopped_in_time() { ! journalctl --no-pager -b -1 -u gossip | grep -E 'timed out|cannot wait any longer|Failed with result'; }

# PF_MEMALLOC_NOIO and PF_LOCAL_THROTTLE, which PR_SET_IO_FLUSHER sets, in field 9 of each thread's stat.
daemons_are_flushers() {
  local process stat count=0
  for process in $(daemons); do
    for stat in /proc/"$process"/task/*/stat; do
      (($(sed 's/.*) //' "$stat" | cut -d' ' -f7) >> 19 & 3 ^ 3)) && return 1
    done
    count=$((count + 1))
  done
  [ "$count" -ge 3 ]
}

# There is no swap, so a file in memory leaves the kernel only the page cache to reclaim, and that is dirty.
survives_memory_pressure() {
  local before available file
  before="$(db) $(daemons)" file=$(volume_files)/large
  sysctl -q vm.dirty_ratio=95 vm.dirty_background_ratio=90
  available=$(awk '/MemAvailable/ { print int($2 / 1024) }' /proc/meminfo)
  mount -o remount,size=100% /dev/shm
  fallocate -l $((available - 80))M /dev/shm/ballast
  local stalls
  stalls=$(awk '/^allocstall|^pgscan_kswapd/ { sum += $2 } END { print sum }' /proc/vmstat)
  yes 0123456789abcde 2>/dev/null | timeout 300 dd of="$file" bs=1M count=160 iflag=fullblock conv=fsync status=none
  echo "pages scanned for reclaim: $(($(awk '/^allocstall|^pgscan_kswapd/ { sum += $2 } END { print sum }' /proc/vmstat) - stalls))"
  rm /dev/shm/ballast
  sysctl -q vm.dirty_ratio=20 vm.dirty_background_ratio=10 vm.drop_caches=1
  cmp "$file" <(yes 0123456789abcde 2>/dev/null | head -c 160M) && rm "$file" && [ "$(db) $(daemons)" = "$before" ]
}

# A stopped daemon is what a deadlock looks like from outside.
recovers_from_a_stall() {
  echo kept | dd of="$(volume_files)/synced" conv=fsync status=none
  kill -STOP $(daemons)
  dd if=/dev/zero of="$(volume_files)/stuck" count=1 conv=fsync status=none &
  eventually db_has_started 2 && [ "$(<"$(volume_files)/synced")" = kept ]
}

saving_pod() { # POD CLAIM SECONDS_TO_SAVE CLASS SPEC
  cat <<YAML
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: $2}
spec: {storageClassName: $4, accessModes: [ReadWriteOnce], resources: {requests: {storage: 320Mi}}}
---
apiVersion: v1
kind: Pod
metadata: {name: $1}
spec:
  $5
  terminationGracePeriodSeconds: $(($3 + 10))
  volumes: [{name: data, persistentVolumeClaim: {claimName: $2}}]
  containers:
  - name: main
    image: box:1
    imagePullPolicy: Never
    env: [{name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}]
    volumeMounts: [{name: data, mountPath: /data}]
    command: [sh, -c, 'trap "sleep $3; echo saved-\$NODE >>/data/log; exit" TERM; echo started-\$NODE >>/data/log; cat /data/log;
      while :; do sleep 3600 & wait; done', $1]
YAML
}

install_units() {
  cat >/etc/systemd/system/lan.service <<'UNIT'
[Unit]
Description=The link between the nodes, which a shutdown takes down with the network
Before=network.target
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=sh -ec 'ip netns add peer; ip link add lan type veth peer name eth0 netns peer; ip address add 10.9.0.1/24 dev lan; ip link set lan up'
ExecStart=ip netns exec peer sh -ec 'ip link set lo up; ip address add 10.9.0.2/24 dev eth0; ip link set eth0 up'
ExecStop=ip link delete lan
[Install]
WantedBy=multi-user.target
UNIT
  cat >/etc/systemd/system/peer.service <<'UNIT'
[Unit]
After=lan.service network.target
Before=gossip.service
[Service]
ExecStart=nsenter --net=/run/netns/peer unshare --mount sh -ec 'mount -t tmpfs none /run; exec gossip run --name peer --bind 10.9.0.2 \
  --join 10.9.0.1 --key-file /etc/gossip/cluster.key --data /var/lib/peer --docker none --oci off --api 127.0.0.1:8080 --insecure-api'
ExecStop=/opt/guest.sh before-the-peer-stops $MAINPID
KillMode=process
KillSignal=SIGPWR
Delegate=yes
[Install]
WantedBy=multi-user.target
UNIT
  systemctl enable --now lan.service
}

first_boot() {
  check "the package installs" dpkg -i /opt/gossip.deb
  check "the link is up" install_units
  mkdir -p /opt/box/bin
  for program in sh sleep cat; do cp /bin/busybox "/opt/box/bin/$program"; done
  ldd /bin/busybox | grep -o '/[^ ]*' | xargs cp --parents -t /opt/box
  check "Docker has the image" sh -c 'tar -C /opt/box -c . | docker import - box:1'
  check "gossip init" gossip init --bind 10.9.0.1 --oci off
  check "the unit stops before Docker" grep -qw docker.service <(unit After)
  check "the peer starts" systemctl enable --now peer.service
  check "both nodes are ready" eventually nodes_are_ready
  check "the peer takes neither pods nor a replica" kubectl taint node peer wait=yes:NoSchedule
  check "kubectl applies" kubectl apply --validate=false -f <(saving_pod db data 2 replicated 'runtimeClassName: process'
    saving_pod boxed boxed 2 local 'nodeName: guest'
    saving_pod slow slow 70 local $'runtimeClassName: process\n  nodeName: guest')
  check "the pod runs on its replicated volume" eventually db_has_started 1

  check "every thread of the volume's daemons is an IO flusher" daemons_are_flushers
  check "a lone copy takes writes under memory pressure" survives_memory_pressure
  check "a lone copy that stalls is mounted again, with what was synced" recovers_from_a_stall
  check "the peer takes both" kubectl taint node peer wait-
  check "the volume has two copies" eventually is_in_sync
  check "two copies take writes under memory pressure" survives_memory_pressure

  # The reboot runs under the unit of release 0.3.0. That lets Docker stop first, and its TimeoutStopSec is too short for one pod.
  sed -i '/^After=docker/d' /etc/systemd/system/gossip.service
  local before
  before=$(db)
  check "the unit restarts" sh -c 'systemctl daemon-reload && systemctl restart gossip'
  check "the container runs" eventually logs_match boxed '^started-guest$'
  check "the slow pod runs" eventually logs_match slow '^started-guest$'
  check "the volume has two copies" eventually is_in_sync
  check "the restart has interrupted no pod" test "$(db)" = "$before"
  dmesg --clear
}

second_boot() {
  check "before the network went down, the pod had saved and was running on the peer" grep 'saved-guest started-peer$' /opt/handover
  check "the kernel logged no disk error in that handover" has_no_disk_errors /opt/kernel-log
  check "the node stopped in time" stopped_in_time
  check "both nodes are ready" eventually nodes_are_ready
  check "the pod runs again, with what it saved on both" eventually logs_match db 'saved-guest started-peer saved-peer started'
  check "the container has saved, and runs again" eventually logs_match boxed '^started-guest saved-guest started-guest$'
  check "the slow pod has saved for 70 s, and runs again" eventually logs_match slow '^started-guest saved-guest started-guest$'
  check "the volume has two copies" eventually is_in_sync
  echo "guest: all checks passed"
}

if [ "${1:-}" = before-the-peer-stops ]; then
  [ ! -e /opt/handover ] || exit 0
  TIMEOUT=20 eventually sh -c "grep started-peer /proc/$2/root/var/lib/peer/volumes/replicated/*/mount/files/log"
  cat /proc/"$2"/root/var/lib/peer/volumes/replicated/*/mount/files/log | xargs >/opt/handover
  dmesg >/opt/kernel-log
  exit 0
fi

if [ -e /opt/rebooted ]; then
  second_boot
  exec systemctl poweroff
fi
first_boot
touch /opt/rebooted
systemctl reboot
