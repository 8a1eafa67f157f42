#!/bin/bash
# Runs a cluster on the bridge bridge0 (10.0.0.254) until its input closes. The API is at 10.0.0.254:6443 or 10.0.0.1:6443.
# Usage: cluster.sh gossip|kubernetes PROGRAMS TOKEN machines
#        cluster.sh gossip|kubernetes PROGRAMS TOKEN NODES PODS_PER_NODE all-cores|one-core
# "machines" are three, each with its own network, mounts and processes, and with the image. A number gives nodes that run no containers.
source "${0%/*}/../Machines/machines.sh"
system=$1 programs=$2 token=$3 nodes=$4 pods=${5:-110}
cpu=$((4000 * pods / 110))m memory=$((8192 * pods / 110))Mi
# The last of the cores that this script may use.
[ "${6:-}" != one-core ] || taskset -cp "$(taskset -cp $$ | grep -oE '[0-9]+$')" $$ >/dev/null

api() { curl -fsSk -m 10 -H "Authorization: Bearer $token" -H 'Content-Type: application/json' "${@:2}" "$server$1"; }
zone() { echo "z$(($1 % 5))"; }

# Busybox alone. Its default command makes it Kubernetes' sandbox too.
image=gossip.internal/web:1
build_image() {
  mkdir -p image/root/{bin,tmp}
  cp /bin/busybox image/root/bin
  for program in sh sleep httpd; do ln -s busybox "image/root/bin/$program"; done
  tar -C image/root -cf image/layer.tar .
  printf '{"os": "linux", "architecture": "%s", "config": {"Cmd": ["/bin/sleep", "inf"]}, "rootfs": {"type": "layers", "diff_ids": ["sha256:%s"]}}' \
    "$(dpkg --print-architecture)" "$(sha256sum <image/layer.tar | cut -c1-64)" >image/config.json
  printf '[{"Config": "config.json", "RepoTags": ["%s"], "Layers": ["layer.tar"]}]' "$image" >image/manifest.json
  tar -C image -cf image.tar config.json manifest.json layer.tar
}

# A node that has ended leaves the file nI.off, and starts again when that is removed.
power() { # MACHINE COMMAND...
  while :; do
    on "$@" || true
    touch "n$1.off"
    while [ -e "n$1.off" ]; do sleep 0.2; done
  done
}

run_gossip() {
  local node=("$programs" run --key-file key --token-file tokens --docker none --pods "$pods" --cpu "$cpu" --memory "$memory") join=()
  "$programs" keygen >key
  chmod 600 key tokens
  if [ "$nodes" != machines ]; then
    server=https://10.0.0.254:6443
    for i in $(seq "$nodes"); do
      start "n$i" "${node[@]}" --name "n$i" --data "$PWD/n$i" --bind 10.0.0.254 --port $((7000 + i)) --api "10.0.0.254:$((6442 + i))" \
        --label "topology.kubernetes.io/zone=$(zone "$i")" --network loopback --oci off --process-isolation none "${join[@]}"
      # The seed first, and then four at a time.
      ((i % 4 != 1)) || wait_for grep -q '^ready' "n$i.log"
      join=(--join 10.0.0.254:7001)
    done
    for i in $(seq "$nodes"); do wait_for grep -q '^ready' "n$i.log"; done
    "$programs" kubeconfig --key-file key --server "$server" >kubeconfig
    return
  fi
  server=https://10.0.0.1:6443
  for i in 1 2 3; do
    start "n$i" power "$i" "${node[@]}" --name "n$i" --data "$PWD/n$i" --bind "10.0.0.$i" --api "10.0.0.$i:6443" "${join[@]}"
    wait_for grep -q '^ready' "n$i.log"
    join=(--join 10.0.0.1)
  done
  "$programs" kubeconfig --key-file key --server "$server" >kubeconfig
  KUBECONFIG=kubeconfig wait_for "$programs" image push image.tar "${image#*/}"
}

run_kubelet() { # NUMBER
  mkdir -p "n$1"/{lib,log,cni,settings}
  # Kubernetes leaves this to the administrator. Without it, a node forwards no call to a Service until it has had a pod.
  on "$1" sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward'
  for other in 1 2 3; do [ "$other" = "$1" ] || on "$1" ip route add "10.244.$other.0/24" via "10.0.0.$other"; done
  printf '{"cniVersion": "0.4.0", "name": "pods", "plugins": [{"type": "ptp", "ipam": {"type": "host-local", "subnet": "10.244.%s.0/24",
    "routes": [{"dst": "0.0.0.0/0"}]}}]}' "$1" >"n$1/cni/pods.conflist"
  printf '%s\n' 'version = 2' 'disabled_plugins = ["io.containerd.internal.v1.opt"]' '[plugins."io.containerd.grpc.v1.cri"]' \
    "sandbox_image = '$image'" 'restrict_oom_score_adj = true' "cni = {bin_dir = '/usr/lib/cni', conf_dir = '$PWD/n$1/cni'}" >"n$1/containerd.toml"
  echo "{apiVersion: kubelet.config.k8s.io/v1beta1, kind: KubeletConfiguration, cgroupRoot: /$name/n$1, failSwapOn: false, oomScoreAdj: 0,
    kubeAPIQPS: 5000, kubeAPIBurst: 5000, protectKernelDefaults: true, volumePluginDir: $PWD/plugins, evictionHard: {memory.available: 1Mi},
    imageGCHighThresholdPercent: 100, authentication: {webhook: {enabled: false}}, authorization: {mode: AlwaysAllow}}" | sed '1i ---' >"n$1/kubelet.yaml"
  for top in $(findmnt -rno TARGET -t cgroup,cgroup2); do
    mkdir -p "$top/$name/n$1"
    for file in "$top"/cpuset.{cpus,mems}; do [ ! -f "$file" ] || tee "$top/$name"{,"/n$1"}/"${file##*/}" <"$file" >/dev/null; done
  done
  # The kubelet would change these settings of the whole machine. It sees files that already say what it wants.
  for setting in vm/{overcommit_memory=1,panic_on_oom=0} kernel/{panic=10,panic_on_oops=1,keys/root_max{keys=1000000,bytes=25000000}}; do
    echo "${setting#*=}" >"n$1/settings/${setting##*/}"
    on "$1" mount --bind "n$1/settings/${setting##*/}" "/proc/sys/${setting%=*}"
  done
  on "$1" sh -ec "mount --bind n$1/lib /var/lib; mount --bind n$1/log /var/log; mount --make-rshared /"
  start "containerd$1" on "$1" containerd --config "n$1/containerd.toml"
  wait_for on "$1" ctr --namespace k8s.io images import image.tar
  start "kubelet$1" on "$1" "$programs/kubelet" --kubeconfig kubeconfig --config "n$1/kubelet.yaml" --node-ip "10.0.0.$1"
  start "proxy$1" on "$1" "$programs/kube-proxy" --kubeconfig kubeconfig --proxy-mode nftables --cluster-cidr 10.244.0.0/16 \
    --conntrack-max-per-core 0 --oom-score-adj 0 --kube-api-qps 5000 --kube-api-burst 5000
}

run_etcd() { # MEMBERS
  local i peers=
  for i in $(seq "$1"); do peers+=",e$i=http://127.0.0.1:238$i" etcd+=",http://127.0.0.1:237$i"; done
  for i in $(seq "$1"); do
    start "etcd$i" "$programs/etcd" --name "e$i" --data-dir "etcd$i" --initial-cluster "${peers#,}" \
      --{listen,initial-advertise}-peer-urls="http://127.0.0.1:238$i" --{listen,advertise}-client-urls="http://127.0.0.1:237$i"
  done
}

run_kubernetes() {
  server=https://10.0.0.254:6443
  local client=(--kubeconfig kubeconfig --kube-api-qps 5000 --kube-api-burst 5000 --leader-elect=false --secure-port 0) admission=() controllers=()
  # Nodes without a kubelet would be tainted as not ready.
  [ "$nodes" = machines ] || admission=(--disable-admission-plugins TaintNodesByCondition) controllers=('--controllers=*,-nodelifecycle')
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=bench -addext subjectAltName=IP:10.0.0.254 \
    -keyout key.pem -out cert.pem 2>/dev/null
  openssl ecparam -genkey -name prime256v1 -noout -out accounts.pem
  printf '%s\n' 'current-context: c' 'contexts: [{name: c, context: {cluster: c, user: u}}]' "users: [{name: u, user: {token: '$token'}}]" \
    "clusters: [{name: c, cluster: {server: '$server', certificate-authority: $PWD/cert.pem}}]" >kubeconfig
  local etcd=
  if [ "$nodes" = machines ]; then run_etcd 1; else run_etcd 3; fi
  start apiserver "$programs/kube-apiserver" --etcd-servers "${etcd#,}" --advertise-address 10.0.0.254 --authorization-mode RBAC \
    --tls-cert-file cert.pem --tls-private-key-file key.pem --token-auth-file tokens --service-cluster-ip-range 10.96.0.0/16 \
    --service-account-issuer bench --service-account-key-file accounts.pem --service-account-signing-key-file accounts.pem "${admission[@]}"
  wait_for api /readyz
  start controllers "$programs/kube-controller-manager" "${client[@]}" "${controllers[@]}" --root-ca-file cert.pem \
    --service-account-private-key-file accounts.pem --flex-volume-plugin-dir "$PWD/plugins"
  start scheduler "$programs/kube-scheduler" "${client[@]}"
  wait_for api /api/v1/namespaces/default/serviceaccounts/default
  if [ "$nodes" = machines ]; then
    for i in 1 2 3; do run_kubelet "$i"; done
    return
  fi
  api /apis/node.k8s.io/v1/runtimeclasses -d '{"metadata": {"name": "process"}, "handler": "runc"}' >/dev/null
  for i in $(seq "$nodes"); do
    api /api/v1/nodes -d @- >/dev/null <<END
{"metadata": {"name": "n$i", "labels": {"kubernetes.io/hostname": "n$i", "topology.kubernetes.io/zone": "$(zone "$i")"}},
 "status": {"capacity": {"cpu": "$cpu", "memory": "$memory", "pods": "$pods"}, "conditions": [{"type": "Ready", "status": "True"}]}}
END
  done
}

echo "$token,bench,bench,system:masters" >tokens
if [ "$nodes" = machines ]; then
  build_image
  for i in 1 2 3; do machine "$i"; done
fi
"run_$system"
echo "ready $server"
wait
