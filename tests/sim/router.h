/*
 * tests/sim/router -- what clients send their requests to: a whole router with RESP clients, or a
 * program with the C library in it. router.c does what router/driver/host.c does.
 */
#ifndef TORC_TESTS_SIM_ROUTER_H
#define TORC_TESTS_SIM_ROUTER_H

#include "router/router.h"
#include "tests/sim/caches.h"
#include "tests/sim/messages/messages.h"
#include "tests/sim/network.h"
#include "tests/sim/overload/load.h"
#include "lib/wire/dedup.h"

struct libtorc_client;
struct sim_event;
struct sim_stream;
struct sim_task;

enum { SIM_REQUESTS_MAX = 1 << 20 };
enum { SIM_CONNECTIONS_MAX = SIM_CLIENTS_MAX + SIM_PROBES + LOAD_CONNECTIONS_MAX };

/* A request of one life of a router, by its number. */
struct sim_request {
    bool writes;
    uint32_t group;           /* The group that executes it. 0: not known, or a stale read. */
    uint64_t asked_us;        /* When its first copy was sent. */
    uint64_t question_before; /* The last question that the router had asked by then. */
    uint32_t copies;
    uint32_t dones;             /* Answers that said "done". */
    uint64_t answer;            /* Hash of the first of them. */
    enum wire_op_type stage_op; /* Its first operation, if that is on a stage. Otherwise 0. */
    bool opens_stage, commits_round;
};

/* How many requests for a group a node takes from a router. */
struct sim_credit {
    uint32_t incarnation; /* The node's. */
    uint64_t most;        /* The highest request that it takes. */
};

/* A router's questions to voters, and their confirmations. */
struct sim_questions {
    uint64_t last, last_us;
    uint64_t earlier; /* The last one before last_us. */
    struct wire_confirmation confirmations[SIM_NODES_MAX][SIM_GROUPS_MAX];
};

struct sim_router {
    uint32_t index, life;
    bool is_whole;
    struct router *whole;           /* NULL: a program with the C library. */
    struct router_courier *courier; /* That program's courier, which finds leaders and retries. */
    struct libtorc_client *library; /* Has that courier. NULL: the courier is used directly. */
    uint32_t commands_max;          /* Commands in flight of each connection. */
    uint64_t wake_us, turns;
    bool turn_wanted;                                /* Something arrived since the last turn. */
    struct sim_stream *streams[SIM_CONNECTIONS_MAX]; /* By the router's number of the connection. */
    uint64_t message_number;                         /* The last message has it. */
    uint64_t report_at_us;                           /* A later turn sends a report. */
    struct wire_address_window windows[SIM_NODES_MAX]; /* Messages that nodes have sent. */
    enum { SIM_ROUTER_SERVES, SIM_ROUTER_LEAVES, SIM_ROUTER_DRAINS } stop; /* See router_stop.c. */

    /* A whole router may be slow. A turn then keeps it busy for up to slow_us, and all events wait. */
    uint64_t turn_began_us, busy_until_us, slow_until_us;
    uint32_t slow_us;
    uint64_t
        pause_us; /* Not 0: the process is suspended for so long at the end of its next turn. */
    uint64_t stalled_until_us; /* The end of its last long turn or pause. */
    int64_t wall_error_us;

    /* A REQUEST message to repeat long after its answers. */
    uint8_t *kept;
    size_t kept_size, kept_capacity;
    uint32_t kept_life, kept_to;
    uint64_t kept_us;

    /* For checkers, about this life. */
    struct sim_request *requests;
    size_t request_count, requests_capacity;
    struct sim_credit credits[SIM_NODES_MAX][SIM_GROUPS_MAX];
    struct sim_questions questions;
    uint64_t map_version;
    struct ring_owner owners[SIM_VNODES_MAX];
};

void sim_router_start(struct sim *sim, uint32_t index);
/* Kills the router, and starts it again at once. */
void sim_router_kill(struct sim *sim, struct sim_router *router);
/* Ends slow turns, and ends a planned stop at once. */
void sim_router_heal(struct sim *sim, struct sim_router *router);
/* If the event is for a router amid a long turn, plans it again for the end of that turn, and returns true. */
bool sim_router_defers(struct sim *sim, const struct sim_event *event);
void sim_router_free(struct sim *sim, struct sim_router *router);
void sim_router_turn(struct sim *sim, struct sim_router *router);
/* Call this before any event reaches a whole router: the first event of a turn sets the router's
 * time for all of them. */
void sim_router_on_event(struct sim *sim, struct sim_router *router);
/* Gives the router a message. Returns true if it was accepted. */
bool sim_router_receive(struct sim *sim, struct sim_router *router, const struct sim_head *head,
                        const struct wire_envelope *envelope);
const struct router_courier *sim_router_courier(const struct sim_router *router);

/* router_stop.c */
/* Sends a router SIGTERM, or has a program close its client of the C library. Each starts again after its exit. */
void router_stop_begin(struct sim *sim, struct sim_router *router);
/* A timer of the stop is due. */
void router_stop_continue(struct sim *sim, struct sim_router *router);
/* Call it after each turn of a whole router. */
void router_stop_exit_when_drained(struct sim *sim, struct sim_router *router);

/* The next two are for programs with the C library. Each operation ends in client_done. */
void sim_router_add(struct sim *sim, struct sim_router *router, struct sim_task *task);
/* Sends the operations of tasks[0] and the tasks after it as one request (tasks->request_size). */
void sim_router_add_request(struct sim *sim, struct sim_router *router, struct sim_task *tasks,
                            uint8_t flags);
/* The same for a request that is encoded already. */
void sim_router_add_whole(struct sim *sim, struct sim_router *router,
                          const struct router_courier_request *request);
/* Gives the library a call, which it sends in its next turn. */
void sim_router_add_call(struct sim *sim, struct sim_router *router, struct libtorc_call *call);
/* Repeats a message whose requests were all answered. Returns false if there is none that is old
 * enough. */
bool sim_router_send_kept(struct sim *sim, struct sim_router *router);

#endif /* TORC_TESTS_SIM_ROUTER_H */
