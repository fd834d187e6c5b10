#include "admin/install/init/send.h"

#include <string.h>

#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/client/births.h"
#include "admin/client/first_map.h"
#include "admin/client/map.h"
#include "admin/client/numbers.h"
#include "admin/client/target.h"
#include "admin/install/init/compare.h"
#include "admin/install/init/saved.h"
#include "admin/install/init/survey.h"
#include "lib/base/version.h"

enum { PAUSE_MS = 50, QUIET_MS = 5000, YOUNG_MS_MAX = 6000, RESTART_MS_MIN = 10000 };

/* Nodes that start need some seconds, even if the caller's deadline is shorter. */
static struct admin_sending extended(const struct admin_sending *sending, uint64_t least_ms)
{
    struct admin_sending longer = *sending;
    if (longer.deadline_ms < admin_now_ms() + least_ms)
        longer.deadline_ms = admin_now_ms() + least_ms;
    return longer;
}

static struct admin_wait wait_of(const struct admin_sending *sending)
{
    struct admin_wait wait = admin_wait_until(sending->deadline_ms, PAUSE_MS);
    wait.is_cancelled = sending->stop;
    wait.context = sending->context;
    wait.quiet_ms = QUIET_MS;
    return wait;
}

/* Pauses before another try. Returns false if there is no more time for one. */
static bool wait_to_retry(const struct admin_sending *sending)
{
    struct admin_wait wait = wait_of(sending);
    return admin_wait_next(&wait);
}

/* Adds to the refusal of a node that has a map: to which cluster the node belongs, how that cluster
 * differs from the one given, and what the operator can do. */
static void explain_existing(struct admin_caller *caller, const struct admin_map_spec *spec,
                             const struct admin_survey_answer *answers, uint32_t at,
                             struct base_bytes first, struct base_builder *reason)
{
    struct admin_text differences = {""};
    struct cluster_map *existing = admin_target_map_of(caller, spec->nodes[at].address);
    if (existing != NULL) {
        struct cluster_map *given = admin_first_map_decode(first);
        differences = admin_map_compare(existing, given);
        admin_map_free(given);
        admin_map_free(existing);
    }
    base_builder_format(
        reason,
        ". No node has changed.\n  It is part of a cluster (%s)%s%s.\n  " ADMIN_BIRTH_HELP ".",
        admin_birth_text(answers[at].made_ms, answers[at].birth).text,
        differences.text[0] == '\0' ? "" : " that is not the one given: ", differences.text);
    uint32_t lost = 0;
    for (uint32_t i = 0; i < spec->node_count; i++) {
        lost += !answers[i].initialised;
        if (!answers[i].initialised)
            base_builder_format(
                reason,
                "\n"
                "  node %u at %s has no map: if it belonged to that cluster, its data was "
                "lost. %s.",
                spec->nodes[i].id, spec->nodes[i].address, ADMIN_LOST_HELP);
    }
    if (lost == 0)
        base_builder_format(
            reason, "\n  A cluster with data keeps what it was made with. If nothing in it is "
                    "needed, make it anew: stop its nodes, remove their data directories, "
                    "`format` them again, and run `init` again");
}

/* Sends the map to each node that has one, or to each node that has none. Returns false and writes
 * the reason if a node does not accept it. */
static bool nodes_send(struct admin_caller *caller, const struct admin_map_spec *spec,
                       const struct admin_survey_answer *answers, bool initialised,
                       struct base_bytes first, const struct admin_sending *sending,
                       struct base_builder *reason)
{
    for (uint32_t i = 0; i < spec->node_count; i++) {
        bool final = false;
        if (answers[i].initialised != initialised)
            continue;
        const struct admin_sending storing = extended(sending, initialised ? 0 : sending->store_ms);
        struct admin_wait wait = wait_of(&storing);
        for (const char *flaw; (flaw = admin_first_map_send(caller, spec->nodes[i].address, first,
                                                            &final)) != NULL;) {
            reason->size = 0;
            base_builder_format(reason, "node %u at %s: %s", spec->nodes[i].id,
                                spec->nodes[i].address, flaw);
            if (final && initialised)
                explain_existing(caller, spec, answers, i, first, reason);
            if (final || !admin_wait_next(&wait))
                return false;
            admin_wait_say(&wait, "waiting for node %u at %s to store the initial configuration",
                           spec->nodes[i].id, spec->nodes[i].address);
        }
    }
    return true;
}

/* Gives the nodes the numbers of the spec, if they run with others or with none. */
static bool numbers_send(const struct admin_map_spec *spec,
                         const struct admin_survey_answer *answers,
                         const struct admin_sending *sending, struct admin_error *error)
{
    const struct cluster_map_node *nodes[CLUSTER_MAP_NODES_MAX];
    size_t count = 0;
    for (uint32_t i = 0; i < spec->node_count; i++) {
        if (answers[i].node != spec->nodes[i].id)
            nodes[count++] = &spec->nodes[i];
    }
    const uint64_t least_ms =
        sending->store_ms > RESTART_MS_MIN ? sending->store_ms : RESTART_MS_MIN;
    return admin_numbers_give(&spec->cluster, nodes, count, extended(sending, least_ms).deadline_ms,
                              error);
}

enum outcome { ACCEPTED, OTHER_MAP, FAILED };

/* A node that has a map changes nothing, and only says whether this is the same map. So those nodes are
 * asked first: no other node may store a number or a map if they refuse. */
static enum outcome map_send(const struct admin_map_spec *spec,
                             const struct admin_survey_answer *answers, struct base_bytes first,
                             const struct admin_sending *sending, struct base_builder *reason)
{
    struct admin_caller *caller = admin_caller_new(&spec->cluster);
    bool must_save = sending->profile != NULL && sending->saved.size == 0;
    struct admin_error error = {0};
    enum outcome outcome = FAILED;
    if (!nodes_send(caller, spec, answers, true /* initialised */, first, sending, reason))
        outcome = OTHER_MAP;
    else if ((!must_save || admin_saved_write(sending->profile, first, &error)) &&
             numbers_send(spec, answers, sending, &error))
        outcome = nodes_send(caller, spec, answers, false /* initialised */, first, sending, reason)
                      ? ACCEPTED
                      : FAILED;
    else {
        reason->size = 0;
        base_builder_text(reason, error.text);
    }
    admin_caller_free(caller);
    return outcome;
}

/*
 * Makes and sends the first map, with the highest feature level that all nodes support. An existing
 * cluster may have been made with a lower level. So if nodes already have a map, this looks for the
 * level at which they recognise the map as theirs, so that a script can repeat its `init` after any upgrade.
 */
static enum outcome new_map_send(const struct admin_map_spec *spec,
                                 const struct admin_survey_answer *answers,
                                 const struct admin_sending *sending, struct base_builder *reason)
{
    static struct admin_map_spec levelled;
    struct base_builder first = base_builder_empty(base_allocator_system());
    uint64_t made_ms =
        admin_survey_made_ms(spec, answers, spec->made_ms != 0 ? spec->made_ms : admin_unix_ms());
    levelled = *spec;
    for (uint32_t i = 0; i < spec->node_count; i++) {
        memcpy(levelled.nodes[i].host, answers[i].host, CLUSTER_HOST_SIZE);
        memcpy(levelled.nodes[i].zone, answers[i].zone, CLUSTER_ZONE_SIZE);
    }
    struct cluster_map *map;
    enum outcome outcome = OTHER_MAP;
    for (levelled.feature_level = admin_survey_level(spec, answers);
         outcome == OTHER_MAP && levelled.feature_level >= TORC_LEVEL_MIN &&
         admin_map_make(&levelled, &map) == NULL;
         levelled.feature_level--) {
        admin_first_map_encode(map, made_ms, &first);
        admin_map_free(map);
        outcome = map_send(spec, answers, base_builder_bytes(&first), sending, reason);
    }
    base_builder_fini(&first);
    return outcome;
}

int admin_init_send(const struct admin_map_spec *spec, const struct admin_sending *sending,
                    struct base_builder *reason)
{
    static struct admin_survey_answer answers[CLUSTER_MAP_NODES_MAX];
    struct cluster_map *map;
    const char *flaw = admin_map_make(spec, &map);
    reason->size = 0;
    if (flaw != NULL) {
        base_builder_text(reason, flaw);
        return 1;
    }
    admin_map_free(map);
    const struct admin_sending young = extended(sending, YOUNG_MS_MAX);
    enum admin_survey_verdict verdict;
    do {
        admin_survey_ask(spec, answers);
        verdict = admin_survey_judge(spec, answers, reason);
    } while ((verdict == ADMIN_SURVEY_SILENT && wait_to_retry(sending)) ||
             (verdict == ADMIN_SURVEY_YOUNG && wait_to_retry(&young)));
    if (admin_survey_has_old_node(spec, answers, reason))
        return ADMIN_INIT_OLD_NODE;
    if (verdict != ADMIN_SURVEY_FITS)
        return 1;
    enum outcome outcome = sending->saved.size > 0
                               ? map_send(spec, answers, sending->saved, sending, reason)
                               : new_map_send(spec, answers, sending, reason);
    return outcome == ACCEPTED ? 0 : 1;
}
