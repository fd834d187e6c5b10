#!/bin/bash
# overload_leaders_test.sh SIM -- work waits on every node of an overloaded cluster, and that must not make leaders
# hand their shards over more often. One run has too few changes for a bound, so the test adds the runs up.
set -euo pipefail

sim=$1
# The seeds up to 60 in which no node dies or is rebuilt, and all disks are equal (overload/plan.c).
seeds=(1 4 11 14 16 19 26 29 31 34 41 44 46 49 56 59)
# These runs had so many changes when nodes compared only their median syncs and round trips.
changes_max=15

changes=0
for seed in "${seeds[@]}"; do
    said=$("$sim" --overload --consensus mixed --seeds "$seed..$seed")
    [[ $said =~ leader_changes\ +([0-9]+) ]]
    echo "seed $seed: ${BASH_REMATCH[1]} changes of leader"
    changes=$((changes + BASH_REMATCH[1]))
done
echo "$changes changes in all; at most $changes_max are allowed"
((changes <= changes_max))
