# shellcheck shell=sh
# Replaces `fwit` in the manual's examples, so that each ends within seconds. $FWIT is the binary.

# Starts a command that runs until Ctrl-C, and stops it once it has printed the page's address.
until_serving() {
  : >index.html
  rm -f serving && mkfifo serving
  "$FWIT" "$@" --page . >serving &
  exec 3<serving
  grep -q -E '^(page|open): ' <&3
  kill $!
  wait $! || true
}

# Runs a load for $LOAD_DURATION, instead of the example's own -z.
run_briefly() {
  previous=
  for word; do
    shift
    [ "$word" = -z ] || [ "$previous" = -z ] || set -- "$@" "$word"
    previous=$word
  done
  "$FWIT" "$@" -z "$LOAD_DURATION" --set load.warmup=0s
}

shorten_plans() {
  for file in plan.json clients.json; do
    [ ! -s $file ] || sed -i.bak -E 's/"duration(_s)?": [^,} ]+/"duration": 6/; s/"warmup(_s)?": [^,} ]+/"warmup": 0/
      s/"(entities|clients)": [0-9]+/"clients": 5/; s/"pairs": 10, "period": "8s", "settle": "2s"/"pairs": 2, "period": 2, "settle": 0.5/' $file
  done
}

fwit() {
  [ -n "$LOAD_DURATION" ] || shorten_plans
  case "$*" in
    serve*) until_serving "$@" --port 0 ;;
    open*) until_serving "$@" --no-open ;;
    gateway*) until_serving "$@" --port "$GATEWAY_PORT" --page-port 0 ;;
    ab*) "$FWIT" "$@" --pairs 2 --period 2 ;;
    capacity*) "$FWIT" "$@" --time 20 ;;
    *--stage*) "$FWIT" "$@" ;;
    "run $2 --sim"*)
      "$FWIT" plan "$2" | sed -E 's/"duration_s": [0-9.]+/"duration_s": 60/' >preset.json
      shift 2
      "$FWIT" run preset.json "$@" ;;
    *" -n "*) "$FWIT" "$@" ;;
    run*) if [ -n "$LOAD_DURATION" ]; then run_briefly "$@"; else "$FWIT" "$@"; fi ;;
    *) "$FWIT" "$@" ;;
  esac
}
