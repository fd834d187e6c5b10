/*
 * recover_txns.pml -- shards lose the ends of their logs during a two-phase commit (docs/adr/0039).
 *
 * Shard 0 coordinates one attempt, in which all three shards take part. The attempt is a swap of databases, so it
 * also changes each shard's table. The surviving replica of each shard may fall behind at any moment, and the
 * recovery sets those shards back to what that replica has. Once the attempt has ended in shard 1, the vnode that it
 * had locked there may move away.
 *
 * A message that was sent may come at any time, and any number of times. NO_SWAP leaves the tables unchecked.
 */
#define G 3
#define ALL 7
#define BIT(g) (1 << (g))
#define BASE 8

mtype = { UNSEEN, PREPARED, COMMITTED, ABORTED };
typedef Shard {
  mtype attempt = UNSEEN;
  byte swaps;
  bool is_late /* The last entry is younger than the acknowledgement to the client. */
}
Shard shard[G], behind[G];
byte lags, forced;
bool has_moved, gave_vnode_up; /* The vnode has left shard 1, and the log of shard 1 says so. */
bool gave_vnode_up_behind;

/* The coordinator: its generation, whether its state has the commit, and its leader's memory. */
byte generation = 1, generation_behind, attempt_generation;
bool unfinished, unfinished_behind, is_open;

/* Messages. A vote also stands for the question how the attempt has ended. */
bool says_prepare, says_commit, says_abort;
byte votes, acknowledgements;

mtype = { RUNS, DRAINS, SETTLES, OPENED };
mtype step = RUNS;
byte todo, most_swaps;
byte printed_early; /* The forced shards whose printed time is before the acknowledgement. */
bool acknowledged, forced_again;

hidden byte i;

#define ME shard[g]
#define HOLDS() (step == DRAINS || step == SETTLES)

/* ---- The ordinary rules ---- */

inline finish(g, how) {
  /* change_run stops a replica that has to commit in a vnode which it does not own. */
  assert(how != COMMITTED || g != 1 || !gave_vnode_up);
  ME.attempt = how; ME.swaps = ME.swaps + (how == COMMITTED); ME.is_late = acknowledged
}

#ifdef BUG_PREPARES_GO_ON
#define MAY_PREPARE() true
#else
#define MAY_PREPARE() !HOLDS()
#endif
#ifdef BUG_UNACKNOWLEDGED
#define ACKNOWLEDGES(g) (ME.attempt == COMMITTED)
#else
#define ACKNOWLEDGES(g) (ME.attempt == COMMITTED || (HOLDS() && ME.attempt != PREPARED))
#endif

inline fall_behind(g) {
  lags = lags | BIT(g);
  behind[g].attempt = ME.attempt; behind[g].swaps = ME.swaps; behind[g].is_late = ME.is_late;
  if
  :: g == 0 -> generation_behind = generation; unfinished_behind = unfinished
  :: g == 1 -> gave_vnode_up_behind = gave_vnode_up
  :: else
  fi
}

proctype Voter(byte g) {
end: do
  :: d_step { says_prepare && ME.attempt == UNSEEN && MAY_PREPARE() && !(g == 1 && gave_vnode_up) ->
       ME.attempt = PREPARED; ME.is_late = acknowledged }
  :: d_step { ME.attempt == PREPARED && !(votes & BIT(g)) -> votes = votes | BIT(g) }
  :: d_step { ME.attempt == PREPARED && says_commit && g != 0 -> finish(g, COMMITTED) }
  :: d_step { ME.attempt == PREPARED && says_abort -> finish(g, ABORTED) }
  :: d_step { g != 0 && says_commit && ACKNOWLEDGES(g) && !(acknowledgements & BIT(g)) ->
       acknowledgements = acknowledgements | BIT(g) }
  :: d_step { acknowledged && !ME.is_late && step != OPENED -> ME.is_late = true } /* Any other entry. */
  :: d_step { g == 1 && step == RUNS && !has_moved && (ME.attempt == COMMITTED || ME.attempt == ABORTED) ->
       has_moved = true; gave_vnode_up = true }
  :: d_step { step == RUNS && !(lags & BIT(g)) -> fall_behind(g) }
  od
}

/* txn_coordinator_decision says nothing about an attempt of a later leader. */
#define SAYS_ABORT() (votes && attempt_generation <= generation && !is_open && !unfinished)

proctype Coordinator() {
end: do
  :: d_step { step == RUNS && !attempt_generation -> attempt_generation = generation; is_open = true; says_prepare = true }
  :: d_step { step == RUNS && generation < 3 -> generation++; is_open = false }
  :: d_step { is_open -> is_open = false }
  :: d_step { is_open && votes == ALL && shard[0].attempt == PREPARED ->
       finish(0, COMMITTED); is_open = false; unfinished = true; acknowledged = true }
  /* Only the surviving replica has the commit, and the others elect another leader. */
  :: d_step { is_open && votes == ALL && shard[0].attempt == PREPARED && step == RUNS && !(lags & BIT(0)) ->
       fall_behind(0); behind[0].attempt = COMMITTED; behind[0].swaps = 1; unfinished_behind = true;
       generation++; is_open = false }
  :: d_step { unfinished && !says_commit -> says_commit = true }
  :: d_step { SAYS_ABORT() && !says_abort -> says_abort = true }
  :: d_step { unfinished && acknowledgements == ALL - 1 -> unfinished = false }
  od
}

/* ---- The recovery ---- */

/* The printed time is that of the last entry, or that of the oldest lock. */
#ifdef BUG_LAST_ENTRY_TIME
#define IS_EARLY(g) !shard[g].is_late
#else
#define IS_EARLY(g) (!shard[g].is_late || shard[g].attempt == PREPARED)
#endif

inline force(g) {
  ME.attempt = behind[g].attempt; ME.swaps = behind[g].swaps; ME.is_late = behind[g].is_late;
  behind[g].attempt = UNSEEN; behind[g].swaps = 0; behind[g].is_late = false;
  printed_early = printed_early | (IS_EARLY(g) -> BIT(g) : 0);
  if
  :: g == 0 ->
#ifdef BUG_NEXT_GENERATION
     generation = generation_behind + 1;
#else
     generation = BASE;
#endif
     unfinished = unfinished_behind; is_open = false; generation_behind = 0; unfinished_behind = false
  :: g == 1 -> gave_vnode_up = gave_vnode_up_behind; gave_vnode_up_behind = false
  :: else
  fi
}

/* A second run forces the same replicas again. They keep their times. */
inline force_again() {
#ifdef BUG_TIME_RENEWED
  printed_early = 0;
  for (i : 0 .. G - 1) { printed_early = printed_early | (forced & BIT(i) && IS_EARLY(i) -> BIT(i) : 0) }
#endif
  forced_again = true; is_open = (is_open && !(forced & BIT(0))); step = DRAINS; todo = ALL; most_swaps = 0
}

#ifdef BUG_UNDRAINED
#define IS_DRAINED(g) true
#else
#define IS_DRAINED(g) (shard[g].attempt != PREPARED && (g != 0 || !unfinished))
#endif

inline report(g) {
  most_swaps = (ME.swaps > most_swaps -> ME.swaps : most_swaps); todo = todo & ~BIT(g)
}

/* The entry RECOVER. */
inline settle(g) {
#if !defined(BUG_TABLES_DIFFER) && !defined(NO_SWAP)
  ME.swaps = most_swaps;
#endif
  gave_vnode_up = (gave_vnode_up || (g == 1 && has_moved)); todo = todo & ~BIT(g)
}

/* From now on, leaders drop the messages that were sent before. */
inline open() {
#ifndef BUG_LATE_MESSAGES
  says_prepare = false; says_commit = false; says_abort = false; votes = 0; acknowledgements = 0;
#endif
  step = OPENED
}

#define IN_SHARD(g)                                                                \
  :: d_step { step == DRAINS && todo & BIT(g) && IS_DRAINED(g) -> report(g) }      \
  :: d_step { step == SETTLES && todo & BIT(g) -> settle(g) }

#define COMMITS (shard[0].attempt == COMMITTED) + (shard[1].attempt == COMMITTED) + (shard[2].attempt == COMMITTED)

/* No lock and no unfinished commit is left, and the tables agree. The attempt is as the client knows it,
 * or is younger than the time of a forced shard. */
inline check_end() {
  assert(step == OPENED && !unfinished);
  for (i : 0 .. G - 1) {
#ifndef NO_SWAP
    assert(shard[i].swaps == shard[0].swaps);
#endif
    assert(shard[i].attempt != PREPARED) }
  assert(COMMITS == (acknowledged -> G : 0) || printed_early & (acknowledged -> ALL : BIT(0)))
}

proctype Tool() {
end: do
  :: d_step { step == RUNS ->
       for (i : 0 .. G - 1) { if :: lags & BIT(i) -> force(i) :: else fi }
       forced = lags; lags = 0; step = DRAINS; todo = ALL }
  :: d_step { HOLDS() && !forced_again -> force_again() }
  IN_SHARD(0)
  IN_SHARD(1)
  IN_SHARD(2)
  :: d_step { step == DRAINS && !todo -> step = SETTLES; todo = ALL }
  :: d_step { step == SETTLES && !todo -> open() }
  :: d_step { timeout -> check_end() }
  od
}

init { atomic { run Voter(0); run Voter(1); run Voter(2); run Coordinator(); run Tool() } }
