# A host for the samples of the guides, in its own namespaces: 127.0.0.1 has a PostgreSQL on port 5432, every 10.x.x.x
# is this host, and /etc, /run, /tmp and /var/log are writable. The test sets SCRATCH, DCP and POSTGRES, and appends the
# samples. All processes end with the first one of the namespace.
set -eE
place=start
trap 'echo "FAILED at $place"' ERR
exec </dev/null
unset "${!DCP_@}" DATABASE_URL

ip link set lo up
ip route add local 10.0.0.0/8 dev lo
mount -t tmpfs tmpfs /run
mkdir -p /run/{scratch,program,dcp}
mount --bind "$SCRATCH" /run/scratch
mount --bind "${DCP%/*}" /run/program
SCRATCH=/run/scratch DCP=/run/program/${DCP##*/}
mkdir "$SCRATCH"/{bin,home,etc,log,data}
cp -a /etc/. "$SCRATCH/etc"
mount --bind "$SCRATCH/etc" /etc
mount --bind "$SCRATCH/log" /var/log
mount -t tmpfs tmpfs /tmp
mkdir -p /etc/dcp/certs /etc/haproxy /etc/pgbouncer
openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=dcp -keyout /etc/dcp/certs/dcp.key -out /etc/dcp/certs/dcp.crt 2>/dev/null
cp /etc/dcp/certs/dcp.crt /etc/dcp/certs/ca.crt
ln -s "$DCP" "$SCRATCH/bin/dcp"
export PATH=$SCRATCH/bin:$POSTGRES:$PATH HOME=$SCRATCH/home PGCONNECT_TIMEOUT=20
echo '10.0.0.11 pg1 pg2 pg3 db1.example my-cluster.example' >>/etc/hosts
touch /etc/dcp/local.ini /etc/dcp/dcp.keytab
printf '"%s" "secret"\n' app admin anna ben batch nightly alice bob >/etc/dcp/userlist.txt
echo 'hostssl all all all scram-sha-256' >/etc/dcp/hba.conf
echo '*:*:*:*:secret' >"$HOME/.pgpass"
chmod 600 "$HOME/.pgpass"

# As the packages make it.
getent passwd dcp >/dev/null || useradd --system --user-group --no-create-home dcp
chgrp -R dcp /etc/dcp
chmod 640 /etc/dcp/certs/dcp.key
as_dcp() { setpriv --reuid=dcp --regid=dcp --init-groups "$@"; }

chown postgres "$SCRATCH/data"
as_postgres() { (cd / && exec setpriv --reuid=postgres --regid=postgres --init-groups "$@"); }
as_postgres "$POSTGRES/initdb" -D "$SCRATCH/data" -U postgres -A trust --no-sync >"$SCRATCH/initdb.log"
as_postgres "$POSTGRES/postgres" -D "$SCRATCH/data" -c port=5432 -c listen_addresses=127.0.0.1 -c unix_socket_directories= \
    -c fsync=off -c max_connections=200 >"$SCRATCH/postgres.log" 2>&1 &

cat >/etc/haproxy/haproxy.cfg <<'END'
defaults
    mode tcp
    timeout connect 5s
    timeout client 180s
    timeout server 180s
listen pgsql_in
    bind *:5433
    balance leastconn
    server pgb1 10.0.0.1:6432 check
END

cat >/etc/pgbouncer/pgbouncer.ini <<'END'
[databases]
app = host=127.0.0.1
[pgbouncer]
listen_addr = *
listen_port = 6432
auth_file = /etc/dcp/userlist.txt
END

# wait_for PORT: waits until a program listens on it.
wait_for() {
    local i
    for ((i = 0; i < 600; i++)); do
        (: >"/dev/tcp/127.0.0.1/$1") 2>/dev/null && return
        sleep 0.05
    done
    echo "nothing listens on port $1"
    return 1
}

query() { psql -X -q -v ON_ERROR_STOP=1 -h 127.0.0.1 "$@"; }
wait_for 5432
until query -U postgres -c 'select 1' >/dev/null 2>&1; do sleep 0.05; done
query -U postgres -c "create role app login createrole password 'secret'" -c 'create database app owner app'

# check_file FILE: checks a sample; if it is only a part of a file, as an addition to a small one.
check_file() {
    grep -q '^\[databases\]' "$1" || { printf '[databases]\napp = host=127.0.0.1\n'; cat "$1"; } >"$1.whole"
    [ ! -e "$1.whole" ] || mv "$1.whole" "$1"
    grep -q '^auth_file' "$1" || printf '[pgbouncer]\nauth_file = /etc/dcp/userlist.txt\n' >>"$1"
    as_dcp dcp check "$1"
}

# check_access: the service's account can read every file that the samples have put in /etc/dcp, and others no key.
check_access() {
    local wrong
    wrong=$(cd / && as_dcp find /etc/dcp ! -readable -o -name '*.key' -perm /o=r)
    [ -z "$wrong" ] || { echo "wrong permissions: $wrong"; return 1; }
}
