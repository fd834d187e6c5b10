#include "admin/data/source/sentinel.h"

#include <criterion/criterion.h>

#include "tests/unit/admin/data/source/mock.h"

static enum torc_status hear(const char *hello, struct admin_source_peer *ret_primary)
{
    char replies[256];
    struct mock *mock = mock_start();
    snprintf(replies, sizeof(replies), "*0\r\n*3\r\n+message\r\n+channel\r\n%s\r\n", hello);
    mock_on(mock, "SUBSCRIBE", MOCK_WHOLE, replies);
    struct admin_source_link *link = mock_link(mock);
    enum torc_status status = admin_source_sentinel_hear(link, ret_primary);
    admin_source_link_close(link);
    return status;
}

/* Any client can publish on the Sentinels' channel. */
Test(sentinel, only_a_whole_message_names_a_primary)
{
    struct admin_source_peer primary;
    cr_assert_eq(hear("+a,1,id,0,shop,b,2,0", &primary), TORC_OK);
    cr_assert(admin_source_peer_equal(&primary, &(struct admin_source_peer){"b", 2}));
    cr_assert_eq(hear("+a,1,id,0,shop,b,65536,0", &primary), TORC_MALFORMED);
    cr_assert_eq(hear("+a,1", &primary), TORC_MALFORMED);
    cr_assert_eq(hear(":1", &primary), TORC_MALFORMED);
}
