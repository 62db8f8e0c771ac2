# Three nodes of Garage with a private bucket and three replicas.
# shellcheck shell=bash disable=SC2034,SC2154,SC1091 # systems.sh sources this file, and shares its variables.
program=garage protocol=s3
counted='put delete'
setup() {
  secret=$(openssl rand -hex 32)
  for i in 1 2 3; do
    cat >"$i.toml" <<CONFIG
metadata_dir = "meta$i"
data_dir = "data$i"
db_engine = "lmdb"
replication_factor = 3
rpc_bind_addr = "127.0.0.1:951$i"
rpc_public_addr = "127.0.0.1:951$i"
rpc_secret = "$secret"
s3_api = { s3_region = "garage", api_bind_addr = "127.0.0.1:950$i" }
admin = { api_bind_addr = "127.0.0.1:952$i" }
CONFIG
  done
}
start() { RUST_LOG=warn exec garage -c "$1.toml" server; }
prepare() {
  for i in 1 2 3; do until_says . "http://127.0.0.1:952$i/health"; done
  for i in 2 3; do garage -c 1.toml node connect "$(garage -c $i.toml node id -q)"; done
  for i in 1 2 3; do garage -c 1.toml layout assign -z "zone$i" -c 1G "$(garage -c $i.toml node id -q | cut -c1-16)"; done
  garage -c 1.toml layout apply --version 1
  for i in 1 2 3; do until_says 'fully operational' "http://127.0.0.1:952$i/health"; done
  KEY=GK$(openssl rand -hex 12):$secret:garage
  garage -c 1.toml key import --yes "${KEY%%:*}" "$secret"
  garage -c 1.toml bucket create private
  garage -c 1.toml bucket allow --read --write private --key "${KEY%%:*}"
}
plan_url() { echo "$(node "$1")/private"; }
# This build reports only a commit, so the version comes from its package.
version() { ls "$(dirname "$(command -v garage)")"/../conda-meta/garage-* 2>/dev/null || echo 0.0; }
writes() {
  for i in 1 2 3; do curl -s "http://127.0.0.1:952$i/metrics"; done |
    awk '/^api_s3_request_counter.*"(PutObject|DeleteObject)"/ { n += $2 } END { print n + 0 }'
}
