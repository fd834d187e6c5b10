#include "admin/cli/decision.h"

#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "ring/cluster/balancing_codec.h"

const char *admin_decision_text(const struct cluster_decision *decision,
                                char text[ADMIN_DECISION_TEXT_SIZE])
{
    char date[ADMIN_NUMBER_SIZE], sentence[CLUSTER_DECISION_TEXT_SIZE];
    snprintf(text, ADMIN_DECISION_TEXT_SIZE, "decision %u at %s: %s", decision->number,
             admin_date(decision->time_ms, "an unknown time", date),
             cluster_format_decision(decision, sentence));
    return text;
}

static json_t *ratio_json(uint32_t per_mille)
{
    return per_mille == 0 || per_mille == UINT32_MAX ? json_null() : json_real(per_mille / 1000.0);
}

static json_t *figures_json(const struct cluster_decision *decision, bool has_number,
                            const char *sentence)
{
    return json_pack(
        "{s:o, s:I, s:s, s:s, s:I, s:I, s:s, s:o, s:o, s:o, s:I, s:s}", "number",
        admin_json_number(has_number, decision->number), "time_ms", (json_int_t)decision->time_ms,
        "cause", cluster_cause_name(decision->cause), "moves", cluster_moved_name(decision->moves),
        "count", (json_int_t)decision->count, "bytes", (json_int_t)decision->bytes, "by",
        cluster_measure_name(decision->by), "subject",
        admin_json_number(decision->subject != 0, decision->subject), "before",
        ratio_json(decision->before_per_mille), "after", ratio_json(decision->after_per_mille),
        "lasted_ms", (json_int_t)decision->lasted_ms, "text", sentence);
}

json_t *admin_decision_json(const struct cluster_decision *decision)
{
    char sentence[CLUSTER_DECISION_TEXT_SIZE];
    return figures_json(decision, true /* has_number */,
                        cluster_format_decision(decision, sentence));
}

json_t *admin_recommendation_json(const struct cluster_decision *decision)
{
    char sentence[CLUSTER_DECISION_TEXT_SIZE];
    return figures_json(decision, false /* has_number */,
                        cluster_format_recommendation(decision, sentence));
}

bool admin_decision_of(const Torc__Wire__Map *map, uint32_t vnode,
                       struct cluster_decision *ret_decision)
{
    const Torc__Wire__Balancing *balancing = map->balancing;
    if (balancing == NULL || vnode >= balancing->n_decided_by)
        return false;
    uint32_t position = balancing->decided_by[vnode];
    if (position == 0 || position > balancing->n_decisions)
        return false;
    *ret_decision = cluster_decision_read(balancing->decisions[position - 1]);
    return true;
}
