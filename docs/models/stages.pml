/*
 * stages.pml -- long transactions, which commit in parts (docs/understand/long-transactions.md).
 *
 * Two shards have one key each, and each key has two pages. Two transactions add 1 to all four pages. A
 * part has one page, so a transaction needs two parts in each shard. A shard is one log here: the models of
 * consensus show that its replicas act as one.
 *
 * Faults have a budget, which may also stay unused. So no timeout hides a deadlock.
 */
#define PARTS 2
#define RUNS 2 /* A transaction that has to begin again gets new stages. */
#define STAGES (2 * RUNS * 2)
#define STAGE(t, r, g) (((t) * RUNS + (r)) * 2 + (g))
#define SHARD(s) ((s) % 2)
#define OWNER(s) ((s) / 2 / RUNS)

mtype = { OPEN, COMMITTED, ABORTED };

byte page[2 * PARTS];
mtype state[STAGES];
byte parts[STAGES], finished[STAGES], value[STAGES];
bool prepared[STAGES];  /* Two-phase commit has locked the key of the stage. */
byte holder[2];         /* 1 + the stage that has locked the shard's key. */
bool renews[2 * RUNS];  /* The router keeps the stages of this run open. */
byte commits, faults = 1, ended;

hidden byte i;
hidden byte is_cut;

#ifdef BUG_PREPARED_ENDS
#define MAY_END(s) (state[s] == OPEN)
#else
#define MAY_END(s) (state[s] == OPEN && !prepared[s])
#endif

#ifdef BUG_NEVER_GIVES_WAY
#define GIVES_WAY(t, g) false
#else
#define GIVES_WAY(t, g) (holder[g] && OWNER(holder[g] - 1) < (t) && state[holder[g] - 1] == OPEN)
#endif

#ifdef BUG_COMMIT_UNCHECKED
#define IS_WHOLE(s) true
#else
#define IS_WHOLE(s) (state[s] == OPEN && parts[s] == PARTS)
#endif

#ifdef BUG_PART_UNCHECKED
#define IS_AS_READ(g) true
#else
#define IS_AS_READ(g) (page[(g) * PARTS] == read[g])
#endif

#define IS_NEWEST(g) (page[(g) * PARTS] == commits && page[(g) * PARTS + 1] == commits)

/* Looks after each change: as a reader of each key, and as a backup, which takes no notice of locks. */
inline observe() {
    d_step {
        assert(holder[0] || IS_NEWEST(0));
        assert(holder[1] || IS_NEWEST(1));
        is_cut = true;
        for (i : 0 .. STAGES - 1) {
#ifndef BUG_CUT_WHILE_FINISHING
            is_cut = is_cut && state[i] != COMMITTED;
#endif
#ifndef BUG_CUT_WHILE_PREPARED
            is_cut = is_cut && !prepared[i];
#endif
        }
        assert(!is_cut || (IS_NEWEST(0) && IS_NEWEST(1)))
    }
}

/* One part in one shard. It waits while another transaction has the lock. */
inline stage_part(g) {
    sent[g] < PARTS && (holder[g] == 0 || holder[g] == STAGE(t, r, g) + 1 || GIVES_WAY(t, g));
    if
    :: !GIVES_WAY(t, g) && (sent[g] -> state[STAGE(t, r, g)] == OPEN : IS_AS_READ(g)) ->
        state[STAGE(t, r, g)] = OPEN;
        value[STAGE(t, r, g)] = read[g] + 1;
        parts[STAGE(t, r, g)]++;
        holder[g] = STAGE(t, r, g) + 1;
        sent[g]++
    :: else -> fails = true
    fi
}

inline prepare(g) {
    prepared[STAGE(t, r, g)] = IS_WHOLE(STAGE(t, r, g));
    fails = fails || !prepared[STAGE(t, r, g)]
}

inline end(g) {
    state[STAGE(t, r, g)] = (!fails && state[STAGE(t, r, g)] == OPEN -> COMMITTED : state[STAGE(t, r, g)]);
    prepared[STAGE(t, r, g)] = false;
    observe()
}

/* Transaction 0 is the older one. */
proctype Transaction(byte t) {
    byte r, read[2], sent[2];
    bool fails = true;
    do
    :: r < RUNS && fails ->
        atomic { holder[0] == 0 -> read[0] = page[0] };
        atomic { holder[1] == 0 -> read[1] = page[PARTS]; renews[t * RUNS + r] = true; fails = false };
        do
        :: atomic { stage_part(0); if :: fails -> break :: else fi }
        :: atomic { stage_part(1); if :: fails -> break :: else fi }
        :: sent[0] == PARTS && sent[1] == PARTS ->
            /* The leaders take these steps, also if the router has died or has given up. */
            atomic { prepare(1) };
            atomic { prepare(0); if :: fails = true :: skip fi; commits = commits + !fails; end(0) };
            atomic { end(1) };
            break
        od;
        atomic { renews[t * RUNS + r] = false; sent[0] = 0; sent[1] = 0; read[0] = 0; read[1] = 0; r++ }
    :: else -> break
    od;
    ended++
}

/* The entries that a leader proposes for one stage. */
proctype Steps(byte s) {
end_idle:
    do
    :: atomic { MAY_END(s) && !renews[s / 2] -> state[s] = ABORTED }
    :: atomic { MAY_END(s) && faults > 0 -> faults--; state[s] = ABORTED } /* A renewal is late. */
    :: d_step {
        state[s] == COMMITTED || state[s] == ABORTED ->
        i = SHARD(s) * PARTS + finished[s];
        page[i] = (state[s] == COMMITTED -> value[s] : page[i]);
        finished[s]++;
#ifdef BUG_EARLY_RELEASE
        holder[SHARD(s)] = 0;
#endif
        if
        :: finished[s] == parts[s] ->
            holder[SHARD(s)] = 0; state[s] = 0; parts[s] = 0; finished[s] = 0; value[s] = 0
        :: else
        fi;
        observe()
    }
#ifdef BUG_RESTART_FORGETS
    :: atomic { state[s] != 0 && faults > 0 -> faults--; holder[SHARD(s)] = 0 }
#endif
    od
}

init {
    byte s;
    atomic {
        for (s : 0 .. STAGES - 1) { run Steps(s) };
        run Transaction(0);
        run Transaction(1)
    }
    faults = 0;
    timeout -> assert(ended == 2 && holder[0] == 0 && holder[1] == 0)
}
