# shellcheck shell=bash
# Shared by bench/gate and bench/all.

die() { echo "bench/${0##*/}: $*" >&2; exit 2; }

# is_one_of WORD CHOICE...
is_one_of() {
    local choice
    for choice in "${@:2}"; do [ "$1" != "$choice" ] || return 0; done
    return 1
}

# Prints an executable's absolute path.
resolve() {
    local path
    path=$(type -P -- "$1") || die "'$1' is not an executable"
    readlink -f -- "$path"
}

# Installs Debian's packages, and sets scratch to a temporary directory that all users can read.
prepare_machine() {
    local program
    [ "$(id -u)" = 0 ] || die 'run this as root, which it needs for namespaces and Debian packages'
    for program in dotnet micromamba npm; do
        command -v $program >/dev/null || die "$program is missing from the PATH"
    done
    tests/install debian --bench >&2 || exit 2
    export DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1 PYTHONUNBUFFERED=1
    export DOTNET_ROOT=${DOTNET_ROOT:-$(dirname -- "$(resolve dotnet)")}
    ulimit -Sn 20000 2>/dev/null || ulimit -Sn hard
    umask 022
    scratch=$(mktemp -d) && chmod 755 "$scratch" || exit 2
    trap 'rm -rf "$scratch"' EXIT
}

# copy_dcp PROGRAM DIRECTORY: prints the path of a copy. Servers run as postgres, who may not reach the checkout.
copy_dcp() {
    mkdir -p "$2/bin" || return
    [ ! -f "$1.dll" ] || cp -r "${1%/*}/." "$2/bin" || return
    # A package's executable finds its tools by a relative path.
    [ ! -f "${1%/*}/../libexec/dcp/dcp-tools" ] || install -D "${1%/*}/../libexec/dcp/dcp-tools" "$2/libexec/dcp/dcp-tools" || return
    cp "$1" "$2/bin/dcp" && chmod -R a+rX "$2" && echo "$2/bin/dcp"
}

# print_result NAME OUTCOME SECONDS [NOTE]
print_result() { printf '%-17s %-6s %3d:%02d%s\n' "$1" "$2" $(($3 / 60)) $(($3 % 60)) "${4:+  $4}"; }
