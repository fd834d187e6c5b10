/*
 * Checks at rest that a replica's counts of keys describe its rows, and that no mark of a flush is left.
 * shard/machine/state/counts.c keeps the counts.
 */
#include "ring/token.h"
#include "shard/machine/state/counts_int.h"
#include "tests/sim/checks.h"
#include "tests/sim/sim.h"

/* Counts one row into the numbers of its vnode, which are by kind. */
static void row_count(uint64_t *rows, struct base_bytes stored, struct base_bytes value)
{
    const struct base_key key = base_key_read(stored);
    rows[key.kind == BASE_KEY_NAMED ? key.database : SHARD_COUNT_NO_KEYS]++;
    rows[BASE_ALL_DATABASES] += key.kind == BASE_KEY_NAMED;
    rows[SHARD_COUNT_TIMED] += shard_counted_row_of(value).is_timed;
}

void check_counts(struct sim *sim, const struct sim_host *host, uint32_t group)
{
    const struct shard_machine *machine = shard_node_machine(host->node, group);
    struct snapshot_start stored;
    if (machine == NULL || !shard_counts_are_filled(machine) ||
        snapshot_start_read(host->gather, group, &stored) != TORC_OK ||
        stored.state.slot != shard_machine_applied_slot(machine))
        return;
    size_t size = SHARD_COUNT_KINDS * sizeof(uint64_t) * shard_vnode_count(machine);
    uint64_t *rows = base_alloc_zero(sim->allocator, size), token;
    struct store_iterator *iterator = check_rows_iterate(host, 'd', group);
    struct base_bytes state_key, value, key;
    while (store_iterator_next(iterator, &state_key, &value) == TORC_OK &&
           shard_key_data_read(state_key, &token, &key) == TORC_OK) {
        size_t vnode = ring_vnode(token, machine->config.vnode_bits);
        if (base_key_is_flush(key))
            sim_fail(sim, "removal", "group %u: node %u still has the mark of a flush in vnode %zu",
                     group, host->id, vnode);
        row_count(rows + vnode * SHARD_COUNT_KINDS, key, value);
    }
    store_iterator_free(iterator);
    for (uint32_t at = 0; at < size / sizeof(uint64_t); at++) {
        uint64_t kept =
            shard_counts_rows(machine, at / SHARD_COUNT_KINDS, (uint16_t)(at % SHARD_COUNT_KINDS));
        if (kept != rows[at])
            sim_fail(sim, "sums",
                     "group %u: node %u counts %llu rows of kind %u in vnode %u, not %llu", group,
                     host->id, (unsigned long long)kept, at % SHARD_COUNT_KINDS,
                     at / SHARD_COUNT_KINDS, (unsigned long long)rows[at]);
    }
    base_free(sim->allocator, rows, size);
}
