#include "admin/inspect/status/titles.h"

#include <string.h>

#include "admin/cli/text.h"
#include "admin/client/map.h"

enum { NAMED_MAX = 4 };

enum subject {
    NONE,     /* The words are the whole sentence. */
    NODES,    /* The processes, even if they are all on their machine. */
    MACHINES, /* The machines, if all their nodes have the problem. Else the nodes. */
    SHARDS,
    ROUTERS,
};

/* In the words, {is|are} has the forms for one subject and for several. */
static const struct title {
    enum subject subject;
    const char *words;
} titles[ADMIN_CODE_COUNT] = {
    [ADMIN_CERTIFICATE_EXPIRING] = {ROUTERS, "{needs|need} a new certificate"},
    [ADMIN_CLOCK_WRONG] = {MACHINES, "{has a wrong clock|have wrong clocks}"},
    [ADMIN_CLUSTER_ID_SHARED] = {NONE, "two clusters have the same id"},
    [ADMIN_CLUSTER_UNREACHABLE] = {NONE, "the cluster is unreachable"},
    [ADMIN_COMMANDS_FAILING] = {SHARDS, "{keeps|keep} failing commands"},
    [ADMIN_COPY_DIFFERS] = {NONE, "a move has lost or changed keys"},
    [ADMIN_DISK_FULL] = {MACHINES, "{has a full disk|have full disks}"},
    [ADMIN_DISK_LOW] = {MACHINES, "{is|are} running out of disk space"},
    [ADMIN_GROUP_CLOCK_WRONG] = {SHARDS, "{has a wrong clock|have wrong clocks}"},
    [ADMIN_GROUP_DEGRADED] = {SHARDS, "{lacks|lack} a working replica"},
    [ADMIN_GROUP_LEADERLESS] = {SHARDS, "{has|have} no leader"},
    [ADMIN_GROUP_MISPLACED] = {MACHINES, "{is|are} being emptied"},
    [ADMIN_GROUP_OVERLOADED] = {SHARDS, "{is|are} overloaded"},
    [ADMIN_GROUP_UNREACHABLE] = {SHARDS, "{does|do} not answer a router"},
    [ADMIN_HISTORY_AHEAD] = {NONE, "the history has a point in the future"},
    [ADMIN_HISTORY_BEHIND] = {NONE, "the history is behind"},
    [ADMIN_HISTORY_DAMAGED] = {NONE, "the history is damaged"},
    [ADMIN_HISTORY_INCOMPLETE] = {NONE, "the history has no complete point yet"},
    [ADMIN_IMPORT_STOPPED] = {NONE, "the import from Redis has stopped"},
    [ADMIN_JOURNAL_FULL] = {NONE, "a journal of the history is nearly full"},
    [ADMIN_LINK_DOWN] = {MACHINES, "{has|have} a broken link to another node"},
    [ADMIN_LOG_CONTRADICTED] = {SHARDS, "{has|have} replicas that contradict each other"},
    [ADMIN_NO_ROUTER] = {NONE, "no router serves"},
    [ADMIN_NODE_ADDRESS_WRONG] = {NODES, "{runs at a new address|run at new addresses}"},
    [ADMIN_NODE_COPYING] = {MACHINES, "{is|are} copying replicas"},
    [ADMIN_NODE_INACTIVE] = {NODES, "{takes|take} part in no shard"},
    [ADMIN_NODE_MAPLESS] = {NODES, "{has|have} not joined the cluster"},
    [ADMIN_NODE_REMOVED] = {NODES, "{was removed, and still runs|were removed, and still run}"},
    [ADMIN_NODE_SILENT] = {MACHINES, "{is|are} unreachable"},
    [ADMIN_NODE_SLOW] = {MACHINES, "{is|are} slow"},
    [ADMIN_ORDER_BLOCKED] = {NONE, "an order is blocked"},
    [ADMIN_RECORDER_MISSING] = {NONE, "the recorder of the history does not report"},
    [ADMIN_RECORDER_STUCK] = {NONE, "the recorder of the history is stuck"},
    [ADMIN_RECOVERY_UNFINISHED] = {NONE, "a recovery has not finished"},
    [ADMIN_REPLACEMENT_BLOCKED] = {MACHINES, "{has|have} replicas that no other node can take"},
    [ADMIN_REPLICA_BEHIND] = {MACHINES, "{is|are} catching up"},
    [ADMIN_REPLICA_DIFFERS] = {SHARDS, "{has|have} replicas that differ"},
    [ADMIN_REPLICA_LOST] = {NODES, "{has|have} lost a replica"},
    [ADMIN_REQUESTERS_REFUSED] = {NODES, "{refuses|refuse} further routers and programs"},
    [ADMIN_RESTORE_UNFINISHED] = {NONE, "a restore or an import has not finished"},
    [ADMIN_ROUTER_CUT_OFF] = {ROUTERS, "{reaches|reach} no shard"},
    [ADMIN_ROUTER_LINK_DOWN] = {MACHINES, "{has|have} a broken link to a router"},
    [ADMIN_ROUTER_REFUSED] = {ROUTERS, "{has|have} a revoked key"},
    [ADMIN_ROUTER_UNREACHABLE] = {ROUTERS, "{is|are} unreachable"},
    [ADMIN_STANDBY_BEHIND] = {NONE, "the standby is behind"},
    [ADMIN_STANDBY_LOADER_MISSING] = {NONE, "the standby's loader does not report"},
    [ADMIN_STANDBY_NOT_PROMOTABLE] = {NONE, "the standby could not take over now"},
    [ADMIN_STANDBY_PROMOTED] = {NONE, "a standby of this cluster was promoted"},
    [ADMIN_STANDBY_STUCK] = {NONE, "the standby loads no new point"},
    [ADMIN_STATE_CALLS_UNSEEN] = {NODES, "{runs|run} with an unsupported RocksDB"},
    [ADMIN_STATE_DAMAGED] = {NODES, "{has|have} damaged data"},
    [ADMIN_TIME_UNKNOWN] = {NODES, "cannot tell the time"},
    [ADMIN_TRANSACTION_OLD] = {SHARDS, "{has|have} keys that stay locked"},
    [ADMIN_UPGRADE_NEEDED] = {NONE, "the feature level is too old for this version"},
    [ADMIN_USERS_UNGUARDED] = {NONE, "the passwords do not protect the nodes"},
    [ADMIN_WRITES_REFUSED] = {SHARDS, "{refuses|refuse} writes"},
};

bool admin_title_exists(enum admin_code code)
{
    return titles[code].words != NULL;
}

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

static size_t nodes_add(const struct admin_problem_kind *whole, enum subject subject,
                        const struct admin_machines *machines, char text[ADMIN_TITLE_SIZE])
{
    if (whole->node_count == 0)
        return unnamed_add("node", whole, text);
    const struct hosts hosts = hosts_of(whole, machines);
    const char *zone = zone_of(whole, machines->status->map);
    /* A machine whose router still serves is not unreachable. */
    const bool are_machines = subject == MACHINES && machines->count > 1 &&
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
    const struct title *title = &titles[whole->first.code];
    size_t count = 1;
    if (title->words == NULL) {
        admin_append(text, ADMIN_TITLE_SIZE, "the cluster has the problem %s",
                     admin_code_row(whole->first.code)->code);
        return;
    }
    if (title->subject == NODES || title->subject == MACHINES)
        count = nodes_add(whole, title->subject, machines, text);
    else if (title->subject == ROUTERS)
        count = unnamed_add("router", whole, text);
    else if (title->subject == SHARDS)
        count = numbers_add("shard", whole->groups, whole->group_count, text);
    admin_append(text, ADMIN_TITLE_SIZE, "%s", title->subject == NONE ? "" : " ");
    words_add(title->words, count > 1, text);
}
