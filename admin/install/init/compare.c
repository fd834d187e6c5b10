#include "admin/install/init/compare.h"

#include <string.h>

#include "admin/cli/protocols.h"
#include "admin/cli/text.h"
#include "admin/client/map.h"
#include "lib/net/address.h"

static void compare_numbers(struct admin_text *differences, const char *what, size_t existing,
                            size_t given)
{
    if (existing != given)
        admin_text_add(differences, "; it has %zu %s, given were %zu", existing, what, given);
}

static void compare_nodes(struct admin_text *differences, const struct cluster_map *existing,
                          const struct cluster_map *given)
{
    for (size_t i = 0; i < given->node_count; i++) {
        const struct cluster_map_node *node = &given->nodes[i],
                                      *found = admin_map_node(existing, node->id);
        if (found == NULL)
            admin_text_add(differences, "; node %u is not in it", node->id);
        else if (strcmp(found->address, node->address) != 0 &&
                 !net_address_equal(found->address, node->address))
            admin_text_add(differences, "; in it node %u has the address %s", node->id,
                           found->address);
        else if (memcmp(&found->storage, &node->storage, WIRE_ID_SIZE) != 0)
            admin_text_add(differences, "; in it node %u has another storage id", node->id);
    }
    for (size_t i = 0; i < existing->node_count; i++) {
        if (admin_map_node(given, existing->nodes[i].id) == NULL)
            admin_text_add(differences, "; it has a node %u too", existing->nodes[i].id);
    }
}

struct admin_text admin_map_compare(const struct cluster_map *existing,
                                    const struct cluster_map *given)
{
    struct admin_text differences = {""};
    compare_numbers(&differences, "shards", existing->group_count - 1, given->group_count - 1);
    compare_numbers(&differences, "replicas of each", existing->groups[0].replica_count,
                    given->groups[0].replica_count);
    compare_numbers(&differences, "vnodes", admin_map_vnode_count(existing),
                    admin_map_vnode_count(given));
    const struct wire_limits *limits = cluster_map_first_limits(existing);
    compare_numbers(&differences, "as key_size_max", limits->key_size_max,
                    given->limits.key_size_max);
    compare_numbers(&differences, "as value_size_max", limits->value_size_max,
                    given->limits.value_size_max);
    compare_numbers(&differences, "as request_size_max", limits->request_size_max,
                    given->limits.request_size_max);
    if (existing->lease_ms != given->lease_ms)
        admin_text_add(&differences, "; its lease is %u ms, given was %u ms", existing->lease_ms,
                       given->lease_ms);
    if (existing->groups[0].consensus != given->groups[0].consensus)
        admin_text_add(&differences, "; its consensus is %s, given was %s",
                       admin_consensus_name(existing->groups[0].consensus),
                       admin_consensus_name(given->groups[0].consensus));
    if (existing->commit != given->commit)
        admin_text_add(&differences, "; its commit protocol is %s, given was %s",
                       admin_commit_name(existing->commit), admin_commit_name(given->commit));
    compare_nodes(&differences, existing, given);
    return admin_text("%s", differences.text + strspn(differences.text, "; "));
}
