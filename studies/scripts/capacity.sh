#!/usr/bin/env bash
# Compares `fwit capacity` with the throughput of 50 clients without think time, alternately, on a local cluster whose leader takes
# 2 ms for a write. `cargo xtask prove capacity` runs it.
set -euo pipefail
folder=$(dirname "$(realpath "$1")")
rounds=${2:-10}
seconds=${3:-60}
work=$(mktemp -d)
cd "$work"
"$folder/fwit-cluster" up --port 9481 --peer-port 9491 --data "$work/data" --write-ms 2 >cluster.out 2>&1 &
cluster=$!
trap 'kill $cluster; wait $cluster || true; rm -rf "$work"' EXIT
cat >writes.json <<'PLAN'
{
  "format": "fwit-plan", "name": "writes",
  "cluster": { "dialect": "insi", "nodes": [
    { "name": "n1", "url": "http://127.0.0.1:9481" }, { "name": "n2", "url": "http://127.0.0.1:9482" },
    { "name": "n3", "url": "http://127.0.0.1:9483" }
  ] },
  "load": { "entities": 50, "think_ms": 0, "think_jitter_ms": 0, "warmup_s": 1, "duration_s": 10 },
  "mix": { "set": 1 }, "subscribers": 0
}
PLAN
until curl -sf http://127.0.0.1:9481/db/api/v1/ping | grep -q '"leader"'; do sleep 0.2; done
for round in $(seq "$rounds"); do
  "$folder/fwit" capacity writes.json --limit 'cluster.p99 < 200ms' --time "$seconds" -o found.json >found.txt 2>&1
  "$folder/fwit" run writes.json --native -o most.json >most.txt 2>&1
  python3 - "$round" <<'PYTHON'
import json, sys
found, most = (json.load(open(name + ".json")) for name in ("found", "most"))
reached = sum(c["completed"] for c in most["counts"]) / most["window"]["measured_s"]
capacity = found["capacity"]
low, high = capacity["interval_per_s"] or [0, 0]
print(f"{sys.argv[1]}: {capacity['per_s']:.0f}/s ({low:.0f} to {high:.0f}), 50 clients {reached:.0f}/s, "
      f"{100 * (capacity['per_s'] / reached - 1):+.1f} %, {capacity['gave_way']}")
PYTHON
done
