# shellcheck shell=bash
# The guests of tests/watchdog: ha1 to ha3 at 10.0.0.1 to 10.0.0.3, each with its own emulated watchdog.
image=/var/cache/dcp-test-hosts/watchdog
logs=$PWD/artifacts/watchdog

# Emulated guests are too slow for a cluster's timeouts, so their clocks and watchdogs run slower by this factor.
slowdown=${DCP_TEST_SLOWDOWN:-5}

# SBD's package is only downloaded here. Each guest installs it, so that none of its code runs on this machine.
build_image() {
    local root=$image/root
    rm -rf "$image"
    mkdir -p "$image"
    # shellcheck disable=SC2016 # the hooks' own variables
    mmdebstrap --quiet --variant=apt --dpkgopt=force-unsafe-io \
        --include='linux-image-amd64 systemd-sysv udev dbus iproute2 procps adduser openssh-server libaio1
            corosync pacemaker pacemaker-cli-utils' \
        --setup-hook='mkdir -p "$1"/etc/initramfs-tools/conf.d "$1"/usr/share/initramfs-tools/modules.d' \
        --setup-hook='echo MODULES=list >"$1"/etc/initramfs-tools/conf.d/guest' \
        --setup-hook='printf "%s\n" virtio_pci virtio_blk virtio_net ext4 >"$1"/usr/share/initramfs-tools/modules.d/guest' \
        --customize-hook='cd "$1"/root && APT_CONFIG=$MMDEBSTRAP_APT_CONFIG apt-get -qq -o APT::Sandbox::User=root download sbd' \
        bookworm "$root"
    ssh-keygen -q -t ed25519 -N '' -f "$image/key"
    install -D -m 600 "$image/key.pub" "$root/root/.ssh/authorized_keys"
    rm -f "$root/etc/hostname" "$root"/etc/systemd/system/{{getty,timers}.target.wants/*,multi-user.target.wants/{corosync,pacemaker,logd}.service}
    # Init scripts and generators make systemd's reloads more frequent and slower.
    rm -f "$root"/etc/init.d/* "$root"/usr/lib/systemd/system-generators/*
    : >"$root/etc/resolv.conf"
    # shellcheck disable=SC2016 # udev's variable
    echo 'ACTION=="add", KERNEL=="eth0", IMPORT{cmdline}="address",' \
        'RUN+="/bin/ip address add $env{address} dev eth0", RUN+="/bin/ip link set eth0 up"' >"$root/etc/udev/rules.d/90-lan.rules"
    cp -L "$root"/{vmlinuz,initrd.img} "$image"
    mke2fs -qF -t ext4 -d "$root" "$image/disk.new" 4G >/dev/null
    rm -rf "$root"
    mv "$image/disk.new" "$image/disk"
}

# Without norandmaps, qemu would translate each program again whenever it starts.
boot() {
    ip tuntap add "tap$1" mode tap
    ip link set "tap$1" master br0 up
    LD_PRELOAD=/usr/lib/x86_64-linux-gnu/faketime/libfaketimeMT.so.1 FAKETIME="+0 x$(awk "BEGIN { print 1 / $slowdown }")" \
        setsid qemu-system-x86_64 -accel tcg -cpu Westmere -m 1G -nodefaults -display none -serial "file:$logs/ha$1.log" \
        -device i6300esb -action watchdog=reset -device virtio-rng-pci \
        -debugcon "file:$logs/firmware$1.log" -global isa-debugcon.iobase=0x402 \
        -netdev "tap,id=lan,ifname=tap$1,script=no,downscript=no" \
        -device "virtio-net-pci,netdev=lan,romfile=,mac=52:54:00:00:00:0$1" \
        -drive "file=$image/disk,format=raw,if=virtio,snapshot=on" -kernel "$image/vmlinuz" -initrd "$image/initrd.img" \
        -append "root=/dev/vda rw console=ttyS0 quiet mitigations=off norandmaps no_timer_check tsc=reliable cryptomgr.notests
            net.ifnames=0 address=10.0.0.$1/24 systemd.hostname=ha$1
            systemd.journald.forward_to_console=1 systemd.journald.max_level_console=notice" </dev/null &
}

# on NODE COMMAND...
on() {
    ssh -q -F none -i "$image/key" -o BatchMode=yes -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null \
        -o KexAlgorithms=curve25519-sha256 -o ConnectTimeout=60 -o ServerAliveInterval=20 "root@10.0.0.$1" "${@:2}"
}

unplug() { ip link set "tap$1" nomaster; }

plug() { ip link set "tap$1" master br0; }

# The firmware logs a reset long before the kernel could.
count_boots() { grep -c 'Booting from ROM' "$logs/firmware$1.log"; }

last_boot() { stat -c %Y "$logs/firmware$1.log"; }
