# etcd with client certificates, through the gateway.
# shellcheck shell=bash disable=SC2034,SC2154,SC1091 # systems.sh sources this file, and shares its variables.
source "$files/etcd-certificates.sh"
prepare() {
  until_says true "$(node 1)/health"
  "$fwit" gateway --protocol etcd --token --port 0 "${flags[@]}" \
    --node "n1=$(node 1)" --node "n2=$(node 2)" --node "n3=$(node 3)" >gateway.txt &
  helpers+=($!)
  until grep -qs '^ready' gateway.txt; do kill -0 "${helpers[0]}"; sleep 0.1; done
  flags=()
}
plan_url() { awk -v name="n$1" '$2 == name { print $3 }' gateway.txt; }
