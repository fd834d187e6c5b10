#include "admin/services/follow/primaries.h"

#include <string.h>

#include <criterion/criterion.h>

#include "tests/unit/admin/data/source/mock.h"

#define RANGE(first, last, port) "*3\r\n:" #first "\r\n:" #last "\r\n*2\r\n$0\r\n\r\n:" #port "\r\n"

/* The given node has left the Redis Cluster since the import began. */
Test(primaries, the_servers_of_the_position_stand_in_for_the_given_address)
{
    static struct admin_follow_position position = {.count = 2};
    static struct admin_source_layout layout;
    struct admin_error error;
    struct mock *mocks[] = {mock_start(), mock_start()};
    for (size_t i = 0; i < 2; i++) {
        position.streams[i].server = admin_source_peer_of(mock_source(mocks[i]));
        mock_on_text(mocks[i], "INFO", "cluster_enabled:1\n");
        mock_on_text(mocks[i], "CLUSTER NODES", "myself\n");
    }
    mock_on(mocks[0], "CLUSTER SLOTS", MOCK_WHOLE, "*0\r\n");
    mock_on(mocks[1], "CLUSTER SLOTS", MOCK_WHOLE, "*2\r\n" RANGE(0, 9, 1) RANGE(10, 19, 2));
    cr_assert_eq(admin_primaries_find(mock_source(mocks[0]), &position, &error, &layout), TORC_OK);
    cr_assert(layout.count == 2 && admin_primaries_keep_slots(&layout, layout.checksum, &error));
    cr_assert_not(admin_primaries_keep_slots(&layout, 0 /* of one primary */, &error));
    cr_assert_not_null(strstr(error.text, "have migrated"));
}
