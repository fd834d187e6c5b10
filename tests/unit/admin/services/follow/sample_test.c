#include "admin/services/follow/sample.h"

#include <criterion/criterion.h>

#include "admin/cli/interrupt.h"
#include "tests/unit/admin/data/source/mock.h"

/* A database that torc lacks still counts, so that the two sides differ. */
Test(sample, reads_the_keyspace)
{
    const struct admin_keyspace keyspace = admin_keyspace_read(
        base_bytes_text(
            "db0:keys=3,expires=1,subexpiry=0\r\ndb0_distrib_hashes_items:2=1\r\n"
            "db255:keys=4,keys_with_volatile_items=1\r\ndb256:keys=5\r\ndb7:keys=2\r\n"),
        &(struct admin_exclusions){sizeof("d7"), "d7"});
    cr_assert(keyspace.keys[0] == 3 && keyspace.keys[255] == 4 && keyspace.key_count == 12);
    cr_assert(keyspace.excluded_count == 2 && keyspace.has_timed_fields);
}

/* `--finish` continues after a missing right, and after no other error. */
Test(sample, tells_a_missing_right_from_other_errors)
{
    static struct admin_follow_site site;
    const struct admin_keyspace keyspace = {.keys = {1}, .key_count = 1};
    struct mock *mock = mock_start();
    struct admin_source_link *link = mock_link(mock);
    const struct admin_sample_size size = {.stops = admin_is_interrupted};
    uint64_t count;
    mock_on(mock, "SCAN", MOCK_WHOLE, "-NOPERM no permissions to run the 'scan' command\r\n");
    cr_assert_eq(admin_sample_compare(&site, link, &keyspace, size, &count), TORC_DENIED);
    mock_on(mock, "SCAN", MOCK_WHOLE, "-BUSY Redis is busy running a script\r\n");
    cr_assert_eq(admin_sample_compare(&site, link, &keyspace, size, &count), TORC_IO);
    admin_source_link_close(link);
}
