# Three CouchDB nodes in one cluster.
program=couchdb
counted='put update'
KEY=admin:test
# Erlang's port mapper would outlive the nodes if they started it.
setup() {
  home=$(dirname "$(dirname "$(realpath "$(command -v couchdb)")")")
  export ERL_EPMD_PORT=9530 ERL_EPMD_ADDRESS=127.0.0.1 HOME=$PWD
  "$home"/erts-*/bin/epmd >epmd.log 2>&1 &
  helpers+=($!)
}
start() {
  mkdir "data$1"
  { sed "s/^-name .*/-name n$1@127.0.0.1/" "$home/etc/vm.args" && echo "-setcookie fwit" &&
    echo "-kernel inet_dist_listen_min 951$1 inet_dist_listen_max 951$1"; } >"n$1.args"
  cat >"n$1.ini" <<CONFIG
[couchdb]
uuid = 0123456789abcdef0123456789abcdef
database_dir = $PWD/data$1
view_index_dir = $PWD/data$1
[chttpd]
port = 950$1
bind_address = 127.0.0.1
[chttpd_auth]
secret = fwit
[admins]
admin = test
CONFIG
  export COUCHDB_ARGS_FILE=$PWD/n$1.args COUCHDB_INI_FILES="$home/etc/default.ini $PWD/n$1.ini"
  exec "$home/bin/couchdb"
}
prepare() {
  local i
  for i in 1 2 3; do until_says Welcome "$(node $i)"; done
  for i in 2 3; do curl -s -u "$KEY" -X PUT -d '{}' "$(node 1)/_node/_local/_nodes/n$i@127.0.0.1"; done
  for i in _users _replicator fwit; do until_says 'ok\|exists' -u "$KEY" -X PUT "$(node 1)/$i"; done
}
version() { curl -s "$(node 1)"; }
# Every successful change of a document increments the number that its revision begins with.
writes() {
  curl -s -u "$KEY" "$(node 1)/fwit/_all_docs" |
    awk -F '"rev":"' 'NF > 1 { n += $2 + 0 } END { print n + 0 }'
}
