/*
 * tests/sim/client -- clients: when they send requests, which ones, and what the answers tell.
 *
 *   client.c       sends and takes answers          workload.c    chooses operations
 *   transaction.c  several operations in a request  recorder.c    records histories of keys
 *   library.c      calls of the C library           resp_client.c Redis commands (stream.h)
 *
 * A client uses one router at a time. With a whole router it speaks RESP over a stream, and has
 * many commands in flight. Otherwise it stands for a program with the C library, and also learns
 * versions and the group's clock.
 */
#ifndef TORC_TESTS_SIM_CLIENT_H
#define TORC_TESTS_SIM_CLIENT_H

#include "router/courier/courier.h"
#include "tests/sim/keys.h"
#include "lib/wire/op.h"

struct libtorc_client;
struct sim;
struct sim_stream;

enum {
    SIM_TASKS_MAX = 8,       /* Operations of a client at once. */
    CLIENT_TOGETHER_MAX = 4, /* Keys of one MGET or MSET. */
};

/* How the reasons of these outcomes begin. A request may only be given up before its deadline if
 * the group's clock is ahead, if a nearly full disk refuses it, or if it could no longer finish in time. */
#define CLIENT_TOO_LATE      "the request arrived too late"
#define CLIENT_RESULTS_LOST  "its results were lost"
#define CLIENT_OVERLOADED    "the shard is overloaded"
#define CLIENT_READ_ONLY     "read-only"
#define CLIENT_NEEDS_UPGRADE "needs the upgrade"
#define CLIENT_NO_TIME       "no expiry can be set"

/* Stands for the refusal of an expiry by a node that does not know the time. */
extern const struct router_outcome client_no_time;

/* An operation on one key that a client has asked for. */
struct sim_task {
    uint32_t client, index;
    bool busy;
    uint32_t key;
    struct wire_op op;
    uint8_t value[SIM_VALUE_SIZE_MAX]; /* Memory for op.value. */
    uint64_t asked_us;
    uint64_t timeout_us;     /* 0: that of all requests. */
    uint32_t stale_ms;       /* The answer may be so old. 0: it must be fresh. */
    bool is_in_write;        /* Its request has a write. */
    bool is_final;           /* One of the operations after the faults. */
    bool is_batched;         /* Its command may commit together with older transactions. */
    uint64_t unknown_before; /* Its router's count of unknown outcomes when it began. */
    bool owns_key;
    size_t history; /* The operation's place in the history of its key. */
    size_t word;    /* The place of an appended word. For a read: how many words there were. */
    struct sim_expiry_asked expiry;

    /* Only in the first task of a request (transaction.c). */
    uint32_t request_size; /* Tasks in the request. 0: this one alone. */
    bool spans_groups;
};

struct sim_client {
    uint32_t index, router;
    uint32_t in_flight; /* Busy tasks and jobs. */
    uint32_t burst;     /* Tasks that it began since its last pause. */
    bool asking;        /* client_act is choosing requests, so answers must not start more. */
    bool resting;       /* Its next event is scheduled. */
    struct sim_task tasks[SIM_TASKS_MAX];
    struct sim_stream *stream; /* The connection to its router, if it speaks RESP. */
};

/* client.c */
void client_init(struct sim *sim);
void client_fini(struct sim *sim);
/* Sends the next requests of a client. */
void client_act(struct sim *sim, struct sim_client *client);
/* Schedules client_act, if no request of the client is in flight. */
void client_rest(struct sim *sim, struct sim_client *client);
void client_begin(struct sim *sim, struct sim_client *client, struct sim_task *task);
/* Takes the outcome of a task and checks it. `context` is the run, `call` the task, and `part` 0.
 */
void client_done(void *context, void *call, uint32_t part, const struct router_outcome *outcome);
void client_end(struct sim *sim, struct sim_task *task);
/* Ends a task whose outcome will never be known. */
void client_abandon(struct sim *sim, struct sim_task *task);
/* Ends a task that gets no outcome, and is known not to have begun. */
void client_drop_undone(struct sim *sim, struct sim_task *task);
/* Returns true if every key was read after the faults, and nothing is in flight. */
bool client_all_read(const struct sim *sim);

/* workload.c */
void workload_choose(struct sim *sim, struct sim_task *task);
/* These choose the keys of an MGET, and the different registers of an MSET. */
void workload_choose_reads(struct sim *sim, struct sim_task *tasks, uint32_t count);
void workload_choose_writes(struct sim *sim, struct sim_task *tasks, uint32_t count);
/* Chooses the next write or read after the faults. Returns false if all keys were read. */
bool workload_choose_final(struct sim *sim, struct sim_task *task);

/* transaction.c */
/* Sends one request with several operations, in the tasks from `first` on. Returns their number; 0:
 * it sends none this time. */
uint32_t transaction_ask(struct sim *sim, struct sim_client *client, uint32_t first);
void transaction_done(struct sim *sim, struct sim_task *tasks,
                      const struct router_outcome *outcome);

/* library.c */
void library_ask(struct sim *sim, struct libtorc_client *library, struct sim_task *task);
/* Takes the replies that the library has. */
void library_hear(struct sim *sim, struct libtorc_client *library);
/* The program closes its client, and learns the outcome of each call. */
void library_close(struct sim *sim, struct libtorc_client *library);
void library_free(struct sim *sim, struct libtorc_client *library);

/* recorder.c */
void recorder_begin(struct sim *sim, struct sim_task *task);
void recorder_end(struct sim *sim, const struct sim_task *task,
                  const struct router_outcome *outcome);

/* Returns how many requests of the client's router have ended with an unknown outcome. Only whole routers count. */
uint64_t client_router_unknown(const struct sim *sim, const struct sim_client *client);

#endif /* TORC_TESTS_SIM_CLIENT_H */
