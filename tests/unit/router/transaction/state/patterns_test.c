#include "router/transaction/state/patterns.h"

#include "lib/wire/cover.h"
#include "tests/lib/counting.h"
#include "tests/lib/test_body.h"

enum { VNODES = 4, VNODE_BITS = 2 };

static struct counting counting;
static const struct base_allocator *allocator;
static struct ring *ring;
static struct router_patterns *patterns;

static void set_up(void)
{
    const struct ring_owner owners[VNODES] = {{1, 1}, {1, 2}, {1, 1}, {1, 2}};
    allocator = counting_init(&counting);
    cr_assert_eq(ring_new(allocator, 1, owners, VNODES, &ring), TORC_OK);
}

static void tear_down(void)
{
    router_patterns_free(patterns);
    ring_free(ring);
    counting_fini(&counting);
}

#define TEST(name) TEST_BODY(router_patterns, name, set_up, tear_down)

static bool is_locked(uint16_t database, const char *glob, uint32_t vnode)
{
    return router_patterns_want(&patterns, allocator, ring,
                                (struct base_pattern){database, base_bytes_text(glob)}, vnode);
}

/* A shard has locked the vnodes with these bits. */
static void lock(unsigned bits)
{
    uint8_t cover[16];
    wire_cover_write(cover, 0, VNODES);
    for (uint32_t vnode = 0; vnode < VNODES; vnode++) {
        if ((bits >> vnode & 1) != 0)
            wire_cover_add(cover, vnode);
    }
    cr_assert(router_patterns_take(
        patterns, &(struct wire_result){.kind = WIRE_RESULT_BYTES,
                                        .bytes = base_bytes_of(cover, wire_cover_size(VNODES))}));
}

/* Returns the vnode by which a group is asked, or VNODES if it is not asked. */
static uint32_t asked_vnode(uint32_t group)
{
    struct wire_op op;
    return router_patterns_ask(patterns, ring, group, &op)
               ? ring_vnode(ring_token(op.key, VNODE_BITS), VNODE_BITS)
               : VNODES;
}

TEST(a_vnode_that_has_moved_is_asked_for_again)
{
    cr_assert_not(is_locked(0, "a*", ROUTER_ALL_VNODES));
    cr_assert(asked_vnode(1) == 0 && asked_vnode(2) == 1);
    lock(0x1);
    lock(0xa);
    cr_assert(router_patterns_are_wanted(patterns) && asked_vnode(1) == 2 &&
              asked_vnode(2) == VNODES);
    lock(0xe);
    cr_assert(is_locked(0, "a*", ROUTER_ALL_VNODES));
    router_patterns_lose(patterns);
    cr_assert(!is_locked(0, "a*", ROUTER_ALL_VNODES) && asked_vnode(1) == 0);
}

TEST(a_pattern_with_a_tag_needs_one_shard)
{
    cr_assert_not(is_locked(0, "{t}*", 3));
    cr_assert(asked_vnode(1) == VNODES && asked_vnode(2) == 3);
    lock(0x8);
    cr_assert(is_locked(0, "{t}*", 3));
}

TEST(a_star_includes_the_patterns_of_its_database)
{
    cr_assert_not(is_locked(1, "*", ROUTER_ALL_VNODES));
    lock(0xf);
    cr_assert(is_locked(1, "b*", ROUTER_ALL_VNODES));
    cr_assert_not(is_locked(BASE_ALL_DATABASES, "*", ROUTER_ALL_VNODES));
    cr_assert_not(router_patterns_take(patterns, &(struct wire_result){.kind = WIRE_RESULT_BYTES}));
}
