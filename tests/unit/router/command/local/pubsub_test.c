#include "router/command/local/pubsub.h"

#include <criterion/criterion.h>

#include "tests/unit/router/talk.h"

#define MESSAGE "3\r\n$7\r\nmessage\r\n$1\r\na\r\n$1\r\nx\r\n"

enum { SUBSCRIBER, PUBLISHER, TIMEOUT_US = 1000000 };

static struct talk talk;

/* There are no nodes, so the first subscription waits for the whole timeout. */
static void begin(void)
{
    talk_begin(&talk);
    talk_open(&talk);
    talk_expect(&talk, SUBSCRIBER, "SUBSCRIBE a", "");
    talk_wait(&talk, TIMEOUT_US);
    talk_wait(&talk, 0);
    cr_assert_str_eq(talk.clients[SUBSCRIBER].reply, "*3\r\n$9\r\nsubscribe\r\n$1\r\na\r\n:1\r\n");
}

/* A client gets a message once for the channel, and once for each pattern. */
Test(pubsub, each_subscription_gets_the_message)
{
    begin();
    talk_ask(&talk, SUBSCRIBER, "PSUBSCRIBE ? b* ?");
    talk_expect(&talk, PUBLISHER, "PUBLISH a x", ":2\r\n");
    cr_assert_str_eq(talk.clients[SUBSCRIBER].reply,
                     "*" MESSAGE "*4\r\n$8\r\npmessage\r\n$1\r\n?\r\n$1\r\na\r\n$1\r\nx\r\n");
    cr_assert_eq(router_pubsub_receivers(talk.router, talk.router->connections,
                                         &(struct wire_published){.channel = base_bytes_text("a")}),
                 2);
    talk_expect(&talk, PUBLISHER, "PUBSUB NUMPAT", ":2\r\n");
    talk_expect(&talk, PUBLISHER, "PUBSUB NUMSUB a", "*2\r\n$1\r\na\r\n:1\r\n");
    talk_expect(&talk, PUBLISHER, "PUBSUB CHANNELS", "*1\r\n$1\r\na\r\n");
    cr_assert(strstr(talk_ask(&talk, PUBLISHER, "CLIENT LIST"), "flags=P db=0 sub=1 psub=2 "));
    talk_expect(&talk, PUBLISHER, "CLIENT KILL TYPE normal", ":0\r\n");
    talk_expect(&talk, PUBLISHER, "CLIENT KILL TYPE pubsub", ":1\r\n");
    talk_expect(&talk, PUBLISHER, "PUBLISH a x", ":0\r\n");
    talk_end(&talk);
}

/* A subscriber in RESP3 may send any command. */
Test(pubsub, only_resp2_is_restricted)
{
    begin();
    cr_assert(strstr(talk_ask(&talk, SUBSCRIBER, "GET a"), "-ERR Can't execute 'get'"));
    talk_expect(&talk, SUBSCRIBER, "PING", "*2\r\n$4\r\npong\r\n$0\r\n\r\n");
    talk_expect(&talk, SUBSCRIBER, "RESET", "+RESET\r\n");
    talk_expect(&talk, SUBSCRIBER, "UNSUBSCRIBE", "*3\r\n$11\r\nunsubscribe\r\n$-1\r\n:0\r\n");
    talk_ask(&talk, SUBSCRIBER, "HELLO 3\r\nSUBSCRIBE a");
    talk_expect(&talk, SUBSCRIBER, "PUBLISH a x\r\nPING", ">" MESSAGE ":1\r\n+PONG\r\n");
    talk_end(&talk);
}

/* Otherwise a subscriber could hear of a write, and then read the old value. */
Test(pubsub, publish_fails_with_earlier_writes)
{
    begin();
    talk_expect(&talk, PUBLISHER, "SET k v\r\nPUBLISH a x", "");
    cr_assert_str_empty(talk.clients[SUBSCRIBER].reply);
    talk_wait(&talk, TIMEOUT_US);
    cr_assert_str_empty(talk.clients[SUBSCRIBER].reply);
    cr_assert(strstr(talk.clients[PUBLISHER].reply, "\r\n-TIMEOUT"), "%s",
              talk.clients[PUBLISHER].reply);
    talk_end(&talk);
}

/* A subscriber that takes nothing is closed. A publisher waits while no relay takes its messages. */
Test(pubsub, memory_is_bounded)
{
    static char line[10000] = "PUBLISH a ";
    size_t count = 0;
    begin();
    memset(line + 10, 'x', sizeof(line) - 11);
    talk_send(&talk, PUBLISHER, line);
    talk_send(&talk, PUBLISHER, "\r\n");
    talk_ask(&talk, PUBLISHER, line);
    cr_assert_not(talk.clients[SUBSCRIBER].open);
    while (talk_ask(&talk, PUBLISHER, line)[0] != '\0')
        cr_assert_lt(++count, 110);
    talk_wait(&talk, TIMEOUT_US);
    talk_wait(&talk, 0);
    cr_assert_str_eq(talk.clients[PUBLISHER].reply, ":0\r\n");
    talk_end(&talk);
}

/* A shard channel and a channel of the same name have nothing in common, and no pattern matches the first. */
Test(pubsub, shard_channels_are_apart)
{
    begin();
    talk_ask(&talk, SUBSCRIBER, "PSUBSCRIBE *");
    talk_expect(&talk, SUBSCRIBER, "SSUBSCRIBE a", "*3\r\n$10\r\nssubscribe\r\n$1\r\na\r\n:1\r\n");
    talk_expect(&talk, PUBLISHER, "SPUBLISH a x", ":1\r\n");
    cr_assert_str_eq(talk.clients[SUBSCRIBER].reply,
                     "*3\r\n$8\r\nsmessage\r\n$1\r\na\r\n$1\r\nx\r\n");
    talk_expect(&talk, PUBLISHER, "PUBLISH a x", ":2\r\n");
    cr_assert_null(strstr(talk.clients[SUBSCRIBER].reply, "smessage"));
    talk_ask(&talk, SUBSCRIBER, "UNSUBSCRIBE\r\nPUNSUBSCRIBE");
    cr_assert(strstr(talk_ask(&talk, SUBSCRIBER, "ECHO a"), "-ERR Can't execute"));
    talk_expect(&talk, PUBLISHER, "PUBSUB CHANNELS", "*0\r\n");
    talk_expect(&talk, PUBLISHER, "PUBSUB SHARDCHANNELS", "*1\r\n$1\r\na\r\n");
    talk_expect(&talk, PUBLISHER, "PUBSUB SHARDNUMSUB a", "*2\r\n$1\r\na\r\n:1\r\n");
    talk_expect(&talk, SUBSCRIBER, "SUNSUBSCRIBE",
                "*3\r\n$12\r\nsunsubscribe\r\n$1\r\na\r\n:0\r\n");
    talk_expect(&talk, PUBLISHER, "SPUBLISH a x", ":0\r\n");
    talk_end(&talk);
}
