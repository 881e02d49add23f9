# Process 1 of a lab's hosts outside of the cluster: those of the clients and of the database.
# $1: the lab's directory, $2: the host's name, $3: its address with the prefix, $4: its IPv6 address
set -eu
name=$2 address=$3 address6=$4
mount -n --make-rprivate /
mount -n -t proc proc /proc
hostname "$name"
mount -n -t tmpfs -o mode=1777 tmpfs /dev/shm
ip link set lo up
until ip link set eth0 up 2>/dev/null; do sleep 0.01; done
ip address add "$address" dev eth0
ip address add "$address6" dev eth0 nodad 2>/dev/null || : # a kernel without IPv6

while :; do
    sleep 86400 &
    wait $! || :
done
