#include "tests/sim/overload/writes.h"

#include "ring/token.h"
#include "shard/machine/format/keys.h"
#include "tests/sim/checks.h"
#include "tests/sim/jobs/jobs.h"

uint32_t writes_begin(struct sim *sim, struct writes *writes, uint32_t key_count)
{
    uint32_t index = writes->first_free;
    if (writes->free_count > 0 &&
        writes->count >= OVERLOAD_DATA_SIZE / sim->options.overload.value_size) {
        writes->first_free = writes->pairs[index].next_free;
        writes->free_count--;
    } else {
        index = writes->count++;
        writes->pairs = base_array_reserve(sim->allocator, writes->pairs, &writes->capacity,
                                           writes->count, sizeof(*writes->pairs));
        writes->pairs[index] = (struct writes_pair){0};
    }
    writes->pairs[index].number = ++writes->number;
    writes->pairs[index].key_count = key_count;
    return index;
}

void writes_end(struct writes *writes, uint32_t index, enum router_outcome_type outcome)
{
    struct writes_pair *pair = &writes->pairs[index];
    pair->is_unknown = outcome == ROUTER_UNKNOWN;
    if (outcome != ROUTER_ANSWERED)
        return;
    for (uint32_t key = 0; key < pair->key_count; key++)
        pair->acknowledged[key] = pair->number;
    if (writes->free_count++ == 0)
        writes->first_free = index;
    else
        writes->pairs[writes->last_free].next_free = index;
    writes->last_free = index;
}

struct base_bytes writes_key(uint32_t index, uint32_t key, char name[WRITES_KEY_SIZE])
{
    snprintf(name, WRITES_KEY_SIZE, JOBS_KEY_PREFIX "pair%u-%u", index, key);
    return base_bytes_text(name);
}

struct base_bytes writes_value(const struct sim *sim, const struct writes_pair *pair)
{
    static uint8_t value[OVERLOAD_VALUE_SIZE_MAX];
    base_put_le64(value, pair->number);
    return base_bytes_of(value, sim->options.overload.value_size / pair->key_count);
}

/* Returns the number of the write whose value the leader has. 0: the key is absent. */
static uint64_t stored_number(const struct sim *sim, struct base_bytes name)
{
    uint32_t group = check_moves_owner(sim, name);
    const struct sim_host *leader = &sim->hosts[sim->leaders[group] - 1];
    uint8_t at[SHARD_KEY_DATA_SIZE + WRITES_KEY_SIZE];
    shard_key_data_write(at, group, ring_token(name, sim->options.vnode_bits), name);
    struct base_bytes state_key = base_bytes_of(at, SHARD_KEY_DATA_SIZE + name.size);
    struct store_value row, value;
    struct shard_data data;
    if (store_kv_get(leader->gather, NULL, state_key, &row) != TORC_OK)
        return 0;
    check_row_read(sim, leader, state_key, row.bytes, &data, &value);
    uint64_t number = base_get_le64(value.bytes.data);
    store_value_release(&value);
    store_value_release(&row);
    return number;
}

void writes_check(const struct sim *sim, const struct writes *writes)
{
    char name[WRITES_KEY_SIZE];
    for (uint32_t i = 0; i < writes->count; i++) {
        const struct writes_pair *pair = &writes->pairs[i];
        bool has_happened =
            pair->is_unknown && stored_number(sim, writes_key(i, 0, name)) == pair->number;
        for (uint32_t key = 0; key < 2; key++) {
            uint64_t stored = stored_number(sim, writes_key(i, key, name));
            uint64_t due =
                has_happened && key < pair->key_count ? pair->number : pair->acknowledged[key];
            if (stored != due)
                sim_fail(sim, "outcomes", "%s has the value of write %llu; the replies say %llu",
                         name, (unsigned long long)stored, (unsigned long long)due);
        }
    }
}

void writes_fini(struct sim *sim, struct writes *writes)
{
    base_array_free(sim->allocator, writes->pairs, &writes->capacity, sizeof(*writes->pairs));
}
