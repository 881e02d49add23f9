# shellcheck shell=bash
# The guest's side of bench/kernels and bench/docker. The caller defines show_logs.

fail() {
    show_logs
    echo "FAILED: $*"
    exit 1
}

# check NAME EXPECTED RESULT
check() {
    [ "$2" = "$3" ] || fail "$1: expected $2, got $3"
    echo "passed at $SECONDS s: $1"
}

wait_until() {
    local deadline=$((SECONDS + 300))
    until "$@"; do
        [ $SECONDS -lt $deadline ] || fail "timed out: $*"
        sleep 1
    done
}
