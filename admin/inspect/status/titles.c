#include "admin/inspect/status/titles.h"

#include <string.h>

#include "admin/cli/text.h"
#include "admin/client/map.h"

enum { NAMED_MAX = 4 };

/* ---- Subjects. Each function returns how many things it has named. ---- */

/* Appends "machine a", "machines a, b and c", or only "7 machines". */
static size_t names_add(const char *noun, const char *const names[NAMED_MAX], size_t count,
                        char text[ADMIN_TITLE_SIZE])
{
    if (count > NAMED_MAX) {
        admin_append(text, ADMIN_TITLE_SIZE, "%s %ss", admin_count(count).text, noun);
        return count;
    }
    admin_append(text, ADMIN_TITLE_SIZE, "%s%s", noun, count == 1 ? "" : "s");
    for (size_t i = 0; i < count; i++) {
        const char *gap = i + 1 == count ? " and" : ",";
        admin_append(text, ADMIN_TITLE_SIZE, "%s %.64s", i == 0 ? "" : gap, names[i]);
    }
    return count;
}

static size_t numbers_add(const char *noun, const uint32_t *numbers, size_t count,
                          char text[ADMIN_TITLE_SIZE])
{
    char digits[NAMED_MAX][sizeof("4294967295")];
    const char *names[NAMED_MAX] = {0};
    for (size_t i = 0; i < count && i < NAMED_MAX; i++) {
        ADMIN_STORE(digits[i], "%u", numbers[i]);
        names[i] = digits[i];
    }
    return names_add(noun, names, count, text);
}

/* For routers, and for nodes without a number. */
static size_t unnamed_add(const char *noun, const struct admin_problem_kind *whole,
                          char text[ADMIN_TITLE_SIZE])
{
    if (whole->count > 1)
        admin_append(text, ADMIN_TITLE_SIZE, "%s %ss", admin_count(whole->count).text, noun);
    else
        admin_append(text, ADMIN_TITLE_SIZE, "a %s%s%.64s", noun,
                     whole->first.machine[0] == '\0' ? "" : " on ", whole->first.machine);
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
                        const struct admin_machines *machines, char text[ADMIN_TITLE_SIZE])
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
        admin_append(text, ADMIN_TITLE_SIZE, "all %zu %s of zone %s", count,
                     are_machines ? "machines" : "nodes", zone);
        return count;
    }
    if (are_machines)
        names_add("machine", hosts.names, count, text);
    else
        numbers_add("node", whole->nodes, count, text);
    if (hosts.count == 1 && !are_machines && machines->count > 1)
        admin_append(text, ADMIN_TITLE_SIZE, " on %.64s", hosts.first->name);
    if (zone == NULL && hosts.count == 1 && hosts.first->zone[0] != '\0')
        zone = hosts.first->zone;
    if (zone != NULL)
        admin_append(text, ADMIN_TITLE_SIZE, " in zone %s", zone);
    return count;
}

/* ---- The sentence ---- */

static void words_add(const char *words, bool is_plural, char text[ADMIN_TITLE_SIZE])
{
    const char *open = strchr(words, '{');
    if (open == NULL) {
        admin_append(text, ADMIN_TITLE_SIZE, "%s", words);
        return;
    }
    const char *form = (is_plural ? strchr(open, '|') : open) + 1;
    admin_append(text, ADMIN_TITLE_SIZE, "%.*s%.*s%s", (int)(open - words), words,
                 (int)strcspn(form, "|}"), form, strchr(open, '}') + 1);
}

void admin_title_add(const struct admin_problem_kind *whole, const struct admin_machines *machines,
                     char text[ADMIN_TITLE_SIZE])
{
    const struct admin_code_row *row = admin_code_row(whole->first.code);
    size_t count = 1;
    if (row->subject == ADMIN_OF_NODES || row->subject == ADMIN_OF_MACHINES)
        count = nodes_add(whole, row->subject, machines, text);
    else if (row->subject == ADMIN_OF_ROUTERS)
        count = unnamed_add("router", whole, text);
    else if (row->subject == ADMIN_OF_SHARDS)
        count = numbers_add("shard", whole->groups, whole->group_count, text);
    admin_append(text, ADMIN_TITLE_SIZE, "%s", row->subject == ADMIN_OF_CLUSTER ? "" : " ");
    words_add(row->title, count > 1, text);
}
