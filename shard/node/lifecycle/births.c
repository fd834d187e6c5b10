/*
 * Builds the replicas that the map wants on this node (docs/adr/0002-birth-of-replicas.md).
 *
 *     REPLICA record is durable ──▶ the map marks the id as used ──▶ consensus starts
 *
 * A replica that forgets a promise must never vote again under its id, so an id starts with an
 * empty log at most once. Both the record and the mark name an incarnation of the node:
 *
 *   - The id is not marked: it has promised nothing. A node that restarts goes on with the birth,
 *     or begins it again.
 *   - The id is marked for another incarnation than the one in the record, or there is no record:
 *     the replica may have voted and has lost its log. It is never built.
 *
 * No birth begins before the disk has a copy of the map: a restarted node with replicas and without
 * a map would know no node to ask.
 */
#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "lib/base/mutant.h"
#include "ring/cluster/codec.h"
#include "ring/cluster/recovery.h"
#include "shard/node/lifecycle/lifecycle_int.h"

/* Returns whether the node would find a map after a crash. Without one it would know no other node
 * that it could ask for the map. */
static bool map_is_kept(const struct node_core *node)
{
    const struct node_replica *placement = node_find_replica(node, CLUSTER_PLACEMENT_GROUP);
    return (placement != NULL && node_is_made_by_init(&placement->birth.group)) ||
           node_map_is_flushed(node);
}

/* ---- The record ---- */

/* Finds this node's replica in the members that the REPLICA record lists. NULL: it is not there. */
static const struct cluster_map_replica *recorded_replica(const struct node_core *node,
                                                          const struct node_replica *replica)
{
    return cluster_map_replica_on(&replica->birth.group, node->config.id);
}

/* Writes into the record which incarnation of the node builds the replica. */
static void set_incarnation(const struct node_core *node, struct cluster_map_group *group)
{
    for (uint32_t i = 0; i < group->replica_count; i++) {
        if (group->replicas[i].node == node->config.id)
            group->replicas[i].used_by = node->config.incarnation;
    }
}

/* Writes the placement group's entry 1, and that it is decided. Both must be in the log batch of
 * the REPLICA record: without them the group would begin with an empty map. */
static void write_first_entry(struct node_core *node, struct node_replica *replica,
                              struct base_buffer *first_entry)
{
    node_replica_lifecycle(node, replica)->first_entry = base_buffer_ref(first_entry);
    struct store_record first = {.kind = STORE_RECORD_LEARNED,
                                 .tag = CONSENSUS_VALUE,
                                 .group = replica->group,
                                 .replica = replica->replica,
                                 .slot = 1,
                                 .generation = {.round = NODE_FIRST_ROUND},
                                 .origin = {.round = NODE_FIRST_ROUND},
                                 .payload = base_buffer_bytes(first_entry)};
    struct store_record mark = {
        .kind = STORE_RECORD_MARK, .group = replica->group, .replica = replica->replica, .slot = 1};
    shard_log_batch_add(node->turn.log, node->allocator, &first, first_entry);
    shard_log_batch_add(node->turn.log, node->allocator, &mark, NULL);
}

/* Does the work of node_begin_birth, and takes over the birth. */
static struct node_replica *record_birth(struct node_core *node, const struct cluster_map *map,
                                         struct cluster_birth birth,
                                         struct base_buffer *first_entry)
{
    const struct cluster_map_group *group = &birth.group;
    if (group->id == CLUSTER_PLACEMENT_GROUP) {
        birth.first_entry_hash =
            first_entry == NULL ? map->birth.hash : base_hash(base_buffer_bytes(first_entry));
        birth.made_ms = map->birth.made_ms;
    }
    if (first_entry == NULL)
        set_incarnation(node, &birth.group);
    struct base_bytes encoded;
    cluster_birth_encode(&birth, node->allocator, &encoded);
    struct base_buffer *payload = base_buffer_copy(node->pool, encoded);
    base_free(node->allocator, (void *)(uintptr_t)encoded.data, encoded.size);
    if (payload == NULL) {
        cluster_birth_fini(&birth);
        return NULL;
    }
    const struct cluster_map_replica *here = cluster_map_replica_on(group, node->config.id);
    struct node_replica *replica = node_add_replica(node, group->id, here->id);
    replica->birth = birth;
    node_replica_enter(replica, NODE_REPLICA_BORN);
    struct store_record record = {.kind = STORE_RECORD_REPLICA,
                                  .group = replica->group,
                                  .replica = replica->replica,
                                  .payload = base_buffer_bytes(payload)};
    shard_log_batch_add(node->turn.log, node->allocator, &record, payload);
    base_buffer_unref(payload);
    if (first_entry != NULL)
        write_first_entry(node, replica, first_entry);
    shard_log_batch_part(node->turn.log, node->allocator,
                         (struct shard_batch_part){replica->group, replica->replica, 0});
    return replica;
}

struct node_replica *node_begin_birth(struct node_core *node, const struct cluster_map *map,
                                      const struct cluster_map_group *group,
                                      struct base_buffer *first_entry)
{
    struct cluster_birth birth;
    cluster_birth_of(map, group->id, node->allocator, &birth);
    return record_birth(node, map, birth, first_entry);
}

/* ---- The start ---- */

static void start_empty(struct node_lifecycle *lifecycle, struct node_replica *replica,
                        const struct consensus_boot *boot)
{
    enum torc_status status = node_start_replica(lifecycle->groups, replica, boot);
    TORC_ASSERT(status == TORC_OK); /* Nothing of it was stored by anybody else. */
}

/* Starts a first replica of the placement group. Its id needs no mark: only `torc-admin init` makes such
 * replicas, together with the first map. */
static void start_placement(struct node_lifecycle *lifecycle, struct node_replica *replica)
{
    struct node_core *node = lifecycle->node;
    struct node_replica_lifecycle *state = node_replica_lifecycle(node, replica);
    struct consensus_entry first = {.slot = 1,
                                    .generation = {.round = NODE_FIRST_ROUND},
                                    .origin = {.round = NODE_FIRST_ROUND},
                                    .kind = CONSENSUS_VALUE,
                                    .value = state->first_entry};
    struct consensus_boot boot = {.decided = 1, .entries = &first, .entry_count = 1};
    start_empty(lifecycle, replica, &boot);
    base_buffer_unref(state->first_entry);
    state->first_entry = NULL;
    node_send_result(node, state->init_route, 0, TORC_OK, "", 0);
}

void node_birth_stored(struct node_lifecycle *lifecycle, struct node_replica *replica)
{
    struct node_core *node = lifecycle->node;
    if (node_replica_lifecycle(node, replica)->first_entry != NULL) {
        start_placement(lifecycle, replica);
        return;
    }
    node_replica_enter(replica, NODE_REPLICA_UNMARKED);
    lifecycle->births_at_ms = node->now_ms;
}

/* Returns whether the log proves that the replica's id was marked as used. Then the replica may
 * have voted, and continues. Otherwise only the map can tell. */
static bool was_marked(const struct node_core *node, const struct node_replica *replica,
                       const struct shard_recovered *recovered)
{
    const struct cluster_map_replica *record = recorded_replica(node, replica);
    /* Earlier versions had the id marked first, and wrote that into the record. Otherwise anything
     * but the record shows that consensus had started. */
    return node_is_made_by_init(&replica->birth.group) || record == NULL || record->used ||
           recovered->damaged || !base_generation_is_none(recovered->promised) ||
           recovered->decided > 0 || recovered->flushed > 0 || recovered->entry_count > 0;
}

enum torc_status node_recover_replica(struct node_lifecycle *lifecycle,
                                      const struct shard_recovered *recovered)
{
    struct node_core *node = lifecycle->node;
    struct node_replica *replica = node_add_replica(node, recovered->group, recovered->replica);
    enum torc_status status =
        cluster_birth_decode(recovered->birth, node->allocator, &replica->birth);
    if (status != TORC_OK)
        return TORC_DAMAGED;
    const struct node_stopped *stopped = node_stopped_of(node, replica);
    if (stopped != NULL && recovered->flushed < cluster_recovery_base(stopped->number))
        node_set_stopped(node, replica, true); /* It was not forced. */
    struct consensus_boot boot = {.generation = recovered->promised,
                                  .barriers = &recovered->barriers,
                                  .decided = recovered->decided,
                                  .compacted = recovered->compacted,
                                  .entries = recovered->entries,
                                  .entry_count = (uint32_t)recovered->entry_count,
                                  .amnesiac = recovered->damaged,
                                  .lease_wait_ms = replica->birth.lease_ms};
    if (boot.lease_wait_ms < node->config.lease_max_ms)
        boot.lease_wait_ms = (uint32_t)node->config.lease_max_ms;
    if (!was_marked(node, replica, recovered)) {
        node_replica_enter(replica, NODE_REPLICA_UNMARKED);
        return TORC_OK;
    }
    node_note_trimmed(replica, recovered->compacted);
    /* Entries that this start replays count towards the next flush. Otherwise a process that dies
     * early again and again would never flush, and would replay more at each start. */
    for (size_t i = 0; i < recovered->entry_count; i++) {
        const struct base_buffer *value = recovered->entries[i].value;
        node_count_replayed(node, STORE_RECORD_HEADER_SIZE + (value == NULL ? 0 : value->size));
    }
    return node_start_replica(lifecycle->groups, replica, &boot);
}

/* ---- An empty replica for a recovery ---- */

/* The id needs no mark, because only one run gives it out. The note is synced before the record. */
static void begin_empty(struct node_core *node, const struct cluster_map_group *group)
{
    struct cluster_birth birth; /* The birth of the placement group has no vnodes. */
    cluster_birth_of(&node->map, CLUSTER_PLACEMENT_GROUP, node->allocator, &birth);
    birth.group = *group;
    struct node_replica *replica = record_birth(node, &node->map, birth, NULL);
    if (replica == NULL)
        return;
    node_note_stopped(node, &(struct node_stopped){.group = replica->group,
                                                   .replica = replica->replica,
                                                   .number = node->fence.hold,
                                                   .has_time = true});
    node_set_stopped(node, replica, true);
}

struct node_replica *node_build_empty(struct node_lifecycle *lifecycle,
                                      const struct cluster_map_group *group)
{
    struct node_core *node = lifecycle->node;
    struct node_replica *replica = node_find_replica(node, group->id);
    TORC_ASSERT(node_holds(node) && group->replica_count == 1);
    if (replica != NULL && replica->replica == group->replicas[0].id &&
        replica->state != NODE_REPLICA_ENDED) {
        if (replica->state == NODE_REPLICA_UNMARKED)
            start_empty(lifecycle, replica, &(struct consensus_boot){0});
        return replica->consensus == NULL ? NULL : replica;
    }
    if (replica != NULL || node_has_remains(lifecycle, group->id))
        node_discard(lifecycle, group->id);
    else if (map_is_kept(node))
        begin_empty(node, group);
    else
        node_flush_map(node);
    return NULL;
}

/* ---- The mark ---- */

enum { MARKS_MAX = 512 }; /* In one turn. */

struct marks {
    Torc__Wire__MarkUsed list[MARKS_MAX], *pointers[MARKS_MAX];
    size_t count;
};

static void add_mark(struct node_core *node, struct marks *marks,
                     const struct node_replica *replica)
{
    const struct cluster_map_replica *record = recorded_replica(node, replica);
    if (marks->count == MARKS_MAX)
        return;
    Torc__Wire__MarkUsed *mark = marks->pointers[marks->count] = &marks->list[marks->count];
    marks->count++;
    torc__wire__mark_used__init(mark);
    mark->replica = replica->replica;
    mark->node = node->config.id;
    mark->incarnation = record == NULL ? 0 : record->used_by;
    mark->storage = (ProtobufCBinaryData){.len = WIRE_ID_SIZE, .data = node->config.storage.bytes};
}

/* Asks the placement group to mark the ids. The answer is the next map. */
static void ask_to_mark(struct node_core *node, struct marks *marks)
{
    Torc__Wire__MarkAllUsed all = TORC__WIRE__MARK_ALL_USED__INIT;
    all.marks = marks->pointers;
    all.n_marks = marks->count;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    place.change_case = TORC__WIRE__PLACE__CHANGE_MARK_ALL_USED;
    place.mark_all_used = &all;
    node_place(node, node_place_target(node), &place);
}

/* Starts the replica if the map marked its id for this record, and gives it up if the mark is for
 * another one. */
static void take_mark(struct node_lifecycle *lifecycle, struct node_replica *replica,
                      const struct cluster_map_replica *wanted)
{
    struct node_core *node = lifecycle->node;
    const struct consensus_boot nothing = {0};
    if (replica->state != NODE_REPLICA_UNMARKED)
        return;
    if (wanted->used_by == recorded_replica(node, replica)->used_by ||
        TORC_MUTANT(USED_REPLICA_BUILT)) {
        start_empty(lifecycle, replica, &nothing);
        return;
    }
    node_replica_enter(replica, NODE_REPLICA_LOST);
    node_set_trouble(node, replica, WIRE_TROUBLE_DATA_LOST);
}

/* Until its handshake has passed, a node may run on an older copy of its disk. The record of a birth would then be on
 * that copy, and the node's own disk could never build the replica. A first start has no older copy, and the only
 * replica of the placement group may have no peer to ask. */
static bool may_ask_to_mark(const struct node_core *node)
{
    const struct cluster_map_group *placement = &node->map.groups[0];
    return node->works_with_peers || node->config.incarnation == 1 ||
           (placement->replica_count == 1 && placement->replicas[0].node == node->config.id);
}

/* Begins and continues births of replicas that the map wants here. Returns whether one waits. */
static bool advance_births(struct node_lifecycle *lifecycle)
{
    struct node_core *node = lifecycle->node;
    bool waiting = false;
    struct marks marks;
    marks.count = 0;
    for (uint32_t g = 0; g < node->map.group_count; g++) {
        const struct cluster_map_group *group = &node->map.groups[g];
        const struct cluster_map_replica *wanted = cluster_map_replica_on(group, node->config.id);
        if (wanted == NULL || node_is_made_by_init(group))
            continue;
        struct node_replica *replica = node_find_replica(node, group->id);
        if (replica == NULL && (!wanted->used || TORC_MUTANT(USED_REPLICA_BUILT)))
            waiting |= node_has_remains(lifecycle, group->id) || !map_is_kept(node) ||
                       node_begin_birth(node, &node->map, group, NULL) == NULL;
        if (replica == NULL || replica->replica != wanted->id ||
            replica->state == NODE_REPLICA_BORN)
            continue;
        if (wanted->used)
            take_mark(lifecycle, replica, wanted);
        else
            add_mark(node, &marks, replica);
    }
    if (marks.count > 0 && (may_ask_to_mark(node) || TORC_MUTANT(NO_GREETING)))
        ask_to_mark(node, &marks);
    return waiting || marks.count > 0;
}

void node_births_turn(struct node_lifecycle *lifecycle)
{
    struct node_core *node = lifecycle->node;
    /* During a hold the map may be from before the recovery. The map that ends the hold begins births again. */
    if (node->now_ms >= lifecycle->births_at_ms)
        lifecycle->births_at_ms = !node_holds(node) && advance_births(lifecycle)
                                      ? node->now_ms + NODE_PLACE_INTERVAL_MS
                                      : BASE_NEVER;
}

void node_births_retry_by(struct node_lifecycle *lifecycle, uint64_t at_ms)
{
    if (lifecycle->births_at_ms != BASE_NEVER)
        lifecycle->births_at_ms = base_earlier(lifecycle->births_at_ms, at_ms);
}
