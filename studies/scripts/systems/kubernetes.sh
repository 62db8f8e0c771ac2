# Three Kubernetes API servers on one etcd, with client certificates.
# shellcheck shell=bash disable=SC2034,SC2154,SC1091 # systems.sh sources this file, and shares its variables.
package=kubernetes-server program=kube-apiserver
subscribers=3 think_ms=50
counted='apply create update delete publish'
use_certificates
setup() {
  command -v etcd >/dev/null || PATH=$(install_package etcd etcd):$PATH
  etcd --data-dir data --listen-client-urls http://127.0.0.1:9510 --advertise-client-urls http://127.0.0.1:9510 \
    --listen-peer-urls http://127.0.0.1:9511 >etcd.log 2>&1 &
  helpers+=($!)
}
start() {
  exec kube-apiserver --bind-address 127.0.0.1 --advertise-address 127.0.0.1 --secure-port "950$1" \
    --endpoint-reconciler-type none --etcd-servers http://127.0.0.1:9510 --cert-dir certs --authorization-mode RBAC \
    --tls-cert-file server.pem --tls-private-key-file server.key --client-ca-file ca.pem \
    --service-account-key-file ca.key --service-account-signing-key-file ca.key --service-account-issuer "$(node 1)" \
    --service-cluster-ip-range 10.0.0.0/24
}
prepare() { for i in 1 2 3; do until_says '^ok' "$(node $i)/readyz"; done; }
version() { kube-apiserver --version; }
writes() {
  for i in 1 2 3; do curl -s "$(node $i)/metrics"; done |
    awk '/^apiserver_request_total.code="20.*resource="configmaps".*verb="(APPLY|PATCH|POST|PUT|DELETE)"/ { n += $2 } END { print n + 0 }'
}
