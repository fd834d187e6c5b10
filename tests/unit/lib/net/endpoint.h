/*
 * tests/unit/lib/net/endpoint -- a net that records its callbacks, for the tests of net. All endpoints
 * of a test share one loop.
 */
#ifndef TORC_TESTS_UNIT_LIB_NET_ENDPOINT_H
#define TORC_TESTS_UNIT_LIB_NET_ENDPOINT_H

#include <criterion/criterion.h>
#include <uv.h>

#include "lib/net/net.h"

enum { ENDPOINT_QUEUE_MAX = 1000, ENDPOINT_MESSAGE_SIZE_MAX = 4096, ENDPOINT_WAIT_MS = 20000 };

/* A net, and what its callbacks have received. */
struct endpoint {
    struct net *net;
    uint64_t requests, answers, turns, since_turn, turn_most;
    size_t queue_size_max, answers_size_max;
    size_t turn_size_max;
    bool keeps_early_messages;
    uint64_t route; /* Route of the last request. */
    struct net_peer *answer_from;
    uint8_t last[ENDPOINT_MESSAGE_SIZE_MAX];
    size_t last_size;
    const struct net_keys *keys;
    const struct net_key *admitted; /* The one access key that gets in. May be NULL. */
    struct net_sender sender;       /* The sender of the last request. */
    char sender_address[NET_TEXT_SIZE];
    uint64_t key_events;
    char key_text[NET_KEY_ERROR_SIZE]; /* The text of the last event. */
    bool echo, disconnect, closed;
};

/* The loop of all endpoints. */
extern uv_loop_t endpoint_loop;
void endpoint_setup(void);
/* All endpoints must be closed. */
void endpoint_teardown(void);

enum torc_status endpoint_try_open(struct endpoint *endpoint, const char *listen,
                                   char text[NET_TEXT_SIZE]);
void endpoint_open(struct endpoint *endpoint, const char *listen);
/* Opens a server, and a client that has got an answer from it. */
struct net_peer *endpoint_open_pair(struct endpoint *server, struct endpoint *client);
void endpoint_close(struct endpoint *endpoint);

/* Runs the loop until the condition holds, and checks it after each round. */
#define ENDPOINT_RUN_UNTIL(condition)                                                              \
    do {                                                                                           \
        uint64_t deadline_ = uv_hrtime() / 1000000 + ENDPOINT_WAIT_MS;                             \
        bool holds_;                                                                               \
        while (!(holds_ = (condition)) && uv_hrtime() / 1000000 < deadline_)                       \
            uv_run(&endpoint_loop, UV_RUN_ONCE);                                                   \
        cr_assert(holds_, "%s", #condition);                                                       \
    } while (0)

#endif /* TORC_TESTS_UNIT_LIB_NET_ENDPOINT_H */
