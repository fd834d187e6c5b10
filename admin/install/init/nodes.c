#include "admin/install/init/nodes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "admin/cli/report.h"
#include "admin/cli/table.h"
#include "admin/client/map.h"
#include "admin/client/numbers.h"
#include "admin/client/status.h"
#include "admin/install/init/survey.h"

enum { SEEDS_WAIT_MS = 3000 };

/* ---- With numbers and storage ids ---- */

static int numbered_read(const char *text, struct admin_map_spec *spec)
{
    static const struct wire_id none;
    if (memcmp(&spec->cluster, &none, sizeof(none)) == 0)
        return admin_refuse(ADMIN_INIT_CLUSTER_HELP);
    while (*text != '\0') {
        size_t size = strcspn(text, ",");
        struct cluster_map_node node = {0};
        char storage[40], address[CLUSTER_ADDRESS_SIZE];
        unsigned long long id;
        int end = 0;
        if (spec->node_count == CLUSTER_MAP_NODES_MAX)
            return admin_refuse("--nodes: more than %d nodes", CLUSTER_MAP_NODES_MAX);
        struct admin_text one = admin_text("%.*s", (int)size, text);
        static_assert(CLUSTER_ADDRESS_SIZE == 256, "the format has the size");
        /* NOLINTNEXTLINE(bugprone-unchecked-string-to-number-conversion): ten digits always fit. */
        if (sscanf(one.text, "%10llu=%255[^=]=%39s%n", &id, address, storage, &end) != 3 ||
            one.text[end] != '\0' || (node.id = (uint32_t)id) != id ||
            !admin_address_complete(address, strlen(address), node.address) ||
            !admin_id_read(storage, strlen(storage), &node.storage))
            return admin_refuse("--nodes: '%.*s' is not a node; it must be ID=ADDRESS=STORAGE, "
                                "such as 1=tcp://127.0.0.1:7380=00112233445566778899aabbccddeeff "
                                "(what `format` printed). Or give only the addresses of all nodes",
                                (int)size, text);
        spec->nodes[spec->node_count++] = node;
        text += size + (text[size] == ',' ? 1 : 0);
    }
    return 0;
}

/* ---- Plain addresses ---- */

static int addresses_read(const char *text, struct admin_discovery *discovery)
{
    const struct net_keys *keys = admin_keys();
    int code = 0;
    for (size_t i = 0; text == NULL && keys != NULL && i < keys->file.seed_count && code == 0; i++)
        code = admin_discovery_add(discovery, keys->file.seeds[i], strlen(keys->file.seeds[i]));
    while (text != NULL && *text != '\0' && code == 0) {
        size_t size = strcspn(text, ",");
        code = admin_discovery_add(discovery, text, size);
        text += size + (text[size] == ',' ? 1 : 0);
    }
    if (code == 0 && discovery->count == 0)
        return admin_refuse("--nodes is missing: the addresses of the nodes, such as "
                            "db1,db2,db3:7402. Or give --profile DIR");
    return code;
}

/* Reports all nodes that are silent or of another cluster. */
static int answers_check(const struct admin_discovery *discovery, struct wire_id *cluster)
{
    struct base_builder flaws = base_builder_empty(base_allocator_system());
    for (size_t i = 0; i < discovery->count; i++) {
        const struct admin_found *found = &discovery->found[i];
        if (found->report == NULL)
            base_builder_format(
                &flaws, "\n  the node at %s%s %s%s", found->reached,
                found->is_named ? "" : " (from the setting host_ports)", found->failure,
                found->failure_kind == ADMIN_FAILURE_NAME ? ": " ADMIN_NAME_HELP
                : found->is_named                         ? ""
                                  : "; check that its port is open in the firewall");
        else if (!admin_status_belongs(cluster, &found->cluster))
            base_builder_format(
                &flaws, "\n  the node at %s was formatted for cluster %s, and not for %s",
                found->reached, admin_id_text(found->cluster.bytes, WIRE_ID_SIZE).text,
                admin_id_text(cluster->bytes, WIRE_ID_SIZE).text);
    }
    if (flaws.size == 0)
        return 0;
    admin_fail("init: no node has changed. All nodes must run, with one cluster id; if one "
               "has exited, the last lines of its log say why:%s",
               admin_long_text(&flaws));
    base_builder_fini(&flaws);
    return 1;
}

/* If some of the nodes are a cluster already, new nodes avoid the numbers of its map. */
static void numbers_choose(struct admin_discovery *discovery, const struct wire_id *cluster)
{
    struct cluster_map *map = NULL;
    struct admin_caller *caller = admin_caller_new(cluster);

    for (size_t i = 0; i < discovery->count && map == NULL; i++) {
        const struct admin_found *found = &discovery->found[i];
        map = found->report->initialised ? admin_target_map_of(caller, found->reached) : NULL;
    }
    admin_caller_free(caller);
    admin_numbers_choose(discovery, map != NULL ? map : &(struct cluster_map){0});
    admin_map_free(map);
}

static int by_id(const void *a, const void *b)
{
    const struct cluster_map_node *x = a, *y = b;
    return (x->id > y->id) - (x->id < y->id);
}

static bool nodes_take(const struct admin_discovery *discovery, struct admin_map_spec *spec)
{
    bool is_new = false;
    for (size_t i = 0; i < discovery->count; i++) {
        spec->nodes[spec->node_count++] = discovery->found[i].node;
        is_new |= !discovery->found[i].report->initialised;
    }
    qsort(spec->nodes, spec->node_count, sizeof(*spec->nodes), by_id);
    spec->chooses_numbers = true;
    return is_new;
}

int admin_init_nodes(const char *text, uint64_t deadline_ms, struct admin_map_spec *spec,
                     bool *ret_is_new)
{
    static struct admin_discovery discovery;
    *ret_is_new = true;
    if (text != NULL && strchr(text, '=') != NULL)
        return numbered_read(text, spec);
    int code = addresses_read(text, &discovery);
    if (code == 0)
        code = admin_discover(&discovery, true /* whole_machines */, deadline_ms);
    if (code == 0)
        code = answers_check(&discovery, &spec->cluster);
    if (code == 0) {
        numbers_choose(&discovery, &spec->cluster);
        *ret_is_new = nodes_take(&discovery, spec);
    }
    admin_discovery_free(&discovery);
    return code;
}

/* ---- Nodes that are left out ---- */

#define SECOND_CLUSTER_HELP                                                                        \
    admin_text("It may have the data of a cluster with this id, and `init` would then make a "     \
               "second, empty one. No node has changed. Never run `init` for a node that has "     \
               "lost its data: start the other nodes, and run %s. ",                               \
               ADMIN_COMMAND("status"))                                                            \
        .text

static bool has_map(const struct admin_map_spec *spec)
{
    static struct admin_survey_answer answers[CLUSTER_MAP_NODES_MAX];
    bool is_found = false;
    admin_survey_ask(spec, answers);
    for (uint32_t i = 0; i < spec->node_count; i++)
        is_found |= answers[i].initialised;
    return is_found;
}

static bool has_address(const struct admin_map_spec *spec, const char *address)
{
    bool is_found = false;
    for (uint32_t i = 0; i < spec->node_count; i++)
        is_found |= strcmp(spec->nodes[i].address, address) == 0;
    return is_found;
}

static int seeds_check(const struct admin_map_spec *spec)
{
    static struct admin_discovery seeds;
    const struct net_keys *keys = admin_keys();
    int code = 0;
    for (size_t i = 0; keys != NULL && i < keys->file.seed_count && code == 0; i++) {
        if (!has_address(spec, keys->file.seeds[i]))
            code = admin_discovery_add(&seeds, keys->file.seeds[i], strlen(keys->file.seeds[i]));
    }
    if (code == 0 && seeds.count > 0 && !has_map(spec)) {
        code = admin_discover(&seeds, false /* whole_machines */, admin_now_ms() + SEEDS_WAIT_MS);
        for (size_t i = 0; i < seeds.count && code == 0; i++) {
            if (seeds.found[i].report == NULL)
                code = admin_fail("init: the cluster file's seed %s does not answer. %sFor a new "
                                  "cluster, start that node, or remove it from the seeds",
                                  seeds.found[i].reached, SECOND_CLUSTER_HELP);
        }
    }
    admin_discovery_free(&seeds);
    return code;
}

int admin_init_refuse_left_out(const struct admin_map_spec *spec)
{
    uint32_t missing = 1;
    while (missing <= spec->node_count && spec->nodes[missing - 1].id == missing)
        missing++;
    if (missing <= spec->node_count && !has_map(spec))
        return admin_fail("init: node %u is not among the nodes given. %sFor a new cluster, format "
                          "the nodes without numbers, or number them from 1 on",
                          missing, SECOND_CLUSTER_HELP);
    return seeds_check(spec);
}

/* ---- The table ---- */

void admin_init_nodes_print(const struct admin_map_spec *spec, FILE *out)
{
    struct admin_table table = admin_table(">node\thost\tzone\taddress");
    for (const struct cluster_map_node *node = spec->nodes; node < spec->nodes + spec->node_count;
         node++)
        admin_table_row(&table, "%u\t%s\t%s\t%s", node->id,
                        node->host[0] == '\0' ? "-" : node->host,
                        node->zone[0] == '\0' ? "-" : node->zone, node->address);
    admin_table_print(&table, out);
}
