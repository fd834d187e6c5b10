#!/bin/bash
# coverage.sh [--sim-seeds N] [--json] [--document] [--missing] [MODULE...] -- reports which lines and
# branches of the cores the unit tests and the simulator run. ./dev coverage calls it. --document
# prints the sums of the modules as a table in Markdown.
set -euo pipefail

# shellcheck source=tools/lib.sh
source tools/lib.sh

modules=(lib/base lib/value lib/wire paxos ring shard router)
seeds=100
report=()
while (($# > 0)); do
    case $1 in
    --sim-seeds)
        seeds=${2:-}
        [[ $seeds =~ ^[1-9][0-9]*$ ]] || refuse "coverage: --sim-seeds needs a number, such as 100, not '$seeds'"
        shift
        ;;
    --json) report+=(--json) ;;
    --document) report+=(--document) ;;
    --missing) report+=(--missing) ;;
    -*) refuse "coverage: there is no option $1; there are --sim-seeds N, --json, --document, --missing, then modules" ;;
    *)
        # Refuse a wrong name now, because the runs take many minutes.
        [[ $1/ =~ ^($(IFS="|" && echo "${modules[*]}"))/ ]] ||
            refuse "coverage: there is no module $1; there are ${modules[*]}"
        report+=("$1")
        ;;
    esac
    shift
done

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
output_base=$(bazel info output_base 2>/dev/null)-coverage

covered() {
    bazel --output_base="$output_base" "$1" --config=coverage --symlink_prefix=/ --noshow_progress \
        --ui_event_filters=-info "${@:2}"
}

# Run the tests of the cores, but not the purity tests: these would refuse the counters as variables.
bazel query --noshow_progress "let all = tests(//tests/golden/... + $(
    printf '//tests/unit/%s/... + ' "${modules[@]}"
)set()) in \$all except filter('/driver', \$all) except attr(tags, 'purity', \$all)" \
    >"$work/tests" 2>/dev/null
say "building with counters" >&2
{ cat "$work/tests" && echo //tests/sim; } >"$work/targets"
covered build --jobs="$(nproc)" --target_pattern_file="$work/targets" >&2

bin=$(covered info bazel-bin 2>/dev/null)
root=$(covered info execution_root 2>/dev/null)

# Each kind of run writes its counters to its own directory. GCOV_PREFIX_STRIP removes /proc/self/cwd.
say "running the unit tests" >&2
covered test --local_test_jobs=2 --nocache_test_results --keep_going --test_env=GCOV_PREFIX="$work/unit" \
    --test_env=GCOV_PREFIX_STRIP=3 --target_pattern_file="$work/tests" >"$work/said" 2>&1 </dev/null ||
    { grep -E 'FAILED|TIMEOUT' "$work/said" >&2 && say "(some tests failed, above)" >&2; }

say "running $seeds seeds" >&2
seq 1 "$seeds" >"$work/seeds"
GCOV_PREFIX="$work/sim" GCOV_PREFIX_STRIP=3 "$bin/tests/sim/sim" --replay "$work/seeds" >"$work/said" 2>&1 ||
    { tail -5 "$work/said" >&2 && say "(a seed failed, above)" >&2; }

tools/coverage.py --root "$root" --unit "$work/unit" --sim "$work/sim" "${report[@]}"
