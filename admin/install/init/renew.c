#include "admin/install/init/renew.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "admin/cli/frame.h"
#include "admin/cli/text.h"
#include "admin/cli/wait.h"
#include "admin/client/births.h"
#include "admin/client/call.h"
#include "admin/client/first_map.h"
#include "admin/client/map.h"
#include "admin/install/init/compare.h"
#include "lib/base/entropy.h"

enum { PAUSE_MS = 100 };

struct renewal {
    const struct admin_map_spec *spec;
    const struct admin_renew_options *options;
    struct admin_caller *caller;
    uint64_t token, birth, made_ms;
    struct cluster_map *map;                                /* The old map, to be given up. */
    struct cluster_map_node members[CLUSTER_MAP_NODES_MAX]; /* The nodes in `map`. */
    uint32_t member_count;
    struct base_builder *reason;
};

/* ---- One question ---- */

static struct admin_renewal_answer ask(struct renewal *renewal, const struct cluster_map_node *node,
                                       enum admin_renewal_step step, uint64_t token, bool wants_map)
{
    return admin_renewal_ask(
        renewal->caller, node->address,
        (struct admin_renewal_question){step, token, renewal->birth, wants_map});
}

static bool is_meant(const struct admin_renewal_answer *answer, const struct cluster_map_node *node)
{
    return answer->node == node->id &&
           memcmp(&answer->storage, &node->storage, sizeof(node->storage)) == 0;
}

static void explain_answer(const struct renewal *renewal, const struct cluster_map_node *node,
                           const struct admin_renewal_answer *answer)
{
    base_builder_format(renewal->reason, "\n  node %u at %s: ", node->id, node->address);
    if (answer->status == TORC_INVALID)
        base_builder_text(renewal->reason, "it cannot say whether it has data, and may be damaged");
    else if (answer->status != TORC_OK)
        base_builder_text(renewal->reason, answer->status == TORC_TIMEOUT
                                               ? "does not answer"
                                               : torc_status_text(answer->status));
    else if (!is_meant(answer, node))
        base_builder_text(renewal->reason,
                          "another node or data directory answers than the cluster had here");
    else if (answer->birth != renewal->birth && answer->state != ADMIN_RENEWAL_MAPLESS)
        base_builder_text(renewal->reason, "it is part of yet another cluster");
    else if (answer->group != 0)
        base_builder_format(renewal->reason, "shard %u: %s", answer->group, answer->why.text);
    else
        base_builder_text(renewal->reason, answer->why.text);
}

/* ---- Finding the old cluster ---- */

/* Returns a node of the old map. If the spec has the same node, takes its address from there, since
 * the node answers at that address now. */
static struct cluster_map_node member_of(const struct admin_map_spec *spec,
                                         const struct cluster_map_node *node)
{

    for (uint32_t i = 0; i < spec->node_count; i++) {
        if (spec->nodes[i].id == node->id &&
            memcmp(&spec->nodes[i].storage, &node->storage, WIRE_ID_SIZE) == 0)
            return spec->nodes[i];
    }
    return *node;
}

/*
 * Lists the nodes of the old map, and puts those that the new map lacks first. Nodes are emptied in
 * this order. So until the last of those is empty, the nodes given to `init` keep the old map, and
 * a repeated `init` finds it there.
 */
static void members_take(struct renewal *renewal)
{
    const struct admin_map_spec *spec = renewal->spec;
    const struct cluster_map *map = renewal->map;

    for (int given = 0; given < 2; given++) {
        for (size_t i = 0; i < map->node_count; i++) {
            uint32_t at = 0;
            while (at < spec->node_count && spec->nodes[at].id != map->nodes[i].id)
                at++;
            if ((at < spec->node_count) == (given == 1))
                renewal->members[renewal->member_count++] = member_of(spec, &map->nodes[i]);
        }
    }
}

/* Finds the old map. Returns false if a node is not as given, or if none has a map. */
static bool find_map(struct renewal *renewal)
{
    const struct admin_map_spec *spec = renewal->spec;
    for (uint32_t i = 0; i < spec->node_count; i++) {
        struct admin_renewal_answer answer =
            ask(renewal, &spec->nodes[i], ADMIN_RENEWAL_ASK, 0, renewal->map == NULL);
        if (answer.map != NULL) {
            renewal->map = answer.map;
            renewal->birth = answer.birth;
            renewal->made_ms = answer.made_ms;
        }
        if (answer.state == ADMIN_RENEWAL_MAPLESS && (answer.node == 0 || spec->chooses_numbers))
            answer.node = spec->nodes[i].id; /* It gets this number with the new map. */
        if (answer.status != TORC_OK || !is_meant(&answer, &spec->nodes[i]))
            return false;
    }
    if (renewal->map != NULL)
        members_take(renewal);
    return renewal->map != NULL;
}

/*
 * Tells nodes that have given up the old map for an `init` to use it again. Call this only after a
 * node was found that still keeps the map: then not all nodes have given it up, so none was
 * emptied.
 */
static void resume(struct renewal *renewal)
{
    for (uint32_t i = 0; i < renewal->member_count; i++) {
        const struct cluster_map_node *member = &renewal->members[i];
        struct admin_renewal_answer answer = ask(renewal, member, ADMIN_RENEWAL_ASK, 0, false);
        if (answer.status == TORC_OK && answer.state == ADMIN_RENEWAL_RETIRED)
            ask(renewal, member, ADMIN_RENEWAL_RESUME, answer.token, false);
    }
}

/* ---- Steps that all nodes take ---- */

/* Returns true if the node has taken this step or a later one. */
static bool is_done(const struct renewal *renewal, enum admin_renewal_step step,
                    const struct admin_renewal_answer *answer)
{
    if (answer->finding != TORC_OK)
        return false;
    if (step == ADMIN_RENEWAL_ASK || answer->state == ADMIN_RENEWAL_MAPLESS)
        return true;
    return step == ADMIN_RENEWAL_RETIRE && answer->state == ADMIN_RENEWAL_RETIRED &&
           answer->token == renewal->token;
}

static bool is_final(const struct renewal *renewal, const struct cluster_map_node *member,
                     const struct admin_renewal_answer *answer)
{
    if (answer->status != TORC_OK)
        return answer->status != TORC_TIMEOUT;
    return !is_meant(answer, member) ||
           (answer->birth != renewal->birth && answer->state != ADMIN_RENEWAL_MAPLESS) ||
           (answer->finding != TORC_OK && answer->finding != TORC_BUSY);
}

/* Has one node take the step. Repeats the request until the node confirms the step. */
static bool member_step(struct renewal *renewal, const struct cluster_map_node *member,
                        enum admin_renewal_step step)
{
    struct admin_wait wait = admin_wait_until(renewal->options->deadline_ms, PAUSE_MS);
    for (;;) {
        struct admin_renewal_answer answer = ask(renewal, member, step, renewal->token, false);
        bool final = is_final(renewal, member, &answer);
        if (!final && answer.status == TORC_OK && is_done(renewal, step, &answer))
            return true;
        if (!final && admin_wait_next(&wait))
            continue;
        explain_answer(renewal, member, &answer);
        if (step != ADMIN_RENEWAL_RESET && answer.status == TORC_OK &&
            answer.state == ADMIN_RENEWAL_IN_CLUSTER && answer.birth == renewal->birth)
            resume(renewal);
        return false;
    }
}

static bool all_step(struct renewal *renewal, enum admin_renewal_step step)
{
    for (uint32_t i = 0; i < renewal->member_count; i++) {
        if (!member_step(renewal, &renewal->members[i], step))
            return false;
    }
    return true;
}

/* ---- The steps in order ---- */

static bool is_agreed(const struct renewal *renewal)
{
    struct admin_text differences = {""};
    struct cluster_map *given;
    if (admin_map_make(renewal->spec, &given) != NULL)
        return false;
    differences = admin_map_compare(renewal->map, given);
    admin_map_free(given);
    fprintf(stderr,
            "These nodes are a cluster already (birth %016" PRIx64 "), and no client ever wrote to "
            "it.\nIt is not the one given: %s.\n" ADMIN_BIRTH_HELP ".\n",
            renewal->birth,
            differences.text[0] == '\0' ? "it was being replaced" : differences.text);
    admin_agree_name_cluster(NULL /* where */, renewal->spec->cluster.bytes);
    admin_harm(ADMIN_DELETES_DATA, "That cluster ends, with its settings and users.");
    if (admin_agree("Give it up and make the one given?"))
        return true;
    base_builder_format(renewal->reason,
                        "\n  No client ever wrote to that cluster: the same command with --yes "
                        "gives it up and makes the one given");
    return false;
}

static enum admin_renew_outcome renew(struct renewal *renewal)
{
    if (!find_map(renewal))
        return ADMIN_RENEW_UNFIT;
    if (!all_step(renewal, ADMIN_RENEWAL_ASK) || !is_agreed(renewal))
        return ADMIN_RENEW_REFUSED;
    if (!all_step(renewal, ADMIN_RENEWAL_RETIRE) || !all_step(renewal, ADMIN_RENEWAL_RESET))
        return ADMIN_RENEW_REFUSED;
    return ADMIN_RENEW_DONE;
}

enum admin_renew_outcome admin_renew(struct admin_map_spec *spec,
                                     const struct admin_renew_options *options,
                                     struct base_builder *reason)
{
    static struct renewal renewal;
    renewal = (struct renewal){.spec = spec,
                               .options = options,
                               .caller = admin_caller_new(&spec->cluster),
                               .reason = reason};
    base_entropy_fill(&renewal.token, sizeof(renewal.token));
    enum admin_renew_outcome outcome = renew(&renewal);
    if (outcome == ADMIN_RENEW_DONE && renewal.made_ms > 1)
        spec->made_ms = renewal.made_ms - 1;
    admin_map_free(renewal.map);
    admin_caller_free(renewal.caller);
    return outcome;
}
