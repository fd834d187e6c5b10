/* Checks at rest that replicas with the same applied slot have the same rows, byte for byte (S7),
 * and that each key with an expiry or an expiring field is in the index of expiries. Replicas that differ would answer
 * differently after the next election; a key without an index row would never be removed.
 * shard/machine/ keeps this rule. */
#include "lib/base/hlc.h"
#include "lib/collection/head.h"
#include "shard/machine/format/keys.h"
#include "tests/sim/checks.h"
#include "tests/sim/sim.h"

enum { ROW_KEY_SIZE_MAX = 2 * SIM_KEY_SIZE_MAX }; /* The keys of reply rows are the longest. */

static const char spaces[] = SHARD_KEY_SPACES;
enum { ROWS_OVERDUE_MS = 3000 };

struct store_iterator *check_rows_iterate(const struct sim_host *host, char letter, uint32_t group)
{
    uint8_t first[SHARD_KEY_SPACE_SIZE], end[SHARD_KEY_SPACE_SIZE];
    shard_key_space_write(first, letter, group);
    shard_key_space_end_write(end, letter, group);
    return store_kv_iterate(host->gather, NULL, base_bytes_of(first, sizeof(first)),
                            base_bytes_of(end, sizeof(end)));
}

static enum torc_status next_shared(struct store_iterator *rows, struct base_bytes *ret_key,
                                    struct base_bytes *ret_value)
{
    enum torc_status status;
    while ((status = store_iterator_next(rows, ret_key, ret_value)) == TORC_OK &&
           check_row_is_local(*ret_key))
        continue;
    return status;
}

static void compare_space(struct sim *sim, const struct sim_host *one, const struct sim_host *other,
                          uint32_t group, char letter)
{
    struct store_iterator *of_one = check_rows_iterate(one, letter, group);
    struct store_iterator *of_other = check_rows_iterate(other, letter, group);
    struct base_bytes key, value, other_key, other_value;
    enum torc_status status;
    do {
        status = next_shared(of_one, &key, &value);
        if (next_shared(of_other, &other_key, &other_value) != status ||
            (status == TORC_OK &&
             (!base_bytes_equal(key, other_key) || !base_bytes_equal(value, other_value))))
            sim_fail(sim, "agreement",
                     "S7: group %u: node %u and node %u have applied the same slot, and their rows "
                     "'%c' differ",
                     group, one->id, other->id, letter);
        sim->coverage->rows_compared++;
    } while (status == TORC_OK);
    store_iterator_free(of_one);
    store_iterator_free(of_other);
}

/* Returns when the key or its first field expires. 0: never. */
static uint64_t due_ms(const struct shard_data *data)
{
    uint64_t first_ms = data->is_head ? collection_head_times(data->value).first_ms : 0;
    return first_ms != 0 && (data->expiry_ms == 0 || first_ms < data->expiry_ms) ? first_ms
                                                                                 : data->expiry_ms;
}

static bool is_indexed(const struct sim_host *host, uint32_t group, struct base_bytes row,
                       const struct shard_data *data)
{
    uint64_t token;
    struct base_bytes key;
    uint8_t at[SHARD_KEY_INDEX_SIZE + ROW_KEY_SIZE_MAX];
    struct store_value found;
    if (shard_key_data_read(row, &token, &key) != TORC_OK ||
        key.size > sizeof(at) - SHARD_KEY_INDEX_SIZE)
        return false;
    shard_key_index_write(at, group, due_ms(data), token, key);
    if (store_kv_get(host->gather, NULL, base_bytes_of(at, SHARD_KEY_INDEX_SIZE + key.size),
                     &found) != TORC_OK)
        return false;
    store_value_release(&found);
    return true;
}

static void check_index(struct sim *sim, const struct sim_host *host, char letter, uint32_t group)
{
    struct store_iterator *rows = check_rows_iterate(host, letter, group);
    struct base_bytes key, value;
    while (store_iterator_next(rows, &key, &value) == TORC_OK) {
        struct shard_data data;
        if (shard_data_read(value, &data) != TORC_OK)
            sim_fail(sim, "agreement", "group %u: node %u has a row that does not decode", group,
                     host->id);
        if (due_ms(&data) != 0 && !is_indexed(host, group, key, &data))
            sim_fail(sim, "agreement",
                     "group %u: node %u has a key with an expiry, and no index row for it", group,
                     host->id);
    }
    store_iterator_free(rows);
}

bool check_rows_is_swept(const struct sim_host *host, uint32_t group)
{
    uint8_t key[SHARD_KEY_STATE_SIZE], end[SHARD_KEY_STATE_SIZE];
    struct shard_machine_info info;
    struct store_value row;
    shard_key_letter_write(key, end, group, 'y');
    if (store_kv_get(host->gather, NULL, base_bytes_of(key, sizeof(key)), &row) == TORC_OK) {
        store_value_release(&row);
        return false;
    }
    return shard_node_machine_info(host->node, group, &info) && info.level >= CLUSTER_LEVEL_STEADY;
}

/* Below feature level 14, a write that does not read the old row leaves an index row without a key. It
 * is removed when its time comes, or by the sweep. An index row with a key must have the key's version, or the key would never be
 * removed. */
static void check_index_row(struct sim *sim, const struct sim_host *host, uint32_t group,
                            struct base_bytes row, struct base_bytes value)
{
    uint64_t expiry_ms, token, version;
    struct base_bytes key;
    uint8_t at[SHARD_KEY_DATA_SIZE + ROW_KEY_SIZE_MAX];
    if (shard_key_index_read(row, &expiry_ms, &token, &key) != TORC_OK ||
        shard_index_read(value, &version) != TORC_OK || key.size > sizeof(at) - SHARD_KEY_DATA_SIZE)
        sim_fail(sim, "agreement", "group %u: node %u has an index row that does not decode", group,
                 host->id);
    if (expiry_ms + ROWS_OVERDUE_MS < base_hlc_to_ms(sim->clocks[group]))
        sim_fail(sim, "agreement",
                 "group %u: node %u still has an index row for key %.*s, which expired at %llu; it "
                 "is %llu",
                 group, host->id, (int)key.size, (const char *)key.data,
                 (unsigned long long)expiry_ms,
                 (unsigned long long)base_hlc_to_ms(sim->clocks[group]));
    struct store_value stored;
    struct shard_data data;
    shard_key_data_write(at, group, token, key);
    bool same = store_kv_get(host->gather, NULL, base_bytes_of(at, SHARD_KEY_DATA_SIZE + key.size),
                             &stored) == TORC_OK;
    if (same) {
        same = shard_data_read(stored.bytes, &data) == TORC_OK && due_ms(&data) == expiry_ms;
        store_value_release(&stored);
    }
    if (!same && check_rows_is_swept(host, group))
        sim_fail(sim, "agreement", "group %u: node %u has an outdated index row for key %.*s",
                 group, host->id, (int)key.size, (const char *)key.data);
    if (same && data.version != version)
        sim_fail(sim, "agreement",
                 "group %u: node %u has key %.*s at version %llu, in its index at %llu", group,
                 host->id, (int)key.size, (const char *)key.data, (unsigned long long)data.version,
                 (unsigned long long)version);
}

static void check_index_rows(struct sim *sim, const struct sim_host *host, uint32_t group)
{
    struct store_iterator *rows = check_rows_iterate(host, 'e', group);
    struct base_bytes row, value;
    while (store_iterator_next(rows, &row, &value) == TORC_OK)
        check_index_row(sim, host, group, row, value);
    store_iterator_free(rows);
}

bool check_rows_must_agree(const struct sim *sim, const struct sim_host *host, uint32_t group)
{
    const struct sim_host *leads = &sim->hosts[sim->leaders[group] - 1];
    return host->node != NULL && host->identity == SIM_GENUINE && !host->lost &&
           (host->corrupt_groups >> group & 1) == 0 &&
           host->applied[group] == leads->applied[group];
}

void check_rows(struct sim *sim)
{
    for (uint32_t g = 1; g <= sim->group_last; g++) {
        const struct cluster_map_group *members = &sim->groups[g];
        const struct sim_host *first = NULL;
        if (sim->leaders[g] == 0)
            continue; /* The group was removed before it had a leader. */
        for (uint32_t i = 0; i < members->replica_count; i++) {
            const struct sim_host *host = &sim->hosts[members->replicas[i].node - 1];
            if (!check_rows_must_agree(sim, host, g))
                continue;
            check_index(sim, host, 'd', g);
            check_index(sim, host, SHARD_PAGE_SPACE, g);
            check_trees(sim, host, g);
            check_pieces(sim, host, g);
            indexes_check(sim, host, g);
            check_sums(sim, host, g);
            check_counts(sim, host, g);
            check_index_rows(sim, host, g);
            for (const char *letter = spaces; first != NULL && *letter != '\0'; letter++)
                compare_space(sim, first, host, g, *letter);
            first = first == NULL ? host : first;
        }
    }
}
