#include "lib/collection/fields.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/collection/reply.h"
#include "tests/unit/lib/collection/stored.h"

enum { FIELDS = 300, NEVER = INT32_MAX };

static struct stored stored;
static struct collection_clock field_clock;

static void time_set(uint64_t now_ms)
{
    field_clock = (struct collection_clock){.now_ms = now_ms, .judged_ms = now_ms};
}

static void begin(uint32_t page_size)
{
    stored_init(&stored, page_size);
    stored.config.clock = &field_clock;
    time_set(1000);
}

static void expect(const char *line, const char *reply)
{
    cr_assert_str_eq(stored_run(&stored, line), reply, "%s", line);
}

static struct collection_times times_of(char key)
{
    return collection_head_times(base_builder_bytes(&stored.keys[key - 'a'].head));
}

static uint64_t removal_run(uint64_t count_max, uint64_t size_max)
{
    uint64_t count =
        collection_fields_remove_expired(stored_open(&stored, 'a'), count_max, size_max);
    stored_close(&stored, true /* keeps */);
    cr_assert_eq(stored.trouble, TORC_OK);
    return count;
}

Test(fields, an_expired_field_is_absent_for_every_command)
{
    static const char *const cases[][2] = {
        {"HGET a 1", "n"},
        {"HMGET a 1 2", "*2 n 7"},
        {"HEXISTS a 1", "i0"},
        {"HSTRLEN a 1", "i0"},
        {"HLEN a", "i1"},
        {"HGETALL a", "%1 2 7"},
        {"HRANDFIELD a -2", "*2 2 2"},
        {"HSCAN a 0", "*2 0 *2 2 7"},
        {"HDEL a 1", "i0"},
        {"HSET a 1 x", "i1"},
        {"HSETNX a 1 x", "i1"},
        {"HINCRBY a 1 1", "i1"},
        {"HINCRBYFLOAT a 1 1.5", "1.5"},
        {"HTTL a FIELDS 1 1", "*1 i-2"},
        {"HPERSIST a FIELDS 1 1", "*1 i-2"},
        {"HEXPIRE a 9 FIELDS 1 1", "*1 i-2"},
        {"HGETDEL a FIELDS 1 1", "*1 n"},
        {"HGETEX a PERSIST FIELDS 1 1", "*1 n"},
        {"HSETEX a FXX FIELDS 1 1 x", "i0"},
        {"HSETEX a FNX KEEPTTL FIELDS 1 1 x", "i1"},
        {"SORT b BY no GET a*->1", "*1 n"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        begin(256);
        expect("HSET a 1 7 2 7", "i2");
        expect("RPUSH b x", "i1");
        expect("HPEXPIRE a 10 FIELDS 1 1", "*1 i1");
        time_set(1009);
        expect("HGET a 1", "7");
        time_set(1010);
        expect(cases[i][0], cases[i][1]);
        /* A field that was written anew does not inherit the expiry. */
        cr_assert_eq(times_of('a').count, 1 - field_clock.dropped_count, "%s", cases[i][0]);
        stored_check(&stored);
        stored_fini(&stored);
    }
}

Test(fields, the_head_has_the_first_expiry_and_the_end)
{
    begin(64);
    expect("HSET a 1..3:#,v", "i3");
    expect("HPEXPIREAT a 3000 FIELDS 2 1 2", "*2 i1 i1");
    cr_assert(times_of('a').first_ms == 3000 && times_of('a').last_ms == 0);
    expect("HPEXPIREAT a 2000 FIELDS 1 3", "*1 i1");
    cr_assert(times_of('a').first_ms == 2000 && times_of('a').last_ms == 3000);
    expect("HSET a 3 w", "i0");
    cr_assert(times_of('a').count == 2 && times_of('a').last_ms == 0);
    time_set(3000);
    expect("HDEL a 3", "i1");
    cr_assert_eq(stored.keys[0].head.size, 0, "only expired fields were left");

    /* Without expiries a hash has the head that older versions know. */
    expect("HSETEX a PX 5 FIELDS 1 f v", "i1");
    expect("HPERSIST a FIELDS 1 f", "*1 i1");
    expect("HSET b f v", "i1");
    cr_assert(base_bytes_equal(base_builder_bytes(&stored.keys[0].head),
                               base_builder_bytes(&stored.keys[1].head)));
    stored_fini(&stored);
}

Test(fields, a_result_holds_until_a_field_that_it_depends_on_expires)
{
    static const struct {
        const char *line;
        uint64_t until_ms;
    } cases[] = {{"HGET a 1", 0},     {"HGET a 2", 3000},     {"HGET a 3", 4000},
                 {"HGET a 4", 0},     {"HLEN a", 3000},       {"HKEYS a", 3000},
                 {"HSCAN a 0", 3000}, {"HRANDFIELD a", 3000}, {"HSET a 3 x", 4000}};
    begin(64);
    expect("HSET a 1..4:#,v", "i4");
    expect("HPEXPIREAT a 2000 FIELDS 1 1", "*1 i1");
    expect("HPEXPIREAT a 3000 FIELDS 1 2", "*1 i1");
    expect("HPEXPIREAT a 4000 FIELDS 1 3", "*1 i1");
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        time_set(2500);
        (void)stored_run(&stored, cases[i].line);
        cr_assert_eq(field_clock.until_ms, cases[i].until_ms, "%s", cases[i].line);
    }
    stored_fini(&stored);
}

Test(fields, a_shift_moves_all_expiries)
{
    begin(64);
    expect("HSETEX a PXAT 5000 FIELDS 40 1..40:#,v", "i1");
    collection_head_shift(stored.keys[0].head.data, stored.keys[0].head.size, -2000);
    cr_assert(times_of('a').first_ms == 3000 && times_of('a').last_ms == 3000);
    expect("HPEXPIREAT a 4000 FIELDS 1 7", "*1 i1");
    expect("HPEXPIRETIME a FIELDS 2 6 7", "*2 i3000 i4000");
    time_set(3000);
    expect("HLEN a", "i1");

    /* The copy's shard is half a second ahead. */
    struct collection_clock other = {.ahead_ms = 500};
    struct collection *from = stored_open(&stored, 'a');
    stored.config.clock = &other;
    struct collection *copy = stored_open(&stored, 'b');
    collection_copy(copy, from);
    collection_fields_adopt(copy, from);
    stored_close(&stored, true /* keeps */);
    cr_assert(times_of('b').count == 1 && times_of('b').last_ms == 4500);
    expect("HGETALL b", "%1 7 v");
    expect("HPEXPIRETIME b FIELDS 1 7", "*1 i4000");
    stored_check(&stored);
    stored_fini(&stored);
}

Test(fields, a_removal_stays_within_its_limits)
{
    begin(256);
    expect("HSETEX a PX 10 FIELDS 2000 1..2000:#,v", "i1");
    expect("HSET a stays v", "i1");
    cr_assert_eq(removal_run(100, UINT64_MAX), 0);
    time_set(1010);
    cr_assert_eq(removal_run(100, UINT64_MAX), 100);
    cr_assert_eq(removal_run(100, 1), 1, "it always takes one");
    cr_assert_lt(removal_run(2000, 4096), 200);
    stored.gets = 0;
    expect("HLEN a", "i1");
    cr_assert_leq(stored.gets, 8);
    while (removal_run(300, UINT64_MAX) > 0)
        stored_check(&stored);
    cr_assert_eq(times_of('a').count, 0);
    expect("HGETALL a", "%1 stays v");
    stored_fini(&stored);
}

Test(fields, trees_that_disagree_are_damaged)
{
    begin(256);
    expect("HSET a 1 v 2 v 3 v", "i3");
    expect("HPEXPIRE a 10 FIELDS 1 1", "*1 i1");
    cr_assert(collection_element_remove(stored_open(&stored, 'a'), base_bytes_text("1")));
    stored_close(&stored, true /* keeps */);
    time_set(2000);
    (void)collection_fields_remove_expired(stored_open(&stored, 'a'), 9, UINT64_MAX);
    stored_close(&stored, true /* keeps */);
    cr_assert_eq(stored.trouble, TORC_DAMAGED);
    stored_fini(&stored);
}

/* ---- Against a model ---- */

static uint64_t expiries[FIELDS]; /* 0: there is no such field. */

static bool lives(unsigned field)
{
    return expiries[field] > field_clock.now_ms;
}

/* Returns the number of names in the reply. Each must be of a field that lives. */
static unsigned names_check(const char *line, bool may_repeat)
{
    bool is_seen[FIELDS] = {false};
    struct collection_part part;
    unsigned count = 0;
    (void)stored_run(&stored, line);
    cr_assert_eq(stored.trouble, TORC_OK, "%s", line);
    for (size_t at = 0; collection_part_next(base_builder_bytes(&stored.reply), &at, &part);) {
        char digits[8] = {0};
        if (part.kind != COLLECTION_BULK || part.text.data[0] != 'f')
            continue;
        memcpy(digits, part.text.data + 1, part.text.size - 1);
        unsigned field = (unsigned)strtoul(digits, NULL, 10);
        cr_assert(lives(field) && (may_repeat || !is_seen[field]), "%s: %u", line, field);
        is_seen[field] = true;
        count++;
    }
    return count;
}

static void listings_check(void)
{
    char length[16];
    unsigned live = 0;
    for (unsigned i = 0; i < FIELDS; i++)
        live += lives(i);
    snprintf(length, sizeof(length), "i%u", live);
    expect("HLEN a", length);
    cr_assert_eq(names_check("HGETALL a", false), live);
    cr_assert_eq(names_check("HSCAN a 0 COUNT 1000", false), live);
    cr_assert_eq(names_check("HRANDFIELD a 5", false), live < 5 ? live : 5);
    cr_assert_eq(names_check("HRANDFIELD a 100", false), live < 100 ? live : 100);
    cr_assert_eq(names_check("HRANDFIELD a -9", true), live > 0 ? 9 : 0);
}

static void step_run(struct base_prng *prng)
{
    char line[LINE_SIZE_MAX];
    unsigned field = (unsigned)base_prng_range(prng, 0, FIELDS - 1);
    unsigned kind = (unsigned)base_prng_range(prng, 0, 19);
    unsigned at_ms = (unsigned)(field_clock.now_ms + base_prng_range(prng, 1, 40));
    if (kind == 0) {
        snprintf(line, sizeof(line), "HSET a f%u v", field);
        expect(line, lives(field) ? "i0" : "i1");
        expiries[field] = NEVER;
    } else if (kind <= 3) {
        snprintf(line, sizeof(line), "HDEL a f%u", field);
        expect(line, lives(field) ? "i1" : "i0");
        expiries[field] = 0;
    } else if (kind <= 8) {
        snprintf(line, sizeof(line), "HPEXPIREAT a %u FIELDS 1 f%u", at_ms, field);
        expect(line, lives(field) ? "*1 i1" : "*1 i-2");
        expiries[field] = lives(field) ? at_ms : 0;
    } else {
        snprintf(line, sizeof(line), "HSETEX a PXAT %u FIELDS 1 f%u v*%u", at_ms, field,
                 field == 7 ? 100 : 1);
        expect(line, "i1");
        expiries[field] = at_ms;
    }
}

/* Time jumps now and then, so that nearly all stored fields have expired. */
Test(fields, commands_agree_with_a_model)
{
    for (uint64_t seed = 0; seed < 4; seed++) {
        struct base_prng prng = base_prng_seeded(seed);
        begin(seed % 2 == 0 ? 64 : 2048);
        memset(expiries, 0, sizeof(expiries));
        for (int i = 0; i < 1500; i++) {
            stored.is_cold = seed >= 2;
            step_run(&prng);
            if (i % 20 != 0)
                continue;
            time_set(field_clock.now_ms + (i % 300 == 0 ? 38 : 1));
            listings_check();
            stored.is_cold = false;
            if (i % 100 == 0)
                (void)removal_run(20, UINT64_MAX);
            stored_check(&stored);
        }
        stored_fini(&stored);
    }
}
