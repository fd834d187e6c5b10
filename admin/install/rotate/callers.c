#include "admin/install/rotate/callers.h"

#include <stdlib.h>
#include <string.h>

#include "admin/cli/text.h"
#include "admin/client/services.h"

struct survey {
    const struct admin_rotate *rotation;
    struct admin_node_callers answers[CLUSTER_MAP_NODES_MAX];
};

static const struct admin_node_report *status_of(const struct admin_rotate *rotation, size_t index)
{
    const struct cluster_map_node *node = &rotation->map.nodes[index];
    return admin_rotate_has_node(rotation, node) ? admin_status_report(&rotation->status, node->id)
                                                 : NULL;
}

static void ask_node(struct admin_caller *caller, size_t index, void *context)
{
    struct survey *survey = context;
    const struct cluster_map_node *node = &survey->rotation->map.nodes[index];
    if (status_of(survey->rotation, index) != NULL)
        survey->answers[index] = admin_node_callers_ask(caller, node->address);
}

const char *admin_rotate_holder(enum access_role role)
{
    switch (role) {
    case ACCESS_ROLE_ROUTER:
        return "a router";
    case ACCESS_ROLE_BACKUP:
        return "the history's recorder or a backup";
    case ACCESS_ROLE_VIEWER:
        return "a console or a monitor";
    case ACCESS_ROLE_CLIENT:
    case ACCESS_ROLE_READER:
        return "a libtorc program";
    default:
        return "a recorder, standby loader, importer or other tool";
    }
}

static bool is_without(const struct admin_rotate *rotation, const char *name)
{
    for (size_t i = 0; i < rotation->without.count; i++) {
        if (strcmp(rotation->without.items[i], name) == 0)
            return true;
    }
    return false;
}

bool admin_rotate_leaves_out(const struct admin_rotate *rotation, const struct access_key *key)
{
    return is_without(rotation, key->name);
}

/* A node knows only the IP address of a caller. The list of routers also has the name of its machine. */
static bool is_left_out(const struct admin_rotate *rotation,
                        const struct admin_rotate_caller *caller)
{
    if (is_without(rotation, caller->facts->address))
        return true;
    for (size_t i = 0; i < rotation->routers.count && caller->key != NULL; i++) {
        const struct admin_router *router = &rotation->routers.list[i];
        if (router->state == WIRE_ROUTER_SERVING && !admin_rotate_has_router(rotation, router) &&
            strcmp(router->peer, caller->facts->address) == 0 &&
            strcmp(router->key, caller->key->name) == 0)
            return true;
    }
    return caller->key != NULL && admin_rotate_leaves_out(rotation, caller->key);
}

static void visit_one(struct admin_rotate *rotation, const struct net_caller *facts,
                      admin_rotate_visit *visit, void *context)
{
    const struct access_key *key =
        access_record_find_key(&rotation->users.record, facts->key.bytes);
    /* Otherwise its key was revoked a moment ago. */
    if (key == NULL && !net_cluster_file_lists(&admin_keys()->file, &facts->key))
        return;
    struct admin_text name = admin_text(
        "%s at %s (%s%s%s)", admin_rotate_holder(key != NULL ? key->role : ACCESS_ROLE_CLUSTER),
        facts->address, key != NULL ? "key '" : "cluster key", key != NULL ? key->name : "",
        key != NULL ? "'" : "");
    const struct admin_rotate_caller caller = {facts, key, name.text};
    if (!is_left_out(rotation, &caller))
        visit(rotation, &caller, context);
}

bool admin_rotate_callers(struct admin_rotate *rotation, admin_rotate_visit *visit, void *context)
{
    struct survey survey = {.rotation = rotation};
    bool is_known = true;
    admin_ask_each(&rotation->map.cluster, rotation->map.node_count, ask_node, &survey);
    for (uint32_t at = 0; at < rotation->map.node_count; at++) {
        const struct cluster_map_node *node = &rotation->map.nodes[at];
        const struct admin_node_report *status = status_of(rotation, at);
        const struct admin_node_callers *answer = &survey.answers[at];
        if (status != NULL && (!answer->has_answer || status->uptime_ms < NET_CALLER_RECENT_MS))
            admin_rotate_wait_for(rotation, "node %u at %s cannot tell yet who uses it", node->id,
                                  node->address);
        is_known &= !answer->has_answer || answer->is_known;
        for (size_t i = 0; i < answer->count; i++)
            visit_one(rotation, &answer->list[i], visit, context);
        free(answer->list);
    }
    return is_known;
}

bool admin_rotate_trusts(const struct admin_rotate_caller *caller, const struct net_key *key)
{
    for (size_t i = 0; i < caller->facts->trusted_count; i++) {
        if (net_key_equal(&caller->facts->trusted[i], key))
            return true;
    }
    return false;
}
