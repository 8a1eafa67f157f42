#!/bin/bash
# Runs a Kubernetes cluster of one node until its input closes. RealKubernetes starts it as PID 1 of new namespaces, so all ends with it.
# Usage: kubernetes.sh PROGRAMS DIRECTORY ADDRESS CGROUP PAUSE_IMAGE. Without an image, only the API server runs.
set -eu
PATH=$1:/usr/sbin:/usr/bin:/sbin:/bin
state=$2 address=$3 cgroup=$4 pause=$5
cd "$state"
start() { "$@" </dev/null >"$1.log" 2>&1 & }

mkdir lib log cni
mount -t tmpfs none /run
mount --bind lib /var/lib
mount --bind log /var/log
# The kubelet insists on these settings of the whole machine. It sees files that say what it wants, and changes nothing.
for setting in vm/overcommit_memory:1 vm/panic_on_oom:0 kernel/panic:10 kernel/panic_on_oops:1 \
  kernel/keys/root_maxkeys:1000000 kernel/keys/root_maxbytes:25000000; do
  file=$(mktemp -p /run)
  echo "${setting#*:}" >"$file"
  mount --bind "$file" "/proc/sys/${setting%:*}"
done
mount --make-rshared /
hostname node-1
for hierarchy in $(findmnt -rno TARGET -t cgroup,cgroup2); do
  mkdir -p "$hierarchy/$cgroup"
  for file in cpuset.cpus cpuset.mems; do
    [ ! -f "$hierarchy/$file" ] || cat "$hierarchy/$file" >"$hierarchy/$cgroup/$file"
  done
done

openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=test -addext "subjectAltName=IP:$address" -keyout key.pem -out cert.pem 2>/dev/null
token=$(openssl rand -hex 16)
echo "$token,admin,admin,system:masters" >tokens.csv
cat >kubeconfig <<END
current-context: test
contexts: [{name: test, context: {cluster: test, user: admin}}]
clusters: [{name: test, cluster: {server: "https://$address:6443", certificate-authority: $state/cert.pem}}]
users: [{name: admin, user: {token: "$token"}}]
END
cat >cni/pods.conflist <<END
{"cniVersion": "0.4.0", "name": "pods", "plugins": [{"type": "ptp", "ipam": {"type": "host-local", "subnet": "10.244.0.0/24"}}]}
END
cat >containerd.toml <<END
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "$pause"
restrict_oom_score_adj = $( (echo -1 >/proc/self/oom_score_adj) 2>/dev/null && echo false || echo true)
cni = {bin_dir = "/usr/lib/cni", conf_dir = "$state/cni"}
END
cat >kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
cgroupRoot: /$cgroup
evictionHard: {memory.available: 1Mi}
failSwapOn: false
imageGCHighThresholdPercent: 100
oomScoreAdj: 0
protectKernelDefaults: true
seccompDefault: true
volumePluginDir: $state/plugins
END

start etcd --data-dir etcd
[ -z "$pause" ] || start containerd --config containerd.toml
start kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address "$address" --allow-privileged --authorization-mode RBAC \
  --tls-cert-file cert.pem --tls-private-key-file key.pem --token-auth-file tokens.csv --service-cluster-ip-range 10.96.0.0/16 \
  --service-account-issuer https://kubernetes.default.svc --service-account-key-file key.pem --service-account-signing-key-file key.pem \
  --kubelet-preferred-address-types InternalIP
until HOME=$state kubectl --kubeconfig kubeconfig get --raw /readyz >/dev/null 2>&1; do sleep 0.5; done
[ -n "$pause" ] || { read -r _ || true; exit; }
start kube-controller-manager --kubeconfig kubeconfig --leader-elect=false --secure-port 0 --root-ca-file cert.pem \
  --service-account-private-key-file key.pem --flex-volume-plugin-dir "$state/plugins"
start kube-scheduler --kubeconfig kubeconfig --leader-elect=false --secure-port 0
start kubelet --kubeconfig kubeconfig --config kubelet.yaml --node-ip "$address"
kubelet=$!
# Each line of the input is a signal for the kubelet.
while read -r signal; do kill "-$signal" "$kubelet"; done
