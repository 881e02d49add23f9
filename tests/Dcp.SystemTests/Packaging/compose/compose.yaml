# Services in the shapes that are common for PgBouncer's images, with only the image changed. For the test, x-user is
# the client's user, x-mode the mode of the mounted files, and x-hook a preStop hook, in which $PID stands for 1.
services:
  url-alone:
    image: dcp
    environment:
      DATABASE_URL: postgres://app:secret@postgres:5432/app
    healthcheck:
      test: ["CMD", "pg_isready", "-h", "localhost"]

  edoburu-parts:
    image: dcp
    environment:
      - DB_HOST=db
      - DB_USER=app
      - DB_PASSWORD=secret
      - POOL_MODE=transaction
      - ADMIN_USERS=postgres,app
    healthcheck:
      test: ["CMD-SHELL", "pg_isready -h 127.0.0.1 -p 5432 -U $DB_USER -d app || exit 1"]
    x-user: anna
    x-hook: [/bin/sh, -c, "killall -0 pgbouncer && kill -INT $PID && sleep 0"]

  edoburu-port:
    image: dcp
    command: ["/usr/bin/pgbouncer", "/etc/pgbouncer/pgbouncer.ini"]
    environment:
      DATABASE_URL: postgresql://app:secret@db/app
      LISTEN_PORT: 7000
      AUTH_TYPE: scram-sha-256
      MAX_CLIENT_CONN: 1000
    healthcheck:
      test: pg_isready -q -d postgresql://app@localhost:7000/app

  edoburu-mounted:
    image: dcp
    environment:
      POOL_MODE: transaction
    volumes:
      - ./edoburu.ini:/etc/pgbouncer/pgbouncer.ini:ro
      - ./userlist.txt:/etc/pgbouncer/userlist.txt:ro
    healthcheck:
      test: ["CMD", "pg_isready", "--host=localhost", "-p6432"]
    x-hook: [sh, -c, "sleep 0 && test $(pidof pgbouncer) = $PID && /bin/kill -INT $PID"]

  edoburu-user:
    image: dcp
    user: "70:0"
    volumes:
      - ./edoburu.ini:/etc/pgbouncer/pgbouncer.ini:ro
      - ./userlist.txt:/etc/pgbouncer/userlist.txt:ro
    healthcheck:
      test: PGPASSWORD=secret psql -U app -p 6432 -h 127.0.0.1 -tA -c "select 1;" -d app >/dev/null
    x-mode: 0640

  bitnami:
    image: dcp
    user: "1001:0"
    environment:
      POSTGRESQL_HOST: postgres
      POSTGRESQL_USERNAME: app
      POSTGRESQL_PASSWORD_FILE: /run/secrets/password
      PGBOUNCER_DATABASE: app
      PGBOUNCER_POOL_MODE: transaction
      PGBOUNCER_INIT_SLEEP_TIME: 5
    volumes:
      - ./password.txt:/run/secrets/password:ro
    healthcheck:
      test: ["CMD-SHELL", "pg_isready -h localhost -p 6432 -U app"]
    x-hook: [/bin/bash, -ec, "echo >/dev/tcp/127.0.0.1/6432; nc -w 1 127.0.0.1 6432 </dev/null; pkill -0 -x pgbouncer; kill -INT $PID"]

  bitnami-mounted:
    image: dcp
    environment:
      POSTGRESQL_USERNAME: app
      POSTGRESQL_PASSWORD: secret
    volumes:
      - ./bitnami.ini:/bitnami/pgbouncer/conf/pgbouncer.ini:ro
      - ./userlist.txt:/bitnami/pgbouncer/conf/userlist.txt:ro
    x-user: anna

  unreadable-users:
    image: dcp
    volumes:
      - ./userlist.txt:/etc/dcp/userlist.txt:ro
    healthcheck:
      test: ["CMD", "pg_isready", "-h", "localhost", "-p", "6432"]
    x-mode: 0600
