#!/bin/bash
# compilers.sh COMPILER... -- builds the simulator with each compiler, and compares the hashes of its first seeds.
# The simulator is deterministic. So two hashes differ only if a compiler has miscompiled a line, or if the code relies on
# something that C leaves open.
set -euo pipefail

# shellcheck source=tools/lib.sh
source tools/lib.sh

(($# >= 2)) || refuse "name at least two compilers, such as: tools/compilers.sh gcc clang-22"
results=.torc/compilers
mkdir -p "$results"

# hashes PROGRAM -- prints a line for each run.
hashes() {
    local options seed last
    for options in "--consensus paxos" "--consensus raft" "--consensus mixed --collections"; do
        for seed in {1..10}; do
            # shellcheck disable=SC2086
            last=$("$1" --seed "$seed" $options | tail -1) || fail "this run failed: $1 --seed $seed $options"
            [[ $last == *hash=* ]] || fail "this run printed no hash: $1 --seed $seed $options"
            echo "$options: $last"
        done
    done
}

status=0
for compiler; do
    program=$results/sim-${compiler##*/}
    say "$compiler"
    CC=$compiler TORC_WARNINGS=show tools/bazel build --repo_env=CC="$compiler" --ui_event_filters=-info //tests/sim
    install bazel-bin/tests/sim/sim "$program"
    hashes "$program" >"$program.txt"
    diff -U0 "$results/sim-${1##*/}.txt" "$program.txt" || status=1
done
((status == 0)) || fail "the runs differ; to see where, compare the output of $results/sim-* with --seed N --trace"
say "$(wc -l <"$program.txt") runs have the same hashes with $*"
