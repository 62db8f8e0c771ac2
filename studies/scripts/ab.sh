#!/usr/bin/env bash
# Runs `fwit ab` on real clusters, five times each: two identical ones, and one with a 5 % longer round-trip time. A loop
# keeps one core busy meanwhile. `cargo xtask prove ab` runs it.
set -euo pipefail
folder=$(dirname "$(realpath "$1")")
rounds=${2:-5}
work=$(mktemp -d)
cd "$work"
# It ends by itself if this script is killed.
timeout 7200 sh -c 'while :; do :; done' &
busy=$!
trap 'kill $busy; rm -rf "$work"' EXIT
cat >reads.json <<'PLAN'
{
  "format": "fwit-plan", "name": "reads and writes",
  "cluster": { "dialect": "insi", "nodes": [{ "name": "n1", "url": "http://127.0.0.1:7101" }] },
  "load": { "entities": 8, "think_ms": 10, "warmup_s": 1, "duration_s": 10 },
  "mix": { "get": 2, "set": 1 }, "subscribers": 0
}
PLAN
cluster="exec '$folder/fwit-cluster' up --nodes 1 --port \$FWIT_PORT --peer-port \$((FWIT_PORT+10)) --data \$FWIT_DATA --client-ms"
for round in $(seq "$rounds"); do
  for distance in 20 21; do
    "$folder/fwit" ab reads.json --a "$cluster 20" --b "$cluster $distance" --no-save >said.txt 2>wrong.txt ||
      tail -5 wrong.txt
    echo "$round, $distance ms beside 20 ms: $(tail -1 said.txt)"
  done
done
