/*
 * shard/group/waits -- works out what a request has waited for on its node.
 *
 * Most requests wait for their group as a whole: for its log, its followers or its state. So the group keeps
 * one short history of what has held it up, and a request remembers little more than when it came. The two
 * are combined only for a request that turns out to be slow.
 */
#ifndef TORC_SHARD_GROUP_WAITS_H
#define TORC_SHARD_GROUP_WAITS_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/alloc.h"
#include "lib/base/long_turns.h"
#include "lib/wire/waits.h"

/* ---- The group ---- */

/* The reason why a leader cannot apply its next entry. */
enum shard_holdup {
    SHARD_HOLDUP_NONE = 0,
    SHARD_HOLDUP_SYNC_UNDECIDED, /* Neither its own log nor a majority has the entry. */
    SHARD_HOLDUP_SYNC,           /* A majority has it, but its own log does not. */
    SHARD_HOLDUP_FOLLOWERS,
    SHARD_HOLDUP_ROWS,
    SHARD_HOLDUP_STALL,
    SHARD_HOLDUP_TURN,       /* The turn was full, or a backup or a move holds the entry back. */
    SHARD_HOLDUP_LEADERSHIP, /* The replica does not serve yet, or hands over. */
};

enum { SHARD_HISTORY_MAX = 32 };

/* All zero at first. */
struct shard_history {
    uint64_t since_ms[SHARD_HISTORY_MAX];
    uint8_t holdups[SHARD_HISTORY_MAX];
    uint32_t newest;
};

static inline void shard_history_note(struct shard_history *history, enum shard_holdup holdup,
                                      uint64_t now_ms)
{
    uint32_t at = history->newest % SHARD_HISTORY_MAX;
    if (history->holdups[at] == holdup)
        return;
    if (history->since_ms[at] != now_ms) /* Otherwise the last holdup took no time. */
        at = ++history->newest % SHARD_HISTORY_MAX;
    history->since_ms[at] = now_ms;
    history->holdups[at] = (uint8_t)holdup;
}

/* ---- A request ---- */

/* A stage of a request is an enum wire_cause, or one of these, for which the history has the causes. */
enum shard_stage_of_wait {
    SHARD_WAITS_AS_WRITE = WIRE_CAUSE_COUNT,
    SHARD_WAITS_AS_READ,
    SHARD_WAITS_AS_TRANSACTION,
};

/* All zero: the request has come in this turn. */
struct shard_wait {
    uint64_t came_ms;
    uint32_t earlier_ms; /* The present stage began so long after came_ms. */
    uint16_t earlier, present;
};

static inline struct shard_wait shard_wait_begin(unsigned stage, uint64_t now_ms)
{
    return (struct shard_wait){.came_ms = now_ms, .present = (uint16_t)stage};
}

/* Begins another stage. Of the earlier stages, the longest stands for all. */
void shard_wait_enter(struct shard_wait *wait, unsigned stage, uint64_t now_ms);
/* Returns the present cause of a request in this stage. */
enum wire_cause shard_wait_cause(const struct shard_history *history, unsigned stage);
/* Adds the time from its arrival until `until_ms` to `ms`. Long turns of the loop count before all else. */
void shard_wait_explain(const struct shard_wait *wait, const struct shard_history *history,
                        const struct base_long_turns *turns, uint64_t until_ms,
                        uint32_t ms[WIRE_CAUSE_COUNT]);

/* ---- The answers to one requester ---- */

struct shard_wait_run { /* Neighbouring answers whose requests have waited alike. */
    struct shard_wait wait;
    size_t end; /* An offset into the answers. The run begins where the one before it ends. */
};

/* All zero at first. */
struct shard_wait_runs {
    struct shard_wait_run *list;
    size_t count, capacity;
};

void shard_wait_runs_append(struct shard_wait_runs *runs, const struct base_allocator *allocator,
                            const struct shard_wait *wait, size_t end);

/* Notes the wait of an answer that ends at this offset. Runs for every answer. */
static inline void shard_wait_runs_add(struct shard_wait_runs *runs,
                                       const struct base_allocator *allocator,
                                       const struct shard_wait *wait, size_t end)
{
    if (runs->count > 0 &&
        __builtin_memcmp(&runs->list[runs->count - 1].wait, wait, sizeof(*wait)) == 0)
        runs->list[runs->count - 1].end = end;
    else
        shard_wait_runs_append(runs, allocator, wait, end);
}

void shard_wait_runs_free(struct shard_wait_runs *runs, const struct base_allocator *allocator);

#endif /* TORC_SHARD_GROUP_WAITS_H */
