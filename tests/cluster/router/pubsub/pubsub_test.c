/*
 * Publishes on one router, with a subscriber there and one on another router. Both get every
 * message once, and in order, while the nodes restart, and while a node other than the sequencer
 * is dead. The crash of the sequencer closes both.
 */
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#include "tests/cluster/lib/beside.h"
#include "tests/cluster/lib/redis.h"

enum { MESSAGES = 1000, WAIT_MS = 30000 };

static struct redis_peer publisher = {.fd = -1}, near = {.fd = -1}, far = {.fd = -1};

static void expect(struct redis_peer *peer, const char *text)
{
    struct base_bytes reply = redis_reply(peer);
    if (!base_bytes_equal(reply, base_bytes_text(text)))
        cluster_fail("port %u: expected %s, got %.*s", peer->port, text, (int)reply.size,
                     (const char *)reply.data);
}

static void expect_closed(const struct redis_peer *peer)
{
    char byte;
    CLUSTER_CHECK(poll(&(struct pollfd){.fd = peer->fd, .events = POLLIN}, 1, WAIT_MS) == 1);
    CLUSTER_CHECK(read(peer->fd, &byte, 1) <= 0);
}

static void subscribe(struct redis_peer *peer, uint16_t port)
{
    redis_dial(peer, port);
    redis_send(peer, base_bytes_text("SUBSCRIBE news\r\n"));
    expect(peer, "*3\r\n$9\r\nsubscribe\r\n$4\r\nnews\r\n:1\r\n");
}

static void exchange(const char *when)
{
    static unsigned first;
    char text[128];
    uint64_t began_ms = cluster_now_ms();
    for (unsigned i = first; i < first + MESSAGES; i++) {
        snprintf(text, sizeof(text), "PUBLISH news %06u\r\n", i);
        redis_send(&publisher, base_bytes_text(text));
    }
    for (unsigned i = first; i < first + MESSAGES; i++) {
        snprintf(text, sizeof(text), "*3\r\n$7\r\nmessage\r\n$4\r\nnews\r\n$6\r\n%06u\r\n", i);
        expect(&publisher, ":2\r\n");
        expect(&near, text);
        expect(&far, text);
    }
    first += MESSAGES;
    printf("%s: %llu ms\n", when, (unsigned long long)(cluster_now_ms() - began_ms));
}

int main(void)
{
    static const char *const nodes[] = {"s1", "s2", "s3"};
    struct cluster cluster;
    uint16_t port;
    cluster_start(&cluster, &(struct cluster_options){0});
    pid_t router = beside_router(&cluster, &port);
    redis_dial(&publisher, cluster.port);
    subscribe(&near, cluster.port);
    subscribe(&far, port);
    exchange("all nodes run");
    for (size_t i = 0; i < 3; i++) {
        cluster_restart(&cluster, nodes[i]);
        exchange("a node has just restarted");
        cluster_wait_converged(&cluster, WAIT_MS);
    }
    const char *other = nodes[cluster_wait_leader(&cluster, 0) % 3];
    cluster_signal(&cluster, other, SIGKILL);
    exchange("another node is dead");
    cluster_restart(&cluster, other);
    cluster_wait_converged(&cluster, WAIT_MS);
    cluster_signal(&cluster, nodes[cluster_wait_leader(&cluster, 0) - 1], SIGKILL);
    expect_closed(&near);
    expect_closed(&far);
    subscribe(&near, cluster.port);
    subscribe(&far, port);
    exchange("the sequencer has crashed");
    beside_stop(router);
    cluster_stop(&cluster);
    return 0;
}
