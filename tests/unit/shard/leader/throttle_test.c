#include "shard/leader/throttle.h"

#include <criterion/criterion.h>

#define MB UINT64_C(1000000)
enum { ENTRIES_MAX = 1 << 12 };

/* A log whose disk has a speed, and whose replicas have a distance. Each test is a process. */
static struct {
    uint64_t disk_rate, distance_ms, stored_factor;
    struct shard_waiting waiting;
    struct shard_throttle throttle;
    uint64_t now_ms, disk_free_us, delay_ms;
    struct {
        uint64_t size, done_ms;
    } entries[ENTRIES_MAX];
    size_t first, end;
} model;

static void begin(uint64_t disk_rate, uint64_t distance_ms, uint64_t rate)
{
    model.disk_rate = disk_rate;
    model.distance_ms = distance_ms;
    model.stored_factor = 1;
    model.waiting.size_max = SHARD_WAITING_MAX;
    shard_throttle_begin(&model.throttle, &model.waiting, 0);
    shard_throttle_limit(&model.throttle, shard_limit_of(SHARD_LIMIT_COMPACTIONS, 0, rate));
}

static void tick(void)
{
    size_t size = model.waiting.end;
    if (size > 0) {
        if (model.disk_free_us < model.now_ms * 1000)
            model.disk_free_us = model.now_ms * 1000;
        model.disk_free_us += size * MB / model.disk_rate;
        model.delay_ms = model.disk_free_us / 1000 + model.distance_ms - model.now_ms;
        model.entries[model.end % ENTRIES_MAX].size = size;
        model.entries[model.end++ % ENTRIES_MAX].done_ms = model.now_ms + model.delay_ms;
        model.waiting.end = 0;
        shard_throttle_proposed(&model.throttle, size);
    }
    shard_throttle_advance(&model.throttle, ++model.now_ms);
    while (model.first < model.end &&
           model.entries[model.first % ENTRIES_MAX].done_ms <= model.now_ms) {
        size = model.entries[model.first++ % ENTRIES_MAX].size;
        shard_throttle_applied(&model.throttle,
                               (struct shard_applied){size, size * model.stored_factor});
    }
}

static bool offer(size_t size)
{
    enum shard_write_kind kind =
        size > SHARD_WRITE_SMALL_SIZE ? SHARD_WRITE_LARGE : SHARD_WRITE_SMALL;
    bool passes = shard_throttle_take(
        &model.throttle, size > SHARD_WRITE_LARGE_SIZE ? SHARD_WRITE_HUGE : kind, size);
    model.waiting.end += passes ? size : 0;
    return passes;
}

/* Writes as fast as the throttle allows. Returns the bytes per second. */
static uint64_t flood(size_t size, uint64_t seconds)
{
    uint64_t total = 0;
    for (uint64_t ms = 0; ms < seconds * 1000; ms++, tick()) {
        while (offer(size))
            total += size;
    }
    return total / seconds;
}

static void assert_near(uint64_t value, uint64_t wanted)
{
    cr_assert(value > wanted * 9 / 10 && value < wanted * 12 / 10, "%lu, not %lu",
              (unsigned long)value, (unsigned long)wanted);
}

/* The bytes under way are reserved, and must not take from the rate. */
Test(throttle, far_replicas_get_the_whole_rate)
{
    begin(100 * MB, 150, MB);
    assert_near(flood(1000, 10), MB);
    assert_near(model.throttle.pacing.held_ms, 10000);
    cr_assert_eq(model.throttle.pacing.limit.cause, SHARD_LIMIT_COMPACTIONS);
}

/* Each small request rewrites a large value, as SETRANGE does. */
Test(throttle, the_rate_counts_stored_bytes)
{
    begin(100 * MB, 2, MB);
    model.stored_factor = 50;
    (void)flood(100, 10);
    assert_near(flood(100, 10), MB / 50);
}

/* A value takes the budget of eight seconds. */
Test(throttle, large_values_pass_and_pay)
{
    begin(100 * MB, 2, MB);
    assert_near(flood(8 * MB, 200), MB);
    cr_assert(!offer(8 * MB) && offer(100));
}

/* Deletes take ten times the rate, and never ask. */
Test(throttle, writes_that_always_pass_starve_nobody)
{
    begin(100 * MB, 2, MB);
    uint64_t total = 0;
    for (int ms = 0; ms < 10000; ms++, tick()) {
        model.waiting.end += 10000;
        total += offer(1000) ? 1000 : 0;
    }
    assert_near(total / 10, MB / 8);
    (void)flood(1000, 3);
    assert_near(flood(1000, 2), MB);
}

/* The window follows a disk that becomes twenty times slower, and fast again. */
Test(throttle, the_window_keeps_the_disk_busy_and_its_queue_short)
{
    static const uint64_t rates[] = {40 * MB, 2 * MB, 40 * MB};
    begin(rates[0], 20, 0);
    for (size_t i = 0; i < 3; i++) {
        model.disk_rate = rates[i];
        (void)flood(4000, i == 1 ? 20 : 2);
        assert_near(flood(4000, 5), rates[i]);
        cr_assert_lt(model.delay_ms, 400);
    }
    cr_assert_eq(model.throttle.pacing.limit.cause, SHARD_LIMIT_LOG);
}

/* Fewer bytes would not shorten these rounds. */
Test(throttle, slow_syncs_leave_a_full_entry_per_round)
{
    begin(100 * MB, 1, 0);
    (void)flood(4000, 1);
    model.distance_ms = 500;
    (void)flood(4000, 20);
    cr_assert_gt(flood(4000, 10), MB / 2);
}

/* Their entries come later, so nothing else would close the throttle. */
Test(throttle, transactions_count_from_their_beginning)
{
    begin(100 * MB, 2, MB);
    for (int count = 0; shard_throttle_take(&model.throttle, SHARD_WRITE_SMALL, 1000); count++) {
        cr_assert_lt(count, 200);
        shard_throttle_begun(&model.throttle, 1000);
    }
}

/* The rate falls a hundredfold. */
Test(throttle, savings_pay_for_a_bounded_number_of_overdue_writes)
{
    begin(100 * MB, 2, 16 * MB);
    cr_assert_not(shard_throttle_take_overdue(&model.throttle, 1000));
    (void)flood(4000, 2);
    shard_throttle_limit(&model.throttle, shard_limit_of(SHARD_LIMIT_FLUSHES, 0, MB / 6));
    uint64_t total = 0;
    while (total < 8 * MB && shard_throttle_take_overdue(&model.throttle, 1000))
        total += 1000;
    assert_near(total, 2 * MB);
}

static void show_short_distance(struct shard_throttle *throttle)
{
    shard_throttle_proposed(throttle, 100);
    shard_throttle_applied(throttle, (struct shard_applied){100, 100});
}

/* One value takes the disk for half a second. */
Test(throttle, a_write_beyond_the_window_has_no_other_before_it)
{
    begin(2 * MB, 2, 0);
    show_short_distance(&model.throttle);
    assert_near(flood(MB, 20), 2 * MB);
    cr_assert_lt(model.delay_ms, 600);
}

/* Deletes keep two seconds of the disk under way. */
Test(throttle, a_full_window_does_not_starve_huge_writes)
{
    begin(MB, 2, 0);
    model.waiting.end = 2 * MB;
    for (; !offer(MB); tick()) {
        cr_assert_lt(model.now_ms, 5000);
        model.waiting.end += 1000;
    }
}

/* The first shard always asks first. The entries of the last shard are never applied. */
Test(throttle, shards_take_turns_with_writes_beyond_their_windows)
{
    struct shard_shared_log log = {0};
    struct shard_throttle shards[3] = {{.log = &log}, {.log = &log}, {.log = &log}};
    uint64_t passed_ms = 0;
    char order[16] = "";
    size_t count = 0;
    for (size_t i = 0; i < 3; i++) {
        shard_throttle_begin(&shards[i], &model.waiting, 0);
        show_short_distance(&shards[i]);
    }
    for (uint64_t ms = 10; ms < 5000; ms += 10) {
        for (size_t i = 0; i < 3; i++) {
            shard_throttle_advance(&shards[i], ms);
            if (i < 2 && shards[i].proposed_size > 0 && ms == passed_ms + 500)
                shard_throttle_applied(&shards[i], (struct shard_applied){MB, MB});
            if (!shard_throttle_is_open(&shards[i], MB) &&
                !shard_throttle_take(&shards[i], SHARD_WRITE_HUGE, MB))
                continue;
            cr_assert(count == 0 || ms >= passed_ms + 500);
            shard_throttle_proposed(&shards[i], MB);
            passed_ms = ms;
            order[count++] = (char)('a' + i);
        }
    }
    cr_assert_str_eq(order, "abcabab");
}

/* One value takes half a second. Transactions that stay slow have another cause, and must not starve the values. */
Test(throttle, huge_writes_yield_to_slow_transactions_for_a_while)
{
    struct shard_shared_log log = {.has_slow_transaction = true};
    model.throttle.log = &log;
    begin(2 * MB, 2, 0);
    show_short_distance(&model.throttle);
    assert_near(flood(MB, 16), 2 * MB / 3);
    cr_assert(!offer(MB) && offer(100));
    log.has_slow_transaction = false;
    cr_assert(offer(MB));
}

/* The shard gets a quarter of a disk. */
Test(throttle, busy_shards_share_the_smallest_window)
{
    model.throttle.log = &(struct shard_shared_log){.busy_count = 4};
    begin(MB / 4, 2, 0);
    show_short_distance(&model.throttle);
    (void)flood(4000, 10);
    cr_assert_lt(model.delay_ms, 400);
}

Test(throttle, a_slow_entry_is_followed_by_another_in_time)
{
    begin(MB, 2, 0);
    cr_assert(offer(MB));
    do
        tick();
    while (model.now_ms < 1000 && !shard_throttle_is_queued(&model.throttle));
    cr_assert_eq(model.now_ms, 200);
    cr_assert(offer(100));
    tick();
    cr_assert_not(shard_throttle_is_queued(&model.throttle));
}

/* The disk's cache takes the first entry in a millisecond. */
Test(throttle, one_quick_round_earns_no_long_queue)
{
    begin(100 * MB, 1, 0);
    cr_assert(offer(60000));
    tick();
    model.disk_rate = MB;
    while (offer(4000))
        continue;
    tick();
    cr_assert_lt(model.delay_ms, 600);
}

/* The second entry was logged during the long round of the first one, so its own round says nothing about the disk. */
Test(throttle, a_round_that_ends_with_the_sync_before_it_earns_no_long_queue)
{
    struct shard_throttle *throttle = &model.throttle;
    begin(MB, 0, 0);
    shard_throttle_proposed(throttle, 30000);
    shard_throttle_proposed(throttle, 200000);
    shard_throttle_advance(throttle, 600);
    shard_throttle_applied(throttle, (struct shard_applied){30000, 30000});
    shard_throttle_advance(throttle, 606);
    shard_throttle_applied(throttle, (struct shard_applied){200000, 200000});
    cr_assert_not(shard_throttle_lets_wait(throttle, 300000));
}

/* Returns for how long no write passes, if the lock goes after `locked_ms`. */
static uint64_t drain(uint64_t locked_ms)
{
    uint64_t ms = 0;
    shard_throttle_drain(&model.throttle);
    for (; !shard_throttle_is_open(&model.throttle, 100) &&
           !shard_throttle_take_overdue(&model.throttle, 100) && !offer(100);
         ms++) {
        tick();
        shard_throttle_end_drain_if_done(&model.throttle, ms < locked_ms);
    }
    return ms;
}

Test(throttle, a_drain_ends_with_the_queue_and_the_lock_or_after_a_second)
{
    begin(2 * MB, 2, 0);
    show_short_distance(&model.throttle);
    (void)flood(4000, 2);
    uint64_t queue_ms = model.disk_free_us / 1000 + model.distance_ms - model.now_ms;
    cr_assert_gt(queue_ms, 50);
    assert_near(drain(0), queue_ms);
    (void)flood(4000, 2);
    assert_near(drain(500), 500);
    (void)flood(4000, 2);
    cr_assert_eq(drain(5000), 1000);
}

Test(throttle, far_replicas_cause_no_drain)
{
    begin(100 * MB, 150, MB / 10);
    (void)flood(1000, 2);
    shard_throttle_drain(&model.throttle);
    cr_assert_not(shard_throttle_drains(&model.throttle));
}
