#include "shard/node/lifecycle/recovery.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/mutant.h"
#include "lib/base/search.h"
#include "shard/machine/format/flushed.h"

struct shard_recovery {
    const struct base_allocator *allocator;
    struct store_kv *kv;
    struct base_pool *pool;
    struct shard_recovered *groups; /* Ascending by group. */
    size_t group_count, groups_capacity;
    bool has_damaged_entry;
};

struct shard_recovery *shard_recovery_new(struct store_kv *kv, struct base_pool *pool,
                                          const struct base_allocator *allocator)
{
    struct shard_recovery *recovery = base_alloc_zero(allocator, sizeof(*recovery));
    recovery->allocator = allocator;
    recovery->kv = kv;
    recovery->pool = pool;
    return recovery;
}

static void empty(struct shard_recovery *recovery, struct shard_recovered *group)
{
    for (size_t i = 0; i < group->entry_count; i++)
        base_buffer_unref(group->entries[i].value);
    base_array_free(recovery->allocator, group->entries, &group->entries_capacity,
                    sizeof(*group->entries));
    base_free(recovery->allocator, (void *)(uintptr_t)group->birth.data, group->birth.size);
}

void shard_recovery_free(struct shard_recovery *recovery)
{
    if (recovery == NULL)
        return;
    for (size_t i = 0; i < recovery->group_count; i++)
        empty(recovery, &recovery->groups[i]);
    base_array_free(recovery->allocator, recovery->groups, &recovery->groups_capacity,
                    sizeof(*recovery->groups));
    base_free(recovery->allocator, recovery, sizeof(*recovery));
}

/* Returns the index of the group, or the one at which it would have to be inserted. */
static size_t position(const struct shard_recovery *recovery, uint32_t group)
{
    size_t at = 0;
    while (at < recovery->group_count && recovery->groups[at].group < group)
        at++;
    return at;
}

static struct shard_recovered *find(struct shard_recovery *recovery, uint32_t group,
                                    uint64_t replica)
{
    size_t at = position(recovery, group);
    if (at == recovery->group_count || recovery->groups[at].group != group ||
        recovery->groups[at].replica != replica)
        return NULL;
    return &recovery->groups[at];
}

/* The log asks this for each damaged entry, and reports no further damage that the flushed state covers. */
uint64_t shard_recovery_flushed(struct shard_recovery *recovery, uint32_t group)
{
    recovery->has_damaged_entry = true;
    return shard_state_flushed_slot(recovery->kv, group);
}

/* Returns the replica that a record belongs to. Its REPLICA record may come later than its other
 * records, because the log copies records that are still needed forward when it frees a segment. */
static struct shard_recovered *find_or_add(struct shard_recovery *recovery, uint32_t group,
                                           uint64_t replica)
{
    size_t at = position(recovery, group);
    if (at < recovery->group_count && recovery->groups[at].group == group) {
        TORC_ASSERT(recovery->groups[at].replica ==
                    replica); /* A group gets another replica only after a DROP. */
        return &recovery->groups[at];
    }
    recovery->groups =
        base_array_reserve(recovery->allocator, recovery->groups, &recovery->groups_capacity,
                           recovery->group_count + 1, sizeof(*recovery->groups));
    memmove(&recovery->groups[at + 1], &recovery->groups[at],
            (recovery->group_count - at) * sizeof(*recovery->groups));
    recovery->group_count++;
    uint64_t flushed = shard_state_flushed_slot(recovery->kv, group);
    recovery->groups[at] = (struct shard_recovered){
        .group = group, .replica = replica, .flushed = flushed, .compacted = flushed};
    return &recovery->groups[at];
}

static void set_birth(struct shard_recovery *recovery, struct shard_recovered *group,
                      struct base_bytes payload)
{
    if (group->birth.size > 0 || payload.size == 0)
        return; /* A second copy, which the log wrote when it freed a segment. */
    uint8_t *birth = base_alloc(recovery->allocator, payload.size);
    memcpy(birth, payload.data, payload.size);
    group->birth = base_bytes_of(birth, payload.size);
}

static void drop_replica(struct shard_recovery *recovery, uint32_t group, uint64_t replica)
{
    struct shard_recovered *found = find(recovery, group, replica);
    if (found == NULL)
        return;
    empty(recovery, found);
    size_t after = (size_t)(found - recovery->groups) + 1;
    memmove(found, found + 1, (recovery->group_count - after) * sizeof(*found));
    recovery->group_count--;
}

static size_t slot_position(const struct shard_recovered *group, uint64_t slot)
{
    size_t count = group->entry_count;
    if (count > 0 && group->entries[count - 1].slot < slot)
        return count; /* Most records come in order. */
    return BASE_LOWER_BOUND(i, count, group->entries[i].slot < slot);
}

/* Keeps the entry of a record. A later record of the same slot replaces it. */
static void add_entry(struct shard_recovery *recovery, struct shard_recovered *group,
                      const struct store_record *record)
{
    size_t at = slot_position(group, record->slot);
    bool replaces = at < group->entry_count && group->entries[at].slot == record->slot;
    struct consensus_entry entry = {.slot = record->slot,
                                    .generation = record->generation,
                                    .origin = record->origin,
                                    .kind = (enum consensus_entry_kind)record->tag};
    if (entry.slot <= group->flushed) {
        consensus_barriers_note(&group->barriers, &entry);
        return;
    }
    /* An earlier process may have had more memory, and the node must start all the same. */
    if (consensus_entry_has_value(entry.kind))
        entry.value = base_buffer_copy_anyway(recovery->pool, record->payload);
    if (replaces) {
        base_buffer_unref(group->entries[at].value);
        group->entries[at] = entry;
        return;
    }
    group->entries =
        base_array_reserve(recovery->allocator, group->entries, &group->entries_capacity,
                           group->entry_count + 1, sizeof(*group->entries));
    memmove(&group->entries[at + 1], &group->entries[at],
            (group->entry_count - at) * sizeof(*group->entries));
    group->entries[at] = entry;
    group->entry_count++;
}

static void remove_entry(struct shard_recovered *group, uint64_t slot)
{
    size_t at = slot_position(group, slot);
    if (at == group->entry_count || group->entries[at].slot != slot)
        return;
    base_buffer_unref(group->entries[at].value);
    group->entry_count--;
    memmove(&group->entries[at], &group->entries[at + 1],
            (group->entry_count - at) * sizeof(*group->entries));
}

/* Accepting at a generation is also a promise of it. */
static void raise_promise(struct shard_recovered *group, struct base_generation generation)
{
    if (base_generation_compare(generation, group->promised) > 0)
        group->promised = generation;
}

void shard_recovery_record(struct shard_recovery *recovery, const struct store_record *record)
{
    if (record->kind == STORE_RECORD_DROP) {
        drop_replica(recovery, record->group, record->replica);
        return;
    }
    struct shard_recovered *group = find_or_add(recovery, record->group, record->replica);
    switch (record->kind) {
    case STORE_RECORD_REPLICA:
        set_birth(recovery, group, record->payload);
        break;
    case STORE_RECORD_PROMISE:
        raise_promise(group, record->generation);
        break;
    case STORE_RECORD_ENTRY:
        if (!TORC_MUTANT(PROMISE_LOST_AT_RECOVERY))
            raise_promise(group, record->generation);
        add_entry(recovery, group, record);
        break;
    case STORE_RECORD_LEARNED:
        add_entry(recovery, group, record);
        break;
    case STORE_RECORD_MARK:
        if (record->slot > group->decided)
            group->decided = record->slot;
        break;
    case STORE_RECORD_DAMAGE:
        shard_recovery_damaged(recovery, record->group, record->replica, record->slot);
        break;
    case STORE_RECORD_DROP:
        break; /* Returned above. */
    }
}

void shard_recovery_damaged(struct shard_recovery *recovery, uint32_t group, uint64_t replica,
                            uint64_t slot)
{
    struct shard_recovered *found = find_or_add(recovery, group, replica);
    found->damaged = true;
    found->damaged_slot = slot;
    /* The damaged record has replaced any earlier one of its slot, whose value may never have been
     * chosen. A later mark would make the replica apply that value, and teach it to others. */
    remove_entry(found, slot);
}

void shard_recovery_loadable(struct shard_recovery *recovery, uint32_t group, uint64_t first_slot)
{
    size_t at = position(recovery, group);
    if (at == recovery->group_count || recovery->groups[at].group != group)
        return;
    struct shard_recovered *found = &recovery->groups[at];
    if (first_slot > 0 && first_slot - 1 < found->compacted)
        found->compacted = first_slot - 1;
    /* A damaged entry may be a barrier, or have replaced one. A wrong list would contradict sound replicas. */
    if (recovery->has_damaged_entry)
        found->barriers = (struct consensus_barriers){.after = found->flushed};
}

size_t shard_recovery_count(const struct shard_recovery *recovery)
{
    return recovery->group_count;
}

const struct shard_recovered *shard_recovery_at(const struct shard_recovery *recovery, size_t index)
{
    TORC_ASSERT(index < recovery->group_count);
    return &recovery->groups[index];
}
