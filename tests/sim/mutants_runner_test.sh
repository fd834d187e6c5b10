#!/bin/bash
# mutants_runner_test.sh MUTANTS -- checks what --mutants reports for bugs that are caught, that change
# nothing, and that only other checkers notice, and its exit status.
set -uo pipefail

mutants=$1
failed=0

# expect STATUS PATTERN WORD...: --mutants with the words, over few seeds.
expect() {
    local status=$1 pattern=$2 said
    shift 2
    said=$("$mutants" --seeds 6 "$@" 2>&1)
    local got=$?
    if ((got != status)) || ! grep -q "$pattern" <<<"$said"; then
        printf 'FAILED: --mutants %s: status %d, wanted %d and "%s":\n%s\n' "$*" "$got" "$status" \
            "$pattern" "$said"
        failed=1
    fi
}

expect 0 '^SYNC_SKIPPED  *caught  *by recovery ' SYNC_SKIPPED
# This bug changes nothing in so few runs.
expect 1 '^LOWEST_BALLOT  *EQUAL ' LOWEST_BALLOT
# Runs fail, but not by the only checker that counts here.
expect 1 '^SYNC_SKIPPED  *SURVIVES .* by others)' SYNC_SKIPPED=lease
expect 1 '^1 of 2 caught' SYNC_SKIPPED NO_BARRIER_RULE
# This bug has no known seed.
expect 1 '^0 of 0 caught' --quick NO_BARRIER_RULE
expect 0 '^NO_BARRIER_RULE/paxos 0$' --list
expect 1 '^SYNC_SKIPPED  *SURVIVES 2 runs' --known --runs 2 SYNC_SKIPPED=lease
expect 1 '^SYNC_SKIPPED  *SURVIVES ' --quick SYNC_SKIPPED=lease
expect 2 "no mutant 'NO_SUCH_BUG'" NO_SUCH_BUG
expect 2 "VOTES_TWICE needs --consensus raft" VOTES_TWICE
expect 2 "LOWEST_BALLOT needs --consensus paxos" --consensus raft LOWEST_BALLOT
expect 2 "takes paxos or raft, not 'mixed'" --consensus mixed
# The error lists all checkers. A checker that no bug names in mutants.inc may be given as well.
expect 2 "no checker 'nobody'; .* recovery .* watch .* removal levels migrations$" "SYNC_SKIPPED=recovery nobody"
expect 2 "no checker ''; .* watch .* removal levels migrations$" SYNC_SKIPPED=
expect 1 '^SYNC_SKIPPED  *SURVIVES .* by others)' "SYNC_SKIPPED=codec ownership"
exit "$failed"
