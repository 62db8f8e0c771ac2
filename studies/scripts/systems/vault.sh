# Three Vault nodes with Raft storage.
program=vault
protocol=vault-kv2
counted='put compare_and_put delete'
outcomes='ok conflict'
start() {
  mkdir "data$1"
  cat >"n$1.hcl" <<CONFIG
disable_mlock = true
api_addr = "$(node "$1")"
cluster_addr = "https://127.0.0.1:951$1"
storage "raft" {
  path = "$PWD/data$1"
  node_id = "n$1"
  retry_join { leader_api_addr = "$(node 1)" }
}
listener "tcp" {
  address = "127.0.0.1:950$1"
  cluster_address = "127.0.0.1:951$1"
  tls_disable = true
  telemetry { unauthenticated_metrics_access = true }
}
telemetry { prometheus_retention_time = "1h"  disable_hostname = true }
CONFIG
  exec vault server -config "n$1.hcl"
}
prepare() {
  until_says initialized "$(node 1)/v1/sys/seal-status"
  VAULT_ADDR=$(node 1) vault operator init -key-shares=1 -key-threshold=1 >init
  local unseal i
  unseal=$(awk '/Unseal Key 1/ { print $4 }' init)
  KEY=$(awk '/Root Token/ { print $4 }' init)
  for i in 1 2 3; do until_says '"sealed":false' -X PUT -d "{\"key\":\"$unseal\"}" "$(node $i)/v1/sys/unseal"; done
  for i in 1 2 3; do until_says '"leader_address":"http' "$(node $i)/v1/sys/leader"; done
  VAULT_ADDR=$(node 1) VAULT_TOKEN=$KEY vault secrets enable -path=secret kv-v2
  until_says version -H "X-Vault-Token: $KEY" -d '{"data":{"v":"1"}}' "$(node 2)/v1/secret/data/ready"
}
version() { vault version; }
writes() {
  for i in 1 2 3; do curl -s "$(node $i)/v1/sys/metrics?format=prometheus"; done |
    awk '/^vault_route_(create|update|delete)_secret__count / { n += $2 } END { print n + 0 }'
}
