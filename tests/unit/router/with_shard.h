/*
 * tests/unit/router/with_shard -- a router whose only shard is a state machine in the same process. Both
 * make pages of 128 bytes. A test has one such cluster, with the connections 0 to 3.
 */
#ifndef TORC_TESTS_UNIT_ROUTER_WITH_SHARD_H
#define TORC_TESTS_UNIT_ROUTER_WITH_SHARD_H

#include "router/router.h"
#include "tests/unit/lib/collection/on_machine.h"

enum {
    WITH_SHARD_LONG_TIMEOUT_MS = 2000,
    WITH_SHARD_CACHE_SIZE = 2048,
    WITH_SHARD_TRACKED_MAX = 3
};

struct with_shard {
    struct fixture fixture;
    struct router *router;
    bool
        hides_code; /* Neither the counts below nor before_write get requests about stored scripts. */
    bool loses_wakes, loses_reports;
    uint64_t waited_ms;    /* The shard says that a client of another router has waited so long. */
    bool lacks_time;       /* The shard's replies say so. */
    int64_t wall_ahead_ms; /* The router's wall clock is wrong by so much. */
    bool reports_overtake; /* The report of with_shard_write arrives before earlier answers. */
    struct fixture *follower; /* If not NULL, this state answers the stale reads. */
    bool holds_answers;       /* Turns deliver nothing from the shard while this is set. */
    bool holds_steps;         /* If not, the shard finishes stages as soon as they have ended. */
    void (*before_write)(const struct wire_request *request); /* May be NULL. */
    unsigned reads, writes;                                   /* Requests since the last command. */
    unsigned rounds;   /* Turns since then in which the router has sent anything. */
    unsigned turns;    /* All turns since then. */
    size_t moved_size; /* Bytes of the requests and answers since then. */
    size_t
        reply_size; /* The size of the last text that with_shard_replies has returned. It may have zeros. */
};

extern struct with_shard with_shard;

/* A transaction with four keys is long, and a part has two keys. */
void with_shard_begin(void);
/* The same, but with hides_code. */
void with_shard_begin_long(void);
/* The same, and only as many keys as in the product make a transaction long. */
void with_shard_begin_short(void);
/* As with_shard_begin, at the feature level of the previous release. */
void with_shard_begin_previous_release(void);
/* The same with these letters for notify-keyspace-events. */
void with_shard_begin_events(const char *classes);
/* The same at the previous level, at which the router publishes the expiries that the shard reports. */
void with_shard_begin_reported_events(const char *classes);
/* As with_shard_begin_events, with the setting pop_receipts. */
void with_shard_begin_receipts(const char *classes);

/* The router fetches ranges of strings that are larger than this. It sets hides_code. */
void with_shard_begin_ranges(uint32_t whole_size_max);

/* The same with the limits of a real cluster, so that strings can become long. */
void with_shard_begin_long_strings(void);

/* Replaces the router by a new one with new connections, as after a crash. */
void with_shard_restart(void);

/* Applies STAGE_STEPs until none is due, and frees garbage between them as a leader does. */
void with_shard_finish_stages(uint64_t abandoned);

/* Also asserts that the deletion of all keys leaves no page. */
void with_shard_end(void);
/* Opens the shard anew with the fixture's configuration, and restarts the router. */
void with_shard_reopen(void);

/* Sends lines, and runs turns until nothing moves. Fails unless the client has got exactly `reply` since
 * the last call. In both texts a bar stands for the end of a line. Empty `lines` send nothing. Three dots
 * stand for the rest of the reply. */
void with_shard_expect(size_t client, const char *lines, const char *reply);

/* The same, but returns the reply. It is valid until the next turn. */
const char *with_shard_ask(size_t client, const char *lines);

/* Returns what the client has got since the last call, and runs no turn. */
const char *with_shard_replies(size_t client);

/* Sends lines, and runs no turn. */
void with_shard_send(size_t client, const char *lines);

/* Opens a further connection, which gets no replies, and runs its lines. */
void with_shard_add_silent_client(const char *lines);

/* Returns true if another turn is due. */
bool with_shard_turn(void);

/* Writes as another router would. A turn delivers the report. */
void with_shard_write(struct wire_op op);

void with_shard_wait(uint64_t ms);
/* Also deletes all keys. That entry gives the shard the time, which it needs to read expired rows. */
void with_shard_wait_days(uint64_t days);

/* Empties the router's cache of scripts, as a restart does. */
void with_shard_drop_scripts(void);

#endif /* TORC_TESTS_UNIT_ROUTER_WITH_SHARD_H */
