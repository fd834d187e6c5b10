#!/bin/bash
# neutral_test.sh HEADER -- fails if the interface of consensus uses a word of one protocol. The interface is
# HEADER, lib/base/generation.h, and every header that these include from paxos/. The name of the folder and the
# role of a learner are allowed.
set -euo pipefail

words='paxos|raft|ballot|chosen|promis|accept|learn|prepare|append|(^|[^a-z])terms?([^a-z]|$)'
headers=("$1" lib/base/generation.h)
failures=0

# A header that is missing in the test's data fails the test, so a new include cannot go unchecked.
for ((i = 0; i < ${#headers[@]}; i++)); do
    header=${headers[i]}
    text=$(sed -E 's#paxos/|TORC_PAXOS_|learner##g' "$header")
    if grep -niE "$words" <<<"$text"; then
        echo "FAILED: $header must describe both protocols in the same words"
        failures=$((failures + 1))
    fi
    while read -r included; do
        [[ " ${headers[*]} " == *" $included "* ]] || headers+=("$included")
    done < <(sed -nE 's|^#include "(paxos/[^"]+)".*|\1|p' "$header")
done

((failures == 0))
