#include "admin/backup/cut.h"

#include <stdarg.h>
#include <string.h>
#include <sys/random.h>

#include "admin/cli/report.h"
#include "base/alloc.h"
#include "base/assert.h"

enum {
    STEP_TIMEOUT_MS = 1000,
    READ_TIMEOUT_MS = 20000,
    KEEP_INTERVAL_MS = 10000,
    ROW_HEAD_SIZE = 8
};

__attribute__((format(printf, 2, 3))) static bool fail(struct admin_cut *cut, const char *format,
                                                       ...)
{
    va_list arguments;
    va_start(arguments, format);
    if (cut->failure[0] == '\0')
        vsnprintf(cut->failure, sizeof(cut->failure), format, arguments);
    va_end(arguments);
    return false;
}

/* *ret_rows is valid until the node is asked again. */
static bool ask(struct admin_cut *cut, const struct admin_cut_node *node,
                Torc__Wire__Backup *request, struct base_bytes *ret_rows)
{
    bool is_urgent = request->step != TORC__WIRE__BACKUP__STEP__READ &&
                     request->step != TORC__WIRE__BACKUP__STEP__KEEP;
    const struct admin_question question = {.address = node->node.address,
                                            .type = WIRE_TYPE_BACKUP,
                                            .body = &request->base,
                                            .answer_type = WIRE_TYPE_BACKUP_REPLY,
                                            .timeout_ms =
                                                is_urgent ? STEP_TIMEOUT_MS : READ_TIMEOUT_MS};
    struct wire_envelope answer;
    request->cut = cut->id;
    request->id = ++cut->questions;
    if (admin_caller_ask(node->caller, &question, &answer) != TORC_OK ||
        answer.node != node->node.id)
        return fail(cut, "node %u does not answer", node->node.id);
    Torc__Wire__Result *result =
        torc__wire__result__unpack(NULL, answer.body.size, answer.body.data);
    if (result == NULL)
        return fail(cut, "the answer of node %u cannot be read", node->node.id);
    bool good = result->id == request->id && result->status == TORC_OK;
    cut->is_busy |= result->status == TORC_BUSY;
    if (!good)
        fail(cut, "node %u %s", node->node.id,
             result->id == request->id ? result->text : "answers too late");
    torc__wire__result__free_unpacked(result, NULL);
    *ret_rows = answer.payload;
    return good;
}

static bool ask_all(struct admin_cut *cut, Torc__Wire__Backup__Step step)
{
    Torc__Wire__Backup request = TORC__WIRE__BACKUP__INIT;
    struct base_bytes none;
    bool good = true;
    request.step = step;
    cut->kept_ms = admin_now_ms();
    for (size_t i = 0; i < cut->node_count && (good || step == TORC__WIRE__BACKUP__STEP__END); i++)
        good &= ask(cut, &cut->nodes[i], &request, &none);
    return good;
}

/* ---- Taking it ---- */

static struct base_generation generation_of(const Torc__Wire__ReplicaStatus *replica)
{
    if (replica == NULL || replica->generation == NULL || replica->lost)
        return (struct base_generation){0};
    return (struct base_generation){.round = replica->generation->round,
                                    .node = replica->generation->node,
                                    .incarnation = replica->generation->incarnation};
}

/* A leader with a hole from before its sums would pass every check of its own. */
static bool check_first_count(struct admin_cut *cut, const struct admin_view *view,
                              const struct cluster_map_group *group)
{
    for (uint32_t i = 0; i < group->replica_count; i++) {
        const Torc__Wire__ReplicaStatus *replica = admin_view_replica(view, &group->replicas[i]);
        if (replica != NULL && replica->count_differs)
            return fail(cut,
                        "shard %u has other rows on node %u than on its leader, which `torc-admin "
                        "verify` shows",
                        group->id, group->replicas[i].node);
    }
    return true;
}

static bool note_leaders(struct admin_cut *cut, const struct admin_view *view)
{
    for (uint32_t g = 1; g < view->map.group_count; g++) {
        const struct cluster_map_replica *leader = admin_view_leader(view, &view->map.groups[g]);
        if (leader == NULL)
            return fail(cut, "shard %u has no leader", view->map.groups[g].id);
        if (!check_first_count(cut, view, &view->map.groups[g]))
            return false;
        const Torc__Wire__ReplicaStatus *status = admin_view_replica(view, leader);
        cut->lacks_sums |= view->map.feature_level < CLUSTER_LEVEL_GUARDS || status->counting;
        size_t at = 0;
        while (at < cut->node_count && cut->nodes[at].node.id != leader->node)
            at++;
        if (at == cut->node_count)
            cut->nodes[cut->node_count++] =
                (struct admin_cut_node){*cluster_map_find_node(&view->map, leader->node),
                                        admin_caller_new(&view->map.cluster)};
        cut->shards[cut->shard_count] = view->map.groups[g].id;
        cut->leaders[cut->shard_count] = &cut->nodes[at];
        cut->generations[cut->shard_count++] = generation_of(status);
    }
    return true;
}

/* Whether most voters still have the leader's generation. Then no other leader has answered a
 * client so far. */
static bool has_led_throughout(const struct admin_view *view, uint32_t shard,
                               struct base_generation generation)
{
    size_t at, voters = 0, loyal = 0;
    const Torc__Wire__ReplicaStatus *leader = admin_status_leader(&view->status, shard, &at);
    if (leader == NULL || base_generation_compare(generation_of(leader), generation) != 0)
        return false;
    for (size_t i = 0; i < leader->n_members; i++) {
        const struct cluster_map_replica member = {.id = leader->members[i]->id,
                                                   .node = leader->members[i]->node};
        if (!leader->members[i]->voter)
            continue;
        voters++;
        loyal += base_generation_compare(generation_of(admin_view_replica(view, &member)),
                                         generation) == 0;
    }
    return loyal > voters / 2;
}

bool admin_cut_take(struct admin_cut *cut, struct admin_view *view)
{
    memset(cut, 0, sizeof(*cut));
    cut->row = base_builder_empty(base_allocator_system());
    TORC_ASSERT(getrandom(&cut->id, sizeof(cut->id), 0) == sizeof(cut->id));
    /* END does nothing here but open the connections, so that clients do not wait for that. */
    if (!note_leaders(cut, view) || !ask_all(cut, TORC__WIRE__BACKUP__STEP__END))
        return false;
    uint64_t began_ms = admin_now_ms();
    if (!ask_all(cut, TORC__WIRE__BACKUP__STEP__HOLD) ||
        !ask_all(cut, TORC__WIRE__BACKUP__STEP__RELEASE))
        return false;
    cut->held_ms = admin_now_ms() - began_ms + 1;
    uint32_t next_group = view->map.next_group;
    admin_view_refresh(view);
    if (view->map.next_group != next_group)
        return fail(cut, "a shard was added");
    for (size_t i = 0; i < cut->shard_count; i++) {
        if (!has_led_throughout(view, cut->shards[i], cut->generations[i]))
            return fail(cut, "shard %u has changed its leader", cut->shards[i]);
        size_t at;
        const Torc__Wire__ReplicaStatus *leader =
            admin_status_leader(&view->status, cut->shards[i], &at);
        cut->clocks[i] = (struct admin_shard_clock){leader->clock, leader->clock_ahead_ms,
                                                    leader->clock_behind_ms};
    }
    return true;
}

void admin_cut_end(struct admin_cut *cut)
{
    (void)ask_all(cut, TORC__WIRE__BACKUP__STEP__END); /* Nodes also give up by themselves. */
    for (size_t i = 0; i < cut->node_count; i++)
        admin_caller_free(cut->nodes[i].caller);
    cut->node_count = 0;
    base_builder_fini(&cut->row);
}

/* ---- Reading it ---- */

static bool take_rows(struct admin_cut *cut, const struct admin_row_range *range,
                      struct base_bytes rows, struct base_bytes *ret_last)
{
    while (rows.size > 0) {
        size_t key_size = rows.size < ROW_HEAD_SIZE ? 0 : base_get_le32(rows.data);
        size_t size =
            key_size == 0 ? SIZE_MAX : ROW_HEAD_SIZE + key_size + base_get_le32(rows.data + 4);
        if (size > rows.size)
            return fail(cut, "rows of shard %u cannot be read", cut->shards[range->shard_at]);
        *ret_last = base_bytes_of(rows.data + ROW_HEAD_SIZE, key_size);
        if (!range->take(range->context, *ret_last,
                         base_bytes_of(ret_last->data + key_size, size - ROW_HEAD_SIZE - key_size)))
            return false;
        rows = base_bytes_of(rows.data + size, rows.size - size);
    }
    return true;
}

static bool is_whole_row(struct base_bytes bytes)
{
    return bytes.size >= ROW_HEAD_SIZE &&
           bytes.size - ROW_HEAD_SIZE >=
               (size_t)base_get_le32(bytes.data) + base_get_le32(bytes.data + 4);
}

/* Asks for the next rows. If the node sends only a piece of a large row, asks for the other pieces too. */
static bool ask_rows(struct admin_cut *cut, const struct admin_cut_node *node,
                     Torc__Wire__Backup *request, struct base_bytes *ret_rows)
{
    cut->row.size = 0;
    do {
        struct base_bytes piece;
        request->row_offset = cut->row.size;
        if (!ask(cut, node, request, &piece))
            return false;
        if (cut->row.size == 0 && (piece.size == 0 || is_whole_row(piece))) {
            *ret_rows = piece;
            return true;
        }
        if (piece.size == 0)
            return fail(cut, "node %u has sent only a part of a row", node->node.id);
        base_builder_append(&cut->row, piece);
        *ret_rows = base_builder_bytes(&cut->row);
    } while (!is_whole_row(*ret_rows));
    return true;
}

bool admin_cut_keep(struct admin_cut *cut)
{
    return admin_now_ms() - cut->kept_ms < KEEP_INTERVAL_MS ||
           ask_all(cut, TORC__WIRE__BACKUP__STEP__KEEP);
}

bool admin_cut_read(struct admin_cut *cut, const struct admin_row_range *range)
{
    /* Has room for every key of the state. It is in use only while no `take` runs. */
    static uint8_t next[2 * UINT16_MAX];
    Torc__Wire__Backup request = TORC__WIRE__BACKUP__INIT;
    request.step = TORC__WIRE__BACKUP__STEP__READ;
    request.takes_pieces = true;
    request.first =
        (ProtobufCBinaryData){range->first.size, (uint8_t *)(uintptr_t)range->first.data};
    request.end = (ProtobufCBinaryData){range->end.size, (uint8_t *)(uintptr_t)range->end.data};
    for (;;) {
        struct base_bytes rows = {0}, last = {0};
        const struct base_allocator *allocator = base_allocator_system();
        if (!admin_cut_keep(cut) || !ask_rows(cut, cut->leaders[range->shard_at], &request, &rows))
            return false;
        if (rows.size == 0)
            return true;
        /* A `take` may read another range, whose answers replace this one. */
        uint8_t *copy = memcpy(base_alloc(allocator, rows.size), rows.data, rows.size);
        bool taken = take_rows(cut, range, base_bytes_of(copy, rows.size), &last);
        if (taken && last.size < sizeof(next))
            memcpy(next, last.data, last.size);
        base_free(allocator, copy, rows.size);
        if (!taken)
            return false;
        if (last.size >= sizeof(next))
            return fail(cut, "shard %u has a key that is too long", cut->shards[range->shard_at]);
        next[last.size] = 0; /* This makes the next higher key. */
        request.first = (ProtobufCBinaryData){last.size + 1, next};
    }
}
