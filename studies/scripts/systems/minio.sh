# One MinIO server with a private bucket. In a container, its distributed mode refuses loopback addresses.
# shellcheck shell=bash disable=SC2034,SC2154,SC1091 # systems.sh sources this file, and shares its variables.
package=minio-server program=minio protocol=s3 node_count=1
counted='put delete'
KEY=admin:$(openssl rand -hex 12)
start() {
  mkdir -p data/private
  MINIO_ROOT_USER=admin MINIO_ROOT_PASSWORD=${KEY#*:} MINIO_UPDATE=off MINIO_BROWSER=off MINIO_PROMETHEUS_AUTH_TYPE=public \
    exec minio server --quiet --certs-dir certs --address "127.0.0.1:950$1" data
}
prepare() { until_says '200 OK' -I "$(node 1)/minio/health/cluster"; }
plan_url() { echo "$(node "$1")/private"; }
version() { minio --version | sed 's/-/./g; s/T[0-9].*//'; }
writes() {
  curl -s "$(node 1)/minio/metrics/v3/api/requests" |
    awk '/^minio_api_requests_total.*"(PutObject|DeleteObject)"/ { n += $2 } END { print n + 0 }'
}
