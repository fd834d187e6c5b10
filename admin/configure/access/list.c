/* The command `access list`. */
#include <stdlib.h>
#include <string.h>

#include "admin/cli/table.h"
#include "admin/cli/wait.h"
#include "admin/client/map.h"
#include "admin/configure/access/commands.h"
#include "admin/client/access.h"
#include "admin/cli/json.h"
#include "admin/client/target.h"

enum { SECOND_LOOK_MS = 100 };

struct listing {
    struct access_record record;
    struct access_key by_name[ACCESS_KEYS_MAX];
    struct admin_access_survey survey;
};

/* Empty: the caller has named no key. */
static struct admin_text caller_key(const struct admin_keyless *caller)
{
    return caller->key != NULL ? admin_key_text(caller->key) : admin_text("");
}

/* ---- For people ---- */

static void print_node(const struct admin_access_node *node, uint64_t version)
{
    printf("node %u at %s", node->id, node->address);
    if (node->answers)
        printf(" %s, and", node->checks_keys ? "checks keys"
                           : node->has_key   ? "has the cluster key but admits everybody"
                                             : "has no key and admits everybody");
    printf(" %s\n", admin_access_has_confirmed(node, version)
                        ? "has confirmed this list"
                        : admin_access_obstacle(node, version));
    for (size_t i = 0; i < node->keyless_count; i++) {
        const struct admin_keyless *caller = &node->keyless[i];
        const struct admin_text key = caller_key(caller);
        printf("  a caller from %s has %s%s (last heard %s ago)\n",
               caller->address[0] == '\0' ? "an unknown address" : caller->address,
               key.text[0] == '\0' ? "no key" : "a key that is not in this list: ", key.text,
               admin_duration(caller->silent_ms).text);
    }
}

static void print_listing(const struct listing *listing)
{
    struct admin_table table = admin_table("name\trole\tpublic key");
    if (listing->record.key_count == 0)
        puts("The cluster has no access keys.");

    for (uint32_t i = 0; i < listing->record.key_count; i++) {
        const struct access_key *key = &listing->by_name[i];
        admin_table_row(&table, "%s\t%s\t%s", key->name, access_role_name(key->role),
                        admin_key_text(key->key).text);
    }
    admin_table_print(&table, stdout);
    putchar('\n');
    for (size_t i = 0; i < listing->survey.count; i++)
        print_node(&listing->survey.nodes[i], listing->record.version);
}

/* ---- For programs ---- */

static json_t *node_json(const struct admin_access_node *node, uint64_t version)
{
    return ADMIN_JSON("node", node->id, "address", node->address, "answers", node->answers,
                      "confirmed", admin_access_has_confirmed(node, version), "has_key",
                      node->answers ? json_boolean(node->has_key) : json_null(), "checks_keys",
                      node->answers ? json_boolean(node->checks_keys) : json_null());
}

static json_t *listing_json(const struct listing *listing)
{
    json_t *keys = json_array(), *nodes = json_array(), *callers = json_array();
    for (uint32_t i = 0; i < listing->record.key_count; i++) {
        const struct access_key *key = &listing->by_name[i];
        ADMIN_JSON_APPEND(keys, "name", key->name, "role", access_role_name(key->role),
                          "public_key", admin_key_text(key->key).text);
    }
    for (size_t n = 0; n < listing->survey.count; n++) {
        const struct admin_access_node *node = &listing->survey.nodes[n];
        json_array_append_new(nodes, node_json(node, listing->record.version));
        for (size_t i = 0; i < node->keyless_count; i++) {
            const struct admin_keyless *caller = &node->keyless[i];
            ADMIN_JSON_APPEND(callers, "node", node->id, "address",
                              admin_json_escaped(base_bytes_text(caller->address)), "public_key",
                              admin_json_label(caller_key(caller).text), "silent_ms",
                              caller->silent_ms);
        }
    }
    return ADMIN_JSON("version", listing->record.version, "keys", keys, "nodes", nodes,
                      "callers_without_key", callers);
}

/* ---- The command ---- */

static int compare_names(const void *a, const void *b)
{
    return strcmp(((const struct access_key *)a)->name, ((const struct access_key *)b)->name);
}

/* A node notices that a caller has ended only when it is asked for the callers. So it is asked twice. */
static void survey_callers(const struct cluster_map *map, struct admin_access_survey *survey)
{
    size_t count = 0;
    admin_access_survey(map, true, survey);
    for (size_t i = 0; i < survey->count; i++)
        count += survey->nodes[i].keyless_count;
    if (count == 0)
        return;
    admin_access_survey_fini(survey);
    admin_wait_delay(SECOND_LOOK_MS);
    admin_access_survey(map, true, survey);
}

static int list(const struct cluster_map *map, bool json, struct listing *listing)
{
    if (admin_access_read_or_fail(map, &listing->record) != 0)
        return 1;
    for (uint32_t i = 0; i < listing->record.key_count; i++)
        listing->by_name[i] = listing->record.keys[i];
    qsort(listing->by_name, listing->record.key_count, sizeof(listing->by_name[0]), compare_names);
    survey_callers(map, &listing->survey);
    if (json)
        admin_json_print(listing_json(listing));
    else
        print_listing(listing);
    for (size_t i = 0; i < listing->survey.count; i++) {
        if (!admin_access_has_confirmed(&listing->survey.nodes[i], listing->record.version))
            return ADMIN_ACCESS_UNCONFIRMED;
    }
    return 0;
}

int admin_access_list_main(int argc, char **argv)
{
    static const struct admin_usage usage = {
        "torc-admin access list [OPTIONS]",
        "Shows the access keys, and for each node whether it checks keys and has stored this "
        "list.\n"
        "For a node that admits everybody, it shows the routers and libtorc programs that the\n"
        "node would refuse if it checked keys.\n"
        "\n"
        "Exit status:\n"
        "  0  all nodes have confirmed the list\n"
        "  1  something did not work\n"
        "  2  the command line is wrong\n"
        "  3  a node has not confirmed the list\n"
        "\n"
        "Fields of --json:\n"
        "  version                of the access record\n"
        "  keys[]                 name, role, public_key\n"
        "  nodes[]                node, address, answers, confirmed, has_key, checks_keys\n"
        "  callers_without_key[]  node, address, silent_ms, public_key (null: it has none)\n",
        "  torc-admin access list\n", 0, 0};
    static struct admin_target target;
    static struct listing listing;
    struct admin_command_line line;
    struct cluster_map *map;
    int code = admin_command_line_read(&usage, NULL, argc, argv, &line);
    if (code >= 0 || (code = admin_target_open(&line.where, &target, &map)) != 0)
        return code;
    access_record_init(&listing.record, base_allocator_system());
    code = list(map, line.json, &listing);
    admin_access_survey_fini(&listing.survey);
    access_record_fini(&listing.record);
    admin_map_free(map);
    return code;
}
