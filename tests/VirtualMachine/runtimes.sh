# Sourced by the scripts of `scripts/test-vm --runtimes`, which run the build of Gossip.Server.Tests. A failure does not end them.
source /opt/checks.sh

export GOSSIP_FULL=1
program=(/opt/dotnet/dotnet /opt/tests/Gossip.Server.Tests.dll)
tests=("${program[@]}" -noLogo -noColor -failSkips -reporter verbose -parallelMode none)
failures=0

fail() {
  echo "guest: FAILED: $1"
  failures=$((failures + 1))
}
finish() {
  [ "$failures" = 0 ] && echo "guest: all checks passed"
  exec systemctl poweroff
}

echo "guest: Linux $(uname -r), $(runc --version | head -1), $(dockerd --version)"
check "the machine has cgroup v2" test -e /sys/fs/cgroup/cgroup.controllers
modprobe overlay
