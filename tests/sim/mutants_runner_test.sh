#!/bin/bash
# mutants_runner_test.sh MUTANTS -- checks what --mutants reports for bugs that are caught, that change
# nothing, and that only other checkers notice, and its exit status.
set -uo pipefail

mutants=$1
failed=0

# expect STATUS PATTERN WORD...: --mutants with the words.
expect() {
    local status=$1 pattern=$2 said
    shift 2
    said=$("$mutants" "$@" 2>&1)
    local got=$?
    if ((got != status)) || ! grep -q "$pattern" <<<"$said"; then
        printf 'FAILED: --mutants %s: status %d, wanted %d and "%s":\n%s\n' "$*" "$got" "$status" \
            "$pattern" "$said"
        failed=1
    fi
}

# Nearly every run shows the first bug at once. No run has a standby, so the second one changes nothing.
plain=PROMISE_BEFORE_DURABLE harmless=STANDBY_ID_REUSED
expect 0 "^$plain  *caught  *by durable " $plain
expect 1 "^$harmless  *EQUAL  *1 runs" --runs 1 $harmless
# Runs fail, but not by the only checker that counts here.
expect 1 "^$plain  *SURVIVES 6 runs.* by others)" --seeds 6 $plain=lease
expect 1 "^$plain  *SURVIVES 4 runs" --known --runs 4 $plain=lease
expect 1 '^1 of 2 caught' --quick --runs 6 $plain ACCEPT_KEEPS_PROMISE=lease
# No test searches for this bug.
expect 1 '^0 of 0 caught' --known NO_BARRIER_RULE
expect 0 $'^NO_BARRIER_RULE/paxos\tnever\t' --list
expect 2 "no mutant 'NO_SUCH_BUG'" NO_SUCH_BUG
expect 2 "VOTES_TWICE needs --consensus raft" VOTES_TWICE
expect 2 "LOWEST_BALLOT needs --consensus paxos" --consensus raft LOWEST_BALLOT
expect 2 "takes paxos or raft, not 'mixed'" --consensus mixed
# The error lists all checkers. A checker that no bug names in mutants.inc may be given as well.
expect 2 "no checker 'nobody'; .* recovery .* watch .* removal levels migrations$" "SYNC_SKIPPED=recovery nobody"
expect 2 "no checker ''; .* watch .* removal levels migrations$" SYNC_SKIPPED=
expect 1 "^$plain  *SURVIVES .* by others)" --runs 6 "$plain=codec ownership"
exit "$failed"
