/*
 * recover_moves.pml -- shards and the map lose the ends of their logs while a vnode moves (docs/adr/0039).
 *
 * One vnode moves between G shards by the rules of shard/move/vnode.c. The surviving replica of each shard, and that of
 * the map, may fall behind at any moment. A recovery sets any of these groups back to what that replica has. The
 * next of the NR recoveries may begin at any step of the one before. After the last one the vnode moves again.
 *
 * The model follows one write, which the owner acknowledges at any moment. A write before the first move stands
 * for the old data.
 */
#ifndef G
#define G 3
#endif
#ifndef NR
#define NR 1
#endif
#ifndef NT
#define NT 2 /* New targets before the last recovery has ended. */
#endif
#define BASE(number) (16 * (number))
#define MAX(a, b) ((a) > (b) -> (a) : (b))

/* The name of a copy: the map's order, then the epoch of the source. */
#define NAME(order, epoch) ((order) * 64 + (epoch))
#define ORDER(name) ((name) / 64)

mtype = { AWAY, RECEIVING, OWNED, SEALED, LEAVING };
typedef Shard {
  mtype state = AWAY;
  byte epoch, to;
  short taken, sent; /* The highest copy that the shard has begun to take, and the one that it makes. */
  bool has_write;
  bool waits;        /* The shard was forced, and has not applied RECOVER since. */
  bool listed        /* A RECOVER has said that the vnode may lack older writes. */
}
typedef Map { byte epoch = 1, target, order }
typedef Report { mtype state = AWAY; byte epoch; bool has_write }

Shard shard[G], behind[G]; /* In the log, and on the surviving replica. */
Report seen[G];
Map map, map_behind;
bool lags[G], map_lags;
byte activates[G]; /* The leader has proposed the final chunks and ACTIVATE. 2: they have the write. */

mtype = { RUNS, FORCES, ASKS, SETTLES };
mtype step = RUNS;
byte number, targets = NT, at, todo, winner, new_epoch;
bool lists;

/* Only the assertions read these. */
bool written, was_printed;
byte written_behind = G; /* The shard that acknowledged the write after its surviving replica fell behind. */
bool may_be_lost;        /* That shard was forced, so the write is younger than the shard's printed time. */
bool must_stay;          /* The tool has seen the write in the rows that it should prefer. */
byte top_epoch = 1;      /* Routers may know every epoch. */

hidden byte i, whole;

inline copy(into, from) {
  into.state = from.state; into.epoch = from.epoch; into.to = from.to; into.taken = from.taken;
  into.sent = from.sent; into.has_write = from.has_write; into.waits = from.waits; into.listed = from.listed
}
inline clear(it) {
  it.state = AWAY; it.epoch = 0; it.to = 0; it.taken = 0; it.sent = 0;
  it.has_write = false; it.waits = false; it.listed = false
}
inline copy_map(into, from) { into.epoch = from.epoch; into.target = from.target; into.order = from.order }

#define ME shard[g]
#define OTHER shard[ME.to]
inline enter(g, next) { ME.state = next; ME.sent = 0; ME.to = 0 }
inline own(g, at_epoch) { enter(g, OWNED); ME.epoch = at_epoch; assert(ME.epoch > top_epoch); top_epoch = ME.epoch }

/* ---- The ordinary rules ---- */

#ifdef BUG_ONLY_PAUSED
#define MOVES() (step != FORCES) /* As `rebalance --pause`: only no copy begins. */
#else
#define MOVES() (step == RUNS)
#endif
#ifdef BUG_SERVES_EARLY
#define SERVES(g) (shard[g].state == OWNED)
#else
#define SERVES(g) (shard[g].state == OWNED && !shard[g].waits)
#endif

#define WANTED NAME(map.order, ME.epoch)
#define TARGET shard[map.target]
#define IS_TAKING() (OTHER.state == RECEIVING && OTHER.taken == ME.sent)
#define IS_ACTIVATED() (OTHER.epoch >= ORDER(ME.sent) || map.epoch >= ORDER(ME.sent))
#define IS_REFUSED() (OTHER.epoch < ORDER(ME.sent) && !IS_TAKING() && ME.sent <= OTHER.taken)

inline give_order() { map.order = (MAX(map.order, map.epoch) + 2) & 254 }

inline offer() {
  if
  :: TARGET.state == RECEIVING -> TARGET.state = LEAVING
  :: else -> TARGET.state = RECEIVING; TARGET.taken = WANTED; ME.sent = WANTED; ME.to = map.target
  fi
}

inline publish() {
  map.epoch = ME.epoch;
  if :: ME.epoch >= map.order && g != map.target -> give_order() :: else fi
}

proctype Leader(byte g) {
end: do
  :: d_step { step != FORCES && SERVES(g) && !written ->
       written = true; ME.has_write = true; written_behind = (lags[g] -> g : G) }
  :: d_step { step == RUNS && targets && map.target != g -> targets--; map.target = g; give_order() }
  :: d_step { step == RUNS && ME.state == OWNED && ME.epoch > map.epoch -> publish() }
  /* The source. */
  :: d_step { step == RUNS && ME.state == OWNED && map.target != g && map.order > MAX(ME.epoch, TARGET.epoch) &&
              WANTED > TARGET.taken && (TARGET.state == AWAY || TARGET.state == RECEIVING) &&
              !activates[map.target] -> offer() }
  :: d_step { MOVES() && ME.state == OWNED && IS_TAKING() && ME.has_write && !OTHER.has_write -> OTHER.has_write = true }
  :: d_step { MOVES() && ME.state == OWNED && ME.sent -> ME.state = SEALED }
  :: d_step { MOVES() && ME.state == SEALED && IS_TAKING() && !activates[ME.to] -> activates[ME.to] = 1 + ME.has_write }
  :: d_step { MOVES() && ME.state == SEALED && IS_ACTIVATED() -> enter(g, LEAVING) }
  :: d_step { MOVES() && ME.state == SEALED && IS_REFUSED() && !IS_ACTIVATED() -> i = ORDER(ME.sent) + 1; own(g, i) }
  /* The destination. What a leader has proposed is applied also after the fence. */
  :: d_step { step != FORCES && activates[g] ->
       if :: ME.state == RECEIVING -> ME.has_write = activates[g] - 1; own(g, ORDER(ME.taken)) :: else fi;
       activates[g] = 0 }
  :: d_step { MOVES() && ME.state == RECEIVING && map.order > ORDER(ME.taken) && !activates[g] -> enter(g, LEAVING) }
  /* Both. */
  :: d_step { MOVES() && ME.state == LEAVING && ME.has_write -> ME.has_write = false }
  :: d_step { MOVES() && ME.state == LEAVING && !ME.has_write -> enter(g, AWAY) }
  :: d_step { step != FORCES && number < NR && !lags[g] -> lags[g] = true; copy(behind[g], ME) }
  /* The surviving replica has an ACTIVATE that the others do not decide. */
  :: d_step { step == RUNS && number < NR && !lags[g] && activates[g] ->
       lags[g] = true; copy(behind[g], ME); behind[g].state = OWNED; behind[g].epoch = ORDER(ME.taken);
       behind[g].has_write = activates[g] - 1; activates[g] = 0 }
  od
}

/* ---- The recovery ---- */

inline forget_lag(g) {
  lags[g] = false; clear(behind[g]); written_behind = (written_behind == g -> G : written_behind)
}

inline force(g) {
  copy(ME, behind[g]); ME.waits = true; activates[g] = 0;
  ME.sent = (ME.state == SEALED -> ME.sent : 0); ME.to = (ME.state == SEALED -> ME.to : 0);
  may_be_lost = (may_be_lost || written_behind == g)
}

inline report(g) { seen[g].state = ME.state; seen[g].epoch = ME.epoch; seen[g].has_write = ME.has_write }
inline forget_reports() { for (i : 0 .. G - 1) { seen[i].state = AWAY; seen[i].epoch = 0; seen[i].has_write = false } }
inline forget_decision() { at = 0; todo = 0; winner = 0; new_epoch = 0; lists = false }

#define HAS_ALL_ROWS(it) (it.state == OWNED || it.state == SEALED)
#ifdef BUG_LEAVING_IS_WHOLE
#define IS_WHOLE(it) (HAS_ALL_ROWS(it) || it.state == LEAVING)
#else
#define IS_WHOLE(it) HAS_ALL_ROWS(it)
#endif

/* The whole copy with the highest epoch wins. Without a whole copy, the shard with the most rows does. */
inline decide() {
  whole = false; winner = map.target;
  for (i : 0 .. G - 1) { winner = (seen[i].has_write -> i : winner) }
  for (i : 0 .. G - 1) {
#ifdef BUG_SEALED_LOSES
    if :: seen[i].state == OWNED && (!whole || seen[i].epoch > seen[winner].epoch) -> winner = i; whole = true :: else fi
#else
    if :: IS_WHOLE(seen[i]) && (!whole || seen[i].epoch > seen[winner].epoch) -> winner = i; whole = true :: else fi
#endif
  }
  lists = !whole;
#ifndef BUG_OLDER_UNLISTED
  lists = (lists || map.epoch > seen[winner].epoch);
  for (i : 0 .. G - 1) { lists = (lists || seen[i].epoch > seen[winner].epoch) }
#endif
  whole = false;
  for (i : 0 .. G - 1) { whole = (whole || HAS_ALL_ROWS(seen[i])) }
  for (i : 0 .. G - 1) {
    must_stay = (must_stay || (number == 1 && seen[i].has_write && (HAS_ALL_ROWS(seen[i]) || !whole))) }
#ifdef BUG_NEXT_EPOCH
  new_epoch = map.epoch + 2;
  for (i : 0 .. G - 1) { new_epoch = MAX(new_epoch, seen[i].epoch + 2) }
#else
  new_epoch = BASE(number);
#endif
  forget_reports(); step = SETTLES; todo = (1 << G) - 1
}

/* The entry RECOVER. */
inline settle(g) {
  if
  :: g == winner ->
#ifdef BUG_STARTS_EMPTY
     ME.has_write = (ME.has_write && HAS_ALL_ROWS(ME));
#endif
#ifndef BUG_LIST_IN_TOOL
     ME.listed = (ME.listed || lists);
#endif
     own(g, new_epoch)
#ifndef BUG_CLAIM_STAYS
  :: g != winner && ME.state != AWAY -> enter(g, LEAVING)
#endif
  :: else
  fi;
  ME.waits = false; todo = todo & ~(1 << g)
}

inline open() {
  map.epoch = new_epoch; map.order = map.epoch; map.target = winner;
  was_printed = (was_printed || lists || shard[winner].listed);
  assert(shard[winner].has_write || !written || may_be_lost || was_printed);
  assert(shard[winner].has_write || !must_stay);
  must_stay = false; targets = (number == NR -> 1 : targets); step = RUNS; forget_decision()
}

#ifdef BUG_EARLY_REPORT
#define MAY_REPORT(g) true
#else
#define MAY_REPORT(g) !activates[g]
#endif
#ifdef BUG_EARLY_OPEN
#define MAY_OPEN() !(todo & (1 << winner))
#else
#define MAY_OPEN() !todo
#endif
#define SETTLES_IN(g) d_step { step == SETTLES && todo & (1 << (g)) -> settle((g)) }

proctype Tool() {
end: do
  :: d_step { step != FORCES && number < NR && !map_lags -> map_lags = true; copy_map(map_behind, map) }
  /* The fence. Then each group that lags is forced, or keeps its majority. */
  :: d_step { step != FORCES && number < NR ->
       number++; step = FORCES; must_stay = false; forget_reports(); forget_decision() }
  :: d_step { step == FORCES && at < G && lags[at] -> force(at); forget_lag(at); at++ }
#if NR > 1
  /* The same, and a second survivor has the same prefix: the next recovery may go back to it. */
  :: d_step { step == FORCES && at < G && lags[at] && number < NR -> force(at); at++ }
#endif
  :: d_step { step == FORCES && at < G && (!lags[at] || number < NR) -> at++ }
  :: d_step { step == FORCES && at == G ->
       if :: map_lags -> copy_map(map, map_behind) :: else fi;
       map_lags = false; map_behind.epoch = 1; map_behind.target = 0; map_behind.order = 0; step = ASKS; at = 0 }
  :: d_step { step == ASKS && at < G && MAY_REPORT(at) -> report(at); at++ }
  :: d_step { step == ASKS && at == G -> decide() }
  :: SETTLES_IN(0)
  :: SETTLES_IN(1)
#if G > 2
  :: SETTLES_IN(2)
#endif
  :: d_step { step == SETTLES && MAY_OPEN() -> open() }
  od
}

#define SERVERS (SERVES(0) + SERVES(1) + (G > 2 && SERVES(G - 1)))

proctype Watch() {
end: do
  :: d_step { number < NR || SERVERS > 1 -> assert(SERVERS <= 1) }
  /* When nothing is left to do, the recovery has ended, and the vnode is at its target. */
  :: d_step { timeout -> assert(step == RUNS && SERVES(map.target) && map.epoch == TARGET.epoch) }
  od
}

init {
  atomic {
    shard[0].state = OWNED; shard[0].epoch = 1;
    run Leader(0); run Leader(1);
#if G > 2
    run Leader(2);
#endif
    run Tool(); run Watch() }
}
