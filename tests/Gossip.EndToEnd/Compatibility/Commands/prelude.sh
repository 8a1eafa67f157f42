# Runs before each line of a session.
mkdir -p /var/lib/session
cd /var/lib/session
FIXTURE=$REPOSITORY/tests/Fixtures/release-0.6.0
PLAIN='--docker none --oci off --process-isolation none --cpu 2 --memory 2Gi'
[ ! -e environment ] || . ./environment

start_node() { # NAME NUMBER OPTION...
  local name=$1 number=$2
  shift 2
  setsid gossip run --name "$name" --data "$PWD/$name" --port "739$number" --api "127.0.0.1:839$number" --key-file key --network none \
    $PLAIN "$@" </dev/null >"$name.log" 2>&1 &
}

unpack() { # ARCHIVE DIRECTORY
  mkdir "$2"
  tar -xzf "$FIXTURE/$1.tar.gz" -C "$2"
}

api() { # PATH JQ_CONDITION
  local response
  response=$(curl --silent --fail --noproxy '*' "$GOSSIP_SERVER/$1")
  printf %s "$response" | jq -e "$2"
}
