# Three Consul servers.
program=consul
counted='set set_new compare_and_set delete'
outcomes='ok conflict'
start() {
  exec consul agent -server -bootstrap-expect 3 -node "n$1" -data-dir "$PWD/data$1" -bind 127.0.0.1 -client 127.0.0.1 \
    -http-port "950$1" -server-port "951$1" -serf-lan-port "952$1" -serf-wan-port -1 -dns-port -1 -grpc-port -1 \
    -retry-join 127.0.0.1:9521 -retry-join 127.0.0.1:9522 -retry-interval 1s -disable-host-node-id \
    -hcl 'disable_update_check = true performance { raft_multiplier = 1 }' \
    -hcl 'telemetry { disable_hostname = true prometheus_retention_time = "1h" }'
}
prepare() { for i in 1 2 3; do until_says : "$(node $i)/v1/status/leader"; done; }
version() { consul version; }
writes() {
  for i in 1 2 3; do curl -s "$(node $i)/v1/agent/metrics?format=prometheus"; done |
    awk '/^consul_kvs_apply_count / { n += $2 } END { print n + 0 }'
}
