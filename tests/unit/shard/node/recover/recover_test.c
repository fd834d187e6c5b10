/* Nodes that note a run of `torc-admin recover`, hold, and shut the lost nodes out. */
#include <criterion/criterion.h>
#include <string.h>

#include "tests/lib/trio_recover.h"
#include "tests/sim/store/sim_kv.h"

enum { SHARD = 1, ONE = 1, ONE_AND_TWO = 3, ALL = 7 };

static struct trio *trio;

static void start(void)
{
    trio = trio_recover_new(CLUSTER_CONSENSUS_PAXOS, 0 /* no leases */);
    cr_assert(trio_put_key(trio, trio_leader(trio, SHARD), "old"));
    trio_run(trio, 200);
}

static void finish(void)
{
    trio_free(trio);
}

TestSuite(recover, .init = start, .fini = finish);

static void restart(uint32_t id)
{
    trio_kill(trio, id);
    trio_start(trio, id);
    trio_run(trio, 600);
}

static enum torc_status fence(uint32_t id, uint32_t number, unsigned survivors)
{
    return trio_finish(trio, id, trio_fence(trio, number, survivors))->status;
}

static void recover_alone(void)
{
    cr_assert_eq(fence(1, 1, ONE), TORC_OK);
    cr_assert_eq(trio_finish(trio, 1, trio_step(TORC__WIRE__RECOVER__STEP__FORCE, 1))->status,
                 TORC_OK);
    trio_open(trio, 1, 1, ONE);
}

static bool is_retired(uint32_t id)
{
    return trio_node(trio, id) == NULL && strcmp(trio_fatal(trio, id), SHARD_LOST_TEXT) == 0;
}

/* LOOK tells for how long each peer was silent, and who leads with a majority. */
Test(recover, look_has_silence_and_leaders)
{
    uint32_t leader = trio_leader(trio, SHARD), dead = leader % TRIO_NODES + 1;
    trio_kill(trio, dead);
    trio_run(trio, 2000);
    const Torc__Wire__RecoverLook *look = trio_look(trio, leader);
    cr_assert_eq(look->n_peers, 2);
    for (size_t i = 0; i < look->n_peers; i++)
        cr_assert_eq(look->peers[i]->silent_ms >= 2000, look->peers[i]->node == dead);
    cr_assert(look->replicas[SHARD]->leads && look->replicas[SHARD]->usable);
    cr_assert_eq(look->replicas[SHARD]->group->n_replicas, 3);
    cr_assert_eq(look->hold, 0);
    trio_kill(trio, dead % TRIO_NODES + 1);
    trio_run(trio, 2000);
    cr_assert_not(trio_look(trio, leader)->replicas[SHARD]->leads);
}

/* Also after a crash, a node obeys only its run, takes only higher numbers, and takes no node back. */
Test(recover, obeys_one_run)
{
    trio_kill(trio, 2);
    trio_kill(trio, 3);
    cr_assert_eq(fence(1, 5, ONE_AND_TWO), TORC_OK);
    restart(1);
    cr_assert_eq(trio_status(trio, 1)->hold, 5);
    cr_assert_eq(fence(1, 5, ONE_AND_TWO), TORC_OK);
    Torc__Wire__Recover other = trio_fence(trio, 5, ONE_AND_TWO);
    other.run++;
    cr_assert_eq(trio_ask(trio, 1, other)->status, TORC_STALE);
    other.step = TORC__WIRE__RECOVER__STEP__FORCE;
    cr_assert_eq(trio_ask(trio, 1, other)->status, TORC_STALE);
    cr_assert_eq(fence(1, 4, ONE), TORC_STALE);
    cr_assert_eq(fence(1, 6, ALL), TORC_CONDITION);
    cr_assert_eq(fence(1, 6, ONE), TORC_OK);
    cr_assert_eq(trio_ask(trio, 1, trio_step(TORC__WIRE__RECOVER__STEP__FORCE, 5))->status,
                 TORC_STALE);
}

/* A FENCE that is refused leaves no trace, and one that is taken is in the audit once. */
Test(recover, refuses_bad_requests)
{
    struct shard_audit audit;
    uint64_t audits = trio_audits(trio, &audit);
    cr_assert_eq(fence(1, 0, ALL), TORC_INVALID);
    cr_assert_eq(fence(1, CLUSTER_RECOVERIES_MAX + 1, ALL), TORC_INVALID);
    cr_assert_eq(fence(3, 1, ONE_AND_TWO), TORC_INVALID);
    Torc__Wire__Recover request = trio_fence(trio, 1, ALL);
    request.survivors[1].len--;
    cr_assert_eq(trio_ask(trio, 1, request)->status, TORC_INVALID);
    cr_assert_eq(trio_ask(trio, 1, trio_step(TORC__WIRE__RECOVER__STEP__FORCE, 0))->status,
                 TORC_STALE);
    cr_assert_eq(trio_look(trio, 1)->number, 0);
    cr_assert_eq(fence(1, 1, ALL), TORC_OK);
    cr_assert_eq(trio_audits(trio, &audit), audits + 1);
    cr_assert_str_eq(audit.what, "recover 1");
}

/* Stopped replicas serve nobody and elect nobody, even if they are a majority, and also after a crash. */
Test(recover, stops_replicas)
{
    for (uint32_t id = 1; id <= TRIO_NODES; id++)
        cr_assert_eq(fence(id, 1, ALL), TORC_OK);
    restart(2);
    restart(3);
    cr_assert_not(trio_run_until_serving(trio, 3000));
    for (uint32_t id = 1; id <= TRIO_NODES; id++) {
        struct consensus_info info;
        cr_assert(shard_node_replica_info(trio_node(trio, id), SHARD, &info));
        cr_assert(info.role == CONSENSUS_FOLLOWER && info.leader == 0);
        cr_assert_not(trio_has_key(trio, id, "old"));
        cr_assert(trio_look(trio, id)->replicas[SHARD]->stopped);
        cr_assert_not_null(
            strstr(trio_status(trio, id)->replicas[SHARD]->trouble, "has stopped it"));
    }
}

/* FENCE is answered only when no crash can lower the decided slots that it reports. */
Test(recover, waits_for_the_flush)
{
    store_sim_kv_faults_set(trio_kv(trio, 1), (struct store_sim_kv_faults){.flush_waits = true});
    for (int i = 0; i < 20; i++)
        cr_assert_eq(trio_ask(trio, 1, trio_fence(trio, 1, ALL))->status, TORC_BUSY);
    store_sim_kv_flush_end(trio_kv(trio, 1));
    uint64_t decided = trio_ask(trio, 1, trio_fence(trio, 1, ALL))->look->replicas[SHARD]->decided;
    restart(1);
    cr_assert_eq(trio_look(trio, 1)->replicas[SHARD]->decided, decided);
}

/* Groups that are not stopped go on serving during a hold, but the map does not change, and no backup begins. */
Test(recover, hold_keeps_the_map)
{
    for (uint32_t id = 1; id <= TRIO_NODES; id++) {
        Torc__Wire__Recover request = trio_fence(trio, 1, ALL);
        request.n_groups = 0;
        cr_assert_eq(trio_finish(trio, id, request)->status, TORC_OK);
    }
    cr_assert(trio_put_key(trio, trio_leader(trio, SHARD), "new"));
    Torc__Wire__PreferZone zone = TORC__WIRE__PREFER_ZONE__INIT;
    Torc__Wire__RecoverMembers members = TORC__WIRE__RECOVER_MEMBERS__INIT;
    members.number = 2;
    Torc__Wire__Place places[] = {TORC__WIRE__PLACE__INIT, TORC__WIRE__PLACE__INIT};
    places[0].change_case = TORC__WIRE__PLACE__CHANGE_PREFER_ZONE;
    places[0].prefer_zone = &zone;
    places[1].change_case = TORC__WIRE__PLACE__CHANGE_RECOVER_MEMBERS;
    places[1].recover_members = &members;
    Torc__Wire__Backup backup = TORC__WIRE__BACKUP__INIT;
    backup.step = TORC__WIRE__BACKUP__STEP__HOLD;
    const ProtobufCMessage *bodies[] = {&places[0].base, &places[1].base, &backup.base};
    for (size_t i = 0; i < 3; i++) {
        uint64_t count = trio_result(trio)->count;
        trio_send(trio, trio_leader(trio, 0), i < 2 ? WIRE_TYPE_PLACE : WIRE_TYPE_BACKUP,
                  bodies[i]);
        trio_run(trio, 50);
        cr_assert_eq(trio_result(trio)->count, count + 1);
        cr_assert_eq(trio_result(trio)->status, TORC_CONDITION, "message %zu", i);
    }
}

/* A lost node that starts is told at its greeting. It then never starts again, even if it reaches nobody. */
Test(recover, lost_node_retires_at_its_start)
{
    trio_kill(trio, 2);
    trio_kill(trio, 3);
    cr_assert_eq(fence(1, 1, ONE), TORC_OK);
    trio_start(trio, 2);
    trio_run(trio, 20);
    cr_assert(is_retired(2));
    trio_kill(trio, 1);
    trio_start(trio, 2);
    trio_run(trio, 1);
    cr_assert(is_retired(2));
}

/* Lost nodes that were only cut off retire when they reach a survivor. Their later writes never reach it. */
Test(recover, lost_majority_retires_after_a_partition)
{
    trio_isolate(trio, 1, true);
    trio_run(trio, 2000);
    recover_alone();
    uint64_t version = trio_look(trio, 1)->map_version;
    cr_assert(trio_put_key(trio, trio_has_key(trio, 2, "old") ? 2 : 3, "theirs"));
    trio_isolate(trio, 1, false);
    trio_run(trio, 3000);
    cr_assert(is_retired(2) && is_retired(3));
    cr_assert_eq(trio_look(trio, 1)->map_version, version);
    cr_assert(trio_has_key(trio, 1, "old"));
    cr_assert_not(trio_has_key(trio, 1, "theirs"));
    cr_assert_eq(fence(1, 2, ONE_AND_TWO), TORC_CONDITION);
}

/* A lost node that misses the WELCOME retires when its replica of shard 0 applies the change, and keeps its data. */
Test(recover, lost_node_retires_before_it_takes_the_map)
{
    trio_lose(trio, WIRE_TYPE_WELCOME);
    trio_isolate(trio, 3, true);
    trio_run(trio, 2000);
    uint32_t survivors[] = {1, 2};
    for (uint32_t id = 1; id <= 2; id++) {
        Torc__Wire__Recover request = trio_fence(trio, 1, ONE_AND_TWO);
        request.n_groups = 0;
        cr_assert_eq(trio_finish(trio, id, request)->status, TORC_OK);
    }
    trio_isolate(trio, 3, false);
    trio_run(trio, 1000);
    cr_assert_not_null(trio_node(trio, 3));
    Torc__Wire__RecoverMembers members = TORC__WIRE__RECOVER_MEMBERS__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    members.number = 1;
    members.survivors = survivors;
    members.n_survivors = 2;
    place.change_case = TORC__WIRE__PLACE__CHANGE_RECOVER_MEMBERS;
    place.recover_members = &members;
    trio_send(trio, trio_leader(trio, 0), WIRE_TYPE_PLACE, &place.base);
    trio_run(trio, 1000);
    cr_assert(is_retired(3));
    trio_start(trio, 3);
    cr_assert_eq(shard_node_map(trio_node(trio, 3))->recovery.begun, 0);
    cr_assert_not_null(shard_node_members(trio_node(trio, 3), SHARD));
}

/* Two nodes that have fenced each other do not believe each other. */
Test(recover, survivor_ignores_a_node_that_it_has_fenced)
{
    trio_kill(trio, 3);
    trio_lose(trio, WIRE_TYPE_WELCOME);
    cr_assert_eq(fence(1, 1, ONE), TORC_OK);
    cr_assert_eq(fence(2, 2, 2 /* only itself */), TORC_OK);
    trio_lose(trio, 0);
    restart(1);
    restart(2);
    trio_run(trio, 2000);
    cr_assert(trio_node(trio, 1) != NULL && trio_node(trio, 2) != NULL);
}

/* Lost nodes have no say in the time, so a lone survivor that restarts can set expiries. */
Test(recover, lone_survivor_knows_the_time)
{
    trio_kill(trio, 2);
    trio_kill(trio, 3);
    restart(1);
    cr_assert_str_not_empty(trio_status(trio, 1)->no_time);
    recover_alone();
    cr_assert_str_empty(trio_status(trio, 1)->no_time);
}
