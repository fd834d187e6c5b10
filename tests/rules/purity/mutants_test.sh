#!/bin/bash
# mutants_test.sh TEST_BUILD PROGRAM... -- checks that no program of the product has a switch for planted
# bugs. TEST_BUILD has one, which shows that the check would find it.
set -euo pipefail

has_switch() {
    nm "$1" | grep -E ' (torc|paxos)_mutant$' >/dev/null
}

has_switch "$1" || {
    echo "the check finds no switch in $1, which has one"
    exit 1
}
shift
for program in "$@"; do
    if has_switch "$program"; then
        echo "$program has a switch for planted bugs"
        exit 1
    fi
done
