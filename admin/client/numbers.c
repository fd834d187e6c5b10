#include "admin/client/numbers.h"

#include <string.h>

#include "admin/cli/array.h"
#include "admin/cli/wait.h"
#include "admin/client/messages.h"

enum { ASK_MS = 2000, PAUSE_MS = 50, QUIET_MS = 5000 };

/* ---- Choosing ---- */

const struct cluster_map_node *admin_map_node_with(const struct cluster_map *map,
                                                   const struct wire_id *storage)
{
    for (uint32_t i = 0; i < map->node_count; i++) {
        if (memcmp(&map->nodes[i].storage, storage, WIRE_ID_SIZE) == 0)
            return &map->nodes[i];
    }
    return NULL;
}

/* Returns 0 if the node is free to get any number. */
static uint32_t bound_number(const struct admin_found *found, const struct cluster_map *map)
{
    if (found->report->initialised)
        return found->report->node;
    const struct cluster_map_node *known = admin_map_node_with(map, &found->node.storage);
    return known == NULL ? 0 : known->id;
}

static bool is_unused(const struct admin_discovery *discovery, const struct cluster_map *map,
                      uint32_t number)
{
    for (size_t i = 0; i < discovery->count; i++) {
        if (discovery->found[i].node.id == number)
            return false;
    }
    return number != 0 && !cluster_map_had_node(map, number);
}

void admin_numbers_choose(struct admin_discovery *discovery, const struct cluster_map *map)
{
    struct admin_found *first = discovery->found, *end = first + discovery->count;
    for (struct admin_found *found = first; found < end; found++)
        found->node.id = found->report == NULL ? 0 : bound_number(found, map);
    for (struct admin_found *found = first; found < end; found++) {
        if (found->report != NULL && found->node.id == 0 &&
            is_unused(discovery, map, found->report->node))
            found->node.id = found->report->node;
    }
    uint32_t next = 1;
    for (struct admin_found *found = first; found < end; found++) {
        for (; found->report != NULL && found->node.id == 0; next++)
            found->node.id = is_unused(discovery, map, next) ? next : 0;
    }
}

/* ---- Giving ---- */

struct giving {
    const struct cluster_map_node *const *nodes;
    uint64_t deadline_ms;
    struct admin_error *failures; /* "": the node runs with its number. */
};

/* Asks once. Returns false if another try may help. The node accepts the number before it has stored it.
 * Only its next start answers under that number. */
static bool try_to_give(struct admin_caller *caller, const struct cluster_map_node *node,
                        struct admin_error *failure)
{
    struct wire_id storage = node->storage;
    Torc__Wire__GiveNumber give = TORC__WIRE__GIVE_NUMBER__INIT;
    Torc__Wire__Init init = TORC__WIRE__INIT__INIT;
    give.storage = (ProtobufCBinaryData){WIRE_ID_SIZE, storage.bytes};
    give.node = node->id;
    init.give_number = &give;
    const struct admin_question question = {
        .address = node->address, .type = WIRE_TYPE_INIT, .body = &init.base, .timeout_ms = ASK_MS};
    struct wire_envelope answer;
    enum torc_status status = admin_caller_ask(caller, &question, &answer);
    if (status != TORC_OK) {
        ADMIN_FAIL_INTO(failure, "it %s", admin_caller_failure(caller, status));
        return status != TORC_TIMEOUT;
    }
    const Torc__Wire__Result *result = admin_caller_result(caller);
    bool is_refused = result->status != TORC_OK, has_number = answer.node == node->id;
    const char *refusal = result->text[0] != '\0' ? result->text : "it refuses";
    ADMIN_FAIL_INTO(failure, "%s",
                    is_refused   ? refusal
                    : has_number ? ""
                                 : "it has not started again in time");
    return is_refused || has_number;
}

static void give_number(struct admin_caller *caller, size_t index, void *context)
{
    struct giving *giving = context;
    struct admin_wait wait = admin_wait_until(giving->deadline_ms, PAUSE_MS);
    const struct cluster_map_node *node = giving->nodes[index];
    wait.quiet_ms = QUIET_MS;
    while (!try_to_give(caller, node, &giving->failures[index]) && admin_wait_next(&wait))
        admin_wait_say(&wait,
                       "waiting for the node at %s to start again as node %u. A busy disk makes "
                       "that slow; if the node has exited, the last lines of its log say why",
                       node->address, node->id);
}

bool admin_numbers_give(const struct wire_id *cluster, const struct cluster_map_node *const *nodes,
                        size_t count, uint64_t deadline_ms, struct admin_error *error)
{
    struct giving giving = {nodes, deadline_ms, admin_array(count, sizeof(*giving.failures))};
    size_t at = 0;
    admin_ask_each(cluster, count, give_number, &giving);
    while (at < count && giving.failures[at].text[0] == '\0')
        at++;
    if (at < count)
        ADMIN_FAIL_INTO(error, "the node at %s does not take the number %u: %s", nodes[at]->address,
                        nodes[at]->id, giving.failures[at].text);
    free(giving.failures);
    return at == count;
}
