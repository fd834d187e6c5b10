/*
 * rounds_recover.pml -- shards lose the ends of their logs during a round (docs/run/recover.md).
 *
 * Shards 0 and 1 have a part of one round, and shard 2 orders it. The surviving replica of each shard may fall behind
 * at any moment, and the recovery sets those shards back to what that replica has. While shard 1 has no part, the
 * round's vnode may leave it. The client may get its answer as soon as the round has its place.
 *
 * A message that was sent may come at any time and any number of times, also after the recovery: a set-back clock may
 * not have reached its deadline. With ONLY_PARTS, shards go on deciding during the hold, and places need not drain.
 */
#define G 3
#define ORDERER 2
#define ALL 7
#define BOTH 3
#define BIT(g) (1 << (g))

typedef Shard {
    bool has_record, has_part, has_run, gave_vnode_up;
    bool is_listed, has_refusal;
    bool is_late /* The last entry is younger than the round's place. */
}
Shard shard[G], behind[G];
byte lags; /* After the forcing: the forced shards. */
bool has_moved, moved_with_write;

/* Messages. */
byte prepared, acknowledged;
bool says_list, says_abort;

mtype = { RUNS, DRAINS, SETTLES, OPENED };
mtype step = RUNS;
byte todo;
byte printed_early; /* The forced shards whose printed time is before the round's place. */

hidden byte i;

#define ME shard[g]
#define ORDER shard[ORDERER]
#define HOLDS() (step == DRAINS || step == SETTLES)

inline copy(to, from) {
    to.has_record = from.has_record; to.has_part = from.has_part; to.has_run = from.has_run;
    to.gave_vnode_up = from.gave_vnode_up; to.is_listed = from.is_listed; to.has_refusal = from.has_refusal;
    to.is_late = from.is_late
}

/* ---- The ordinary rules ---- */

#ifdef BUG_PREPARES_GO_ON
#define MAY_PREPARE() true
#else
#define MAY_PREPARE() (!HOLDS())
#endif
#ifdef ONLY_PARTS
#define MAY_DECIDE() true
#else
#define MAY_DECIDE() (!HOLDS())
#endif
/* A forced shard serves no client before its RECOVER, but it must log lists and refusals. */
#ifdef BUG_FORCED_IS_SILENT
#define LOGS(g) (!(step == DRAINS && lags & BIT(g)))
#else
#define LOGS(g) true
#endif

inline apply_list(g) {
    /* A replica stops if it has to write in a vnode that its shard does not own. */
    assert(!(ME.has_part && ME.gave_vnode_up));
    ME.has_run = ME.has_run || ME.has_part; ME.has_part = false;
    ME.is_late = true; acknowledged = acknowledged | BIT(g)
}

proctype Participant(byte g) {
end:
    do
    :: d_step {
        !ME.has_record && !ME.gave_vnode_up && MAY_PREPARE() ->
        ME.has_record = true; ME.has_part = true; ME.is_late = says_list; prepared = prepared | BIT(g)
    }
    :: d_step { LOGS(g) && says_list && (ME.has_part || !(acknowledged & BIT(g))) -> apply_list(g) }
    :: d_step { LOGS(g) && says_abort && ME.has_part -> ME.has_part = false; ME.is_late = says_list }
    :: d_step {
        g == 1 && step == RUNS && !has_moved && !ME.has_part ->
        has_moved = true; moved_with_write = ME.has_run; ME.gave_vnode_up = true
    }
    od
}

proctype Orderer() {
end:
    do
    :: d_step {
        prepared == BOTH && MAY_DECIDE() && !ORDER.is_listed && !ORDER.has_refusal && acknowledged != BOTH ->
        ORDER.is_listed = true; ORDER.is_late = true; says_list = true
    }
    :: d_step {
        LOGS(ORDERER) && (shard[0].has_part || shard[1].has_part) && !ORDER.is_listed && !ORDER.has_refusal ->
        ORDER.has_refusal = true; ORDER.is_late = says_list; says_abort = true
    }
    :: d_step { LOGS(ORDERER) && ORDER.is_listed && acknowledged == BOTH -> ORDER.is_listed = false }
    od
}

/* ---- The recovery ---- */

/* The printed time is that of the last entry, or that of the oldest lock. A part counts as a lock. */
#ifdef BUG_LAST_ENTRY_TIME
#define IS_EARLY(g) (!shard[g].is_late)
#else
#define IS_EARLY(g) (!shard[g].is_late || shard[g].has_part)
#endif

#if defined(BUG_UNDRAINED)
#define IS_DRAINED(g) true
#elif defined(ONLY_PARTS)
#define IS_DRAINED(g) (!shard[g].has_part)
#else
#define IS_DRAINED(g) (!shard[g].has_part && !shard[g].is_listed)
#endif

inline force(g) {
    copy(ME, behind[g]);
    printed_early = printed_early | (IS_EARLY(g) -> BIT(g) : 0)
}

/* The entry RECOVER gives the vnode to the shard that has received it. */
inline settle(g) {
    ME.gave_vnode_up = ME.gave_vnode_up || (g == 1 && has_moved); todo = todo & ~BIT(g)
}

/* The second step is any other entry. */
#define IN_SHARD(g)                                                                                   \
    :: d_step { step == RUNS && !(lags & BIT(g)) -> lags = lags | BIT(g); copy(behind[g], shard[g]) } \
    :: d_step { step == RUNS && says_list && !shard[g].is_late -> shard[g].is_late = true }           \
    :: d_step { step == DRAINS && todo & BIT(g) && IS_DRAINED(g) -> todo = todo & ~BIT(g) }           \
    :: d_step { step == SETTLES && todo & BIT(g) -> settle(g) }

#define WRITES (shard[0].has_run + (has_moved -> moved_with_write : shard[1].has_run))

/* No part and no place is left. The round is as the client knows it, or is younger than the time of a forced shard. */
inline check_end() {
    assert(step == OPENED && !ORDER.is_listed && !shard[0].has_part && !shard[1].has_part);
    assert(WRITES == (says_list -> 2 : 0) || (says_list && printed_early))
}

proctype Tool() {
end:
    do
    :: d_step {
        step == RUNS ->
        for (i : 0 .. G - 1) { if :: lags & BIT(i) -> force(i) :: else fi }
        step = DRAINS; todo = ALL
    }
    IN_SHARD(0)
    IN_SHARD(1)
    IN_SHARD(2)
    :: d_step { step == DRAINS && !todo -> step = SETTLES; todo = ALL }
    :: d_step { step == SETTLES && !todo -> step = OPENED }
    :: d_step { timeout -> check_end() }
    od
}

init { atomic { run Participant(0); run Participant(1); run Orderer(); run Tool() } }
