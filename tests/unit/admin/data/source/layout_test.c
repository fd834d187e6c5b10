#include "admin/data/source/layout.h"

#include <string.h>

#include <criterion/criterion.h>

#include "tests/unit/admin/data/source/mock.h"

#define RANGE(first, last, port) "*3\r\n:" #first "\r\n:" #last "\r\n*2\r\n$0\r\n\r\n:" #port "\r\n"

static struct mock *mock;
static struct admin_source_layout layout, before;
static struct admin_error error;

static void start(void)
{
    mock = mock_start();
    mock_on_text(mock, "INFO", "cluster_enabled:1\n");
    mock_on_text(mock, "CLUSTER NODES", "myself 0-9\n");
}

TestSuite(layout, .init = start);

static enum torc_status get(const char *slots)
{
    const struct admin_source_peer server = admin_source_peer_of(mock_source(mock));
    before = layout;
    mock_on(mock, "CLUSTER SLOTS", MOCK_WHOLE, slots);
    return admin_source_layout_get(mock_source(mock), &server, &error, &layout);
}

Test(layout, the_checksum_changes_with_a_migration_and_not_with_a_failover)
{
    cr_assert_eq(get("*3\r\n" RANGE(20, 29, 3) RANGE(0, 9, 1) RANGE(10, 19, 2)), TORC_OK);
    for (size_t i = 0; i < 3; i++)
        cr_assert(layout.primaries[i].port == i + 1 && layout.owners[10 * i + 9] == i);
    cr_assert_eq(layout.owners[30], ADMIN_SOURCE_NO_OWNER);
    cr_assert_eq(get("*3\r\n" RANGE(0, 9, 7) RANGE(10, 19, 2) RANGE(20, 29, 3)), TORC_OK);
    cr_assert(layout.checksum == before.checksum && !admin_source_layout_equal(&layout, &before));
    mock_on_text(mock, "CLUSTER NODES", "myself 0-8 [8->-other]\n");
    cr_assert_eq(get("*3\r\n" RANGE(0, 8, 7) RANGE(9, 19, 2) RANGE(20, 29, 3)), TORC_OK);
    cr_assert(layout.checksum != before.checksum && layout.is_migrating && !before.is_migrating);
}

Test(layout, bad_ranges_are_refused)
{
    cr_assert_eq(get("*1\r\n" RANGE(0, 16384, 1)), TORC_MALFORMED);
    cr_assert_eq(get("*1\r\n" RANGE(-1, 5, 1)), TORC_MALFORMED);
    cr_assert_eq(get("*2\r\n" RANGE(0, 5, 1) RANGE(5, 6, 2)), TORC_MALFORMED);
}

Test(layout, only_several_primaries_need_the_right_to_list_slots)
{
    mock_on_text(mock, "CLUSTER INFO", "cluster_size:1\n");
    cr_assert(get("-NOPERM no\r\n") == TORC_OK && layout.count == 1);
    mock_on_text(mock, "CLUSTER INFO", "cluster_size:2\n");
    cr_assert(get("-NOPERM no\r\n") == TORC_DENIED && strstr(error.text, "+cluster|slots") != NULL);
}
