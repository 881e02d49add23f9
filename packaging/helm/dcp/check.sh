#!/bin/sh
# check.sh PATH...: checks the dcp.ini next to it. Each PATH is a file or a volume that only the real pods may have.
# If it is missing or empty here, an error that names it does not count. The slim image has no command but sh.

is_absent() {
    [ -e "$1" ] || return 0
    [ -d "$1" ] || return 1
    for file in "$1"/*; do
        [ ! -e "$file" ] || return 1
    done
}

# is_excused LINE PATH...
is_excused() {
    error=$1
    shift
    for path; do
        case $error in
            *[\ \"]"$path"[/:\ \"]*) ! is_absent "$path" || return 0 ;;
        esac
    done
    return 1
}

report=$(dcp check "${0%/*}/dcp.ini" 2>&1)
status=$? errors=0 excused=0
while IFS= read -r line; do
    case $line in
        *': error: '*)
            errors=$((errors + 1))
            if is_excused "$line" "$@"; then
                # A variable whose file is missing hides all other errors.
                case $line in DCP_*_FILE:*) unset "${line%%:*}" && exec /bin/sh "$0" "$@" ;; esac
                excused=$((excused + 1))
                line="$line (ignored, because the pods may have this file)"
            fi
            ;;
    esac
    printf '%s\n' "$line"
done <<END
$report
END
[ $status = 1 ] && [ $errors -gt 0 ] && [ $excused = $errors ] || exit $status
