/*
 * The mock has no leader that takes steps. So it has the previous release's level, at which the command takes them.
 */
#include "admin/change/grow/commands.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "admin/change/shards/shard.h"
#include "admin/cli/report.h"
#include "lib/base/version.h"
#include "ring/cluster/map.h"
#include "tests/lib/mock_cluster.h"
#include "tests/unit/admin/blank.h"

/* The mock cluster has three nodes, the placement group, and shards 1 and 2. Shard 2 owns no vnode.
 * The nodes answer from `status`, and change `map` when a command asks them to. */

enum { NODES = 3, GROUPS = 3, VNODES = 8, FOLLOWER = 1, LEADER = 3 };

static struct wire_id cluster_id = {{0xcc}}, storage_ids[NODES] = {{{1}}, {{2}}, {{3}}};
static char no_text[] = "", version[] = "0.1.0", addresses[NODES][64];
static Torc__Wire__Node nodes[NODES], *node_list[NODES];
static Torc__Wire__Replica replicas[GROUPS + 1][NODES], *replica_list[GROUPS + 1][NODES];
static Torc__Wire__Group groups[GROUPS + 1], *group_list[GROUPS + 1];
static uint32_t owners[VNODES], targets[VNODES];
static uint64_t epochs[VNODES], orders[VNODES];
static Torc__Wire__Ring ring;
static Torc__Wire__Limits limits;
static Torc__Wire__Map map;
static Torc__Wire__StatusReply replies[NODES];
static Torc__Wire__ReplicaStatus reported[NODES][GROUPS + 1], *reported_list[NODES][GROUPS + 1];
static Torc__Wire__Generation generation;
static struct admin_status status;

/* Adds shard `id` to the map, with replicas that run. The first one leads. */
static void shard_fill(uint32_t id)
{
    torc__wire__group__init(&groups[id]);
    groups[id].id = id;
    groups[id].consensus = CLUSTER_CONSENSUS_PAXOS;
    groups[id].replicas = replica_list[id];
    groups[id].n_replicas = NODES;
    group_list[id] = &groups[id];
    for (uint32_t i = 0; i < NODES; i++) {
        Torc__Wire__ReplicaStatus *replica = &reported[i][id];
        torc__wire__replica__init(&replicas[id][i]);
        torc__wire__replica_status__init(replica);
        replica_list[id][i] = &replicas[id][i];
        reported_list[i][id] = replica;
        replicas[id][i].node = i + 1;
        replicas[id][i].voter = replicas[id][i].used = 1;
        replicas[id][i].id = replica->replica = id * NODES + i + 1;
        replica->group = id;
        replica->trouble = no_text;
        replica->generation = &generation;
        replica->role = i == 0 ? LEADER : FOLLOWER;
        replica->serving = i == 0;
    }
}

static void set_up(void)
{
    torc__wire__map__init(&map);
    torc__wire__ring__init(&ring);
    torc__wire__limits__init(&limits);
    torc__wire__generation__init(&generation);
    generation.round = 1;
    limits.key_size_max = limits.value_size_max = 100;
    limits.request_size_max = 1000;
    for (uint32_t id = 0; id <= GROUPS; id++)
        shard_fill(id);
    for (uint32_t i = 0; i < NODES; i++) {
        torc__wire__node__init(&nodes[i]);
        torc__wire__status_reply__init(&replies[i]);
        node_list[i] = &nodes[i];
        nodes[i].id = replies[i].node = i + 1;
        (void)snprintf(addresses[i], sizeof(addresses[i]), "tcp://127.0.0.1:%u", i + 1);
        nodes[i].address = addresses[i];
        nodes[i].storage = (ProtobufCBinaryData){WIRE_ID_SIZE, storage_ids[i].bytes};
        replies[i].map_version = 5;
        replies[i].replicas = reported_list[i];
        replies[i].n_replicas = GROUPS;
        replies[i].trouble = no_text;
        replies[i].version = version;
        replies[i].initialised = 1;
        status.nodes[i] = (struct admin_status_node){.address = addresses[i]};
    }
    for (uint32_t vnode = 0; vnode < VNODES; vnode++) {
        owners[vnode] = targets[vnode] = 1;
        epochs[vnode] = 1;
    }
    ring = (Torc__Wire__Ring){.base = ring.base,
                              .vnode_bits = 3,
                              .owners = owners,
                              .n_owners = VNODES,
                              .epochs = epochs,
                              .n_epochs = VNODES,
                              .targets = targets,
                              .n_targets = VNODES,
                              .orders = orders,
                              .n_orders = VNODES};
    map.cluster = (ProtobufCBinaryData){WIRE_ID_SIZE, cluster_id.bytes};
    map.version = 5;
    map.read_mode = CONSENSUS_READ_QUORUM;
    map.feature_level = CLUSTER_LEVEL_SAFE - 1;
    map.nodes = node_list;
    map.n_nodes = NODES;
    map.groups = group_list;
    map.n_groups = GROUPS;
    map.ring = &ring;
    map.limits = &limits;
    map.next_group = GROUPS;
    map.next_replica = (GROUPS + 1) * NODES + 1;
    status.count = NODES;
}

/* ---- Reading the status ---- */

/* Returns the status, with the map and the replies as they are now. */
static const struct admin_status *looked(void)
{
    admin_map_free(status.map);
    status.map = admin_map_read(&map);
    for (uint32_t i = 0; i < NODES; i++) {
        admin_report_free(status.nodes[i].report);
        status.nodes[i].report = decoded(&replies[i]);
    }
    return &status;
}

/* Counts the vnodes that a shard owns, and those that it should own. */
Test(shard, vnodes_are_counted, .init = set_up)
{
    owners[0] = targets[0] = targets[1] = 2;
    struct admin_shard_vnodes vnodes = admin_shard_vnodes_of(looked()->map, 2);
    cr_assert_eq(vnodes.owned, 1);
    cr_assert_eq(vnodes.wanted, 2);
}

/* A shard is ready when all its replicas run and one of them serves. */
Test(shard, readiness_needs_all_replicas, .init = set_up)
{
    static char built[] = "it is being built";
    cr_assert_str_empty(admin_shard_lack(looked(), 2).text);
    reported[2][2].trouble = built;
    cr_assert_str_eq(admin_shard_lack(looked(), 2).text, "2 of 3 replicas run, one leads");
    reported[0][2].role = 0;
    cr_assert_str_eq(admin_shard_lack(looked(), 2).text, "1 of 3 replicas run, none leads yet");
    cr_assert_str_not_empty(admin_shard_lack(looked(), 3).text);
}

/* ---- The commands ---- */

/* Changes that the commands asked for, and how the nodes react. */
struct changes {
    uint32_t added, removed;
    size_t node_count;
    uint32_t nodes[NODES];
    enum torc_status answer;
    unsigned unknown_count; /* So many changes are first answered with TORC_UNKNOWN. */
    bool by_another;        /* Another command has added the shard. */
    uint64_t asked_ms;      /* Time of the first question. */
    uint64_t stays_ms;      /* How long a removed shard is closing before the map drops it. */
    uint64_t gone_at_ms;
};

static void publish(void)
{
    map.version++;
    for (uint32_t i = 0; i < NODES; i++)
        replies[i].map_version = map.version;
}

static void remove_last(struct changes *changes, uint32_t id)
{
    changes->removed = id;
    if (changes->stays_ms == 0) {
        map.n_groups--;
        return;
    }
    groups[id].closing = 1;
    changes->gone_at_ms = admin_now_ms() + changes->stays_ms;
}

static void place(struct changes *changes, const Torc__Wire__Place *asked)
{
    publish();
    if (asked->change_case == TORC__WIRE__PLACE__CHANGE_REMOVE_GROUP) {
        remove_last(changes, asked->remove_group->id);
        return;
    }
    cr_assert_eq(asked->change_case, TORC__WIRE__PLACE__CHANGE_ADD_GROUP);
    const Torc__Wire__AddGroup *group = asked->add_group;
    changes->added = group->id;
    groups[GROUPS].added_by = group->command + changes->by_another;
    changes->node_count = group->n_nodes;
    for (size_t i = 0; i < group->n_nodes && i < NODES; i++)
        changes->nodes[i] = group->nodes[i];
    for (uint32_t i = 0; i < NODES; i++)
        replies[i].n_replicas = GROUPS + 1;
    map.n_groups = GROUPS + 1;
    map.next_group = GROUPS + 1;
}

static void answer(void *context, const struct mock_request *request)
{
    struct changes *changes = context;
    Torc__Wire__MapReply map_reply = TORC__WIRE__MAP_REPLY__INIT;
    Torc__Wire__Reply none = TORC__WIRE__REPLY__INIT;
    Torc__Wire__Result result = TORC__WIRE__RESULT__INIT;
    if (changes->gone_at_ms != 0 && admin_now_ms() >= changes->gone_at_ms) {
        changes->gone_at_ms = 0;
        publish();
        map.n_groups--;
    }
    if (request->type == WIRE_TYPE_REQUEST) { /* The command asks for the size of a shard. */
        mock_answer(request, WIRE_TYPE_REPLY, &none.base);
    } else if (request->type == WIRE_TYPE_MAP_REQUEST) {
        map_reply.map = &map;
        mock_answer(request, WIRE_TYPE_MAP, &map_reply.base);
    } else if (request->type == WIRE_TYPE_STATUS_REQUEST) {
        mock_answer(request, WIRE_TYPE_STATUS, &replies[request->node - 1].base);
    } else {
        cr_assert_eq(request->type, WIRE_TYPE_PLACE);
        result.status = changes->unknown_count > 0 ? TORC_UNKNOWN : changes->answer;
        changes->unknown_count -= changes->unknown_count > 0;
        if (changes->answer == TORC_OK || changes->answer == TORC_EXISTS)
            place(changes, (const Torc__Wire__Place *)request->body);
        mock_answer(request, WIRE_TYPE_RESULT, &result.base);
    }
}

/* Runs "shard WORDS --nodes NODE 1" against the nodes. */
static int run(int (*command)(int argc, char **argv), struct changes *changes, const char *words)
{
    static char line[256];
    char *argv[16] = {"shard"}, *rest;
    int argc = 1;
    struct mock_cluster *cluster = mock_cluster_start(NODES, &cluster_id, answer, changes);
    for (uint32_t i = 0; i < NODES; i++)
        snprintf(addresses[i], sizeof(addresses[i]), "%s", mock_cluster_address(cluster, i + 1));
    snprintf(line, sizeof(line), "%s --nodes %s", words, addresses[0]);
    for (char *word = strtok_r(line, " ", &rest); word != NULL; word = strtok_r(NULL, " ", &rest))
        argv[argc++] = word;
    int code = command(argc, argv);
    mock_cluster_stop(cluster);
    return code;
}

/* The new shard gets the map's next id, and as many replicas as the others. */
Test(shard, add_adds_a_shard, .init = set_up, .timeout = 60)
{
    struct changes changes = {.answer = TORC_OK};
    cr_assert_eq(run(admin_shard_add_main, &changes, "--yes"), 0);
    cr_assert_eq(changes.added, GROUPS);
    cr_assert_eq(changes.node_count, NODES);
    for (uint32_t i = 0; i < NODES; i++)
        cr_assert_eq(changes.nodes[i], i + 1);
}

/* If the answer to a request is lost, the repeated request finds that the shard exists. The command
 * then succeeds. */
Test(shard, add_finds_its_own_shard, .init = set_up, .timeout = 60)
{
    struct changes changes = {.answer = TORC_EXISTS, .unknown_count = 1};
    cr_assert_eq(run(admin_shard_add_main, &changes, "--yes --json"), 0);
    cr_assert_eq(changes.added, GROUPS);
}

/* An equal command was faster. That is certain if the first try finds the shard. After a try with an
 * unknown outcome, the map tells which command added the shard. */
Test(shard, add_does_not_report_the_shard_of_another_command, .init = set_up, .timeout = 60)
{
    struct changes changes = {.answer = TORC_EXISTS, .by_another = true};
    cr_expect_eq(run(admin_shard_add_main, &changes, "--yes"), 1);
    cr_expect_not_null(strstr(admin_said(), "another command"));
    set_up();
    changes.unknown_count = 1;
    cr_expect_eq(run(admin_shard_add_main, &changes, "--yes"), 1);
    cr_expect_not_null(strstr(admin_said(), "another command"));
}

/* Without enough nodes or the feature level, or with a wrong option, the command changes
 * nothing. */
Test(shard, add_checks_before_it_asks, .init = set_up, .timeout = 60)
{
    struct changes changes = {.answer = TORC_OK};
    cr_assert_eq(run(admin_shard_add_main, &changes, "--count 0"), 2);
    cr_assert_eq(run(admin_shard_add_main, &changes, "--yes --replicas 4"), 1);
    map.feature_level = TORC_LEVEL_SERVED - 1;
    cr_assert_eq(run(admin_shard_add_main, &changes, "--yes"), 1);
    cr_assert_eq(changes.added, 0);
}

/* A shard that owns a vnode, or may still get one, is not removed. */
Test(shard, a_needed_shard_is_kept, .init = set_up, .timeout = 60)
{
    struct changes changes = {.answer = TORC_OK};
    owners[3] = 2;
    orders[3] = 2;
    cr_assert_eq(run(admin_shard_remove_main, &changes, "2"), 1);
    cr_assert_not_null(strstr(admin_said(), "move list"), "%s", admin_said());
    targets[3] = 2;
    cr_assert_eq(run(admin_shard_remove_main, &changes, "2"), 1);
    cr_assert_not_null(strstr(admin_said(), "rebalance --weight 2=0"), "%s", admin_said());
    cr_assert_eq(changes.removed, 0);
}

/* A shard without vnodes is removed. A second removal has nothing to do. */
Test(shard, remove_removes_once, .init = set_up, .timeout = 60)
{
    struct changes changes = {.answer = TORC_OK};
    cr_assert_eq(run(admin_shard_remove_main, &changes, "1 --yes"), 1);
    cr_assert_eq(run(admin_shard_remove_main, &changes, "9 --yes"), 1);
    cr_assert_eq(run(admin_shard_remove_main, &changes, "x --yes"), 2);
    cr_assert_eq(changes.removed, 0);
    cr_assert_eq(run(admin_shard_remove_main, &changes, "2 --yes"), 0);
    cr_assert_eq(changes.removed, 2);
    changes.removed = 0;
    cr_assert_eq(run(admin_shard_remove_main, &changes, "2 --yes"), 0);
    cr_assert_eq(changes.removed, 0);
}

/* The shard itself decides when it can go. The command waits for that, and
 * a repeated command does not ask again. */
Test(shard, remove_waits_until_the_shard_has_gone, .init = set_up, .timeout = 60)
{
    struct changes changes = {.answer = TORC_OK, .stays_ms = 1200000};
    cr_assert_eq(run(admin_shard_remove_main, &changes, "2 --yes --detach"), 0);
    cr_assert_eq(changes.removed, 2);
    changes.removed = 0;
    cr_assert_eq(run(admin_shard_remove_main, &changes, "2 --yes --timeout 1"), 3);
    cr_assert_eq(map.n_groups, GROUPS);
    changes.gone_at_ms = admin_now_ms() + 500;
    cr_assert_eq(run(admin_shard_remove_main, &changes, "2"), 0);
    cr_assert_eq(map.n_groups, GROUPS - 1);
    cr_assert_eq(changes.removed, 0);
}

/* The shard is in the map, so a script must not take the end of the wait for a failure. */
Test(shard, add_times_out_with_its_own_status, .init = set_up, .timeout = 60)
{
    struct changes changes = {.answer = TORC_OK};
    for (uint32_t i = 0; i < NODES; i++)
        replicas[GROUPS][i].used = 0;
    cr_assert_eq(run(admin_shard_add_main, &changes, "--yes --timeout 1"), 3, "%s", admin_said());
    cr_assert_eq(changes.added, GROUPS);
}

/* At this level a removal is no order. "No order is under way" would pass for its end. */
Test(shard, work_without_an_order_is_not_watched_or_cancelled, .init = set_up, .timeout = 60)
{
    struct changes changes = {.answer = TORC_OK};
    cr_assert_eq(run(admin_shard_remove_main, &changes, "--watch"), 0, "%s", admin_said());
    groups[2].closing = 1;
    nodes[2].state = CLUSTER_NODE_DRAINING;
    for (int i = 0; i < 2; i++) {
        const char *words = i == 0 ? "--watch" : "--cancel --yes";
        cr_assert_eq(run(admin_shard_remove_main, &changes, words), 1);
        cr_assert_not_null(strstr(admin_said(), "shard 2 is being removed"), "%s", admin_said());
        cr_assert_eq(run(admin_node_remove_main, &changes, words), 1);
        cr_assert_not_null(strstr(admin_said(), "node 3 gives its replicas up"), "%s",
                           admin_said());
    }
}

/* The exit status says whether all shards are served. */
Test(shard, list_tells_who_serves, .init = set_up, .timeout = 60)
{
    struct changes changes = {.answer = TORC_OK};
    cr_assert_eq(run(admin_shard_list_main, &changes, ""), 0);
    reported[0][1].role = FOLLOWER;
    cr_assert_eq(run(admin_shard_list_main, &changes, "--json"), 1);
}
