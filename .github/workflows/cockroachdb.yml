# Tries dcp on three nodes of a CockroachDB release. Started by hand, because CockroachDB has its own license terms.
name: cockroachdb

on:
  workflow_dispatch:
    inputs:
      version:
        description: The CockroachDB release to download under its license, such as v25.4.2
        required: true
        type: string

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  trial:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    env:
      NODES: 127.0.0.11:26257,127.0.0.12:26257,127.0.0.13:26257
      DCP: artifacts/bin/dcp
      OUT: artifacts/cockroachdb-trial
    steps:
      - name: Download CockroachDB
        env:
          VERSION: ${{ inputs.version }}
        run: |
          [[ $VERSION =~ ^v[0-9]+\.[0-9]+\.[0-9]+(-[a-z]+\.[0-9]+)?$ ]] || { echo "The version must look like v25.4.2."; exit 1; }
          curl -fsSL "https://binaries.cockroachdb.com/cockroach-$VERSION.linux-amd64.tgz" | tar -xz -C "$RUNNER_TEMP"
          echo "$RUNNER_TEMP/cockroach-$VERSION.linux-amd64" >>"$GITHUB_PATH"
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - run: ./dcp --native
      - name: Start the cluster
        timeout-minutes: 5
        run: |
          mkdir -p "$OUT"
          for host in 127.0.0.1{1,2,3}; do
            cockroach start --insecure --store="$RUNNER_TEMP/$host" --listen-addr="$host:26257" \
              --http-addr="$host:8080" --join="$NODES" >"$OUT/node-$host.log" 2>&1 &
          done
          until cockroach init --insecure --host=127.0.0.11; do sleep 1; done
          sql() { cockroach sql --insecure --host=127.0.0.11 --format=csv -e "$1"; }
          # The second name is that of 23.1 and earlier.
          sql "SET CLUSTER SETTING server.shutdown.initial_wait = '8s'" ||
            sql "SET CLUSTER SETTING server.shutdown.drain_wait = '8s'"
          for host in 127.0.0.1{1,2,3}; do
            until curl -fs "http://$host:8080/health?ready=1"; do sleep 1; done
          done
      - name: Compare the cluster's responses with the expected ones
        id: responses
        run: PGHOST=${NODES//:26257/} PGUSER=root bench/cockroachdb-check | tee "$OUT/responses.log"
      - name: Run the check, the workloads and a drain
        if: ${{ !cancelled() && steps.responses.outcome != 'skipped' }}
        run: |
          bench/cockroachdb-trial "postgresql://root@$NODES/defaultdb?sslmode=disable" flavor=cockroachdb \
            cockroach node drain --self --insecure --host=127.0.0.13
      - uses: actions/upload-artifact@v4
        if: ${{ !cancelled() }}
        with:
          name: cockroachdb-trial
          path: ${{ env.OUT }}
