#include "lib/net/tcp.h"

#include <criterion/criterion.h>
#include <string.h>
#include <unistd.h>

/* The system chooses a port, and a second listener is told that it is in use. */
Test(tcp, an_address_has_one_listener)
{
    struct net_tcp_listener first, second;
    char text[NET_TCP_TEXT_SIZE];
    cr_assert_eq(net_tcp_listen("127.0.0.1:*", 1, text, &first), TORC_OK);
    cr_assert_eq(net_tcp_listen(first.address, 1, text, &second), TORC_LOCKED);
    cr_assert_not_null(strstr(text, first.address), "%s", text);
    close(first.fd);
    cr_assert_eq(net_tcp_listen(first.address, 1, text, &second), TORC_OK);
    cr_assert_str_eq(second.address, first.address);
    close(second.fd);
}

Test(tcp, an_address_is_shared_only_if_all_agree)
{
    struct net_tcp_listener first, second;
    char text[NET_TCP_TEXT_SIZE];
    cr_assert_eq(net_tcp_listen_shared("127.0.0.1:*", 1, text, &first), TORC_OK);
    cr_assert_eq(net_tcp_listen(first.address, 1, text, &second), TORC_LOCKED);
    cr_assert_eq(net_tcp_listen_shared(first.address, 1, text, &second), TORC_OK);
    close(first.fd);
    close(second.fd);
}

Test(tcp, other_texts_are_no_addresses)
{
    static const char *const texts[] = {
        "",      "127.0.0.1", ":1", "127.0.0.1:", "localhost:1", "127.0.0.1:65536", "127.0.0.1:1x",
        "[::1:1"};
    struct net_tcp_listener listener;
    char text[NET_TCP_TEXT_SIZE];
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
        cr_assert_eq(net_tcp_listen(texts[i], 1, text, &listener), TORC_INVALID, "%s", texts[i]);
}
