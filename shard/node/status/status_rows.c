/* Reads one page of the rows of a vnode, for `torc-admin move compare` and the forecast of a rebalance. */
#include <string.h>

#include "lib/base/hash.h"
#include "ring/token.h"
#include "shard/machine/vnodes/vnodes.h"
#include "shard/node/status/status_int.h"

enum {
    /* Limits of the rows in one answer. */
    STATUS_ROWS_MAX = 1000,
    STATUS_ROWS_KEYS_MAX = 256 << 10,
    STATUS_ROWS_VALUES_MAX = 4 << 20,
};

struct node_status_rows {
    uint32_t group;
    const struct shard_machine *machine; /* It may have been closed: see node_status_rows_read. */
    struct shard_vnode_scan *scan;
    Torc__Wire__VnodeRows message;
    Torc__Wire__VnodeRow *pointers[STATUS_ROWS_MAX], list[STATUS_ROWS_MAX];
    uint8_t keys[STATUS_ROWS_KEYS_MAX];
    size_t keys_size, values_size;
};

/* Returns false if the answer has no room for the row. */
static bool row_add(struct node_status_rows *rows, const struct move_row *row)
{
    size_t count = rows->message.n_rows;
    if (count == STATUS_ROWS_MAX || rows->values_size >= STATUS_ROWS_VALUES_MAX ||
        row->key.size > sizeof(rows->keys) - rows->keys_size)
        return false;
    Torc__Wire__VnodeRow *added = &rows->list[count];
    uint8_t *key = rows->keys + rows->keys_size;
    memcpy(key, row->key.data, row->key.size);
    torc__wire__vnode_row__init(added);
    added->key = (ProtobufCBinaryData){.len = row->key.size, .data = key};
    added->version = row->version;
    added->expiry_ms = row->expiry_ms;
    added->hash = base_hash(row->value);
    rows->pointers[count] = added;
    rows->message.n_rows++;
    rows->keys_size += row->key.size;
    rows->values_size += row->value.size;
    return true;
}

/* Returns NULL unless a replica of the group runs here. */
static const struct shard_machine *machine_of(const struct node_core *node, uint32_t group)
{
    const struct node_replica *replica = node_find_replica(node, group);
    return replica == NULL || replica->state != NODE_REPLICA_RUNNING || replica->service == NULL
               ? NULL
               : shard_service_machine(replica->service);
}

struct node_status_rows *node_status_rows_new(const struct node_core *node,
                                              const Torc__Wire__VnodeRowsRequest *request)
{
    const struct shard_machine *machine = request == NULL ? NULL : machine_of(node, request->group);
    if (machine == NULL)
        return NULL;
    const struct node_replica *replica = node_find_replica(node, request->group);
    unsigned vnode_bits = shard_machine_vnode_bits(machine);
    struct base_bytes after = base_bytes_of(request->after.data, request->after.len);
    if (replica->trouble != WIRE_TROUBLE_NONE || shard_group_is_stalled(replica->consensus) ||
        request->vnode >> vnode_bits != 0 ||
        (after.size > 0 && ring_vnode(ring_token(after, vnode_bits), vnode_bits) != request->vnode))
        return NULL;
    struct node_status_rows *rows = base_alloc(node->allocator, sizeof(*rows));
    rows->group = request->group;
    rows->machine = machine;
    rows->scan = after.size == 0 ? shard_vnode_scan_new(machine, request->vnode)
                                 : shard_vnode_scan_after(machine, after);
    torc__wire__vnode_rows__init(&rows->message);
    rows->message.rows = rows->pointers;
    rows->keys_size = rows->values_size = 0;
    return rows;
}

bool node_status_rows_read(const struct node_core *node, struct node_status_rows *rows,
                           bool may_wait, Torc__Wire__VnodeRows **ret_message)
{
    struct move_row row;
    enum torc_status status;
    *ret_message = NULL;
    if (machine_of(node, rows->group) != rows->machine)
        return true; /* The replica has ended since the request came. */
    do
        status = may_wait ? shard_vnode_scan_next(rows->scan, &row)
                          : shard_vnode_scan_try(rows->scan, &row);
    while (status == TORC_OK && row_add(rows, &row));
    rows->message.more = status == TORC_OK;
    if (status == TORC_OK || status == TORC_NOT_FOUND)
        *ret_message = &rows->message;
    return status != TORC_IO;
}

void node_status_rows_free(const struct node_core *node, struct node_status_rows *rows)
{
    if (rows == NULL)
        return;
    shard_vnode_scan_free(rows->scan);
    base_free(node->allocator, rows, sizeof(*rows));
}
