#include "shard/leader/next_entry.h"

#include <criterion/criterion.h>

#include "lib/base/deadline.h"

enum { START_MS = 1000, MANY = 10, BUSY = 100, SMALL = 100, FAR_MS = 21 };

static uint64_t due_ms(struct shard_next_entry *next, uint64_t now_ms, uint32_t inflight,
                       size_t size)
{
    const struct shard_next_entry_facts facts = {
        .now_ms = now_ms, .waiting_size = size, .inflight = inflight, .entries_max = 1};
    uint64_t at_ms = shard_next_entry_at(next, &facts);
    return at_ms > now_ms ? at_ms : now_ms;
}

/* A leader that has timed one round, and then proposed an entry of one write. */
static struct shard_next_entry after_round(uint64_t round_ms)
{
    struct shard_next_entry next = {0};
    shard_next_entry_timed(&next, round_ms, START_MS);
    shard_next_entry_proposed(&next, (struct shard_proposal){.request_count = 1}, START_MS);
    return next;
}

/* ---- Short rounds ---- */

Test(next_entry, writes_wait_for_the_end_of_a_short_round)
{
    struct shard_next_entry next = after_round(2 * SHARD_OVERLAP_GAP_MS_MIN - 1);
    cr_assert_eq(due_ms(&next, START_MS + 500, 1, SMALL), BASE_NEVER);
    cr_assert_eq(due_ms(&next, START_MS + 500, 0, SMALL), START_MS + 500);
    cr_assert_eq(due_ms(&next, START_MS + 500, 0, 0), BASE_NEVER, "no write waits");
}

Test(next_entry, full_entries_go_at_once_up_to_a_limit)
{
    struct shard_next_entry next = after_round(1);
    cr_assert_eq(due_ms(&next, START_MS, SHARD_FULL_ENTRIES_MAX, SHARD_ENTRY_FULL_SIZE), START_MS);
    cr_assert_eq(due_ms(&next, START_MS, SHARD_FULL_ENTRIES_MAX + 1, SHARD_ENTRY_FULL_SIZE),
                 BASE_NEVER);
    shard_next_entry_proposed(&next, (struct shard_proposal){.has_left_requests = true}, START_MS);
    cr_assert_eq(due_ms(&next, START_MS, 1, SMALL), START_MS);
}

Test(next_entry, writes_do_not_pass_a_long_queue_twice)
{
    struct shard_next_entry next = after_round(1);
    const struct shard_next_entry_facts facts = {.now_ms = START_MS,
                                                 .waiting_size = SMALL,
                                                 .inflight = 50,
                                                 .entries_max = 1,
                                                 .is_log_queued = true};
    cr_assert_leq(shard_next_entry_at(&next, &facts), START_MS);
}

/* ---- Lingering ---- */

static struct shard_next_entry after_entry(uint32_t requests, uint32_t busy_percent)
{
    struct shard_next_entry next = {0};
    shard_next_entry_proposed(
        &next, (struct shard_proposal){.request_count = requests, .busy_percent = busy_percent},
        START_MS);
    return next;
}

/* Returns how long writes of this size wait after an entry that took so long. */
static uint64_t linger_ms(uint32_t requests, uint32_t busy_percent, uint64_t took_ms, size_t size)
{
    struct shard_next_entry next = after_entry(requests, busy_percent);
    cr_assert_eq(due_ms(&next, START_MS, 1, size), BASE_NEVER);
    uint64_t at_ms = due_ms(&next, START_MS + took_ms, 0, size);
    cr_assert_eq(due_ms(&next, at_ms, 0, size), at_ms, "a later turn does not prolong the wait");
    return at_ms - START_MS - took_ms;
}

Test(next_entry, writes_linger_as_long_as_the_last_entry_took)
{
    cr_assert_eq(linger_ms(MANY, BUSY, 0, SMALL), 0);
    cr_assert_eq(linger_ms(MANY, BUSY, 2, SMALL), 2);
    cr_assert_eq(linger_ms(MANY, BUSY, 5000, SMALL), SHARD_LINGER_MS_MAX);
}

Test(next_entry, no_write_lingers_in_vain)
{
    cr_assert_eq(linger_ms(MANY, SHARD_LINGER_BUSY_PERCENT - 1, 2, SMALL), 0);
    cr_assert_eq(linger_ms(SHARD_LINGER_REQUESTS_MIN - 1, BUSY, 2, SMALL), 0);
    cr_assert_eq(linger_ms(MANY, BUSY, 2, SHARD_LINGER_SIZE_ENOUGH), 0);
}

Test(next_entry, writers_that_waited_for_their_replies_do_not_linger)
{
    struct shard_next_entry next = after_entry(MANY, BUSY);
    cr_assert_eq(due_ms(&next, START_MS + 3, 0, 0), BASE_NEVER);
    cr_assert_eq(due_ms(&next, START_MS + 4, 0, SMALL), START_MS + 4);
}

Test(next_entry, a_step_of_the_leader_ends_the_lingering)
{
    struct shard_next_entry next = after_entry(MANY, BUSY);
    cr_assert_eq(due_ms(&next, START_MS + 3, 0, SMALL), START_MS + 6);
    shard_next_entry_add_step(&next);
    cr_assert_eq(due_ms(&next, START_MS + 3, 0, SMALL), START_MS + 3);
}

/* ---- Long rounds ---- */

struct steady {
    uint32_t entries, inflight_most;
    uint64_t wait_ms_most;
};

/* Writes come all the time for a second. The quickest round is known, and each further one takes `round_ms`. */
static struct steady write_steadily(uint64_t quickest_ms, uint64_t round_ms)
{
    enum { RUN_MS = 1000 };
    uint64_t proposed_ms[RUN_MS + 1] = {START_MS};
    struct shard_next_entry next = after_round(quickest_ms);
    struct steady seen = {.entries = 1};
    uint32_t decided = 0;
    for (uint64_t now_ms = START_MS; now_ms < START_MS + RUN_MS; now_ms++) {
        for (; decided < seen.entries && proposed_ms[decided] + round_ms <= now_ms; decided++)
            shard_next_entry_timed(&next, round_ms, now_ms);
        if (due_ms(&next, now_ms, seen.entries - decided, SMALL) > now_ms)
            continue;
        shard_next_entry_proposed(&next, (struct shard_proposal){.request_count = 1}, now_ms);
        if (now_ms - proposed_ms[seen.entries - 1] > seen.wait_ms_most)
            seen.wait_ms_most = now_ms - proposed_ms[seen.entries - 1];
        proposed_ms[seen.entries++] = now_ms;
        if (seen.entries - decided > seen.inflight_most)
            seen.inflight_most = seen.entries - decided;
    }
    return seen;
}

Test(next_entry, a_write_waits_for_a_small_part_of_a_long_round)
{
    for (uint64_t round_ms = 2 * (uint64_t)SHARD_OVERLAP_GAP_MS_MIN; round_ms <= 400; round_ms++) {
        struct steady seen = write_steadily(round_ms, round_ms);
        cr_assert(seen.wait_ms_most <= SHARD_OVERLAP_GAP_MS_MIN ||
                  seen.wait_ms_most <= round_ms / SHARD_OVERLAP_PARTS + 1);
        cr_assert_leq(seen.entries, 1000 / SHARD_OVERLAP_GAP_MS_MIN);
        cr_assert_leq(seen.inflight_most, SHARD_OVERLAP_PARTS + 1);
    }
}

/* Under overload, or while a disk or the followers hang, entries get larger instead of more. */
Test(next_entry, a_queue_gets_no_further_entries)
{
    cr_assert_eq(write_steadily(1, 200).inflight_most, 1);
    cr_assert_eq(write_steadily(FAR_MS, 200).inflight_most,
                 write_steadily(FAR_MS, FAR_MS).inflight_most);
}

Test(next_entry, a_new_leader_overlaps_nothing)
{
    struct shard_next_entry next = after_entry(1, 0);
    cr_assert_eq(due_ms(&next, START_MS + 500, 1, SMALL), BASE_NEVER);
}

/* The near follower dies, and later comes back. */
Test(next_entry, the_quickest_round_follows_a_lasting_change)
{
    struct shard_next_entry next = after_round(1);
    uint64_t now_ms = START_MS + SHARD_QUICKEST_ROUND_AGE_MS;
    shard_next_entry_timed(&next, FAR_MS, now_ms - 1);
    cr_assert_eq(due_ms(&next, now_ms, 1, SMALL), BASE_NEVER);
    shard_next_entry_timed(&next, FAR_MS, now_ms);
    cr_assert_eq(due_ms(&next, now_ms, 1, SMALL), now_ms);
    shard_next_entry_timed(&next, 1, now_ms);
    cr_assert_eq(due_ms(&next, now_ms, 1, SMALL), BASE_NEVER);
}

/* ---- The ends of transactions ---- */

Test(next_entry, ends_wait_a_moment_for_a_write)
{
    struct shard_next_entry next = {0};
    shard_next_entry_add_end(&next, 40, true /* is_first */, START_MS);
    shard_next_entry_add_end(&next, 30, false /* is_first */, START_MS + 5);
    cr_assert_eq(due_ms(&next, START_MS + 5, 0, 70), START_MS + SHARD_FINISH_DELAY_MS);
    cr_assert_eq(due_ms(&next, START_MS + 5, 0, 70 + SMALL), START_MS + 5);
}

Test(next_entry, ends_that_are_wanted_go_at_once)
{
    struct shard_next_entry next = {0};
    shard_next_entry_add_end(&next, 40, true /* is_first */, START_MS);
    const struct shard_next_entry_facts facts = {
        .now_ms = START_MS, .waiting_size = 40, .entries_max = 1, .are_ends_wanted = true};
    cr_assert_leq(shard_next_entry_at(&next, &facts), START_MS);
    cr_assert(shard_next_entry_hurry_ends(&next, START_MS));
    cr_assert_eq(due_ms(&next, START_MS, 0, 40), START_MS);
    cr_assert_not(shard_next_entry_hurry_ends(&next, START_MS));
}
