#!/usr/bin/env bash
# p50 and p99 of `fwit run --native` and oha at a server that has known response times: 20 ms, and 100 ms for one request
# in fifty. 500 requests per second. Needs oha and python3. `cargo xtask prove native` runs it.
set -euo pipefail
fwit=$(realpath "$1")
seconds=${2:-20}
work=$(mktemp -d)
cd "$work"
cat >server.py <<'PYTHON'
import asyncio, json, time

took = []
counted = 0

class Node(asyncio.Protocol):
    def connection_made(self, transport):
        self.transport = transport

    def answer(self, body, began=None):
        text = json.dumps(body).encode()
        head = b"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n" % len(text)
        self.transport.write(head + text)
        if began is not None:
            took.append(time.perf_counter() - began)

    def data_received(self, data):
        global counted
        path = data.split(b" ", 2)[1]
        if path == b"/times":
            times = sorted(took)
            took.clear()
            self.answer([1e3 * times[int(len(times) * p)] for p in (0.5, 0.99)] if times else [])
        elif path.endswith(b"/ping"):
            self.answer({"status": "ok", "node": "n1", "role": "leader", "term": 1})
        else:
            counted += 1
            delay = 0.1 if counted % 50 == 0 else 0.02
            asyncio.get_running_loop().call_later(delay, self.answer, {"data": "value"}, time.perf_counter())

async def main():
    server = await asyncio.get_running_loop().create_server(Node, "127.0.0.1", 9482)
    await server.serve_forever()

asyncio.run(main())
PYTHON
python3 server.py &
server=$!
trap 'kill $server; rm -rf "$work"' EXIT
node=http://127.0.0.1:9482
until curl -sf $node/times >/dev/null; do sleep 0.1; done
cat >plan.json <<PLAN
{
  "format": "fwit-plan", "name": "known times",
  "cluster": { "dialect": "insi", "nodes": [{ "name": "n1", "url": "$node" }] },
  "load": { "model": "open", "rate_per_s": 500, "arrivals": "constant", "warmup_s": 0, "duration_s": $seconds },
  "mix": { "get": 1 }, "subscribers": 0
}
PLAN
compare() { # NAME FILE
  python3 - "$1" "$2" "$(curl -s $node/times)" <<'PYTHON'
import csv, json, sys
name, file, known = sys.argv[1], open(sys.argv[2]), json.loads(sys.argv[3])
if name == "fwit":
    # The first row is that of the whole run's cluster time.
    row = next(csv.DictReader(file))
    seen = [float(row[p]) / 1e3 for p in ("p50_us", "p99_us")]
else:
    percentiles = json.load(file)["latencyPercentiles"]
    seen = [1e3 * percentiles[p] for p in ("p50", "p99")]
for p, a, b in zip(("p50", "p99"), known, seen):
    print(f"{name} {p}: {b:.2f} ms, the server took {a:.2f} ms, {100 * (b / a - 1):+.1f} %")
PYTHON
}
"$fwit" run plan.json --native -o run.json >run.txt 2>&1
"$fwit" convert run.json --to summary-csv -o run.csv >/dev/null
compare fwit run.csv
oha -z "${seconds}s" -c 100 -q 500 --latency-correction --no-tui --output-format json "$node/get" >oha.json
compare oha oha.json
