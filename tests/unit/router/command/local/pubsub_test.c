#include "router/command/local/pubsub.h"

#include <criterion/criterion.h>

#include "lib/base/version.h"
#include "tests/lib/simple_map.h"
#include "tests/unit/router/talk.h"

#define MESSAGE "3\r\n$7\r\nmessage\r\n$1\r\na\r\n$1\r\nx\r\n"

enum { SUBSCRIBER, PUBLISHER, TIMEOUT_US = 1000000 };

static struct talk talk;

/* At this level a router delivers its own messages. */
static void map_give(void)
{
    struct cluster_map map;
    uint8_t bytes[4096];
    Torc__Wire__MapReply reply = TORC__WIRE__MAP_REPLY__INIT;
    simple_map_init(&map, 1 /* node */, 1 /* shard */, 4 /* vnode bits */);
    map.feature_level = TORC_LEVEL_SERVED;
    reply.map = simple_map_message(&map);
    router_receive(talk.router,
                   &(struct wire_envelope){
                       .type = WIRE_TYPE_MAP,
                       .cluster = {{7}},
                       .storage = {{1}},
                       .node = 1,
                       .body = base_bytes_of(bytes, protobuf_c_message_pack(&reply.base, bytes))});
    torc__wire__map__free_unpacked(reply.map, NULL);
    cluster_map_fini(&map);
}

/* No node answers, so the first subscription waits for the whole timeout. */
static void begin(void)
{
    talk_begin(&talk);
    map_give();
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

/* The subscribers of other routers would miss the message, and nobody would know if this router died. */
Test(pubsub, a_router_without_a_map_publishes_nothing)
{
    talk_begin(&talk);
    talk_expect(&talk, 0, "PUBLISH a x", "");
    talk_wait(&talk, TIMEOUT_US);
    talk_wait(&talk, 0);
    cr_assert(strstr(talk.clients[0].reply, "-TIMEOUT"), "%s", talk.clients[0].reply);
    talk_send(&talk, 0, "EVAL \"return redis.call('publish', 'a', 'x')\" 0\r\n");
    for (int i = 0; i < 4 && (i == 0 || talk.clients[0].reply[0] == '\0'); i++)
        talk_wait(&talk, 0);
    cr_assert(strstr(talk.clients[0].reply, "-TIMEOUT"), "%s", talk.clients[0].reply);
    talk_end(&talk);
}
