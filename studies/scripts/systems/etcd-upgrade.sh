# A rolling upgrade of etcd from conda-forge's release to the one on PATH, in which n2 takes 8 s to start. In a second
# run, the first member does not return.
# shellcheck shell=bash disable=SC2034,SC2154,SC1091 # systems.sh sources this file, and shares its variables.
source "$files/etcd.sh"
newer=$(command -v etcd) || { echo "install a newer etcd, such as Debian's etcd-server" >&2; exit 1; }
program=$(install_package etcd etcd)/etcd
version() { "$program" --version; }
scenario() {
  for i in 1 2 3; do echo "${pids[i]}" >"n$i.pid"; done
  {
    declare -p scheme etcd_flags newer
    declare -f node start
    cat <<'UPGRADE'
program=$newer old=$(cat "$1.pid")
kill "$old"
while ps -o stat= -p "$old" | grep -qv Z; do sleep 0.05; done
[ -z "${2:-}" ] || exit 0
{ [ "$1" != n2 ] || sleep 8; start "${1#n}"; } >>"$1.log" 2>&1 &
echo $! >"$1.pid"
UPGRADE
  } >upgrade.sh
  write_plan 50 '"chaos": ["at 2s: rolling upgrade"], "thresholds": ["outage < 3s"],'
  flags=(--fault "upgrade=bash upgrade.sh \${node}")
  upgraded=$(run upgraded)
  versions=$(for i in 1 2 3; do curl -s "$(node $i)/version" | cut -d'"' -f4; done | sort -u)
  steps='run["faults"][0]["rolling"]["steps"]'
  downtimes=$(of_run upgraded "', '.join('%s %.1f s' % (s['node'], s['downtime_us'] / 1e6) for s in $steps)")
  outage=$(of_run upgraded 'run["thresholds"][0]["words"]')
  write_plan 25 '"chaos": ["at 2s: rolling upgrade within 10s"],'
  flags=(--fault "upgrade=bash upgrade.sh \${node} stay-down")
  broken=$(run broken)
  echo "$row to $versions | down: $downtimes | longest outage $outage, code $upgraded | a member does not return: code $broken |"
  [ "$upgraded $broken $(of_run upgraded "any(s['also_down'] for s in $steps)")" = '0 99 False' ]
  "$newer" --version | grep -F "$versions" >/dev/null
}
