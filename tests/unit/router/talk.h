/*
 * tests/unit/router/talk -- a router without nodes, and clients that talk to it. talk_begin
 * connects client 0 from 10.0.0.1:1024, and talk_open connects client 1 from 10.0.0.2:1024, and so
 * on.
 */
#ifndef TORC_TESTS_UNIT_ROUTER_TALK_H
#define TORC_TESTS_UNIT_ROUTER_TALK_H

#include <stdint.h>

#include "router/router.h"
#include "tests/lib/counting.h"

enum { TALK_CLIENTS_MAX = 4, TALK_REPLY_MAX = 16 * 1024 };

struct talk {
    struct counting counting;
    struct router *router;
    uint64_t now_us;
    struct {
        uint32_t connection;
        bool open;
        char reply[TALK_REPLY_MAX]; /* The replies of the last turn. */
    } clients[TALK_CLIENTS_MAX];
    size_t client_count;
};

void talk_begin(struct talk *talk);
void talk_end(struct talk *talk);
/* Connects the next client, and returns its number. */
size_t talk_open(struct talk *talk);
/* Sends bytes, and does not end the turn. */
void talk_send(struct talk *talk, size_t client, const char *bytes);
/* Sends a line, and ends the turn. Returns the replies of this turn. */
const char *talk_ask(struct talk *talk, size_t client, const char *line);
/* Sends a line, and fails unless the client gets exactly `reply`. */
void talk_expect(struct talk *talk, size_t client, const char *line, const char *reply);
/* Lets time pass, and ends the turn. */
void talk_wait(struct talk *talk, uint64_t time_us);

#endif /* TORC_TESTS_UNIT_ROUTER_TALK_H */
