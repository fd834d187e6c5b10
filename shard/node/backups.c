/*
 * Keeps views of the store for backups, and sends their rows. admin/backup/README.md has the protocol.
 */
#include <string.h>

#include "shard/node/node_int.h"

enum { HOLD_MS_MAX = 1000, UNUSED_MS_MAX = 60000, ROWS_SIZE = 256 << 10, ROW_HEAD_SIZE = 8 };

static void end_hold(struct shard_node *node, struct node_backup *backup)
{
    if (backup->holds_until_ms == 0)
        return;
    backup->holds_until_ms = 0;
    node->turn.is_held = false;
    for (size_t i = 0; i < node->replica_count; i++)
        node->replicas[i]->dirty = true;
}

static void end_backup(struct shard_node *node, struct node_backup *backup)
{
    end_hold(node, backup);
    store_snapshot_release(node->kv, backup->view);
    *backup = node->backups[--node->backup_count];
}

/* The next two functions return NULL, or the end of a sentence that begins with "node N". */
static const char *hold(struct shard_node *node, uint64_t cut)
{
    if (node->backup_count == NODE_BACKUPS_MAX || node->turn.is_held)
        return "is busy with other backups; it drops one that was interrupted after a minute";
    for (size_t i = 0; i < node->replica_count; i++) {
        const struct shard_group *group = node->replicas[i]->consensus;
        /* The state machine of a stalled group is ahead of the store. */
        if (group != NULL && shard_group_is_stalled(group))
            return "waits for its disk";
    }
    node->backups[node->backup_count++] =
        (struct node_backup){.cut = cut,
                             .view = store_kv_snapshot(node->kv),
                             .holds_until_ms = node->now_ms + HOLD_MS_MAX,
                             .used_ms = node->now_ms};
    node->turn.is_held = true;
    return NULL;
}

struct rows {
    uint8_t *bytes;
    size_t size, capacity;
};

static const char *read_rows(struct shard_node *node, const struct node_backup *backup,
                             const Torc__Wire__Backup *request, struct rows *rows)
{
    struct base_bytes first = base_bytes_of(request->first.data, request->first.len);
    struct base_bytes end = base_bytes_of(request->end.data, request->end.len), key, value;
    if (first.size == 0 || base_bytes_compare(first, end) >= 0)
        return "was asked for an empty range";
    struct store_iterator *iterator = store_kv_iterate(node->kv, backup->view, first, end);
    enum torc_status status = TORC_OK;
    while (rows->size < ROWS_SIZE &&
           (status = store_iterator_next(iterator, &key, &value)) == TORC_OK) {
        size_t size = ROW_HEAD_SIZE + key.size + value.size;
        rows->bytes =
            base_array_reserve(node->allocator, rows->bytes, &rows->capacity, rows->size + size, 1);
        uint8_t *at = rows->bytes + rows->size;
        base_put_le32(at, (uint32_t)key.size);
        base_put_le32(at + 4, (uint32_t)value.size);
        memcpy(at + ROW_HEAD_SIZE, key.data, key.size);
        if (value.size > 0)
            memcpy(at + ROW_HEAD_SIZE + key.size, value.data, value.size);
        rows->size += size;
    }
    store_iterator_free(iterator);
    return status == TORC_OK || status == TORC_NOT_FOUND ? NULL : "has damaged rows";
}

static const char *take_step(struct shard_node *node, const Torc__Wire__Backup *request,
                             struct rows *rows)
{
    struct node_backup *backup = NULL;
    if (node->map.feature_level < CLUSTER_LEVEL_MEMBERS || node->greeting)
        return "is not ready for backups";
    for (size_t i = 0; i < node->backup_count; i++)
        backup = node->backups[i].cut == request->cut ? &node->backups[i] : backup;
    if (backup == NULL && request->step == TORC__WIRE__BACKUP__STEP__HOLD)
        return hold(node, request->cut);
    if (backup == NULL)
        return request->step == TORC__WIRE__BACKUP__STEP__END
                   ? NULL
                   : "has restarted, or has waited too long for the next step";
    backup->used_ms = node->now_ms;
    switch (request->step) {
    case TORC__WIRE__BACKUP__STEP__RELEASE:
        end_hold(node, backup);
        return NULL;
    case TORC__WIRE__BACKUP__STEP__READ:
        return read_rows(node, backup, request, rows);
    case TORC__WIRE__BACKUP__STEP__END:
        end_backup(node, backup);
        return NULL;
    default:
        return request->step == TORC__WIRE__BACKUP__STEP__KEEP ? NULL : "does not expect this step";
    }
}

void node_handle_backup(struct shard_node *node, uint64_t route, const Torc__Wire__Backup *request)
{
    struct rows rows = {0};
    Torc__Wire__Result result = TORC__WIRE__RESULT__INIT;
    const char *refusal = take_step(node, request, &rows);
    result.id = request->id;
    if (refusal != NULL) {
        result.status = TORC_CONDITION;
        result.text = (char *)(uintptr_t)refusal;
    }
    node_send(node, 0, route, WIRE_TYPE_BACKUP_REPLY, &result.base,
              base_bytes_of(rows.bytes, rows.size));
    base_array_free(node->allocator, rows.bytes, &rows.capacity, 1);
}

uint64_t node_backups_turn(struct shard_node *node)
{
    uint64_t at_ms = UINT64_MAX;
    for (size_t i = node->backup_count; i-- > 0;) {
        struct node_backup *backup = &node->backups[i];
        uint64_t end_ms =
            backup->holds_until_ms != 0 ? backup->holds_until_ms : backup->used_ms + UNUSED_MS_MAX;
        if (end_ms <= node->now_ms)
            end_backup(node, backup);
        else if (end_ms < at_ms)
            at_ms = end_ms;
    }
    return at_ms;
}

void node_backups_free(struct shard_node *node)
{
    while (node->backup_count > 0)
        store_snapshot_release(node->kv, node->backups[--node->backup_count].view);
}
