#include "admin/inspect/status/order.h"

#include <string.h>

#include "admin/cli/command.h"
#include "admin/cli/json.h"
#include "admin/client/names.h"

enum {
    NAMES_MAX = 4,
    BLOCKED_MS = 30000,  /* A restart of a node blocks an order for less. */
    OVERDUE_MS = 600000, /* For a pause, and for waits that should end by themselves. */
};

/* All zero if the map has none. */
static struct cluster_order order_of(const struct cluster_map *map)
{
    return map != NULL ? map->order : (struct cluster_order){0};
}

/* ---- Progress ---- */

static enum order_wait wait_named(const char *name)
{
#define WAIT_ITEM(wait, ...) ORDER_WAIT_##wait,
    static const enum order_wait waits[] = {ORDER_WAIT_LIST(WAIT_ITEM)};
#undef WAIT_ITEM
    for (size_t i = 0; i < sizeof(waits) / sizeof(waits[0]); i++) {
        if (strcmp(order_wait_name(waits[i]), name) == 0)
            return waits[i];
    }
    return ORDER_WAIT_NONE;
}

static void set_texts(struct admin_order_progress *progress, const char *step, const char *wait,
                      const char *text)
{
    ADMIN_STORE(progress->step, "%s", step);
    ADMIN_STORE(progress->wait_name, "%s", wait);
    ADMIN_STORE(progress->text, "%s", text);
    progress->wait = wait_named(wait);
}

/* The leader's text calls the node dead, also if it has only just joined, and names no machine. */
static struct admin_text node_wait_text(const struct admin_status *status,
                                        const struct admin_order_progress *progress)
{
    const struct admin_dead_name dead = admin_names_dead(status, progress->subject);
    if (!progress->is_blocked)
        return ADMIN_ROW_TEXT(AWAITS_NODE, progress->subject);
    if (admin_status_report(status, progress->subject) != NULL)
        return ADMIN_ROW_TEXT(AWAITS_UNHEARD_NODE, progress->subject);
    return ADMIN_ROW_TEXT(AWAITS_DEAD_NODE, progress->subject, dead.text, dead.text);
}

static bool is_copying(const struct admin_order_progress *progress)
{
    return !progress->is_blocked &&
           (progress->wait == ORDER_WAIT_VNODES || progress->wait == ORDER_WAIT_REPLICAS);
}

/* A node holds copies back before its disk is full, which the leader of shard 0 does not see. */
static void note_missing_room(const struct admin_status *status,
                              struct admin_order_progress *progress)
{
    for (struct admin_visit at = {0};
         !progress->lacks_room && admin_status_visit_node(status, &at);) {
        const struct admin_node_report *report = at.report;
        const uint64_t missing = progress->wait == ORDER_WAIT_VNODES
                                     ? report->moves_missing_bytes
                                     : report->rebuilds_missing_bytes;
        progress->lacks_room = missing > 0;
        if (progress->lacks_room)
            ADMIN_APPEND(progress->text, "%s",
                         ADMIN_ROW_TEXT(AWAITS_ROOM, report->node, admin_bytes(missing).text).text);
    }
}

static void add_own_findings(const struct admin_status *status,
                             struct admin_order_progress *progress)
{
    if (progress->wait == ORDER_WAIT_NODE)
        ADMIN_STORE(progress->text, "%s", node_wait_text(status, progress).text);
    if (is_copying(progress))
        note_missing_room(status, progress);
}

void admin_status_order_progress(const struct admin_status *status,
                                 const struct cluster_order *order,
                                 struct admin_order_progress *ret_progress)
{
    const struct admin_node_report *leader = admin_status_judge(status);
    const bool is_led = leader != NULL;
    const struct admin_order_status *told = is_led ? leader->order : NULL;
    *ret_progress =
        (struct admin_order_progress){.is_for_nodes = !cluster_order_has_one_step(order),
                                      .keeps_shards = order->kind == CLUSTER_ORDER_REPLACE,
                                      .is_blocked = !is_led};
    if (told == NULL || told->number != order->number) {
        set_texts(ret_progress, cluster_step_name(order->step), "unknown",
                  is_led ? ADMIN_ROW_TEXT(AWAITS_REPORT).text : ADMIN_ROW_TEXT(AWAITS_JUDGE).text);
        return;
    }
    ret_progress->subject = told->subject;
    ret_progress->bytes_left = told->bytes_left;
    ret_progress->left_ms = told->is_blocked ? 0 : told->left_ms;
    ret_progress->waited_ms = told->waited_ms;
    ret_progress->is_blocked = told->is_blocked;
    set_texts(ret_progress, told->step, told->wait, told->text);
    add_own_findings(status, ret_progress);
}

void admin_status_order_verdict(const struct admin_status *status,
                                const struct order_verdict *verdict,
                                struct admin_order_progress *ret_progress)
{
    *ret_progress = (struct admin_order_progress){.subject = verdict->subject,
                                                  .bytes_left = verdict->bytes_left,
                                                  .is_blocked = order_wait_blocks(verdict->wait)};
    set_texts(ret_progress, cluster_step_name(verdict->step), order_wait_name(verdict->wait),
              admin_worded(verdict->reason).text);
    add_own_findings(status, ret_progress);
}

/* ---- For people ---- */

static bool is_leaver(enum cluster_role role)
{
    return role == CLUSTER_ROLE_LEAVES || role == CLUSTER_ROLE_DEAD;
}

/* Returns the node's host if the order names all nodes of that host, or else NULL. */
static const char *machine_of(const struct cluster_map *map, const struct cluster_order *order,
                              uint32_t node)
{
    const struct cluster_map_node *known = cluster_map_find_node(map, node);
    const char *host = known != NULL && known->host[0] != '\0' ? known->host : NULL;
    for (size_t i = 0; i < map->node_count && host != NULL; i++) {
        if (strcmp(map->nodes[i].host, host) == 0 &&
            cluster_order_role(order, map->nodes[i].id) == CLUSTER_ROLE_NONE)
            return NULL;
    }
    return host;
}

static void add_names(const struct cluster_map *map, const struct cluster_order *order,
                      bool of_leavers, const char *lead, struct admin_text *text)
{
    const char *hosts[CLUSTER_ORDER_NODES_MAX];
    size_t count = 0;
    for (uint32_t i = 0; i < order->node_count; i++) {
        const char *host = machine_of(map, order, order->nodes[i]);
        bool is_new = is_leaver((enum cluster_role)order->roles[i]) == of_leavers;
        for (size_t j = 0; j < count && host != NULL; j++)
            is_new &= hosts[j] == NULL || strcmp(hosts[j], host) != 0;
        if (!is_new)
            continue;
        const char *gap = count == 0 ? lead : ", ";
        if (count < NAMES_MAX && host != NULL)
            admin_text_add(text, "%s%s", gap, host);
        else if (count < NAMES_MAX)
            admin_text_add(text, "%snode %u", gap, order->nodes[i]);
        hosts[count++] = host;
    }
    if (count > NAMES_MAX)
        admin_text_add(text, " and %zu more", count - NAMES_MAX);
}

struct admin_text admin_status_order_title(const struct cluster_map *map,
                                           const struct cluster_order *order)
{
    const bool grows = cluster_order_direction(order) == CLUSTER_ORDER_GROW;
    struct admin_text text = admin_text("%s", cluster_order_name(order));
    if (order->kind == CLUSTER_ORDER_REMOVE_SHARD)
        admin_text_add(&text, " %u", order->wish.removed);
    add_names(map, order, !grows /* of_leavers */, " ", &text);
    add_names(map, order, grows /* of_leavers */,
              grows                                 ? ", and remove "
              : order->kind == CLUSTER_ORDER_SHRINK ? ", and add "
                                                    : " with ",
              &text);
    return text;
}

/* The leader sends the step's name for programs. A later version may have steps that this one does not know. */
/* An order for nodes passes all steps, also those that have nothing to do for it. Each step first waits for the work of
 * the one before it. So a step's own name may tell of work that nobody has ordered. */
static enum cluster_step step_shown(const struct admin_order_progress *progress)
{
    enum cluster_step step = 0;
    while (step < CLUSTER_STEP_END && strcmp(cluster_step_name(step), progress->step) != 0)
        step++;
    if (progress->wait == ORDER_WAIT_NEW_SHARD)
        return CLUSTER_STEP_ADD_SHARDS;
    if (progress->is_for_nodes && step == CLUSTER_STEP_ADD_SHARDS)
        return CLUSTER_STEP_NODES;
    const bool is_of_shards = step == CLUSTER_STEP_VNODES || step == CLUSTER_STEP_REMOVE_SHARDS;
    const bool awaits_shards = progress->wait == ORDER_WAIT_VNODES ||
                               progress->wait == ORDER_WAIT_PAUSED ||
                               progress->wait == ORDER_WAIT_OLD_SHARD;
    return progress->keeps_shards && is_of_shards && !awaits_shards ? CLUSTER_STEP_EARLY_REPLICAS
                                                                    : step;
}

struct admin_text admin_status_order_line(const struct admin_order_progress *progress)
{
    static const char *const words[] = {[CLUSTER_STEP_KEEP_VNODES] = "giving up moves of vnodes",
                                        [CLUSTER_STEP_KEEP_REPLICAS] =
                                            "giving up moves of replicas",
                                        [CLUSTER_STEP_NODES] = "preparing the nodes",
                                        [CLUSTER_STEP_ADD_SHARDS] = "adding shards",
                                        [CLUSTER_STEP_EARLY_REPLICAS] = "placing replicas",
                                        [CLUSTER_STEP_VNODES] = "moving vnodes",
                                        [CLUSTER_STEP_REMOVE_SHARDS] = "removing shards",
                                        [CLUSTER_STEP_LATE_REPLICAS] = "evening out replicas",
                                        [CLUSTER_STEP_LEADERS] = "choosing leaders",
                                        [CLUSTER_STEP_REMOVE_NODES] = "removing nodes",
                                        [CLUSTER_STEP_END] = "working"};
    struct admin_text text = admin_text("%s%s: %s", progress->is_blocked ? "blocked while " : "",
                                        words[step_shown(progress)], progress->text);
    if (progress->bytes_left > 0 && !progress->is_blocked)
        admin_text_add(&text, "; %s left", admin_bytes(progress->bytes_left).text);
    if (progress->left_ms > 0 && !progress->is_blocked)
        admin_text_add(&text, ", about %s", admin_duration(progress->left_ms).text);
    return text;
}

struct admin_text admin_status_order_hint(const struct cluster_order *order)
{
    const char *command = cluster_order_name(order);
    if (order->kind == CLUSTER_ORDER_REMOVE_SHARD && order->has_changed_map)
        return ADMIN_ROW_TEXT(ORDER_FINAL, command);
    if (order->state == CLUSTER_ORDER_CANCELLING)
        return ADMIN_ROW_TEXT(ORDER_CANCELLED, command, command);
    return ADMIN_ROW_TEXT(ORDER_RUNS, command, command);
}

void admin_status_order_show(const struct admin_status *status, struct admin_screen *screen)
{
    const struct cluster_order order = order_of(status->map);
    struct admin_order_progress progress;
    if (!cluster_order_is_under_way(&order))
        return;
    admin_status_order_progress(status, &order, &progress);
    admin_screen_text(
        screen, "order:    %s%s; %s. %s", admin_status_order_title(status->map, &order).text,
        order.state == CLUSTER_ORDER_CANCELLING ? " is being taken back" : "",
        admin_status_order_line(&progress).text, admin_status_order_hint(&order).text);
}

void admin_status_order_judge(const struct admin_status *status, struct admin_health *health)
{
    const struct cluster_order order = order_of(status->map);
    struct admin_order_progress progress;
    if (!cluster_order_is_under_way(&order))
        return;
    admin_status_order_progress(status, &order, &progress);
    const enum order_wait wait = progress.wait;
    if ((is_copying(&progress) && !progress.lacks_room) ||
        progress.waited_ms <
            (progress.is_blocked && wait != ORDER_WAIT_PAUSED ? BLOCKED_MS : OVERDUE_MS))
        return;
    const bool is_of_node =
        wait == ORDER_WAIT_NODE || wait == ORDER_WAIT_ROOM || wait == ORDER_WAIT_SUCCESSOR;
    ADMIN_HEALTH_ADD(health, admin_about_node(is_of_node ? progress.subject : ADMIN_NO_NODE),
                     ORDER_BLOCKED, admin_status_order_title(status->map, &order).text,
                     admin_duration(progress.waited_ms).text, progress.text,
                     admin_status_order_hint(&order).text);
}

bool admin_status_order_has_node(const struct cluster_map *map, uint32_t node)
{
    const struct cluster_order order = order_of(map);
    return cluster_order_is_under_way(&order) &&
           cluster_order_role(&order, node) != CLUSTER_ROLE_NONE;
}

/* ---- For programs ---- */

static json_t *nodes_json(const struct cluster_order *order, enum cluster_role first,
                          enum cluster_role last)
{
    json_t *nodes = json_array();
    for (uint32_t i = 0; i < order->node_count; i++) {
        if (order->roles[i] >= first && order->roles[i] <= last)
            json_array_append_new(nodes, json_integer(order->nodes[i]));
    }
    return nodes;
}

json_t *admin_status_order_json(const struct admin_status *status)
{
    const struct cluster_order order = order_of(status->map);
    const bool runs = cluster_order_is_under_way(&order);
    struct admin_order_progress progress = {.is_blocked = false};
    if (order.number == 0)
        return json_null();
    if (runs)
        admin_status_order_progress(status, &order, &progress);
    return ADMIN_JSON("number", order.number, "kind", cluster_order_name(&order), "title",
                      admin_json_label(admin_status_order_title(status->map, &order).text),
                      "began_ms", order.began_ms, "state", cluster_order_state_name(order.state),
                      "joining", nodes_json(&order, CLUSTER_ROLE_JOINS, CLUSTER_ROLE_GAINS),
                      "leaving", nodes_json(&order, CLUSTER_ROLE_LEAVES, CLUSTER_ROLE_DEAD), "dead",
                      nodes_json(&order, CLUSTER_ROLE_DEAD, CLUSTER_ROLE_DEAD), "shards",
                      admin_json_number(order.shards != 0, order.shards), "step",
                      admin_json_label(progress.step), "wait", admin_json_label(progress.wait_name),
                      "text", admin_json_label(progress.text), "blocked",
                      runs ? json_boolean(progress.is_blocked) : json_null(), "waited_ms",
                      admin_json_number(runs, progress.waited_ms), "bytes_left",
                      admin_json_number(progress.bytes_left != 0, progress.bytes_left), "left_ms",
                      admin_json_number(progress.left_ms != 0, progress.left_ms));
}
