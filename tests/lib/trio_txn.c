#include "tests/lib/trio_txn.h"

#include <stdio.h>

#include "lib/base/assert.h"
#include "shard/machine/format/keys.h"

struct trio *trio_txn_new(enum cluster_commit commit, enum trio_txn_layout layout)
{
    struct trio *trio = trio_new(TRIO_TXN_GROUPS);
    struct cluster_map map;
    cluster_map_init(&map, base_allocator_system());
    cluster_map_copy(&map, trio_map(trio));
    map.commit = commit;
    for (uint32_t group = 1; group <= TRIO_TXN_GROUPS && layout == TRIO_TXN_APART; group++) {
        map.groups[group].replicas[0] = map.groups[group].replicas[group - 1];
        map.groups[group].replica_count = 1;
    }
    trio_init_with(trio, &map);
    cluster_map_fini(&map);
    bool serves = trio_run_until_serving(trio, 5000);
    TORC_ASSERT(serves);
    trio_run(trio, 400);
    for (uint32_t group = 1; group <= TRIO_TXN_GROUPS; group++) {
        if (trio_leader(trio, group) != group)
            trio_txn_lead(trio, group, group);
    }
    return trio;
}

struct trio_txn_keys trio_txn_keys(struct trio *trio, const char *prefix)
{
    struct trio_txn_keys keys;
    for (uint32_t group = 1; group <= TRIO_TXN_GROUPS; group++) {
        char *name = keys.names[group - 1];
        unsigned i = 0;
        do
            snprintf(name, TRIO_TXN_KEY_SIZE, "%s%u", prefix, i++);
        while (trio_group_of(trio, name) != group);
    }
    return keys;
}

struct wire_op trio_txn_add(const char *key, int64_t delta)
{
    return (struct wire_op){.type = WIRE_OP_ADD, .key = base_bytes_text(key), .a = (uint64_t)delta};
}

void trio_txn_ask(struct trio *trio, uint64_t number, const struct wire_op *ops, uint16_t count,
                  const char *first)
{
    struct trio_answer answer = {0};
    for (unsigned i = 0; i < 60; i++) {
        uint32_t leader = trio_leader(trio, trio_group_of(trio, first));
        if (leader == 0)
            trio_run(trio, 100);
        else if (trio_request_ops(trio, leader, number, ops, count, 500, &answer) &&
                 answer.status == WIRE_DONE && answer.number == number)
            return;
    }
    TORC_ASSERT(!"the request is done");
}

struct trio_txn_cost trio_txn_spent(struct trio *trio)
{
    struct trio_txn_cost cost = {.syncs = trio_syncs(trio),
                                 .messages = trio_sent(trio, WIRE_TYPE_TRANSACTION)};
    const Torc__Wire__StatusReply *status = trio_status(trio, 1);
    for (size_t i = 0; i < status->n_replicas; i++)
        cost.entries += status->replicas[i]->group != 0 ? status->replicas[i]->decided : 0;
    return cost;
}

void trio_txn_lead(struct trio *trio, uint32_t group, uint32_t node)
{
    Torc__Wire__TransferLeaders transfer = TORC__WIRE__TRANSFER_LEADERS__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    transfer.n_groups = transfer.n_nodes = 1;
    transfer.groups = &group;
    transfer.nodes = &node;
    place.change_case = TORC__WIRE__PLACE__CHANGE_TRANSFER_LEADERS;
    place.transfer_leaders = &transfer;
    trio_send(trio, trio_leader(trio, group), WIRE_TYPE_PLACE, &place.base);
    trio_run(trio, 500);
    TORC_ASSERT(trio_leader(trio, group) == node);
}

size_t trio_txn_rows(struct trio *trio, uint32_t node, uint32_t group, char letter)
{
    uint8_t first[SHARD_KEY_STATE_SIZE], end[SHARD_KEY_STATE_SIZE];
    struct base_bytes key, value;
    size_t count = 0;
    shard_key_letter_write(first, end, group, letter);
    struct store_iterator *rows =
        store_kv_iterate(trio_kv(trio, node), NULL, base_bytes_of(first, sizeof(first)),
                         base_bytes_of(end, sizeof(end)));
    while (store_iterator_next(rows, &key, &value) == TORC_OK)
        count++;
    store_iterator_free(rows);
    return count;
}
