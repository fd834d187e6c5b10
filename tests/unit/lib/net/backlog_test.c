#include "lib/net/backlog.h"

#include <criterion/criterion.h>
#include <stdlib.h>

/* A message counts until it is closed, and may outlive the backlog's owner. The sanitizers notice if
 * the backlog is freed too early, or never. */
Test(net_backlog, messages_count_until_they_are_closed)
{
    zmq_msg_t first, second;
    struct net_backlog *total = net_backlog_new(NULL), *backlog = net_backlog_new(total);
    net_backlog_add(backlog, malloc(100), 100, &first);
    net_backlog_add(backlog, malloc(1), 1, &second);
    cr_assert_eq(net_backlog_size(backlog), 101);
    zmq_msg_close(&first);
    cr_assert_eq(net_backlog_size(backlog), 1);
    net_backlog_release(backlog);
    cr_assert_eq(net_backlog_size(total), 1);
    net_backlog_release(total);
    zmq_msg_close(&second);
}
