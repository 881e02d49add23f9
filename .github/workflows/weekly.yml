# Runs the checks that take too long for a pull request, and shows that the benchmarks still work.
name: weekly

on:
  schedule:
    - cron: "17 3 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  check:
    name: ${{ matrix.name }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - name: gate
            command: DCP_TRANSPORT=sockets bench/gate
          - name: test
            command: DCP_TEST_SWAP_TRANSPORTS=1 ./test --slow
          - name: kernels
            command: bench/kernels "$(./dcp --native --which)" "$(tests/last-release --native)" trixie gvisor
          - name: docker
            command: tests/install debian && ./package image && bench/docker
          - name: fuzz
            command: apt-get --yes --no-install-recommends install afl++ && tests/fuzz
            archive: fuzz.tar.gz
          - name: bench
            command: bench/all --tiny
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container:
      # The oldest supported C library. The tests make namespaces, and need a process 1 that reaps orphans.
      image: debian:12
      options: --privileged --init
      # The applications and the complete hosts need overlay mounts, which cannot write to the container's own overlay.
      volumes:
        - /tmp
        - /var/cache/dcp-test-hosts
    steps:
      - name: Install the build tools
        run: |
          apt-get update
          apt-get --yes --no-install-recommends install bzip2 ca-certificates curl gcc git libc6-dev libicu72 xz-utils
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: ${{ matrix.command }}
      # The names of AFL++'s files contain colons, which upload-artifact rejects.
      - name: Pack the fuzzer's results
        if: ${{ !cancelled() && matrix.archive }}
        run: tar --create --gzip --exclude=program --file artifacts/${{ matrix.archive }} artifacts/${{ matrix.name }}
      - uses: actions/upload-artifact@v4
        if: ${{ !cancelled() }}
        with:
          name: ${{ matrix.name }}
          path: artifacts/${{ matrix.archive || matrix.name }}
          if-no-files-found: ignore
