# Shared by make-applied and make-cluster, which run as root and take COMMIT and DIRECTORY.
set -euo pipefail
cd "$(dirname "$0")"
release=$(../../scripts/build-release-of "$1")
out=$PWD/$2

# In namespaces of its own, the script's ports are free, and its daemons and mounts end with it.
if [ $$ != 1 ]; then exec unshare --net --pid --fork --kill-child --mount-proc "./$(basename "$0")" "$@"; fi
ip link set lo up

work=$(mktemp -d)
GOSSIP_KEY=$(printf 'gossip fixture key, not a secret' | base64)
export GOSSIP_KEY GOSSIP_SERVER=http://127.0.0.1:8390

fail() { echo "$(basename "$0"): $1. The logs are in $work." >&2; exit 1; }
gossip() { "$release/gossip" "$@"; }
call() { curl --silent --show-error --fail --noproxy '*' -X "$1" "$GOSSIP_SERVER$2" "${@:3}"; }
await() { for _ in $(seq 240); do "$@" >/dev/null 2>&1 && return; sleep 0.5; done; fail "timed out: $*"; }
must_be_new() { [ ! -e "$out/$1" ] || fail "$out/$1 exists, and the fixtures of a release never change"; }

nodes=()
start_node() { # NAME: its data directory is $work/NAME
  "$release/gossip" run --name "$1" --data "$work/$1" --port $((7390 + ${#nodes[@]})) --api 127.0.0.1:$((8390 + ${#nodes[@]})) \
    --join 127.0.0.1:7390 --insecure-api --network none --docker none --oci off --process-isolation none >>"$work/$1.log" 2>&1 &
  nodes+=($!)
  await call GET "/api/v1/nodes/$1"
}

stop_nodes() {
  kill "${nodes[@]}"
  wait "${nodes[@]}"
  nodes=()
}

# Leaves out what belongs to running processes, and the disk reserve.
archive() { # NAME FILE
  mkdir -p "$out"
  tar -czf "$out/$2" -C "$work/$1" --exclude=./{lock,lock.pid,reserve,pods,volumes} --exclude='*.mounted' .
}

run_app() { # ARGUMENT...: compiles the C# on standard input against the release, and runs it
  mkdir "$work/app"
  cat >"$work/app/Program.cs"
  cat >"$work/app/app.csproj" <<END
<Project Sdk="Microsoft.NET.Sdk.Web">
  <PropertyGroup><TargetFramework>net11.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings></PropertyGroup>
  <ItemGroup><Reference Include="$release/*.dll" Exclude="$release/gossip.dll" /></ItemGroup>
</Project>
END
  dotnet run --project "$work/app" --disable-build-servers -p:RunAnalyzers=false -- "$@"
}

push_image() { # Pushes gossip.internal/default/app:v1, which has one file.
  digest() { echo "sha256:$(sha256sum <"$work/$1" | cut -d' ' -f1)"; }
  push() { # FILE TYPE: prints its descriptor
    call POST "/v2/default/app/blobs/uploads/?digest=$(digest "$1")" -H 'Content-Type: application/octet-stream' --data-binary "@$work/$1"
    echo "{\"mediaType\":\"application/vnd.oci.image.$2\",\"digest\":\"$(digest "$1")\",\"size\":$(stat -c %s "$work/$1")}"
  }
  echo hello >"$work/hello"
  tar -cb1 -f "$work/layer" -C "$work" hello
  echo "{\"architecture\":\"amd64\",\"os\":\"linux\",\"rootfs\":{\"type\":\"layers\",\"diff_ids\":[\"$(digest layer)\"]}}" >"$work/config"
  local type=application/vnd.oci.image.manifest.v1+json
  call PUT /v2/default/app/manifests/v1 -H "Content-Type: $type" \
    -d "{\"schemaVersion\":2,\"mediaType\":\"$type\",\"config\":$(push config config.v1+json),\"layers\":[$(push layer layer.v1.tar)]}"
}
