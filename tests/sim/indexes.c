#include "tests/sim/indexes.h"

#include "ring/token.h"
#include "shard/machine/format/names.h"
#include "shard/machine/state/names.h"
#include "shard/machine/vnodes/vnodes.h"
#include "tests/sim/checks.h"
#include "tests/sim/operator.h"
#include "tests/sim/sim.h"

enum { RUNS_PER_MILLE = 400, PAUSE_US_MAX = 2000000, INDEXES_MOST = 5 };

/* ---- The operator ---- */

static uint64_t draw(struct sim *sim, uint64_t min, uint64_t max)
{
    return base_prng_range(&sim->indexes.prng, min, max);
}

/* Some changes follow so soon that the last fill or removal is still under way. */
static void plan_next(struct sim *sim)
{
    uint64_t at_us = sim->now_us + draw(sim, 1, PAUSE_US_MAX >> 2 * draw(sim, 0, 2));
    sim_push(sim, (struct sim_event){.at_us = at_us, .type = SIM_INDEXES});
}

/* Runs without random faults have bounds that count on their load. */
void indexes_begin(struct sim *sim)
{
    uint64_t random_faults = sim->options.faults & ((UINT64_C(1) << SIM_FAULT_DRAWN) - 1);
    sim->indexes.prng = base_prng_seeded(sim->options.seed ^ UINT64_C(0x696e6465786573));
    sim->indexes.are_used = random_faults != 0 && draw(sim, 1, 1000) <= RUNS_PER_MILLE;
    if (sim->indexes.are_used)
        plan_next(sim);
}

/* The jobs list keys that begin with "t:", and swap the databases from 1 on. */
static struct wire_index index_draw(struct sim *sim)
{
    const char *const names[] = {"", "t:", "t:", "{tag}",
                                 sim->keys[draw(sim, 0, sim->key_count - 1)].name};
    uint64_t which = draw(sim, 0, 4);
    struct wire_index index = {.database = draw(sim, 0, 1) == 0 ? WIRE_INDEX_ALL_DATABASES
                                                                : (uint16_t)draw(sim, 0, 2),
                               .prefix_size = which == 4 ? 1 : (uint8_t)strlen(names[which])};
    memcpy(index.prefix, names[which], index.prefix_size);
    return index;
}

void indexes_continue(struct sim *sim)
{
    const struct cluster_map *map = moves_map(sim);
    if (sim->healed)
        return;
    plan_next(sim);
    if (map == NULL)
        return;
    uint8_t bytes[WIRE_INDEX_SIZE_MAX];
    Torc__Wire__SetIndex change = TORC__WIRE__SET_INDEX__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    uint64_t at = draw(sim, 0, INDEXES_MOST - 1);
    change.removes = at < map->indexes.count;
    const struct wire_index index = change.removes ? map->indexes.list[at] : index_draw(sim);
    change.index = (ProtobufCBinaryData){wire_index_write(bytes, &index), bytes};
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_INDEX;
    place.set_index = &change;
    sim_trace(sim, "change index", SIM_TOOL, at < map->indexes.count, index.database,
              index.prefix_size);
    map_change(sim, &place);
}

/* ---- The checker ---- */

struct look {
    struct sim *sim;
    const struct sim_host *host;
    uint32_t group;
    struct shard_indexes indexes;
    struct store_batch *wanted; /* The rows that the indexes must have. */
};

static void indexes_load(struct look *look)
{
    uint8_t key[SHARD_KEY_STATE_SIZE], end[SHARD_KEY_STATE_SIZE];
    struct store_value row;
    shard_key_letter_write(key, end, look->group, SHARD_INDEXES_LETTER);
    if (store_kv_get(look->host->gather, NULL, base_bytes_of(key, sizeof(key)), &row) != TORC_OK)
        return;
    if (shard_indexes_read(row.bytes, &look->indexes) != TORC_OK)
        sim_fail(look->sim, "indexes", "group %u: the indexes on node %u do not decode",
                 look->group, look->host->id);
    store_value_release(&row);
}

static void key_take(struct look *look, uint64_t token, struct base_key key)
{
    unsigned vnode_bits = look->sim->options.vnode_bits;
    struct base_builder row = base_builder_empty(look->sim->allocator);
    for (uint32_t i = 0; i < look->indexes.definitions.count && key.kind == BASE_KEY_NAMED; i++) {
        const struct shard_index_state *state = &look->indexes.states[i];
        const struct shard_name name = {
            .group = look->group,
            .number = state->number,
            .slice = (uint8_t)ring_vnode(token, shard_slice_bits(vnode_bits)),
            .database = key.database,
            .name = key.name};
        if (wire_index_covers(&look->indexes.definitions.list[i], key.database, key.name) &&
            (state->is_filled || token < state->token))
            store_batch_put(look->wanted, shard_name_key_write(&row, &name), base_bytes_text(""));
    }
    base_builder_fini(&row);
}

/* Returns false if a fault has ended the iteration. */
static bool wanted_find(struct look *look)
{
    struct store_iterator *rows = check_rows_iterate(look->host, 'd', look->group);
    struct base_bytes state_key, value, key;
    enum torc_status status;
    uint64_t token;
    while ((status = store_iterator_next(rows, &state_key, &value)) == TORC_OK) {
        if (shard_key_data_read(state_key, &token, &key) == TORC_OK)
            key_take(look, token, base_key_read(key));
    }
    store_iterator_free(rows);
    return status == TORC_NOT_FOUND;
}

static bool awaits_removal(const struct shard_indexes *indexes, uint64_t number)
{
    for (uint32_t i = 0; i < indexes->definitions.count; i++) {
        if (indexes->states[i].number == number)
            return false;
    }
    return indexes->removal != 0 && number >= indexes->removal && number < indexes->next_number;
}

static void rows_compare(struct look *look)
{
    struct sim *sim = look->sim;
    struct store_iterator *rows = check_rows_iterate(look->host, SHARD_NAME_SPACE, look->group);
    struct base_bytes key, value;
    struct shard_name name = {0};
    enum torc_status status;
    size_t count = 0;
    while ((status = store_iterator_next(rows, &key, &value)) == TORC_OK) {
        if (store_batch_find(look->wanted, key, &value) == TORC_OK)
            count++;
        else if (shard_name_key_read(key, &name) == TORC_OK &&
                 awaits_removal(&look->indexes, name.number))
            sim->coverage->dropped_index_rows++;
        else
            sim_fail(sim, "indexes", "group %u: node %u has a needless row for %.*s in index %llu",
                     look->group, look->host->id, (int)name.name.size, (const char *)name.name.data,
                     (unsigned long long)name.number);
    }
    store_iterator_free(rows);
    if (status == TORC_NOT_FOUND && count != store_batch_count(look->wanted))
        sim_fail(sim, "indexes", "group %u: the indexes on node %u have %zu of their %zu rows",
                 look->group, look->host->id, count, store_batch_count(look->wanted));
    sim->coverage->index_rows_checked += count;
}

static void fills_count(const struct look *look)
{
    const struct shard_machine *machine = shard_node_machine(look->host->node, look->group);
    bool is_midway = false, moves = false;
    for (uint32_t i = 0; i < look->indexes.definitions.count; i++)
        is_midway |= look->indexes.states[i].token != 0;
    for (uint32_t vnode = 0; machine != NULL && vnode >> look->sim->options.vnode_bits == 0;
         vnode++) {
        enum move_state state = shard_vnode_at(machine, vnode)->state;
        moves |= state != MOVE_OWNED && state != MOVE_AWAY;
    }
    look->sim->coverage->index_fills_checked += is_midway;
    look->sim->coverage->index_fills_amid_moves += is_midway && moves;
}

void indexes_check(struct sim *sim, const struct sim_host *host, uint32_t group)
{
    if (!sim->indexes.are_used || group == CLUSTER_PLACEMENT_GROUP ||
        (host->corrupt_groups >> group & 1) != 0)
        return;
    struct look look = {
        .sim = sim, .host = host, .group = group, .wanted = store_batch_new(sim->allocator)};
    indexes_load(&look);
    if (look.indexes.definitions.count == 0 || wanted_find(&look))
        rows_compare(&look);
    fills_count(&look);
    store_batch_free(look.wanted);
}

bool indexes_are_at_rest(const struct sim *sim, const struct sim_host *leader, uint32_t group)
{
    if (!sim->indexes.are_used || group == CLUSTER_PLACEMENT_GROUP)
        return true;
    const struct shard_machine *machine = shard_node_machine(leader->node, group);
    const struct cluster_map *map = moves_map(sim);
    return machine != NULL && map != NULL &&
           !shard_names_differ(machine, &map->indexes, UINT64_MAX) &&
           !shard_names_need_fill(machine) && !shard_names_need_removal(machine);
}
