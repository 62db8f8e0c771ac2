# Three SeaweedFS filers with a store each, and one master with its volumes.
program=weed
counted='put delete'
setup() {
  mkdir volumes
  weed server -ip=127.0.0.1 -dir=volumes -master.port=9531 -master.port.grpc=9532 -volume.port=9533 -volume.port.grpc=9534 \
    -master.telemetry=false >server.log 2>&1 &
  helpers+=($!)
  until_says '"IsLeader":true' http://127.0.0.1:9531/cluster/status
}
start() {
  mkdir "data$1"
  exec weed filer -ip=127.0.0.1 -port="950$1" -port.grpc="951$1" -metricsIp=127.0.0.1 -metricsPort="952$1" \
    -defaultStoreDir="$PWD/data$1" -master=127.0.0.1:9531.9532
}
prepare() { for i in 1 2 3; do until_says ready -X PUT -d 1 "$(node $i)/fwit/ready"; done; }
version() { weed version 2>&1 | sed -n 's/^version .*B //p'; }
writes() {
  for i in 1 2 3; do curl -s "http://127.0.0.1:952$i/metrics"; done |
    awk '/^SeaweedFS_filer_request_total.*code="20[14]".*type="(PUT|DELETE)"/ { n += $2 } END { print n + 0 }'
}
