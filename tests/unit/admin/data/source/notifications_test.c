#include "admin/data/source/notifications.h"

#include <criterion/criterion.h>

#include "admin/cli/report.h"
#include "tests/unit/admin/data/source/mock.h"

#define MESSAGE(channel, text) "*4\r\n+pmessage\r\n+pattern\r\n+" channel "\r\n+" text "\r\n"

static char heard[128];

static void take(void *context, struct admin_set_key key, struct base_bytes event)
{
    (void)context;
    admin_append(heard, sizeof(heard), "%u %.*s %.*s,", key.database, (int)key.name.size,
                 key.name.data, (int)event.size, event.data);
}

Test(notifications, both_forms_come_before_the_pong_and_a_break_shows)
{
    struct mock *mock = mock_start();
    struct admin_source_link *link = mock_link(mock);
    mock_on(mock, "PING", MOCK_TRICKLES,
            MESSAGE("__keyspace@12__:a__:b", "set") MESSAGE("__keyevent@0__:del", "c")
                MESSAGE("__keys@x__:other", "d") "*2\r\n+pong\r\n+\r\n");
    cr_assert_eq(admin_notifications_catch_up(link, take, NULL), TORC_OK);
    cr_assert_str_eq(heard, "12 a__:b set,0 c del,");
    cr_assert_eq(admin_notifications_drain(link, take, NULL), TORC_OK);
    mock_on(mock, "PING", MOCK_HANGS_UP, MESSAGE("__keyevent@0__:del", "e"));
    cr_assert_eq(admin_notifications_catch_up(link, take, NULL), TORC_IO);
    admin_source_link_close(link);
}
