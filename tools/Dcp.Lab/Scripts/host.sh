# Process 1 of a lab's host that is a member of the cluster. All directories with fixed paths in the daemons are the host's own.
# $1: the lab's directory, $2: the host's name, then the arguments of network.sh
set -eu
lab=$1 name=$2
own=$lab/hosts/$name
mount -n --make-rprivate /
mount -n -t proc proc /proc
hostname "$name"
mount -n -t tmpfs -o mode=1777 tmpfs /dev/shm

# The lab's directory is under /run itself, and must be visible in the new one.
mount -n -t tmpfs -o mode=755 tmpfs "$own/run"
mkdir -p "$own/run/${lab#/run/}"
mount -n --rbind "$lab" "$own/run/${lab#/run/}"
mount -n --move "$own/run" /run
mkdir -p /run/lock /run/resource-agents /run/dcp
install -d -m 750 -o hacluster -g haclient /run/crm
mount -n -t tmpfs tmpfs /var/lib/corosync
mount -n --bind "$own/pacemaker" /var/lib/pacemaker
mount -n --bind "$own/log" /var/log
for directory in /etc /usr/sbin /usr/lib/ocf/resource.d; do
    mkdir -p "$own/upper$directory" "$own/work$directory"
    mount -n -t overlay overlay -o "lowerdir=$lab/layers$directory:$directory,upperdir=$own/upper$directory,workdir=$own/work$directory" "$directory"
done
mount -n --bind "$own/corosync" /etc/corosync

# Pacemaker can crash a host through this file, which belongs to the whole machine.
[ ! -e /proc/sysrq-trigger ] || mount -n --bind /dev/null /proc/sysrq-trigger

while [ -e "$lab/delay-boot" ]; do sleep 0.1; done
bash "$1/scripts/network.sh" "${@:3}"
ulimit -n 20000 2>/dev/null || :

setsid corosync -f </dev/null >>/var/log/corosync.out 2>&1 &
until corosync-cfgtool -s >/dev/null 2>&1; do sleep 0.03; done
export PCMK_logfile=/var/log/pacemaker/pacemaker.log PCMK_logfacility=none PCMK_ipc_type=shared-mem
# Like its systemd unit: restarted unless it ended successfully, or with 100, which means that a restart is useless.
{
    until setsid -w pacemakerd -f </dev/null >>/var/log/pacemakerd.out 2>&1 || [ $? = 100 ]; do sleep 0.1; done
} &

# Waiting also reaps orphans, which is a duty of process 1.
while :; do
    sleep 86400 &
    wait $! || :
done
