#include "shard/node/pace/pace.h"

#include "lib/base/mutant.h"
#include "shard/node/pace/followers.h"
#include "shard/node/pace/lag.h"

enum {
    AVERAGE_MS = 1000,    /* A shard's rate is a moving average over this time. */
    SHARE_LIFE_MS = 2000, /* A pulse may wait behind entries, so a share outlasts several pulses. */
    LASTING_MS = 60000,
    COMPARED_SIZE = 16 << 20,
    ONE = 1 << 12, /* The unit of fractions. */
};

struct leading {
    struct shard_followers followers;
    struct shard_lag_marks marks;
    uint64_t replicas[CONSENSUS_MEMBERS_MAX]; /* The members that `lags` describe. */
    struct shard_lag lags[CONSENSUS_MEMBERS_MAX];
    struct shard_count {
        uint64_t map_version;
        uint32_t node, count;
    } own_shards, shards[CONSENSUS_MEMBERS_MAX];
};

struct node_replica_pace {
    uint64_t stored_total, held_total_ms; /* As of the last turn. */
    uint64_t stored_size;                 /* Between the last two turns. */
    uint64_t rate;
    struct leading *leading; /* NULL unless the replica leads. */
};

struct usage {
    uint64_t passed_ms, stored_size;
    uint64_t total_rate, busiest_rate, lasting_rate;
    uint64_t horizon_size;
};

static void end_leading(const struct node_core *node, struct node_replica_pace *state)
{
    base_free(node->allocator, state->leading, sizeof(*state->leading));
    state->leading = NULL;
}

void node_pace_forget(const struct node_core *node, struct node_replica *replica)
{
    if (replica->pace != NULL)
        end_leading(node, replica->pace);
    base_free(node->allocator, replica->pace, sizeof(*replica->pace));
    replica->pace = NULL;
}

/* Returns by how much a total has risen since the last call. A replica that starts anew counts from 0. */
static uint64_t rise_of(uint64_t *last, uint64_t total)
{
    uint64_t rise = total >= *last ? total - *last : total;
    *last = total;
    return rise;
}

/* ---- The share ---- */

static void measure(const struct node_core *node, struct node_replica *replica, struct usage *usage)
{
    if (replica->pace == NULL)
        replica->pace = base_alloc_zero(node->allocator, sizeof(*replica->pace));
    struct node_replica_pace *state = replica->pace;
    state->stored_size = rise_of(&state->stored_total, shard_group_stored_size(replica->consensus));
    state->rate =
        (state->rate * AVERAGE_MS + state->stored_size * 1000) / (AVERAGE_MS + usage->passed_ms);
    usage->stored_size += state->stored_size;
    usage->total_rate += state->rate;
    if (state->rate > usage->busiest_rate)
        usage->busiest_rate = state->rate;
}

/* The store merges the writes of hot keys before it counts them, and it also counts the rows of snapshots.
 * Returns the bytes that the shards may store for each byte of the store's rate, as a fraction. */
static uint64_t compare_counts(struct node_pace *pace, const struct node_core *node,
                               const struct usage *usage)
{
    enum {
        STEP_SIZE = COMPARED_SIZE / 16
    }; /* The store counts in steps, so small sums say nothing. */
    pace->stored_size += usage->stored_size;
    pace->written_size += rise_of(&pace->written_bytes, node->limits.written_bytes);
    while (pace->written_size > COMPARED_SIZE || pace->stored_size / 16 > COMPARED_SIZE) {
        pace->stored_size /= 2;
        pace->written_size /= 2;
    }
    uint64_t fraction = ONE * (pace->stored_size + STEP_SIZE) / (pace->written_size + STEP_SIZE);
    return fraction > ONE / 2 ? fraction : ONE / 2; /* Snapshots leave half to the clients. */
}

static uint64_t part_of_busiest(uint64_t rate, const struct usage *usage)
{
    return rate * (ONE * (usage->busiest_rate + 1) / (usage->total_rate + 1)) / ONE + 1;
}

/* A store that compacts half of the time could keep up about twice the rate. */
static uint64_t measure_lasting_rate(struct node_pace *pace, const struct node_core *node,
                                     const struct usage *usage)
{
    if (pace->lasting.passed_ms > LASTING_MS) {
        pace->lasting.passed_ms /= 2;
        pace->lasting.stored_size /= 2;
        pace->lasting.compacting_ms /= 2;
    }
    uint64_t ms = usage->passed_ms < AVERAGE_MS ? usage->passed_ms : AVERAGE_MS;
    pace->lasting.passed_ms += ms;
    pace->lasting.stored_size += usage->stored_size;
    pace->lasting.compacting_ms += node->limits.is_compacting ? ms : 0;
    if (pace->lasting.compacting_ms < AVERAGE_MS)
        return 0;
    return part_of_busiest(pace->lasting.stored_size * 1000 / pace->lasting.compacting_ms, usage);
}

/* Every shard may write as much as the busiest one would if all shards together had the store's rate. While the
 * shards write less than that rate, the share is above the busiest shard's rate, and otherwise below. So the share
 * settles where the rate is used up, and the shards that want more get equal parts. */
static struct shard_limit share_of(struct store_intake_limit store, uint64_t fraction,
                                   const struct usage *usage)
{
    if (store.cause == STORE_INTAKE_NONE || store.bytes_per_second > SHARD_LIMIT_RATE_MAX ||
        TORC_MUTANT(OVERLOAD_RATE_IGNORED))
        return (struct shard_limit){0};
    uint64_t rate = store.bytes_per_second * fraction / ONE;
    return shard_limit_of(store.cause == STORE_INTAKE_FLUSHES ? SHARD_LIMIT_FLUSHES
                                                              : SHARD_LIMIT_COMPACTIONS,
                          0 /* node */, part_of_busiest(rate, usage));
}

/* Equal nodes flush and compact at different times, so under bulk each has the longest syncs in turn. But a node
 * whose share the other leaders no longer follow is really slower, and would starve the shards that it leads. */
static void watch_contention(struct node_core *node, struct shard_limit share,
                             const struct usage *usage)
{
    enum { BULK_RATE = 256 << 10, CATCH_UP_MS = 5000 };
    bool is_overrun =
        share.cause == SHARD_LIMIT_COMPACTIONS && share.bytes_per_second < usage->busiest_rate / 4;
    if ((node->limits.is_flushing || node->limits.is_compacting) &&
        usage->total_rate >= BULK_RATE && !is_overrun)
        node_note_contention(node, node->now_ms + CATCH_UP_MS);
}

/* Shards with full windows differ in their rates, since their large entries are applied in turn. So a shard counts
 * whole from a quarter of the highest rate on, and a slower shard counts in proportion. */
static uint64_t count_busy_shards(const struct node_core *node, const struct usage *usage)
{
    uint64_t busy_rate = usage->busiest_rate / 4, sum = 0;
    if (busy_rate == 0)
        return 0;
    for (size_t i = 0; i < node->replica_count; i++) {
        const struct node_replica *replica = node->replicas[i];
        if (replica->service != NULL)
            sum += replica->pace->rate < busy_rate ? replica->pace->rate : busy_rate;
    }
    return (sum + busy_rate / 2) / busy_rate;
}

/* ---- The shards that this node leads ---- */

/* A lag does harm long before the follower falls off the log: if another node fails, the shard waits until the
 * follower has caught up. So lags are compared with about a minute of writes, unless the log is shorter. */
static uint64_t horizon_size(const struct node_pace *pace, const struct node_core *node,
                             const struct usage *usage)
{
    enum { SECONDS = 64, RATE_MIN = 1 << 20 };
    uint64_t rate = pace->lasting.stored_size * 1000 / (pace->lasting.passed_ms + 1);
    rate = rate > usage->total_rate ? rate : usage->total_rate;
    uint64_t size = SECONDS * (rate > RATE_MIN ? rate : RATE_MIN);
    return size < node->config.log_size_max ? size : node->config.log_size_max;
}

/* Returns the number of shards with a replica on that node. `known` saves the walk until the map changes. */
static uint32_t count_shards(const struct cluster_map *map, uint32_t id, struct shard_count *known)
{
    if (known->map_version == map->version && known->node == id)
        return known->count;
    *known = (struct shard_count){.map_version = map->version, .node = id};
    for (uint32_t g = 1; g < map->group_count; g++) {
        for (uint32_t i = 0; i < map->groups[g].replica_count; i++)
            known->count += map->groups[g].replicas[i].node == id;
    }
    return known->count;
}

static void watch_followers(struct node_core *node, const struct node_replica *replica,
                            struct shard_followers_facts *facts)
{
    struct leading *leading = replica->pace->leading;
    const struct consensus_members *members = shard_group_members(replica->consensus);
    struct consensus_progress progress[CONSENSUS_MEMBERS_MAX];
    shard_group_progress(replica->consensus, progress);
    for (uint32_t i = 0; i < members->count; i++) {
        const struct node_peer *peer = node_find_peer(node, members->list[i].node);
        struct shard_lag *lag = &leading->lags[i];
        facts->voter_count += members->list[i].voter;
        bool counts = members->list[i].voter && peer != NULL && !progress[i].installing &&
                      !progress[i].amnesiac && node->now_ms - peer->heard_ms < SHARE_LIFE_MS;
        if (!counts || leading->replicas[i] != progress[i].replica)
            *lag = (struct shard_lag){0};
        leading->replicas[i] = progress[i].replica;
        if (!counts)
            continue;
        shard_lag_update(lag, &leading->marks, progress[i].durable, node->now_ms);
        if (!lag->is_live || TORC_MUTANT(OVERLOAD_FOLLOWER_IGNORED))
            continue;
        struct shard_follower *follower = &facts->live[facts->live_count++];
        *follower = (struct shard_follower){
            .node = peer->id,
            .share = node->now_ms - peer->share_ms < SHARE_LIFE_MS ? peer->share : 0,
            .lag_size = lag->grown_size};
        if (follower->share == 0 && follower->lag_size == 0)
            continue;
        follower->shard_count = count_shards(&node->map, peer->id, &leading->shards[i]);
        facts->shard_count = count_shards(&node->map, node->config.id, &leading->own_shards);
    }
}

/* Sets the shard's limit. Returns what has held its writes back since the last turn. */
static struct shard_pacing lead(struct node_core *node, struct node_replica *replica,
                                struct shard_limit share, const struct usage *usage)
{
    struct node_replica_pace *state = replica->pace;
    if (state->leading == NULL)
        state->leading = base_alloc_zero(node->allocator, sizeof(*state->leading));
    struct shard_pacing pacing = shard_service_pacing(replica->service);
    pacing.held_ms = rise_of(&state->held_total_ms, pacing.held_ms);
    struct shard_followers_facts facts = {.horizon_size = usage->horizon_size,
                                          .busiest_rate = usage->busiest_rate,
                                          .lasting_rate = usage->lasting_rate,
                                          .passed_ms = usage->passed_ms,
                                          .stored_size = state->stored_size,
                                          .has_waited = pacing.held_ms > 0 &&
                                                        pacing.limit.cause == SHARD_LIMIT_FOLLOWER};
    uint64_t slot = shard_machine_applied_slot(shard_service_machine(replica->service));
    shard_lag_mark(&state->leading->marks, (struct shard_lag_mark){slot, node->log.logged_bytes},
                   usage->horizon_size / 2);
    watch_followers(node, replica, &facts);
    struct shard_limit followers = shard_followers_update(&state->leading->followers, &facts);
    shard_service_limit(replica->service, shard_limit_lower(share, followers), replica->write_cap);
    return pacing;
}

void node_pace_turn(struct node_pace *pace, struct node_core *node)
{
    if (node->now_ms < pace->at_ms)
        return;
    struct usage usage = {.passed_ms = node->now_ms - pace->turned_ms};
    pace->turned_ms = node->now_ms;
    pace->at_ms = node_next_tick(node, STORE_INTAKE_INTERVAL_MS);
    pace->log.has_slow_transaction = false;
    for (size_t i = 0; i < node->replica_count; i++) {
        if (node->replicas[i]->service == NULL)
            continue;
        shard_service_share_log(node->replicas[i]->service, &pace->log, node->now_ms);
        measure(node, node->replicas[i], &usage);
    }
    struct shard_limit share =
        share_of(node->limits.store, compare_counts(pace, node, &usage), &usage);
    usage.lasting_rate = measure_lasting_rate(pace, node, &usage);
    usage.horizon_size = horizon_size(pace, node, &usage);
    pace->log.busy_count = count_busy_shards(node, &usage);
    watch_contention(node, share, &usage);
    struct shard_pacing longest = {0};
    for (size_t i = 0; i < node->replica_count; i++) {
        struct node_replica *replica = node->replicas[i];
        if (replica->service != NULL && shard_service_leads(replica->service)) {
            struct shard_pacing pacing = lead(node, replica, share, &usage);
            longest = pacing.held_ms > longest.held_ms ? pacing : longest;
        } else if (replica->pace != NULL && replica->pace->leading != NULL) {
            end_leading(node, replica->pace);
        }
    }
    longest.held_ms = longest.held_ms < usage.passed_ms ? longest.held_ms : usage.passed_ms;
    node_note_pacing(node, share.bytes_per_second, &longest);
}
