#!/bin/bash
# neutral_test.sh HEADER -- fails if the interface of consensus uses a word of one protocol. The name of the
# folder and the role of a learner are allowed.
set -euo pipefail

text=$(sed -E 's#paxos/|TORC_PAXOS_|learner##g' "$1")
if grep -niE 'paxos|raft|promis|accept|learn|prepare|append|(^|[^a-z])terms?([^a-z]|$)' <<<"$text"; then
    echo "FAILED: $1 must describe both protocols in the same words"
    exit 1
fi
