#include "lib/collection/elements.h"

#include <math.h>
#include <stdlib.h>

#include "lib/base/hash.h"
#include "lib/base/number.h"
#include "tests/lib/test_body.h"
#include "tests/unit/lib/collection/stored.h"

enum { NAMES = 300 };

static struct stored stored;

static void set_up(void)
{
    stored_init(&stored, COLLECTION_PAGE_SIZE);
}

static void tear_down(void)
{
    stored_check(&stored);
    stored_fini(&stored);
}

static bool is_flat_after(const char *text)
{
    stored_run(&stored, text);
    return stored.keys[line_read(text).args[1].data[0] - 'a'].head.data[1];
}

/* The bounds are those of Redis's compact encodings, and no collection becomes flat again. */
TEST_BODY(elements, small_collections_are_flat, set_up, tear_down)
{
    cr_assert(is_flat_after("HSET a z 1 y 2 z 3"));
    cr_assert_str_eq(stored_run(&stored, "HGETALL a"), "%2 z 3 y 2");
    cr_assert(is_flat_after("HSET a 3..512:#,v z x*64") && !is_flat_after("HSET a 513 v"));
    cr_assert(!is_flat_after("HDEL a 3..513:#") && !is_flat_after("HSET b f x*65"));
    cr_assert_str_eq(stored_run(&stored, "HMGET a y 3"), "*2 2 n");
    cr_assert(is_flat_after("SADD c 10 -7 9 10"));
    cr_assert_str_eq(stored_run(&stored, "SMEMBERS c"), "~3 -7 9 10");
    cr_assert(is_flat_after("SADD c 1..511:#") && !is_flat_after("SADD c 512"));
    cr_assert(!is_flat_after("SADD d 1 01"));
    cr_assert(is_flat_after("ZADD e 1..128:1,#") && !is_flat_after("ZADD e 1 x"));
}

/* Both trees of a sorted set follow an array of scores by names. NaN: the name is absent. */
TEST_BODY(elements, sorted_sets_equal_a_plain_array, set_up, tear_down)
{
    struct base_prng prng = base_prng_seeded(1);
    struct collection_element element;
    double scores[NAMES];
    stored.config.page_size = 128;
    struct collection *set = stored_open(&stored, 'a');
    collection_start(set, BASE_TYPE_ZSET);
    for (int i = 0; i < NAMES; i++)
        scores[i] = NAN;
    for (int step = 0; step < 3000; step++) {
        uint8_t bytes[4];
        uint64_t name = base_prng_range(&prng, 0, NAMES - 1), below = 0, up_to = 0;
        double score = (double)base_prng_range(&prng, 0, 20) / 2 - 5;
        base_put_be32(bytes, (uint32_t)name);
        struct collection_element given = {.name = base_bytes_of(bytes, 4), .score = score};
        for (uint64_t i = 0; i < NAMES; i++) {
            below += scores[i] < score || (scores[i] == score && i < name);
            up_to += scores[i] <= score;
        }
        bool exists = collection_element_find(set, given.name, &element);
        bool is_right = exists == !isnan(scores[name]) &&
                        (!exists || element.score == scores[name]) &&
                        collection_element_rank(set, score, given.name) == below &&
                        collection_elements_up_to(set, score) == up_to;
        for (uint64_t i = below;
             step % 50 == 0 && i < up_to && collection_element_at(set, i, &element); i++)
            scores[base_get_be32(element.name.data)] = NAN;
        if (step % 50 == 0)
            collection_elements_remove(set, below, up_to - below);
        else if (step % 4 == 0)
            is_right &= collection_element_remove(set, given.name) == exists;
        else
            is_right &= collection_element_put(set, given) != exists;
        if (step % 50 != 0)
            scores[name] = step % 4 == 0 ? NAN : score;
        if (!is_right ||
            collection_count(set) != collection_tree_count(collection_second_tree(set)))
            cr_assert_fail("step %d", step);
    }
    stored_close(&stored, true /* keeps */);
}

static void name_count(void *context, struct collection_element element)
{
    int64_t name;
    if (base_number_read(element.name, &name) && name < NAMES)
        ((int *)context)[name]++;
}

TEST_BODY(elements, a_scan_meets_each_lasting_element_once, set_up, tear_down)
{
    int counts[NAMES] = {0}, steps = 0;
    uint64_t cursor = 0;
    stored_run(&stored, "SADD a 0..299:# x");
    do {
        cursor =
            collection_elements_scan(stored_open(&stored, 'a'), cursor, 20, name_count, counts);
        stored_run(&stored, steps++ % 2 == 0 ? "SADD a 300..900:#" : "SREM a 300..900:#");
    } while (cursor != 0);
    cr_assert_gt(steps, NAMES / 20);
    for (int i = 0; i < NAMES; i++)
        cr_assert_eq(counts[i], 1);
}

static void twin_count(void *context, struct collection_element element)
{
    *(int *)context += element.name.data[0] == 's';
}

/* A cursor is a hash. If a step ended between the two names, the next one would begin with the first again. */
TEST_BODY(elements, a_scan_passes_two_names_with_the_same_hash, set_up, tear_down)
{
    int twins = 0;
    uint64_t cursor = 0;
    cr_assert_eq(base_hash(base_bytes_text("s2935628")) >> 24,
                 base_hash(base_bytes_text("s471974")) >> 24);
    stored_run(&stored, "SADD a 0..599:# s2935628 s471974");
    struct collection *set = stored_open(&stored, 'a');
    do {
        cursor = collection_elements_scan(set, cursor, 1, twin_count, &twins);
        cr_assert_leq(twins, 2, "the scan repeats a name");
    } while (cursor != 0);
    cr_assert_eq(twins, 2);
}
