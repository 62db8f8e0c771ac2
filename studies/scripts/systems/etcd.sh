# Three members of etcd.
package=etcd protocol=etcd program=etcd
etcd_flags=()
subscribers=3
counted='put put_new compare_and_put delete publish'
start() {
  exec "$program" "${etcd_flags[@]}" --name "n$1" --data-dir "data$1" --listen-client-urls "$(node "$1")" --advertise-client-urls "$(node "$1")" \
    --listen-peer-urls "http://127.0.0.1:951$1" --initial-advertise-peer-urls "http://127.0.0.1:951$1" \
    --initial-cluster n1=http://127.0.0.1:9511,n2=http://127.0.0.1:9512,n3=http://127.0.0.1:9513
}
prepare() { until_says true "$(node 1)/health"; }
version() { etcd --version; }
# Every successful change increments the revision.
writes() { curl -s -d '{}' "$(node 1)/v3/maintenance/status" | grep -o '"revision":"[0-9]*' | tr -dc 0-9; }
