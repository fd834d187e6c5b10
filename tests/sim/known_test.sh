#!/bin/bash
# known_test.sh PLANTED -- checks that neither the list of known failures nor a missed bound of efficiency can hide
# another failure. PLANTED is the simulator with planted bugs.
set -euo pipefail

sim=$1
list=$TEST_TMPDIR/list

# says STATUS PATTERN ARGUMENTS...
says() {
    local expected=$1 pattern=$2 status=0
    shift 2
    said=$("$sim" --known-failures "$list" "$@" 2>&1) || status=$?
    [[ $status == "$expected" && $said =~ $pattern ]] && return
    echo "FAILED: sim $*: expected $expected and '$pattern', got $status: $said"
    exit 1
}

for checker in amnesiac chosen assertion liveness unheard; do
    echo "--seed 1 | $checker | a cause" >"$list"
    says 2 "only a checker of efficiency"
done
echo "--seed 1 | bandwidth | " >"$list"
says 2 "an entry is"
echo "--seeds 1..9 | bandwidth | a cause" >"$list"
says 2 "names one run"

: >"$list"
export TORC_MUTANT=QUEUED_LEADER_DEPOSED
says 1 "FAILED: seed ([0-9]+): bandwidth" --bandwidth --seconds 20 --seeds 1..40
seed=${BASH_REMATCH[1]}
run=(--bandwidth --seconds 20 --seeds "$seed..$seed")
says 1 "simulator: none.*0 of safety, 0 of liveness, 1 of efficiency" "${run[@]}" --keep-going
says 1 "FAILED: seed $seed: bandwidth.*all other checkers have passed" --bandwidth --seconds 20 --seed "$seed" --keep-going

# An entry excuses one checker in one run.
for entry in "--seconds 20 | idle" "--seconds 21 | bandwidth"; do
    echo "--bandwidth --seed $seed $entry | a cause" >"$list"
    says 1 "FAILED: seed $seed: bandwidth" "${run[@]}"
done
echo "--seconds 20 --seed $seed --bandwidth | bandwidth | a cause" >"$list"
says 0 "a cause.*KNOWN: seed $seed: bandwidth" "${run[@]}"
unset TORC_MUTANT
says 0 "seed $seed passes .* remove" "${run[@]}"

export TORC_MUTANT=REPEATED_TAKEN
says 1 "FAILED: seed ([0-9]+): delivery" --seeds 1..100
seed=${BASH_REMATCH[1]}
echo "--seed $seed | idle | a cause" >"$list"
says 1 "1 of safety, 0 of liveness, 0 of efficiency" --seeds "$seed..$seed" --keep-going
