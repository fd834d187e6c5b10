/*
 * Measures for how long work waits for this node: for its log, its reads, its store, its links and its CPU.
 *
 * Requests themselves are not timed. They also wait for locks, at the pacing gate and behind each other, and would
 * wait there as long under any other leader.
 */
#include "lib/base/minmax.h"
#include "shard/node/health/health_int.h"

/* A flush or a compaction explains a wait for the disk up to this time. */
enum { CONTENDED_MS_MAX = 2000 };

static uint32_t beyond_ms(uint64_t ms, uint64_t allowed_ms)
{
    return (uint32_t)base_earlier(ms - base_earlier(ms, allowed_ms), INT32_MAX);
}

/* ---- Bulk ---- */

void node_waits_note_bulk(struct node_health *health)
{
    health->waits.bulk_until_ms = health->node->now_ms + BASE_DELAY_MS_MAX;
}

/* Whether bulk has lately filled a link of this node or of a peer. Times behind bulk say nothing about which
 * node should lead: the bulk would follow the leader. */
static bool is_queued(const struct node_health *health)
{
    const struct node_core *node = health->node;
    return node->turn.delay.ms != 0 && node->now_ms - node->turn.delay.at_ms <
                                           (uint64_t)SHARD_DELAYS_KEPT * health->pulse.tick_ms;
}

static bool has_sent_much(const struct node_core *node)
{
    for (size_t i = 0; i < node->peer_count; i++) {
        if (shard_link_has_sent_much(&node->peers[i].link, node->now_ms))
            return true;
    }
    return false;
}

static bool leads_a_shard(const struct node_core *node)
{
    for (size_t i = 0; i < node->replica_count; i++) {
        if (node->replicas[i]->service != NULL && shard_service_leads(node->replicas[i]->service))
            return true;
    }
    return false;
}

/* A node that catches up takes entries as fast as it can, and so has more work than its peers. No client waits for
 * that node, unless it leads shard 0: each change of the map then has to pass the whole backlog of its log. A log that has
 * stopped is no sign of much work. */
static bool may_catch_up(const struct node_health *health)
{
    enum { APPEND_MS_MAX = 5000 };
    const struct node_core *node = health->node;
    const struct node_waits *waits = &health->waits;
    struct consensus_info info;
    if (waits->disk_ms >= SHARD_STALLED_MARGIN_MS && node_replica_info(health->node, 0, &info) &&
        info.role == CONSENSUS_LEADER)
        return false;
    return node->now_ms < waits->bulk_until_ms && !health->progress.is_slow &&
           (waits->unstored == 0 || node->now_ms - waits->waits_since_ms < APPEND_MS_MAX) &&
           !leads_a_shard(node);
}

/* ---- The log ---- */

void node_pulse_submitted(struct node_health *health, struct shard_log_batch *batch)
{
    struct node_core *node = health->node;
    batch->submitted_ms = node->now_ms;
    health->waits.unstored_size += batch->bytes;
    if (health->waits.unstored_size >= NODE_BULK_SIZE / 2)
        health->waits.busy_until_ms = node->now_ms + BASE_DELAY_MS_MAX;
    if (health->waits.unstored++ == 0)
        health->waits.waits_since_ms = node->now_ms;
    if (batch->bytes >= NODE_BULK_SIZE)
        node_waits_note_bulk(health);
}

void node_pulse_stored(struct node_health *health, const struct shard_log_batch *batch)
{
    struct node_core *node = health->node;
    struct node_waits *waits = &health->waits;
    uint64_t ms = shard_disk_delay_ms(node->now_ms - batch->submitted_ms, batch->bytes);
    TORC_ASSERT(waits->unstored > 0);
    waits->unstored--;
    waits->waits_since_ms = node->now_ms;
    waits->stored++;
    waits->stored_ms += ms;
    if (ms > waits->stored_ms_max)
        waits->stored_ms_max = ms;
    waits->unstored_size -= batch->bytes;
    if (batch->bytes >= NODE_BULK_SIZE)
        node_waits_note_bulk(health);
}

/* Few batches are stored during a large write, and the median would keep their times long after it. */
static void sync_note(struct node_health *health, uint64_t ms)
{
    if (!is_queued(health) || ms >= SHARD_STALLED_MARGIN_MS)
        shard_delays_add(&health->waits.syncs, ms);
}

/* The result says whether the sync still waits, so that a single hang counts. The median alone would show a hang
 * late: during a flush the comparison ignores it up to CONTENDED_MS_MAX, and then waits for SHARD_SLOW_HOLD_MS. */
static struct node_wait measure_syncs(struct node_health *health)
{
    struct node_waits *waits = &health->waits;
    uint64_t ms = waits->unstored == 0
                      ? 0
                      : shard_disk_delay_ms(health->node->now_ms - waits->waits_since_ms,
                                            waits->unstored_size);
    if (waits->stored > 0)
        sync_note(health, waits->stored_ms / waits->stored);
    else if (ms > waits->disk_ms)
        sync_note(health, ms); /* A disk that hangs reports nothing. */
    bool continues = ms > waits->stored_ms_max;
    if (!continues)
        ms = waits->stored_ms_max;
    waits->stored = waits->stored_ms = waits->stored_ms_max = 0;
    waits->disk_ms = shard_median(waits->syncs.ms, SHARD_DELAYS_KEPT);
    return (struct node_wait){
        .cause = SHARD_SLOW_SYNC, .ms = beyond_ms(ms, 0), .continues = continues};
}

/* While bulk fills all logs, even an equal disk never works off a backlog that it once had. And a handover would stop
 * the shard's reads until a vote and an entry have passed the peer's queue. */
static bool shares_overload(const struct node_health *health, const struct node_peer_progress *peer)
{
    enum { QUEUED_MS = 50 };
    return health->node->now_ms < health->waits.bulk_until_ms && peer->disk_ms >= QUEUED_MS &&
           health->waits.disk_ms < SHARD_STALLED_MARGIN_MS;
}

/* A member logs no entries while it gets a snapshot. Only the leader knows that of a voter. */
static bool logs_entries(const struct node_replica *replica, uint32_t id)
{
    const struct consensus_member *member = shard_group_member_on(replica->consensus, id);
    if (member == NULL || !member->voter)
        return false;
    if (replica->service == NULL || !shard_service_leads(replica->service))
        return true;
    struct consensus_progress progress[CONSENSUS_MEMBERS_MAX];
    shard_group_progress(replica->consensus, progress);
    return !progress[member - shard_group_members(replica->consensus)->list].installing;
}

/* The peer's further shards count like those that it shares with this node. So the peers with the busiest of this node's
 * shards always have as much work, unless they have far fewer shards. */
bool node_waits_lacks_bulk(const struct node_health *health, const struct node_peer *peer)
{
    const struct node_core *node = health->node;
    if (node->now_ms >= base_max(health->waits.bulk_until_ms, health->waits.busy_until_ms) ||
        !peer->shares_group)
        return false;
    uint64_t own_rate = 0, shared_rate = 0, shared_count = 0;
    for (size_t i = 0; i < node->replica_count; i++) {
        const struct node_replica *replica = node->replicas[i];
        if (replica->group == 0 || replica->consensus == NULL)
            continue;
        bool is_shared = logs_entries(replica, peer->id);
        own_rate += replica->stored_rate + 1;
        shared_rate += is_shared ? replica->stored_rate + 1 : 0;
        shared_count += is_shared;
    }
    return 4 * shared_rate * peer->shard_count < 3 * own_rate * base_max(shared_count, 1);
}

/* Syncs behind the store's own work count as no longer than the peer's. That ends when they endanger the deadlines
 * of writes, or when they stay long: an equal peer would have had the same work by then. */
uint32_t node_waits_compared_disk_ms(const struct node_health *health,
                                     struct node_peer_progress *peer)
{
    enum { BRIEF_MS = 15000, LASTING_SYNC_MS_MAX = 100 };
    const struct node_core *node = health->node;
    uint32_t own_ms = health->waits.disk_ms;
    if (own_ms > peer->disk_ms && (may_catch_up(health) || shares_overload(health, peer)))
        return peer->disk_ms;
    if (own_ms <= peer->disk_ms || node->now_ms >= node->limits.contended_until_ms) {
        peer->contended_from_ms = node->now_ms;
        return own_ms;
    }
    bool is_brief = node->now_ms - peer->contended_from_ms < BRIEF_MS;
    return own_ms < (is_brief ? CONTENDED_MS_MAX : LASTING_SYNC_MS_MAX) ? peer->disk_ms : own_ms;
}

/* ---- The state ---- */

/* Times the reads that are open at one moment, until as many reads have ended. That costs nothing per read. Each step
 * adds a limited time, so a pause of the whole process does not count for the disk.
 *
 * Later reads that overtake a read end that measurement. This is right under load, where patient reads wait behind all
 * others. But it would hide one read that hangs, so the oldest read counts too once it has waited for SHARD_HANG_MS. */
void node_waits_note_reads(struct node_health *health, const struct store_fetcher_stats *stats)
{
    enum {
        READ_MS = 2
    }; /* Reads wait for each other on any disk. This allows for 500 per second. */
    struct node_timed_reads *timed = &health->waits.reads;
    uint64_t now_ms = health->node->now_ms;
    uint64_t step_ms = base_earlier(now_ms - timed->told_ms,
                                    (uint64_t)health->pulse.tick_ms + STORE_INTAKE_INTERVAL_MS);
    timed->told_ms = now_ms;
    bool are_open = stats->fetched < timed->ended_at_count;
    if (are_open || timed->age_ms > 0)
        timed->age_ms += step_ms;
    uint32_t ms = beyond_ms(timed->age_ms, timed->count * READ_MS);
    uint32_t oldest_ms = beyond_ms(shard_open_reads_age_ms(&health->waits.open_reads, step_ms,
                                                           stats->begun, stats->ended_through),
                                   stats->reading * READ_MS);
    bool hangs = oldest_ms >= SHARD_HANG_MS;
    if (hangs && oldest_ms > ms)
        ms = oldest_ms;
    if (ms > timed->peak_ms)
        timed->peak_ms = ms;
    timed->continues = are_open || hangs;
    if (are_open)
        return;
    timed->count = stats->reading;
    timed->ended_at_count = stats->fetched + stats->reading;
    timed->age_ms = 0;
}

static struct node_wait measure_reads(struct node_health *health)
{
    struct node_timed_reads *timed = &health->waits.reads;
    const struct node_wait wait = {SHARD_SLOW_READ, timed->peak_ms, timed->continues};
    timed->peak_ms = 0;
    return wait;
}

/* Entries also wait to be applied for their sync, their rows and the CPU, which have measurements of their own.
 * room.c deals with a store that is full. */
static struct node_wait measure_applying(struct node_health *health)
{
    const struct node_core *node = health->node;
    bool is_stalled = false;
    for (size_t i = 0; i < node->replica_count && !is_stalled; i++) {
        const struct shard_group *group = node->replicas[i]->consensus;
        is_stalled = group != NULL && shard_group_stall(group) == TORC_BUSY;
    }
    health->waits.stalled_ms = is_stalled ? health->waits.stalled_ms + health->pulse.tick_ms : 0;
    return (struct node_wait){.cause = SHARD_SLOW_APPLY,
                              .ms = beyond_ms(health->waits.stalled_ms, health->pulse.tick_ms / 2),
                              .continues = is_stalled};
}

/* ---- The CPU and the links ---- */

/* For how long the loop has not run although a tick was due. A stall begins before that tick, after the last turn. */
static uint32_t lateness_ms(const struct node_health *health)
{
    const struct node_pulse *pulse = &health->pulse;
    uint32_t ms = pulse->at_ms == 0 ? 0 : beyond_ms(health->node->now_ms, pulse->at_ms);
    return ms < pulse->tick_ms ? ms : beyond_ms(health->node->now_ms, pulse->turn_ms);
}

/* The peer echoes only the newest pulse, so a round trip misses a stall on the way there. `unheard_ms` shows it. */
void node_waits_heard(struct node_health *health, const struct node_peer *peer,
                      const Torc__Wire__Pulse *pulse)
{
    const struct node_core *node = health->node;
    struct node_peer_waits *link = &node_peer_health(health, peer)->waits;
    uint64_t ms = pulse->echo_ms == 0 ? 0 : beyond_ms(node->now_ms, pulse->echo_ms);
    if (pulse->echo_ms != 0)
        shard_delays_add(&link->trips, ms);
    ms += beyond_ms(pulse->unheard_ms, health->pulse.tick_ms);
    uint32_t wait_ms = beyond_ms(ms, lateness_ms(health));
    if (wait_ms > link->peak_ms)
        link->peak_ms = wait_ms;
}

/* A link has two ends. By the lower median, a wait counts for this node only if most of its links have that wait. */
static struct node_wait measure_links(struct node_health *health)
{
    const struct node_core *node = health->node;
    uint32_t trips[CLUSTER_MAP_NODES_MAX], peaks[CLUSTER_MAP_NODES_MAX], trip_count = 0,
                                                                         peak_count = 0;
    bool ends_second = node->now_ms / 1000 != health->waits.second;
    health->waits.second = node->now_ms / 1000;
    for (size_t i = 0; i < node->peer_count; i++) {
        struct node_peer_health *peer = &health->peers[i];
        if (node->peers[i].shares_group && !peer->pulse.is_silent)
            trips[trip_count++] = shard_median(peer->waits.trips.ms, SHARD_DELAYS_KEPT);
        if (!ends_second)
            continue;
        if (node->peers[i].shares_group && node->now_ms - peer->pulse.arrived_ms < NODE_SILENT_MS)
            peaks[peak_count++] = peer->waits.peak_ms;
        peer->waits.peak_ms = 0;
    }
    health->waits.link_ms = shard_median(trips, trip_count);
    /* A link that is too narrow for small messages has a queue too. Its node must hand its shards over. */
    health->waits.ignores_links = is_queued(health) && has_sent_much(node);
    return (struct node_wait){.cause = SHARD_SLOW_LINK, .ms = shard_median(peaks, peak_count)};
}

/* ---- The tick ---- */

/* The part of a wait that the load does not explain. The load would follow the shards to any other leader. */
static uint32_t unexplained_ms(const struct node_health *health, struct node_wait wait)
{
    const struct node_core *node = health->node;
    bool is_of_disk = wait.cause != SHARD_SLOW_LINK && wait.cause != SHARD_SLOW_CPU;
    if (may_catch_up(health))
        return 0;
    if (is_of_disk && node->now_ms < node->limits.contended_until_ms && wait.ms < CONTENDED_MS_MAX)
        return 0;
    if (wait.cause == SHARD_SLOW_LINK &&
        (node->now_ms < health->waits.bulk_until_ms || has_sent_much(node)))
        return 0;
    /* Leaders pace their writes by the majority, so they may overrun the store of one follower. */
    if (wait.cause == SHARD_SLOW_APPLY && !health->progress.is_slow && !leads_a_shard(node))
        return 0;
    /* During a long turn the node works, but notices nothing. The wait has ended since its last measurement. */
    uint64_t span_ms =
        (uint64_t)wait.ms + (wait.cause == SHARD_SLOW_LINK ? 1000 : health->pulse.tick_ms);
    uint64_t from_ms = node->now_ms - base_earlier(node->now_ms, span_ms);
    return beyond_ms(wait.ms, base_long_turns_within(&node->long_turns, from_ms, node->now_ms));
}

void node_waits_tick(struct node_health *health)
{
    const struct node_core *node = health->node;
    struct node_waits *waits = &health->waits;
    if (waits->snapshot_bytes != node->counters.snapshot_bytes)
        node_waits_note_bulk(health);
    waits->snapshot_bytes = node->counters.snapshot_bytes;
    uint32_t late_ms = lateness_ms(health), longest_ms = 0;
    const struct node_wait measured[] = {{.cause = SHARD_SLOW_CPU, .ms = late_ms},
                                         measure_syncs(health),
                                         measure_reads(health),
                                         measure_applying(health),
                                         measure_links(health)};
    waits->longest = (struct node_wait){.cause = SHARD_SLOW_NONE};
    for (size_t i = 0; i < sizeof(measured) / sizeof(measured[0]); i++) {
        struct node_wait wait = measured[i];
        if (wait.ms > longest_ms)
            longest_ms = wait.ms;
        if (wait.ms <= SHARD_STALL_MARGIN_MS)
            continue;
        if (late_ms >= wait.ms / 2) /* All work waits while the process gets no CPU. */
            wait.cause = SHARD_SLOW_CPU;
        wait.ms = unexplained_ms(health, wait);
        if (wait.ms > waits->longest.ms)
            waits->longest = wait;
    }
    /* Peers get the explained waits too: a node with such waits would be no better leader. */
    waits->reported_ms = shard_peaks_report(&waits->peaks, longest_ms, node->now_ms);
}
