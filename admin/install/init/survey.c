#include "admin/install/init/survey.h"

#include <string.h>

#include "admin/cli/command.h"
#include "admin/client/births.h"
#include "admin/client/call.h"
#include "admin/client/target.h"
#include "lib/base/version.h"

enum {
    SURVEY_TIMEOUT_MS = 2000,
    UPTIME_MS_MIN = 3000, /* Nodes reconnect to each other within a second. */
};

static void node_ask(struct admin_caller *caller, const struct cluster_map_node *node,
                     struct admin_survey_answer *ret_answer)
{
    struct wire_envelope envelope;
    const struct admin_node_report *report;
    memset(ret_answer, 0, sizeof(*ret_answer));
    ret_answer->status = admin_caller_ask_report(caller, node->address, 0 /* node */,
                                                 SURVEY_TIMEOUT_MS, &envelope, &report);
    if (ret_answer->status != TORC_OK) {
        ret_answer->failure = admin_caller_failure(caller, ret_answer->status);
        return;
    }
    if (!report->has_storage || !cluster_label_fits(report->host, CLUSTER_HOST_SIZE) ||
        !cluster_label_fits(report->zone, CLUSTER_ZONE_SIZE)) {
        ret_answer->status = TORC_MALFORMED;
    } else {
        ret_answer->cluster = envelope.cluster;
        ret_answer->storage = report->storage;
        ret_answer->node = report->node;
        ADMIN_STORE(ret_answer->host, "%s", report->host);
        ADMIN_STORE(ret_answer->zone, "%s", report->zone);
        ret_answer->initialised = report->initialised;
        ret_answer->uptime_ms = report->uptime_ms;
        ret_answer->level_max = report->level_max;
        ret_answer->level = report->level;
    }
    admin_report_free(report);
}

/* Asks for the facts that the answer to MAP_REQUEST has beside the map. */
static void birth_ask(struct admin_caller *caller, const struct cluster_map_node *node,
                      struct admin_survey_answer *answer)
{
    const struct admin_origin origin =
        admin_origin_ask(caller, node->address, SURVEY_TIMEOUT_MS, NULL /* known */);
    answer->status = origin.status;
    answer->made_ms = origin.birth.made_ms;
    answer->birth = origin.birth.hash;
    answer->heard_node = origin.heard_node;
}

struct asking {
    const struct admin_map_spec *spec;
    struct admin_survey_answer *answers;
};

static void both_ask(struct admin_caller *caller, size_t index, void *context)
{
    const struct asking *asking = context;
    node_ask(caller, &asking->spec->nodes[index], &asking->answers[index]);
    if (asking->answers[index].status == TORC_OK)
        birth_ask(caller, &asking->spec->nodes[index], &asking->answers[index]);
}

void admin_survey_ask(const struct admin_map_spec *spec, struct admin_survey_answer *ret_answers)
{
    /* Without a cluster id, nodes of other clusters answer too, and the report can name them. */
    static const struct wire_id any;
    admin_ask_each(&any, spec->node_count, both_ask, &(struct asking){spec, ret_answers});
}

uint32_t admin_survey_level(const struct admin_map_spec *spec,
                            const struct admin_survey_answer *answers)
{
    uint32_t level = TORC_LEVEL_MAX;
    for (uint32_t i = 0; i < spec->node_count; i++) {
        if (answers[i].level_max < level)
            level = answers[i].level_max;
    }
    return level;
}

bool admin_survey_has_old_node(const struct admin_map_spec *spec,
                               const struct admin_survey_answer *answers,
                               struct base_builder *reason)
{
    for (uint32_t i = 0; i < spec->node_count; i++) {
        const struct admin_survey_answer *answer = &answers[i];
        const uint32_t level = answer->initialised ? answer->level : answer->level_max;
        if (answer->status != TORC_OK || level >= TORC_LEVEL_SERVED)
            continue;
        reason->size = 0;
        base_builder_format(
            reason, "node %u at %s is below feature level %d. %s. No node has changed",
            spec->nodes[i].id, spec->nodes[i].address, TORC_LEVEL_SERVED,
            answer->initialised
                ? admin_text("It is part of a cluster, which %s raises", ADMIN_COMMAND("upgrade"))
                      .text
                : "Start a newer torc-shard there");
        return true;
    }
    return false;
}

uint64_t admin_survey_made_ms(const struct admin_map_spec *spec,
                              const struct admin_survey_answer *answers, uint64_t now_ms)
{
    for (uint32_t i = 0; i < spec->node_count; i++) {
        if (answers[i].initialised && answers[i].made_ms != 0)
            return answers[i].made_ms;
    }
    return now_ms;
}

/* ---- Judging ---- */

static bool id_equal(const struct wire_id *a, const struct wire_id *b)
{
    return memcmp(a, b, sizeof(*a)) == 0;
}

/* Returns true if node `id` is in the spec and has a map. Such a node may send messages to one
 * without a map, for example after an `init` that was interrupted. That is no flaw: before `init`
 * changes anything, it asks the node whether its map is the same one. */
static bool will_be_asked(const struct admin_map_spec *spec,
                          const struct admin_survey_answer *answers, uint32_t id)
{
    for (uint32_t i = 0; i < spec->node_count; i++) {
        if (spec->nodes[i].id == id)
            return answers[i].status == TORC_OK && answers[i].initialised;
    }
    return false;
}

/* Returns what is wrong with one node, or the empty text. */
static struct admin_text node_flaw(const struct admin_map_spec *spec, uint32_t at,
                                   const struct admin_survey_answer *answers)
{
    const struct cluster_map_node *node = &spec->nodes[at];
    const struct admin_survey_answer *answer = &answers[at];
    bool takes_number = !answer->initialised && (answer->node == 0 || spec->chooses_numbers);
    if (answer->status != TORC_OK)
        return admin_text("%s", answer->failure != NULL ? answer->failure
                                : answer->status == TORC_TIMEOUT
                                    ? "does not answer"
                                    : torc_status_text(answer->status));
    if (!id_equal(&answer->cluster, &spec->cluster))
        return admin_text("was formatted for cluster %s; given was cluster %s",
                          admin_id_text(answer->cluster.bytes, WIRE_ID_SIZE).text,
                          admin_id_text(spec->cluster.bytes, WIRE_ID_SIZE).text);
    if (answer->node != node->id && !takes_number)
        return admin_text("node %u answers at this address", answer->node);
    if (!id_equal(&answer->storage, &node->storage))
        return admin_text("its storage id is %s; given was %s",
                          admin_id_text(answer->storage.bytes, WIRE_ID_SIZE).text,
                          admin_id_text(node->storage.bytes, WIRE_ID_SIZE).text);
    if (answer->heard_node != 0 && !will_be_asked(spec, answers, answer->heard_node))
        return admin_text(
            "it has no map, but node %u of this cluster speaks to it: the cluster exists, "
            "and this node's data was lost. %s",
            answer->heard_node, ADMIN_LOST_HELP);
    return admin_text("");
}

enum admin_survey_verdict admin_survey_judge(const struct admin_map_spec *spec,
                                             const struct admin_survey_answer *answers,
                                             struct base_builder *reason)
{
    uint32_t flaw_count = 0, silent_count = 0, young_count = 0;
    reason->size = 0;
    for (uint32_t i = 0; i < spec->node_count; i++) {
        silent_count += answers[i].status == TORC_TIMEOUT;
        young_count += !spec->just_formatted && !answers[i].initialised &&
                       answers[i].uptime_ms < UPTIME_MS_MIN;
        flaw_count += node_flaw(spec, i, answers).text[0] != '\0';
    }
    if (flaw_count == 0 && young_count > 0)
        base_builder_format(reason, "%u nodes have only just started", young_count);
    if (flaw_count == 0)
        return young_count > 0 ? ADMIN_SURVEY_YOUNG : ADMIN_SURVEY_FITS;
    if (flaw_count > 1)
        base_builder_format(reason,
                            "%u nodes are not as given, and no node was sent the map:", flaw_count);
    for (uint32_t i = 0; i < spec->node_count; i++) {
        const struct admin_text flaw = node_flaw(spec, i, answers);
        if (flaw.text[0] != '\0')
            base_builder_format(reason, "%snode %u at %s: %s", flaw_count > 1 ? "\n  " : "",
                                spec->nodes[i].id, spec->nodes[i].address, flaw.text);
    }
    return flaw_count == silent_count ? ADMIN_SURVEY_SILENT : ADMIN_SURVEY_FLAWED;
}
