#include "admin/client/status.h"

#include <string.h>

#include "admin/cli/report.h"
#include "admin/client/map.h"
#include "admin/client/messages.h"
#include "ring/cluster/map.h"
#include "ring/cluster/recovery.h"

enum { OUTDATED_MS = ADMIN_STATUS_TIMEOUT_MS / 2 };

/* ---- Gathering ---- */

static bool id_is_none(const struct wire_id *id)
{
    static const struct wire_id none;
    return memcmp(id, &none, sizeof(none)) == 0;
}

bool admin_status_belongs(struct wire_id *cluster, const struct wire_id *said)
{
    if (id_is_none(cluster))
        *cluster = *said;
    return memcmp(cluster, said, sizeof(*said)) == 0;
}

struct asking {
    struct admin_status_node *nodes;
    struct wire_id cluster;
    bool by_id; /* Only the node with the id of each entry may answer. */
    struct wire_id clusters[ADMIN_TARGET_NODES_MAX]; /* The ids in their answers. */
};

/* Sets the node's report, or the reason why there is none. Only the node `id` may answer; 0: any node. */
static void report_ask(struct admin_caller *caller, struct admin_status_node *node, uint32_t id,
                       struct wire_id *ret_cluster)
{
    struct wire_envelope answer;
    if (strncmp(node->address, CLUSTER_NO_ADDRESS, strlen(CLUSTER_NO_ADDRESS)) == 0) {
        node->reason = "was replaced";
        return;
    }
    if (admin_address_is_lost(node->address)) {
        node->reason = "has lost its address to another node";
        return;
    }
    enum torc_status status = admin_caller_ask_report(
        caller, node->address, id, ADMIN_STATUS_TIMEOUT_MS, &answer, &node->report);
    if (status != TORC_OK) {
        node->reason = admin_caller_failure(caller, status);
        node->failure = admin_caller_failure_kind(caller, status);
        return;
    }
    *ret_cluster = answer.cluster;
    node->proxy = answer.proxy;
}

static void node_ask(struct admin_caller *caller, size_t index, void *context)
{
    struct asking *asking = context;
    struct admin_status_node *node = &asking->nodes[index];
    struct wire_id cluster = asking->cluster;
    if (node->reason == NULL) /* Otherwise the target skips the node. */
        report_ask(caller, node, asking->by_id ? node->id : 0, &asking->clusters[index]);
    /* This connection saves a handshake. A node in trouble answers only status requests. */
    if (!asking->by_id && admin_report_is_up(node->report) &&
        admin_status_belongs(&cluster, &asking->clusters[index]))
        node->birth =
            admin_origin_ask(caller, node->address, ADMIN_STATUS_TIMEOUT_MS, NULL /* known */)
                .birth;
}

/* Asks the nodes from `first` on for their status, and for the birth of their cluster. If the cluster is unknown, it is
 * that of the first node that answers. */
static void nodes_ask(struct admin_status *status, size_t first, bool by_id)
{
    struct asking asking = {status->nodes + first, status->cluster, .by_id = by_id};
    admin_ask_each(&status->cluster, status->count - first, node_ask, &asking);
    for (size_t i = 0; i < status->count - first; i++) {
        struct admin_status_node *node = &asking.nodes[i];
        if (node->report == NULL || admin_status_belongs(&status->cluster, &asking.clusters[i]))
            continue;
        admin_report_free(node->report);
        node->report = NULL;
        node->reason = "is of another cluster";
    }
}

void admin_status_gather(const struct admin_target *target, struct admin_status *ret_status)
{
    memset(ret_status, 0, sizeof(*ret_status));
    ret_status->cluster = target->cluster;
    for (size_t i = 0; i < target->count; i++) {
        ret_status->nodes[i].address = target->addresses[i];
        ret_status->nodes[i].id = target->ids[i];
        if (target->is_skipped[i]) {
            ret_status->nodes[i].reason = "does not answer";
            ret_status->nodes[i].failure = ADMIN_FAILURE_SILENT;
        }
    }
    ret_status->count = target->count;
    nodes_ask(ret_status, 0 /* first */, false /* by_id */);
}

/* ---- Two clusters with one id ---- */

/* On a tie, the cluster that was found first counts as the older one. */
static bool is_older(const struct admin_birth *birth, const struct admin_birth *than)
{
    return birth->hash != 0 && (than->hash == 0 || birth->made_ms < than->made_ms);
}

bool admin_births_part(struct admin_status *status)
{
    struct admin_birth before = status->birth;
    for (size_t i = 0; i < status->count; i++) {
        if (status->nodes[i].report != NULL && is_older(&status->nodes[i].birth, &status->birth))
            status->birth = status->nodes[i].birth;
    }
    for (size_t i = 0; i < status->count; i++) {
        struct admin_status_node *node = &status->nodes[i];
        if (node->report == NULL || node->birth.hash == 0 || node->birth.hash == status->birth.hash)
            continue;
        node->id = node->report->node;
        node->younger = true;
        node->reason = "belongs to a younger cluster with the same id";
        admin_report_free(node->report);
        node->report = NULL;
    }
    return before.hash != 0 && before.hash != status->birth.hash;
}

static bool is_of(const struct admin_status_node *node, const struct admin_birth *birth)
{
    return (node->report != NULL || node->younger) && node->birth.hash == birth->hash;
}

struct admin_text admin_births_text(const struct admin_status *status,
                                    const struct admin_birth *birth)
{
    struct admin_text text = admin_text("%s (", admin_birth_text(birth->made_ms, birth->hash).text);
    const char *before = "node ";
    for (size_t i = 0; i < status->count; i++) {
        if (!is_of(&status->nodes[i], birth))
            continue;
        admin_text_add(&text, "%s%u", before, admin_status_node_id(&status->nodes[i]));
        before = ", node ";
    }
    admin_text_add(&text, ")");
    return text;
}

/* ---- The nodes of the map ---- */

/* Adds the nodes of the map that are not in the list yet, and asks them. Returns the result of
 * admin_births_part. */
static bool map_nodes_ask(struct admin_status *status)
{
    size_t first = status->count;
    for (size_t i = 0; i < status->map->node_count; i++) {
        const char *address = status->map->nodes[i].address;
        size_t at = 0;
        while (at < status->count && strcmp(status->nodes[at].address, address) != 0)
            at++;
        if (at < status->count || at == ADMIN_TARGET_NODES_MAX)
            continue;
        admin_store(status->map_addresses[at], ADMIN_TARGET_ADDRESS_SIZE, "%s", address);
        status->nodes[at] = (struct admin_status_node){.address = status->map_addresses[at]};
        status->count++;
    }
    nodes_ask(status, first, false /* by_id */);
    return admin_births_part(status);
}

static bool answers_at_its_address(const struct cluster_map *map,
                                   const struct admin_status_node *node)
{
    const struct cluster_map_node *known = admin_map_node_at(map, node->address);
    return node->report != NULL && known != NULL && known->id == node->report->node;
}

/* Adds the nodes of the map at whose addresses other nodes have answered. They would be missed
 * otherwise. Asks them by their ids, because a name may have further IP addresses. */
static void hidden_nodes_ask(struct admin_status *status)
{
    size_t first = status->count;
    for (size_t i = 0; i < first && status->count < ADMIN_TARGET_NODES_MAX; i++) {
        const struct admin_status_node *node = &status->nodes[i];
        const struct cluster_map_node *known = admin_map_node_at(status->map, node->address);
        if (node->report != NULL && known != NULL && known->id != node->report->node)
            status->nodes[status->count++] =
                (struct admin_status_node){.address = node->address, .id = known->id};
    }
    nodes_ask(status, first, true /* by_id */);
}

/* Nodes that a recovery has left out may elect leaders among themselves, also at the addresses of present nodes. */
static bool has_left(const struct cluster_map *map, const struct admin_status_node *node)
{
    bool is_from_before = map != NULL && map->recovery.begun != 0 && node->report != NULL &&
                          node->report->map_version < cluster_recovery_base(map->recovery.begun);
    const uint32_t id = admin_status_node_id(node);
    const struct cluster_map_node *known = admin_map_node(map, id);
    if (known != NULL)
        return is_from_before && known->lost;
    return map != NULL && cluster_map_had_node(map, id) &&
           (is_from_before || admin_map_node_at(map, node->address) == NULL);
}

/* Removes nodes that have left the cluster. Also removes a node that is listed twice, because it was also
 * asked at another address than the one in the map, such as "localhost". */
static void surplus_nodes_drop(struct admin_status *status)
{
    size_t kept = 0;
    for (size_t i = 0; i < status->count; i++) {
        struct admin_status_node *node = &status->nodes[i];
        bool repeated = false;
        for (size_t j = 0; node->report != NULL && j < status->count; j++) {
            const struct admin_status_node *other = &status->nodes[j];
            repeated = repeated || (j != i && other->report != NULL &&
                                    other->report->node == node->report->node &&
                                    answers_at_its_address(status->map, other) &&
                                    !answers_at_its_address(status->map, node));
        }
        if (!repeated && node->report != NULL && has_left(status->map, node))
            status->former_node = node->report->node;
        if (repeated || has_left(status->map, node)) {
            admin_report_free(node->report);
            node->report = NULL;
            node->address = NULL;
        }
    }
    for (size_t i = 0; i < status->count; i++) {
        if (status->nodes[i].address != NULL)
            status->nodes[kept++] = status->nodes[i];
    }
    status->count = kept;
}

/* Replaces a node's answer by a newer one, if the same node gives one. */
static void node_ask_again(struct admin_caller *caller, size_t index, void *context)
{
    struct admin_status *status = context;
    struct admin_status_node *node = &status->nodes[index], again = *node;
    struct wire_id cluster = {{0}};
    if (node->report == NULL)
        return;
    again.report = NULL;
    report_ask(caller, &again, node->report->node, &cluster);
    if (again.report == NULL)
        return;
    bool is_same = again.report->node == node->report->node &&
                   memcmp(&cluster, &status->cluster, sizeof(cluster)) == 0;
    admin_report_free(is_same ? node->report : again.report);
    if (is_same)
        *node = again;
}

void admin_status_discover(const struct admin_target *target, struct admin_status *ret_status)
{
    uint64_t began_ms = admin_now_ms();
    admin_status_gather(target, ret_status);
    struct admin_caller *caller = admin_caller_new(&ret_status->cluster);
    admin_births_part(ret_status);
    /* The list grows in this loop. A node that was only found in a map may have a newer map. */
    for (size_t i = 0; i < ret_status->count; i++) {
        const struct admin_node_report *report = ret_status->nodes[i].report;
        uint64_t version = ret_status->map == NULL ? 0 : ret_status->map->version;
        if (report == NULL || report->map_version <= version)
            continue;
        struct cluster_map *map = admin_target_map_of(caller, ret_status->nodes[i].address);
        if (map == NULL)
            continue;
        admin_map_free(ret_status->map);
        ret_status->map = map;
        if (map_nodes_ask(ret_status)) { /* The map is of a younger cluster: start again. */
            admin_map_free(ret_status->map);
            ret_status->map = NULL;
            i = SIZE_MAX;
        }
    }
    admin_caller_free(caller);
    hidden_nodes_ask(ret_status);
    surplus_nodes_drop(ret_status);
    /* The wait for a node that has just died is longer than the election of its successor. The other nodes
     * have answered before that wait, so their answers would show an outage that is over. */
    if (admin_now_ms() - began_ms >= OUTDATED_MS && admin_status_leaderless(ret_status) != NULL)
        admin_ask_each(&ret_status->cluster, ret_status->count, node_ask_again, ret_status);
    for (size_t i = 0; i < ret_status->count; i++) {
        struct admin_status_node *node = &ret_status->nodes[i];
        const struct cluster_map_node *known = admin_map_node_at(ret_status->map, node->address);
        if (known != NULL)
            node->id = known->id;
        if (known != NULL && known->lost) {
            node->reason = "was left out by a recovery";
            node->failure = ADMIN_FAILURE_OTHER;
        }
    }
}

struct asking_more {
    const struct admin_status *status;
    const Torc__Wire__StatusRequest *request;
    unsigned timeout_ms;
    Torc__Wire__StatusReply **replies;
    const char **reasons;
};

static void node_ask_more(struct admin_caller *caller, size_t index, void *context)
{
    const struct asking_more *asking = context;
    const struct admin_status_node *node = &asking->status->nodes[index];
    asking->replies[index] = NULL;
    asking->reasons[index] =
        node->report == NULL
            ? node->reason
            : admin_caller_failure(
                  caller, admin_caller_ask_status(caller, node->address, node->report->node,
                                                  asking->request, asking->timeout_ms, NULL,
                                                  &asking->replies[index]));
}

void admin_status_ask_more(const struct admin_status *status,
                           const Torc__Wire__StatusRequest *request, unsigned timeout_ms,
                           Torc__Wire__StatusReply **ret_replies, const char **ret_reasons)
{
    admin_ask_each(&status->cluster, status->count, node_ask_more,
                   &(struct asking_more){status, request, timeout_ms, ret_replies, ret_reasons});
}

/* ---- Finding ---- */

bool admin_status_visit_node(const struct admin_status *status, struct admin_visit *at)
{
    const struct admin_status_node *node = at->node == NULL ? status->nodes : at->node + 1;
    for (; node < status->nodes + status->count; node++) {
        if (node->report != NULL) {
            *at = (struct admin_visit){.node = node, .report = node->report};
            return true;
        }
    }
    return false;
}

bool admin_status_visit_replica(const struct admin_status *status, struct admin_visit *at)
{
    while (at->report == NULL || at->replicas_seen == at->report->replica_count) {
        if (!admin_status_visit_node(status, at))
            return false;
    }
    at->replica = &at->report->replicas[at->replicas_seen++];
    return true;
}

const struct admin_tool_report *admin_status_tool_report(const struct admin_status *status,
                                                         enum admin_tool kind)
{
    const struct admin_tool_report *newest = NULL;
    for (struct admin_visit at = {0}; admin_status_visit_node(status, &at);) {
        for (size_t i = 0; i < at.report->tool_count; i++) {
            const struct admin_tool_report *report = &at.report->tools[i];
            if (report->kind == kind && (newest == NULL || report->age_ms < newest->age_ms))
                newest = report;
        }
    }
    return newest;
}

bool admin_status_has_answer(const struct admin_status *status)
{
    return admin_status_visit_node(status, &(struct admin_visit){0});
}

uint32_t admin_status_node_id(const struct admin_status_node *node)
{
    return node->report != NULL ? node->report->node : node->id;
}

const struct admin_status_node *admin_status_listed(const struct admin_status *status, uint32_t id)
{
    for (size_t i = 0; i < status->count; i++) {
        if (admin_status_node_id(&status->nodes[i]) == id)
            return &status->nodes[i];
    }
    return NULL;
}

const struct admin_status_node *admin_status_answering(const struct admin_status *status,
                                                       uint32_t id)
{
    for (size_t i = 0; status != NULL && i < status->count; i++) {
        if (status->nodes[i].report != NULL && status->nodes[i].report->node == id)
            return &status->nodes[i];
    }
    return NULL;
}

const struct admin_node_report *admin_status_report(const struct admin_status *status, uint32_t id)
{
    const struct admin_status_node *node = admin_status_answering(status, id);
    return node == NULL ? NULL : node->report;
}

const struct admin_status_node *admin_status_with_data(const struct admin_status *status,
                                                       uint32_t id)
{
    for (struct admin_visit at = {0}; admin_status_visit_node(status, &at);) {
        if (at.report->node == id && at.report->initialised)
            return at.node;
    }
    return NULL;
}

const char *admin_status_missing(const struct admin_status *status, uint32_t group, uint32_t id)
{
    const char *reason = "is not known";
    for (size_t i = 0; i < status->count; i++) {
        const struct admin_status_node *node = &status->nodes[i];
        if (admin_status_node_id(node) != id)
            continue;
        if (admin_report_replica(node->report, group) != NULL)
            return NULL;
        reason = node->report == NULL                       ? node->reason
                 : admin_report_is_in_trouble(node->report) ? "takes part in nothing"
                                                            : "does not know it yet";
    }
    return reason;
}

void admin_status_free(struct admin_status *status)
{
    admin_map_free(status->map);
    for (size_t i = 0; i < status->count; i++)
        admin_report_free(status->nodes[i].report);
    memset(status, 0, sizeof(*status));
}

/* ---- Judging ---- */

struct admin_shard admin_status_shard(const struct admin_status *status, uint32_t id)
{
    struct admin_shard shard = {id, admin_map_group(status->map, id), .size = &admin_unreported};
    struct base_generation best = {0};
    for (struct admin_visit at = {0}; admin_status_visit_node(status, &at);) {
        const struct admin_replica_report *replica = admin_report_replica(at.report, id);
        if (replica == NULL)
            continue;
        if (admin_rank_wins(admin_report_leads(replica), admin_report_rank(replica),
                            shard.leader == NULL ? NULL : &best)) {
            best = admin_report_rank(replica);
            shard.leader = replica;
            shard.leader_report = at.report;
            shard.leader_node = at.report->node;
        }
        if (replica->knows_keys &&
            (!shard.size->knows_keys || replica->applied > shard.size->applied ||
             (replica->applied == shard.size->applied && replica->knows_bytes)))
            shard.size = replica;
    }
    const struct cluster_map_node *known = admin_map_node(status->map, shard.leader_node);
    shard.leader_address = known == NULL ? NULL : known->address;
    return shard;
}

/* Returns the cluster's next group, or UINT32_MAX. Removed groups leave gaps in the ids, and a recovery leaves large
 * ones. Without a map every group may exist. */
static uint32_t group_after(const struct admin_status *status, uint32_t group)
{
    for (size_t i = 0; status->map != NULL && i < status->map->group_count; i++) {
        if (status->map->groups[i].id > group) /* The ids ascend. */
            return status->map->groups[i].id;
    }
    return status->map == NULL ? group + 1 : UINT32_MAX;
}

bool admin_status_visit_shard(const struct admin_status *status, struct admin_shard *shard)
{
    const uint32_t id = shard->size == NULL ? 0 : group_after(status, shard->id);
    if (id == UINT32_MAX || (status->map == NULL && id > admin_status_group_max(status)))
        return false;
    *shard = admin_status_shard(status, id);
    return true;
}

const struct admin_node_report *admin_status_judge(const struct admin_status *status)
{
    return admin_status_shard(status, CLUSTER_PLACEMENT_GROUP).leader_report;
}

bool admin_status_is_led(const struct admin_status *status, uint32_t group)
{
    return admin_status_shard(status, group).leader != NULL;
}

bool admin_status_is_leader(const struct admin_status *status,
                            const struct admin_replica_report *replica)
{
    return admin_report_leads(replica) &&
           admin_status_shard(status, replica->group).leader == replica;
}

const struct cluster_map_group *admin_status_leaderless(const struct admin_status *status)
{
    for (uint32_t g = 0; status->map != NULL && g < status->map->group_count; g++) {
        if (!admin_status_is_led(status, status->map->groups[g].id))
            return &status->map->groups[g];
    }
    return NULL;
}

const struct admin_node_report *admin_status_up(const struct admin_status *status, uint32_t id)
{
    const struct admin_status_node *node = admin_status_with_data(status, id);
    return node != NULL && admin_report_is_up(node->report) ? node->report : NULL;
}

bool admin_status_has_unfinished_recovery(const struct admin_status *status)
{
    const uint32_t ended = status->map == NULL ? 0 : status->map->recovery.ended;
    for (size_t i = 0; i < status->count; i++) {
        if (status->nodes[i].report != NULL && status->nodes[i].report->hold > ended)
            return true;
    }
    return status->map != NULL && status->map->recovery.begun > ended;
}

uint32_t admin_status_group_max(const struct admin_status *status)
{
    uint32_t group_max = 0;
    for (uint32_t g = 0; status->map != NULL && g < status->map->group_count; g++)
        group_max = status->map->groups[g].id; /* The ids ascend. */
    for (struct admin_visit at = {0}; admin_status_visit_replica(status, &at);)
        group_max = at.replica->group > group_max ? at.replica->group : group_max;
    return group_max;
}

/* Appends the troubles of all nodes, since they may explain the flaw. */
static void troubles_append(const struct admin_status *status, struct admin_text *buffer)
{
    for (size_t i = 0; i < status->count; i++) {
        const struct admin_status_node *node = &status->nodes[i];
        if (node->report == NULL)
            admin_text_add(buffer, "; the node at %s %s", node->address, node->reason);
        else if (!node->report->initialised)
            admin_text_add(buffer, "; the node at %s has no map yet", node->address);
        for (size_t j = 0; node->report != NULL && j < node->report->replica_count; j++) {
            const struct admin_replica_report *replica = &node->report->replicas[j];
            if (replica->trouble[0] != '\0')
                admin_text_add(buffer, "; node %u, shard %u: %s", node->report->node,
                               replica->group, replica->trouble);
        }
    }
}

struct admin_text admin_status_flaw(const struct admin_status *status, uint32_t shard_count)
{
    for (uint32_t group = 0; group <= shard_count; group = group_after(status, group)) {
        if (admin_status_is_led(status, group))
            continue;
        struct admin_text buffer = admin_text("shard %u has no leader that serves", group);
        troubles_append(status, &buffer);
        return buffer;
    }
    return admin_text("");
}
