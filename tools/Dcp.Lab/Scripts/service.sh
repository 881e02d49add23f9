# Process 1 of a lab's hosts outside of the cluster: those of the clients and of the database.
# $1: the lab's directory, $2: the host's name, then the arguments of network.sh
set -eu
name=$2
mount -n --make-rprivate /
mount -n -t proc proc /proc
hostname "$name"
mount -n -t tmpfs -o mode=1777 tmpfs /dev/shm
bash "$1/scripts/network.sh" "${@:3}"

while :; do
    sleep 86400 &
    wait $! || :
done
