#include "admin/cli/decision.h"

#include "admin/cli/json.h"
#include "admin/cli/text.h"

struct admin_text admin_decision_text(const struct cluster_decision *decision)
{
    struct admin_text sentence;
    return admin_text("decision %u at %s: %s", decision->number,
                      admin_date(decision->time_ms, "an unknown time").text,
                      cluster_format_decision(decision, sentence.text));
}

static json_t *ratio_json(uint32_t per_mille)
{
    return per_mille == 0 || per_mille == UINT32_MAX ? json_null() : json_real(per_mille / 1000.0);
}

static json_t *figures_json(const struct cluster_decision *decision, bool has_number,
                            const char *sentence)
{
    return ADMIN_JSON("number", admin_json_number(has_number, decision->number), "time_ms",
                      decision->time_ms, "cause", cluster_cause_name(decision->cause), "moves",
                      cluster_moved_name(decision->moves), "count", decision->count, "bytes",
                      decision->bytes, "by", cluster_measure_name(decision->by), "subject",
                      admin_json_number(decision->subject != 0, decision->subject), "before",
                      ratio_json(decision->before_per_mille), "after",
                      ratio_json(decision->after_per_mille), "lasted_ms", decision->lasted_ms,
                      "text", sentence);
}

json_t *admin_decision_json(const struct cluster_decision *decision)
{
    struct admin_text sentence;
    return figures_json(decision, true /* has_number */,
                        cluster_format_decision(decision, sentence.text));
}

json_t *admin_recommendation_json(const struct cluster_decision *decision)
{
    struct admin_text sentence;
    return figures_json(decision, false /* has_number */,
                        cluster_format_recommendation(decision, sentence.text));
}
