#include "admin/client/status.h"

#include <string.h>

#include "admin/cli/report.h"
#include "admin/client/map.h"
#include "lib/base/version.h"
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
    bool by_id; /* Only the node with the id of each entry may answer. */
    struct wire_id clusters[ADMIN_TARGET_NODES_MAX]; /* The ids in their answers. */
};

/* Sets the node's reply, or the reason why there is none. Only the node `id` may answer; 0: any node. */
static void reply_ask(struct admin_caller *caller, struct admin_status_node *node, uint32_t id,
                      size_t index, struct wire_id *ret_cluster)
{
    Torc__Wire__StatusRequest request = TORC__WIRE__STATUS_REQUEST__INIT;
    struct wire_envelope answer;
    if (strncmp(node->address, CLUSTER_NO_ADDRESS, strlen(CLUSTER_NO_ADDRESS)) == 0) {
        node->reason = "was replaced";
        return;
    }
    if (admin_address_is_lost(node->address)) {
        node->reason = "has lost its address to another node";
        return;
    }
    request.id = index + 1;
    enum torc_status status = admin_caller_ask_status(
        caller, node->address, id, &request, ADMIN_STATUS_TIMEOUT_MS, &answer, &node->reply);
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
    if (node->reason == NULL) /* Otherwise the target skips the node. */
        reply_ask(caller, node, asking->by_id ? node->id : 0, index, &asking->clusters[index]);
}

/* Asks the nodes from `first` on for their status. If the cluster is unknown, it is that of the first
 * node that answers. */
static void nodes_ask(struct admin_status *status, size_t first, bool by_id)
{
    struct asking asking = {.nodes = status->nodes + first, .by_id = by_id};
    admin_ask_each(&status->cluster, status->count - first, node_ask, &asking);
    for (size_t i = 0; i < status->count - first; i++) {
        struct admin_status_node *node = &asking.nodes[i];
        if (node->reply == NULL || admin_status_belongs(&status->cluster, &asking.clusters[i]))
            continue;
        torc__wire__status_reply__free_unpacked(node->reply, NULL);
        node->reply = NULL;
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
        if (status->nodes[i].reply != NULL && is_older(&status->nodes[i].birth, &status->birth))
            status->birth = status->nodes[i].birth;
    }
    for (size_t i = 0; i < status->count; i++) {
        struct admin_status_node *node = &status->nodes[i];
        if (node->reply == NULL || node->birth.hash == 0 || node->birth.hash == status->birth.hash)
            continue;
        node->id = node->reply->node;
        node->younger = true;
        node->reason = "belongs to a younger cluster with the same id";
        torc__wire__status_reply__free_unpacked(node->reply, NULL);
        node->reply = NULL;
    }
    return before.hash != 0 && before.hash != status->birth.hash;
}

static bool is_of(const struct admin_status_node *node, const struct admin_birth *birth)
{
    return (node->reply != NULL || node->younger) && node->birth.hash == birth->hash;
}

/* Returns "made ..., birth ... (node 1, node 2)", with the nodes of that cluster. */
static struct admin_text cluster_text(const struct admin_status *status,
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

struct admin_text admin_births_text(const struct admin_status *status)
{
    size_t at = 0;
    while (at < status->count && !status->nodes[at].younger)
        at++;
    if (at == status->count)
        return admin_text("");
    struct admin_text older = cluster_text(status, &status->birth);
    return admin_text(
        "two clusters have the same id: the one shown here, %s, and a younger one, %s. Clients "
        "may have written to the younger one: copy what is needed from it, then stop its "
        "nodes for good, and start routers again that refuse to serve. " ADMIN_BIRTH_HELP,
        older.text, cluster_text(status, &status->nodes[at].birth).text);
}

/* ---- The nodes of the map ---- */

/* Asks the nodes from `first` on for the births of their clusters, and marks the nodes of younger
 * clusters. Leaves out nodes in trouble, which answer only status requests. Returns the result of
 * admin_births_part. */
static bool births_ask(struct admin_caller *caller, struct admin_status *status, size_t first)
{
    for (size_t i = first; i < status->count; i++) {
        struct admin_status_node *node = &status->nodes[i];
        if (admin_node_is_up(node->reply))
            node->birth = admin_birth_ask(caller, node->address, ADMIN_STATUS_TIMEOUT_MS);
    }
    return admin_births_part(status);
}

/* Adds the nodes of the map that are not in the list yet, and asks them. Returns the result of
 * births_ask. */
static bool map_nodes_ask(struct admin_caller *caller, struct admin_status *status)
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
    return births_ask(caller, status, first);
}

static bool answers_at_its_address(const struct cluster_map *map,
                                   const struct admin_status_node *node)
{
    const struct cluster_map_node *known = admin_map_node_at(map, node->address);
    return node->reply != NULL && known != NULL && known->id == node->reply->node;
}

/* Adds the nodes of the map at whose addresses other nodes have answered. They would be missed
 * otherwise. Asks them by their ids, because a name may have further IP addresses. */
static void hidden_nodes_ask(struct admin_status *status)
{
    size_t first = status->count;
    for (size_t i = 0; i < first && status->count < ADMIN_TARGET_NODES_MAX; i++) {
        const struct admin_status_node *node = &status->nodes[i];
        const struct cluster_map_node *known = admin_map_node_at(status->map, node->address);
        if (node->reply != NULL && known != NULL && known->id != node->reply->node)
            status->nodes[status->count++] =
                (struct admin_status_node){.address = node->address, .id = known->id};
    }
    nodes_ask(status, first, true /* by_id */);
}

/* Nodes that a recovery has left out may elect leaders among themselves, also at the addresses of present nodes. */
static bool has_left(const struct cluster_map *map, const struct admin_status_node *node)
{
    bool is_from_before = map != NULL && map->recovery.begun != 0 && node->reply != NULL &&
                          node->reply->map_version < cluster_recovery_base(map->recovery.begun);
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
        for (size_t j = 0; node->reply != NULL && j < status->count; j++) {
            const struct admin_status_node *other = &status->nodes[j];
            repeated = repeated ||
                       (j != i && other->reply != NULL && other->reply->node == node->reply->node &&
                        answers_at_its_address(status->map, other) &&
                        !answers_at_its_address(status->map, node));
        }
        if (!repeated && node->reply != NULL && has_left(status->map, node))
            status->former_node = node->reply->node;
        if (repeated || has_left(status->map, node)) {
            if (node->reply != NULL)
                torc__wire__status_reply__free_unpacked(node->reply, NULL);
            node->reply = NULL;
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
    if (node->reply == NULL)
        return;
    again.reply = NULL;
    reply_ask(caller, &again, node->reply->node, index, &cluster);
    if (again.reply == NULL)
        return;
    bool is_same = again.reply->node == node->reply->node &&
                   memcmp(&cluster, &status->cluster, sizeof(cluster)) == 0;
    torc__wire__status_reply__free_unpacked(is_same ? node->reply : again.reply, NULL);
    if (is_same)
        *node = again;
}

void admin_status_discover(const struct admin_target *target, struct admin_status *ret_status)
{
    uint64_t began_ms = admin_now_ms();
    admin_status_gather(target, ret_status);
    struct admin_caller *caller = admin_caller_new(&ret_status->cluster);
    births_ask(caller, ret_status, 0 /* first */);
    /* The list grows in this loop. A node that was only found in a map may have a newer map. */
    for (size_t i = 0; i < ret_status->count; i++) {
        const Torc__Wire__StatusReply *reply = ret_status->nodes[i].reply;
        uint64_t version = ret_status->map == NULL ? 0 : ret_status->map->version;
        if (reply == NULL || reply->map_version <= version)
            continue;
        struct cluster_map *map = admin_target_map_of(caller, ret_status->nodes[i].address);
        if (map == NULL)
            continue;
        admin_map_free(ret_status->map);
        ret_status->map = map;
        if (map_nodes_ask(caller, ret_status)) { /* The map is of a younger cluster: start again. */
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

/* ---- Finding ---- */

bool admin_status_next_reply(const struct admin_status *status, struct admin_walk *at)
{
    const struct admin_status_node *node = at->node == NULL ? status->nodes : at->node + 1;
    for (; node < status->nodes + status->count; node++) {
        if (node->reply != NULL) {
            *at = (struct admin_walk){.node = node, .reply = node->reply};
            return true;
        }
    }
    return false;
}

bool admin_status_next_replica(const struct admin_status *status, struct admin_walk *at)
{
    while (at->reply == NULL || at->replicas_seen == at->reply->n_replicas) {
        if (!admin_status_next_reply(status, at))
            return false;
    }
    at->replica = at->reply->replicas[at->replicas_seen++];
    return true;
}

const Torc__Wire__ReplicaStatus *admin_status_replica(const Torc__Wire__StatusReply *reply,
                                                      uint32_t group)
{
    for (size_t i = 0; reply != NULL && i < reply->n_replicas; i++) {
        if (reply->replicas[i]->group == group)
            return reply->replicas[i];
    }
    return NULL;
}

const Torc__Wire__ToolReport *admin_status_tool(const struct admin_status *status,
                                                Torc__Wire__ToolReport__Kind kind)
{
    const Torc__Wire__ToolReport *newest = NULL;
    for (struct admin_walk at = {0}; admin_status_next_reply(status, &at);) {
        for (size_t i = 0; i < at.reply->n_tools; i++) {
            const Torc__Wire__ToolReport *report = at.reply->tools[i];
            if (report->kind == kind && (newest == NULL || report->age_ms < newest->age_ms))
                newest = report;
        }
    }
    return newest;
}

bool admin_status_has_answer(const struct admin_status *status)
{
    return admin_status_next_reply(status, &(struct admin_walk){0});
}

uint32_t admin_status_node_id(const struct admin_status_node *node)
{
    return node->reply != NULL ? node->reply->node : node->id;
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
        if (status->nodes[i].reply != NULL && status->nodes[i].reply->node == id)
            return &status->nodes[i];
    }
    return NULL;
}

const Torc__Wire__StatusReply *admin_status_reply(const struct admin_status *status, uint32_t id)
{
    const struct admin_status_node *node = admin_status_answering(status, id);
    return node == NULL ? NULL : node->reply;
}

const struct admin_status_node *admin_status_with_data(const struct admin_status *status,
                                                       uint32_t id)
{
    for (struct admin_walk at = {0}; admin_status_next_reply(status, &at);) {
        if (at.reply->node == id && at.reply->initialised)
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
        if (admin_status_replica(node->reply, group) != NULL)
            return NULL;
        reason = node->reply == NULL               ? node->reason
                 : node->reply->trouble[0] != '\0' ? "takes part in nothing"
                                                   : "does not know it yet";
    }
    return reason;
}

uint32_t admin_status_group_after(const struct admin_status *status, uint32_t group)
{
    uint32_t next = status->map == NULL ? group + 1 : UINT32_MAX;
    for (size_t i = 0; status->map != NULL && i < status->map->group_count; i++) {
        if (status->map->groups[i].id > group && status->map->groups[i].id < next)
            next = status->map->groups[i].id;
    }
    return next;
}

void admin_status_free(struct admin_status *status)
{
    admin_map_free(status->map);
    for (size_t i = 0; i < status->count; i++) {
        if (status->nodes[i].reply != NULL)
            torc__wire__status_reply__free_unpacked(status->nodes[i].reply, NULL);
    }
    memset(status, 0, sizeof(*status));
}

/* ---- Judging ---- */

struct admin_leader admin_status_leader(const struct admin_status *status, uint32_t group)
{
    struct admin_leader leader = {NULL};
    for (struct admin_walk at = {0}; admin_status_next_reply(status, &at);) {
        const Torc__Wire__ReplicaStatus *replica = admin_status_replica(at.reply, group);
        if (replica != NULL && admin_replica_leads(replica) &&
            (leader.replica == NULL ||
             base_generation_compare(admin_replica_generation(replica),
                                     admin_replica_generation(leader.replica)) > 0))
            leader = (struct admin_leader){
                .replica = replica, .reply = at.reply, .node = at.reply->node};
    }
    const struct cluster_map_node *known =
        leader.replica == NULL ? NULL : admin_map_node(status->map, leader.node);
    leader.address = known == NULL ? NULL : known->address;
    return leader;
}

bool admin_status_is_led(const struct admin_status *status, uint32_t group)
{
    return admin_status_leader(status, group).replica != NULL;
}

bool admin_status_is_leader(const struct admin_status *status,
                            const Torc__Wire__ReplicaStatus *replica)
{
    return admin_replica_leads(replica) &&
           admin_status_leader(status, replica->group).replica == replica;
}

const struct cluster_map_group *admin_status_leaderless(const struct admin_status *status)
{
    for (uint32_t g = 0; status->map != NULL && g < status->map->group_count; g++) {
        if (!admin_status_is_led(status, status->map->groups[g].id))
            return &status->map->groups[g];
    }
    return NULL;
}

const Torc__Wire__StatusReply *admin_status_up(const struct admin_status *status, uint32_t id)
{
    const struct admin_status_node *node = admin_status_with_data(status, id);
    return node != NULL && admin_node_is_up(node->reply) ? node->reply : NULL;
}

bool admin_status_has_unfinished_recovery(const struct admin_status *status)
{
    const uint32_t ended = status->map == NULL ? 0 : status->map->recovery.ended;
    for (size_t i = 0; i < status->count; i++) {
        if (status->nodes[i].reply != NULL && status->nodes[i].reply->hold > ended)
            return true;
    }
    return status->map != NULL && status->map->recovery.begun > ended;
}

uint32_t admin_status_group_max(const struct admin_status *status)
{
    uint32_t group_max = 0;
    for (uint32_t g = 0; status->map != NULL && g < status->map->group_count; g++)
        group_max = status->map->groups[g].id; /* The ids ascend. */
    for (struct admin_walk at = {0}; admin_status_next_replica(status, &at);)
        group_max = at.replica->group > group_max ? at.replica->group : group_max;
    return group_max;
}

/* Appends the troubles of all nodes, since they may explain the flaw. */
static void troubles_append(const struct admin_status *status, struct admin_text *buffer)
{
    for (size_t i = 0; i < status->count; i++) {
        const struct admin_status_node *node = &status->nodes[i];
        if (node->reply == NULL)
            admin_text_add(buffer, "; the node at %s %s", node->address, node->reason);
        else if (!node->reply->initialised)
            admin_text_add(buffer, "; the node at %s has no map yet", node->address);
        for (size_t j = 0; node->reply != NULL && j < node->reply->n_replicas; j++) {
            const Torc__Wire__ReplicaStatus *replica = node->reply->replicas[j];
            if (replica->trouble[0] != '\0')
                admin_text_add(buffer, "; node %u, shard %u: %s", node->reply->node, replica->group,
                               replica->trouble);
        }
    }
}

struct admin_text admin_status_flaw(const struct admin_status *status, uint32_t shard_count)
{
    for (uint32_t group = 0; group <= shard_count;
         group = admin_status_group_after(status, group)) {
        if (admin_status_is_led(status, group))
            continue;
        struct admin_text buffer = admin_text("shard %u has no leader that serves", group);
        troubles_append(status, &buffer);
        return buffer;
    }
    return admin_text("");
}

struct admin_text admin_status_version(const Torc__Wire__StatusReply *reply)
{
    if (reply->version[0] == '\0' || strcmp(reply->version, "0.1.0") == 0)
        return admin_text("0.%u.0", reply->level_max == 0 ? TORC_LEVEL_MIN : reply->level_max);
    return admin_text("%s", reply->version);
}

const Torc__Wire__SilentPeer *admin_status_silence(const Torc__Wire__StatusReply *judge,
                                                   uint32_t id)
{
    for (size_t i = 0; i < judge->n_silent_peers; i++) {
        if (judge->silent_peers[i]->node == id)
            return judge->silent_peers[i];
    }
    return NULL;
}

uint64_t admin_status_unheard_ms(const Torc__Wire__StatusReply *judge, uint32_t id)
{
    enum { SILENT_MS = 3000 }; /* As for StatusReply.silent_peers. */
    const Torc__Wire__SilentPeer *peer = admin_status_silence(judge, id);
    return peer != NULL && peer->unheard_ms > SILENT_MS ? peer->unheard_ms - 1 : 0;
}

uint64_t admin_status_counter(const Torc__Wire__StatusReply *reply, const char *name)
{
    for (size_t i = 0; i < reply->n_counters; i++) {
        if (strcmp(reply->counters[i]->name, name) == 0)
            return reply->counters[i]->value;
    }
    return 0;
}

const Torc__Wire__ReplicaStatus *admin_status_size(const struct admin_status *status,
                                                   uint32_t group)
{
    const Torc__Wire__ReplicaStatus *best = NULL;
    for (struct admin_walk at = {0}; admin_status_next_replica(status, &at);) {
        if (at.replica->group == group && at.replica->knows_keys &&
            (best == NULL || at.replica->applied > best->applied ||
             (at.replica->applied == best->applied && at.replica->knows_bytes)))
            best = at.replica;
    }
    return best;
}
