#include "shard/machine/state/owed.h"

#include <criterion/criterion.h>

#include "lib/base/hlc.h"
#include "lib/wire/owed.h"
#include "tests/lib/machine_fixture.h"

enum { EVENTS = WIRE_OWES_EVENTS | 1, PUBLISH = EVENTS | WIRE_OWES_ANY_MESSAGE };

static struct fixture fixture;

static void start(void)
{
    fixture_init(&fixture);
    fixture.level = CLUSTER_LEVEL_SAFE;
}

static void finish(void)
{
    fixture_fini(&fixture);
}

TestSuite(shard_owed, .init = start, .fini = finish);

static void commit(uint64_t tag, uint64_t count, struct wire_op op)
{
    fixture_request_as(&fixture, tag << WIRE_OWED_TAG_SHIFT | count,
                       fixture.stamp + base_hlc_from_ms(1000), &op, 1);
    fixture_apply(&fixture);
    fixture_write(&fixture);
}

static void reported(void)
{
    uint8_t request[256];
    fixture_request_encoded(&fixture,
                            base_bytes_of(request, shard_reported_write(request, sizeof(request))));
    fixture_apply(&fixture);
    fixture_write(&fixture);
}

/* The counts of the listed commits, as a replica finds them in its store. A bar follows the sealed ones. */
static const char *listed(void)
{
    static char text[64];
    fixture_reopen(&fixture);
    const struct base_bytes all = shard_owed_all(fixture.machine);
    char *end = text;
    for (size_t at = 0; at < all.size; at += WIRE_OWED_COMMIT_SIZE) {
        *end++ = (char)('0' + wire_owed_count(base_get_le64(all.data + at + 16)));
        if (at + WIRE_OWED_COMMIT_SIZE == shard_owed_sealed(fixture.machine).size)
            *end++ = '|';
    }
    *end = '\0';
    return text;
}

Test(shard_owed, only_the_lowest_number_of_a_sender_and_tag_is_listed)
{
    commit(EVENTS, 5, op_put("k", "v"));
    commit(EVENTS, 6, op_put("k", "v"));
    commit(PUBLISH, 7, op_put("k", "v"));
    commit(EVENTS, 4, op_put("k", "v"));
    cr_assert_str_eq(listed(), "47");
}

Test(shard_owed, commits_without_a_tag_or_an_effect_are_not_listed)
{
    commit(0 /* tag */, 1, op_put("k", "v"));
    const struct wire_op ops[] = {op_check("k", WIRE_IF_ABSENT), op_put("k", "w")};
    fixture_request_as(&fixture, (uint64_t)EVENTS << WIRE_OWED_TAG_SHIFT | 2,
                       fixture.stamp + base_hlc_from_ms(1000), ops, 2);
    fixture_apply(&fixture);
    fixture_write(&fixture);
    cr_assert_str_eq(listed(), "");
}

/* The leader may have reported the sealed commit before the later one took effect. */
Test(shard_owed, a_later_commit_does_not_hide_behind_a_sealed_one)
{
    commit(EVENTS, 1, op_put("k", "v"));
    reported();
    commit(EVENTS, 2, op_put("k", "v"));
    cr_assert_str_eq(listed(), "1|2");
    reported();
    cr_assert_str_eq(listed(), "2|");
    reported();
    cr_assert_str_eq(listed(), "");
}
