#include "shard/group/waits.h"

#include <criterion/criterion.h>

Test(long_turns, count_only_their_overlap)
{
    struct base_long_turns turns = {0};
    base_long_turns_note(&turns, 10, 20);
    base_long_turns_note(&turns, 10, 25); /* The same turn has gone on. */
    base_long_turns_note(&turns, 40, 50);
    cr_assert_eq(base_long_turns_within(&turns, 0, 100), 25);
    cr_assert_eq(base_long_turns_within(&turns, 20, 43), 8);
    cr_assert_eq(base_long_turns_within(&turns, 25, 40), 0);
    for (uint64_t i = 1; i <= 2 * BASE_LONG_TURNS_MAX; i++)
        base_long_turns_note(&turns, 100 * i, 100 * i + 1);
    cr_assert_eq(base_long_turns_within(&turns, 0, UINT64_MAX), BASE_LONG_TURNS_MAX);
}

/* A busy group: each entry waits 2 ms for its sync, and 1 ms for its followers. */
static struct shard_history busy_history(uint64_t until_ms)
{
    struct shard_history history = {0};
    for (uint64_t at_ms = 0; at_ms < until_ms; at_ms += 3) {
        shard_history_note(&history, SHARD_HOLDUP_NONE, at_ms);
        shard_history_note(&history, SHARD_HOLDUP_SYNC_UNDECIDED, at_ms);
        shard_history_note(&history, SHARD_HOLDUP_FOLLOWERS, at_ms + 2);
    }
    return history;
}

static struct wire_run explain(struct shard_wait wait, const struct base_long_turns *turns)
{
    struct wire_run run = {0};
    struct shard_history history = busy_history(300);
    shard_wait_explain(&wait, &history, turns, 300, run.ms);
    return run;
}

static const struct base_long_turns no_turns;

/* A write that has waited behind more entries than the history has was in a queue. */
Test(shard_waits, a_long_line_is_a_queue)
{
    struct wire_run run = explain(shard_wait_begin(SHARD_WAITS_AS_WRITE, 100), &no_turns);
    cr_assert_eq(run.ms[WIRE_CAUSE_SYNC], SHARD_HISTORY_MAX);
    cr_assert_eq(run.ms[WIRE_CAUSE_FOLLOWERS], SHARD_HISTORY_MAX / 2);
    cr_assert_eq(run.ms[WIRE_CAUSE_QUEUE], 200 - SHARD_HISTORY_MAX / 2 * 3);
}

/* Reads and transactions do not wait for the usual syncs of other requests. */
Test(shard_waits, other_entries_hold_up_only_writes)
{
    cr_assert_eq(
        explain(shard_wait_begin(SHARD_WAITS_AS_READ, 270), &no_turns).ms[WIRE_CAUSE_FOLLOWERS],
        30);
    cr_assert_eq(explain(shard_wait_begin(SHARD_WAITS_AS_TRANSACTION, 270), &no_turns)
                     .ms[WIRE_CAUSE_OTHER_SHARDS],
                 30);
}

Test(shard_waits, the_longest_earlier_stage_stands_for_all)
{
    struct base_long_turns turns = {0};
    struct shard_wait wait = shard_wait_begin(SHARD_WAITS_AS_WRITE, 100);
    shard_wait_enter(&wait, WIRE_CAUSE_LOCK, 102);
    shard_wait_enter(&wait, WIRE_CAUSE_MOVE, 290);
    shard_wait_enter(&wait, SHARD_WAITS_AS_WRITE, 297);
    base_long_turns_note(&turns, 150, 160);
    struct wire_run run = explain(wait, &turns);
    cr_assert(run.ms[WIRE_CAUSE_LOCK] == 187 && run.ms[WIRE_CAUSE_LOOP] == 10);
    cr_assert(run.ms[WIRE_CAUSE_SYNC] == 2 && run.ms[WIRE_CAUSE_FOLLOWERS] == 1);
}
