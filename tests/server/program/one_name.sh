#!/bin/sh
# No two modules have a function or variable of one name: the linker takes whichever it meets first from the archives, without a word, and
# the executable has all of them, libcrocket included.
# usage: one_name.sh CROCKET
cd "$(dirname "$1")" || exit 2
nm --defined-only libcrocket_base.a 2>/dev/null | grep -q ' T ' || { echo "the archives of the modules are not beside $1"; exit 1; }
twice=$(for archive in libcrocket_*.a; do nm --defined-only "$archive" 2>/dev/null | awk 'NF == 3 && $2 ~ /^[TDBRC]$/ { print $3 }' | sort -u; done | sort | uniq -d)
[ -z "$twice" ] || { echo "defined in two modules:"; echo "$twice"; exit 1; }
