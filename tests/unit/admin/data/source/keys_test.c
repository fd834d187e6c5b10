#include "admin/data/source/keys.h"

#include <string.h>

#include <criterion/criterion.h>

#include "tests/unit/admin/data/source/mock.h"

static char names[8];

static enum torc_status take(void *link, struct base_bytes name)
{
    struct admin_source_reply reply;
    enum torc_status status = admin_source_ask(link, &reply, "PING");
    names[strlen(names)] = (char)name.data[0];
    return status;
}

Test(keys, the_taker_may_use_the_link)
{
    struct mock *mock = mock_start();
    struct admin_source_link *link = mock_link(mock);
    mock_on(mock, "PING", MOCK_WHOLE, "+a reply that is longer than a page of keys\r\n");
    mock_on(mock, "SCAN 0", MOCK_WHOLE, "*2\r\n+7\r\n*2\r\n+a\r\n+b\r\n");
    mock_on(mock, "SCAN 7", MOCK_WHOLE, "*2\r\n+0\r\n*1\r\n+c\r\n");
    cr_assert_eq(admin_source_keys_walk(link, take, link), TORC_OK);
    cr_assert_str_eq(names, "abc");
    mock_on(mock, "SCAN 0", MOCK_WHOLE, "+OK\r\n");
    cr_assert_eq(admin_source_keys_walk(link, take, link), TORC_MALFORMED);
    admin_source_link_close(link);
}
