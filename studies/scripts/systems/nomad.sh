# Three Nomad servers, without clients: only variables are used.
program=nomad
counted='put compare_and_put delete'
outcomes='ok conflict'
start() {
  cat >"n$1.hcl" <<CONFIG
name = "n$1"
data_dir = "$PWD/data$1"
bind_addr = "127.0.0.1"
disable_update_check = true
ports { http = 950$1  rpc = 951$1  serf = 952$1 }
advertise { http = "127.0.0.1:950$1"  rpc = "127.0.0.1:951$1"  serf = "127.0.0.1:952$1" }
server {
  enabled = true
  bootstrap_expect = 3
  raft_multiplier = 1
  server_join { retry_join = ["127.0.0.1:9521", "127.0.0.1:9522"]  retry_interval = "1s" }
}
consul { auto_advertise = false  server_auto_join = false  client_auto_join = false }
telemetry { prometheus_metrics = true  disable_hostname = true }
CONFIG
  exec nomad agent -config "n$1.hcl"
}
# Variables are encrypted with a key that the leader makes first.
prepare() { until_says ModifyIndex -X PUT -d '{"Items":{"v":"1"}}' "$(node 1)/v1/var/fwit/ready"; }
version() { nomad version; }
writes() {
  curl -s "$(node 1)/v1/metrics?format=prometheus" |
    awk '/^nomad_nomad_fsm_apply_sv_operation_count/ { n += $NF } END { print n + 0 }'
}
