/* The key journal on three whole nodes: leaders trim it by themselves, and leave idle shards alone. */
#include "shard/machine/state/journal.h"

#include <criterion/criterion.h>
#include <string.h>

#include "shard/leader/service.h"
#include "shard/node/node_int.h"
#include "tests/lib/trio_map.h"

enum { GROUP = 1, ID = 77, ROW = SHARD_JOURNAL_ROW_SIZE, KEY_SIZE = 250, OPS = 200 };

static struct trio *trio;

static void set_history(bool ends)
{
    static char archive[] = "archive";
    Torc__Wire__SetHistory change = TORC__WIRE__SET_HISTORY__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    change.id = ID;
    change.ends = ends;
    change.journal_size_max = 1 << 30;
    change.archive = archive;
    change.settings_version = trio_newest_map(trio)->settings.version;
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_HISTORY;
    place.set_history = &change;
    trio_change(trio, &place);
    trio_run(trio, 1000);
}

static void start(void)
{
    trio = trio_new(1);
    trio_config(trio)->timing.rest_interval_ms = 5000;
    trio_config(trio)->records_bytes_max = 16 << 20;
    for (uint32_t node = 1; node <= TRIO_NODES; node++) {
        trio_kill(trio, node);
        trio_start(trio, node);
    }
    trio_run(trio, 50);
    trio_init(trio);
    cr_assert(trio_run_until_serving(trio, 5000));
    trio_settle(trio);
    set_history(false /* ends */);
}

static void finish(void)
{
    trio_free(trio);
}

TestSuite(leader_journal, .init = start, .fini = finish);

static const struct shard_journal_span *span_on(uint32_t node)
{
    return shard_machine_journal(shard_node_machine(trio_node(trio, node), GROUP));
}

/* Returns the size that the status of each node reports. */
static uint64_t size_everywhere(void)
{
    for (uint32_t node = 1; node <= TRIO_NODES; node++) {
        const Torc__Wire__StatusReply *status = trio_status(trio, node);
        cr_assert(status->n_replicas == 2 && status->replicas[1]->group == GROUP);
        cr_assert_eq(status->replicas[1]->journal_bytes, shard_journal_size(span_on(1)));
    }
    return shard_journal_size(span_on(1));
}

static void fill(uint64_t size)
{
    static uint64_t number;
    static uint8_t key[KEY_SIZE];
    struct wire_op ops[OPS];
    struct trio_answer answer;
    uint32_t leader = trio_leader(trio, GROUP);
    memset(key, 'k', sizeof(key));
    for (size_t i = 0; i < OPS; i++)
        ops[i] = (struct wire_op){.type = WIRE_OP_PUT, .key = base_bytes_of(key, sizeof(key))};
    while (shard_journal_size(span_on(leader)) < size) {
        cr_assert(trio_request_ops(trio, leader, ++number, ops, OPS, 500, &answer));
        cr_assert_eq(answer.status, WIRE_DONE);
    }
    trio_run(trio, 3000); /* The shard comes to rest. */
}

static enum torc_status trim_on(uint32_t node, uint64_t history, uint64_t position)
{
    struct node_replica *replica = node_find_replica(&trio_node(trio, node)->core, GROUP);
    enum torc_status status = shard_service_trim_journal(replica->service, history, position);
    if (status == TORC_BUSY)
        node_wake_replica(replica);
    trio_run(trio, 300);
    return status;
}

/* One request is enough for all steps. A trim that would free no row writes nothing to any log. */
Test(leader_journal, a_leader_trims_by_itself)
{
    fill(600 * ROW);
    uint32_t leader = trio_leader(trio, GROUP);
    uint64_t end = span_on(leader)->end, size = size_everywhere();
    cr_assert_eq(trim_on(1 + leader % TRIO_NODES, ID, end), TORC_NOT_LEADER);
    cr_assert_eq(trim_on(leader, ID + 1, end), TORC_STALE);
    cr_assert_eq(trim_on(leader, ID, end + 1), TORC_STALE);
    cr_assert_eq(size_everywhere(), size);
    cr_assert_eq(trim_on(leader, ID, end), TORC_BUSY);
    cr_assert_eq(size_everywhere(), end % ROW);
    trio_run(trio, 3000);
    uint64_t syncs = trio_syncs(trio);
    cr_assert_eq(trim_on(leader, ID, end), TORC_OK);
    cr_assert_eq(trio_syncs(trio), syncs);
}

Test(leader_journal, the_journal_goes_with_its_history)
{
    fill(900 * ROW);
    set_history(true /* ends */);
    cr_assert_eq(size_everywhere(), 0);
}

/* The disk of one follower is enough, also if the shard is idle. */
Test(leader_journal, a_nearly_full_disk_shrinks_the_journal)
{
    fill(SHARD_JOURNAL_SHORTAGE_SIZE + 600 * ROW);
    cr_assert_gt(size_everywhere(), SHARD_JOURNAL_SHORTAGE_SIZE);
    for (int second = 0; second < 7; second++) {
        shard_node_disk_room(trio_node(trio, 1 + trio_leader(trio, GROUP) % TRIO_NODES), 700, 800);
        trio_run(trio, 1000);
    }
    cr_assert_leq(size_everywhere(), SHARD_JOURNAL_SHORTAGE_SIZE);
    cr_assert_gt(size_everywhere(), SHARD_JOURNAL_SHORTAGE_SIZE / 2);
}
