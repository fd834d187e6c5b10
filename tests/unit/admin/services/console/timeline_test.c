#include "admin/services/console/timeline.h"

#include <criterion/criterion.h>

#include "admin/cli/report.h"
#include "admin/services/console/fields.h"

static struct admin_timeline timeline;
static json_t *before, *state; /* A test changes `state`, and then looks. */
static uint64_t now_ms = 1000000;

static json_t *item(const char *list, size_t at)
{
    return json_array_get(json_object_get(state, list), at);
}

static void replica_add(json_t *shard, int node, bool votes)
{
    json_array_append_new(json_object_get(shard, "replicas"),
                          json_pack("{s:i, s:i, s:b, s:b}", "replica", node, "node", node, "votes",
                                    votes, "runs", 1));
}

static void shards_set(const char *name, json_t *value)
{
    json_t *shard;
    FIELD_EACH (shard, state, "shards")
        json_object_set(shard, name, value);
    json_decref(value);
}

static void replicas_set(size_t at, const char *name, bool value)
{
    json_t *shard;
    FIELD_EACH (shard, state, "shards")
        json_object_set_new(json_array_get(json_object_get(shard, "replicas"), at), name,
                            json_boolean(value));
}

static void problem_add(const char *code, int node, int shard, const char *text)
{
    json_array_append_new(json_object_get(state, "problems"),
                          json_pack("{s:s, s:i, s:o, s:s, s:s}", "code", code, "node", node,
                                    "shard", shard < 0 ? json_null() : json_integer(shard),
                                    "health", "degraded", "text", text));
}

static void node_kill(int node)
{
    char text[64];
    snprintf(text, sizeof(text), "node %d at tcp://a:1 does not answer", node);
    json_object_set_new(item("nodes", (size_t)node - 1), "answers", json_false());
    replicas_set((size_t)node - 1, "runs", false);
    problem_add("node_silent", node, -1, text);
}

static void deadline_set(size_t node, uint64_t at_ms)
{
    json_object_set_new(item("nodes", node - 1), "replace_after_ms", json_integer(20000));
    json_object_set_new(item("nodes", node - 1), "replace_at_ms", json_integer((json_int_t)at_ms));
}

/* Looks 10 s after the last time, and compares the texts of the new events. NULL: they may be any. */
static void look_at(json_t *seen, const char *wanted)
{
    char told[4096] = "";
    size_t first = json_array_size(timeline.events);
    now_ms += 10000;
    json_object_set_new(seen, "at_ms", json_integer((json_int_t)now_ms));
    admin_timeline_add(&timeline, now_ms, before, seen);
    for (size_t i = first; i < json_array_size(timeline.events); i++)
        admin_append(told, sizeof(told), "%s\n",
                     field_text(json_array_get(timeline.events, i), "text"));
    cr_assert(wanted == NULL || strcmp(told, wanted) == 0, "%s", told);
    if (seen == NULL)
        return;
    json_decref(before);
    before = state;
    state = json_deep_copy(before);
}

static void look(const char *wanted)
{
    look_at(state, wanted);
}

/* Three nodes, of which the first leads all shards. */
static void begin(int shard_count)
{
    admin_timeline_init(&timeline);
    state = json_pack("{s:s, s:[], s:[], s:[], s:{s:i, s:[]}}", "health", "healthy", "nodes",
                      "shards", "problems", "ring", "left", 0, "owners");
    for (int node = 1; node <= 3; node++)
        json_array_append_new(json_object_get(state, "nodes"),
                              json_pack("{s:i, s:b, s:s, s:i, s:i}", "node", node, "answers", 1,
                                        "state", "active", "incarnation", 1, "uptime_ms", 900000));
    for (int id = 0; id < shard_count; id++) {
        json_t *shard = json_pack("{s:i, s:i, s:[]}", "shard", id, "leader", 1, "replicas");
        for (int node = 1; node <= 3; node++)
            replica_add(shard, node, true);
        json_array_append_new(json_object_get(state, "shards"), shard);
    }
    look("The console has begun to watch\nThe cluster is healthy\n");
    look("");
}

static void end(void)
{
    admin_timeline_fini(&timeline);
    json_decref(before);
    json_decref(state);
}

Test(timeline, it_tells_how_a_dead_node_was_replaced, .fini = end)
{
    json_t *shard;
    begin(2);
    node_kill(1);
    shards_set("leader", json_null());
    look("Node 1 at tcp://a:1 does not answer\n"
         "No leader for shards 0 and 1 until an election ends\n");
    shards_set("leader", json_integer(2));
    look("Node 2 was elected to lead shards 0 and 1, after 10 s without a leader\n");
    cr_assert_eq(admin_json_get_number(item("problems", 0), "since_ms"),
                 (json_int_t)now_ms - 10000);
    deadline_set(1, now_ms + 5000);
    replicas_set(0, "leaves", true);
    FIELD_EACH (shard, state, "shards")
        replica_add(shard, 4, false);
    look("Automatic replacement: node 1 has been unreachable for 20 s (replace_after), so the "
         "cluster "
         "replaces it in shards 0 and 1\n"
         "Node 4 gets a new replica of shards 0 and 1\n");
    replicas_set(3, "votes", true);
    json_array_remove(json_object_get(item("shards", 1), "replicas"), 0);
    look("Node 4 has caught up, and now votes in shards 0 and 1\n"
         "The replica on node 1 was removed from shard 1\n");
    json_array_remove(json_object_get(state, "nodes"), 0);
    json_array_clear(json_object_get(state, "problems"));
    look("Node 1 has left the cluster\nThe cluster has given up on node 1, unreachable for 40 s\n");
}

Test(timeline, a_replacement_between_two_states_is_named_too, .fini = end)
{
    begin(1);
    replica_add(item("shards", 0), 4, true);
    json_array_remove(json_object_get(item("shards", 0), "replicas"), 1);
    look("Ordered replacement: an operator's command replaces node 2 in shard 0\n"
         "Node 4 gets a new replica of shard 0\n"
         "Node 4 has caught up, and now votes in shard 0\n"
         "The old replica on node 2 was removed from shard 0\n");
}

static void expect_replacement(const char *wanted)
{
    replicas_set(1, "leaves", true);
    look(wanted);
    replicas_set(1, "leaves", false);
    look("");
}

Test(timeline, it_tells_why_a_replica_is_replaced, .fini = end)
{
    begin(1);
    replicas_set(1, "runs", false);
    expect_replacement(
        "Repair: the data of node 2 in shard 0 is lost or damaged, so it is built anew\n");
    node_kill(2);
    look(NULL);
    expect_replacement("The unreachable node 2 is being replaced in shard 0\n");
    deadline_set(2, now_ms + 15000);
    expect_replacement("Ordered replacement: an operator's command replaces node 2 in shard 0\n");
    json_object_set_new(item("nodes", 1), "state", json_string("leaving"));
    look(NULL);
    expect_replacement(
        "Ordered replacement: node 2 gives shard 0 up, because an operator has drained, "
        "removed or replaced that node\n");
}

Test(timeline, a_decision_is_told_once_and_explains_only_its_own_replacements, .fini = end)
{
    begin(1);
    json_object_set_new(state, "decisions",
                        json_pack("[{s:i, s:s, s:s, s:s}]", "number", 4, "cause", "automatic",
                                  "moves", "replicas", "text", "node 2 was full"));
    expect_replacement("Decision 4: node 2 was full\n"
                       "Automatic balancing: decision 4 replaces node 2 in shard 0\n");
    expect_replacement("Ordered replacement: an operator's command replaces node 2 in shard 0\n");
}

Test(timeline, a_thousand_shards_share_one_event, .fini = end)
{
    begin(1000);
    node_kill(1);
    shards_set("leader", json_null());
    look(NULL);
    node_kill(2);
    json_object_set_new(state, "health", json_string("unavailable"));
    look("Node 2 at tcp://a:1 does not answer\n"
         "No majority, and so no leader, for shards 0, 1, 2, 3, 4, 5 and 994 more: only 1 of 3 "
         "replicas answers\n"
         "The cluster is unavailable: some or all shards do not serve\n");
    look("");
}

Test(timeline, a_cancelled_rebalance_tells_how_far_it_came, .fini = end)
{
    begin(3);
    json_object_set_new(state, "ring", json_pack("{s:i, s:[iii]}", "left", 2, "owners", 1, 1, 1));
    look("A rebalance has begun: 2 vnodes to move\n");
    json_object_set_new(
        state, "ring", json_pack("{s:i, s:[iii], s:b}", "left", 0, "owners", 1, 1, 2, "paused", 1));
    look("The rebalance has ended after 10 s, with 1 vnode moved\nMoves are paused\n");
    look("");
}

static void state_set(const char *name, const char *json)
{
    cr_assert_eq(json_object_set_new(state, name, json_loads(json, 0, NULL)), 0);
}

Test(timeline, pacing_begins_and_ends_but_not_by_a_crash, .fini = end)
{
    begin(1);
    state_set("pacing",
              "[{\"node\":2,\"for_ms\":9000,\"summary\":\"node 2 is pacing writes\"},"
              "{\"node\":3,\"summary\":\"node 3 is pacing clients\"},"
              "{\"router\":\"a:1\",\"for_ms\":20000,\"summary\":\"the router at a:1 is pacing\"}]");
    look("Node 2 is pacing writes\nNode 3 is pacing clients\nThe router at a:1 is pacing\n");
    look("");
    state_set("pacing", "[]");
    node_kill(3);
    look("Node 3 at tcp://a:1 does not answer\nNode 2 has stopped pacing, after 9.0 s\n"
         "The router at a:1 has stopped pacing, after 20 s\n");
}

Test(timeline, bursts_of_errors_share_two_events, .fini = end)
{
    begin(1);
    state_set("clients", "{\"libtorc\":{\"unknown\":1}}");
    state_set("traffic", "{\"failed\":1000}");
    look("Commands of clients have begun to fail\n");
    state_set("traffic", "{\"failed\":0}");
    look("");
    state_set("traffic", "{\"failed\":200}");
    look("");
    state_set("traffic", "{\"failed\":0}");
    state_set("clients", "{\"libtorc\":{\"other\":5}}");
    look("No command has failed for 10 s; 1,200 had failed before that\n");
    look("");
}

Test(timeline, an_order_keeps_its_title_and_a_short_one_is_not_missed, .fini = end)
{
    begin(1);
    state_set(
        "order",
        "{\"number\":1,\"is_under_way\":true,\"state\":\"running\",\"title\":\"shrink db4\"}");
    look("The order \"shrink db4\" has begun\n");
    expect_replacement("The order \"shrink db4\" moves shard 0 off node 2\n");
    state_set("order", "{\"number\":1,\"state\":\"done\",\"title\":\"shrink node 4\"}");
    look("The order \"shrink db4\" is done\n");
    json_object_del(state, "order"); /* No node has given the map. */
    look("");
    state_set("order", "{\"number\":1,\"state\":\"done\",\"title\":\"shrink node 4\"}");
    look("");
    state_set("order", "{\"number\":2,\"state\":\"cancelled\",\"title\":\"grow db5\"}");
    look("The order \"grow db5\" has begun\nThe order \"grow db5\" is cancelled\n");
}

Test(timeline, a_restart_differs_from_a_cut_network, .fini = end)
{
    begin(1);
    node_kill(2);
    node_kill(3);
    look(NULL);
    json_array_clear(json_object_get(state, "problems"));
    json_object_set_new(item("nodes", 1), "answers", json_true());
    json_object_set_new(item("nodes", 2), "answers", json_true());
    json_object_set_new(item("nodes", 2), "uptime_ms", json_integer(300));
    look("The process of node 3 has started again\n"
         "Node 2 answers again, after 10 s\nNode 3 answers again, after 10 s\n");
}

Test(timeline, a_problem_that_cannot_be_seen_has_not_ended, .fini = end)
{
    begin(1);
    problem_add("disk_full", 3, -1, "the disk of node 3 is full");
    problem_add("group_degraded", 2, 7, "node 2, shard 7: it is being built");
    problem_add("group_degraded", 2, 8, "node 2, shard 8: it is being built");
    look("The disk of node 3 is full\nNode 2, shard 7: it is being built; likewise shard 8\n");
    look_at(NULL, "The console has lost the cluster: no node answers\n");
    look_at(NULL, "");
    json_array_remove(json_object_get(state, "problems"), 2);
    json_array_remove(json_object_get(state, "problems"), 0);
    json_object_set_new(state, "problems_left_out", json_integer(1));
    json_object_set_new(item("nodes", 2), "answers", json_false());
    look("The console reaches the cluster again, after 20 s\nThe cluster is healthy again, after "
         "20 s\n");
    json_object_set_new(state, "problems_left_out", json_integer(0));
    look("Ended after 40 s: node 2, shard 8: it is being built\n");
    json_object_set_new(item("nodes", 2), "answers", json_true());
    look("Ended after 50 s: the disk of node 3 is full\n");
}

Test(timeline, routine_events_make_room_first_and_all_go_after_an_hour, .fini = end)
{
    begin(1);
    for (int i = 0; i < 2 * ADMIN_TIMELINE_EVENTS_MAX; i++) {
        shards_set("leader", json_integer(2 + i % 2));
        now_ms -= 9000;
        look(NULL);
    }
    cr_assert_eq(json_array_size(timeline.events), ADMIN_TIMELINE_EVENTS_MAX);
    cr_assert_str_eq(field_text(json_array_get(timeline.events, 0), "kind"), "console");
    now_ms += ADMIN_CONSOLE_KEPT_MS;
    look(NULL);
    cr_assert_eq(json_array_size(timeline.events), 0);
}

Test(timeline, an_incident_begins_when_the_last_node_falls_silent, .fini = end)
{
    begin(1);
    look_at(NULL, NULL);
    look_at(NULL, "");
    node_kill(3);
    json_object_set_new(state, "health", json_string("degraded"));
    look(NULL);
    json_array_clear(json_object_get(state, "problems"));
    json_object_set_new(item("nodes", 2), "answers", json_true());
    json_object_set_new(state, "health", json_string("healthy"));
    look("Node 3 answers again, after 30 s\nThe cluster is healthy again, after 30 s\n");
}

Test(timeline, it_does_not_know_how_old_the_first_incident_is, .fini = end)
{
    begin(1);
    admin_timeline_fini(&timeline);
    admin_timeline_init(&timeline);
    json_decref(before);
    before = NULL;
    json_object_set_new(state, "health", json_string("unavailable"));
    look("The console has begun to watch\nThe cluster is unavailable: all shards have leaders, but "
         "clients cannot use some or all of them\n");
    json_object_set_new(state, "health", json_string("healthy"));
    look("The cluster is healthy again, after more than 10 s\n");
}

Test(timeline, an_outage_of_the_routers_begins_with_their_last_report, .fini = end)
{
    begin(1);
    state_set("routers", "[{\"state\":\"stopped\",\"silent_ms\":900000},"
                         "{\"state\":\"unreachable\",\"silent_ms\":11000}]");
    problem_add("no_router", 0, -1, "no router serves");
    json_object_set_new(state, "health", json_string("unavailable"));
    look(NULL);
    state_set("problems", "[]");
    json_object_set_new(state, "health", json_string("healthy"));
    look("Ended after 21 s: no router serves\nThe cluster is healthy again, after 21 s\n");
}
