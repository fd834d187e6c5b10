#include "admin/services/console/timeline.h"

#include <string.h>

#include "admin/cli/json.h"
#include "admin/cli/text.h"
#include "admin/services/console/fields.h"

enum { SHARDS_NAMED_MAX = 6 };

/* In the text of an event about shards, this byte stands for their names. */
#define SHARDS "\x01"

struct step { /* One comparison. */
    struct admin_timeline *timeline;
    json_int_t at_ms;
    /* When a problem began that this state is the first to show. If no node has answered for a while, that was then. */
    json_int_t onset_ms;
    json_int_t first_ms; /* When the first of those problems began. */
    const json_t *before, *state;
    json_t
        *drafts; /* New events by their texts, so that all shards with the same news share one. */
};

struct sort {
    const char *kind, *tone;
};
static const struct sort leader_change = {"leader", "routine"},
                         member_change = {"member", "change"},
                         replica_change = {"replica", "change"}, move_change = {"move", "change"};

/* ---- Events ---- */

static json_t *draft_of(struct step *step, const char *key, struct sort sort, const char *text)
{
    if (json_object_get(step->drafts, key) == NULL)
        ADMIN_JSON_SET(step->drafts, key,
                       ADMIN_JSON("at_ms", step->at_ms, "kind", sort.kind, "tone", sort.tone,
                                  "text", text, "shards", json_array()));
    return json_object_get(step->drafts, key);
}

/* `shard` is the one that SHARDS stands for, or NULL. */
__attribute__((format(printf, 4, 5))) static void tell(struct step *step, struct sort sort,
                                                       const json_t *shard, const char *format, ...)
{
    struct admin_text event;
    ADMIN_FORMAT(event.text, format);
    json_array_append(json_object_get(draft_of(step, event.text, sort, event.text), "shards"),
                      json_object_get(shard, "shard"));
}

/* Appends "shard 1", "shards 1 and 2", or "shards 1, 2, 3, 4, 5, 6 and 90 more". */
static void shards_name(const json_t *shards, size_t first, struct admin_text *text)
{
    size_t count = json_array_size(shards) - first;
    admin_text_add(text, count == 1 ? "shard" : "shards");
    for (size_t i = 0; i < count && i < SHARDS_NAMED_MAX; i++)
        admin_text_add(text, "%s%lld", admin_list_gap(i, count),
                       json_integer_value(json_array_get(shards, first + i)));
    if (count > SHARDS_NAMED_MAX)
        admin_text_add(text, " and %zu more", count - SHARDS_NAMED_MAX);
}

static void draft_finish(json_t *event)
{
    struct admin_text text = {""};
    const json_t *shards = json_object_get(event, "shards");
    const char *draft = field_text(event, "text");
    bool is_problem = json_object_get(event, "code") != NULL; /* Its text may have any bytes. */
    size_t size = is_problem ? strlen(draft) : strcspn(draft, SHARDS);
    admin_text_add(&text, "%.*s", (int)size, draft);
    if (draft[size] != '\0') {
        shards_name(shards, 0, &text);
        admin_text_add(&text, "%s", draft + size + 1);
    } else if (json_array_size(shards) > 1) {
        admin_text_add(&text, "; likewise ");
        shards_name(shards, 1, &text);
    }
    ADMIN_JSON_SET(event, "text", admin_capitalised(text.text).text);
    json_object_del(event, "shards");
}

static void events_trim(json_t *events, json_int_t now_ms)
{
    while (json_array_size(events) > 0 &&
           admin_json_get_number(json_array_get(events, 0), "at_ms") <
               now_ms - ADMIN_CONSOLE_KEPT_MS)
        json_array_remove(events, 0);
    while (json_array_size(events) > ADMIN_TIMELINE_EVENTS_MAX) {
        size_t at = 0, older_half = ADMIN_TIMELINE_EVENTS_MAX / 2;
        while (at < older_half &&
               strcmp(field_text(json_array_get(events, at), "tone"), "routine") != 0)
            at++;
        json_array_remove(events, at < older_half ? at : 0);
    }
}

static struct admin_text duration(const struct step *step, json_int_t since_ms)
{
    /* An incident that the console found at its start had begun earlier. */
    return admin_text(
        "%s%s", since_ms == step->timeline->began_ms ? "more than " : "",
        admin_duration(step->at_ms > since_ms ? (uint64_t)(step->at_ms - since_ms) : 0).text);
}

static bool node_answers(const json_t *state, json_int_t id)
{
    return admin_json_get_truth(field_node(state, id), "answers");
}

/* ---- Problems ---- */

static void problem_tell(struct step *step, const json_t *problem, bool has_ended)
{
    struct admin_text text;
    const char *code = field_text(problem, "code"), *said = field_text(problem, "text");
    json_int_t node = admin_json_get_number(problem, "node");
    /* The list of problems has a limit, and that of shards tells of all leaders. */
    if (strcmp(code, "group_leaderless") == 0)
        return;
    struct admin_text lasted = duration(step, admin_json_get_number(problem, "since_ms"));
    const char *host = field_text(field_node(step->state, node), "host");
    if (!has_ended)
        text = admin_text("%s%s%s%s", said, host[0] == '\0' ? "" : ", on machine ", host,
                          step->before == NULL ? " (it began before the console did)" : "");
    else if (strcmp(code, "node_silent") != 0 || node == 0)
        text = admin_text("ended after %s: %s", lasted.text, said);
    else if (node_answers(step->state, node))
        text = admin_text("node %lld answers again, after %s", node, lasted.text);
    else
        text = admin_text("the cluster has given up on node %lld, unreachable for %s", node,
                          lasted.text);
    struct admin_text key = admin_text("%d %s %lld", has_ended, code, node);
    struct sort sort = {"problem", has_ended ? "healthy" : field_text(problem, "health")};
    json_t *draft = draft_of(step, key.text, sort, text.text);
    ADMIN_JSON_SET(draft, "code", code);
    if (json_is_integer(json_object_get(problem, "shard")))
        json_array_append(json_object_get(draft, "shards"), json_object_get(problem, "shard"));
}

/* Whether a problem may be missing only because the list is full. The list then loses problems of the code
 * that has the most (admin_problems_add). */
static bool may_be_left_out(const json_t *state, const char *code)
{
    const json_t *problem, *other;
    size_t own = 0, most = 0;
    if (admin_json_get_number(state, "problems_left_out") == 0)
        return false;
    FIELD_EACH (problem, state, "problems") {
        size_t count = 0;
        FIELD_EACH (other, state, "problems")
            count += strcmp(field_text(other, "code"), field_text(problem, "code")) == 0;
        most = count > most ? count : most;
        own += strcmp(field_text(problem, "code"), code) == 0;
    }
    return own + 1 >= most;
}

/* A node that falls silent no longer reports its full disk, but the disk is still full. */
static bool is_hidden(const json_t *state, const json_t *problem)
{
    const json_t *node = field_same(state, "nodes", "node", problem);
    return admin_json_get_truth(problem, "node_answered") && node != NULL &&
           !admin_json_get_truth(node, "answers");
}

/* A router counts as unreachable only after many seconds, in which its clients have had no service. */
static json_int_t onset_of(const struct step *step, const json_t *problem)
{
    const json_t *router;
    json_int_t onset_ms = 0;
    if (strcmp(field_text(problem, "code"), "router_unreachable") != 0 &&
        strcmp(field_text(problem, "code"), "no_router") != 0)
        return step->onset_ms;
    FIELD_EACH (router, step->state, "routers") {
        json_int_t heard_ms = step->at_ms - admin_json_get_number(router, "silent_ms");
        if (strcmp(field_text(router, "state"), "serving") != 0 && heard_ms > onset_ms)
            onset_ms = heard_ms;
    }
    return onset_ms != 0 && onset_ms < step->onset_ms ? onset_ms : step->onset_ms;
}

static void problems_compare(struct step *step)
{
    enum { OPEN_MAX = 4096 }; /* Problems that cannot be seen are kept only while there is room. */
    json_t *open = step->timeline->problems, *next = json_object(), *problem;
    const char *name;
    FIELD_EACH (problem, step->state, "problems") {
        json_int_t node = admin_json_get_number(problem, "node");
        struct admin_text key = admin_text("%s %lld %lld", field_text(problem, "code"), node,
                                           json_is_null(json_object_get(problem, "shard"))
                                               ? -1
                                               : admin_json_get_number(problem, "shard"));
        const json_t *known = json_object_get(open, key.text);
        json_int_t since_ms =
            known ? admin_json_get_number(known, "since_ms") : onset_of(step, problem);
        ADMIN_JSON_SET(problem, "since_ms", since_ms, "node_answered",
                       node_answers(step->state, node));
        if (known == NULL && since_ms < step->first_ms)
            step->first_ms = since_ms;
        json_object_set(next, key.text, problem);
        if (known == NULL)
            problem_tell(step, problem, false /* has_ended */);
    }
    json_object_foreach(open, name, problem)
    {
        if (json_object_get(next, name) != NULL)
            continue;
        if (!is_hidden(step->state, problem) &&
            !may_be_left_out(step->state, field_text(problem, "code")))
            problem_tell(step, problem, true /* has_ended */);
        else if (json_object_size(next) < OPEN_MAX)
            json_object_set(next, name, problem);
    }
    json_decref(open);
    step->timeline->problems = next;
}

/* ---- Nodes ---- */

static void node_compare(struct step *step, const json_t *node)
{
    json_int_t id = admin_json_get_number(node, "node");
    const json_t *was = field_node(step->before, id);
    const char *state = field_text(node, "state");
    if (was == NULL) {
        tell(step, member_change, NULL, "node %lld has joined the cluster, at %s", id,
             field_text(node, "address"));
        return;
    }
    if (strcmp(state, field_text(was, "state")) != 0)
        tell(step, member_change, NULL, "node %lld %s", id,
             strcmp(state, "active") == 0     ? "may get replicas again"
             : strcmp(state, "draining") == 0 ? "is being drained: it gives its replicas up"
                                              : "is being taken out of the cluster");
    /* A silent node has no incarnation to compare, but its uptime tells a restart from a cut network. */
    struct admin_text key = admin_text("node_silent %lld -1", id);
    json_int_t silent_ms =
        admin_json_get_number(json_object_get(step->timeline->problems, key.text), "since_ms");
    json_int_t seen_ms = admin_json_get_truth(was, "answers")
                             ? admin_json_get_number(step->before, "at_ms")
                             : silent_ms;
    if (!admin_json_get_truth(node, "answers") || seen_ms == 0)
        return;
    if (admin_json_get_truth(was, "answers")
            ? admin_json_get_number(was, "incarnation") !=
                  admin_json_get_number(node, "incarnation")
            : admin_json_get_number(node, "uptime_ms") < step->at_ms - seen_ms + 1000)
        tell(step, member_change, NULL, "the process of node %lld has started again", id);
}

static void nodes_compare(struct step *step)
{
    const json_t *node;
    FIELD_EACH (node, step->state, "nodes")
        node_compare(step, node);
    FIELD_EACH (node, step->before, "nodes") {
        if (field_same(step->state, "nodes", "node", node) == NULL)
            tell(step, member_change, NULL, "node %lld has left the cluster",
                 admin_json_get_number(node, "node"));
    }
}

/* ---- Decisions ---- */

/* Decisions from before the first state are no news. */
static bool is_new_decision(const struct step *step, const json_t *decision)
{
    return step->before != NULL &&
           field_same(step->before, "decisions", "number", decision) == NULL;
}

static void decisions_compare(struct step *step)
{
    const json_t *decision;
    FIELD_EACH (decision, step->state, "decisions") {
        if (is_new_decision(step, decision))
            tell(step, (struct sort){"decision", "change"}, NULL, "decision %lld: %s",
                 admin_json_get_number(decision, "number"), field_text(decision, "text"));
    }
}

/* Returns the number of a new decision of automatic balancing to move replicas, or 0. */
static json_int_t automatic_replica_decision(const struct step *step)
{
    const json_t *decision;
    FIELD_EACH (decision, step->state, "decisions") {
        if (strcmp(field_text(decision, "cause"), "automatic") == 0 &&
            strcmp(field_text(decision, "moves"), "replicas") == 0 &&
            is_new_decision(step, decision))
            return admin_json_get_number(decision, "number");
    }
    return 0;
}

/* ---- Shards ---- */

static void leader_compare(struct step *step, const json_t *was, const json_t *shard,
                           json_t *leaderless)
{
    json_int_t old = admin_json_get_number(was, "leader"),
               leader = admin_json_get_number(shard, "leader");
    struct admin_text key = admin_text("%lld", admin_json_get_number(shard, "shard"));
    json_int_t since_ms = admin_json_get_number(step->timeline->leaderless, key.text);
    size_t voters = 0, running = 0;
    const json_t *replica;
    if (admin_json_get_truth(shard, "starts"))
        return;
    FIELD_EACH (replica, shard, "replicas") {
        voters += admin_json_get_truth(replica, "votes");
        running += admin_json_get_truth(replica, "votes") && admin_json_get_truth(replica, "runs");
    }
    if (leader == 0) {
        /* An election that is under way and a majority that is lost are different news. */
        bool is_lost = running <= voters / 2;
        struct admin_text lost_key = admin_text("%lld lost", admin_json_get_number(shard, "shard"));
        ADMIN_JSON_SET(leaderless, key.text, since_ms != 0 ? since_ms : step->onset_ms,
                       lost_key.text, is_lost);
        if (is_lost && !admin_json_get_truth(step->timeline->leaderless, lost_key.text))
            tell(step, (struct sort){"leader", "unavailable"}, shard,
                 "no majority, and so no leader, for " SHARDS ": only %zu of %zu replicas answer%s",
                 running, voters, running == 1 ? "s" : "");
        else if (since_ms == 0)
            tell(step, (struct sort){"leader", "unavailable"}, shard,
                 "no leader for " SHARDS " until an election ends");
    } else if (since_ms != 0) {
        tell(step, (struct sort){"leader", "healthy"}, shard,
             "node %lld was elected to lead " SHARDS ", after %s without a leader", leader,
             duration(step, since_ms).text);
    } else if (old != 0 && old != leader && node_answers(step->state, old)) {
        tell(step, leader_change, shard,
             "node %lld has taken the lead of " SHARDS " from node %lld", leader, old);
    } else if (old != 0 && old != leader) {
        tell(step, (struct sort){"leader", "change"}, shard,
             "node %lld was elected to lead " SHARDS ", in place of the unreachable node %lld",
             leader, old);
    }
}

/* `replica` may be NULL. */
static bool data_is_lost(const json_t *state, const json_t *replica)
{
    return replica != NULL && !admin_json_get_truth(replica, "runs") &&
           node_answers(state, admin_json_get_number(replica, "node"));
}

/* The map does not say who has ordered a replacement. But the cluster orders one by itself only for a node that
 * has been unreachable for replace_after, for a lost replica, and with a decision of automatic balancing. `now` is NULL
 * if the replica is gone. */
static void replacement_tell(struct step *step, const json_t *shard, const json_t *was,
                             const json_t *now)
{
    enum { LOOK_MS = 3000 }; /* One look may get the map so much later than the nodes' status. */
    json_int_t id = admin_json_get_number(was, "node");
    const json_t *node = field_node(step->state, id);
    const json_t *timed =
        admin_json_get_number(node, "replace_at_ms") != 0 ? node : field_node(step->before, id);
    const json_t *order = json_object_get(step->state, "order");
    json_int_t due_ms = admin_json_get_number(timed, "replace_at_ms");
    if (strcmp(field_text(node, "state"), "active") != 0)
        tell(step, replica_change, shard,
             "ordered replacement: node %lld gives " SHARDS " up, because an operator has drained, "
             "removed or replaced that node",
             id);
    else if (due_ms != 0 && due_ms <= admin_json_get_number(step->state, "at_ms") + LOOK_MS)
        tell(step, replica_change, shard,
             "automatic replacement: node %lld has been unreachable for %s (replace_after), so the "
             "cluster replaces it in " SHARDS,
             id, admin_duration((uint64_t)admin_json_get_number(timed, "replace_after_ms")).text);
    else if (data_is_lost(step->before, was) || data_is_lost(step->state, now))
        tell(step, replica_change, shard,
             "repair: the data of node %lld in " SHARDS " is lost or damaged, so it is built anew",
             id);
    else if (automatic_replica_decision(step) != 0)
        tell(step, replica_change, shard,
             "automatic balancing: decision %lld replaces node %lld in " SHARDS,
             automatic_replica_decision(step), id);
    else if (admin_json_get_truth(order, "is_under_way"))
        tell(step, replica_change, shard, "the order \"%s\" moves " SHARDS " off node %lld",
             field_text(order, "title"), id);
    else if (due_ms != 0 || admin_json_get_truth(node, "answers"))
        tell(step, replica_change, shard,
             "ordered replacement: an operator's command replaces node %lld in " SHARDS, id);
    else
        tell(step, replica_change, shard, "the unreachable node %lld is being replaced in " SHARDS,
             id);
}

static void replicas_compare(struct step *step, const json_t *was, const json_t *shard)
{
    const json_t *replica;
    FIELD_EACH (replica, was, "replicas") { /* A small replica is replaced between two states. */
        const json_t *now = field_same(shard, "replicas", "replica", replica);
        if (!admin_json_get_truth(replica, "leaves") &&
            (now == NULL || admin_json_get_truth(now, "leaves")))
            replacement_tell(step, shard, replica, now);
    }
    FIELD_EACH (replica, shard, "replicas") {
        json_int_t node = admin_json_get_number(replica, "node");
        const json_t *old = field_same(was, "replicas", "replica", replica);
        if (old == NULL)
            tell(step, replica_change, shard, "node %lld gets a new replica of " SHARDS, node);
        if (admin_json_get_truth(replica, "votes") && !admin_json_get_truth(old, "votes"))
            tell(step, replica_change, shard, "node %lld has caught up, and now votes in " SHARDS,
                 node);
    }
    FIELD_EACH (replica, was, "replicas") {
        if (field_same(shard, "replicas", "replica", replica) == NULL)
            tell(step, replica_change, shard, "the %sreplica on node %lld was removed from " SHARDS,
                 node_answers(step->state, admin_json_get_number(replica, "node")) ? "old " : "",
                 admin_json_get_number(replica, "node"));
    }
}

/* Both states list their shards in ascending order. */
static void shards_compare(struct step *step)
{
    const json_t *olds = json_object_get(step->before, "shards");
    const json_t *news = json_object_get(step->state, "shards");
    json_t *leaderless = json_object();
    for (size_t i = 0, j = 0; i < json_array_size(olds) || j < json_array_size(news);) {
        const json_t *was = json_array_get(olds, i), *shard = json_array_get(news, j);
        if (shard == NULL || (was != NULL && admin_json_get_number(was, "shard") <
                                                 admin_json_get_number(shard, "shard"))) {
            tell(step, member_change, was, "the cluster has removed " SHARDS);
            i++;
            continue;
        }
        if (was == NULL ||
            admin_json_get_number(was, "shard") > admin_json_get_number(shard, "shard")) {
            was = NULL;
            if (step->before != NULL)
                tell(step, member_change, shard, "the cluster has added " SHARDS);
        } else {
            replicas_compare(step, was, shard);
            i++;
        }
        leader_compare(step, was, shard, leaderless);
        j++;
    }
    json_decref(step->timeline->leaderless);
    step->timeline->leaderless = leaderless;
}

/* ---- Pacing, and the errors of clients ---- */

/* Returns the item of `pacing` in this state that is about the same process, or NULL. */
static const json_t *pacing_find(const json_t *state, const json_t *item)
{
    const json_t *other;
    FIELD_EACH (other, state, "pacing") {
        if (admin_json_get_number(other, "node") == admin_json_get_number(item, "node") &&
            strcmp(field_text(other, "router"), field_text(item, "router")) == 0)
            return other;
    }
    return NULL;
}

static void pacing_compare(struct step *step)
{
    const json_t *item;
    FIELD_EACH (item, step->state, "pacing") {
        if (pacing_find(step->before, item) == NULL)
            tell(step, (struct sort){"pacing", "paced"}, NULL, "%s", field_text(item, "summary"));
    }
    FIELD_EACH (item, step->before, "pacing") {
        const struct sort sort = {"pacing", "healthy"};
        json_int_t node = admin_json_get_number(item, "node");
        if (pacing_find(step->state, item) != NULL)
            continue;
        struct admin_text lasted = admin_duration((uint64_t)admin_json_get_number(item, "for_ms"));
        if (node == 0)
            tell(step, sort, NULL, "the router at %s has stopped pacing, after %s",
                 field_text(item, "router"), lasted.text);
        else if (node_answers(step->state, node)) /* A node that has died is no good news. */
            tell(step, sort, NULL, "node %lld has stopped pacing, after %s", node, lasted.text);
    }
}

static bool has_recent_failures(const json_t *figures)
{
    return admin_json_get_number(figures, "timeout") != 0 ||
           admin_json_get_number(figures, "unknown") != 0 ||
           admin_json_get_number(figures, "disk_full") != 0;
}

/* Errors come in bursts. So they have ended only when `status` no longer counts any. */
static void failures_compare(struct step *step)
{
    struct admin_timeline *timeline = step->timeline;
    const json_t *clients = json_object_get(step->state, "clients");
    json_int_t failed = admin_json_get_number(json_object_get(step->state, "traffic"), "failed");
    if (failed > 0) {
        if (timeline->failed == 0)
            tell(step, (struct sort){"clients", "unavailable"}, NULL,
                 "commands of clients have begun to fail");
        timeline->failed += (uint64_t)failed;
        timeline->failed_ms = step->at_ms;
    } else if (timeline->failed > 0 && !has_recent_failures(json_object_get(clients, "routers")) &&
               !has_recent_failures(json_object_get(clients, "libtorc"))) {
        tell(step, (struct sort){"clients", "healthy"}, NULL,
             "no command has failed for %s; %s had failed before that",
             duration(step, timeline->failed_ms).text, admin_count(timeline->failed).text);
        timeline->failed = 0;
    }
}

/* ---- Orders, moves and health ---- */

/* A short order may begin and end between two states. While nodes start, a state may lack the order, or have that of
 * an old map. */
static void order_compare(struct step *step)
{
    const struct sort sort = {"order", "change"};
    json_t *was = step->timeline->order, *order = json_object_get(step->state, "order");
    const char *state = field_text(order, "state"), *title = field_text(order, "title");
    bool is_same = admin_json_get_number(was, "number") == admin_json_get_number(order, "number");
    if (admin_json_get_number(order, "number") < admin_json_get_number(was, "number") ||
        (is_same && !admin_json_get_truth(was, "is_under_way")))
        return;
    if (!is_same && (step->before != NULL || admin_json_get_truth(order, "is_under_way")))
        tell(step, sort, NULL, "the order \"%s\" %s", title,
             step->before == NULL ? "is under way" : "has begun");
    /* A title names the nodes of the map, and those that have left are no longer there. */
    if (step->before != NULL && strcmp(state, is_same ? field_text(was, "state") : "running") != 0)
        tell(step, sort, NULL, "the order \"%s\" is %s", is_same ? field_text(was, "title") : title,
             strcmp(state, "cancelling") == 0 ? "being taken back" : state);
    step->timeline->order = json_incref(order);
    json_decref(was);
}

static void moves_compare(struct step *step)
{
    struct admin_timeline *timeline = step->timeline;
    const json_t *was = json_object_get(step->before, "ring");
    const json_t *ring = json_object_get(step->state, "ring");
    const json_t *olds = json_object_get(was, "owners"), *owners = json_object_get(ring, "owners");
    for (size_t v = 0; v < json_array_size(olds); v++)
        timeline->moved += !json_equal(json_array_get(olds, v), json_array_get(owners, v));
    uint64_t left = (uint64_t)admin_json_get_number(ring, "left"), all = left + timeline->moved;
    if (all > 0 && timeline->moving_ms == 0) {
        timeline->moving_ms = step->at_ms;
        tell(step, move_change, NULL, "a rebalance %s: %s to move",
             was == NULL ? "is under way" : "has begun", admin_counted(all, "vnode").text);
    }
    if (left == 0 && timeline->moving_ms != 0) {
        tell(step, move_change, NULL, "the rebalance has ended after %s, with %s moved",
             duration(step, timeline->moving_ms).text, admin_counted(all, "vnode").text);
        timeline->moving_ms = 0;
        timeline->moved = 0;
    }
    if (admin_json_get_truth(ring, "paused") != admin_json_get_truth(was, "paused"))
        tell(step, move_change, NULL,
             admin_json_get_truth(ring, "paused") ? "moves are paused" : "moves are resumed");
}

static const char *health_reason(const json_t *state)
{
    const json_t *shard;
    if (strcmp(field_text(state, "health"), "degraded") == 0)
        return "all shards serve, but something is wrong";
    FIELD_EACH (shard, state, "shards") {
        if (admin_json_get_number(shard, "leader") == 0 && !admin_json_get_truth(shard, "starts"))
            return "some or all shards do not serve";
    }
    return "all shards have leaders, but clients cannot use some or all of them";
}

static void health_compare(struct step *step)
{
    const char *health = field_text(step->state, "health");
    json_int_t *since_ms = &step->timeline->unwell_ms;
    const struct sort sort = {"health", health};
    const bool is_healthy = strcmp(health, "healthy") == 0;
    if (strcmp(health, field_text(step->before, "health")) == 0 && (!is_healthy || *since_ms == 0))
        return;
    if (!is_healthy) {
        *since_ms = *since_ms != 0 ? *since_ms : step->first_ms;
        tell(step, sort, NULL, "the cluster is %s: %s", health, health_reason(step->state));
    } else if (*since_ms != 0) {
        tell(step, sort, NULL, "the cluster is healthy again, after %s",
             duration(step, *since_ms).text);
        *since_ms = 0;
    } else {
        tell(step, sort, NULL, "the cluster is healthy");
    }
}

/* ---- The timeline ---- */

void admin_timeline_init(struct admin_timeline *timeline)
{
    *timeline = (struct admin_timeline){
        .events = json_array(), .problems = json_object(), .leaderless = json_object()};
}

void admin_timeline_fini(struct admin_timeline *timeline)
{
    json_decref(timeline->events);
    json_decref(timeline->problems);
    json_decref(timeline->leaderless);
    json_decref(timeline->order);
}

static void contact_compare(struct step *step)
{
    json_int_t *lost_ms = &step->timeline->lost_ms;
    if (step->state == NULL && *lost_ms == 0) {
        *lost_ms = step->at_ms;
        if (step->timeline->unwell_ms == 0)
            step->timeline->unwell_ms = step->at_ms;
        tell(step, (struct sort){"console", "unavailable"}, NULL,
             "the console has lost the cluster: no node answers");
    } else if (step->state != NULL && *lost_ms != 0) {
        tell(step, (struct sort){"console", "healthy"}, NULL,
             "the console reaches the cluster again, after %s", duration(step, *lost_ms).text);
        *lost_ms = 0;
    } else if (step->state != NULL && step->before == NULL) {
        tell(step, (struct sort){"console", "change"}, NULL, "the console has begun to watch");
    }
}

void admin_timeline_add(struct admin_timeline *timeline, uint64_t at_ms, const json_t *before,
                        json_t *state)
{
    struct step step = {timeline,
                        (json_int_t)at_ms,
                        timeline->lost_ms != 0 ? timeline->lost_ms : (json_int_t)at_ms,
                        (json_int_t)at_ms,
                        before,
                        state,
                        json_object()};
    const char *key;
    json_t *event;
    if (timeline->began_ms == 0)
        timeline->began_ms = step.at_ms;
    contact_compare(&step);
    if (state != NULL) { /* Events of one instant come in the order of cause and effect. */
        if (before != NULL)
            nodes_compare(&step);
        problems_compare(&step);
        order_compare(&step);
        decisions_compare(&step);
        shards_compare(&step);
        moves_compare(&step);
        pacing_compare(&step);
        failures_compare(&step);
        health_compare(&step);
    }
    json_object_foreach(step.drafts, key, event)
    {
        draft_finish(event);
        json_array_append(timeline->events, event);
    }
    json_decref(step.drafts);
    events_trim(timeline->events, step.at_ms);
}
