#!/usr/bin/env bash
# shellcheck shell=bash
# A short test of an installed fwit, for macOS and Windows: the local cluster, the page, a verified run, `show`, `compare`
# and the gateway. The arguments are the command: `smoke.sh fwit`, or `smoke.sh wine /path/to/fwit.exe`.
set -euo pipefail
fwit=("$@")
work=$(mktemp -d)
cd "$work"
servers=()
finish() {
  local status=$?
  kill "${servers[@]}" 2>/dev/null || true
  [ "$status" = 0 ] || tail -n 20 ./*.log
  cd /
  rm -rf "$work" || true
}
trap finish EXIT

start() { # NAME READY_TEXT ARGUMENTS...
  local name=$1 ready=$2
  shift 2
  "${fwit[@]}" "$@" >"$name.log" 2>&1 &
  servers+=($!)
  for _ in $(seq 600); do
    grep -qs "$ready" "$name.log" && return
    kill -0 $! || break
    sleep 0.2
  done
  echo "fwit $name did not start" >&2
  return 1
}

expect() { # EXIT_CODE TEXT ARGUMENTS...
  local code=$1 text=$2 status=0
  shift 2
  "${fwit[@]}" "$@" >command.log 2>&1 || status=$?
  if [ "$status" != "$code" ] || ! grep -q "$text" command.log; then
    echo "fwit $*: expected exit code $code and '$text', got exit code $status" >&2
    return 1
  fi
  echo "passed: fwit $*"
}

plan() { # FILE FIRST_PORT FIELDS
  local node=http://127.0.0.1
  cat >"$1" <<PLAN
{
  "cluster": { "dialect": "insi", "nodes": [
    { "name": "n1", "url": "$node:$2" }, { "name": "n2", "url": "$node:$(($2 + 1))" }, { "name": "n3", "url": "$node:$(($2 + 2))" }
  ] },
  "load": { "entities": 10, "think_ms": 10, "warmup_s": 1, "duration_s": 5 },
  "verify": true, $3
}
PLAN
}

get() { curl -fsS --noproxy '*' "$@"; }

start demo '^page: ' demo --no-open --port 9460 --cluster-port 9461 -- --client-ms 2,2,2 --extra-ports 2
get http://127.0.0.1:19461/db/api/v1/ping | grep -c '"n1"' >/dev/null
plan plan.json 9461 '"thresholds": ["errors < 1%"]'
expect 0 'Saved as a.json' run plan.json --native -o a.json
expect 0 '"status": *"passed"' run plan.json --native -o b.json --json
expect 0 p50 show a.json
expect 0 requests/s compare a.json b.json
plan impossible.json 9461 '"thresholds": ["cluster.p50 < 1ms"]'
expect 99 'cluster.p50' run impossible.json --native --no-save
plan absent.json 9471 '"subscribers": 0'
expect 1 '127.0.0.1:9471' run absent.json --native --no-save

start serve '^page: ' serve --port 9464
module=$(get http://127.0.0.1:9464/ | grep -o 'fwit-[0-9a-f]*/page_bg.wasm' | sort -u)
[ "$(get "http://127.0.0.1:9464/$module" | wc -c)" -gt 1000000 ]
echo "passed: fwit serve"

start gateway '^ready' gateway --port 9465 --page-port 9468 --node n1=http://127.0.0.1:9461
get -H 'Origin: http://127.0.0.1:9468' http://127.0.0.1:9465/db/api/v1/ping | grep -c '"n1"' >/dev/null
echo "passed: fwit gateway"

if [[ $1 == wine || $OSTYPE == msys || $OSTYPE == cygwin ]]; then
  expect 1 WSL ab plan.json --a true --b true
  plan fault.json 9461 '"chaos": ["at 1s: reboot any"]'
  expect 1 WSL run fault.json --native --no-save --fault "reboot=echo \${node}"
fi
