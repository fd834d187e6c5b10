#include "shard/node/balancer/balancer.h"

#include <string.h>

#include "ring/balancer/balancer.h"
#include "ring/balancer/settings.h"
#include "lib/base/assert.h"
#include "lib/base/version.h"
#include "shard/node/balancer/balancer_int.h"
#include "shard/node/health/links.h"

enum {
    /* The leader asks so often while an imbalance lasts, within the next two limits. */
    ROUNDS_PER_IMBALANCE = 20,
    INTERVAL_MS_MIN = 1000,
    INTERVAL_MS_MAX = 5000,
    ANSWER_MS = 500, /* The step follows the question by this time. */
    REPORT_AGE_MS_MAX = 3 * INTERVAL_MS_MAX,
    /* Two shards that are about as full may take turns as the subject of a recommendation. */
    RECOMMENDATION_GAP_MS = 60000,
};
static_assert(ANSWER_MS < INTERVAL_MS_MIN, "a step comes before the next question");

/* No disk is larger, and the core can multiply such a size. */
#define DISK_BYTES_MAX (UINT64_C(1) << 50)

struct reporter { /* A node, by its last report. */
    uint32_t id;  /* 0: the place is free. */
    uint32_t incarnation, level_max, unreachable_node;
    uint64_t heard_ms;
    bool has_other_version;
    struct balancer_node facts; /* Without `liveness` and `is_upgrading`. */
};

/* It exists while this node leads the placement group, and the mode is not off or an order is under way. */
struct node_decider {
    struct balancer *core;
    struct cluster_auto_balance settings; /* As of the last turn. */
    uint64_t began_ms, ordered_ms, ask_at_ms, step_at_ms;
    bool has_verdict;
    struct balancer_verdict verdict;
    bool recommendation_stands; /* The cluster has not changed since the last recommendation. */
    uint64_t recommended_ms;
    struct reporter reporters[CLUSTER_MAP_NODES_MAX];
};

/* ---- Start and end ---- */

struct node_balancer *node_balancer_new(struct node_core *node, const struct node_health *health)
{
    struct node_balancer *balancer = base_alloc(node->allocator, sizeof(*balancer));
    *balancer = (struct node_balancer){.node = node, .health = health};
    return balancer;
}

static struct node_decider *decider_new(const struct node_core *node)
{
    struct node_decider *decider = base_alloc_zero(node->allocator, sizeof(*decider));
    decider->core = balancer_new(node->allocator, REPORT_AGE_MS_MAX);
    decider->settings = node->map.balancing.automatic;
    decider->began_ms = decider->ask_at_ms = node->now_ms;
    decider->step_at_ms = BASE_NEVER;
    return decider;
}

static void runner_end(struct node_balancer *balancer)
{
    order_runner_free(balancer->runner);
    balancer->runner = NULL;
}

static void decider_end(struct node_balancer *balancer)
{
    if (balancer->decider == NULL)
        return;
    runner_end(balancer);
    balancer_free(balancer->decider->core);
    base_free(balancer->node->allocator, balancer->decider, sizeof(*balancer->decider));
    balancer->decider = NULL;
}

void node_balancer_free(struct node_balancer *balancer)
{
    decider_end(balancer);
    base_free(balancer->node->allocator, balancer, sizeof(*balancer));
}

/* ---- Reports ---- */

static struct reporter *reporter_find(struct node_decider *decider, uint32_t id)
{
    for (size_t i = 0; i < CLUSTER_MAP_NODES_MAX; i++) {
        if (decider->reporters[i].id == id)
            return &decider->reporters[i];
    }
    return NULL;
}

/* Returns the place of a node of the map. A new node takes one that no node of the map has. */
static struct reporter *reporter_place(struct node_decider *decider, const struct cluster_map *map,
                                       uint32_t id)
{
    struct reporter *place = reporter_find(decider, id);
    for (size_t i = 0; place == NULL && i < CLUSTER_MAP_NODES_MAX; i++) {
        if (cluster_map_find_node(map, decider->reporters[i].id) == NULL)
            place = &decider->reporters[i];
    }
    TORC_ASSERT(place != NULL);
    return place;
}

static uint64_t disk_bytes(uint64_t reported)
{
    return reported < DISK_BYTES_MAX ? reported : DISK_BYTES_MAX;
}

static void take_report(struct node_balancer *balancer, uint32_t id, uint32_t incarnation,
                        const Torc__Wire__UsageReport *report)
{
    const struct node_core *node = balancer->node;
    if (balancer->decider == NULL || cluster_map_find_node(&node->map, id) == NULL)
        return;
    *reporter_place(balancer->decider, &node->map, id) =
        (struct reporter){.id = id,
                          .incarnation = incarnation,
                          .level_max = report->level_max,
                          .unreachable_node = report->unreachable_node,
                          .heard_ms = node->now_ms,
                          .has_other_version = strcmp(report->version, TORC_VERSION) != 0,
                          .facts = {.has_trouble = report->has_trouble,
                                    .disk_id = report->disk_id,
                                    .disk_size = disk_bytes(report->disk_size_bytes),
                                    .disk_free = disk_bytes(report->disk_free_bytes),
                                    .disk_needed = disk_bytes(report->disk_needed_bytes)}};
    for (size_t i = 0; i < report->n_groups; i++)
        balancer_take_report(balancer->decider->core, &node->map, node->now_ms, id,
                             report->groups[i]);
    for (size_t i = 0; balancer->runner != NULL && i < report->n_groups; i++)
        order_runner_take_report(balancer->runner, &node->map, node->now_ms, id, report->groups[i]);
}

/* The node answers whatever mode its own map has, because that map may be some seconds older. */
static void answer(const struct node_balancer *balancer, uint32_t to)
{
    struct node_report report;
    Torc__Wire__Usage message = TORC__WIRE__USAGE__INIT;
    node_report_init(&report, balancer->node, balancer->health);
    message.report = &report.message;
    node_send(balancer->node, to, 0, WIRE_TYPE_USAGE, &message.base, base_bytes_of(NULL, 0));
    node_report_fini(&report, balancer->node);
}

enum torc_status node_balancer_receive(struct node_balancer *balancer, const struct node_peer *peer,
                                       const Torc__Wire__Usage *message)
{
    if (message->report != NULL && message->report->n_groups > CLUSTER_GROUPS_MAX) {
        balancer->node->counters.refused_malformed++;
        return TORC_MALFORMED;
    }
    if (message->report != NULL)
        take_report(balancer, peer->id, node_life_of(balancer->health, peer).incarnation,
                    message->report);
    else if (!balancer->node->greeting)
        answer(balancer, peer->id);
    return TORC_OK;
}

/* Questions to a peer that is down would queue up, and it would answer all of them at once. */
static void ask(struct node_balancer *balancer)
{
    struct node_core *node = balancer->node;
    const Torc__Wire__Usage question = TORC__WIRE__USAGE__INIT;
    for (size_t i = 0; i < node->peer_count; i++) {
        if (node_life_of(balancer->health, &node->peers[i]).silent_ms < NODE_SILENT_MS)
            node_send(node, node->peers[i].id, 0, WIRE_TYPE_USAGE, &question.base,
                      base_bytes_of(NULL, 0));
    }
    struct node_report own;
    node_report_init(&own, node, balancer->health);
    take_report(balancer, node->config.id, node->config.incarnation, &own.message);
    node_report_fini(&own, node);
}

/* ---- The nodes as the core sees them ---- */

/* Returns NULL if no node hears the node, or its present process has not reported lately. A process that has
 * not reported may run another version. */
static const struct reporter *present_reporter(const struct node_balancer *balancer, uint32_t id)
{
    struct node_core *node = balancer->node;
    const struct reporter *reporter = reporter_find(balancer->decider, id);
    const struct node_peer *peer = node_find_peer(node, id);
    if (reporter == NULL || node->now_ms - reporter->heard_ms > REPORT_AGE_MS_MAX)
        return NULL;
    if (peer == NULL)
        return reporter;
    const struct node_life life = node_life_of(balancer->health, peer);
    return life.incarnation == reporter->incarnation && life.silent_ms < NODE_SILENT_MS ? reporter
                                                                                        : NULL;
}

static bool is_full(const struct node_balancer *balancer, uint32_t id)
{
    const struct node_peer *peer = node_find_peer(balancer->node, id);
    return peer == NULL ? node_room(balancer->health)->full
                        : node_life_of(balancer->health, peer).is_full;
}

/* Returns false if the report of a node is missing. */
static bool describe_nodes(const struct node_balancer *balancer,
                           struct balancer_node ret_nodes[CLUSTER_MAP_NODES_MAX])
{
    const struct cluster_map *map = &balancer->node->map;
    bool has_all = true, is_cut_off[CLUSTER_MAP_NODES_MAX] = {false};
    for (uint32_t i = 0; i < map->node_count; i++) {
        const struct reporter *reporter = present_reporter(balancer, map->nodes[i].id);
        has_all &= reporter != NULL;
        if (reporter == NULL) {
            ret_nodes[i] = (struct balancer_node){.liveness = CLUSTER_SILENT};
            continue;
        }
        ret_nodes[i] = reporter->facts;
        ret_nodes[i].liveness = is_full(balancer, reporter->id) ? CLUSTER_FULL : CLUSTER_ALIVE;
        ret_nodes[i].is_upgrading =
            reporter->has_other_version || reporter->level_max > map->feature_level;
        const struct cluster_map_node *cut = cluster_map_find_node(map, reporter->unreachable_node);
        if (cut != NULL)
            is_cut_off[cut - map->nodes] = true;
    }
    for (uint32_t i = 0; i < map->node_count; i++) {
        if (is_cut_off[i])
            ret_nodes[i].liveness = CLUSTER_SILENT;
    }
    return has_all;
}

/* ---- The step ---- */

/* The figures of a recommendation change a little with every report. That does not make it a new one. */
static bool is_like(const struct cluster_decision *a, const struct cluster_decision *b)
{
    return a->moves == b->moves && a->by == b->by && a->subject == b->subject &&
           a->count / 2 <= b->count && b->count / 2 <= a->count;
}

static void note_recommendation(struct node_balancer *balancer)
{
    struct node_decider *decider = balancer->decider;
    const struct balancer_verdict *verdict = &decider->verdict;
    uint64_t now_ms = balancer->node->now_ms;
    if (verdict->state == BALANCER_BALANCED || verdict->state == BALANCER_ORDERS ||
        verdict->state == BALANCER_OTHER_MOVES || verdict->state == BALANCER_YIELDING)
        decider->recommendation_stands = false;
    if (verdict->state != BALANCER_RECOMMENDS)
        return;
    if (decider->recommendation_stands &&
        (is_like(&verdict->decision, &balancer->facts.recommendation) ||
         now_ms - decider->recommended_ms < RECOMMENDATION_GAP_MS))
        return;
    decider->recommendation_stands = true;
    decider->recommended_ms = now_ms;
    balancer->facts.recommendations++;
    balancer->facts.recommendation = verdict->decision;
}

static uint64_t unix_ms(const struct node_core *node)
{
    uint64_t time_ms = shard_clocks_time_ms(&node->clocks, node->now_ms);
    return time_ms != 0 ? time_ms : node->wall_ms;
}

static void step(struct node_balancer *balancer)
{
    struct node_core *node = balancer->node;
    struct node_decider *decider = balancer->decider;
    struct balancer_node nodes[CLUSTER_MAP_NODES_MAX];
    /* The first answers may be on their way, and their nodes would be called unreachable. */
    if (!describe_nodes(balancer, nodes) && node->now_ms - decider->began_ms < NODE_SILENT_MS)
        return;
    const struct balancer_facts facts = {.map = &node->map,
                                         .nodes = nodes,
                                         .now_ms = node->now_ms,
                                         .unix_ms = unix_ms(node),
                                         .is_held = node_holds(node)};
    const Torc__Wire__Place *order = balancer_step(decider->core, &facts, &decider->verdict);
    decider->has_verdict = decider->verdict.state != BALANCER_OFF;
    note_recommendation(balancer);
    if (order == NULL)
        return;
    /* The order names the map's version. So any change that is decided before it makes it fail, be it an
     * operator's order, a pause or the end of the mode. */
    balancer->facts.orders++;
    node_place(node, node->config.id, order);
}

/* ---- The order ---- */

/* Returns false if the report of a node is missing, unless the order calls that node dead. A broken link
 * does not stop an order, which an operator waits for. */
static bool describe_for_order(const struct node_balancer *balancer,
                               struct order_node ret_nodes[CLUSTER_MAP_NODES_MAX])
{
    const struct cluster_map *map = &balancer->node->map;
    bool has_all = true;
    for (uint32_t i = 0; i < map->node_count; i++) {
        const struct reporter *reporter = present_reporter(balancer, map->nodes[i].id);
        if (reporter == NULL) {
            has_all &= cluster_order_role(&map->order, map->nodes[i].id) == CLUSTER_ROLE_DEAD;
            ret_nodes[i] = (struct order_node){.liveness = CLUSTER_SILENT};
            continue;
        }
        const struct balancer_node *told = &reporter->facts;
        ret_nodes[i] = (struct order_node){
            .liveness = is_full(balancer, reporter->id) ? CLUSTER_FULL : CLUSTER_ALIVE,
            .disk = {.size = told->disk_size,
                     .free = told->disk_free,
                     .needed = told->disk_needed,
                     .id = told->disk_id}};
    }
    return has_all;
}

/* The progress of an order is the work left, as a share of the most that it has had. */
static void note_work(struct node_balancer *balancer)
{
    const struct cluster_order *order = &balancer->node->map.order;
    const uint64_t work = node_order_work(&order_runner_progress(balancer->runner, order)->verdict);
    if (balancer->order_revision != order->revision || work > balancer->order_work_max)
        balancer->order_work_max = work;
    balancer->order_revision = order->revision;
}

/* Each node gets all hand-overs, and makes those of the shards that it leads. */
static void hand_over(struct node_core *node, const struct order_handovers *handovers)
{
    Torc__Wire__TransferLeaders transfer = TORC__WIRE__TRANSFER_LEADERS__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    transfer.unpins = true;
    transfer.n_groups = transfer.n_nodes = handovers->count;
    transfer.groups = (uint32_t *)(uintptr_t)handovers->groups;
    transfer.nodes = (uint32_t *)(uintptr_t)handovers->nodes;
    place.change_case = TORC__WIRE__PLACE__CHANGE_TRANSFER_LEADERS;
    place.transfer_leaders = &transfer;
    for (size_t i = 0; i < node->peer_count; i++)
        node_place(node, node->peers[i].id, &place);
    node_handle_transfer(node, 0 /* route: this node itself */, &place);
}

/* Returns when it is due again. */
static uint64_t run_order(struct node_balancer *balancer)
{
    struct node_core *node = balancer->node;
    struct order_node nodes[CLUSTER_MAP_NODES_MAX];
    uint64_t due_ms = order_runner_due_ms(balancer->runner, &node->map.order);
    /* A balance does not wait for nodes that are down, and must not take one that answers late for such a node. */
    uint64_t answered_ms = cluster_order_evens_nodes(&node->map.order)
                               ? balancer->decider->ordered_ms + NODE_SILENT_MS
                               : balancer->decider->began_ms + ANSWER_MS;
    if (node->now_ms < due_ms)
        return due_ms;
    if (!describe_for_order(balancer, nodes) && node->now_ms < answered_ms)
        return answered_ms;
    const struct order_facts facts = {.map = &node->map,
                                      .order = &node->map.order,
                                      .nodes = nodes,
                                      .unix_ms = unix_ms(node),
                                      .is_held = node_holds(node)};
    const Torc__Wire__Place *change = order_runner_turn(balancer->runner, facts, node->now_ms);
    note_work(balancer);
    if (change == NULL)
        return order_runner_due_ms(balancer->runner, &node->map.order);
    node_place(node, node->config.id, change);
    if (order_runner_handovers(balancer->runner) != NULL)
        hand_over(node, order_runner_handovers(balancer->runner));
    return node
        ->now_ms; /* The placement group has had its turn already, and must send the change. */
}

/* ---- The turn ---- */

static bool decides(const struct node_core *node)
{
    struct consensus_info info;
    return (node->map.balancing.automatic.mode != CLUSTER_AUTO_OFF ||
            cluster_order_is_under_way(&node->map.order)) &&
           node_replica_info(node, CLUSTER_PLACEMENT_GROUP, &info) && info.serving;
}

static uint64_t interval_ms(const struct cluster_map *map)
{
    uint64_t ms = balancer_settings(&map->balancing).after_ms / ROUNDS_PER_IMBALANCE;
    return ms < INTERVAL_MS_MIN || cluster_order_is_under_way(&map->order)
               ? INTERVAL_MS_MIN
               : base_earlier(ms, INTERVAL_MS_MAX);
}

uint64_t node_balancer_turn(struct node_balancer *balancer)
{
    struct node_core *node = balancer->node;
    if (!decides(node)) {
        decider_end(balancer);
        return BASE_NEVER;
    }
    if (balancer->decider == NULL)
        balancer->decider = decider_new(node);
    struct node_decider *decider = balancer->decider;
    if (!cluster_auto_balance_equal(&decider->settings, &node->map.balancing.automatic)) {
        /* The operator looks at the state next, and it must not be that of the old settings. */
        decider->settings = node->map.balancing.automatic;
        decider->has_verdict = false;
        decider->ask_at_ms = node->now_ms;
        decider->step_at_ms = BASE_NEVER;
    }
    if (!cluster_order_is_under_way(&node->map.order)) {
        runner_end(balancer);
    } else if (balancer->runner == NULL) {
        balancer->runner = order_runner_new(&node->map);
        decider->ordered_ms = decider->ask_at_ms = node->now_ms;
    }
    if (node->now_ms >= decider->step_at_ms) {
        decider->step_at_ms = BASE_NEVER;
        step(balancer);
    }
    if (node->now_ms >= decider->ask_at_ms) {
        decider->ask_at_ms = node->now_ms + interval_ms(&node->map);
        decider->step_at_ms = node->now_ms + ANSWER_MS;
        ask(balancer);
    }
    uint64_t at_ms = base_earlier(decider->ask_at_ms, decider->step_at_ms);
    return balancer->runner == NULL ? at_ms : base_earlier(at_ms, run_order(balancer));
}

const struct balancer_verdict *node_balancer_verdict(const struct node_balancer *balancer)
{
    const struct node_decider *decider = balancer->decider;
    return decider != NULL && decider->has_verdict ? &decider->verdict : NULL;
}

const struct shard_balancer_facts *node_balancer_facts(const struct node_balancer *balancer)
{
    return &balancer->facts;
}
