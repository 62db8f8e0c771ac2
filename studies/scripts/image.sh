#!/usr/bin/env bash
# Checks the container image in a folder without a container engine: unpacks it, and lets its user serve the page and send a
# run to a host name. Needs root, skopeo and umoci. `cargo xtask prove packages` runs it.
set -euo pipefail
archive=$(realpath "$1"/*.oci.tar)
work=$(mktemp -d)
cd "$work"
trap 'kill $(jobs -p) 2>/dev/null; wait; rm -rf "$work"' EXIT
skopeo copy --quiet "oci-archive:$archive" oci:layout:fwit
umoci unpack --image layout:fwit bundle
root=bundle/rootfs
user=$(skopeo inspect --config --format '{{.Config.User}}' oci:layout:fwit)
test "$user" = 65532:65532 -a ! -e $root/bin/sh -a -s $root/etc/ssl/certs/ca-certificates.crt
skopeo inspect "docker-archive:$archive:localhost/fwit:$(skopeo list-tags "docker-archive:$archive" | grep -oE '[0-9]+\.[0-9]+\.[0-9]+')" >/dev/null
# Only Mozilla's roots, and none of this machine's own.
diff <(grep . /usr/share/ca-certificates/mozilla/*.crt -h | sort) <(sort $root/etc/ssl/certs/ca-certificates.crt)
test -s $root/usr/share/doc/libc6/copyright -a -s $root/usr/share/doc/ca-certificates/copyright
grep -c -e '^==== hyper-' -e '^==== leptos-' $root/usr/share/doc/fwit/THIRD-PARTY-LICENSES >/dev/null
# A container engine writes this file.
echo '127.0.0.1 store' >$root/etc/hosts
fwit=(chroot "--userspec=$user" "$root" /usr/bin/fwit)
get() { curl -fsS --retry 30 --retry-delay 1 --retry-connrefused "http://127.0.0.1:9470/$1" 2>/dev/null; }

"${fwit[@]}" serve --address 127.0.0.1 --port 9470 >/dev/null 2>&1 &
program=$(get '' | grep -o 'fwit-[0-9a-f]*/page_bg.wasm')
test "$(get "$program" | wc -c)" -gt 1000000
get docs/ab.html | grep -c -- --load >/dev/null

python3 -m http.server --bind 127.0.0.1 --directory $root/tmp 9471 >/dev/null 2>&1 &
curl -fs --retry 30 --retry-delay 1 --retry-connrefused http://127.0.0.1:9471/ >/dev/null
echo 'curl http://store:9471/' | "${fwit[@]}" protocol - --plan |
  sed -E 's/"duration_s": [0-9.]+/"duration_s": 2/; s/"entities": [0-9]+/"entities": 2/' >$root/tmp/plan.json
"${fwit[@]}" run /tmp/plan.json --native -o /tmp/run.json 2>/dev/null | grep 'Errors: 0'
echo "image: $(du -m "$archive" | cut -f1) MB; it serves the page and the manual, and sends a run to a host name"
