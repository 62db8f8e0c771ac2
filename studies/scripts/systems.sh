#!/usr/bin/env bash
# Runs the default mix on real systems without a browser, three nodes of each on this machine: twice, and once more while
# the leader is killed (without a leader, the first node). Fails if the counts of writes differ, or if a check does
# not pass without the kill. Prints a row per system:
#   writes   those that fwit counted / those that the system counted, and fwit's exit code; for both runs
#   killed   the longest time without an acknowledged write, if it was noticeable; failed requests; fwit's exit code
# Usage: systems.sh FWIT [SYSTEM...]. The systems are the files in studies/scripts/systems. What is not on PATH is installed with
# micromamba, if there is one. Needs curl, openssl and python3. KEEP=FOLDER keeps the runs and logs. `cargo xtask prove systems` runs it.
set -euo pipefail
shopt -s inherit_errexit
fwit=$(realpath "$1")
shift
files=$(dirname "$(realpath "$0")")/systems
tools=${FWIT_TOOLS:-${XDG_CACHE_HOME:-$HOME/.cache}/fwit/tools}
export KEY=  # the API key
exec 3>&2

node() { echo "$scheme://127.0.0.1:950$1"; }

# install_package PACKAGE PROGRAM: installs it from conda-forge unless it is there, and prints its folder.
install_package() {
  if [ ! -e "$tools/$1/bin/$2" ]; then
    command -v micromamba >/dev/null || { echo "$2 is not on PATH, and neither is micromamba" >&2; exit 1; }
    micromamba create --yes --quiet --prefix "$tools/${1}" --channel conda-forge "$1" >&2
  fi
  echo "$tools/$1/bin"
}

# Creates ca.pem, server.pem and client.pem with their keys, and makes curl and fwit use them. The client's key is PKCS#1.
use_certificates() {
  openssl req -x509 -newkey rsa:2048 -nodes -days 2 -keyout ca.key -out ca.pem -subj /CN=ca
  for name in server client; do
    openssl genrsa -traditional -out $name.key 2048
    openssl req -x509 -key $name.key -days 2 -CA ca.pem -CAkey ca.key -out $name.pem -subj /CN=$name/O=system:masters \
      -addext basicConstraints=CA:FALSE -addext subjectAltName=IP:127.0.0.1 -addext extendedKeyUsage=serverAuth,clientAuth
  done
  scheme=https flags=(--ca ca.pem --client-cert client.pem --client-key client.key)
  curl() { command curl --cacert ca.pem --cert client.pem --key client.key "$@"; }
} 2>/dev/null

# write_plan SECONDS [FIELDS]: FIELDS are more members of the plan, each followed by a comma.
write_plan() {
  local nodes=
  for i in $(seq "$node_count"); do nodes+="${nodes:+, }{ \"name\": \"n$i\", \"url\": \"$(plan_url "$i")\" }"; done
  cat >plan.json <<PLAN
{
  "format": "fwit-plan", ${2:-}
  "cluster": { "dialect": "$protocol", "nodes": [$nodes] },
  "load": { "entities": 10, "think_ms": $think_ms, "think_jitter_ms": 10, "warmup_s": 2, "duration_s": $1 },
  "subscribers": $subscribers, "verify": true
}
PLAN
}

# until_says TEXT CURL-ARGUMENTS...: waits until the answer contains the text.
until_says() {
  local text=$1 end=$((SECONDS + 600))
  shift
  until curl -s -m 10 "$@" | grep -q -- "$text"; do
    ((SECONDS < end)) || { echo "no answer with $text: curl $*" >&2; exit 1; }
    sleep 0.3
  done
}

# run NAME: runs the plan, and prints fwit's exit code.
run() {
  local code=0
  "$fwit" run plan.json --native ${KEY:+--key-env KEY} "${flags[@]}" -o "$1.json" >"$1.log" 2>&1 || code=$?
  [ -s "$1.json" ]
  echo "$code"
}

# of_run NAME EXPRESSION: a value of a run's file, in Python.
of_run() {
  python3 - "$1.json" "$2" "$counted" "$outcomes" <<'PYTHON'
import json, sys
run = json.load(open(sys.argv[1]))
measured, warm_up = run["totals"], run["warmup_totals"]

def count(totals, operations, outcomes):
    return sum(totals[op][outcome] for op in operations if op in totals for outcome in outcomes)

def writes():
    return sum(count(totals, sys.argv[3].split(), sys.argv[4].split()) for totals in (measured, warm_up))

def failed():
    ended = count(measured, measured, ["issued"]) - count(measured, measured, ["aborted"])
    return 100 - 100 * count(measured, measured, ["ok", "not_found", "conflict"]) / ended

def leader():
    return next((i for i, node in enumerate(run["nodes"], 1) if node["leads"]), 1)

def gap():
    gaps = run.get("leadership", {}).get("gaps", [])
    return f"{max(g['until_s'] - g['from_s'] for g in gaps):.1f} s, " if gaps else ""

print(eval(sys.argv[2]))
PYTHON
}

stop() {
  [ $? = 0 ] || tail -n 5 ./*.log >&3 2>&1 || true
  kill -9 "${pids[@]}" "${helpers[@]}" $(cat ./*.pid 2>/dev/null) 2>/dev/null || true
  wait 2>/dev/null || true
  [ -z "${KEEP:-}" ] || { mkdir -p "$KEEP/$system" && cp ./*.json ./*.log "$KEEP/$system"; }
  rm -rf "$work"
}

one() { # SYSTEM; in a process of its own
  # What a system's file defines: its program; the package and the protocol, if they have another name; `setup` (before
  # the nodes start), `start I` (becomes node I), `prepare` (once they run), `version`, and `writes`: the system's own
  # count, which has the operations `counted` with these `outcomes`; and `subscribers`, if it has events.
  # It may replace `plan_url I` and `scenario`, which prints the row.
  package=$1 protocol=$1 outcomes=ok subscribers=0 helpers=() pids=()
  scheme=http node_count=3 seconds=15 think_ms=10 flags=()
  work=$(mktemp -d)
  chmod 755 "$work"
  cd "$work"
  trap stop EXIT
  setup() { :; }
  plan_url() { node "$1"; }
  source "$files/$1.sh"
  command -v "$program" >/dev/null || PATH=$(install_package "$package" "$program"):$PATH
  for i in 1 2 3; do
    ! curl -s -o /dev/null "$(node $i)" || { echo "another program uses $(node $i)" >&2; exit 1; }
  done
  setup
  for i in $(seq $node_count); do
    start $i >"n$i.log" 2>&1 &
    pids[i]=$!
  done
  prepare >prepare.log 2>&1
  # `grep -m1` ends early, which would be an error of a pipe.
  version >version
  row="| $1 $(grep -om1 '[0-9]\+\.[0-9.]*[0-9]' version)"
  scenario
}

# The default scenario: two runs, and one with a killed node.
scenario() {
  write_plan "$seconds"
  for i in first second; do
    before=$(writes)
    code=$(run $i)
    sleep 1
    ours=$(of_run $i 'writes()')
    theirs=$(($(writes) - before))
    row+=" | $ours / $theirs, code $code"
    [ "$ours" = "$theirs" ] || differ=true
    [ "$code" = 0 ] || alarm=true
  done
  if [ "$node_count" = 1 ]; then echo "$row | – |"; else kill_and_run; fi
  [ -z "${differ:-}" ] || { echo "the counts of writes differ" >&2; exit 1; }
  [ -z "${alarm:-}" ] || { echo "a check did not pass on a healthy cluster" >&2; exit 1; }
}

kill_and_run() {
  # Vault needs ten seconds for a new leader.
  write_plan 30
  leader=$(of_run second 'leader()')
  (sleep 8 && kill -9 "${pids[leader]}") &
  code=$(run killed)
  echo "$row | $(of_run killed 'f"{gap()}{failed():.1f} % failed"'), code $code |"
}

[ $# -gt 0 ] || set -- $(cd "$files" && ls ./*.sh | cut -c3- | sed 's/\.sh$//')
echo '| system | first run: writes | second run: writes | killed |'
echo '| --- | --- | --- | --- |'
failed=0
for system; do
  one "$system" &
  wait $! || { echo "$system failed" >&2; failed=1; }
done
exit $failed
