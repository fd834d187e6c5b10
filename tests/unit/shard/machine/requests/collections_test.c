#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/hash.h"
#include "shard/machine/format/keys.h"
#include "shard/store/state/fetcher.h"
#include "tests/unit/lib/collection/on_machine.h"

enum { OPS_MAX = 16384, MIB = 1 << 20 };

static struct fixture fixture;
static struct wire_op ops[OPS_MAX];
static size_t op_count;
static struct base_builder words; /* The keys and values of `ops`. It never moves. */

static void begin(uint32_t level)
{
    on_machine_init(&fixture, COLLECTION_PAGE_SIZE);
    fixture.config.limits = (struct wire_limits){4096, FIXTURE_LARGE_SIZE, 9 * MIB};
    fixture.level = level;
    fixture_reopen(&fixture);
    words = base_builder_empty(fixture.allocator);
    (void)base_builder_resize(&words, (size_t)9 * MIB);
}

static void end(void)
{
    base_builder_fini(&words);
    fixture_fini(&fixture);
}

static void ops_clear(void)
{
    op_count = words.size = 0;
}

static struct base_bytes kept(struct base_bytes bytes)
{
    cr_assert_leq(words.size + bytes.size, words.capacity);
    base_builder_append(&words, bytes);
    return base_bytes_of(words.data + words.size - bytes.size, bytes.size);
}

static void add(const char *line)
{
    struct wire_op op = line_call(line);
    op.key = kept(op.key);
    op.value = kept(op.value);
    ops[op_count++] = op;
}

/* Adds `before`, a number and `after` for each number below `count`. */
static void add_each(const char *before, size_t count, const char *after)
{
    char line[LINE_SIZE_MAX];
    for (size_t i = 0; i < count; i++) {
        snprintf(line, sizeof(line), "%s%zu%s", before, i, after);
        add(line);
    }
}

static void fill(const char *before, size_t count, const char *after)
{
    char line[LINE_SIZE_MAX];
    for (size_t i = 0; i < count; i++) {
        snprintf(line, sizeof(line), "%s%zu%s", before, i, after);
        cr_assert_str_neq(on_machine_call(&fixture, line), "too large");
        store_kv_flush(fixture.kv); /* The store then drops old versions. */
    }
}

static bool is_costly(struct wire_answer answer)
{
    return answer.status == WIRE_REFUSED && answer.detail == WIRE_REFUSED_COSTLY;
}

static bool has_field(const char *line)
{
    return strstr(on_machine_call(&fixture, line), "1") != NULL;
}

/* ---- Limits in the middle of a request ---- */

/* Adds two writes with more work than a request may do between them. */
static void add_too_much_work(void)
{
    fill("HSET files f", 1, " x*4000000");
    ops_clear();
    add("HSET marks first 1");
    for (int i = 0; i < 100; i++)
        add("HSETNX files f0 y");
    add("HSET marks last 1");
}

static void assert_refused_whole(void)
{
    uint64_t pages = fixture_space_count(&fixture, SHARD_PAGE_SPACE);
    cr_assert(is_costly(fixture_do(&fixture, ops, op_count)));
    cr_assert_not(has_field("HEXISTS marks first"));
    cr_assert_eq(fixture_space_count(&fixture, SHARD_PAGE_SPACE), pages);
}

Test(collections, a_request_that_passes_the_limit_of_work_changes_nothing)
{
    begin(CLUSTER_LEVEL_STEADY);
    add_too_much_work();
    assert_refused_whole();
    end();
}

/* Replicas of older versions apply the same entries, so the old result must stay. */
Test(collections, below_level_14_the_limit_of_work_stops_only_the_later_operations)
{
    begin(CLUSTER_LEVEL_STEADY - 1);
    add_too_much_work();
    struct wire_answer answer = fixture_do(&fixture, ops, op_count);
    cr_assert_eq(fixture_result(&answer, op_count - 1).error, WIRE_ERROR_TOO_LARGE);
    cr_assert(has_field("HEXISTS marks first"));
    end();
}

Test(collections, a_refusal_for_the_limit_is_recorded)
{
    begin(CLUSTER_LEVEL_STEADY);
    add_too_much_work();
    cr_assert(is_costly(fixture_do(&fixture, ops, op_count)));
    uint64_t number = fixture.number;
    fixture_do_op(&fixture, op_delete("files")); /* A late copy would now fit. */
    fixture_request_as(&fixture, number, UINT64_MAX / 2, ops, op_count);
    fixture_apply(&fixture);
    fixture_write(&fixture);
    cr_assert(is_costly(fixture_answer(&fixture, number)));
    end();
}

Test(collections, pages_that_the_request_has_written_count_as_work)
{
    begin(CLUSTER_LEVEL_STEADY);
    add("HSET marks first 1");
    add("HSET files f0 x*4000000");
    for (int i = 0; i < 100; i++)
        add("HSETNX files f0 y");
    assert_refused_whole();
    end();
}

Test(collections, the_limit_of_one_command_refuses_its_whole_request)
{
    begin(CLUSTER_LEVEL_STEADY);
    fill("HSET files f", 20, " x*4000000");
    add("HSET marks first 1");
    add("HDEL files 0..19:f#");
    assert_refused_whole();
    end();
}

Test(collections, popped_elements_that_do_not_fit_into_the_answer_refuse_the_request)
{
    begin(CLUSTER_LEVEL_STEADY);
    fill("RPUSH jobs j", 3, "x*4000000");
    add("HSET marks first 1");
    for (int i = 0; i < 3; i++)
        add("LPOP jobs");
    assert_refused_whole();
    end();
}

Test(collections, values_that_do_not_fit_into_the_answer_refuse_the_request)
{
    begin(CLUSTER_LEVEL_STEADY);
    fixture_do_op(&fixture, op_set_range("large", (uint64_t)5 * MIB, "x"));
    ops[op_count++] = op_put("first", "1");
    ops[op_count++] = op_get("large");
    ops[op_count++] = op_get("large");
    cr_assert(is_costly(fixture_do(&fixture, ops, op_count)));
    cr_assert_eq(fixture_do_op(&fixture, op_get("first")).kind, WIRE_RESULT_NIL);
    end();
}

/* The bound before the run cannot know that the condition fails. */
Test(collections, a_request_is_not_refused_for_values_that_it_only_might_answer)
{
    begin(CLUSTER_LEVEL_STEADY);
    ops[op_count] = op_set_range("large", (uint64_t)5 * MIB, "x");
    ops[++op_count] = op_put("large", "small");
    ops[op_count++].condition = WIRE_IF_PRESENT;
    ops[op_count++] = op_get("large");
    ops[op_count++] = op_get("large");
    struct wire_answer answer = fixture_do(&fixture, ops, op_count);
    cr_assert_eq(answer.status, WIRE_DONE);
    cr_assert(bytes_are(fixture_do_op(&fixture, op_get("large")).bytes, "small"));
    end();
}

Test(collections, a_part_of_a_transaction_that_passes_a_limit_is_not_prepared)
{
    const struct txn_attempt attempt = {FIXTURE_GROUP + 1, {1, 1, 1}, 1};
    struct shard_outcome outcome;
    begin(CLUSTER_LEVEL_STEADY);
    add_too_much_work();
    fixture_prepare(&fixture, &attempt, ops, op_count);
    fixture_apply(&fixture);
    fixture_write(&fixture);
    cr_assert(shard_outcomes_next(fixture.outcomes, &(size_t){0}, &outcome));
    cr_assert_eq(outcome.result, TXN_PREPARE_REFUSED);
    cr_assert_not(has_field("HEXISTS marks first"));
    end();
}

/* The earlier request's large value is still in its draft when the refused one begins. */
Test(collections, a_refused_request_keeps_the_changes_of_earlier_ones_in_its_entry)
{
    begin(CLUSTER_LEVEL_STEADY);
    add_too_much_work();
    struct wire_op patch = op_set_range("draft", 10000, "x");
    fixture_request(&fixture, &patch, 1);
    cr_assert(is_costly(fixture_do(&fixture, ops, op_count)));
    cr_assert_eq(fixture_do_op(&fixture, op_get("draft")).bytes.size, 10001);
    end();
}

/* Returns a hash of the answers to random requests. They must leave no page without an owner. */
static uint64_t random_requests_hash(uint32_t level, uint64_t seed)
{
    struct base_prng prng = base_prng_seeded(seed);
    uint64_t hash = 0;
    begin(level);
    for (int request = 0; request < 150; request++) {
        ops_clear();
        while (op_count < 12) {
            const char *line = line_random(&prng, 0 /* any type */, 300);
            const struct collection_command *command = collection_command(line_read(line).id);
            if (collection_command_is(command, COLLECTION_BOUNDED))
                add(line);
        }
        add("RPUSH b 1..9:x*300#");
        if (request % 10 == 9)
            ops[base_prng_next(&prng) % op_count] =
                request % 20 == 9 ? op_delete("b") : op_put("a", "");
        hash = base_hash_seeded(fixture_do(&fixture, ops, op_count).encoded, hash);
    }
    fixture_do_op(&fixture, op_walk(WIRE_OP_CLEAR, 0, 1000));
    (void)on_machine_free_garbage(&fixture);
    cr_assert_eq(fixture_space_count(&fixture, SHARD_PAGE_SPACE), 0);
    end();
    return hash;
}

Test(collections, a_tried_request_within_the_limits_gives_the_same_as_a_plain_run)
{
    for (uint64_t seed = 1; seed <= 3; seed++)
        cr_assert_eq(random_requests_hash(CLUSTER_LEVEL_STEADY, seed),
                     random_requests_hash(CLUSTER_LEVEL_STEADY - 1, seed), "seed %d", (int)seed);
}

/* ---- Ranges ---- */

static void expect(const char *line, const char *reply)
{
    const char *got = on_machine_call(&fixture, line);
    cr_assert_str_eq(got, reply, "%s: %s", line, got);
}

/* These numbers are part of the format of level 24. */
Test(collections, a_range_may_pass_4096_items_and_4_mib_of_pages)
{
    begin(CLUSTER_LEVEL_SAFE);
    fill("RPUSH l 1..1024:a", 4, "");
    expect("RPUSH l edge beyond", "i4098");
    expect("LREM l 1 edge", "too large");
    expect("LPOP l", "a0");
    expect("LREM l 1 edge", "i1");
    fill("ZADD z 1..500:#,m#.", 9, "");
    expect("ZREMRANGEBYRANK z 0 4096", "too large");
    expect("ZREMRANGEBYRANK z 0 4095", "i4096");
    fill("HSET h f", 4, " x*1000000");
    cr_assert_str_neq(on_machine_call(&fixture, "HKEYS h"), "too large");
    fill("HSET h g", 1, " x*1000000");
    expect("HKEYS h", "too large");
    end();
}

Test(collections, a_range_that_is_too_large_is_refused_before_its_pages_are_read)
{
    begin(CLUSTER_LEVEL_SAFE);
    fill("RPUSH l 1..1000:a", 5, "");
    fill("HSET h f", 5, " x*1000000");
    (void)shard_machine_take_work(fixture.machine);
    expect("LRANGE l 0 -1", "too large");
    expect("HGETALL h", "too large");
    cr_assert_lt(shard_machine_take_work(fixture.machine), 4 * COLLECTION_PAGE_SIZE);
    end();
}

Test(collections, a_request_that_writes_gets_only_short_replies_of_ranges)
{
    struct wire_answer answer;
    begin(CLUSTER_LEVEL_SAFE);
    fill("RPUSH l x*70000", 1, "");
    ops_clear();
    add("LRANGE l 0 -1");
    cr_assert_eq(fixture_read(&fixture, ops, 1, &answer), TORC_OK);
    cr_assert_gt(fixture_result(&answer, 0).bytes.size, 70000);
    add("HSET marks first 1");
    assert_refused_whole();
    end();
}

/* These ranges have few bytes, but would take the node a second. */
Test(collections, the_items_of_ranges_count_as_work_of_their_request)
{
    begin(CLUSTER_LEVEL_SAFE);
    fill("RPUSH l 1..1000:a", 4, "");
    ops_clear();
    add("HSET marks first 1");
    add_each("LREM l 0 none", 100, "");
    assert_refused_whole();
    end();
}

/* ---- Cold pages ---- */

/* Reads `ops` while no row is in memory. Returns how often the read has run. */
static unsigned cold_read_rounds(void)
{
    enum { ALWAYS_PPM = 1000000, ROUNDS_MAX = 100 };
    struct store_kv *disk = fixture.kv;
    struct store_hold hold = {0};
    struct wire_request request;
    struct wire_entry entry;
    unsigned rounds = 1;
    fixture.kv = store_fetcher_new(fixture.allocator, disk, STORE_FETCH_SIZE_MAX, 1);
    fixture_reopen(&fixture);
    store_sim_kv_faults_set(disk, (struct store_sim_kv_faults){.miss_ppm = ALWAYS_PPM});
    fixture_request(&fixture, ops, op_count);
    cr_assert_eq(wire_entry_read(fixture_entry(&fixture), &entry), TORC_OK);
    cr_assert_eq(wire_request_read(entry.requests, &fixture.config.limits, &request), TORC_OK);
    while (rounds < ROUNDS_MAX && shard_machine_read(fixture.machine, &request, fixture.stamp,
                                                     &hold, fixture.outcomes) == TORC_IO) {
        rounds++;
        while (!store_hold_is_ready(&hold))
            store_sim_kv_reads_end(disk, ALWAYS_PPM);
    }
    store_hold_release(&hold);
    store_sim_kv_faults_set(disk, (struct store_sim_kv_faults){0});
    shard_machine_close(fixture.machine);
    store_kv_close(fixture.kv);
    fixture.machine = NULL;
    fixture.kv = disk;
    fixture_reopen(&fixture);
    return rounds;
}

Test(collections, a_cold_read_of_many_small_elements_runs_a_few_times)
{
    begin(CLUSTER_LEVEL_STEADY);
    fill("HSET users u", 15000, " v*500");
    add_each("HGET users u", 15000, "");
    cr_assert_leq(cold_read_rounds(), 12);
    end();
}

Test(collections, a_cold_read_of_many_large_elements_runs_a_few_times)
{
    begin(CLUSTER_LEVEL_STEADY);
    fill("HSET files f", 1000, " x*100000");
    add_each("HEXISTS files f", 1000, "");
    cr_assert_leq(cold_read_rounds(), 12);
    end();
}

Test(collections, a_cold_read_of_many_split_values_runs_a_few_times)
{
    static char keys[200][8];
    begin(CLUSTER_LEVEL_STEADY);
    for (size_t i = 0; i < 200; i++) {
        snprintf(keys[i], sizeof(keys[i]), "k%zu", i);
        fixture_do_op(&fixture, op_set_range(keys[i], 400000, "x"));
        ops[op_count++] = op_bits(WIRE_OP_BIT_COUNT, keys[i], 0, -1, 0);
    }
    cr_assert_leq(cold_read_rounds(), 12);
    end();
}

Test(collections, a_cold_write_of_many_large_elements_never_waits_for_the_disk)
{
    begin(CLUSTER_LEVEL_STEADY);
    fill("HSET files f", 600, " x*100000");
    add_each("HSETNX files f", 600, " y");
    fixture_request(&fixture, ops, op_count);
    cr_assert_leq(fixture_apply_cold(&fixture), 4); /* The rows that no request names. */
    end();
}
