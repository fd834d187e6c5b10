/*
 * Checks that a key with a time to live exists until it expires, and never comes back. Leaders
 * change, and their clocks differ, so an expired key could be visible again. shard/machine/rows/rows.c
 * and shard/machine/rows/index.c keep this rule.
 *
 * Keys of this kind are only written with a time to live, and read. Each write has a value of its
 * own, so a read shows which write it saw.
 *
 * A write has replaced another one if it was asked for after the other had ended; ticks tell the
 * order. Expiries are compared with the group's clock, which the C library's answers carry. RESP
 * replies have neither clock nor version. For them the clocks that states had when the read was
 * asked for and answered are the limits.
 */
#include "lib/base/assert.h"
#include "lib/base/hlc.h"
#include "lib/base/minmax.h"
#include "tests/sim/checks.h"
#include "tests/sim/sim.h"
#include "tests/sim/stream.h"

/* After this time no copy of an abandoned request can be executed any more. */
enum { EXPIRY_GHOST_US = 60000000 };

/* Replaced writes are dropped whenever so many new ones have come. */
enum { EXPIRY_FORGET_EVERY = 64 };

struct sim_put {
    uint64_t value; /* Hash. */
    uint64_t asked, asked_us;
    uint64_t ended; /* 0: no answer, or an unknown outcome. */
    bool failed;    /* Certainly not executed. */
    /* Its router may run it in a batch with reads. Its time to live then counts from the batch's read of the key. */
    bool may_count_earlier;
    /* Not NULL: such a write may still be under way. The lead_lost_ms of its group, and that value when it was asked for. */
    const uint64_t *lead_lost_ms;
    uint64_t lead_lost_before_ms;
    uint64_t version, ttl_ms;
    uint64_t end_min_ms, end_max_ms; /* When the key expires, at the earliest and at the latest. */
};

static uint64_t max_of(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

/* Returns an upper limit of the clock at which anything was done to the key so far. */
static uint64_t clock_ms(const struct sim *sim, const struct sim_key *key)
{
    uint32_t group = check_moves_owner(sim, base_bytes_text(key->name));
    uint64_t clock = sim->clocks[group];
    /* A leader answers a retry from a decided entry even if its store has not taken that yet. */
    for (uint32_t i = 0; i < sim->options.nodes; i++) {
        struct shard_machine_info info;
        if (sim->hosts[i].node != NULL && shard_node_machine_info(sim->hosts[i].node, group, &info))
            clock = max_of(clock, info.clock);
    }
    return base_hlc_to_ms(clock);
}

void check_expiry_lead(struct sim *sim, uint32_t group, uint64_t lead_ms)
{
    if (lead_ms < sim->lead_ms[group])
        sim->lead_lost_ms[group] += sim->lead_ms[group] - lead_ms;
    sim->lead_ms[group] = lead_ms;
}

/* A batch sends the expiry in Unix time. If the group's clock is ahead, the router subtracts the lead of its read, and the
 * leader adds that of the commit. So by the group's clock the key ends earlier by what the lead has lost in between. */
static uint64_t end_min_ms_of(const struct sim_put *put)
{
    return base_excess(put->end_min_ms, put->lead_lost_ms == NULL
                                            ? 0
                                            : *put->lead_lost_ms - put->lead_lost_before_ms);
}

static void end_min_set(struct sim_put *put, uint64_t end_ms)
{
    put->end_min_ms = end_ms;
    put->lead_lost_ms = NULL;
}

void check_expiry_free(struct sim *sim, struct sim_key *key)
{
    base_array_free(sim->allocator, key->expiry.puts, &key->expiry.capacity,
                    sizeof(*key->expiry.puts));
}

/* Returns the lowest `newest` of all operations on the key that are under way. Writes that ended
 * before it can no longer be seen. */
static uint64_t oldest_view(const struct sim *sim, const struct sim_key *key)
{
    uint64_t oldest = key->expiry.newest;
    for (uint32_t i = 0; i < sim->options.clients; i++) {
        for (uint32_t k = 0; k < SIM_TASKS_MAX; k++) {
            const struct sim_task *task = &sim->clients[i].tasks[k];
            if (task->busy && &sim->keys[task->key] == key && task->expiry.newest < oldest)
                oldest = task->expiry.newest;
        }
    }
    return oldest;
}

/* Drops writes that were not executed, and those that were replaced for every operation under way.
 */
static void drop_old_puts(const struct sim *sim, struct sim_key *key)
{
    struct sim_expiry *expiry = &key->expiry;
    if (expiry->count < expiry->kept + EXPIRY_FORGET_EVERY)
        return;
    uint64_t oldest = oldest_view(sim, key);
    expiry->kept = 0;
    for (size_t i = 0; i < expiry->count; i++) {
        const struct sim_put *put = &expiry->puts[i];
        if (!put->failed && (put->ended == 0 || put->ended >= oldest))
            expiry->puts[expiry->kept++] = *put;
    }
    expiry->count = expiry->kept;
}

void check_expiry_asked(struct sim *sim, struct sim_key *key, struct sim_task *task)
{
    struct sim_expiry *expiry = &key->expiry;
    struct base_bytes name = base_bytes_text(key->name);
    if (key->kind != SIM_KEY_EXPIRING)
        return;
    task->expiry =
        (struct sim_expiry_asked){.tick = ++sim->tick,
                                  .newest = expiry->newest,
                                  .newest_us = expiry->newest_us,
                                  .gone = expiry->gone,
                                  .clock_ms = base_hlc_to_ms(check_moves_clock(sim, name))};
    if (task->op.type != WIRE_OP_PUT)
        return;
    drop_old_puts(sim, key);
    expiry->puts = base_array_reserve(sim->allocator, expiry->puts, &expiry->capacity,
                                      expiry->count + 1, sizeof(*expiry->puts));
    bool is_batched = (sim_keeps_strict_order(sim) || sim->options.has_events) &&
                      sim->routers[sim->clients[task->client].router].is_whole;
    const uint64_t *lead_lost_ms = &sim->lead_lost_ms[check_moves_owner(sim, name)];
    expiry->puts[expiry->count++] =
        (struct sim_put){.value = base_hash(task->op.value),
                         .asked = task->expiry.tick,
                         .asked_us = sim->now_us,
                         .may_count_earlier = is_batched,
                         .lead_lost_ms = is_batched ? lead_lost_ms : NULL,
                         .lead_lost_before_ms = *lead_lost_ms,
                         .ttl_ms = task->op.b,
                         .end_min_ms = task->expiry.clock_ms + task->op.b,
                         .end_max_ms = UINT64_MAX};
}

/* The write was executed. */
static void note_executed(struct sim_expiry *expiry, const struct sim_put *put)
{
    if (put->asked <= expiry->newest)
        return;
    expiry->newest = put->asked;
    expiry->newest_us = put->asked_us;
}

/* Narrows the time at which a write expires. With its version the time is known exactly. version 0:
 * only that the write has been executed by now. */
static void narrow_expiry(struct sim *sim, const struct sim_key *key, struct sim_put *put,
                          uint64_t version)
{
    /* A batch may have read from an earlier leader, whose clock was ahead of the one that has stamped the commit. */
    bool has_skew = put->may_count_earlier && sim_has(sim, SIM_FAULT_clocks);
    uint64_t skew_ms = has_skew ? 2 * sim->options.wall_error_ms_max : 0;
    uint64_t most_ms = clock_ms(sim, key) + put->ttl_ms + skew_ms;
    put->end_max_ms = most_ms < put->end_max_ms ? most_ms : put->end_max_ms;
    if (version == 0)
        return;
    if (put->version != 0 && put->version != version)
        sim_fail(sim, "expiry", "key %s was written at version %llu and is read at version %llu",
                 key->name, (unsigned long long)put->version, (unsigned long long)version);
    put->version = version;
    check_clock_ttl(sim, key->name, version, put->asked_us);
    uint64_t end_ms = base_hlc_to_ms(version) + put->ttl_ms;
    if (put->may_count_earlier)
        put->end_max_ms = base_earlier(put->end_max_ms, end_ms + skew_ms);
    else
        put->end_min_ms = put->end_max_ms = end_ms;
}

/* ---- A read found a value ---- */

static struct sim_put *find_put(struct sim *sim, const struct sim_key *key, struct base_bytes value)
{
    uint64_t hash = base_hash(value);
    for (size_t i = key->expiry.count; i > 0; i--) {
        if (key->expiry.puts[i - 1].value == hash && !key->expiry.puts[i - 1].failed)
            return &key->expiry.puts[i - 1];
    }
    sim_fail(sim, "expiry",
             "key %s has the value '%.*s', which was never written or was replaced long ago",
             key->name, (int)(value.size < 40 ? value.size : 40), (const char *)value.data);
}

/* A read must not see an older value than a read or write that ended before it was asked for. */
static void check_order(struct sim *sim, const struct sim_key *key, const struct sim_put *put,
                        const struct sim_task *task)
{
    if (put->ended != 0 && put->ended < task->expiry.newest)
        sim_fail(sim, "expiry",
                 "key %s has a value that was replaced before the read was asked for", key->name);
    if (put->ended != 0 && put->ended < task->expiry.gone)
        sim_fail(sim, "expiry", "key %s comes back after a read had found it gone", key->name);
}

static void check_value(struct sim *sim, struct sim_key *key, const struct sim_task *task,
                        const struct router_outcome *outcome)
{
    const struct wire_result *result = outcome->result;
    struct sim_put *put = find_put(sim, key, result->bytes);
    uint64_t now_ms = base_hlc_to_ms(outcome->clock);
    check_order(sim, key, put, task);
    narrow_expiry(sim, key, put, result->version);
    note_executed(&key->expiry, put);
    if (result->version != 0 && result->number >= end_min_ms_of(put) &&
        result->number <= put->end_max_ms) {
        end_min_set(put, result->number);
        put->end_max_ms = result->number;
    }
    if (result->version != 0 && result->number != put->end_max_ms)
        sim_fail(sim, "expiry", "key %s of version %llu expires at %llu, and should at %llu",
                 key->name, (unsigned long long)result->version, (unsigned long long)result->number,
                 (unsigned long long)put->end_max_ms);
    if (max_of(now_ms, task->expiry.clock_ms) >= put->end_max_ms && !key->may_be_locked &&
        !key->was_prepared)
        sim_fail(sim, "expiry", "key %s is still there at %llu, and expired at %llu", key->name,
                 (unsigned long long)max_of(now_ms, task->expiry.clock_ms),
                 (unsigned long long)put->end_max_ms);
}

/* ---- A read found nothing ---- */

uint64_t check_expiry_clock(struct sim *sim, uint32_t group)
{
    uint64_t clock = sim->clocks[group];
    for (uint32_t i = 0; i < sim->options.nodes; i++) {
        struct shard_machine_info info;
        if (sim->hosts[i].node == NULL || sim->hosts[i].identity != SIM_GENUINE)
            return UINT64_MAX;
        if (shard_node_machine_info(sim->hosts[i].node, group, &info))
            clock = max_of(clock, info.clock);
    }
    return clock;
}

/* Returns true if the read may have found the value of this write. */
static bool may_be_seen(const struct sim_put *put, const struct sim_task *task)
{
    bool replaced = put->ended != 0 && put->ended < task->expiry.newest;
    bool ghost = put->ended == 0 && put->asked < task->expiry.newest &&
                 put->asked_us + EXPIRY_GHOST_US < task->expiry.newest_us;
    return !put->failed && !replaced && !ghost;
}

/* Returns the earliest time at which a value may have expired that the read could have found. */
static uint64_t earliest_expiry_ms(const struct sim_expiry *expiry, const struct sim_task *task)
{
    uint64_t first_ms = UINT64_MAX;
    for (size_t i = 0; i < expiry->count; i++) {
        const struct sim_put *put = &expiry->puts[i];
        if (may_be_seen(put, task) && end_min_ms_of(put) < first_ms)
            first_ms = end_min_ms_of(put);
    }
    return first_ms;
}

/* The same by the true time: a time to live begins no earlier than its client asked for the write. */
static uint64_t earliest_end_us(const struct sim_expiry *expiry, const struct sim_task *task)
{
    uint64_t first_us = UINT64_MAX;
    for (size_t i = 0; i < expiry->count; i++) {
        const struct sim_put *put = &expiry->puts[i];
        if (may_be_seen(put, task) && put->asked_us + 1000 * put->ttl_ms < first_us)
            first_us = put->asked_us + 1000 * put->ttl_ms;
    }
    return first_us;
}

static void check_absence(struct sim *sim, struct sim_key *key, const struct sim_task *task,
                          const struct router_outcome *outcome)
{
    sim->coverage->expired_reads++;
    key->expiry.gone = max_of(key->expiry.gone, task->expiry.tick);
    if (task->expiry.newest == 0)
        return; /* Nothing had been written yet. */
    uint64_t end_ms = earliest_expiry_ms(&key->expiry, task);
    uint32_t group = check_moves_owner(sim, base_bytes_text(key->name));
    if (base_hlc_to_ms(check_expiry_clock(sim, group)) < end_ms)
        sim_fail(sim, "expiry",
                 "key %s is gone before the clock of group %u has reached its expiry", key->name,
                 group);
    if (outcome->clock != 0 && base_hlc_to_ms(outcome->clock) < end_ms)
        sim_fail(sim, "expiry", "key %s is gone at %llu, and expires at %llu", key->name,
                 (unsigned long long)base_hlc_to_ms(outcome->clock), (unsigned long long)end_ms);
    check_clock_gone(sim, key->name, earliest_end_us(&key->expiry, task));
}

/* ---- A write has ended ---- */

static struct sim_put *put_asked_at(const struct sim_key *key, uint64_t tick)
{
    size_t i = key->expiry.count;
    while (i > 0 && key->expiry.puts[i - 1].asked != tick)
        i--;
    TORC_ASSERT(i > 0); /* drop_old_puts() keeps writes that are under way. */
    return &key->expiry.puts[i - 1];
}

static void end_put(struct sim *sim, struct sim_key *key, const struct sim_task *task,
                    const struct router_outcome *outcome)
{
    struct sim_put *put = put_asked_at(key, task->expiry.tick);
    put->failed = outcome->type == ROUTER_NOTHING_DONE;
    if (outcome->type != ROUTER_ANSWERED)
        return;
    put->ended = ++sim->tick;
    end_min_set(put, end_min_ms_of(put));
    narrow_expiry(sim, key, put, outcome->result->version);
    note_executed(&key->expiry, put);
}

void check_expiry(struct sim *sim, const struct sim_task *task,
                  const struct router_outcome *outcome)
{
    struct sim_key *key = &sim->keys[task->key];
    if (key->kind != SIM_KEY_EXPIRING)
        return;
    if (task->op.type == WIRE_OP_PUT)
        end_put(sim, key, task, outcome);
    else if (outcome->type == ROUTER_ANSWERED && outcome->result->kind == WIRE_RESULT_BYTES)
        check_value(sim, key, task, outcome);
    else if (outcome->type == ROUTER_ANSWERED && outcome->result->kind == WIRE_RESULT_NIL)
        check_absence(sim, key, task, outcome);
}
