#include "shard/group/group.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/mutant.h"
#include "ring/cluster/map.h"
#include "shard/machine/format/keys.h"

enum {
    GROUP_STALL_RETRY_MS = 5,
    GROUP_BATCH_KEPT_MAX = 16 << 20, /* The memory of a larger batch is freed once it is written. */
};

/* The next thing that shard_group_turn does. */
enum stage {
    STAGE_CONSENSUS = 0, /* Take the outputs of consensus. */
    STAGE_APPLY,         /* Return decided entries one by one, and write each full batch. */
    STAGE_END,           /* End the turn. */
};

struct shard_group {
    const struct base_allocator *allocator;
    struct store_kv *kv;
    struct shard_group_config config;
    struct consensus *consensus;

    /* Decided entries that are not applied. Each has a reference to its value. */
    struct consensus_apply *queue;
    size_t queue_first, queue_count, queue_capacity;

    /* Changes of applied entries. Between turns it is empty, unless the store has refused it. */
    struct store_batch *batch;
    uint64_t batch_slot;    /* Last slot in the batch. 0: the batch is empty. */
    size_t batch_bytes;     /* Size of the entries in the batch. */
    enum torc_status stall; /* Why the store has refused the batch. TORC_OK: it has not. */
    uint64_t stored_size;

    enum stage stage; /* STAGE_CONSENSUS between turns. */
    /* The caller has reads in the memory of consensus. A step would invalidate them. */
    bool reads_lent;
    bool entry_lent;  /* The caller is applying the first entry of the queue. */
    bool lacks_rows;  /* That entry cannot be applied in this turn. */
    bool lacked_rows; /* The last turn ended with lacks_rows. */
    uint64_t marked;  /* Last decided mark that was given to the log. */
    uint64_t logged_seq,
        stored_seq; /* The last persist_seq given to the log, and the last durable one. */
    uint64_t pause_slot, resume_at_ms; /* See shard_group_pause_after. BASE_NEVER: no pause. */
    uint64_t wake_at;
    enum torc_status trouble; /* Why the group has stopped. TORC_OK: it has not. */
    struct shard_history history;
};

enum consensus_protocol shard_group_protocol(uint32_t consensus)
{
    TORC_ASSERT(consensus == CLUSTER_CONSENSUS_PAXOS || consensus == CLUSTER_CONSENSUS_RAFT);
    return consensus == CLUSTER_CONSENSUS_RAFT ? CONSENSUS_RAFT : CONSENSUS_PAXOS;
}

void shard_group_consensus_config(const struct shard_group_config *config,
                                  struct consensus_config *ret_consensus)
{
    *ret_consensus = (struct consensus_config){
        .replica = config->replica,
        .node = config->node,
        .incarnation = config->incarnation,
        .members = config->members,
        .member_count = config->member_count,
        .members_order = config->members_order,
        .members_swap = config->members_swap,
        .rest_interval_ms = config->timing.rest_interval_ms,
        .heartbeat_interval_ms = config->timing.heartbeat_interval_ms,
        .election_timeout_ms = config->timing.election_timeout_ms,
        .retransmit_timeout_ms = config->timing.retransmit_timeout_ms,
        .lease_ms = config->timing.lease_ms,
        .clock_drift_per_mille = config->timing.clock_drift_per_mille,
        .window_entries_max = config->timing.window_entries_max,
        .window_bytes_max = config->timing.window_bytes_max,
        .cache_bytes_max = config->timing.cache_bytes_max,
        .message_bytes_max = config->timing.message_bytes_max,
        .reads_max = config->timing.reads_max,
        .seed = config->seed,
    };
}

/* The log drops only entries that the flushed state has. But RocksDB takes a MANIFEST whose end is
 * cut off or damaged for an unfinished write, and opens an older state. The replica would then vote
 * as if it had never accepted the entries in between. */
static bool has_lost_entries(const struct consensus_boot *boot)
{
    if (boot->installing || boot->amnesiac || boot->decided <= boot->applied)
        return false;
    uint64_t count = boot->decided - boot->applied;
    return count > boot->entry_count || boot->entries[count - 1].slot != boot->decided;
}

enum torc_status shard_group_new(const struct shard_group_config *config,
                                 const struct consensus_boot *boot, struct store_kv *kv,
                                 const struct base_allocator *allocator, uint64_t now_ms,
                                 struct shard_group **ret_group)
{
    struct consensus_config consensus;
    shard_group_consensus_config(config, &consensus);
    enum torc_status status = consensus_config_check(&consensus);
    if (status != TORC_OK)
        return status;
    if (has_lost_entries(boot))
        return TORC_DAMAGED;
    struct shard_group *group = base_alloc_zero(allocator, sizeof(*group));
    group->resume_at_ms = BASE_NEVER;
    group->allocator = allocator;
    group->kv = kv;
    group->config = *config;
    group->config.members = NULL; /* Consensus has the only copy. */
    group->consensus = consensus_new(consensus_protocol_type(config->protocol), allocator,
                                     &consensus, boot, now_ms);
    group->batch = store_batch_new(allocator);
    group->wake_at = now_ms;
    *ret_group = group;
    return TORC_OK;
}

void shard_group_trim(struct shard_group *group, size_t keep_max)
{
    store_batch_trim(group->batch, keep_max);
}

void shard_group_free(struct shard_group *group)
{
    if (group == NULL)
        return;
    for (size_t i = 0; i < group->queue_count; i++)
        base_buffer_unref(group->queue[group->queue_first + i].entry.value);
    base_array_free(group->allocator, group->queue, &group->queue_capacity, sizeof(*group->queue));
    store_batch_free(group->batch);
    consensus_free(group->consensus);
    base_free(group->allocator, group, sizeof(*group));
}

enum torc_status shard_group_step(struct shard_group *group, const struct consensus_event *event)
{
    TORC_ASSERT(!group->reads_lent);
    if (group->trouble != TORC_OK)
        return TORC_DAMAGED;
    if (event->type == CONSENSUS_PERSISTED)
        group->stored_seq = event->u.persisted_seq;
    return consensus_step(group->consensus, event);
}

enum torc_status shard_group_propose(struct shard_group *group, struct base_buffer *value,
                                     uint64_t now_ms)
{
    struct consensus_event event = {
        .type = CONSENSUS_PROPOSE, .now_ms = now_ms, .u.propose = value};
    return shard_group_step(group, &event);
}

enum torc_status shard_group_change(struct shard_group *group,
                                    const struct consensus_members *members, struct base_pool *pool,
                                    uint64_t now_ms)
{
    uint8_t encoded[CONSENSUS_MEMBERS_SIZE_MAX];
    size_t size = consensus_members_write(members, encoded);
    struct base_buffer *value = base_buffer_copy(pool, base_bytes_of(encoded, size));
    if (value == NULL)
        return TORC_BUSY;
    struct consensus_event event = {.type = CONSENSUS_CHANGE, .now_ms = now_ms, .u.propose = value};
    enum torc_status status = shard_group_step(group, &event);
    base_buffer_unref(value);
    return status;
}

enum torc_status shard_group_read(struct shard_group *group, uint64_t id,
                                  enum consensus_read_mode mode, uint64_t now_ms)
{
    struct consensus_event event = {
        .type = CONSENSUS_READ, .now_ms = now_ms, .u.read = {.id = id, .mode = mode}};
    return shard_group_step(group, &event);
}

bool shard_group_lease_holds(const struct shard_group *group, uint64_t now_ms)
{
    return group->trouble == TORC_OK && consensus_lease_holds(group->consensus, now_ms);
}

/* ---- Records and messages ---- */

static enum store_record_kind record_kind(enum consensus_record_kind kind)
{
    switch (kind) {
    case CONSENSUS_RECORD_GENERATION:
        return STORE_RECORD_PROMISE;
    case CONSENSUS_RECORD_ENTRY:
        return STORE_RECORD_ENTRY;
    case CONSENSUS_RECORD_DECIDED:
        return STORE_RECORD_LEARNED;
    }
    torc_assert_fail("record kind", __FILE__, __LINE__);
}

bool shard_group_log_mark(const struct shard_group *group, struct shard_log_batch *batch)
{
    const struct store_record mark = {.kind = STORE_RECORD_MARK,
                                      .group = group->config.id,
                                      .replica = group->config.replica,
                                      .slot = group->marked};
    if (mark.slot != 0)
        shard_log_batch_add(batch, group->allocator, &mark, NULL);
    return mark.slot != 0;
}

/* Adds the group's records to the node's log batch, and then the decided mark. Recovery applies a
 * slot only if a mark covers it. The log keeps a batch completely or not at all, so a mark is never
 * there without the records before it. */
static void collect_records(struct shard_group *group, const struct consensus_ready *ready,
                            struct shard_turn *turn)
{
    if (ready->persist_seq == 0)
        return;
    group->logged_seq = ready->persist_seq;
    for (uint32_t i = 0; i < ready->record_count; i++) {
        const struct consensus_entry *entry = &ready->records[i].entry;
        struct store_record record = {.kind = record_kind(ready->records[i].kind),
                                      .group = group->config.id,
                                      .replica = group->config.replica,
                                      .slot = entry->slot,
                                      .generation = entry->generation,
                                      .origin = entry->origin,
                                      .tag = (uint8_t)entry->kind};
        if (entry->value != NULL)
            record.payload = base_buffer_bytes(entry->value);
        shard_log_batch_add(turn->log, group->allocator, &record, entry->value);
    }
    if (ready->mark > group->marked) {
        group->marked = ready->mark;
        (void)shard_group_log_mark(group, turn->log);
    }
    shard_log_batch_part(
        turn->log, group->allocator,
        (struct shard_batch_part){group->config.id, group->config.replica, ready->persist_seq});
}

static void collect_messages(struct shard_group *group, const struct consensus_ready *ready,
                             struct shard_turn *turn)
{
    for (uint32_t i = 0; i < ready->message_count; i++) {
        const struct consensus_message *message = &ready->messages[i];
        struct shard_codec_outbox *outbox = turn->outbox(turn->context, message->node);
        if (outbox != NULL)
            shard_codec_outbox_add(outbox, group->config.id, message);
    }
}

/* ---- Applying ---- */

static void queue_applies(struct shard_group *group, const struct consensus_ready *ready)
{
    if (ready->apply_count == 0)
        return;
    if (group->queue_count == 0)
        group->queue_first = 0;
    size_t end = group->queue_first + group->queue_count;
    if (end + ready->apply_count > group->queue_capacity && group->queue_first > 0) {
        memmove(group->queue, group->queue + group->queue_first,
                group->queue_count * sizeof(*group->queue));
        group->queue_first = 0;
        end = group->queue_count;
    }
    group->queue = base_array_reserve(group->allocator, group->queue, &group->queue_capacity,
                                      end + ready->apply_count, sizeof(*group->queue));
    for (uint32_t i = 0; i < ready->apply_count; i++) {
        group->queue[end + i] = ready->apply[i];
        if (ready->apply[i].entry.value != NULL)
            base_buffer_ref(ready->apply[i].entry.value);
    }
    group->queue_count += ready->apply_count;
}

void shard_group_pause_after(struct shard_group *group, uint64_t slot, uint64_t until_ms)
{
    group->pause_slot = slot;
    group->resume_at_ms = until_ms;
}

static bool has_entry_due(const struct shard_group *group)
{
    return group->queue_count > 0 && !group->lacks_rows &&
           (group->resume_at_ms == BASE_NEVER ||
            group->queue[group->queue_first].entry.slot <= group->pause_slot);
}

/* A batch takes entries up to about apply_bytes_max, and none after the store has refused it. */
static bool batch_takes_entry(const struct shard_group *group)
{
    return has_entry_due(group) && group->batch_bytes < group->config.apply_bytes_max &&
           !shard_group_is_stalled(group);
}

static struct shard_apply lend_entry(struct shard_group *group)
{
    const struct consensus_apply *next = &group->queue[group->queue_first];
    struct shard_apply apply = {
        .slot = next->entry.slot, .barrier = next->barrier, .effective = next->effective};
    if (next->effective)
        apply.entry = base_buffer_bytes(next->entry.value);
    if (next->changes_members && !TORC_MUTANT(MEMBERS_UNSTORED)) {
        uint8_t key[SHARD_KEY_STATE_SIZE];
        shard_key_members_write(key, group->config.id);
        store_batch_put(group->batch, base_bytes_of(key, sizeof(key)),
                        base_buffer_bytes(next->entry.value));
    }
    group->entry_lent = true;
    return apply;
}

void shard_group_applied(struct shard_group *group, enum torc_status status)
{
    TORC_ASSERT(group->entry_lent);
    group->entry_lent = false;
    group->lacks_rows = status == TORC_IO;
    TORC_ASSERT(!group->lacks_rows || group->queue[group->queue_first].effective);
    if (group->lacks_rows)
        return;
    if (status != TORC_OK) {
        group->trouble = status;
        return;
    }
    const struct consensus_apply *applied = &group->queue[group->queue_first];
    const struct consensus_entry *entry = &applied->entry;
    /* An entry without effect may have no value. gcc 14 and 15 compile `(flag ? size : 0) + 1` to a
     * multiplication by the flag, which reads the size through NULL. */
    if (applied->effective)
        group->batch_bytes += entry->value->size;
    group->batch_bytes++;
    group->batch_slot = entry->slot;
    base_buffer_unref(entry->value);
    group->queue_first++;
    group->queue_count--;
}

/* Writes the batch to the state store. False: the store refused it, and the group is stalled. */
static bool write_batch(struct shard_group *group, uint64_t now_ms, struct shard_applied *ret_sizes)
{
    size_t size = store_batch_size(group->batch);
    enum torc_status status = store_kv_write(group->kv, group->batch);
    if (status != TORC_OK && !TORC_MUTANT(REFUSED_BATCH_FORGOTTEN)) {
        group->stall = status;
        return false;
    }
    group->stall = TORC_OK;
    *ret_sizes = (struct shard_applied){.logged_size = group->batch_bytes,
                                        .stored_size =
                                            size > group->batch_bytes ? size : group->batch_bytes};
    group->stored_size += ret_sizes->stored_size;
    struct consensus_event event = {
        .type = CONSENSUS_APPLIED, .now_ms = now_ms, .u.applied_slot = group->batch_slot};
    if (store_batch_size(group->batch) > GROUP_BATCH_KEPT_MAX) {
        store_batch_free(group->batch);
        group->batch = store_batch_new(group->allocator);
    }
    store_batch_clear(group->batch);
    group->batch_slot = 0;
    group->batch_bytes = 0;
    status = consensus_step(group->consensus, &event);
    TORC_ASSERT(status == TORC_OK);
    return true;
}

/* ---- The turn ---- */

static void collect_load(struct shard_group *group, const struct consensus_ready *ready,
                         struct shard_turn *turn)
{
    if (ready->load_first == 0)
        return;
    turn->loads = base_array_reserve(group->allocator, turn->loads, &turn->loads_capacity,
                                     turn->load_count + 1, sizeof(*turn->loads));
    turn->loads[turn->load_count++] = (struct shard_load){
        .group = group->config.id, .first = ready->load_first, .last = ready->load_last};
}

static bool has_to_apply(const struct shard_group *group)
{
    return has_entry_due(group) || group->batch_slot != 0;
}

static void take_outputs(struct shard_group *group, const struct consensus_ready *ready,
                         struct shard_turn *turn)
{
    group->wake_at = ready->wake_at_ms;
    collect_records(group, ready, turn);
    collect_messages(group, ready, turn);
    collect_load(group, ready, turn);
    queue_applies(group, ready);
}

enum shard_group_event shard_group_turn(struct shard_group *group, struct shard_turn *turn,
                                        struct shard_group_output *ret_output)
{
    TORC_ASSERT(!group->entry_lent);
    group->reads_lent = false;
    if (group->resume_at_ms <= turn->now_ms)
        group->resume_at_ms = BASE_NEVER;
    while (group->stage != STAGE_END && group->trouble == TORC_OK) {
        if (group->stage == STAGE_CONSENSUS) {
            struct consensus_ready ready;
            consensus_ready(group->consensus, &ready);
            take_outputs(group, &ready, turn);
            group->stage = has_to_apply(group) && !turn->is_held ? STAGE_APPLY : STAGE_END;
            if (ready.read_count > 0) {
                ret_output->reads = ready.reads;
                ret_output->read_count = ready.read_count;
                group->reads_lent = true;
                return SHARD_GROUP_READS;
            }
        } else if (!has_to_apply(group)) {
            /* Applied entries make reads safe and free the window: look for new outputs. */
            group->stage = STAGE_CONSENSUS;
        } else if (shard_turn_is_full(turn) && group->batch_slot == 0) {
            group->wake_at = turn->now_ms;
            group->stage = STAGE_END;
        } else if (batch_takes_entry(group) && !shard_turn_is_full(turn)) {
            ret_output->apply = lend_entry(group);
            ret_output->batch = group->batch;
            return SHARD_GROUP_DECIDED;
        } else if (write_batch(group, turn->now_ms, &ret_output->sizes)) {
            return SHARD_GROUP_APPLIED;
        } else {
            group->stage = STAGE_END;
        }
    }
    group->stage = STAGE_CONSENSUS;
    group->lacked_rows = group->lacks_rows;
    group->lacks_rows = false;
    uint64_t retry_at = turn->now_ms + GROUP_STALL_RETRY_MS;
    if (shard_group_is_stalled(group) && group->wake_at > retry_at)
        group->wake_at = retry_at;
    if (group->wake_at > group->resume_at_ms)
        group->wake_at = group->resume_at_ms;
    return SHARD_GROUP_IDLE;
}

uint64_t shard_group_wake_at(const struct shard_group *group)
{
    return group->trouble == TORC_OK ? group->wake_at : BASE_NEVER;
}

/* Consensus does not know that the group has stopped, and may still report that it leads. */
void shard_group_info(const struct shard_group *group, struct consensus_info *ret_info)
{
    consensus_info(group->consensus, ret_info);
    if (group->trouble == TORC_OK)
        return;
    ret_info->role = CONSENSUS_FOLLOWER;
    ret_info->serving = false;
    ret_info->leader = 0;
    ret_info->leader_node = 0;
}

const struct consensus_counters *shard_group_counters(const struct shard_group *group)
{
    return consensus_counters(group->consensus);
}

const struct consensus_entry *shard_group_entry_at(const struct shard_group *group, uint64_t slot)
{
    return consensus_entry_at(group->consensus, slot);
}

uint64_t shard_group_stored_size(const struct shard_group *group)
{
    return group->stored_size;
}

uint32_t shard_group_id(const struct shard_group *group)
{
    return group->config.id;
}

uint64_t shard_group_replica(const struct shard_group *group)
{
    return group->config.replica;
}

const struct consensus_members *shard_group_members(const struct shard_group *group)
{
    return consensus_members(group->consensus);
}

const struct consensus_members *shard_group_applied_members(const struct shard_group *group)
{
    return consensus_applied_members(group->consensus);
}

void shard_group_progress(const struct shard_group *group, struct consensus_progress *ret_progress)
{
    uint32_t count = consensus_progress(group->consensus, ret_progress);
    TORC_ASSERT(count == shard_group_members(group)->count);
}

const struct consensus_member *shard_group_member_on(const struct shard_group *group, uint32_t node)
{
    const struct consensus_members *members = shard_group_members(group);
    for (uint32_t i = 0; i < members->count; i++) {
        if (members->list[i].node == node)
            return &members->list[i];
    }
    return NULL;
}

uint32_t shard_group_voters(const struct shard_group *group,
                            uint32_t ret_nodes[CONSENSUS_MEMBERS_MAX])
{
    const struct consensus_members *members = shard_group_members(group);
    uint32_t count = 0;
    for (uint32_t i = 0; i < members->count; i++) {
        if (members->list[i].voter)
            ret_nodes[count++] = members->list[i].node;
    }
    return count;
}

enum torc_status shard_group_trouble(const struct shard_group *group)
{
    return group->trouble;
}

enum torc_status shard_group_stall(const struct shard_group *group)
{
    return group->stall;
}

void shard_group_end(struct shard_group *group)
{
    group->trouble = TORC_NOT_FOUND;
}

bool shard_group_is_stalled(const struct shard_group *group)
{
    return group->stall != TORC_OK;
}

bool shard_group_is_idle(const struct shard_group *group)
{
    return group->stored_seq == group->logged_seq && group->queue_count == 0 &&
           group->batch_slot == 0;
}

static enum shard_holdup holdup_of(const struct shard_group *group,
                                   const struct consensus_info *info)
{
    bool syncs = group->stored_seq != group->logged_seq;
    if (shard_group_is_stalled(group))
        return SHARD_HOLDUP_STALL;
    if (!info->serving || info->transferring)
        return SHARD_HOLDUP_LEADERSHIP;
    if (group->queue_count > 0)
        return group->lacked_rows ? SHARD_HOLDUP_ROWS : SHARD_HOLDUP_TURN;
    if (info->decided > info->applied)
        return SHARD_HOLDUP_SYNC; /* Consensus hands out an entry once its own record is durable. */
    if (info->inflight > 0)
        return syncs ? SHARD_HOLDUP_SYNC_UNDECIDED : SHARD_HOLDUP_FOLLOWERS;
    return SHARD_HOLDUP_NONE;
}

void shard_group_note_holdup(struct shard_group *group, const struct consensus_info *info,
                             uint64_t now_ms)
{
    shard_history_note(&group->history, holdup_of(group, info), now_ms);
}

const struct shard_history *shard_group_history(const struct shard_group *group)
{
    return &group->history;
}

void shard_group_check(const struct shard_group *group)
{
    consensus_check(group->consensus);
    TORC_ASSERT(group->trouble != TORC_OK ||
                shard_group_is_stalled(group) == (group->batch_slot != 0));
    for (size_t i = 1; i < group->queue_count; i++) {
        const struct consensus_apply *apply = &group->queue[group->queue_first + i];
        TORC_ASSERT(apply->entry.slot == apply[-1].entry.slot + 1);
    }
}
