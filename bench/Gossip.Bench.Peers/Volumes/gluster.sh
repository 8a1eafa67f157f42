#!/bin/bash
# Runs GlusterFS with copies on machines 1 and 2 and an arbiter on 3. A server runs on machine 1, in an ext4 image on that volume.
# As soon as machine 1 is unplugged, machine 2 mounts the volume and starts the server.
# Usage: gluster.sh MEBIBYTES COMMAND...    The command gets the image's mount point as its last argument.
source "${0%/*}/../Machines/machines.sh"
command -v glusterd >/dev/null || { echo "glusterfs-server is not installed"; exit 1; }
size=$1 server=("${@:2}")

gluster() { on 1 gluster --mode=script "$@"; }
has_peers() { [ "$(gluster peer status | grep -c 'Peer in Cluster (Connected)')" = 2 ]; }
has_bricks() { [ "$(gluster volume status data --xml | grep -A3 '<path>/' | grep -c '<status>1<')" = 3 ]; }
attach() { wait_for on "$1" mount -t glusterfs "10.0.0.$1:/data" /run/gluster-data; }
# In a mount namespace of its own, so that GlusterFS's client is never the process that must unmount the image when all are killed.
# "mount -o loop" would query every loop device of the shared kernel, and so wait for the unplugged machine's.
serve() { # MACHINE
  start "server$1" on "$1" unshare --mount sh -ec 'device=$(losetup --find --show /run/gluster-data/image)
    { losetup --detach $device; mount -t ext4 $device /run/data; } <$device # an open device is detached after its last use
    exec "$@" /run/data' sh "${server[@]}"
}

for i in 1 2 3; do
  machine "$i"
  mkdir -p "n$i"/{glusterd,log/glusterfs}
  # Without a default route, looking up a name fails at once.
  on "$i" sh -ec "ip route delete default; mount --bind n$i/glusterd /var/lib/glusterd; mount --bind n$i/log /var/log
    mkdir /run/gluster-data /run/data"
  start "glusterd$i" on "$i" glusterd --no-daemon
done
for i in 2 3; do wait_for gluster peer probe "10.0.0.$i"; done
wait_for has_peers
wait_for gluster volume create data replica 3 arbiter 1 "10.0.0.1:$PWD/n1/brick" "10.0.0.2:$PWD/n2/brick" "10.0.0.3:$PWD/n3/brick" force
wait_for gluster volume start data
wait_for has_bricks
attach 1
wait_for on 1 mkfs.ext4 -q -F /run/gluster-data/image "${size}M"
serve 1
echo ready
until [ -z "$(ip link show port1 up 2>/dev/null)" ]; do sleep 0.1; done
# Only now, as a scheduler would. A client that was in use before the cut waits for up to two ping timeouts.
attach 2
serve 2
wait
