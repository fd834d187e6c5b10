/*
 * standby.pml -- the loader of a standby, `pause` and `promote`.
 *
 * The standby has two shards with one vnode each. Every point of the archive changes both vnodes, so a row is the
 * number of its point. Vnode 1 has a gap at point 2, and its next image is of point 3: point 2 is not complete.
 * The standby begins at point 1.
 *
 * Three runs of the tool overlap at will. A run that has died is one that takes no further step, and its late request
 * is a step that comes late. Shards copy the map's settings at any time. Clients must only ever see the rows of one
 * complete point.
 */
#define POINTS 4
#define IMAGE 3
#define IS_COMPLETE(p) ((p) != 2)
#define WRITTEN 9 /* A client's value. */

mtype = { STANDBY, PAUSED, OPEN };

byte newest = 1; /* In the archive. */
byte map_version = 1;
mtype map_mark = STANDBY;
byte runs;  /* They begin in the order of their processes, which saves states. */
byte shown; /* The point that the map has last opened to clients. */

byte version[2] = 1;
mtype mark[2] = STANDBY;
/* A shard's position: its rows are on the way from `base` to `target`. */
byte base[2] = 1, target[2] = 1;
byte row[2] = 1;
bool is_written[2];

#ifdef BUG_LATE_LOAD_COUNTS
#define TAKES(s) (mark[s] == STANDBY)
#elif defined(BUG_MARK_UNAWAITED)
#define TAKES(s) (version[s] <= mine)
#else
#define TAKES(s) (version[s] == mine)
#endif

#ifdef BUG_TARGET_IGNORED
#define NEEDED (base[0] > base[1] -> base[0] : base[1])
#else
#define NEEDED (target[0] > target[1] -> target[0] : target[1])
#endif

#ifdef BUG_INCOMPLETE_TARGET
#define LATEST newest
#else
#define LATEST (IS_COMPLETE(newest) -> newest : newest - 1)
#endif

#ifdef BUG_PROMOTED_MID_LOAD
#define IS_WHOLE (step[0] == DONE)
#else
#define IS_WHOLE (step[0] == DONE && step[1] == DONE)
#endif

#ifdef BUG_NO_COMPARE
#define IS_UNCHANGED (map_mark == STANDBY)
#else
#define IS_UNCHANGED (map_version == mine)
#endif

active proctype Recorder() {
end:
    do
    :: d_step { newest < POINTS -> newest++ }
    od
}

active [2] proctype Shard() {
    byte s = _pid - 1;
end:
    do
    :: d_step { version[s] != map_version -> version[s] = map_version; mark[s] = map_mark }
    :: d_step { /* A client reads. */
        mark[s] != STANDBY ->
        assert(IS_COMPLETE(shown) && row[s] == (is_written[s] -> WRITTEN : shown))
    }
    :: d_step { mark[s] == OPEN && !is_written[s] -> row[s] = WRITTEN; is_written[s] = true }
#ifdef BUG_REMOVES_EXPIRED
    :: d_step { mark[s] == STANDBY -> row[s] = 0 }
#endif
    od
}

#define POSITION 0
#define ROWS 1
#define DONE 2

/* Each shard gets its requests in order, and no shard waits for the other. */
inline load(s) {
    if
    :: step[s] == POSITION ->
#ifndef BUG_TARGET_UNSTORED
        target[s] = goal;
#endif
        step[s] = ROWS
    :: step[s] == ROWS && s == 1 && at[s] < IMAGE && goal >= IMAGE ->
        if
        :: row[s] != 0 -> row[s] = 0 /* The vnode is emptied for its image. */
        :: else -> at[s] = IMAGE; row[s] = IMAGE
        fi
    :: step[s] == ROWS && at[s] == goal -> base[s] = goal; target[s] = goal; step[s] = DONE
    :: else -> at[s]++; row[s] = (s == 1 && at[s] < IMAGE -> row[s] : at[s])
    fi
}

active [3] proctype Tool() {
    byte mine, goal, at[2], step[2];
end_begin:
    d_step {
        map_mark != OPEN && runs == _pid - 3 ->
        runs++;
#ifdef BUG_SAME_VERSION
        map_version = map_version + (map_mark != STANDBY);
#else
        map_version++;
#endif
        map_mark = STANDBY; mine = map_version
    }
end_read:
    atomic {
        TAKES(0) && TAKES(1) ->
        at[0] = base[0]; at[1] = base[1];
        if
        :: goal = LATEST
        :: goal = NEEDED /* The archive does not answer, and the tool has its own copy of what the targets need. */
        fi
    }
end_load:
    do
    :: d_step { TAKES(0) && step[0] != DONE -> load(0) }
    :: d_step { TAKES(1) && step[1] != DONE -> load(1) }
    :: atomic {
        IS_WHOLE && IS_UNCHANGED ->
        shown = goal; map_version++;
        if
        :: map_mark = OPEN
        :: map_mark = PAUSED
        fi;
        break
    }
    od
}
