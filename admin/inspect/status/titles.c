#include "admin/inspect/status/titles.h"

#include <string.h>

#include "admin/cli/text.h"
#include "admin/client/map.h"

enum { NAMED_MAX = 4 };

/* ---- Subjects. Each function returns how many things it has named. ---- */

/* Appends "machine a", "machines a, b and c", or only "7 machines". Without names, it takes the numbers. */
static size_t names_add(const char *noun, const char *const *names, const uint32_t *numbers,
                        size_t count, struct admin_text *text)
{
    if (count > NAMED_MAX) {
        admin_text_add(text, "%s", admin_counted(count, noun).text);
        return count;
    }
    admin_text_add(text, "%s%s", noun, count == 1 ? "" : "s");
    for (size_t i = 0; i < count; i++)
        admin_text_add(text, "%s%.64s", admin_list_gap(i, count),
                       names != NULL ? names[i] : admin_text("%u", numbers[i]).text);
    return count;
}

/* For routers, and for nodes without a number. */
static size_t unnamed_add(const char *noun, const struct admin_problem_kind *whole,
                          struct admin_text *text)
{
    if (whole->count > 1)
        admin_text_add(text, "%s", admin_counted(whole->count, noun).text);
    else
        admin_text_add(text, "a %s%s%.64s", noun, whole->first.machine[0] == '\0' ? "" : " on ",
                       whole->first.machine);
    return whole->count;
}

/* Returns the zone that has exactly these nodes, or NULL. */
static const char *zone_of(const struct admin_problem_kind *whole, const struct cluster_map *map)
{
    const struct cluster_map_node *first = admin_map_node(map, whole->nodes[0]);
    if (first == NULL || first->zone[0] == '\0')
        return NULL;
    for (size_t i = 0; i < map->node_count; i++) {
        if (admin_problem_kind_has_node(whole, map->nodes[i].id) !=
            (strcmp(map->nodes[i].zone, first->zone) == 0))
            return NULL;
    }
    return first->zone;
}

struct hosts { /* The machines of some nodes. */
    const struct admin_machine *first;
    const char *names[NAMED_MAX];
    size_t count, nodes; /* nodes: all that these machines have. */
    bool any_answers;
};

static struct hosts hosts_of(const struct admin_problem_kind *whole,
                             const struct admin_machines *machines)
{
    const struct admin_machine *of[ADMIN_KIND_NODES_MAX];
    struct hosts hosts = {0};
    for (size_t i = 0; i < whole->node_count; i++)
        of[i] = admin_machines_of(machines, whole->nodes[i]);
    for (const struct admin_machine *machine = machines->list;
         machine < machines->list + machines->count; machine++) {
        size_t i = 0;
        while (i < whole->node_count && of[i] != machine)
            i++;
        if (i == whole->node_count)
            continue;
        hosts.first = hosts.count == 0 ? machine : hosts.first;
        if (hosts.count++ < NAMED_MAX)
            hosts.names[hosts.count - 1] = machine->name;
        hosts.nodes += machine->nodes;
        hosts.any_answers |= machine->answers;
    }
    return hosts;
}

static size_t nodes_add(const struct admin_problem_kind *whole, enum admin_subject subject,
                        const struct admin_machines *machines, struct admin_text *text)
{
    if (whole->node_count == 0)
        return unnamed_add("node", whole, text);
    const struct hosts hosts = hosts_of(whole, machines);
    const char *zone = zone_of(whole, machines->status->map);
    /* A machine whose router still serves is not unreachable. */
    const bool are_machines = subject == ADMIN_OF_MACHINES && machines->count > 1 &&
                              hosts.nodes == whole->node_count &&
                              !(whole->first.code == ADMIN_NODE_SILENT && hosts.any_answers);
    const size_t count = are_machines ? hosts.count : whole->node_count;
    if (zone != NULL && count > 2) {
        admin_text_add(text, "all %zu %s of zone %s", count, are_machines ? "machines" : "nodes",
                       zone);
        return count;
    }
    if (are_machines)
        names_add("machine", hosts.names, NULL /* numbers */, count, text);
    else
        names_add("node", NULL /* names */, whole->nodes, count, text);
    if (hosts.count == 1 && !are_machines && machines->count > 1)
        admin_text_add(text, " on %.64s", hosts.first->name);
    if (zone == NULL && hosts.count == 1 && hosts.first->zone[0] != '\0')
        zone = hosts.first->zone;
    if (zone != NULL)
        admin_text_add(text, " in zone %s", zone);
    return count;
}

/* ---- The sentence ---- */

static void words_add(const char *words, bool is_plural, struct admin_text *text)
{
    const char *open = strchr(words, '{');
    if (open == NULL) {
        admin_text_add(text, "%s", words);
        return;
    }
    const char *form = (is_plural ? strchr(open, '|') : open) + 1;
    admin_text_add(text, "%.*s%.*s%s", (int)(open - words), words, (int)strcspn(form, "|}"), form,
                   strchr(open, '}') + 1);
}

void admin_title_add(const struct admin_problem_kind *whole, const struct admin_machines *machines,
                     struct admin_text *text)
{
    const struct admin_code_row *row = admin_code_row(whole->first.code);
    size_t count = 1;
    if (row->subject == ADMIN_OF_NODES || row->subject == ADMIN_OF_MACHINES)
        count = nodes_add(whole, row->subject, machines, text);
    else if (row->subject == ADMIN_OF_ROUTERS)
        count = unnamed_add("router", whole, text);
    else if (row->subject == ADMIN_OF_SHARDS)
        count = names_add("shard", NULL /* names */, whole->groups, whole->group_count, text);
    admin_text_add(text, "%s", row->subject == ADMIN_OF_CLUSTER ? "" : " ");
    words_add(row->title, count > 1, text);
}
