#!/usr/bin/env bash
# `fwit ab --load`, `fwit bisect --load` and `--metrics` with real programs. `cargo xtask prove own-load` runs it.
#
#   own-load.sh FWIT [PART...]      all parts if none is named
#
# - same, same_busy: the same Redis twice, 20 times each; the second beside a busy loop. At most 5 of the 40 may claim a
#   difference.
# - slower: Redis with and without an append-only file. At least 8 of 10 must find the difference.
# - etcd: the etcd on PATH against the one that OTHER_ETCD names, under a k6 script.
# - bisect: finds the slow one of 32 commits of a small server.
# - scrape: Prometheus has the numbers of the saved file.
#
# Needs redis-server, redis-tools, wrk, prometheus and etcd-server from Debian, and k6.
set -euo pipefail
fwit=$(realpath "$1")
shift
[ $# -gt 0 ] || set -- same same_busy slower etcd bisect scrape
work=$(mktemp -d)
cd "$work"
stop() {
  for process in $(jobs -p); do kill "$process" 2>/dev/null || true; done
  wait
}
trap 'stop; rm -rf "$work"' EXIT

redis() { # ROUNDS PAIRS FLAGS_OF_B [FLAGS_OF_THE_BENCHMARK]
  local server='exec redis-server --bind 127.0.0.1 --port $FWIT_PORT --dir $FWIT_DATA --save ""'
  for _ in $(seq "$1"); do
    "$fwit" ab --a "$server" --b "$server $3" --pairs "$2" --no-save \
      --load 'redis-benchmark -p $FWIT_PORT -t set -q '"${4:--n 10000}" 2>/dev/null | tail -1
  done
}
same() { redis 20 10 ''; }
same_busy() {
  timeout 3600 sh -c 'while :; do :; done' &
  same
}
# Server and benchmark share one core, so that the server's extra work lowers the rate.
slower() (
  taskset -pc 0 $BASHPID >/dev/null
  redis 10 40 '--appendonly yes' '-n 15000 -P 2'
)

etcd() {
  cat >put.js <<'SCRIPT'
import http from "k6/http";
export default () => http.post(`${__ENV.FWIT_NODES}/v3/kv/put`, '{"key":"YQ==","value":"Yg=="}');
SCRIPT
  local flags='--data-dir $FWIT_DATA --listen-client-urls $FWIT_NODES --advertise-client-urls $FWIT_NODES'
  flags+=' --listen-peer-urls http://127.0.0.1:$((FWIT_PORT+10))'
  "$fwit" ab --a "exec etcd $flags" --b "exec ${OTHER_ETCD:?name another version of etcd} $flags" --pairs 10 --period 2 \
    --ready 'curl -fs $FWIT_NODES/health' --no-save \
    --load 'k6 run -q --no-usage-report -u 8 -d ${FWIT_PERIOD}s --summary-export $FWIT_RESULT put.js' 2>/dev/null
}

bisect() (
  git init -q server
  cd server
  for commit in $(seq 0 32); do
    cat >server.py <<SERVER
import http.server, sys, time  # version $commit
class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    def do_GET(self):
        time.sleep($((commit < 21 ? 20 : 24)) / 1000)
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")
http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
SERVER
    git add .
    git -c user.name=proof -c user.email=proof@example.invalid commit -qm "commit $commit"
  done
  XDG_CACHE_HOME=$work "$fwit" bisect --good HEAD~32 --run 'exec python3 server.py $FWIT_PORT' \
    --load 'wrk -t1 -c4 -d1s $FWIT_NODES' --json 2>/dev/null | tee found.json
  grep -q 'since [0-9a-f]* “commit 21”' found.json
)

scrape() {
  echo 'scrape_configs: [{job_name: fwit, scrape_interval: 1s, static_configs: [{targets: ["127.0.0.1:9464"]}]}]' >config.yml
  prometheus --config.file config.yml --storage.tsdb.path tsdb --web.listen-address 127.0.0.1:9465 2>/dev/null &
  "$fwit" node --id 1 --nodes 1 --port 9466 --peer-port 9467 --data node >/dev/null 2>&1 &
  curl -fs --retry 30 --retry-delay 1 --retry-all-errors http://127.0.0.1:9465/-/ready >/dev/null
  echo '{"format": "fwit-plan", "cluster": {"dialect": "insi", "nodes": [{"name": "n1", "url": "http://127.0.0.1:9466"}]},
    "load": {"entities": 4, "warmup_s": 2, "duration_s": 15}}' >plan.json
  "$fwit" run plan.json --native --metrics 9464 -o run.json >/dev/null 2>&1
  "$fwit" convert run.json --to openmetrics | python3 -c '
import json, re, sys, urllib.parse, urllib.request
query = urllib.parse.urlencode({"query": "{__name__=~\"fwit_.+\"}[5m]"})
scraped = {}
for series in json.load(urllib.request.urlopen("http://127.0.0.1:9465/api/v1/query?" + query))["data"]["result"]:
    labels = {item for item in series["metric"].items() if item[0] not in ("job", "instance")}
    scraped[frozenset(labels)] = [float(value) for _, value in series["values"]]
lines = [line for line in sys.stdin if line[0] != "#"]
for line in lines:
    labels = re.findall(r"(\w+)=\"([^\"]+)\"", line.replace("\"\"", "")) + [("__name__", re.match(r"\w+", line)[0])]
    assert scraped[frozenset(labels)][-1] == float(line.split()[-2]), line
print(len(lines), "series equal the file; they had up to", max(len(set(v)) for v in scraped.values()), "values during the run")'
}

for part in "$@"; do
  echo "== $part"
  "$part"
  stop
done
