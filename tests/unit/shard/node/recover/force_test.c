/* Stopped replicas that become the only voters of their groups. */
#include <criterion/criterion.h>

#include "ring/cluster/codec.h"
#include "ring/cluster/recovery.h"
#include "tests/lib/trio_recover.h"
#include "tests/sim/store/sim_kv.h"

enum { SHARD = 1, ONE = 1, ONE_AND_TWO = 3 };
#define FORCE TORC__WIRE__RECOVER__STEP__FORCE

static struct trio *trio;

static void restart(uint32_t id)
{
    trio_kill(trio, id);
    trio_start(trio, id);
    trio_run(trio, 600);
}

/* Node 1 survives alone. It has restarted, so it does not know that the last write was decided. */
static void lose_majority(uint32_t consensus, uint32_t lease_ms)
{
    trio = trio_recover_new(consensus, lease_ms);
    cr_assert(trio_put_key(trio, trio_leader(trio, SHARD), "first"));
    cr_assert(trio_put_key(trio, trio_leader(trio, SHARD), "last"));
    trio_run(trio, 5);
    trio_kill(trio, 2);
    trio_kill(trio, 3);
    restart(1);
}

static void must(uint32_t id, Torc__Wire__Recover request)
{
    const Torc__Wire__RecoverReply *reply = trio_finish(trio, id, request);
    cr_assert_eq(reply->status, TORC_OK, "%s", reply->text);
}

static void check_serves(uint32_t id)
{
    cr_assert(trio_run_until_serving(trio, 5000));
    cr_assert(trio_has_key(trio, id, "first") && trio_has_key(trio, id, "last"));
    cr_assert(trio_put_key(trio, id, "new"));
    cr_assert_eq(trio_status(trio, id)->hold, 0);
}

static void keeps_the_last_write(uint32_t consensus)
{
    lose_majority(consensus, 0);
    const Torc__Wire__ReplicaLook *look = trio_look(trio, 1)->replicas[SHARD];
    uint64_t replica = look->replica;
    cr_assert_gt(look->kept, look->decided);
    must(1, trio_fence(trio, 1, ONE));
    must(1, trio_step(FORCE, 1));
    look = trio_look(trio, 1)->replicas[SHARD];
    cr_assert(look->forced && !look->stopped && look->replica == replica);
    cr_assert_eq(look->group->n_replicas, 1);
    cr_assert_gt(look->round, cluster_recovery_base(1));
    cr_assert_not(trio_has_key(trio, 1, "first"), "it serves before RECOVER");
    trio_open(trio, 1, 1, ONE);
    check_serves(1);
    restart(1);
    check_serves(1);
    trio_free(trio);
}

/* The forced replica keeps the entries behind its decided ones, and goes on above the base. */
Test(force, paxos_keeps_the_last_write)
{
    keeps_the_last_write(CLUSTER_CONSENSUS_PAXOS);
}

/* The same with Raft. */
Test(force, raft_keeps_the_last_write)
{
    keeps_the_last_write(CLUSTER_CONSENSUS_RAFT);
}

/* Crashes after so many FORCEs, and has the same run or the next one go on. False: the step had ended before. */
static bool crash_after(uint32_t consensus, int count, uint32_t next_number, bool flushes)
{
    bool is_busy = true;
    lose_majority(consensus, 0);
    must(1, trio_fence(trio, 1, ONE));
    uint64_t time_ms = trio_look(trio, 1)->replicas[SHARD]->time_ms;
    cr_assert_gt(time_ms, 0);
    store_sim_kv_faults_set(trio_kv(trio, 1),
                            (struct store_sim_kv_faults){.flush_waits = !flushes});
    for (int i = 0; i < count; i++)
        is_busy = trio_ask(trio, 1, trio_step(FORCE, 1))->status == TORC_BUSY;
    cr_assert(flushes || (is_busy && trio_leader(trio, SHARD) == 0), "it leads before the flush");
    if (flushes)
        store_kv_flush(trio_kv(trio, 1));
    restart(1);
    store_sim_kv_faults_set(trio_kv(trio, 1), (struct store_sim_kv_faults){0});
    must(1, trio_fence(trio, next_number, ONE));
    must(1, trio_step(FORCE, next_number));
    cr_assert_eq(trio_look(trio, 1)->replicas[SHARD]->time_ms, time_ms);
    trio_open(trio, 1, next_number, ONE);
    check_serves(1);
    trio_free(trio);
    return is_busy;
}

/* A crash at any stage loses no kept entry, and the time stays that of the first run. */
Test(force, goes_on_after_a_crash)
{
    for (uint32_t consensus = CLUSTER_CONSENSUS_PAXOS; consensus <= CLUSTER_CONSENSUS_RAFT;
         consensus++) {
        bool is_busy = true;
        for (int count = 1; is_busy; count++) {
            crash_after(consensus, count, 1 /* the same run */, false);
            crash_after(consensus, count, 1, true);
            is_busy = crash_after(consensus, count, 2, true);
        }
    }
}

/* The next run also goes on if the tool has stopped after any FORCE, and the node has not. */
Test(force, goes_on_after_the_tool_has_stopped)
{
    bool is_busy = true;
    for (int count = 1; is_busy; count++) {
        lose_majority(CLUSTER_CONSENSUS_PAXOS, 0);
        must(1, trio_fence(trio, 1, ONE));
        for (int i = 0; i < count; i++)
            is_busy = trio_ask(trio, 1, trio_step(FORCE, 1))->status == TORC_BUSY;
        shard_node_log_facts(trio_node(trio, 1), UINT64_MAX /* bytes */, 0, 0);
        trio_run(trio, 1000);
        must(1, trio_fence(trio, 2, ONE));
        must(1, trio_step(FORCE, 2));
        trio_open(trio, 1, 2, ONE);
        check_serves(1);
        trio_free(trio);
    }
}

/* A forced replica waits neither for a lease nor for an election timeout. */
Test(force, elects_at_once_despite_a_long_lease)
{
    lose_majority(CLUSTER_CONSENSUS_PAXOS, 5000);
    cr_assert_eq(trio_look(trio, 1)->lease_ms, 5000);
    must(1, trio_fence(trio, 1, ONE));
    must(1, trio_step(FORCE, 1));
    cr_assert(trio_run_until_serving(trio, 100));
    trio_free(trio);
}

static uint64_t replica_on(uint32_t id)
{
    const Torc__Wire__RecoverLook *look = trio_look(trio, id);
    return look->n_replicas > SHARD ? look->replicas[SHARD]->replica : 0;
}

/* The other survivor keeps its replica until the recovery has ended, and then gets a new one. */
Test(force, other_replicas_are_replaced_after_the_hold)
{
    trio = trio_recover_new(CLUSTER_CONSENSUS_RAFT, 0);
    cr_assert(trio_put_key(trio, trio_leader(trio, SHARD), "first"));
    trio_kill(trio, 3);
    uint64_t old = replica_on(2);
    for (uint32_t number = 1; number <= 2; number++) {
        must(1, trio_fence(trio, number, ONE_AND_TWO));
        must(2, trio_fence(trio, number, ONE_AND_TWO));
        must(1, trio_step(FORCE, number));
        if (number == 1)
            trio_change_members(trio, 1, number, ONE_AND_TWO);
        trio_run(trio, 2000);
        cr_assert_eq(shard_node_map(trio_node(trio, 2))->recovery.begun, 1);
        cr_assert_eq(replica_on(2), old);
    }
    trio_open(trio, 1, 2, ONE_AND_TWO);
    trio_run(trio, 5000);
    cr_assert_gt(replica_on(2), cluster_recovery_base(2));
    const Torc__Wire__ReplicaLook *look = trio_look(trio, 2)->replicas[SHARD];
    cr_assert(look->usable && !look->stopped && look->group->replicas[1]->voter);
    cr_assert(trio_has_key(trio, trio_leader(trio, SHARD), "first"));
    trio_free(trio);
}

static Torc__Wire__Recover force_empty(uint32_t group, uint32_t consensus)
{
    static Torc__Wire__Replica replica = TORC__WIRE__REPLICA__INIT, *replicas = &replica;
    static Torc__Wire__Group empty = TORC__WIRE__GROUP__INIT, *list = &empty;
    static uint32_t other;
    Torc__Wire__Recover request = trio_step(FORCE, 1);
    replica.id = cluster_recovery_base(1) + 1;
    empty.id = group;
    empty.consensus = consensus;
    empty.replicas = &replicas;
    empty.n_replicas = 1;
    other = SHARD - group;
    request.groups = &other;
    request.n_groups = 1;
    request.empty = &list;
    request.n_empty = 1;
    return request;
}

static void begins_empty(uint32_t group, uint32_t consensus, bool has_record, int crash_after_count)
{
    lose_majority(consensus, 0);
    trio_kill(trio, 1);
    (has_record ? trio_disk_damage : trio_disk_rot)(trio, 1, group);
    trio_start(trio, 1);
    trio_run(trio, 600);
    must(1, trio_fence(trio, 1, ONE));
    cr_assert_neq(trio_finish(trio, 1, trio_step(FORCE, 1))->status, TORC_OK);
    for (int i = 0; i < crash_after_count; i++)
        trio_ask(trio, 1, force_empty(group, consensus));
    restart(1);
    must(1, force_empty(group, consensus));
    cr_assert_eq(trio_look(trio, 1)->replicas[group]->time_ms, 0);
    trio_open(trio, 1, 1, ONE);
    restart(1);
    cr_assert(trio_run_until_serving(trio, 5000));
    cr_assert_eq(trio_has_key(trio, 1, "first"), group != SHARD);
    cr_assert(trio_put_key(trio, 1, "new") && trio_has_key(trio, 1, "new"));
    cr_assert_str_empty(trio_status(trio, 1)->replicas[group]->trouble);
    trio_free(trio);
}

/* An empty replica takes the place of a damaged one, whenever the node crashes. That of shard 0 has the map. */
Test(force, empty_replica_replaces_a_damaged_one)
{
    for (int count = 0; count < 12; count++)
        begins_empty(SHARD, count % 2 ? CLUSTER_CONSENSUS_RAFT : CLUSTER_CONSENSUS_PAXOS,
                     count % 3 > 0, count);
    begins_empty(CLUSTER_PLACEMENT_GROUP, CLUSTER_CONSENSUS_PAXOS, true, 0);
    begins_empty(CLUSTER_PLACEMENT_GROUP, CLUSTER_CONSENSUS_RAFT, false, 0);
}

/* No request deletes a usable replica. */
Test(force, usable_replica_is_never_emptied)
{
    lose_majority(CLUSTER_CONSENSUS_PAXOS, 0);
    must(1, trio_fence(trio, 1, ONE));
    cr_assert_eq(trio_finish(trio, 1, force_empty(SHARD, CLUSTER_CONSENSUS_PAXOS))->status,
                 TORC_CONDITION);
    cr_assert_eq(trio_finish(trio, 1, force_empty(SHARD, 9))->status, TORC_INVALID);
    must(1, trio_step(FORCE, 1));
    trio_open(trio, 1, 1, ONE);
    check_serves(1);
    trio_free(trio);
}

static Torc__Wire__AccessRecord *record_with_key(uint8_t *bytes)
{
    static char name[] = "viewer";
    static Torc__Wire__AccessKey key = TORC__WIRE__ACCESS_KEY__INIT, *keys = &key;
    static Torc__Wire__AccessRecord record = TORC__WIRE__ACCESS_RECORD__INIT;
    key.key = (ProtobufCBinaryData){ACCESS_KEY_SIZE, bytes};
    key.role = ACCESS_ROLE_VIEWER;
    key.name = name;
    record.version = 3;
    record.keys = &keys;
    record.n_keys = 1;
    return &record;
}

/* Shard 0 takes the map and the access record that the tool brings, if they are newer than its own. */
Test(force, placement_takes_the_newest_map_and_record)
{
    trio = trio_recover_new(CLUSTER_CONSENSUS_PAXOS, 0);
    trio_isolate(trio, 1, true);
    trio_run(trio, 2000);
    Torc__Wire__MoveSettings moves = TORC__WIRE__MOVE_SETTINGS__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    moves.bytes_max = 777777;
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_MOVES;
    place.set_moves = &moves;
    trio_change(trio, &place);
    struct base_bytes encoded;
    cluster_map_encode(trio_newest_map(trio), base_allocator_system(), &encoded);
    trio_kill(trio, 2);
    trio_kill(trio, 3);
    uint8_t bytes[ACCESS_KEY_SIZE] = {1};
    Torc__Wire__Recover force = trio_step(FORCE, 1);
    force.map = torc__wire__map__unpack(NULL, encoded.size, encoded.data);
    force.access = record_with_key(bytes);
    must(1, trio_fence(trio, 1, ONE));
    must(1, force);
    restart(1);
    trio_open(trio, 1, 1, ONE);
    cr_assert_eq(trio_newest_map(trio)->moves.bytes_max, 777777);
    cr_assert_not_null(access_record_find_key(shard_node_access(trio_node(trio, 1)), bytes));
    torc__wire__map__free_unpacked(force.map, NULL);
    base_free(base_allocator_system(), (void *)(uintptr_t)encoded.data, encoded.size);
    trio_free(trio);
}

/* The access record travels apart from the map, so a survivor can have a record, and only the first map. */
Test(force, placement_takes_a_record_with_the_first_map)
{
    trio = trio_new(1);
    trio_kill(trio, 2);
    trio_kill(trio, 3);
    struct cluster_map map;
    cluster_map_init(&map, base_allocator_system());
    cluster_map_copy(&map, trio_map(trio));
    map.access_version = 1;
    trio_init_with(trio, &map);
    trio_run(trio, 50);
    cr_assert_eq(trio_result(trio)->status, TORC_INVALID, "init may name no record");
    map.access_version = 0;
    trio_init_with(trio, &map);
    trio_run(trio, 1200);
    cluster_map_fini(&map);
    cr_assert_eq(trio_look(trio, 1)->map_version, 1);
    uint8_t bytes[ACCESS_KEY_SIZE] = {1};
    Torc__Wire__Recover force = force_empty(SHARD, CLUSTER_CONSENSUS_PAXOS);
    force.access = record_with_key(bytes);
    must(1, trio_fence(trio, 1, ONE));
    must(1, force);
    restart(1);
    trio_open(trio, 1, 1, ONE);
    cr_assert(trio_run_until_serving(trio, 5000));
    cr_assert_eq(shard_node_access(trio_node(trio, 1))->version, cluster_recovery_base(1));
    cr_assert_not_null(access_record_find_key(shard_node_access(trio_node(trio, 1)), bytes));
    trio_free(trio);
}
