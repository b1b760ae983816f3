#!/bin/sh
# usage: search.sh TARGET SECONDS [SEED]    Runs libFuzzer on one target of build/fuzz. Its corpus grows in build/fuzz-corpus.
set -u
cd "$(dirname "$0")/../../.." || exit 2
corpus=build/fuzz-corpus/$1 seeds=tests/unit/fuzz/corpus/$1 log=build/fuzz-$1.log
mkdir -p "$corpus"
[ -d "$seeds" ] || seeds=
# shellcheck disable=SC2086
if "build/fuzz/tests/fuzz_$1" -max_total_time="$2" -seed="${3:-0}" -rss_limit_mb=4096 -print_final_stats=1 -artifact_prefix="$corpus-" \
    "$corpus" $seeds >"$log" 2>&1; then
    echo "fuzz $1: no finding, $(sed -n 's/stat::number_of_executed_units: //p' "$log") runs"
else
    tail -n 40 "$log"
    echo "FAIL  fuzz $1: all output is in $log"
    exit 1
fi
