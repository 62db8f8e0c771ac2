#!/usr/bin/env bash
# Tests fwit's verdicts on a busy machine. `cargo xtask prove busy` runs it.
#
#   busy.sh FWIT [PART...]      sticky, ab, baseline: all of them if none is named
#
# - sticky: "Sticky or not?" in a browser, on a cluster with a distant leader, beside six busy loops. Right is that stickiness
#   makes reads slower, ten times of ten.
# - ab: `fwit ab --fail-if-worse` beside six busy loops. Of twenty comparisons of the same build, at most three may claim a
#   difference, and at most four may fail (exit code 99). Of ten with a build that is 30 % slower, nine must find it; of ten
#   with one that takes twice as long, nine must fail.
# - baseline: `fwit run --fail-on` against a run of an idle machine, beside one busy loop. Of ten runs that take twice as
#   long, nine must fail (99). Of ten without a change, at most two may.
set -euo pipefail
fwit=$(realpath "$1")
folder=$(dirname "$fwit")
shift
[ $# -gt 0 ] || set -- sticky ab baseline
work=$(mktemp -d)
cd "$work"
ours=()
stop() {
  for process in "${ours[@]}"; do kill "$process" 2>/dev/null || true; done
  wait
  ours=()
}
trap 'stop; rm -rf "$work"' EXIT

loops() { # NUMBER
  for _ in $(seq "$1"); do
    # They end by themselves if this script is killed.
    timeout 7200 sh -c 'while :; do :; done' &
    ours+=($!)
  done
}

plan() { # CLIENTS SECONDS PORT
  cat <<PLAN
{
  "format": "fwit-plan", "name": "reads and writes",
  "cluster": { "dialect": "insi", "nodes": [{ "name": "n1", "url": "http://127.0.0.1:$3" }] },
  "load": { "entities": $1, "think_ms": 10, "warmup_s": 1, "duration_s": $2 },
  "mix": { "get": 2, "set": 1 }, "subscribers": 0
}
PLAN
}

up() { # PORT FLAG...
  local port=$1
  shift
  "$folder/fwit-cluster" up --port "$port" --peer-port $((port + 10)) --data "$work/data-$port" "$@" >"$port.out" 2>&1 &
  ours+=($!)
  until curl -sf "http://127.0.0.1:$port/db/api/v1/ping" | grep -q '"leader"'; do sleep 0.2; done
}

sticky() {
  "$fwit" plan quick | sed 's/:710/:950/' >sticky.json
  up 9501 --nodes 3 --client-ms 400,5,5
  loops 6
  for round in $(seq 10); do
    local began=$SECONDS
    "$fwit" experiment sticky.json --no-save >said.txt 2>wrong.txt || tail -5 wrong.txt
    local answer="another answer: $(head -3 said.txt | tr '\n' ' ')"
    grep -Eq "Stickiness makes (writes faster, but )?reads slower" said.txt && answer=right
    echo "Sticky or not? $round: $answer, after $((SECONDS - began)) s"
  done
}

ab() {
  plan 8 10 7101 >ab.json
  loops 6
  local cluster="exec '$folder/fwit-cluster' up --nodes 1 --port \$FWIT_PORT --peer-port \$((FWIT_PORT+10)) --data \$FWIT_DATA --client-ms"
  while read -r distance rounds; do
    for round in $(seq "$rounds"); do
      local code=0
      "$fwit" ab ab.json --a "$cluster 20" --b "$cluster $distance" --pairs 10 --period 2 --fail-if-worse --no-save \
        >ab.txt 2>ab-wrong.txt </dev/null || code=$?
      echo "$distance ms beside 20 ms, $round: exit code $code, $(tail -1 ab.txt)"
    done
  done <<<$'20 20\n26 10\n40 10'
}

baseline() {
  up 9541 --nodes 1 --client-ms 20
  up 9561 --nodes 1 --client-ms 40
  plan 8 62 9541 >same.json
  # The nodes keep their addresses, so the slower ones need a plan of their own.
  plan 8 62 9561 >slower.json
  "$fwit" run same.json --native -o before.json >before.txt 2>&1
  loops 1
  for round in $(seq 10); do
    against same "$round" &
    against slower "$round"
    wait $!
  done
}

against() { # PLAN ROUND
  local code=0
  "$fwit" run "$1.json" --native --no-save --baseline before.json --fail-on 'get.cluster.p95 +20 %' >"$1.txt" 2>&1 || code=$?
  echo "$1, compared with the baseline, $2: exit code $code, $(grep -A1 '^. get.cluster' "$1.txt" | tr -s '\n ' ' ')"
}

for part in "$@"; do
  "$part"
  stop
done
