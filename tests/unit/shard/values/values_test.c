/* Tests what values of some KiB cost the store: a state machine, the row cache, the fetcher and a disk. */
#include <criterion/criterion.h>
#include <stdio.h>

#include "lib/base/key.h"
#include "ring/token.h"
#include "shard/machine/format/pieces.h"
#include "shard/machine/vnodes/vnodes.h"
#include "shard/store/state/cache.h"
#include "shard/store/state/fetcher.h"
#include "tests/lib/machine_fixture.h"

static_assert((int)STORE_CACHE_PIECE_SPACE == (int)SHARD_PIECE_SPACE, "the cache knows pieces");

enum { KIB = 1 << 10, MIB = 1 << 20, CACHE_SIZE = 8 * MIB, KEYS = 10000, ALWAYS_PPM = 1000000 };

static struct fixture fixture;
static struct store_kv *disk, *fetcher;
static struct wire_op ops[WIRE_OPS_MAX];
static uint8_t bytes[MIB + KIB];

static const char *key_of(size_t number)
{
    static char names[KEYS][8];
    snprintf(names[number], sizeof(names[number]), "k%zu", number);
    return names[number];
}

static void begin(uint32_t level)
{
    for (size_t i = 0; i < sizeof(bytes); i++)
        bytes[i] = (uint8_t)(i * 31 + i / 251);
    fixture_init_large(&fixture);
    fixture.level = level;
    disk = fixture.kv;
    fetcher = store_fetcher_new(fixture.allocator, disk, STORE_FETCH_SIZE_MAX, 1 /* seed */);
    fixture.kv = store_cache_new(fixture.allocator, fetcher, CACHE_SIZE, 1 /* seed */);
    fixture_reopen(&fixture);
    fixture_count_rows(&fixture);
}

static void end(void)
{
    shard_machine_close(fixture.machine);
    fixture.machine = NULL;
    store_kv_close(fixture.kv);
    store_kv_close(fetcher);
    fixture.kv = disk;
    fixture_fini(&fixture);
}

static struct wire_op with_bytes(struct wire_op op, size_t first, size_t size)
{
    op.value = base_bytes_of(bytes + first, size);
    return op;
}

static void set(const char *key, size_t first, size_t size)
{
    fixture_do_op(&fixture, with_bytes(op_put(key, ""), first, size));
}

static uint64_t disk_gets(void)
{
    return store_sim_kv_counters(disk).gets;
}

/* Reads as a leader does. Returns how often the read has waited for the disk. */
static unsigned read_ops(size_t count, struct wire_answer *ret_answer)
{
    struct store_hold hold = {.is_optional = true};
    struct wire_request request;
    struct wire_entry entry;
    enum torc_status status;
    unsigned waits = 0;
    uint64_t number = fixture_request(&fixture, ops, count);
    cr_assert_eq(wire_entry_read(fixture_entry(&fixture), &entry), TORC_OK);
    cr_assert_eq(wire_request_read(entry.requests, &fixture.config.limits, &request), TORC_OK);
    shard_outcomes_clear(fixture.outcomes);
    while ((status = shard_machine_read(fixture.machine, &request, fixture.stamp, &hold,
                                        fixture.outcomes)) == TORC_IO) {
        cr_assert_lt(waits++, 10);
        while (!store_hold_is_ready(&hold))
            store_sim_kv_reads_end(disk, ALWAYS_PPM);
    }
    cr_assert_eq(status, TORC_OK);
    store_hold_release(&hold);
    *ret_answer = fixture_answer(&fixture, number);
    return waits;
}

/* Asserts the value of the key. Returns the gets of the disk that its GET has taken. */
static uint64_t get(const char *key, size_t first, size_t size)
{
    struct wire_answer answer;
    uint64_t before = disk_gets();
    ops[0] = op_get(key);
    (void)read_ops(1, &answer);
    cr_assert(
        base_bytes_equal(fixture_result(&answer, 0).bytes, base_bytes_of(bytes + first, size)));
    return disk_gets() - before;
}

/* ---- Hot values ---- */

Test(values, a_hot_get_asks_the_disk_nothing_and_sees_every_write)
{
    static const size_t sizes[] = {2 * KIB, 4 * KIB, 16400, 64 * KIB, 64 * KIB + 1, 100 * KIB, MIB};
    begin(CLUSTER_LEVEL_SPEED);
    for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
        size_t size = sizes[i];
        set("k", 0, size);
        cr_assert_gt(get("k", 0, size), 0);
        cr_assert_eq(get("k", 0, size), 0, "%zu bytes", size);
        set("k", 1, size);
        cr_assert_eq(get("k", 1, size), 0);
        fixture_do_op(&fixture, with_bytes(op_set_range("k", 0, ""), 2, size));
        cr_assert_eq(get("k", 2, size), 0);
        fixture_do_op(&fixture, with_bytes(op_append("k", ""), 2 + size, 9));
        (void)get("k", 2, size + 9);
        cr_assert_eq(get("k", 2, size + 9), 0);
        fixture_do_op(&fixture, op_delete("k"));
        cr_assert_eq(fixture_space_count(&fixture, SHARD_PIECE_SPACE), 0);
    }
    end();
}

static size_t scan_all(void)
{
    size_t count = 0;
    for (uint32_t vnode = 0; vnode < 1 << FIXTURE_VNODE_BITS; vnode++) {
        struct shard_vnode_scan *scan = shard_vnode_scan_new(fixture.machine, vnode);
        struct move_row row;
        enum torc_status status;
        for (; (status = shard_vnode_scan_next(scan, &row)) == TORC_OK; count++)
            cr_assert(base_bytes_equal(row.value, base_bytes_of(bytes, row.value.size)));
        cr_assert_eq(status, TORC_NOT_FOUND);
        shard_vnode_scan_free(scan);
    }
    return count;
}

/* The small rows fill half of the cache, and the large values are three times its size. */
Test(values, large_values_leave_hot_rows_in_the_cache)
{
    enum { SMALL = 4000, LARGE = 24 };
    begin(CLUSTER_LEVEL_SPEED);
    for (size_t i = 0; i < SMALL; i++) {
        set(key_of(i), 0, KIB);
        (void)get(key_of(i), 0, KIB);
    }
    set("hot", 0, 100 * KIB);
    (void)get("hot", 0, 100 * KIB);
    for (size_t i = SMALL; i < SMALL + LARGE; i++)
        set(key_of(i), 0, MIB);
    fixture_do_op(&fixture, op_walk(WIRE_OP_SCAN, 0, KEYS));
    cr_assert_eq(scan_all(), SMALL + LARGE + 1);
    cr_assert_eq(get("hot", 0, 100 * KIB), 0, "writes, walks and moves add no piece");
    for (size_t i = SMALL; i < SMALL + LARGE; i++)
        (void)get(key_of(i), 0, MIB);
    for (size_t i = 0; i < SMALL; i++)
        cr_assert_eq(get(key_of(i), 0, KIB), 0);
    end();
}

/* ---- Values of 2 to 16 KiB ---- */

static size_t piece_count(void)
{
    return fixture_space_count(&fixture, SHARD_PIECE_SPACE);
}

Test(values, level_15_splits_from_2_kib_when_a_value_is_written)
{
    char long_key[258] = {0};
    memset(long_key, 'k', sizeof(long_key) - 1);
    begin(CLUSTER_LEVEL_STEADY);
    set("old", 0, 4 * KIB);
    fixture.level = CLUSTER_LEVEL_SPEED;
    set("short", 0, 2 * KIB - 1);
    set(long_key, 0, 4 * KIB);
    (void)get("old", 0, 4 * KIB);
    cr_assert_eq(piece_count(), 0);
    fixture_do_op(&fixture, with_bytes(op_append("old", ""), 4 * KIB, 1));
    fixture_do_op(&fixture, with_bytes(op_append("short", ""), 2 * KIB - 1, 1));
    cr_assert_eq(piece_count(), 2);
    (void)get("old", 0, 4 * KIB + 1);
    (void)get("short", 0, 2 * KIB);
    (void)shard_machine_take_work(fixture.machine);
    set("old", 0, 10);
    cr_assert_lt(shard_machine_take_work(fixture.machine), 2 * KIB, "it has read only the head");
    cr_assert_eq(piece_count(), 1);
    end();
}

/* Runs a request that writes and has `count` operations on the first `keys` keys. */
static bool passes(struct wire_op op, size_t count, size_t keys)
{
    for (size_t i = 0; i < count; i++) {
        ops[i] = op;
        ops[i].key = base_bytes_text(key_of(i % keys));
    }
    ops[count] = op_put("other", "1");
    return fixture_do(&fixture, ops, count + 1).status == WIRE_DONE;
}

/* Level 14 runs these requests. The first would be refused if its values counted as large ones do. */
Test(values, level_15_refuses_no_request_that_level_14_runs, .timeout = 240)
{
    enum { SIZE = 16 * KIB - 1, MOST = WIRE_OPS_MAX - 1 };
    begin(CLUSTER_LEVEL_SPEED);
    for (size_t i = 0; i < KEYS; i++)
        set(key_of(i), 0, SIZE);
    cr_assert(passes(op_get_range("", -1, -1), KEYS, KEYS));
    cr_assert(passes(op_get_range("", -1, -1), MOST, 2000));
    cr_assert(passes(op_set_range("", 1, "x"), 4096, 4096));
    cr_assert(passes(op_delete(""), MOST, KEYS));
    end();
}

/* The pieces of a move come from one iterator. One name has the same token in all databases. */
Test(values, a_move_joins_the_values_of_keys_with_one_token)
{
    enum { NAMES = 40, DATABASES = 3 };
    begin(CLUSTER_LEVEL_SPEED);
    for (size_t i = 0; i < (size_t)NAMES * DATABASES; i++) {
        uint8_t room[BASE_KEY_HEAD_SIZE + 8];
        struct wire_op op = with_bytes(op_put("", ""), 0, i % 7 == 0 ? 70 * KIB : 2 * KIB + i);
        op.key = base_key_write(room, (uint8_t)(i / NAMES), base_bytes_text(key_of(i % NAMES)));
        fixture_do_op(&fixture, op);
    }
    cr_assert_eq(scan_all(), NAMES * DATABASES);
    end();
}

/* Reads further cold keys, `count` in each request. Returns the waits and the fetches of the last request. */
static unsigned read_cold(size_t first, size_t count, uint64_t *ret_fetched)
{
    enum { REQUESTS = 10 };
    struct wire_answer answer;
    unsigned waits = 0;
    for (size_t request = 0; request < REQUESTS; request++) {
        uint64_t before = store_fetcher_stats(fetcher).fetched;
        for (size_t i = 0; i < count; i++)
            ops[i] = op_get(key_of(first + request * count + i));
        waits = read_ops(count, &answer);
        *ret_fetched = store_fetcher_stats(fetcher).fetched - before;
    }
    return waits;
}

/* Where cold values are split, head and piece are fetched together. Elsewhere no piece is asked for. */
Test(values, a_cold_get_waits_for_the_disk_once)
{
    enum { SPLIT = 50, ALL = 60 };
    uint64_t fetched;
    begin(CLUSTER_LEVEL_SPEED);
    for (size_t i = 0; i < ALL; i++)
        set(key_of(i), 0, i < SPLIT ? 4 * KIB : KIB);
    store_sim_kv_faults_set(disk, (struct store_sim_kv_faults){.miss_ppm = ALWAYS_PPM});
    cr_assert_eq(read_cold(0, 1, &fetched), 1);
    cr_assert_eq(fetched, 2);
    cr_assert_eq(read_cold(10, 4, &fetched), 1);
    cr_assert_eq(fetched, 8);
    cr_assert_eq(read_cold(SPLIT, 1, &fetched), 1);
    cr_assert_eq(fetched, 1);
    cr_assert_eq(store_fetcher_stats(fetcher).waited_for, 0);
    end();
}
