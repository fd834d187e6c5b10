/* Replays the commands with which clients check a Sentinel and its master (docs/understand/clients.md#sentinel-clients). */
#include <criterion/criterion.h>
#include <string.h>

#include "router/command/cluster/port.h"
#include "tests/unit/router/talk.h"

enum { MASTER, SENTINEL, OTHER };

static struct talk talk;

static void set_up(void)
{
    talk_begin(&talk);
    talk.router->config.cluster_address = "127.0.0.1:2";
    talk.router->config.master_address = "127.0.0.1:1";
    router_cluster_port_init(talk.router);
    talk_wait(&talk, (uint64_t)talk.router->config.courier.request_timeout_ms *
                         1000); /* No roster comes. */
    for (size_t i = SENTINEL; i <= OTHER; i++)
        router_connection_use_cluster_port(talk.router, talk.clients[talk_open(&talk)].connection);
}

static void tear_down(void)
{
    talk_end(&talk);
}

TestSuite(router_sentinel, .init = set_up, .fini = tear_down);

static void expect_part(size_t client, const char *lines, const char *part)
{
    const char *reply = talk_ask(&talk, client, lines);
    cr_assert_not_null(strstr(reply, part), "%s: %s", lines, reply);
}

static void expect_master_address(void)
{
    talk_expect(&talk, SENTINEL, "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster",
                "*2\r\n$9\r\n127.0.0.1\r\n$1\r\n1\r\n");
}

/* StackExchange.Redis sends this pipeline to every server. */
#define HANDSHAKE "SENTINEL MASTERS\r\nINFO replication\r\nINFO server"

Test(router_sentinel, stackexchange_redis_finds_a_sentinel_and_a_master)
{
    expect_part(SENTINEL, HANDSHAKE, "redis_mode:sentinel\r\n");
    expect_master_address();
    talk_expect(&talk, SENTINEL, "SENTINEL REPLICAS mymaster", "*0\r\n");
    expect_part(MASTER, HANDSHAKE, "redis_mode:standalone\r\n");
    expect_part(MASTER, "ROLE", "*3\r\n$6\r\nmaster\r\n");
}

Test(router_sentinel, cluster_clients_still_find_a_cluster)
{
    expect_master_address();
    expect_part(SENTINEL, "HELLO", "mode\r\n$8\r\nsentinel\r\n");
    talk_expect(&talk, SENTINEL, "ROLE", "*2\r\n$8\r\nsentinel\r\n*1\r\n$8\r\nmymaster\r\n");
    expect_part(OTHER, "INFO server", "redis_mode:cluster\r\n");
    (void)talk_ask(&talk, OTHER, HANDSHAKE "\r\nCLUSTER MYID");
    expect_part(OTHER, "INFO server", "redis_mode:cluster\r\n");
    expect_part(OTHER, "ROLE", "*3\r\n$6\r\nmaster\r\n");
}

Test(router_sentinel, lettuce_finds_the_master)
{
    expect_part(SENTINEL, "HELLO 3", "proto\r\n:3\r\n");
    expect_master_address();
    expect_part(SENTINEL, "SENTINEL MASTER mymaster",
                "ip\r\n$9\r\n127.0.0.1\r\n$4\r\nport\r\n$1\r\n1\r\n");
    talk_expect(&talk, SENTINEL, "SENTINEL REPLICAS mymaster", "*0\r\n");
}

Test(router_sentinel, redisson_finds_the_master)
{
    talk_expect(&talk, SENTINEL, "PING", "+PONG\r\n");
    expect_master_address();
    talk_expect(&talk, SENTINEL, "SENTINEL SLAVES mymaster", "*0\r\n");
    talk_expect(&talk, SENTINEL, "SENTINEL SENTINELS mymaster", "*0\r\n");
}
