#!/bin/bash
# The process and OCI runtimes where the node sees only a part of the cgroup tree: in Docker's containers, and in systemd's units.
source /opt/runtimes.sh

self_tests=("${program[@]}" --helper self-tests /tmp)

# The helper prints a line for each runtime.
says() { # PATTERN COMMAND...
  local output
  output=$("${@:2}" "${self_tests[@]}" 2>&1)
  echo "$output"
  [[ ${output//$'\n'/|} =~ $1 ]]
}
passes() { says '^ok\|ok$' "$@"; }

# The image has only links and /etc, so /usr is a file system of its own.
container=(--network none -v /usr:/usr:ro -v /opt:/opt:ro -v /tmp
  -e GOSSIP_FULL -e DOTNET_TieredCompilation -e DOTNET_EnableWriteXorExecute)
import_image() { tar -c -C / bin sbin lib lib64 etc var/run | docker import - machine; }
in_unit() { systemd-run --quiet --wait --pipe --collect "$@"; }
without_memory() { # COMMAND...
  mkdir -p /sys/fs/cgroup/few/box
  echo +cpu +pids | tee /sys/fs/cgroup/{,few/}cgroup.subtree_control >/dev/null
  sh -c 'echo $$ >/sys/fs/cgroup/few/box/cgroup.procs && exec "$@"' sh unshare --cgroup --mount \
    sh -c 'umount -l /sys/fs/cgroup && mount -t cgroup2 none /sys/fs/cgroup && exec "$@"' sh "$@"
}

check "Docker starts" systemctl start docker
check "it imports an image" import_image
check "a privileged container starts" docker run --detach --name node --privileged "${container[@]}" machine sleep infinity
check "the self-tests pass beside its first process" passes docker exec node
check "pods run there with their limits, after one more exec" docker exec node "${tests[@]}" \
  -class '*.OciRuntimeTests' -class '*.IsolatedRuntimeTests' -method '*cgroups_of_its_own*' -method '*Cpu_is_throttled*'
check "the container restarts" docker restart -t 0 node
check "the self-tests pass again" passes docker exec node
check "they pass with the machine's cgroups" passes docker run --rm --privileged --cgroupns host "${container[@]}" machine
check "a container without privileges is told so" says '--privileged.*\|.*--privileged' docker run --rm "${container[@]}" machine
check "a read-only volume is named" says 'read-only volume.*\|.*read-only volume' \
  docker run --rm --privileged --cgroupns host -v /sys/fs/cgroup:/sys/fs/cgroup:ro "${container[@]}" machine
check "a missing controller costs only its limit" says '^memory limits.*container.*\|ok$' without_memory
check "the self-tests pass in a delegated unit" passes in_unit -p Delegate=yes
check "a unit with read-only cgroups is told so" says 'ProtectControlGroups=.*\|.*ProtectControlGroups=' in_unit -p ProtectControlGroups=yes
docker rm --force node
finish
