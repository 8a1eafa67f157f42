#!/bin/bash
# Runs the real server of a built-in component in private network and mount namespaces, and uses it as a workload would.
# Arguments: TYPE DIRECTORY. The directory has the container's variables in "env", its command in "run", its startup probe in "probe",
# and the workload's variables in "client". The steps before the command stand in for the entry point of the official image.
set -euo pipefail
type=$1 work=$2
ip link set lo up
ip address add 192.0.2.2/32 dev lo
. "$work/client"
echo "127.0.0.1 localhost $(hostname)
192.0.2.2 $host" > "$work/hosts"
mount --bind "$work/hosts" /etc/hosts
data=$work/data
mkdir -p "$data/lost+found"
sed -i -E "s#=/var/lib/mysql#=$data#; s#=/data#=$data#" "$work/run"
. "$work/env"

until_ok() { until "$@" > /dev/null 2>&1; do kill -0 "$server"; sleep 0.5; done; }
accepts() { (exec 3<> "/dev/tcp/$1/$2"); }
stop() { kill "$server"; wait "$server" || true; }
start() { bash "$work/run" "$@" >> "$work/log" 2>&1 & server=$!; until_ok bash "$work/probe"; }
trap 'status=$?; [ $status = 0 ] || tail -n 40 "$work/log"; exit $status' EXIT

case $type in
mysql)
  options=(--user=root --socket="$work/socket" --mysqlx=OFF)
  bash "$work/run" "${options[@]}" --initialize-insecure >> "$work/log" 2>&1
  bash "$work/run" "${options[@]}" --skip-networking >> "$work/log" 2>&1 & server=$!
  until_ok mysql --socket="$work/socket" -uroot -e 'SELECT 1'
  if bash "$work/probe"; then echo "the temporary server passes the probe"; exit 1; fi
  mysql --socket="$work/socket" -uroot -e "CREATE DATABASE $MYSQL_DATABASE; CREATE USER '$MYSQL_USER' IDENTIFIED BY '$MYSQL_PASSWORD';
    GRANT ALL ON $MYSQL_DATABASE.* TO '$MYSQL_USER'; ALTER USER 'root'@'$MYSQL_ROOT_HOST' IDENTIFIED BY '$MYSQL_ROOT_PASSWORD'"
  stop
  sql() { MYSQL_PWD=$1 mysql -h "$host" -P "$port" -u "$username" -N -e "$2" "$database"; }
  write() { sql "$password" "CREATE TABLE notes (body text); INSERT INTO notes VALUES ('kept')"; }
  read_as() { sql "$1" 'SELECT body FROM notes'; }
  ;;
mongodb)
  options=(--dbpath "$data" --nounixsocket)
  mongod "${options[@]}" --bind_ip 127.0.0.1 >> "$work/log" 2>&1 & server=$!
  until_ok accepts 127.0.0.1 27017
  python3 -c 'import os, pymongo; pymongo.MongoClient().admin.command(
    "createUser", os.environ["MONGO_INITDB_ROOT_USERNAME"], pwd=os.environ["MONGO_INITDB_ROOT_PASSWORD"], roles=["root"])'
  stop
  mongo() { python3 -c "import pymongo, sys; client = pymongo.MongoClient(sys.argv[1]); $2" "$1"; }
  write() { mongo "$url" 'client.get_default_database().notes.insert_one({"body": "kept"})'; }
  read_as() { mongo "${connection/$password/$1}" "print(client['$database'].notes.find_one()['body'])"; }
  ;;
amqp)
  options=()
  export HOME=$data RABBITMQ_MNESIA_BASE=$data/mnesia RABBITMQ_LOG_BASE=$work RABBITMQ_ENABLED_PLUGINS_FILE=$work/plugins
  echo 'exec rabbitmq-server' > "$work/run"
  stop() { rabbitmqctl -q stop; wait "$server" || true; }
  queue() {
    python3 -c "import pika, sys; channel = pika.BlockingConnection(pika.URLParameters(sys.argv[1])).channel()
channel.queue_declare('notes', durable=True); channel.confirm_delivery(); $2" "$1"
  }
  write() { queue "$url" "channel.basic_publish('', 'notes', 'kept', pika.BasicProperties(delivery_mode=2))"; }
  read_as() { queue "${url/$password/$1}" "print(channel.basic_get('notes')[2].decode())"; }
  ;;
s3)
  options=(-filer.localSocket="$work/filer" -s3.localSocket="$work/s3")
  password=$secret_key
  bucket() {
    python3 -c "import boto3, botocore.config, sys; style = botocore.config.Config(s3={'addressing_style': 'path'})
s3 = boto3.client('s3', '$region', endpoint_url='$endpoint', aws_access_key_id='$access_key_id', aws_secret_access_key=sys.argv[1], config=style)
$2" "$1"
  }
  write() {
    bucket "$password" "s3.head_bucket(Bucket='$bucket'); s3.put_object(Bucket='$bucket', Key='note', Body=b'kept' + b' ' * 100000)"
    if wget -qO- "$endpoint/$bucket/note"; then echo "the bucket is public"; exit 1; fi
    for inner in 8080 8888 9333; do if accepts "$host" $inner 2> /dev/null; then echo "port $inner is open"; exit 1; fi; done
  }
  read_as() { bucket "$1" "print(s3.get_object(Bucket='$bucket', Key='note')['Body'].read().decode().strip())"; }
  ;;
esac

start "${options[@]}"
write
stop
start "${options[@]}"
if read_as wrong > /dev/null 2>&1; then echo "a wrong password is accepted"; exit 1; fi
read_as "$password"
