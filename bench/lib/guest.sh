# shellcheck shell=bash
# The host's side of bench/kernels and bench/docker.

# The limit only ends a guest that hangs.
guest_limit=40m

# copy_programs ROOT PROGRAM...: copies programs and their libraries to the same paths under ROOT.
copy_programs() {
    { printf '%s\n' "${@:2}"; ldd "${@:2}" | grep -oP '\s\K/\S+'; } | sort -u | xargs cp -Lu --parents -t "$1"
}

# build_postgres_root ROOT SUPERUSER: a small root file system with BusyBox and this machine's PostgreSQL. Its cluster is
# in /seed/data, because initdb would be slow under emulation. The password is "secret".
build_postgres_root() {
    local postgres applet
    postgres=$(printf '%s\n' /usr/lib/postgresql/*/bin | sort -V | tail -n 1)
    mkdir -p "$1"/{dev,etc,proc,sys,seed} "$1${postgres%/bin}/lib"
    install -d -m 1777 "$1/tmp"
    copy_programs "$1" /bin/busybox "$postgres"/{postgres,psql,pgbench,pg_isready}
    for applet in $(busybox --list); do [ -e "$1/bin/$applet" ] || ln -s busybox "$1/bin/$applet"; done
    ln -s "$postgres"/{postgres,psql,pgbench,pg_isready} "$1/bin"
    cp -r --parents -t "$1" /usr/share/postgresql/*/timezonesets /usr/share/zoneinfo/{Etc,UTC}
    echo "postgres:x:$(id -u postgres):$(id -g postgres)::/tmp:/bin/sh" >"$1/etc/passwd"
    echo secret >"$1/seed/password"
    chown -R postgres: "$1/seed"
    env -C "$1/seed" TZ=UTC runuser -u postgres -- "$postgres/initdb" -D data -U "$2" --no-sync --no-locale -E UTF8 \
        --wal-segsize 1 --pwfile password --auth-host scram-sha-256 --auth-local trust >/dev/null
}

# boot_guest KERNEL INITRD PARAMETERS QEMU_OPTION...: it has no network device, and its console is the standard output.
boot_guest() {
    timeout --foreground $guest_limit qemu-system-x86_64 -accel tcg -cpu Westmere -nodefaults -nic none -display none \
        -serial stdio -no-reboot -kernel "$1" -initrd "$2" -append "console=ttyS0 quiet panic=-1 mitigations=off $3" "${@:4}"
}

# judge_guest NAME COMMAND...: goes by the output, because qemu's exit status says nothing about its guest.
judge_guest() {
    local began=$SECONDS outcome=passed log=${scratch:?}/log
    "${@:2}" </dev/null 2>&1 | tee "$log" || true
    grep -q '^all checks passed' "$log" || outcome=FAILED
    print_result "$1" $outcome $((SECONDS - began))
    [ $outcome = passed ]
}
