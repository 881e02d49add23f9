# Builds, tests and signs a tag of `./package release`, and leaves a draft of the release for a maintainer to publish.
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  build:
    strategy:
      matrix:
        include:
          - runner: ubuntu-24.04
            kinds: deb tar rpm image sbom chart tool
          # The chart and the .NET tool are the same for all processors.
          - runner: ubuntu-24.04-arm
            kinds: deb tar rpm image sbom
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 150
    container:
      # The oldest supported C library. The tests make namespaces, and need a process 1 that reaps orphans.
      image: debian:12
      options: --privileged --init
      # The complete hosts need overlay mounts, which cannot write to the container's own overlay.
      volumes:
        - /tmp
        - /var/cache/dcp-test-hosts
    env:
      DCP_MAINTAINER: ${{ vars.DCP_MAINTAINER }}
    steps:
      - name: Install the build tools, and the newest libraries for the image
        run: |
          apt-get update
          apt-get --yes upgrade
          apt-get --yes --no-install-recommends install bzip2 ca-certificates curl gcc git libc6-dev libicu72 rpm xz-utils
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
      - run: ./package version "$GITHUB_REF_NAME"
      - run: ./test --all
      - run: ./package ${{ matrix.kinds }}
      - run: ./package test
      - run: bench/docker
        if: runner.arch == 'X64'
      - uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.runner }}
          path: artifacts/packages/dcp*
          if-no-files-found: error

  sign:
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      contents: write
      id-token: write
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v4
        with:
          path: artifacts/packages
          merge-multiple: true
      - uses: sigstore/cosign-installer@v4.0.0
      - run: ./package sign
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes "See CHANGELOG.md." artifacts/packages/*
        env:
          GH_TOKEN: ${{ github.token }}
