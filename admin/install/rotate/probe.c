#include "admin/install/rotate/probe.h"

#include <string.h>

enum { ASK_MS = 2000 };

struct probe {
    const struct admin_rotate *rotation;
    struct net_keys keys;
    enum admin_probe_result *results;
};

static void probe_node(struct admin_caller *caller, size_t index, void *context)
{
    const struct probe *probe = context;
    const struct cluster_map_node *node = &probe->rotation->map.nodes[index];
    Torc__Wire__MapReply *reply;
    probe->results[index] = ADMIN_PROBE_PASSES;
    if (!admin_rotate_has_node(probe->rotation, node))
        return;
    admin_caller_use_keys(caller, &probe->keys);
    enum torc_status status =
        admin_caller_ask_map(caller, node->address, ADMIN_WITHOUT_MAP, ASK_MS, &reply);
    if (status == TORC_OK)
        torc__wire__map_reply__free_unpacked(reply, NULL);
    else
        probe->results[index] = admin_caller_failure_kind(caller, status) == ADMIN_FAILURE_STRANGER
                                    ? ADMIN_PROBE_REFUSED
                                    : ADMIN_PROBE_FAILS;
}

void admin_rotate_probe(const struct admin_rotate *rotation, const struct net_key_pair *own,
                        const struct net_key *listener,
                        enum admin_probe_result ret_results[CLUSTER_MAP_NODES_MAX])
{
    /* Without the path of the cluster file, the dialer does not read that again. */
    struct probe probe = {.rotation = rotation,
                          .keys = {.own = *own, .file = admin_keys()->file},
                          .results = ret_results};
    if (listener != NULL) {
        probe.keys.file.keys[0] = *listener;
        probe.keys.file.key_count = 1;
    }
    admin_ask_each(&rotation->map.cluster, rotation->map.node_count, probe_node, &probe);
    explicit_bzero(&probe.keys.own, sizeof(probe.keys.own));
}
