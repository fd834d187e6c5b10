#include "tests/cluster/change/grow/walk.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/cluster/lib/cluster.h"
#include "tests/cluster/lib/redis.h"

enum { VALUE_SIZE = 100, BATCH = 500 };

struct walk {
    struct redis_peer peer;
    uint16_t port;
    unsigned key_count;
    uint8_t *counts; /* For each key, how often SCAN returned it. */
};

static void keys_write(struct walk *walk)
{
    static char value[VALUE_SIZE + 1], commands[BATCH * (VALUE_SIZE + 32)];
    memset(value, 'v', VALUE_SIZE);
    for (unsigned first = 0; first < walk->key_count; first += BATCH) {
        size_t size = 0;
        for (unsigned i = first; i < first + BATCH; i++)
            size += (size_t)snprintf(commands + size, sizeof(commands) - size, "SET fixed%u %s\r\n",
                                     i, value);
        redis_send(&walk->peer, base_bytes_of(commands, size));
        for (unsigned i = 0; i < BATCH; i++) {
            struct base_bytes reply = redis_reply(&walk->peer);
            CLUSTER_CHECK(reply.size == 5 && memcmp(reply.data, "+OK\r\n", 5) == 0);
        }
    }
}

struct walk *walk_new(uint16_t port, unsigned key_count)
{
    struct walk *walk = calloc(1, sizeof(*walk));
    CLUSTER_CHECK(walk != NULL && key_count % BATCH == 0);
    walk->peer.fd = -1;
    walk->port = port;
    walk->key_count = key_count;
    walk->counts = calloc(key_count, 1);
    CLUSTER_CHECK(walk->counts != NULL);
    redis_dial(&walk->peer, port);
    keys_write(walk);
    return walk;
}

void walk_free(struct walk *walk)
{
    free(walk->counts);
    free(walk);
}

/* Reads the bulk string of RESP at *at, and moves *at behind it. */
static struct base_bytes bulk_next(const char **at)
{
    char *text;
    CLUSTER_CHECK(**at == '$');
    size_t size = strtoul(*at + 1, &text, 10);
    text += 2;
    *at = text + size + 2;
    return base_bytes_of(text, size);
}

/* Counts the keys of one reply to SCAN, and returns its cursor. */
static unsigned long reply_count(struct walk *walk, struct base_bytes reply)
{
    const char *at = (const char *)reply.data;
    char *end;
    if (reply.data == NULL || strncmp(at, "*2\r\n", 4) != 0)
        cluster_fail("SCAN: %.*s", (int)reply.size, at);
    at += 4;
    unsigned long cursor = strtoul((const char *)bulk_next(&at).data, NULL, 10);
    CLUSTER_CHECK(*at == '*');
    unsigned long keys = strtoul(at + 1, &end, 10);
    at = end + 2;
    while (keys-- > 0) {
        struct base_bytes key = bulk_next(&at);
        if (key.size < 6 || memcmp(key.data, "fixed", 5) != 0)
            continue;
        unsigned long number = strtoul((const char *)key.data + 5, NULL, 10);
        CLUSTER_CHECK(number < walk->key_count);
        walk->counts[number]++;
    }
    return cursor;
}

void walk_once(struct walk *walk)
{
    unsigned long cursor = 0;
    memset(walk->counts, 0, walk->key_count);
    redis_dial(&walk->peer, walk->port);
    do {
        char command[64];
        snprintf(command, sizeof(command), "SCAN %lu COUNT 1000\r\n", cursor);
        redis_send(&walk->peer, base_bytes_text(command));
        cursor = reply_count(walk, redis_reply(&walk->peer));
    } while (cursor != 0);
    for (unsigned i = 0; i < walk->key_count; i++) {
        if (walk->counts[i] != 1)
            cluster_fail("a SCAN met the key fixed%u %u times", i, walk->counts[i]);
    }
}
