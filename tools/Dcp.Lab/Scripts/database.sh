# Controls PostgreSQL on one of a lab's database hosts.
# $1: the host's directory, $2: PostgreSQL's programs, $3 and $4: its user and group ID,
# then one of: create | follow ADDRESS | restart MODE | promote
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
    run initdb -U postgres -A trust -E UTF8 --no-locale --no-sync
    printf 'host %s all all trust\n' all replication >>"$own/data/pg_hba.conf"
    # Keepalives and timeouts keep their defaults, or the drill would not notice the locks of a dead node.
    cat >>"$own/data/postgresql.conf" <<END
listen_addresses = '*'
port = 5432
unix_socket_directories = ''
max_connections = 300
shared_buffers = 64MB
fsync = off
wal_keep_size = 32MB
wal_retrieve_retry_interval = 100ms
END
    control start
    ;;
follow)
    erase
    run pg_basebackup -h "$2" -U postgres --write-recovery-conf --checkpoint fast --no-sync
    control start
    ;;
restart) control restart --mode "$2" ;;
promote) control promote ;;
esac
