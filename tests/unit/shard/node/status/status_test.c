/* The parts of a node's status that are about moved vnodes: how long they had no owner, and the rows
 * that the node has of a vnode. */
#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/hash.h"
#include "ring/token.h"
#include "shard/node/node.h"
#include "tests/lib/trio.h"

enum { GROUP = 1, KEYS = 1100, KEY_SIZE = 16, BATCH = 50, VNODES_MAX = 64 };

static unsigned vnode_bits;

/* All keys are in one vnode, and an answer has no room for all of them. */
static struct base_bytes key_write(char key[KEY_SIZE], unsigned i)
{
    return base_bytes_of(key, (size_t)snprintf(key, KEY_SIZE, "{tag}%u", i));
}

static uint32_t vnode_of(struct base_bytes key)
{
    return ring_vnode(ring_token(key, vnode_bits), vnode_bits);
}

static struct trio *serving(uint32_t groups)
{
    struct trio *trio = trio_new(groups);
    trio_run(trio, 50);
    trio_init(trio);
    cr_assert(trio_run_until_serving(trio, 5000));
    trio_run(trio, 400);
    vnode_bits = shard_node_map(trio_node(trio, 1))->vnode_bits;
    return trio;
}

static struct trio *filled(void)
{
    char keys[BATCH][KEY_SIZE];
    struct wire_op ops[BATCH];
    struct trio_answer answer;
    struct trio *trio = serving(1);
    for (unsigned i = 0; i < KEYS; i += BATCH) {
        for (unsigned j = 0; j < BATCH; j++)
            ops[j] = (struct wire_op){.type = WIRE_OP_PUT,
                                      .key = key_write(keys[j], i + j),
                                      .value = base_bytes_text("value")};
        uint32_t leader = trio_leader(trio, GROUP);
        cr_assert(trio_request_ops(trio, leader, 1 + i, ops, BATCH, 500, &answer));
        cr_assert_eq(answer.status, WIRE_DONE);
    }
    trio_run(trio, 400);
    return trio;
}

/* Every replica tells all rows, page by page, and each of them once. */
Test(status, rows_come_in_pages)
{
    char key[KEY_SIZE], last[KEY_SIZE];
    struct trio *trio = filled();
    for (uint32_t node = 1; node <= TRIO_NODES; node++) {
        Torc__Wire__VnodeRowsRequest request = TORC__WIRE__VNODE_ROWS_REQUEST__INIT;
        uint64_t last_token = 0;
        unsigned count = 0, pages = 0;
        request.group = GROUP;
        request.vnode = vnode_of(key_write(key, 0));
        for (bool more = true; more; pages++) {
            const Torc__Wire__StatusReply *status = trio_status_with(trio, node, &request);
            cr_assert(status != NULL && status->vnode_rows != NULL);
            const Torc__Wire__VnodeRows *rows = status->vnode_rows;
            cr_assert_gt(rows->n_rows, 0u);
            for (size_t i = 0; i < rows->n_rows; i++, count++) {
                const Torc__Wire__VnodeRow *row = rows->rows[i];
                uint64_t token = ring_token(base_bytes_of(row->key.data, row->key.len), vnode_bits);
                cr_assert(token > last_token && row->version > 0 && row->expiry_ms == 0);
                cr_assert_eq(row->hash, base_hash(base_bytes_text("value")));
                last_token = token;
            }
            const ProtobufCBinaryData *end = &rows->rows[rows->n_rows - 1]->key;
            memcpy(last, end->data, end->len);
            request.after = (ProtobufCBinaryData){end->len, (uint8_t *)last};
            more = rows->more;
        }
        cr_assert_eq(count, (unsigned)KEYS);
        cr_assert_gt(pages, 1u);
    }
    trio_free(trio);
}

/* A question that fits no replica or vnode of the node gets no rows. */
Test(status, wrong_questions_get_no_rows)
{
    char key[KEY_SIZE];
    struct trio *trio = filled();
    Torc__Wire__VnodeRowsRequest request = TORC__WIRE__VNODE_ROWS_REQUEST__INIT;
    request.group = GROUP + 1;
    cr_assert_null(trio_status_with(trio, 1, &request)->vnode_rows);
    request.group = 0;
    cr_assert_null(trio_status_with(trio, 1, &request)->vnode_rows);
    request.group = GROUP;
    cr_assert_not_null(trio_status_with(trio, 1, &request)->vnode_rows);
    request.vnode = 1u << vnode_bits;
    cr_assert_null(trio_status_with(trio, 1, &request)->vnode_rows);
    struct base_bytes after = key_write(key, 0);
    request.vnode = vnode_of(after) ^ 1;
    request.after = (ProtobufCBinaryData){after.size, (uint8_t *)key};
    cr_assert_null(trio_status_with(trio, 1, &request)->vnode_rows);
    trio_free(trio);
}

/* ---- Moved vnodes ---- */

/* Asks one node after the other, since only the leader of the placement group changes the map. */
static void map_change(struct trio *trio, const Torc__Wire__Place *place)
{
    for (uint32_t i = 0; i < 10 * TRIO_NODES; i++) {
        uint64_t before = trio_result(trio)->count;
        trio_send(trio, 1 + i % TRIO_NODES, WIRE_TYPE_PLACE, &place->base);
        trio_run(trio, 100);
        if (trio_result(trio)->count > before && trio_result(trio)->status == TORC_OK)
            return;
    }
    cr_assert_fail("the map does not change");
}

/* Orders all vnodes of one group to move to another. Returns their number. */
static uint32_t all_order(struct trio *trio, uint32_t from, uint32_t to)
{
    uint32_t vnodes[VNODES_MAX], targets[VNODES_MAX];
    Torc__Wire__SetTargets set = TORC__WIRE__SET_TARGETS__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    trio_settle(trio);
    const struct cluster_map *map = shard_node_map(trio_node(trio, 1));
    for (uint32_t v = 0; v < 1u << vnode_bits; v++) {
        if (map->owners[v] != from)
            continue;
        vnodes[set.n_vnodes] = v;
        targets[set.n_vnodes++] = to;
    }
    set.n_targets = set.n_vnodes;
    set.vnodes = vnodes;
    set.targets = targets;
    set.map_version = map->version;
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_TARGETS;
    place.set_targets = &set;
    map_change(trio, &place);
    return (uint32_t)set.n_vnodes;
}

/* Returns how many vnodes had no owner for a moment when they left the group, as all nodes say. */
static uint64_t outages_count(struct trio *trio, uint32_t group)
{
    uint64_t count = 0;
    for (uint32_t node = 1; node <= TRIO_NODES; node++) {
        const Torc__Wire__StatusReply *status = trio_status(trio, node);
        for (size_t i = 0; i < status->n_replicas; i++) {
            const Torc__Wire__ReplicaStatus *replica = status->replicas[i];
            for (size_t j = 0; replica->group == group && j < replica->n_outages; j++) {
                cr_assert(j == 0 || replica->outages[j]->ms > replica->outages[j - 1]->ms);
                cr_assert_lt(replica->outages[j]->ms, 1000u);
                count += replica->outages[j]->vnodes;
            }
        }
    }
    return count;
}

/* The former owner tells how long each vnode had no owner. */
Test(status, outages_of_moved_vnodes)
{
    struct trio *trio = serving(2);
    uint32_t vnodes = all_order(trio, 1, 2);
    cr_assert_gt(vnodes, 0u);
    for (unsigned i = 0; i < 100 && outages_count(trio, 1) < vnodes; i++)
        trio_run(trio, 500);
    cr_assert_eq(outages_count(trio, 1), vnodes);
    cr_assert_eq(outages_count(trio, 2), 0u);
    trio_free(trio);
}

static const Torc__Wire__Counter *counter_named(const Torc__Wire__StatusReply *status,
                                                const char *name)
{
    for (size_t i = 0; i < status->n_counters; i++) {
        if (strcmp(status->counters[i]->name, name) == 0)
            return status->counters[i];
    }
    return NULL;
}

/* Earlier tools read the fields, and later ones may read the list. */
Test(status, lists_the_named_counters_beside_their_fields)
{
    struct trio *trio = serving(1);
    shard_node_log_facts(trio_node(trio, 1), 1000, 20, 3);
    const Torc__Wire__StatusReply *status = trio_status(trio, 1);
    cr_assert_gt(status->log_batches, 0);
    cr_assert_eq(counter_named(status, "log_bytes")->value, status->log_bytes);
    cr_assert_eq(counter_named(status, "log_batches")->value, status->log_batches);
    cr_assert_eq(counter_named(status, "log_syncs")->value, status->log_syncs);
    cr_assert_eq(counter_named(status, "uptime_ms")->value, status->uptime_ms);
    cr_assert_null(counter_named(status, ""));
    trio_free(trio);
}
