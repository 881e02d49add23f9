#!/bin/bash
# Configures a lab host's interfaces, as soon as the switch has plugged them in.
# $1: the IPv6 address of eth0 with its prefix, then the IPv4 address of each interface
set -eu
ip link set lo up
number=0
for address in "${@:2}"; do
    until ip link set "eth$number" up 2>/dev/null; do sleep 0.01; done
    ip address add "$address" dev "eth$number"
    number=$((number + 1))
done
ip address add "$1" dev eth0 nodad 2>/dev/null || : # a kernel without IPv6
