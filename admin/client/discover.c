#include "admin/client/discover.h"

#include <stdio.h>
#include <string.h>

#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/client/keys.h"
#include "admin/client/name_wait.h"
#include "ring/cluster/addresses.h"
#include "lib/net/address.h"

enum { ASK_MS = 2000, PAUSE_MS = 100, CLONE_QUESTIONS = 4, DEFAULT_PORT = 7401 };

/* Without a cluster id, nodes of other clusters answer too, and a message can name them. */
static const struct wire_id any_cluster;

/* ---- Addresses ---- */

static uint16_t default_port(void)
{
    const struct net_keys *keys = admin_keys();
    return keys != NULL && keys->file.seed_count > 0 ? net_address_port(keys->file.seeds[0])
                                                     : DEFAULT_PORT;
}

bool admin_address_complete(const char *text, size_t size, char ret_address[CLUSTER_ADDRESS_SIZE])
{
    struct net_address address;
    char whole[NET_ADDRESS_TEXT_SIZE];
    if (!net_address_read_part(text, size, &address))
        return false;
    if (!address.has_port)
        address.port = default_port();
    return snprintf(ret_address, CLUSTER_ADDRESS_SIZE, "%s",
                    net_address_write_node(&address, whole)) < CLUSTER_ADDRESS_SIZE &&
           net_address_is_peer(ret_address);
}

static int insert(struct admin_discovery *discovery, size_t at, const char *address, bool is_named)
{
    if (discovery->count == CLUSTER_MAP_NODES_MAX)
        return admin_refuse("a cluster has at most %d nodes", CLUSTER_MAP_NODES_MAX);
    struct admin_found *found = &discovery->found[at];
    memmove(found + 1, found, (discovery->count++ - at) * sizeof(*found));
    *found = (struct admin_found){.is_named = is_named};
    ADMIN_STORE(found->reached, "%s", address);
    return 0;
}

int admin_discovery_add(struct admin_discovery *discovery, const char *text, size_t size)
{
    char address[CLUSTER_ADDRESS_SIZE];
    if (!admin_address_complete(text, size, address))
        return admin_refuse("'%.*s' is not an address; it must be such as db4, db4:7401 or "
                            "tcp://10.0.0.4:7401, in at most %d bytes",
                            (int)size, text, CLUSTER_ADDRESS_SIZE - 1);
    return insert(discovery, discovery->count, address, true /* is_named */);
}

/* ---- One node ---- */

/* Returns NULL if no status with a storage id has come, and then notes the failure in `failed`, unless that is NULL. */
static const struct admin_node_report *ask_status(struct admin_caller *caller, const char *address,
                                                  struct wire_envelope *ret_answer,
                                                  struct admin_found *failed)
{
    const struct admin_node_report *report = NULL;
    enum torc_status status =
        admin_caller_ask_report(caller, address, 0 /* node */, ASK_MS, ret_answer, &report);
    if (status == TORC_OK && report->has_storage)
        return report;
    admin_report_free(report);
    if (failed != NULL) {
        failed->failure = admin_caller_failure(caller, status == TORC_OK ? TORC_MALFORMED : status);
        failed->failure_kind = admin_caller_failure_kind(caller, status);
    }
    return NULL;
}

static bool has_storage(const struct admin_node_report *report, const struct wire_id *storage)
{
    return report != NULL && memcmp(report->storage.bytes, storage->bytes, WIRE_ID_SIZE) == 0;
}

/* Fills found->node from the report. Returns NULL, or the failure. */
static const char *describe(struct admin_caller *caller, struct admin_found *found)
{
    const struct admin_node_report *report = found->report;
    struct cluster_map_node *node = &found->node;
    const char *address = report->advertise[0] != '\0' ? report->advertise : found->reached;
    if (!cluster_label_fits(report->host, CLUSTER_HOST_SIZE) ||
        !cluster_label_fits(report->zone, CLUSTER_ZONE_SIZE) ||
        !cluster_address_is_valid(address) || !net_address_is_peer(address))
        return "reports a host, a zone or an address that is not valid";
    node->id = report->node;
    node->storage = report->storage;
    ADMIN_STORE(node->address, "%s", address);
    ADMIN_STORE(node->host, "%s", report->host);
    ADMIN_STORE(node->zone, "%s", report->zone);
    if (report->initialised || strcmp(address, found->reached) == 0)
        return NULL;
    /* A wrong address must not get into the map. */
    const struct admin_node_report *there =
        ask_status(caller, address, NULL /* ret_answer */, NULL /* failed */);
    bool is_there = has_storage(there, &node->storage);
    admin_report_free(there);
    return is_there ? NULL : "does not answer at the address of its setting `advertise`";
}

static bool is_known(const struct admin_discovery *discovery, const char *address)
{
    const struct net_keys *keys = admin_keys();
    for (size_t i = 0; keys != NULL && i < keys->file.seed_count; i++) {
        if (strcmp(keys->file.seeds[i], address) == 0)
            return true;
    }
    for (uint32_t i = 0; discovery->map != NULL && i < discovery->map->node_count; i++) {
        if (strcmp(discovery->map->nodes[i].address, address) == 0)
            return true;
    }
    return false;
}

/* A node may have several names. But if the seeds or the map have both, then they are the names of two nodes, and the
 * name server still has an IP address that has passed from one to the other. */
static bool is_other_node(const struct admin_discovery *discovery, const struct admin_found *found)
{
    const char *advertised = found->report->advertise;
    return strcmp(advertised, found->reached) != 0 && admin_name_may_change(found->reached) &&
           admin_name_may_change(advertised) && is_known(discovery, found->reached) &&
           is_known(discovery, advertised);
}

static void ask_node(struct admin_caller *caller, size_t index, void *context)
{
    struct admin_discovery *discovery = context;
    struct admin_found *found = &discovery->found[index];
    struct wire_envelope answer;
    if (found->report != NULL)
        return;
    found->report = ask_status(caller, found->reached, &answer, found);
    if (found->report == NULL)
        return;
    found->cluster = answer.cluster;
    found->failure_kind = ADMIN_FAILURE_OTHER;
    found->failure = is_other_node(discovery, found)
                         ? "does not answer, but another node does at its address"
                         : describe(caller, found);
    if (found->failure != NULL) {
        admin_report_free(found->report);
        found->report = NULL;
    }
}

/* ---- Clones ---- */

/*
 * Asks the two addresses in turn. One process numbers all its messages in one sequence, and has one
 * uptime, so both only rise from answer to answer. Two processes count apart, and have started at
 * different moments.
 */
int admin_refuse_clone(const char *address, const char *other, const struct wire_id *storage)
{
    struct admin_caller *callers[2] = {admin_caller_new(&any_cluster),
                                       admin_caller_new(&any_cluster)};
    uint64_t number = 0, uptime_ms = 0;
    bool both_answer = true, is_clone = false;
    for (int i = 0; i < CLONE_QUESTIONS && both_answer; i++) {
        struct wire_envelope answer;
        const struct admin_node_report *report =
            ask_status(callers[i % 2], i % 2 == 0 ? address : other, &answer, NULL /* failed */);
        both_answer = has_storage(report, storage);
        if (both_answer) {
            is_clone |= answer.number <= number || report->uptime_ms < uptime_ms;
            number = answer.number;
            uptime_ms = report->uptime_ms;
        }
        admin_report_free(report);
    }
    admin_caller_free(callers[0]);
    admin_caller_free(callers[1]);
    if (!is_clone)
        return 0;
    return admin_fail("the nodes at %s and %s have the same storage id, so one data directory is a "
                      "copy of the other. Stop the node with the copy, empty its directory, format "
                      "it, and start it again",
                      address, other);
}

static int drop_repeated(struct admin_discovery *discovery)
{
    for (size_t i = discovery->count; i-- > 0;) {
        struct admin_found *found = &discovery->found[i], *first = discovery->found;
        while (first < found && !has_storage(first->report, &found->node.storage))
            first++;
        if (found->report == NULL || first == found)
            continue;
        if (admin_refuse_clone(first->reached, found->reached, &found->node.storage) != 0)
            return 1;
        first->is_named |= found->is_named;
        admin_report_free(found->report);
        memmove(found, found + 1, (--discovery->count - i) * sizeof(*found));
    }
    return 0;
}

/* ---- All nodes ---- */

static bool is_listed(const struct admin_discovery *discovery, const char *address)
{
    for (size_t i = 0; i < discovery->count; i++) {
        const struct admin_found *found = &discovery->found[i];
        if (net_address_equal(found->reached, address) ||
            (found->report != NULL && net_address_equal(found->node.address, address)))
            return true;
    }
    return false;
}

/* Lists the other nodes of the machine behind found[at]. */
static int add_machine(struct admin_discovery *discovery, size_t at)
{
    const struct admin_found *found = &discovery->found[at];
    int host_size = (int)(strrchr(found->node.address, ':') - found->node.address), code = 0;
    for (size_t i = 0; i < found->report->port_count && code == 0; i++) {
        char address[CLUSTER_ADDRESS_SIZE];
        if (snprintf(address, sizeof(address), "%.*s:%u", host_size, found->node.address,
                     found->report->host_ports[i]) >= (int)sizeof(address) ||
            !net_address_is_peer(address))
            return admin_fail("the node at %s has the port %u in its setting host_ports, which "
                              "gives no valid address",
                              found->reached, found->report->host_ports[i]);
        if (!is_listed(discovery, address))
            code = insert(discovery, ++at, address, false /* is_named */);
    }
    return code;
}

/* Returns a node that may answer later, or NULL. A wrong key stays wrong. */
static const struct admin_found *awaited(const struct admin_discovery *discovery)
{
    for (size_t i = 0; i < discovery->count; i++) {
        const struct admin_found *found = &discovery->found[i];
        if (found->report == NULL && !admin_failure_is_of_key(found->failure_kind))
            return found;
    }
    return NULL;
}

/* The other nodes of a machine do not count: the named one has shown that its name leads to the machine. */
static bool awaits_name(const struct admin_discovery *discovery)
{
    for (size_t i = 0; i < discovery->count; i++) {
        const struct admin_found *found = &discovery->found[i];
        if (found->is_named && found->failure != NULL &&
            admin_name_may_cure(found->reached, found->failure_kind))
            return true;
    }
    return false;
}

int admin_discover(struct admin_discovery *discovery, bool whole_machines, uint64_t deadline_ms)
{
    struct admin_wait wait = admin_wait_until(deadline_ms, PAUSE_MS);
    const uint64_t names_deadline_ms = deadline_ms == 0 ? 0 : admin_name_wait_begin().deadline_ms;
    for (;;) {
        size_t count = discovery->count;
        admin_ask_each(&any_cluster, count, ask_node, discovery);
        for (size_t i = 0; whole_machines && i < discovery->count; i++) {
            const struct admin_found *found = &discovery->found[i];
            int code = found->is_named && found->report != NULL ? add_machine(discovery, i) : 0;
            if (code != 0)
                return code;
        }
        if (discovery->count > count)
            continue;
        const struct admin_found *silent = awaited(discovery);
        wait.deadline_ms = names_deadline_ms > deadline_ms && awaits_name(discovery)
                               ? names_deadline_ms
                               : deadline_ms;
        if (silent != NULL && wait.deadline_ms > admin_now_ms() + ASK_MS)
            admin_wait_say(&wait, "waiting for the node at %s, which %s", silent->reached,
                           silent->failure);
        if (silent == NULL || !admin_wait_next(&wait))
            return drop_repeated(discovery);
    }
}

void admin_discovery_free(struct admin_discovery *discovery)
{
    for (size_t i = 0; i < discovery->count; i++)
        admin_report_free(discovery->found[i].report);
    discovery->count = 0;
}
