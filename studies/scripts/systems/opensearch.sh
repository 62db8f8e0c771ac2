# Three OpenSearch nodes without plugins.
program=opensearch
counted='index create increment'
# It refuses to run as root: then it runs as nobody.
nobody='setpriv --reuid=65534 --regid=65534 --clear-groups'
setup() {
  home=$(dirname "$(dirname "$(realpath "$(command -v opensearch)")")")
  mkdir -p "$home/plugins"
  [ "$(id -u)" != 0 ] || $nobody test -x "$home/bin/opensearch" ||
    { echo "the user nobody can't read $home: set FWIT_TOOLS to a folder that everybody can read" >&2; exit 1; }
}
start() {
  mkdir "c$1" "data$1" "tmp$1"
  cp "$home/config/log4j2.properties" "c$1"
  printf '%s\n' -Xms384m -Xmx384m -XX:+UseSerialGC "-Djava.io.tmpdir=$PWD/tmp$1" -javaagent:agent/opensearch-agent.jar \
    --add-modules=jdk.incubator.vector >"c$1/jvm.options"
  cat >"c$1/opensearch.yml" <<CONFIG
cluster.name: fwit
node.name: n$1
path.data: $PWD/data$1
path.logs: $PWD/tmp$1
network.host: 127.0.0.1
http.port: 950$1
transport.port: 951$1
discovery.seed_hosts: ["127.0.0.1:9511", "127.0.0.1:9512", "127.0.0.1:9513"]
cluster.initial_cluster_manager_nodes: ["n1", "n2", "n3"]
cluster.routing.allocation.disk.threshold_enabled: false
CONFIG
  export OPENSEARCH_PATH_CONF=$PWD/c$1 OPENSEARCH_TMPDIR=$PWD/tmp$1 HOME=$PWD/tmp$1
  [ ! -x "$home/../../lib/jvm/bin/java" ] || export OPENSEARCH_JAVA_HOME=$(realpath "$home/../../lib/jvm")
  [ "$(id -u)" = 0 ] || exec "$home/bin/opensearch"
  chown -R 65534:65534 "c$1" "data$1" "tmp$1"
  exec $nobody "$home/bin/opensearch"
}
prepare() {
  until_says '"number_of_nodes":3' "$(node 1)/_cluster/health"
  until_says '"acknowledged":true\|already_exists' -X PUT "$(node 1)/fwit"
  until_says '"status":"green"' "$(node 1)/_cluster/health"
}
version() { curl -s "$(node 1)" | grep '"number"'; }
writes() {
  curl -s "$(node 1)/fwit/_stats/indexing?filter_path=_all.primaries.indexing.index_total" | tr -dc 0-9
}
