/*
 * points.pml -- the points of a history (docs/understand/history.md#the-key-journal).
 *
 * Two shards have one key each, and each key is a vnode. Key 0 moves to the other shard and back. One transaction
 * writes both keys, and shard 1 coordinates it. A shard is one log here. The recorder takes three cuts, and each
 * point must have the values that clients could read when the last shard began to hold.
 *
 * A vnode with a gap gets its image from the same view, so every point is complete.
 */
#define AT(s, k) ((s) * 2 + (k))
#define OWNED 1
#define SEALED 2

typedef Shards {
    byte row[4], state[4], epoch[4];
    byte named[4];         /* The journal's end after the last record of the key. */
    byte first[2], end[2]; /* The positions of each journal. */
    bool is_prepared[2];   /* The shard has the transaction's part for key 0. */
    bool is_committed;     /* The coordinator has decided, and not yet forgotten. */
}

Shards live, view;
bool holds[2];
bool has_lapsed; /* A hold has ended early, or a leader has changed. */
byte recovery;
byte truth[2];   /* What a client would read. */
byte value = 1, txn_value;
/* If shard 1's last entry is a client's write: its state before, to which a recovery may go back. */
byte lost_row, lost_named;
bool may_lose;

byte instant[2];
byte archived[2], archived_epoch[2], read_to[2], archived_recovery;
bool has_point;

hidden byte i, o, has_gap, is_named;

#define OWNER(k) (live.state[AT(0, k)] == OWNED -> 0 : 1)
#define IS_LOCKED(k) ((k) == 0 && (live.is_prepared[0] || live.is_prepared[1]))
#define IS_FREE(k) (live.state[AT(OWNER(k), k)] == OWNED && !holds[OWNER(k)] && !IS_LOCKED(k))
#define COVERS(s) (view.first[s] <= read_to[s] && read_to[s] <= view.end[s])
#define NAMES(s, k) (view.named[AT(s, k)] > read_to[s] && view.named[AT(s, k)] > view.first[s])

/* Forgetting what no step reads any more saves states. */
inline keep_last_write() {
    may_lose = false; lost_row = 0; lost_named = 0
}

inline put(s, k, v) {
    live.row[AT(s, k)] = v;
    live.end[s]++;
    live.named[AT(s, k)] = live.end[s]
}

active proctype Writer() {
    byte count;
    atomic {
        live.state[AT(0, 0)] = OWNED; live.epoch[AT(0, 0)] = 1;
        live.state[AT(1, 1)] = OWNED; live.epoch[AT(1, 1)] = 1
    }
end:
    do
    :: d_step {
        count < 2 && IS_FREE(0) ->
        count++; value++; truth[0] = value;
        o = OWNER(0); put(o, 0, value); keep_last_write()
    }
    :: d_step {
        count < 2 && IS_FREE(1) ->
        count++; value++; truth[1] = value;
        may_lose = true; lost_row = live.row[AT(1, 1)]; lost_named = live.named[AT(1, 1)];
        put(1, 1, value)
    }
    od
}

active proctype Transaction() {
    byte s;
    d_step { IS_FREE(0) -> s = OWNER(0); live.is_prepared[s] = true; value++; txn_value = value }
    if
    :: d_step {
        !holds[1] ->
        live.is_committed = true; truth[0] = txn_value; truth[1] = txn_value;
#ifdef BUG_JOURNAL_MISSES_WRITE
        live.row[AT(1, 1)] = txn_value;
#else
        put(1, 1, txn_value);
#endif
        keep_last_write()
       }
       d_step { !holds[s] -> put(s, 0, txn_value); live.is_prepared[s] = false; keep_last_write() }
       d_step { !holds[1] -> live.is_committed = false }
    :: d_step { !holds[s] -> live.is_prepared[s] = false }
    fi
}

/* Rows that arrive or leave are not journalled. */
active proctype Mover() {
    byte from, count;
end:
    do
    :: d_step { count < 2 && IS_FREE(0) -> from = OWNER(0); live.state[AT(from, 0)] = SEALED }
       d_step {
        !holds[1 - from] ->
        live.row[AT(1 - from, 0)] = live.row[AT(from, 0)];
        live.epoch[AT(1 - from, 0)] = live.epoch[AT(from, 0)] + 1;
        live.state[AT(1 - from, 0)] = OWNED
       }
       d_step { !holds[from] -> live.state[AT(from, 0)] = 0; live.row[AT(from, 0)] = 0; count++; from = 0 }
    od
}

/* One fault happens, or none. With -DFAULTS=2, two. */
#ifndef FAULTS
#define FAULTS 1
#endif
active proctype Fault() {
    byte count;
end:
    do
    :: d_step { count < FAULTS && !holds[0] -> count++; live.first[0] = live.end[0] }
    :: d_step { count < FAULTS && !holds[1] -> count++; live.first[1] = live.end[1]; keep_last_write() }
    :: d_step { count < FAULTS && holds[0] -> count++; holds[0] = false; has_lapsed = true }
    :: d_step { /* `recover` takes a write back, and the next one gets its place in the journal. */
        count < FAULTS && may_lose ->
        count++; recovery++;
        has_lapsed = has_lapsed || holds[1];
        live.row[AT(1, 1)] = lost_row; truth[1] = lost_row;
        live.named[AT(1, 1)] = lost_named; live.end[1]--;
        keep_last_write()
    }
    od
}

inline hold(s) {
#ifndef BUG_NO_HOLD
    holds[s] = true;
#endif
    view.first[s] = live.first[s]; view.end[s] = live.end[s];
    view.is_prepared[s] = live.is_prepared[s];
    for (i : AT(s, 0) .. AT(s, 1)) {
        view.row[i] = live.row[i]; view.state[i] = live.state[i];
        view.epoch[i] = live.epoch[i]; view.named[i] = live.named[i]
    }
}

inline store(k) {
    /* A sealed vnode counts until the new owner has activated it. */
    o = (view.state[AT(0, k)] && (!view.state[AT(1, k)] || view.epoch[AT(0, k)] > view.epoch[AT(1, k)]) -> 0 : 1);
    has_gap = !has_point || !COVERS(o);
#ifndef BUG_OVERFLOW_IGNORED
    has_gap = has_gap || (view.epoch[AT(o, k)] != archived_epoch[k] && !COVERS(1 - o));
#endif
#ifndef BUG_NO_GAP_AFTER_RECOVER
    has_gap = has_gap || recovery != archived_recovery;
#endif
    is_named = NAMES(o, k);
#ifndef BUG_OWNERS_JOURNAL_ONLY
    is_named = is_named || NAMES(1 - o, k);
#endif
    archived[k] = (has_gap || is_named -> view.row[AT(o, k)] : archived[k]);
#ifndef BUG_NO_OVERLAY
    archived[k] = (k == 0 && view.is_prepared[o] && view.is_committed -> txn_value : archived[k]);
#endif
    archived_epoch[k] = view.epoch[AT(o, k)];
    assert(archived[k] == instant[k])
}

inline drop_view() {
    for (i : 0 .. 3) { view.row[i] = 0; view.state[i] = 0; view.epoch[i] = 0; view.named[i] = 0 }
    for (i : 0 .. 1) { view.first[i] = 0; view.end[i] = 0; view.is_prepared[i] = false; instant[i] = 0 }
    view.is_committed = false; has_lapsed = false
}

active proctype Recorder() {
    byte count;
end:
    do
    :: d_step { count < 3 && live.epoch[AT(1, 1)] != 0 -> count++; hold(0); skip }
       d_step { hold(1); view.is_committed = live.is_committed; instant[0] = truth[0]; instant[1] = truth[1] }
       d_step {
        holds[0] = false; holds[1] = false;
#ifdef BUG_LAPSED_HOLD_COUNTS
        has_lapsed = false;
#endif
        if
        :: has_lapsed
        :: else ->
            store(0); store(1);
            read_to[0] = view.end[0]; read_to[1] = view.end[1];
            archived_recovery = recovery; has_point = true
        fi;
        drop_view()
       }
    od
}
