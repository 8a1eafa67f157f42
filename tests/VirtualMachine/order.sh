#!/bin/bash
# Runs at both boots. It checks that the node starts after its disk, and stops before its VPN and Podman's containers.
source /opt/checks.sh
TIMEOUT=120
drop_in=/etc/systemd/system/libpod-.scope.d/gossip.conf

log_is() { xargs <"/opt/logs/$1" | tee /dev/stderr | grep -qxE "$2"; }
dependencies() { { unit After; unit RequiresMountsFor; cat "$drop_in"; } | xargs -n1 | sort; }
started_after_its_disk() {
  local mounted started
  mounted=$(systemctl show --value --property ActiveEnterTimestampMonotonic srv-disk.mount)
  started=$(unit InactiveExitTimestampMonotonic)
  echo "mounted after $((mounted / 1000)) ms, started after $((started / 1000)) ms"
  [ "$mounted" -gt 0 ] && [ "$started" -ge "$mounted" ] && [ "$(unit NRestarts)" = 0 ]
}

install_disk() {
  cat >/etc/systemd/system/slow-disk.service <<'UNIT'
[Unit]
DefaultDependencies=no
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=sleep 30
UNIT
  mkfs.ext4 -q /opt/disk.img 3G
  echo '/opt/disk.img /srv/disk ext4 loop,nofail,x-systemd.requires=slow-disk.service 0 0' >>/etc/fstab
  systemctl daemon-reload && systemctl start srv-disk.mount
}

install_vpns() {
  cat >/etc/systemd/system/tailscaled.service <<'UNIT'
[Unit]
Description=A stand-in for Tailscale, which Debian does not package
After=network-pre.target
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=ip link add tailscale0 type wireguard
ExecStop=ip link delete tailscale0
[Install]
WantedBy=multi-user.target
UNIT
  printf '[Interface]\nAddress=10.9.0.1/24\nPrivateKey=%s\n' "$(wg genkey)" >/etc/wireguard/wg0.conf
  systemctl enable --now tailscaled wg-quick@wg0
}

install_podman() {
  mkdir -p /opt/box/bin
  cp /bin/busybox /opt/box/bin/sh
  for program in sleep grep; do ln /opt/box/bin/sh "/opt/box/bin/$program"; done
  ldd /bin/busybox | grep -o '/[^ ]*' | xargs cp --parents -t /opt/box
  tar -C /opt/box -c . | podman import -q - docker.io/library/box:1 && systemctl enable --now podman.socket
}

# It logs its start, the end of its preStop hook, SIGTERM, and the VPNs that are still up then.
pod() { # NAME SPEC
  cat <<YAML
---
apiVersion: v1
kind: Pod
metadata: {name: $1}
spec:
  $2
  hostNetwork: true
  volumes: [{name: logs, hostPath: {path: /opt/logs, type: DirectoryOrCreate}}]
  containers:
  - name: main
    image: box:1
    imagePullPolicy: Never
    volumeMounts: [{name: logs, mountPath: /logs}]
    lifecycle: {preStop: {exec: {command: [sh, -c, 'sleep 8; echo hook >>/logs/$1']}}}
    command: [sh, -c, 'exec >>/logs/$1; trap "echo term; grep -o wg0 /proc/net/dev; grep -o tailscale0 /proc/net/dev; exit" TERM;
      echo started; while :; do sleep 3600 & wait; done']
YAML
}

first_boot() {
  check "the package installs" dpkg -i /opt/gossip.deb
  check "the disk is mounted" install_disk
  check "the VPNs are up" install_vpns
  check "Podman has the image" install_podman
  check "gossip init" gossip init --bind 10.9.0.1 --data /srv/disk/gossip --oci off --docker none --podman unix:///run/podman/podman.sock
  check "gossip applies" gossip apply -f - < <(pod plain 'runtimeClassName: process'; pod boxed '')
  check "the process runs" eventually log_is plain started
  check "the container runs" eventually log_is boxed started

  dependencies >/opt/dependencies
  sed -i -E '/^(RequiresMountsFor=|After=(tailscaled|wg-quick|remote-fs))/d' /etc/systemd/system/gossip.service
  rm -f "$drop_in"
  systemctl daemon-reload
  check "the package upgrades the unit of release 0.4.0" dpkg -i /opt/gossip.deb
  check "that unit has the dependencies of a new one" diff /opt/dependencies <(dependencies)
  check_rejected_options
}

check_rejected_options() {
  local node options=/etc/systemd/system/gossip.service.d/options.conf
  node=$(unit MainPID)
  mkdir -p "${options%/*}"
  printf '[Service]\nEnvironment="OPTIONS=--legacy shared-images"\nExecStart=\n%s $OPTIONS\n' \
    "$(grep '^ExecStart=' /etc/systemd/system/gossip.service)" >"$options"
  check "the package rejects a removed option" bash -c '! dpkg -i /opt/gossip.deb'
  check "the node has kept running" test "$(unit MainPID)" = "$node"
  rm "$options"
  check "dpkg finishes once the option is gone" dpkg --configure -a
  check "the node has restarted" test "$(unit MainPID)" != "$node"
}

second_boot() {
  check "the disk is mounted" eventually systemctl is-active srv-disk.mount
  check "the node starts at boot" eventually systemctl is-active gossip
  check "it has waited for its disk" started_after_its_disk
  check "the process stopped before the VPNs" log_is plain 'started hook term wg0 tailscale0( started)?'
  check "the container got SIGTERM after its hook" log_is boxed 'started hook term wg0 tailscale0( started)?'
  check "the container runs again" eventually log_is boxed '.* started'
  echo "guest: all checks passed"
}

if [ -e /opt/rebooted ]; then
  second_boot
  exec systemctl poweroff
fi
first_boot
touch /opt/rebooted
systemctl reboot
