#!/bin/sh
# Prints what a process sees in its container, without what differs between any two clusters.
exec 2>&1
echo "pid $$, ids $(id -u) $(id -g) $(id -G | xargs -n1 | sort -nu | xargs), umask $(umask), in $PWD on $(hostname)"
echo "oom_score_adj $(cat /proc/self/oom_score_adj)"
grep -E '^(Cap(Inh|Prm|Eff|Bnd|Amb)|NoNewPrivs|Seccomp):' /proc/self/status
env | grep -vE '^(KUBERNETES_|POD_IP=|GOSSIP_)' | sort
grep -E 'Max (open files|core file size|stack size|locked memory)' /proc/self/limits
for file in memory.max cpu.max memory/memory.limit_in_bytes cpu/cpu.cfs_quota_us cpu/cpu.shares; do
  [ ! -e "/sys/fs/cgroup/$file" ] || echo "$file $(cat "/sys/fs/cgroup/$file")"
done

describe() {
  for path; do
    [ -e "$path" ] || continue
    echo "$path $(stat -Lc '%F %a %u:%g' "$path") $([ -w "$path" ] && echo writable)"
  done
}
describe / /tmp /etc/hosts /etc/hostname /etc/resolv.conf /dev /dev/shm /dev/mqueue /dev/pts /dev/termination-log /dev/null /dev/tty
describe /v/* /v/*/* /v/*/*/* /v/*/..data /var/run/secrets/kubernetes.io/serviceaccount /var/run/secrets/kubernetes.io/serviceaccount/*
# Not /sys itself, which Debian's containerd leaves read-only in a privileged container.
awk '$2 ~ "^/(v/.*|proc/sys|sys/fs/cgroup/memory|etc/.*|)$" { print $2, substr($4, 1, 2) }' /proc/mounts | sort
for path in /proc/kcore /proc/keys /proc/timer_list; do [ ! -c "$path" ] || echo "$path is masked"; done
unshare --user true 2>/dev/null && echo "may create a user namespace"
echo end
