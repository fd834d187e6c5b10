/*
 * rounds_cut.pml -- a backup or a point of a history has each round whole or not at all (admin/client/cut/README.md).
 *
 * Two rounds write to shards 0 and 1, and shard 0 or 2 orders each. A client writes to shard 0, and then to shard 1.
 * The tool takes the views of the three shards in any order. They count unless one of them has a part whose round is
 * listed in the view of its ordering shard. The tool also holds decisions back, so that this test soon passes.
 * The result must not depend on that, so the model leaves it out, except in the planted bugs that rely on it.
 * ONLY_ROUNDS leaves the client out. So does BUG_NO_HOLD, to show that rounds alone need the hold.
 */
#define BIT(n) (1 << (n))
#define ROUNDS 3
#define ALL_SHARDS 7
#define PLAIN(s) BIT(2 + (s))

typedef Shard {
    byte rows;  /* The rounds that it has run, and PLAIN. */
    byte parts, list;
}
Shard live[3], view[3];
byte viewed;
bool is_released;

byte answered;  /* Rounds with a place, and plain writes. */
byte before[4]; /* For each of those, what was answered when it began. */
byte before_cut;

hidden byte i, seen, listed;

#if defined(BUG_NO_HOLD) || defined(BUG_LIST_FIRST)
#define APPLIES(s) true
#define MAY_DECIDE() (!viewed || is_released)
#else
#define APPLIES(s) (!(viewed & BIT(s)) || is_released)
#define MAY_DECIDE() true
#endif

#define HAS_PART(s) (live[s].parts & BIT(n))
#define IN_SHARD(s)                                                                     \
    :: d_step { APPLIES(s) && !(prepared & BIT(s)) -> prepared = prepared | BIT(s);     \
        live[s].parts = live[s].parts | BIT(n) }                                        \
    :: d_step { APPLIES(s) && HAS_PART(s) && answered & BIT(n) ->                       \
        live[s].parts = live[s].parts & ~BIT(n); live[s].rows = live[s].rows | BIT(n) } \
    :: d_step { APPLIES(s) && HAS_PART(s) && is_refused -> live[s].parts = live[s].parts & ~BIT(n) }

proctype Round(byte n; byte orderer) {
    byte prepared;
    bool is_refused;
end:
    do
    IN_SHARD(0)
    IN_SHARD(1)
    :: d_step {
        APPLIES(orderer) && MAY_DECIDE() && prepared == 3 && !is_refused && !(answered & BIT(n)) ->
        live[orderer].list = live[orderer].list | BIT(n); before[n] = answered; answered = answered | BIT(n)
    }
    :: d_step { APPLIES(orderer) && !is_refused && !(answered & BIT(n)) -> is_refused = true }
    :: d_step {
        APPLIES(orderer) && live[orderer].list & live[0].rows & live[1].rows & BIT(n) ->
        live[orderer].list = live[orderer].list & ~BIT(n)
    }
    od
}

inline write(s) { live[s].rows = live[s].rows | PLAIN(s); before[2 + s] = answered; answered = answered | PLAIN(s) }

proctype Client() {
    d_step { APPLIES(0) -> write(0) }
    d_step { APPLIES(1) -> write(1) }
}

inline take_view(s) {
    before_cut = (viewed -> before_cut : answered);
    viewed = viewed | BIT(s);
    view[s].rows = live[s].rows; view[s].parts = live[s].parts; view[s].list = live[s].list
}

/* The views must be like the answer to one read of all keys. */
inline check_views() {
    seen = view[0].rows | view[1].rows;
    assert((view[0].rows & ROUNDS) == (view[1].rows & ROUNDS));
    for (i : 0 .. 3) { assert(!(seen & BIT(i) && before[i] & ~seen)) }
    assert(!(before_cut & ~seen))
}

#ifdef BUG_LIST_FIRST
#define MAY_VIEW(s) (!(viewed & BIT(s)) && ((s) == 2 || viewed & BIT(2)))
#else
#define MAY_VIEW(s) (!(viewed & BIT(s)))
#endif

proctype Tool() {
    do
    :: d_step { MAY_VIEW(0) -> take_view(0) }
    :: d_step { MAY_VIEW(1) -> take_view(1) }
    :: d_step { MAY_VIEW(2) -> take_view(2) }
    :: viewed == ALL_SHARDS -> break
    od;
    is_released = true;
    d_step {
#if defined(BUG_PARTS_IGNORED)
        listed = 0;
#elif defined(BUG_LIVE_LIST)
        listed = live[0].list | live[2].list;
#else
        listed = view[0].list | view[2].list;
#endif
        if
        :: listed & (view[0].parts | view[1].parts)
        :: else -> check_views()
        fi
    }
}

init {
    atomic {
#ifdef BUG_LIST_FIRST
        run Round(0, 2); run Round(1, 2);
#else
        run Round(0, 2);
        if :: run Round(1, 0) :: run Round(1, 2) fi;
#endif
#if !defined(BUG_NO_HOLD) && !defined(ONLY_ROUNDS)
        run Client();
#endif
        run Tool()
    }
}
