/*
 * lib/wire/waits -- the causes for which a request waits, and how a node tells them to a router
 * (docs/run/troubleshooting.md#slow-commands, docs/understand/health.md#slow-commands).
 *
 * Reply.waits has a run for each stretch of slow answers that have waited alike:
 *
 *     u32 first, u32 end   the stretch, as offsets into the shard's answers; ascending
 *     u16 unread_ms        the loop had read no message for so long when the requests came
 *     u8  part_count       then for each part: u8 cause, u32 milliseconds
 *
 * Welcome.waits says what the router's unanswered requests wait for at present:
 *
 *     u8 cause of writes, u8 cause of reads, then for each exception: u64 request number, u8 cause
 */
#ifndef TORC_LIB_WIRE_WAITS_H
#define TORC_LIB_WIRE_WAITS_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/bytes.h"

/* Messages have the positions in this list, and users see the names. Add only at the end. */
#define WIRE_CAUSE_LIST(X)                                                                         \
    X(ROUTER_QUEUE, "router_queue")                                                                \
    X(ROUTER_LOOP, "router_loop")                                                                  \
    X(RETRIES, "retries")                                                                          \
    X(NO_LEADER, "no_leader")                                                                      \
    X(ROUND_TRIPS, "round_trips")                                                                  \
    X(NETWORK, "network")                                                                          \
    X(NO_ANSWER, "no_answer")                                                                      \
    X(QUEUE, "queue")                                                                              \
    X(SYNC, "sync")                                                                                \
    X(FOLLOWERS, "followers")                                                                      \
    X(COLD_READ, "cold_read")                                                                      \
    X(STALL, "stall")                                                                              \
    X(LOOP, "loop")                                                                                \
    X(LOCK, "lock")                                                                                \
    X(MOVE, "move")                                                                                \
    X(BACKLOG, "backlog")                                                                          \
    X(OTHER_SHARDS, "other_shards")                                                                \
    X(PACED, "paced")                                                                              \
    X(OVERLOAD, "overload")

enum wire_cause {
#define WIRE_CAUSE_ENUM(name, text) WIRE_CAUSE_##name,
    WIRE_CAUSE_LIST(WIRE_CAUSE_ENUM) WIRE_CAUSE_COUNT
#undef WIRE_CAUSE_ENUM
};

const char *wire_cause_name(enum wire_cause cause);

/* The detail of WIRE_BUSY for a write that adds data to an overloaded shard. The leader still takes reads and
 * deletes. */
enum { WIRE_BUSY_PACED = 1 << 15 };

/* Where the time of a request or a command went. */
struct wire_waits {
    uint64_t us[WIRE_CAUSE_COUNT];
    uint32_t group, node; /* 0: none was asked. */
};

uint64_t wire_waits_total_us(const struct wire_waits *waits);
/* The cause with the most time; the first among equals. */
enum wire_cause wire_waits_longest(const struct wire_waits *waits);
/* Adds exactly `us` of the `total_us` of `from`, in the same proportions. 0 < us <= total_us. */
void wire_waits_add_share(struct wire_waits *to, const struct wire_waits *from, uint64_t total_us,
                          uint64_t us);

/* ---- Reply.waits ---- */

enum {
    WIRE_RUN_HEADER_SIZE = 11,
    WIRE_RUN_PART_SIZE = 5,
    WIRE_RUN_SIZE_MAX = WIRE_RUN_HEADER_SIZE + WIRE_CAUSE_COUNT * WIRE_RUN_PART_SIZE,
};

struct wire_run {
    uint32_t first, end;
    uint16_t unread_ms;
    uint32_t ms[WIRE_CAUSE_COUNT];
};

/* Returns the size. */
size_t wire_run_write(const struct wire_run *run, uint8_t bytes[WIRE_RUN_SIZE_MAX]);
/* Takes the first run off `rest`. False: there is none, or it is cut off. A cause of a later version is
 * read as WIRE_CAUSE_QUEUE. */
bool wire_run_next(struct base_bytes *rest, struct wire_run *ret_run);

/* ---- Welcome.waits ---- */

enum {
    WIRE_PRESENT_HEADER_SIZE = 2,
    WIRE_PRESENT_EXCEPTION_SIZE = 9,
    WIRE_PRESENT_EXCEPTIONS_MAX = 64,
};

struct wire_present {
    uint8_t
        bytes[WIRE_PRESENT_HEADER_SIZE + WIRE_PRESENT_EXCEPTIONS_MAX * WIRE_PRESENT_EXCEPTION_SIZE];
    size_t size;
};

void wire_present_begin(struct wire_present *present, enum wire_cause of_writes,
                        enum wire_cause of_reads);
/* False: there is no room for another exception. */
bool wire_present_add(struct wire_present *present, uint64_t number, enum wire_cause cause);
/* Returns the cause of a request. `present` has at least WIRE_PRESENT_HEADER_SIZE bytes. */
enum wire_cause wire_present_cause(struct base_bytes present, uint64_t number, bool writes);

#endif /* TORC_LIB_WIRE_WAITS_H */
