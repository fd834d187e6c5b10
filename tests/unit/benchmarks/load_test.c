#include <criterion/criterion.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include "benchmarks/load/load.h"

static int listener;

static uint16_t listen_on_loopback(void)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof(address);
    listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    cr_assert_eq(bind(listener, (struct sockaddr *)&address, size), 0);
    cr_assert_eq(listen(listener, 1), 0);
    cr_assert_eq(getsockname(listener, (struct sockaddr *)&address, &size), 0);
    return ntohs(address.sin_port);
}

/* The replies are in the socket before the load begins, so the test does not depend on timing. */
static void open_with_three_replies(struct load *load)
{
    static const char replies[] = "+OK\r\n-UNKNOWN outcome unknown\r\n-TRYAGAIN busy\r\n";
    char first;
    load_resp.open(load);
    int server = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
    cr_assert_eq(write(server, replies, sizeof(replies) - 1), sizeof(replies) - 1);
    cr_assert_eq(recv(load->connections[0].fd, &first, 1, MSG_PEEK), 1);
}

/* The replies of an unfinished round count, and so do the times of the rounds that were never sent. */
Test(load, an_overload_ends_on_time_although_the_server_stops_answering)
{
    static struct load load;
    static struct load_backend backend;
    backend = load_resp;
    backend.open = open_with_three_replies;
    load.options = (struct load_options){.backend = &backend,
                                         .ports = {listen_on_loopback()},
                                         .port_count = 1,
                                         .clients = 1,
                                         .connections = 1,
                                         .pipeline = 4,
                                         .rate = 10,
                                         .seconds = 1,
                                         .value_size = 100,
                                         .key_count = 10,
                                         .overload = true};
    load_run(&load);
    cr_assert_eq(load.done, 1);
    cr_assert_eq(load.errors, 2);
    cr_assert_eq(load.unknown, 1);
    cr_assert_eq(load.summary.count, 10);
    cr_assert_geq(load.summary.max_ns, 1000000000);
}
