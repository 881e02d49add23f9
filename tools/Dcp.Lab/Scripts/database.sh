# Controls PostgreSQL on one of a lab's database hosts.
# $1: the host's directory, $2: PostgreSQL's programs, $3 and $4: its user and group ID,
# then one of: create [DIRECTORY] | follow ADDRESS | restart MODE | start | stop | reload | promote
set -eu
own=$1 programs=$2 uid=$3 gid=$4
shift 4
run() { setpriv --reuid="$uid" --regid="$gid" --clear-groups "$programs/$1" -D "$own/data" "${@:2}"; }
control() { run pg_ctl --log "$own/postgres.log" --wait --timeout 120 "$@"; }
erase() {
    rm -rf "$own/data"
    install -d -m 700 -o "$uid" -g "$gid" "$own/data"
    install -o "$uid" -g "$gid" /dev/null "$own/postgres.log"
}

case $1 in
create)
    erase
    if [ $# -gt 1 ]; then
        mv -T "$own/data" "$2"
        ln -s "$2" "$own/data"
    fi
    run initdb -U postgres -A trust -E UTF8 --no-locale --no-sync
    printf 'host %s all all trust\n' all replication >>"$own/data/pg_hba.conf"
    # Keepalives and timeouts keep their defaults, or the drill would not notice the locks of a dead node.
    cat >>"$own/data/postgresql.conf" <<END
listen_addresses = '*'
port = 5432
unix_socket_directories = ''
max_connections = 1200
shared_buffers = 64MB
fsync = off
wal_keep_size = 32MB
wal_retrieve_retry_interval = 100ms
END
    # A database on a disk is measured. It commits durably, and keeps the statistics that a report charts.
    [ $# = 1 ] || cat >>"$own/data/postgresql.conf" <<END
fsync = on
shared_buffers = 512MB
max_wal_size = 4GB
checkpoint_timeout = 1h
shared_preload_libraries = pg_stat_statements
track_io_timing = on
track_wal_io_timing = on
END
    control start
    ;;
follow)
    erase
    run pg_basebackup -h "$2" -U postgres --write-recovery-conf --checkpoint fast --no-sync
    control start
    ;;
restart) control restart --mode "$2" ;;
start | stop | reload | promote) control "$1" ;;
esac
