/*
 * Checks that the sums of each replica describe its rows, and that no replica takes itself for damaged. The
 * simulated stores lose no rows. So a replica that finds a mismatch has either kept them wrongly, or has read
 * its rows wrongly for a snapshot or a move. shard/machine/state/run.c keeps the sums, and the bytes of vnodes,
 * which are checked here too.
 */
#include "lib/collection/head.h"
#include "ring/token.h"
#include "shard/machine/format/keys.h"
#include "shard/machine/format/sums.h"
#include "shard/machine/state/bytes.h"
#include "shard/machine/state/counts_int.h"
#include "tests/sim/checks.h"
#include "tests/sim/sim.h"

static void subtract_rows(struct store_kv *kv, uint32_t group, unsigned vnode_bits,
                          const struct shard_sums *sums, struct shard_sum *parts)
{
    for (const char *space = SHARD_KEY_SPACES; *space != '\0'; space++) {
        uint8_t first[SHARD_KEY_SPACE_SIZE], end[SHARD_KEY_SPACE_SIZE];
        struct base_bytes key, value;
        shard_key_space_write(first, *space, group);
        shard_key_space_end_write(end, *space, group);
        struct store_iterator *rows = store_kv_iterate(
            kv, NULL, base_bytes_of(first, sizeof(first)), base_bytes_of(end, sizeof(end)));
        while (store_iterator_next(rows, &key, &value) == TORC_OK) {
            if (shard_sums_cover(sums, key))
                shard_sum_subtract(&parts[shard_part_of(key, vnode_bits)],
                                   shard_sum_of_row(key, value));
        }
        store_iterator_free(rows);
    }
}

static void add_bytes(const struct sim_host *host, char space, uint32_t group, unsigned vnode_bits,
                      uint64_t *bytes)
{
    struct store_iterator *rows = check_rows_iterate(host, space, group);
    struct base_bytes state_key, value, key;
    struct shard_data data;
    uint64_t token;
    while (store_iterator_next(rows, &state_key, &value) == TORC_OK) {
        if (shard_key_data_read(state_key, &token, &key) == TORC_OK &&
            shard_data_read(value, &data) == TORC_OK)
            bytes[ring_vnode(token, vnode_bits)] += key.size + data.value.size;
    }
    store_iterator_free(rows);
}

static void check_databases(struct sim *sim, const struct sim_host *host, uint32_t group)
{
    const struct shard_machine *machine = shard_node_machine(host->node, group);
    uint64_t left[BASE_DATABASES_MAX], token;
    struct base_bytes state_key, value, key;
    struct shard_data data;
    if (!shard_bytes_of_databases(machine, left))
        return;
    struct store_iterator *rows = check_rows_iterate(host, 'd', group);
    while (store_iterator_next(rows, &state_key, &value) == TORC_OK &&
           shard_key_data_read(state_key, &token, &key) == TORC_OK &&
           shard_data_read(value, &data) == TORC_OK) {
        const struct base_key read = base_key_read(key);
        uint32_t vnode = ring_vnode(token, shard_machine_vnode_bits(machine));
        if (read.kind == BASE_KEY_NAMED && shard_vnode_owned(machine, vnode) &&
            shard_flushed_below(machine, vnode, read.database) == 0)
            left[shard_database_given(&machine->databases, read.database)] -=
                key.size +
                (data.is_head ? collection_head_items_size(data.value) : data.value.size);
    }
    store_iterator_free(rows);
    for (size_t i = 0; i < BASE_DATABASES_MAX; i++) {
        if (left[i] != 0)
            sim_fail(sim, "sums",
                     "group %u: node %u has counted %lld bytes too many in database %zu", group,
                     host->id, (long long)left[i], i);
    }
}

static void check_bytes(struct sim *sim, const struct sim_host *host, uint32_t group)
{
    const struct shard_machine *machine = shard_node_machine(host->node, group);
    struct snapshot_start stored;
    if (machine == NULL || !shard_bytes_are_known(machine) ||
        snapshot_start_read(host->gather, group, &stored) != TORC_OK ||
        stored.state.slot != shard_machine_applied_slot(machine))
        return;
    unsigned vnode_bits = shard_machine_vnode_bits(machine);
    uint64_t *bytes = base_alloc_zero(sim->allocator, sizeof(*bytes) << vnode_bits);
    add_bytes(host, SHARD_PAGE_SPACE, group, vnode_bits, bytes);
    add_bytes(host, 'd', group, vnode_bits, bytes);
    for (uint32_t vnode = 0; vnode >> vnode_bits == 0; vnode++) {
        if (shard_bytes_of_vnode(machine, vnode) != bytes[vnode])
            sim_fail(sim, "sums", "group %u: node %u has counted %llu bytes in vnode %u, not %llu",
                     group, host->id, (unsigned long long)shard_bytes_of_vnode(machine, vnode),
                     vnode, (unsigned long long)bytes[vnode]);
    }
    base_free(sim->allocator, bytes, sizeof(*bytes) << vnode_bits);
    check_databases(sim, host, group);
}

void check_sums(struct sim *sim, const struct sim_host *host, uint32_t group)
{
    struct shard_sums *sums;
    if (shard_sums_load(sim->allocator, host->gather, NULL, group, &sums) != TORC_OK)
        sim_fail(sim, "sums", "group %u: the sums on node %u do not decode", group, host->id);
    unsigned vnode_bits = shard_node_map(host->node)->vnode_bits;
    uint32_t count = shard_part_count(vnode_bits);
    struct shard_sum *parts = base_alloc(sim->allocator, count * sizeof(*parts));
    for (uint32_t part = 0; part < count; part++)
        parts[part] = shard_sums_of_part(sums, part);
    subtract_rows(host->gather, group, vnode_bits, sums, parts);
    for (uint32_t part = 0; part < count; part++) {
        if (!shard_sum_equal(parts[part], (struct shard_sum){0}))
            sim_fail(sim, "sums", "group %u: the sum of part %u on node %u is not that of its rows",
                     group, part, host->id);
    }
    const struct shard_first_count *first = shard_sums_first_count(sums);
    if (first->has_leaders && (!first->is_done || !shard_sum_equal(first->found, first->leaders)))
        sim_fail(sim, "sums", "group %u: node %u has counted other rows than its leader", group,
                 host->id);
    base_free(sim->allocator, parts, count * sizeof(*parts));
    shard_sums_free(sums);
    check_bytes(sim, host, group);
}

void check_sums_trusted(struct sim *sim, const struct sim_host *host)
{
    const struct shard_node_counters *counters = shard_node_counters(host->node);
    /* A node that is being ended for an unreadable row is right to distrust its rows. */
    if (counters->damaged > 0 && !host->lost)
        sim_fail(sim, "sums", "group %u: node %u has read rows that do not match its sums",
                 counters->damaged_group, host->id);
}
