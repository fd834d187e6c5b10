#!/bin/bash
# models_test.sh CHECK replication|recovery|stages|rounds|confirm|settled|history|joint|joint_bugs|joint_long -- searches these
# models of docs/models completely, and expects no error. With each planted bug, the search must find an error.
set -uo pipefail

check=$1
folder=$(dirname "$check")
states_min=100000
failures=0

fail() {
    echo "FAILED: $1"
    failures=$((failures + 1))
}

# holds MODEL FLAGS [UNREACHED] -- fails unless the search is complete, finds no error, visits enough
# states, and leaves exactly UNREACHED (0) statements unreached.
holds() {
    local said states errors unreached
    said=$("$check" "$folder/$1" "$2")
    echo "$1 $2: $said"
    read -r _ states _ errors _ unreached _ _ <<<"$said"
    [[ $errors == 0 && $unreached == "${3:-0}" && $said == *" complete" ]] || fail "$1 $2 does not hold"
    ((states >= states_min)) || fail "$1 $2 has few states"
}

# finds MODEL FLAGS -- fails unless the search finds an error.
finds() {
    local said
    said=$("$check" "$folder/$1" "$2")
    echo "$1 $2: $said"
    [[ $said == *" errors 1 "* ]] || fail "$1 $2: the planted bug is not found"
}

search_replication() {
    holds log.pml -DNB=3
    # In these runs, no candidate has a lower ballot from which it could step down.
    holds log.pml "-DNB=3 -DTHIRD=2" 4
    holds log.pml "-DNB=2 -DNC=2" 8
    holds log.pml "-DNB=3 -DS=1 -DNC=2"
    holds log.pml "-DNB=4 -DS=1 -DNC=1"
    for bug in BLIND WRONGVAL FORGETCHOSEN NOBARRIER EARLYREAD; do
        finds log.pml "-DNB=3 -DBUG_$bug"
    done
    for bug in UNSYNCED_PROMISE UNSYNCED_ACCEPT UNLOGGED REPLAY; do
        finds log.pml "-DNB=3 -DS=1 -DNC=1 -DBUG_$bug"
    done
    holds lease.pml -DTHIRD=2
    holds lease.pml -DTHIRD=0
    for bug in ANSWER DRIFT ROUND FORGET BOOT KEEP ANYHAND; do
        finds lease.pml "-DBUG_$bug"
    done
    holds install.pml -DK=2
    holds install.pml "-DK=3 -DFLAT"
    for bug in UNMARKED LATE_MARKER MARKER_IGNORED MARKER_SLOT UNCLEARED CLEARED_ONCE UNDRAINED UNFENCED OVERLAP \
        BEHIND REORDER UNFINISHED UNJOINED UNFLUSHED TRIM_APPLIED CACHE_KEPT CACHE_ABSENT; do
        finds install.pml "-DBUG_$bug"
    done
}

search_recovery() {
    export PAN_FLAGS="-O1 -DMEMLIM=1000"
    holds recover_log.pml ""
    holds recover_nodes.pml ""
    holds recover_moves.pml -DG=3
    holds recover_moves.pml "-DG=2 -DNR=2"
    holds recover_txns.pml ""
    # These searches end sooner than an optimizing compiler.
    PAN_FLAGS="-O0 -DMEMLIM=1000"
    for bug in LAST_GENERATION UP_TO_GAP UNDECIDED_TIME DECIDED_ONLY; do
        finds recover_log.pml "-DBUG_$bug"
    done
    for bug in DELETES_GO_ON TOOL_ENDS_HOLD NAMES_THE_LOST NOT_STOPPED RELATIVE_JUMP SAME_NUMBER OLD_RUN_OBEYED \
        LOST_RETURNS NOTE_UNSYNCED FORCE_UNSYNCED NEW_ID MAP_ALONE RETIRED_UNSYNCED; do
        finds recover_nodes.pml "-DBUG_$bug"
    done
    finds recover_nodes.pml -DNEVER_SERVES
    for bug in ONLY_PAUSED EARLY_REPORT LEAVING_IS_WHOLE OLDER_UNLISTED STARTS_EMPTY SEALED_LOSES NEXT_EPOCH \
        CLAIM_STAYS SERVES_EARLY EARLY_OPEN; do
        finds recover_moves.pml "-DBUG_$bug"
    done
    finds recover_moves.pml "-DG=2 -DNR=2 -DBUG_LIST_IN_TOOL"
    for bug in UNDRAINED UNACKNOWLEDGED LAST_ENTRY_TIME TIME_RENEWED PREPARES_GO_ON LATE_MESSAGES NEXT_GENERATION \
        TABLES_DIFFER; do
        finds recover_txns.pml "-DBUG_$bug"
    done
    finds recover_txns.pml "-DNO_SWAP -DBUG_UNDRAINED"
}

search_stages() {
    export PAN_FLAGS="-O0 -DMEMLIM=1000"
    states_min=50000
    holds stages.pml ""
    for bug in PREPARED_ENDS NEVER_GIVES_WAY COMMIT_UNCHECKED PART_UNCHECKED EARLY_RELEASE RESTART_FORGETS \
        CUT_WHILE_FINISHING CUT_WHILE_PREPARED; do
        finds stages.pml "-DBUG_$bug"
    done
}

search_rounds() {
    export PAN_FLAGS="-O1 -DMEMLIM=1000"
    local bug
    states_min=20000
    holds rounds.pml ""
    holds rounds.pml "-DROUNDS=3 -DEVENTS=1"
    holds rounds.pml "-DEVENTS=3 -DONE_KEY"
    holds rounds_cut.pml ""
    PAN_FLAGS="-O0 -DMEMLIM=1000"
    holds rounds_ends.pml ""
    holds rounds_recover.pml ""
    holds rounds_recover.pml -DONLY_PARTS
    for bug in OWN_PART_ONLY TWO_ORDERERS PART_SHARES_LOCK CUT_ALONE HALF_A_COMMAND PASSES_ALL NO_BARRIER \
        WATCH_PASSES SHARED_READS TWO_KEYS_PASS COMMIT_PASSES FLUSH_PASSES MOVE_PASSES; do
        finds rounds.pml "-DBUG_$bug"
    done
    for bug in ABORT_UNLOGGED REFUSAL_UNCHECKED NO_DEADLINE EARLY_FORGET DEPOSED_ACKNOWLEDGES ANY_LIST_COUNTS \
        ABORT_IN_DOUBT LATE_BEFORE_LIST ONE_REFUSAL_COUNTS RECORD_MOVES REMOVED_WITH_LIST PART_STAYS PLACE_STAYS \
        CUT_SHARD_AWAITED REMOVED_AWAITED ORPHAN_STAYS; do
        finds rounds_ends.pml "-DBUG_$bug"
    done
    for bug in PARTS_IGNORED LIVE_LIST NO_HOLD LIST_FIRST; do
        finds rounds_cut.pml "-DBUG_$bug"
    done
    for bug in UNDRAINED PREPARES_GO_ON FORCED_IS_SILENT LAST_ENTRY_TIME; do
        finds rounds_recover.pml "-DBUG_$bug"
    done
}

search_confirm() {
    export PAN_FLAGS="-O1 -DMEMLIM=1000"
    local protocol bug
    for protocol in "" -DRAFT; do
        holds confirm.pml "$protocol -DLOST_LOG"
        for bug in BY_NODE OLD_VOTERS NO_BARRIER EARLY_QUESTION UNAPPLIED UNNAMED_LEADER; do
            finds confirm.pml "$protocol -DBUG_$bug"
        done
        finds confirm.pml "$protocol -DLOST_LOG -DBUG_AMNESIAC_CONFIRMS"
    done
}

search_settled() {
    export PAN_FLAGS="-O1 -DMEMLIM=1000"
    holds settled.pml ""
    PAN_FLAGS="-O0 -DMEMLIM=1000"
    for bug in PLAIN_CLOCK READ_PASSES_LOCK ARRIVAL_UNNOTED RESTORE_UNNOTED RECOVERY_UNNOTED HEARD_LATE; do
        finds settled.pml "-DBUG_$bug"
    done
    finds settled.pml -DNEVER_ONE_ROUND
}

search_history() {
    export PAN_FLAGS="-O0 -DMEMLIM=1000"
    local bug
    states_min=20000
    holds points.pml ""
    for bug in NO_HOLD LAPSED_HOLD_COUNTS NO_OVERLAY OWNERS_JOURNAL_ONLY OVERFLOW_IGNORED NO_GAP_AFTER_RECOVER \
        JOURNAL_MISSES_WRITE; do
        finds points.pml "-DBUG_$bug"
    done
    holds standby.pml ""
    for bug in LATE_LOAD_COUNTS SAME_VERSION MARK_UNAWAITED TARGET_UNSTORED TARGET_IGNORED INCOMPLETE_TARGET \
        PROMOTED_MID_LOAD NO_COMPARE REMOVES_EXPIRED; do
        finds standby.pml "-DBUG_$bug"
    done
    holds switch.pml ""
    for bug in ONE_SHARD_AWAITED PREPARED_UNAWAITED EARLIER_CUT_COUNTS OPENS_UNLOADED OPENS_BEFORE_POINT; do
        finds switch.pml "-DBUG_$bug"
    done
}

# is_unsafe FLAGS BUG..., stops FLAGS BUG... -- each bug must violate safety, or stop a group that should survive.
is_unsafe() {
    for bug in "${@:2}"; do
        finds joint.pml "$1 -DONLY_SAFETY -DBUG_$bug"
    done
}

stops() {
    for bug in "${@:2}"; do
        finds joint.pml "$1 -DONLY_SURVIVAL -DBUG_$bug"
    done
}

search_joint() {
    export PAN_FLAGS="-O1 -DMEMLIM=1000"
    states_min=50000
    holds joint.pml ""
    holds joint.pml "-DRAFT -DNG=3"
    PAN_FLAGS="-O0 -DMEMLIM=1000"
    is_unsafe "" NEW_ELECT OLD_DECIDE
    stops "" PROMOTE_THEN_REMOVE
    is_unsafe -DRAFT OLD_ELECT NEW_DECIDE NO_JOINT_STEP
    stops -DRAFT LEARNER_WAITS
}

search_joint_bugs() {
    export PAN_FLAGS="-O0 -DMEMLIM=1000"
    local protocol
    for protocol in "" -DRAFT; do
        is_unsafe "$protocol" OLD_ELECT NEW_ELECT OLD_DECIDE NEW_DECIDE NEW_CONFIRM NO_JOINT_STEP NO_BARRIER \
            DECIDED_MEMBERS LEASE_KEPT
        is_unsafe "$protocol -DNG=1 -DS=2" SECOND_CHANGE
        stops "$protocol" PROMOTE_THEN_REMOVE LEARNER_IS_DEAF STRANGER_IGNORED
    done
    stops "" OVER_HOLE
    is_unsafe "-DRAFT -DNG=3" FIGURE_8 LONGER_LOG NO_PREVIOUS TAIL_KEPT
    stops -DRAFT LEARNER_WAITS
}

search_joint_long() {
    export PAN_FLAGS="-O2 -DMEMLIM=4000"
    local flags
    states_min=30000
    for flags in -DS=4 "-DNG=3 -DS=2" -DSINGLES "-DN=3 -DFIRST=3 -DTURN=7 -DSINGLES" \
        "-DRAFT -DNG=3 -DS=5" "-DRAFT -DOPERATIONS" "-DRAFT -DSINGLES" "-DRAFT -DN=3 -DFIRST=3 -DTURN=7 -DSINGLES" \
        "-DRAFT -DN=5 -DTURN=30"; do
        holds joint.pml "$flags"
    done
}

case $2 in
joint) search_joint ;;
joint_bugs) search_joint_bugs ;;
joint_long) search_joint_long ;;
history) search_history ;;
confirm) search_confirm ;;
settled) search_settled ;;
stages) search_stages ;;
rounds) search_rounds ;;
replication) search_replication ;;
recovery) search_recovery ;;
*) fail "no models are called $2" ;;
esac

((failures == 0))
