#!/usr/bin/env bash
# Installs each package of a folder into a new Debian 12 root with the network off, and has `fwit demo` serve the page
# there. Needs root, debootstrap and unshare. `cargo xtask prove packages` runs it.
set -euo pipefail
packages=$(realpath "$1")
root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
debootstrap --variant=minbase --include=curl,python3-pip bookworm "$root" >"$root.log" 2>&1 || { tail "$root.log"; exit 1; }
rm "$root.log"
cp "$packages"/* "$root/opt/"

cat >"$root/opt/try.sh" <<'TRY'
set -euo pipefail
began=$(date +%s%N)
fwit demo --no-open >/tmp/demo.log 2>&1 &
demo=$!
for _ in $(seq 600); do
  grep -q '^page: ' /tmp/demo.log && break
  kill -0 "$demo" || { cat /tmp/demo.log; exit 1; }
  sleep 0.05
done
page=$(sed -n 's/^page: //p' /tmp/demo.log | cut -d'#' -f1)
html=$(curl -fsS "$page")
program=$(grep -o 'fwit-[0-9a-f]*/page_bg.wasm' <<<"$html" | head -n 1)
bytes=$(curl -fsS "$page$program" | wc -c)
took=$((($(date +%s%N) - began) / 1000000))
kill -INT "$demo"
wait "$demo" || true
[ "$bytes" -gt 1000000 ] || { echo "the program of the page has $bytes bytes"; exit 1; }
echo "$1: fwit demo serves the page after $took ms"
TRY

# A process group and a network of its own: only loopback is there.
inside() {
  unshare --net --pid --fork --mount sh -c '
    mount -t proc proc "$1/proc" && chroot "$1" python3 -c "
import fcntl, socket, struct
s = socket.socket()
fcntl.ioctl(s, 0x8914, struct.pack(\"16sh\", b\"lo\", 0x49))  # SIOCSIFFLAGS: loopback up
" && shift && exec chroot "$0" bash -euc "$@"' "$root" "$root" "$@"
}

inside 'cd /opt && tar -xzf fwit-*.tar.gz -C /tmp && install /tmp/fwit-*/fwit /usr/local/bin && bash try.sh archive && rm /usr/local/bin/fwit'
inside 'pip install --quiet --no-index --break-system-packages /opt/fwit-*.whl && bash /opt/try.sh wheel && pip uninstall --quiet --yes --break-system-packages fwit'
inside 'dpkg -i /opt/fwit_*.deb >/dev/null && bash /opt/try.sh deb'
