/*
 * settled.pml -- a read of two keys in one round (docs/understand/reads.md#reads-of-several-shards).
 *
 * Two shards have two keys, each in a vnode of its own. A shard is one log here: the models of consensus show that
 * its replicas act as one, and that a read of one shard is linearizable. The shards' clocks are unrelated.
 *
 * `truth` is what a single store would have: a transaction changes it at its commit point. If the router ends the read
 * after one round, both values must be those that `truth` had at the read's instant.
 */
#ifndef STEPS
#define STEPS 3 /* Writes, transactions, moves, restores, recoveries and jumps of a clock. */
#endif

byte clock[2] = 1, unversioned[2]; /* Of each shard. The code uses a clock where this model counts. */
byte owner[2], value[2], version[2], truth[2]; /* Of each key. */
byte locked[2]; /* The version that the key has got at its PREPARE. 0: it has no lock. */
byte pending;   /* The value that the transaction writes to both keys. 0: none is under way. */
byte votes;     /* A bit for each key that was prepared. */
bool committed;
byte steps;

byte heard[2], heard_unversioned[2]; /* What the router has from each shard's last reply. */

#define LOCK_OF(g, k) (owner[k] == g && locked[k] -> locked[k] - 1 : clock[g])
#define LESS(a, b) (a < b -> a : b)
#ifdef BUG_PLAIN_CLOCK
#define SETTLED(g) clock[g]
#else
#define SETTLED(g) LESS(LOCK_OF(g, 0), LOCK_OF(g, 1))
#endif

#ifdef BUG_READ_PASSES_LOCK
#define MAY_READ(k) true
#else
#define MAY_READ(k) !locked[k]
#endif

#define IS_FREE(k) (steps < STEPS && !locked[k])
#define NEWEST(g, k) (owner[k] == g -> version[k] : 1)

proctype key(bit k)
{
end:
    do
    :: d_step { /* A write. */
        IS_FREE(k) -> steps++; clock[owner[k]]++; version[k] = clock[owner[k]]; value[k] = steps; truth[k] = steps
    }
    :: d_step { /* The vnode moves. Its key keeps its version, and raises the new owner's clock. */
        IS_FREE(k) -> steps++; owner[k] = 1 - owner[k];
        clock[owner[k]] = (clock[1 - owner[k]] > clock[owner[k]] -> clock[1 - owner[k]] : clock[owner[k]] + 1);
#ifndef BUG_ARRIVAL_UNNOTED
        unversioned[owner[k]]++
#endif
    }
    :: d_step { /* A restored row has an old version. So has a key after a SWAPDB, or the expiry of a field. */
        IS_FREE(k) -> steps++; clock[owner[k]]++; version[k] = 1; value[k] = steps; truth[k] = steps;
#ifndef BUG_RESTORE_UNNOTED
        unversioned[owner[k]]++
#endif
    }
    :: d_step { /* PREPARE */
        pending && !(votes & (1 << k)) -> votes = votes | (1 << k); clock[owner[k]]++; locked[k] = clock[owner[k]]
    }
    :: d_step { /* END */
        committed && locked[k] -> clock[owner[k]]++; value[k] = pending; version[k] = locked[k]; locked[k] = 0
    }
    od
}

active proctype coordinator()
{
end:
    do
    :: d_step { !pending && steps < STEPS -> steps++; pending = steps }
    :: d_step { votes == 3 && !committed -> committed = true; truth[0] = pending; truth[1] = pending }
    :: d_step { committed && !locked[0] && !locked[1] -> committed = false; votes = 0; pending = 0 }
    od
}

proctype shard(bit g)
{
end:
    do
    :: d_step { heard[g] = SETTLED(g); heard_unversioned[g] = unversioned[g] } /* A reply to any request. */
    :: d_step { steps < STEPS -> steps++; clock[g] = clock[g] + 3 }
    :: d_step { /* A recovery from a lost majority sets the clock back, but not below a stored version. */
        steps < STEPS && !pending -> steps++; clock[g] = (NEWEST(g, 0) > NEWEST(g, 1) -> NEWEST(g, 0) : NEWEST(g, 1));
#ifndef BUG_RECOVERY_UNNOTED
        unversioned[g]++
#endif
    }
    od
}

byte then[2], noted[2], noted_unversioned[2];
bool has_read[2], is_unchanged = true, is_right = true;

#ifdef BUG_HEARD_LATE
#define NOTED(g) heard[g]
#else
#define NOTED(g) noted[g]
#endif

inline read(k)
{
    has_read[k] = true;
    is_unchanged = is_unchanged && version[k] <= NOTED(owner[k]) && NOTED(owner[k]) &&
                   unversioned[owner[k]] == noted_unversioned[owner[k]];
    is_right = is_right && value[k] == then[k]
}

init {
    atomic {
        owner[1] = 1; version[0] = 1; version[1] = 1;
        run key(0); run key(1); run shard(0); run shard(1)
    }
    d_step { /* The instant. */
        then[0] = truth[0]; noted[0] = heard[0]; noted_unversioned[0] = heard_unversioned[0];
        then[1] = truth[1]; noted[1] = heard[1]; noted_unversioned[1] = heard_unversioned[1]
    }
    do
    :: d_step { !has_read[0] && MAY_READ(0) -> read(0) }
    :: d_step { !has_read[1] && MAY_READ(1) -> read(1) }
    :: has_read[0] && has_read[1] -> break
    od;
#ifdef NEVER_ONE_ROUND
    assert(!is_unchanged || steps == 0 || then[0] == 0) /* Its violation shows that written keys can pass. */
#else
    assert(!is_unchanged || is_right)
#endif
}
