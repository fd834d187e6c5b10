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
    uint64_t round; /* The round of this leadership. */
    struct shard_followers followers;
    struct shard_lag_marks marks;
    uint64_t replicas[CONSENSUS_MEMBERS_MAX]; /* The members that `lags` describe. */
    struct shard_lag lags[CONSENSUS_MEMBERS_MAX];
};

struct node_replica_pace {
    uint64_t stored_total, held_total_ms; /* As of the last turn. */
    uint64_t stored_size;                 /* Since the turn before. */
    struct leading *leading;              /* NULL unless the replica leads. */
};

struct usage {
    uint64_t passed_ms, stored_size;
    uint64_t total_rate, busiest_rate, lasting_rate;
    uint64_t paced_from_ms;
};

static struct node_replica_pace *state_of(const struct node_core *node,
                                          struct node_replica *replica)
{
    if (replica->pace == NULL)
        replica->pace = base_alloc_zero(node->allocator, sizeof(*replica->pace));
    return replica->pace;
}

static void end_leading(const struct node_core *node, struct node_replica *replica)
{
    if (replica->pace == NULL || replica->pace->leading == NULL)
        return;
    base_free(node->allocator, replica->pace->leading, sizeof(*replica->pace->leading));
    replica->pace->leading = NULL;
    node_note_lags(replica, NULL, 0);
}

void node_pace_forget(const struct node_core *node, struct node_replica *replica)
{
    end_leading(node, replica);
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
    struct node_replica_pace *state = state_of(node, replica);
    uint64_t size = rise_of(&state->stored_total, shard_group_stored_size(replica->consensus));
    replica->stored_rate =
        (replica->stored_rate * AVERAGE_MS + size * 1000) / (AVERAGE_MS + usage->passed_ms);
    state->stored_size = size;
    usage->stored_size += size;
    usage->total_rate += replica->stored_rate;
    if (replica->stored_rate > usage->busiest_rate)
        usage->busiest_rate = replica->stored_rate;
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

/* The store's lasting rate describes a load that goes on. A pause lets the store catch up, so it takes the next burst
 * much faster. And a compaction of older data during the pause would make the demand look like the store's limit. */
static void watch_pauses(struct node_pace *pace, const struct usage *usage, bool has_held)
{
    enum { PAUSE_MS = 500, QUIET_RATE = STORE_INTAKE_RATE_MIN / 2 };
    bool is_quiet = !has_held && usage->stored_size * 1000 <= QUIET_RATE * usage->passed_ms;
    pace->quiet_ms = is_quiet ? pace->quiet_ms + usage->passed_ms : 0;
    if (pace->quiet_ms >= PAUSE_MS)
        pace->lasting = (struct node_lasting){0};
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
            sum += replica->stored_rate < busy_rate ? replica->stored_rate : busy_rate;
    }
    return (sum + busy_rate / 2) / busy_rate;
}

/* ---- The shards that this node leads ---- */

/* A lag does harm long before the follower falls off the log: if another node fails, the shard waits until the
 * follower has caught up. The lag may double before the limit takes effect, and that wait must stay well below the
 * timeout of requests. So writers slow down for a lag of 1.5 s, or sooner if the log holds few seconds. */
static uint64_t paced_from_ms(const struct node_core *node, const struct usage *usage)
{
    enum { MS_MAX = 1500, LOG_SHARE = 4 };
    uint64_t ms = node->config.log_size_max / LOG_SHARE * 1000 / (usage->total_rate + 1);
    return ms > MS_MAX ? MS_MAX : ms > SHARD_LAG_KEEPS_UP_MS ? ms : SHARD_LAG_KEEPS_UP_MS;
}

/* A change of members shifts their places in the list. Each member that stays keeps what is known of its lag. */
static void follow_members(struct leading *leading, const struct consensus_members *members)
{
    uint32_t same = 0;
    while (same < members->count && leading->replicas[same] == members->list[same].replica)
        same++;
    if (same == members->count)
        return;
    const struct leading before = *leading;
    for (uint32_t i = same; i < CONSENSUS_MEMBERS_MAX; i++) {
        leading->replicas[i] = i < members->count ? members->list[i].replica : 0;
        leading->lags[i] = (struct shard_lag){0};
        for (uint32_t j = same; j < CONSENSUS_MEMBERS_MAX; j++) {
            if (before.replicas[j] == leading->replicas[i])
                leading->lags[i] = before.lags[j];
        }
    }
}

/* Measures the lag of each member, and tells the core. Shard 0 is never paced, but its lags matter as much. */
static void watch_lags(struct node_core *node, struct node_replica *replica,
                       const struct consensus_info *info, const struct usage *usage)
{
    struct node_replica_pace *state = state_of(node, replica);
    if (state->leading != NULL && state->leading->round != info->generation.round)
        end_leading(node, replica);
    if (state->leading == NULL)
        state->leading = base_alloc_zero(node->allocator, sizeof(*state->leading));
    struct leading *leading = state->leading;
    leading->round = info->generation.round;
    shard_lag_mark(
        &leading->marks,
        (struct shard_lag_mark){info->applied, shard_group_stored_size(replica->consensus)});
    const struct consensus_members *members = shard_group_members(replica->consensus);
    struct consensus_progress progress[CONSENSUS_MEMBERS_MAX];
    struct node_lag results[CONSENSUS_MEMBERS_MAX];
    shard_group_progress(replica->consensus, progress);
    follow_members(leading, members);
    for (uint32_t i = 0; i < members->count; i++) {
        const struct node_peer *peer = node_find_peer(node, members->list[i].node);
        bool is_heard = peer != NULL && node->now_ms - peer->heard_ms < SHARE_LIFE_MS &&
                        (progress[i].answers || progress[i].decided > 0) &&
                        !progress[i].installing && !progress[i].amnesiac;
        if (peer != NULL)
            shard_lag_update(&leading->lags[i], &leading->marks,
                             &(struct shard_lag_facts){.now_ms = node->now_ms,
                                                       .last = info->last,
                                                       .majority_floor = info->majority_floor,
                                                       .durable = progress[i].durable,
                                                       .decided = progress[i].decided,
                                                       .is_heard = is_heard,
                                                       .paced_from_ms = usage->paced_from_ms});
        results[i] = (struct node_lag){progress[i].replica, leading->lags[i].catch_up_ms, is_heard};
    }
    node_note_lags(replica, results, members->count);
}

static void list_followers(struct node_core *node, const struct node_replica *replica,
                           struct shard_followers_facts *facts)
{
    struct leading *leading = replica->pace->leading;
    const struct consensus_members *members = shard_group_members(replica->consensus);
    for (uint32_t i = 0; i < members->count; i++) {
        const struct shard_lag *lag = &leading->lags[i];
        facts->voter_count += members->list[i].voter;
        if (!members->list[i].voter || !lag->is_live || TORC_MUTANT(OVERLOAD_FOLLOWER_IGNORED))
            continue;
        const struct node_peer *peer = node_find_peer(node, members->list[i].node);
        if (peer == NULL)
            continue;
        facts->live[facts->live_count++] = (struct shard_follower){
            .node = peer->id,
            .share = node->now_ms - peer->share_ms < SHARE_LIFE_MS ? peer->share : 0,
            .lag_rate = lag->rate_max,
            .shard_count = peer->shard_count};
    }
}

/* Sets the shard's limit. Returns what has held its writes back since the last turn. */
static struct shard_pacing lead(struct node_core *node, struct node_replica *replica,
                                const struct consensus_info *info, struct shard_limit share,
                                const struct usage *usage)
{
    struct node_replica_pace *state = replica->pace;
    struct shard_pacing pacing = shard_service_pacing(replica->service);
    pacing.held_ms = rise_of(&state->held_total_ms, pacing.held_ms);
    struct shard_followers_facts facts = {.is_writing = info->last > info->applied,
                                          .shard_count = node->shard_count,
                                          .total_rate = usage->total_rate,
                                          .busiest_rate = usage->busiest_rate,
                                          .lasting_rate = usage->lasting_rate,
                                          .passed_ms = usage->passed_ms,
                                          .stored_size = usage->stored_size,
                                          .own_size = state->stored_size,
                                          .has_waited = pacing.held_ms > 0 &&
                                                        pacing.limit.cause == SHARD_LIMIT_FOLLOWER};
    list_followers(node, replica, &facts);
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
    usage.paced_from_ms = paced_from_ms(node, &usage);
    pace->log.busy_count = count_busy_shards(node, &usage);
    watch_contention(node, share, &usage);
    struct shard_pacing longest = {0};
    for (size_t i = 0; i < node->replica_count; i++) {
        struct node_replica *replica = node->replicas[i];
        struct consensus_info info = {.role = CONSENSUS_FOLLOWER};
        if (replica->state == NODE_REPLICA_RUNNING)
            shard_group_info(replica->consensus, &info);
        if (info.role != CONSENSUS_LEADER) {
            end_leading(node, replica);
            continue;
        }
        watch_lags(node, replica, &info, &usage);
        if (replica->service != NULL && shard_service_leads(replica->service)) {
            struct shard_pacing pacing = lead(node, replica, &info, share, &usage);
            longest = pacing.held_ms > longest.held_ms ? pacing : longest;
        }
    }
    longest.held_ms = longest.held_ms < usage.passed_ms ? longest.held_ms : usage.passed_ms;
    watch_pauses(pace, &usage, longest.held_ms > 0);
    node_note_pacing(node, share.bytes_per_second, &longest);
}
