/*
 * rounds.pml -- rounds and other requests take effect as on one server (docs/understand/transactions.md#rounds).
 *
 * Keys 0 and 2 are in shard 0, and key 1 is in shard 1. Each round has an operation on key 0 and one on key 1.
 * Round 0 is a pipeline, which may only read key 0. The other rounds are MSETs. Each round names one of two ordering
 * shards. Beside them, any EVENTS of these happen: a request on one key, a script on key 0, a request on keys 0 and 2,
 * a read or a two-phase commit on keys 0 and 1, a flush, and a move of key 0 to shard 1. With ONE_KEY, all events are on key 0 alone.
 *
 * The check knows no rule of the rounds. It collects which command must come before which, and finds a circle.
 * rounds_ends.pml has the messages, and shows that the lists are right.
 */
#ifndef ROUNDS
#define ROUNDS 2
#endif
#ifndef EVENTS
#define EVENTS 2
#endif
#define BIT(n) (1 << (n))

/* ---- The order of one server ---- */

#define COMMANDS (ROUNDS + 1 + EVENTS)
#define COMMAND(n, key) ((n) + ((n) > 0 || (key) > 0))
#define EVENT(e) (ROUNDS + 1 + (e))

byte before[COMMANDS]; /* All commands that must come before this one. */
byte answered;
byte writers[3], users[3];

hidden byte i, j, k, r, turn, earlier, later;

/* The commands of the set `earlier` come before the command `later`. */
inline order() {
    for (j : 0 .. COMMANDS - 1) { earlier = earlier | (earlier & BIT(j) -> before[j] : 0) }
    assert(!(earlier & BIT(later)));
    for (j : 0 .. COMMANDS - 1) { before[j] = before[j] | (j == later || before[j] & BIT(later) -> earlier : 0) }
    earlier = 0
}

inline begin(command) { earlier = answered; later = command; order() }
inline answer(command) { answered = answered | BIT(command) }

/* A write depends on the old value, as INCR does. */
inline use(command, key, writes) {
    earlier = (writes -> users[key] : writers[key]) & ~BIT(command); later = command; order();
    users[key] = users[key] | BIT(command);
    writers[key] = writers[key] | (writes -> BIT(command) : 0)
}

/* ---- The shards ---- */

bool has_moved;
byte parts[3];   /* For each key, the rounds whose part has locked it. */
byte locked;     /* The keys of prepared two-phase commits. */
byte events;

typedef Round {
    bit orderer;
    byte asked, uncut; /* Keys. */
    byte place;        /* 0: not decided. */
    bit key_0_in;      /* The shard that has prepared the operation on key 0. */
}
Round round[ROUNDS];
byte places;
bool reads_key_0;

/* A request on one key that waits: the parts that had its key when it came. */
byte awaited[EVENTS], awaited_key[EVENTS];

#define OWNER(key) ((key) == 1 || ((key) == 0 && has_moved))
#define IS_LOCKED(key) (locked & BIT(key))
#define IS_FREE(key) (!IS_LOCKED(key) && !parts[key])
#define WRITES(n, key) (!((n) == 0 && (key) == 0 && reads_key_0))
#define HAS(n, key, s) (parts[key] & BIT(n) && ((key) == 1 || round[n].key_0_in) == (s))
#define HAS_PART(n, s) (HAS(n, 0, s) || HAS(n, 1, s))
#define IS_UNASKED(n, key, s) (!(round[n].asked & BIT(key)) && OWNER(key) == (s))

hidden byte may_lock;

inline prepare(n, s) {
    if
    :: !round[n].asked -> begin(COMMAND(n, 0)); begin(COMMAND(n, 1))
    :: else
    fi;
    for (k : 0 .. 1) {
        may_lock = IS_UNASKED(n, k, s);
        round[n].asked = round[n].asked | (may_lock -> BIT(k) : 0);
#ifndef BUG_PART_SHARES_LOCK
        may_lock = may_lock && !IS_LOCKED(k);
#endif
#ifndef BUG_TWO_ORDERERS
        for (r : 0 .. ROUNDS - 1) {
            may_lock = may_lock && !(parts[k] & BIT(r) && round[r].orderer != round[n].orderer)
        }
#endif
        parts[k] = parts[k] | (may_lock -> BIT(n) : 0);
        round[n].key_0_in = (may_lock && k == 0 -> s : round[n].key_0_in)
    }
}

/* The router also cuts at a shard that it has not asked. That stands for every other reason of a cut.
 * The client may get its answer, or send its next command, as soon as the round has its place. */
inline decide(n) {
    round[n].uncut = (parts[0] & BIT(n) -> 1 : 0) | (parts[1] & BIT(n) -> 2 : 0);
#ifndef BUG_HALF_A_COMMAND
    round[n].uncut = (n == 0 || round[n].uncut == 3 -> round[n].uncut : 0);
#endif
#ifndef BUG_CUT_ALONE
    round[n].uncut = (n == 0 && round[n].uncut == 2 -> 0 : round[n].uncut);
#endif
    places++; round[n].place = places; round[n].asked = 3;
    for (k : 0 .. 1) {
        if
        :: round[n].uncut & BIT(k) -> answer(COMMAND(n, k))
        :: else
        fi
    }
    /* What was cut takes effect later, when it is sent again. */
    if
    :: round[n].uncut == 1 -> earlier = BIT(COMMAND(n, 0)); later = COMMAND(n, 1); order()
    :: round[n].uncut == 2 -> earlier = BIT(COMMAND(n, 1)); later = COMMAND(n, 0); order()
    :: else
    fi
}

inline run_part(n, s) {
    for (k : 0 .. 1) {
        if
        :: HAS(n, k, s) ->
            assert(OWNER(k) == s);
            if
            :: round[n].uncut & BIT(k) -> use(COMMAND(n, k), k, WRITES(n, k))
            :: else
            fi;
            parts[k] = parts[k] & ~BIT(n);
            for (i : 0 .. EVENTS - 1) { awaited[i] = awaited[i] & ~(awaited_key[i] == k -> BIT(n) : 0) }
        :: else
        fi
    }
}

inline commit(n, s) {
    for (turn : 1 .. round[n].place) {
        for (r : 0 .. ROUNDS - 1) {
            if
#ifdef BUG_OWN_PART_ONLY
            :: round[r].place == turn && r == n -> run_part(r, s)
#else
            :: round[r].place == turn && round[r].orderer == round[n].orderer -> run_part(r, s)
#endif
            :: else
            fi
        }
    }
}

/* A round whose operations are all cut stands for an aborted one: its parts may go out of turn. */
#define IN_SHARD(s)                                                                 \
    :: d_step { IS_UNASKED(n, 0, s) || IS_UNASKED(n, 1, s) -> prepare(n, s); skip } \
    :: d_step { round[n].place && HAS_PART(n, s) -> commit(n, s); skip }            \
    :: d_step { round[n].place && HAS_PART(n, s) && !round[n].uncut -> run_part(n, s); skip }

proctype Router(byte n) {
end:
    do
    IN_SHARD(0)
    IN_SHARD(1)
    :: d_step { round[n].asked && !round[n].place -> decide(n) }
    od
}

/* ---- The other requests ---- */

#if defined(BUG_PASSES_ALL)
#define PARTS_TO_AWAIT(key, writes) 0
#elif defined(BUG_SHARED_READS)
#define PARTS_TO_AWAIT(key, writes) (parts[key] & ~(!(writes) && !WRITES(0, key) -> 1 : 0))
#else
#define PARTS_TO_AWAIT(key, writes) parts[key]
#endif

#define STARTS (events == e)

inline arrive(its_key, it_writes) {
    events++; begin(EVENT(e));
    key = its_key; writes = it_writes;
    awaited_key[e] = key; awaited[e] = PARTS_TO_AWAIT(key, writes)
}

/* The leader has changed, and the router sends a copy to the next one. */
inline arrive_again() {
#ifdef BUG_NO_BARRIER
    awaited[e] = 0 /* That replica has not applied the part yet. */
#else
    awaited[e] = PARTS_TO_AWAIT(key, writes)
#endif
}

#ifdef BUG_COMMIT_PASSES
#define MAY_PREPARE(key) !IS_LOCKED(key)
#else
#define MAY_PREPARE(key) IS_FREE(key)
#endif
#ifdef BUG_FLUSH_PASSES
#define MAY_FLUSH(key) !IS_LOCKED(key)
#else
#define MAY_FLUSH(key) IS_FREE(key)
#endif
#ifdef BUG_MOVE_PASSES
#define MAY_SEAL() !IS_LOCKED(0)
#else
#define MAY_SEAL() IS_FREE(0)
#endif

/* A commit reads at its PREPARE, and writes at its END. The mark of a flush has its version from the PREPARE. */
inline lock(its_key, it_writes) { locked = locked | BIT(its_key); use(EVENT(e), its_key, it_writes) }
inline unlock(its_key) { locked = locked & ~BIT(its_key); use(EVENT(e), its_key, true) }

proctype Event(byte e) {
    byte key, version;
    bool writes;
end:
    if
    :: if
       :: d_step { STARTS -> arrive(0, false) }
       :: d_step { STARTS -> arrive(0, true) }
#ifndef ONE_KEY
       :: d_step { STARTS -> arrive(1, false) }
       :: d_step { STARTS -> arrive(1, true) }
#endif
       fi;
       do
       :: d_step { awaited[e] -> arrive_again() }
       :: atomic {
           d_step {
            !awaited[e] && !IS_LOCKED(key) ->
            use(EVENT(e), key, writes); answer(EVENT(e)); key = 0; writes = false; awaited_key[e] = 0
           }
           break
          }
       od
    /* A script reads as a request does. Its commit waits for no part, and fails if the key has changed. */
#ifdef BUG_WATCH_PASSES
    :: d_step { STARTS && IS_FREE(0) -> events++; version = writers[0] }
       d_step { begin(EVENT(e)) }
#else
    :: d_step { STARTS -> arrive(0, false) }
       d_step { !awaited[e] && !IS_LOCKED(0) -> version = writers[0] }
#endif
       d_step {
        !IS_LOCKED(0) ->
        if
        :: version == writers[0] -> use(EVENT(e), 0, true); answer(EVENT(e))
        :: else
        fi;
        version = 0
       }
#ifndef ONE_KEY
    :: d_step { STARTS && !IS_LOCKED(2) -> events++; begin(EVENT(e)); use(EVENT(e), 2, true); answer(EVENT(e)) }
    :: d_step { STARTS && !has_moved -> events++; begin(EVENT(e)); awaited[e] = parts[0] }
       d_step {
#ifdef BUG_TWO_KEYS_PASS
        !awaited[e] && !IS_LOCKED(0) && IS_FREE(2) ->
#else
        IS_FREE(0) && IS_FREE(2) ->
#endif
        use(EVENT(e), 0, false); use(EVENT(e), 2, false); answer(EVENT(e))
       }
    /* A read of several shards reads each key as a single request would. Then it reads the first key again. */
    :: d_step { STARTS -> arrive(0, false) }
       d_step { !awaited[e] && !IS_LOCKED(0) -> version = writers[0]; awaited_key[e] = 1; awaited[e] = parts[1] }
       d_step { !awaited[e] && !IS_LOCKED(1) -> use(EVENT(e), 1, false); awaited_key[e] = 0; awaited[e] = parts[0] }
       d_step {
        !awaited[e] && !IS_LOCKED(0) ->
        if
        :: version == writers[0] -> use(EVENT(e), 0, false); answer(EVENT(e))
        :: else
        fi;
        version = 0
       }
    :: d_step { STARTS && MAY_PREPARE(0) -> events++; begin(EVENT(e)); lock(0, false) }
       d_step { MAY_PREPARE(1) -> lock(1, false); unlock(1); answer(EVENT(e)) }
       d_step { unlock(0) }
    :: d_step { STARTS && MAY_FLUSH(0) && MAY_FLUSH(2) -> events++; begin(EVENT(e)); lock(0, true); lock(2, true) }
       d_step { MAY_FLUSH(1) -> use(EVENT(e), 1, true); answer(EVENT(e)) }
       d_step { locked = locked & ~(BIT(0) | BIT(2)) }
    :: d_step { STARTS && !has_moved && MAY_SEAL() -> events++; has_moved = true }
#endif
    fi
}

init {
    byte n;
    atomic {
        before[COMMAND(0, 1)] = BIT(COMMAND(0, 0));
        if :: reads_key_0 = true :: skip fi;
        for (n : 1 .. ROUNDS - 1) { if :: round[n].orderer = 1 :: skip fi }
        for (n : 0 .. ROUNDS - 1) { run Router(n) }
        for (n : 0 .. EVENTS - 1) { run Event(n) }
    }
    timeout -> assert(!parts[0] && !parts[1] && !locked)
}
