#!/usr/bin/env bash
# shellcheck shell=bash
# Starts WebKitGTK's driver on a virtual display and a free port, and prints the port as geckodriver does.
set -euo pipefail
for program in xvfb-run WebKitWebDriver; do
  command -v "$program" >/dev/null || { echo "$program is missing: apt install webkit2gtk-driver xvfb xauth"; exit 1; }
done
port=$(python3 -c 'import socket; s = socket.socket(); s.bind(("127.0.0.1", 0)); print(s.getsockname()[1])')
xvfb-run --auto-servernum --server-args='-screen 0 1280x1000x24' WebKitWebDriver --port="$port" &
curl -fs --noproxy '*' --retry 50 --retry-delay 1 --retry-connrefused "http://127.0.0.1:$port/status" >/dev/null
echo "Listening on 127.0.0.1:$port"
wait
