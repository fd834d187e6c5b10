#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/prng.h"
#include "shard/move/pace.h"
#include "ring/token.h"
#include "shard/machine/format/keys.h"
#include "shard/node/node.h"
#include "tests/lib/trio.h"

/* Vnodes move between groups of whole nodes while a client writes. */

enum { GROUPS = 3, KEYS = 60, KEY_SIZE = 8, VNODES_MAX = 64 };

static void key_write(char key[KEY_SIZE], unsigned i)
{
    snprintf(key, KEY_SIZE, "n%u", i);
}

/* Asks one node after the other for the change, as torc-admin does. */
static void change(struct trio *trio, const Torc__Wire__Place *place)
{
    for (unsigned i = 0; i < 100; i++) {
        uint32_t to = 1 + i % TRIO_NODES;
        uint64_t before = trio_result(trio)->count;
        if (trio_node(trio, to) == NULL)
            continue;
        trio_send(trio, to, WIRE_TYPE_PLACE, &place->base);
        trio_run(trio, 100);
        if (trio_result(trio)->count > before && trio_result(trio)->status == TORC_OK)
            return;
    }
    cr_assert_fail("the map does not change");
}

static struct trio *serving(void)
{
    struct trio *trio = trio_new(GROUPS);
    trio_run(trio, 50);
    trio_init(trio);
    cr_assert(trio_run_until_serving(trio, 5000));
    trio_run(trio, 400);
    trio_settle(trio);
    return trio;
}

static const struct cluster_map *newest(struct trio *trio)
{
    const struct cluster_map *map = NULL;
    for (uint32_t id = 1; id <= TRIO_NODES; id++) {
        if (trio_node(trio, id) == NULL)
            continue;
        const struct cluster_map *known = shard_node_map(trio_node(trio, id));
        map = map == NULL || known->version > map->version ? known : map;
    }
    return map;
}

/* Has every vnode of one group move to another. */
static void order(struct trio *trio, uint32_t from, uint32_t to)
{
    uint32_t vnodes[VNODES_MAX], targets[VNODES_MAX];
    const struct cluster_map *map = newest(trio);
    Torc__Wire__SetTargets set = TORC__WIRE__SET_TARGETS__INIT;
    for (uint32_t v = 0; v < 1u << map->vnode_bits; v++) {
        if (map->owners[v] != from)
            continue;
        vnodes[set.n_vnodes] = v;
        targets[set.n_vnodes++] = to;
    }
    set.n_targets = set.n_vnodes;
    set.vnodes = vnodes;
    set.targets = targets;
    set.map_version = map->version;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_TARGETS;
    place.set_targets = &set;
    change(trio, &place);
}

/* Sets what `torc-admin rebalance` sets with --throttle and --pause. */
static void moves_set(struct trio *trio, uint64_t bytes_max, bool paused)
{
    Torc__Wire__MoveSettings settings = TORC__WIRE__MOVE_SETTINGS__INIT;
    settings.bytes_max = bytes_max;
    settings.paused = paused;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_MOVES;
    place.set_moves = &settings;
    change(trio, &place);
}

/* While disks are nearly full no group takes a vnode. */
static void disks_fill(struct trio *trio, bool full)
{
    for (uint32_t id = 1; id <= TRIO_NODES; id++)
        shard_node_disk_room(trio_node(trio, id), full ? 10 : 1000, 100);
}

/* Adds one to all these keys in one request. Repeats the request under its number until it is done,
 * as a router does. Returns the first key's new value. */
static int64_t add_until_done(struct trio *trio, uint64_t number, const char *key,
                              const char *other)
{
    const struct wire_op adds[] = {
        {.type = WIRE_OP_ADD, .key = base_bytes_text(key), .a = 1},
        {.type = WIRE_OP_ADD, .key = base_bytes_text(other == NULL ? key : other), .a = 1},
    };
    struct trio_answer answer = {0};
    for (unsigned i = 0; i < 200; i++) {
        uint32_t leader = trio_leader(trio, trio_group_of(trio, key));
        if (leader == 0)
            trio_run(trio, 50);
        else if (trio_request_ops(trio, leader, number, adds, other == NULL ? 1 : 2, 500,
                                  &answer) &&
                 answer.status == WIRE_DONE && answer.number == number)
            return (int64_t)answer.value_number;
        trio_run(trio, 2);
    }
    cr_assert_fail("request %u is never done", (unsigned)number);
    return 0;
}

/* Whether the map shows no vnode in the group. */
static bool has_left(struct trio *trio, uint32_t group)
{
    const struct cluster_map *map = newest(trio);
    for (uint32_t v = 0; v < 1u << map->vnode_bits; v++) {
        if (map->owners[v] == group)
            return false;
    }
    return true;
}

/* Each key is a counter. It rises by one for every request that was answered, whatever happens to
 * leaders meanwhile. Some requests have two keys, and are transactions over two groups. */
static void move_all(bool leaders_die)
{
    struct trio *trio = serving();
    int64_t counts[KEYS] = {0};
    uint64_t number = 0;
    char key[KEY_SIZE], other[KEY_SIZE];
    for (unsigned i = 0; i < KEYS; i++) {
        key_write(key, i);
        cr_assert_eq(add_until_done(trio, ++number, key, NULL), ++counts[i]);
    }
    order(trio, 1, 2);
    for (unsigned step = 0; step < 3000 && !has_left(trio, 1); step++) {
        unsigned i = step % KEYS, j = (7 * step + 1) % KEYS;
        bool both = step % 3 == 0 && i != j; /* Mostly keys of different groups. */
        key_write(key, i);
        key_write(other, j);
        cr_assert_eq(add_until_done(trio, ++number, key, both ? other : NULL), ++counts[i]);
        counts[j] += both;
        if (!leaders_die || step % 40 != 39)
            continue;
        uint32_t dies = trio_leader(trio, 1 + step / 40 % 2);
        if (dies == 0)
            continue;
        trio_kill(trio, dies);
        trio_run(trio, 300);
        trio_start(trio, dies);
    }
    cr_assert(has_left(trio, 1));
    for (unsigned i = 0; i < KEYS; i++) {
        key_write(key, i);
        cr_assert_eq(add_until_done(trio, ++number, key, NULL), ++counts[i]);
        cr_assert_neq(trio_group_of(trio, key), 1);
    }
    trio_free(trio);
}

Test(node_move, a_group_gives_all_its_vnodes_away)
{
    move_all(false);
}

Test(node_move, leaders_may_die_during_moves)
{
    move_all(true);
}

/* Many writes are under way all the time, also when a vnode is sealed. Each is sent once, so the
 * sum of the counters is the number of writes that were answered. */
Test(node_move, writes_never_pause)
{
    enum { BURST = 40 };
    struct trio *trio = serving();
    char keys[KEYS][KEY_SIZE];
    struct wire_op ops[BURST];
    struct base_prng prng = base_prng_seeded(1);
    uint64_t number = 0;
    moves_set(trio, MOVE_PACE_UNLIMITED, false /* paused */);
    disks_fill(trio, true); /* No vnode moves before the first writes. */
    order(trio, 1, 2);
    disks_fill(trio, false);
    uint64_t before = trio_done(trio);
    for (unsigned step = 0; step < 3000 && !has_left(trio, 1); step++) {
        for (uint32_t group = 1; group <= GROUPS; group++) {
            uint16_t count = 0;
            uint32_t leader = trio_leader(trio, group);
            for (unsigned i = 0; i < KEYS && count < BURST; i++) {
                key_write(keys[i], i);
                if (trio_group_of(trio, keys[i]) == group && base_prng_chance(&prng, 1, 8))
                    ops[count++] = (struct wire_op){
                        .type = WIRE_OP_ADD, .key = base_bytes_text(keys[i]), .a = 1};
            }
            if (count > 0)
                trio_request_burst(trio, leader, group, number + 1, ops, count);
            number += count;
        }
        trio_run(trio, 1);
    }
    cr_assert(has_left(trio, 1));
    trio_run(trio, 1000);
    uint64_t done = trio_done(trio) - before, sum = 0;
    for (unsigned i = 0; i < KEYS; i++)
        sum += (uint64_t)add_until_done(trio, ++number, keys[i], NULL) - 1;
    cr_assert_eq(sum, done);
    cr_assert_gt(done, 1000);
    trio_free(trio);
}

/* The status of the leaders shows vnodes that move, and what they wait for: here for disk space. */
Test(node_move, the_status_shows_moves)
{
    struct trio *trio = serving();
    disks_fill(trio, true);
    order(trio, 1, 2);
    trio_run(trio, 500);
    const Torc__Wire__StatusReply *status = trio_status(trio, trio_leader(trio, 1));
    size_t moves = 0;
    cr_assert_not_null(status);
    for (size_t r = 0; r < status->n_replicas; r++) {
        const Torc__Wire__ReplicaStatus *replica = status->replicas[r];
        for (size_t i = 0; i < replica->n_moves; i++, moves++) {
            cr_assert_eq(replica->moves[i]->from, 1);
            cr_assert_eq(replica->moves[i]->to, 2);
            cr_assert_eq(replica->moves[i]->state, MOVE_OWNED);
            cr_assert_neq(replica->moves[i]->since_ms, 0);
            cr_assert_str_neq(replica->moves[i]->obstacle, "");
        }
    }
    cr_assert_gt(moves, 0);
    disks_fill(trio, false);
    trio_run(trio, 10000);
    cr_assert(has_left(trio, 1));
    trio_free(trio);
}

/* One full disk does not stop clients' writes. But vnodes would use up its reserve, and then it would. */
Test(node_move, one_full_disk_holds_vnodes_off)
{
    struct trio *trio = serving();
    struct shard_node *follower = trio_node(trio, trio_leader(trio, 2) % TRIO_NODES + 1);
    shard_node_disk_room(follower, 90, 100);
    trio_run(trio, 500);
    order(trio, 1, 2);
    trio_run(trio, 10000);
    cr_assert_not(has_left(trio, 1));
    cr_assert_eq(add_until_done(trio, 1, "key", NULL), 1);
    shard_node_disk_room(follower, 1000, 100);
    trio_run(trio, 10000);
    cr_assert(has_left(trio, 1));
    trio_free(trio);
}

/* The disk is not full. First it is below the reserve for copies, then the next step of the log would take it there. */
Test(node_move, vnodes_wait_before_a_disk_is_full)
{
    struct trio *trio = serving();
    struct shard_node *follower = trio_node(trio, trio_leader(trio, 2) % TRIO_NODES + 1);
    shard_node_disk_room(follower, 199, 100);
    trio_run(trio, 500);
    order(trio, 1, 2);
    trio_run(trio, 10000);
    shard_node_disk_facts(follower, 10000, 1 /* id */, 500 /* step_bytes */);
    shard_node_disk_room(follower, 600, 100);
    trio_run(trio, 10000);
    cr_assert(!has_left(trio, 1) && shard_node_counters(follower)->moves_missing_bytes == 50);
    shard_node_disk_room(follower, 650, 100);
    trio_run(trio, 10000);
    cr_assert(has_left(trio, 1));
    trio_free(trio);
}

/* Returns the state of a vnode as the leader of a group has stored it. */
static enum move_state state_of(struct trio *trio, uint32_t group, uint32_t vnode)
{
    uint8_t key[SHARD_KEY_VNODE_SIZE];
    struct shard_vnode_state state;
    struct store_value value;
    shard_key_vnode_write(key, group, vnode);
    cr_assert_eq(store_kv_get(trio_kv(trio, trio_leader(trio, group)), NULL,
                              base_bytes_of(key, sizeof(key)), &value),
                 TORC_OK);
    cr_assert_eq(shard_vnode_state_read(value.bytes, &state), TORC_OK);
    store_value_release(&value);
    return state.move.state;
}

static void row_delete(struct store_kv *kv, uint32_t group, uint64_t token, struct base_bytes key)
{
    uint8_t row[SHARD_KEY_DATA_SIZE + KEY_SIZE];
    struct store_batch *batch = store_batch_new(base_allocator_system());
    shard_key_data_write(row, group, token, key);
    store_batch_delete(batch, base_bytes_of(row, SHARD_KEY_DATA_SIZE + key.size));
    cr_assert_eq(store_kv_write(kv, batch), TORC_OK);
    store_batch_free(batch);
}

/* A copy differs from the original, here because the test deletes a row from the store. Then the
 * leader has all moves paused, and its group keeps its rows of the vnode. */
Test(node_move, a_copy_that_differs_pauses_all_moves)
{
    struct trio *trio = serving();
    char key[KEY_SIZE];
    unsigned i = 0;
    do
        key_write(key, i);
    while (trio_group_of(trio, key) != 1 && ++i < KEYS);
    cr_assert_eq(add_until_done(trio, 1, key, NULL), 1);
    unsigned vnode_bits = newest(trio)->vnode_bits;
    uint64_t token = ring_token(base_bytes_text(key), vnode_bits);
    uint32_t vnode = ring_vnode(token, vnode_bits);
    disks_fill(trio, true); /* No vnode moves before the test watches it. */
    order(trio, 1, 2);
    disks_fill(trio, false);
    for (int ms = 0; ms < 5000 && state_of(trio, 1, vnode) != MOVE_SEALED; ms++)
        trio_run(trio, 1);
    row_delete(trio_kv(trio, trio_leader(trio, 2)), 2, token, base_bytes_text(key));
    trio_run(trio, 2000);
    cr_assert_eq(state_of(trio, 2, vnode), MOVE_OWNED);
    cr_assert_eq(state_of(trio, 1, vnode), MOVE_SEALED);
    cr_assert(newest(trio)->moves.paused);
    struct shard_kept_copy copy;
    const struct shard_node *leader = trio_node(trio, trio_leader(trio, 1));
    cr_assert(shard_node_kept_copy(leader, 0, &copy));
    cr_assert(copy.from == 1 && copy.to == 2 && copy.vnode == vnode);
    cr_assert_not(shard_node_kept_copy(leader, 1, &copy));
    cr_assert_eq(trio_metric(trio, trio_leader(trio, 1), "torc_copies_differing"), 1);
    trio_free(trio);
}

/* Returns for how long clients' writes have waited, in all groups together. */
static uint64_t writing_ms(struct trio *trio)
{
    uint64_t ms = 0;
    for (uint32_t id = 1; id <= TRIO_NODES; id++) {
        const Torc__Wire__StatusReply *status = trio_status(trio, id);
        for (size_t r = 0; r < status->n_replicas; r++)
            ms += status->replicas[r]->writing_ms;
    }
    return ms;
}

/* Leaders time their clients' writes, but not the entries of moves. */
Test(node_move, moves_are_not_timed_as_writes)
{
    struct trio *trio = serving();
    uint64_t idle_ms = writing_ms(trio);
    cr_assert_eq(add_until_done(trio, 1, "key", NULL), 1);
    uint64_t written_ms = writing_ms(trio);
    cr_assert_gt(written_ms, idle_ms);
    order(trio, 1, 2);
    trio_run(trio, 5000);
    cr_assert(has_left(trio, 1));
    cr_assert_eq(writing_ms(trio), written_ms);
    trio_free(trio);
}

/* The status passes on what the driver has measured. */
Test(node_move, the_status_shows_processors)
{
    struct trio *trio = serving();
    shard_node_processors(trio_node(trio, 1), (struct move_processors){4, 70});
    const Torc__Wire__StatusReply *status = trio_status(trio, 1);
    cr_assert_eq(status->processors, 4);
    cr_assert_eq(status->processors_busy_percent, 70);
    trio_free(trio);
}

/* Disks have room only for the moment of the question, so that no vnode moves. */
static bool takes_bulk_with(struct trio *trio, uint64_t bytes_max, bool paused)
{
    moves_set(trio, bytes_max, paused);
    trio_run(trio, 1000);
    cr_assert_not(shard_node_takes_bulk(trio_node(trio, 1)), "a full disk needs its compactions");
    disks_fill(trio, false);
    bool takes = shard_node_takes_bulk(trio_node(trio, 1));
    disks_fill(trio, true);
    return takes;
}

/* A node expects rows in bulk only while vnodes move without a budget. */
Test(node_move, only_unlimited_moves_are_bulk)
{
    struct trio *trio = serving();
    disks_fill(trio, true);
    cr_assert_not(takes_bulk_with(trio, MOVE_PACE_UNLIMITED, false));
    order(trio, 1, 2);
    cr_assert(takes_bulk_with(trio, MOVE_PACE_AUTO, false));
    cr_assert_not(takes_bulk_with(trio, MOVE_PACE_GENTLE, false));
    cr_assert_not(takes_bulk_with(trio, 1 << 30, false));
    cr_assert_not(takes_bulk_with(trio, MOVE_PACE_UNLIMITED, true));
    cr_assert(takes_bulk_with(trio, MOVE_PACE_UNLIMITED, false));
    disks_fill(trio, false);
    trio_run(trio, 5000);
    cr_assert(has_left(trio, 1));
    cr_assert_not(shard_node_takes_bulk(trio_node(trio, 1)));
    trio_free(trio);
}

/* The destination's leader caches a row only when the row's vnode has arrived. */
Test(node_move, arriving_rows_are_not_kept)
{
    struct trio *trio = serving();
    char key[KEY_SIZE];
    uint8_t bytes[SHARD_KEY_DATA_SIZE + KEY_SIZE];
    unsigned i = 0, vnode_bits = newest(trio)->vnode_bits;
    do
        key_write(key, i);
    while (trio_group_of(trio, key) != 1 && ++i < KEYS);
    uint64_t token = ring_token(base_bytes_text(key), vnode_bits);
    uint32_t vnode = ring_vnode(token, vnode_bits);
    shard_key_data_write(bytes, 2, token, base_bytes_text(key));
    struct base_bytes row = base_bytes_of(bytes, SHARD_KEY_DATA_SIZE + strlen(key));
    disks_fill(trio, true); /* No vnode moves before the test watches it. */
    order(trio, 1, 2);
    disks_fill(trio, false);
    for (int ms = 0; ms < 5000 && state_of(trio, 1, vnode) != MOVE_SEALED; ms++)
        trio_run(trio, 1);
    cr_assert_eq(state_of(trio, 2, vnode), MOVE_RECEIVING);
    cr_assert_not(shard_node_keeps_row(trio_node(trio, trio_leader(trio, 2)), row));
    trio_run(trio, 100);
    cr_assert(shard_node_keeps_row(trio_node(trio, trio_leader(trio, 2)), row));
    trio_free(trio);
}
