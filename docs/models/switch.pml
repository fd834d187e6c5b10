/*
 * switch.pml -- `torc-admin standby switch`, which hands the clients from one cluster to its standby without a loss.
 *
 * The source has two shards with one key each. Clients add to one key, or to both in a transaction that shard 1
 * coordinates. The standby is one shard here: standby.pml shows that it loads a point whole. The tool may die at any
 * step, and is then started again. Afterwards the old source follows the new one: it claims to have the
 * first point of the new history, without loading it.
 */
#define WRITES 1

bool source_marked, applied_mark[2]; /* In the source's map, and in its shards. */
byte row[2];
bool is_prepared, is_committed;      /* Shard 0 has the transaction's part; shard 1 has decided. */
byte acknowledged[2];

byte view[2], cuts, points;          /* `cuts` have begun, and `points` is the last one that is stored. */
byte point[2];

byte loaded, standby_row[2];
bool history_begun, has_first_point, standby_opens, standby_is_open;

active [2] proctype Shard() {
    byte count;
end:
    do
    :: d_step { source_marked && !applied_mark[_pid] -> applied_mark[_pid] = true }
    :: d_step {
        count < WRITES && !applied_mark[_pid] && (_pid == 1 || !is_prepared) ->
        count++; row[_pid]++; acknowledged[_pid]++
    }
    od
}

/* The mark keeps a PREPARE out, but not the end of one that came before. */
active proctype Transaction() {
    byte count;
end:
    do
    :: d_step { count < WRITES && !applied_mark[0] && !applied_mark[1] -> count++; is_prepared = true }
       if
       :: d_step { is_committed = true; row[1]++; acknowledged[0]++; acknowledged[1]++ }
          d_step { row[0]++; is_prepared = false; is_committed = false }
       :: is_prepared = false
       fi
    od
}

/* A cut is one step here: points.pml shows that. */
active proctype Recorder() {
end:
    do
    :: d_step { cuts < 4 -> cuts++; view[0] = row[0] + is_committed; view[1] = row[1] }
       d_step { points = cuts; point[0] = view[0]; point[1] = view[1]; view[0] = 0; view[1] = 0 }
    od
}

active proctype Standby() {
    bool has_written;
end:
    do
    :: d_step { !history_begun && loaded < points -> loaded = points; standby_row[0] = point[0]; standby_row[1] = point[1] }
    :: d_step {
        history_begun && !has_first_point ->
        has_first_point = true;
        assert(!has_written && standby_row[0] == row[0] && standby_row[1] == row[1])
    }
    :: d_step {
        standby_opens && !standby_is_open ->
        standby_is_open = true;
        assert(applied_mark[0] && applied_mark[1])
    }
    :: d_step {
        standby_is_open ->
        assert(standby_row[0] == acknowledged[0] && standby_row[1] == acknowledged[1])
    }
    :: d_step { standby_is_open && !has_written -> has_written = true }
    od
}

/* Each step looks at the clusters again, so a new run needs nothing of the last one. */
active proctype Tool() {
    byte last, deaths;
begin:
    {
        d_step { last = 0; source_marked = true }
#ifdef BUG_ONE_SHARD_AWAITED
end_marked: applied_mark[0];
#else
end_marked: applied_mark[0] && applied_mark[1];
#endif
#ifndef BUG_PREPARED_UNAWAITED
end_drained: !is_prepared;
#endif
#ifdef BUG_EARLIER_CUT_COUNTS
        last = points + 1;
#else
        last = cuts + 1;
#endif
#ifdef BUG_OPENS_UNLOADED
end_loaded: points >= last;
#else
end_loaded: loaded >= last;
#endif
#ifdef BUG_OPENS_BEFORE_POINT
        standby_opens = true;
#endif
        history_begun = true;
end_recorded: has_first_point;
        standby_opens = true
    } unless { d_step { deaths == 0 && points == 2 -> deaths++ }; goto begin }
}
