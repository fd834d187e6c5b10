/*
 * rounds_ends.pml -- each round ends in the same way in all its shards (docs/understand/transactions.md#rounds).
 *
 * Two rounds have a part in each of two shards, on the same keys, and name a third shard as their ordering shard.
 * A shard is one log. Any list that the ordering shard has ever had may come to a shard at any time, and any number of
 * times. That covers late messages, the answers of deposed leaders, and the ROUND_COMMITs of both routers.
 * Shard 1 and the ordering shard may be removed. The router of round 1 sends one ROUND_DECIDE, and never aborts.
 *
 * At any moment both routers may die, all messages may be lost, and shard 1 may stay down. The leaders must then end
 * all parts and places by themselves.
 */
#define BIT(n) (1 << (n))
#define BOTH 3

/* A list is the set of its rounds, with this flag if round 1 comes before round 0. */
#define REVERSED 4

typedef Round {
    byte prepared; /* Shards with the record of its ROUND_PREPARE, or past the deadline of that request. */
    byte parts;    /* Shards that have its part. */
    byte uncut;    /* Shards with operations that were not cut. 0: the router has sent no ROUND_DECIDE. */
    byte copies, under_way, refused; /* Copies of ROUND_DECIDE. */
    bool has_refusal, is_late;       /* In the ordering shard. */
    bool says_abort;
    byte acknowledged;
    /* Only for the checks: */
    byte ran;
    bool had_place, is_sent_again;
}
Round round[2];

byte list, lists_sent;
byte first; /* 1 + the first round that got a place. */
bool is_calm, is_down, is_removed, orderer_is_removed;

hidden byte i, r;

#define ME round[n]
#define IS_LISTED(n) (list & BIT(n))
#define SERVES(s) ((s) == 0 || !(is_down || is_removed))
#define HAS_PART(n, s) (round[n].parts & BIT(s))
#define OWES(n, s) (round[n].had_place && round[n].uncut & ~round[n].ran & BIT(s))

inline send_list() {
    lists_sent = lists_sent | (is_calm || !list -> 0 : BIT(list))
}

/* ---- The shards with parts ---- */

inline drop(n, s) {
    assert(!OWES(n, s));
    round[n].parts = round[n].parts & ~BIT(s)
}

/* An entry with a list: each uncut part runs once, and in the order of the places. */
inline apply(listed, s) {
    for (i : 0 .. 1) {
        r = (listed & REVERSED -> 1 - i : i);
        if
        :: listed & BIT(r) && HAS_PART(r, s) && round[r].uncut & BIT(s) ->
            assert(OWES(r, s) && (first == 1 + r || !OWES(1 - r, s)));
            round[r].ran = round[r].ran | BIT(s)
        :: else
        fi;
        round[r].parts = round[r].parts & ~(listed & BIT(r) -> BIT(s) : 0);
#ifdef BUG_ANY_LIST_COUNTS
        round[r].acknowledged = round[r].acknowledged | (IS_LISTED(r) -> BIT(s) : 0)
#else
        round[r].acknowledged = round[r].acknowledged | (listed & list & BIT(r) -> BIT(s) : 0)
#endif
    }
}

#define OLD_LIST(listed) :: d_step { SERVES(s) && lists_sent & BIT(listed) -> apply(listed, s); skip }

proctype Shard(byte s) {
end:
    do
    OLD_LIST(1)
    OLD_LIST(2)
    OLD_LIST(3)
    OLD_LIST(3 | REVERSED)
#ifndef BUG_PLACE_STAYS
    /* The ordering leader sends the list of an overdue round. */
    :: d_step {
        SERVES(s) && !orderer_is_removed &&
        ((IS_LISTED(0) && !(round[0].acknowledged & BIT(s))) || (IS_LISTED(1) && !(round[1].acknowledged & BIT(s)))) ->
        apply(list, s); skip
    }
#endif
#ifdef BUG_DEPOSED_ACKNOWLEDGES
    /* A leader from before the ROUND_PREPARE finds no part in its memory. */
    :: d_step { IS_LISTED(0) && !is_calm -> round[0].acknowledged = round[0].acknowledged | BIT(s) }
#endif
#ifdef BUG_RECORD_MOVES
    /* The record leaves with the vnode of the first key, and the shard keeps the other keys. */
    :: d_step { round[0].ran & BIT(s) && !is_calm -> round[0].prepared = round[0].prepared & ~BIT(s) }
#endif
    :: d_step { s == 1 && !is_calm && !is_removed && !HAS_PART(0, s) && !HAS_PART(1, s) -> is_removed = true }
    od
}

/* ---- The ordering shard ---- */

#if defined(BUG_LATE_BEFORE_LIST)
#define REFUSES(n) (round[n].is_late || round[n].has_refusal)
#elif defined(BUG_NO_DEADLINE)
#define REFUSES(n) (!IS_LISTED(n) && round[n].has_refusal)
#else
#define REFUSES(n) (!IS_LISTED(n) && (round[n].is_late || round[n].has_refusal))
#endif

/* ROUND_DECIDE needs no record. A copy may list a forgotten round again, but that round has no uncut part left. */
inline decide(n) {
    assert(!ME.is_sent_again && !(ME.uncut & ~ME.parts & ~ME.ran));
    ME.had_place = true;
    first = (first -> first : 1 + n);
    list = (IS_LISTED(n) -> list : list | BIT(n) | (n == 0 && list -> REVERSED : 0));
    send_list()
}

/* The answer to a question is the result of this entry. The refusal is kept until the round's deadline. */
inline refuse(n) {
#ifndef BUG_ABORT_UNLOGGED
    ME.has_refusal = !ME.is_late;
#endif
    ME.says_abort = true
}

#if defined(BUG_CUT_SHARD_AWAITED)
#define AWAITED(n) (BOTH & ~(is_removed -> BIT(1) : 0))
#elif defined(BUG_REMOVED_AWAITED)
#define AWAITED(n) round[n].uncut
#else
#define AWAITED(n) (round[n].uncut & ~(is_removed -> BIT(1) : 0))
#endif
#ifdef BUG_EARLY_FORGET
#define IS_FINISHED(n) (round[n].acknowledged || !AWAITED(n))
#else
#define IS_FINISHED(n) (!(AWAITED(n) & ~round[n].acknowledged))
#endif
#ifdef BUG_PART_STAYS
#define ASKS(n) false
#else
#define ASKS(n) (HAS_PART(n, 0) || (HAS_PART(n, 1) && SERVES(1)))
#endif

/* ---- One round ---- */

#ifdef BUG_ONE_REFUSAL_COUNTS
#define KNOWS_NOTHING_RAN() (ME.refused || !ME.copies)
#else
#define KNOWS_NOTHING_RAN() (ME.refused == ME.copies)
#endif
#ifdef BUG_ABORT_IN_DOUBT
#define MAY_ABORT() true
#else
#define MAY_ABORT() (ME.refused || !ME.copies)
#endif
#define ROUTER_WAITS() (!is_calm && !ME.is_sent_again && !ME.refused)

#define IN_SHARD(s)                                                                                          \
    :: d_step { !is_calm && SERVES(s) && !(ME.prepared & BIT(s)) ->                                          \
        ME.prepared = ME.prepared | BIT(s); ME.parts = ME.parts | BIT(s) }                                   \
    :: d_step { SERVES(s) && HAS_PART(n, s) && ME.says_abort -> drop(n, s) }                                 \
    :: d_step { SERVES(s) && HAS_PART(n, s) && IS_LISTED(n) && !orderer_is_removed -> apply(list, s); skip } \
    :: d_step { SERVES(s) && HAS_PART(n, s) && IS_ORPHAN() -> drop(n, s) }

#ifdef BUG_ORPHAN_STAYS
#define IS_ORPHAN() false
#else
#define IS_ORPHAN() orderer_is_removed
#endif

/* The router has heard these shards, and cuts at the others. */
#define HAS_HEARD(shards)                                                               \
    :: d_step { ROUTER_WAITS() && !ME.copies && (ME.prepared & (shards)) == (shards) -> \
        ME.uncut = shards; ME.copies = 1; ME.under_way = 1 }

proctype Life(byte n) {
end:
    do
    IN_SHARD(0)
    IN_SHARD(1)
    HAS_HEARD(1)
    HAS_HEARD(BOTH)
    :: d_step { n == 0 && ROUTER_WAITS() && ME.copies == 1 -> ME.copies++; ME.under_way++ }
    :: d_step { ME.under_way && !orderer_is_removed && !REFUSES(n) -> ME.under_way--; decide(n) }
    :: d_step { n == 0 && ME.under_way && !orderer_is_removed && REFUSES(n) -> ME.under_way--; ME.refused++ }
    /* ROUND_COMMIT with an empty list. The router may send the commands again only if it knows that none has run. */
    :: d_step {
        n == 0 && !is_calm && MAY_ABORT() && !ME.is_sent_again ->
        ME.says_abort = true; ME.is_sent_again = KNOWS_NOTHING_RAN();
        assert(!(ME.is_sent_again && ME.had_place))
    }
    :: d_step { n == 0 && !is_calm && !ME.is_late -> ME.is_late = true; ME.has_refusal = false }
    :: d_step { ASKS(n) && !orderer_is_removed && !IS_LISTED(n) && !ME.says_abort -> refuse(n) }
#ifdef BUG_REFUSAL_UNCHECKED
    /* The leader has looked at the list before it proposed the refusal, and a decision came between. */
    :: d_step { ASKS(n) && !IS_LISTED(n) && ME.under_way && !REFUSES(n) -> ME.under_way--; decide(n); refuse(n) }
#endif
    :: d_step {
        IS_LISTED(n) && IS_FINISHED(n) && !orderer_is_removed ->
        ME.acknowledged = 0; list = list & BIT(1 - n); send_list()
    }
    od
}

#ifdef BUG_REMOVED_WITH_LIST
#define MAY_CLOSE() true
#else
#define MAY_CLOSE() (!list)
#endif

inline calm() {
    for (i : 0 .. 1) {
        round[i].prepared = 0; round[i].copies = 0; round[i].under_way = 0; round[i].refused = 0;
        round[i].says_abort = false; round[i].acknowledged = 0
    }
    is_calm = true; lists_sent = 0
}

/* Only a shard that is down may keep a part, and a place may stay only for its uncut operations. */
inline check_end() {
    for (i : 0 .. 1) {
        assert(!HAS_PART(i, 0) && !OWES(i, 0));
        assert(is_down || (!HAS_PART(i, 1) && !OWES(i, 1)));
        assert(!IS_LISTED(i) || orderer_is_removed || (is_down && round[i].uncut & BIT(1)))
    }
}

init {
    atomic { run Shard(0); run Shard(1); run Life(0); run Life(1) }
    do
    :: d_step { !is_calm && !orderer_is_removed && MAY_CLOSE() -> orderer_is_removed = true }
    :: d_step { !is_calm -> calm() }
    :: d_step { !is_calm && !is_removed -> calm(); is_down = true }
    :: d_step { timeout -> check_end(); skip }
    od
}
