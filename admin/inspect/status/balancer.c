#include "admin/inspect/status/balancer.h"

#include "admin/cli/decision.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "ring/balancer/settings.h"

struct state {
    const char *code, *text;
    const struct admin_balancer_report *told; /* NULL: the leader has told nothing. */
};

static struct state state_of(const struct admin_status *status, enum cluster_auto_mode mode)
{
    const struct admin_node_report *judge = admin_status_judge(status);
    if (mode == CLUSTER_AUTO_OFF)
        return (struct state){"off", "it is off", NULL};
    if (judge == NULL)
        return (struct state){"unknown", "it waits until shard 0 has a leader that answers", NULL};
    const struct admin_balancer_report *told = judge->balancer;
    if (told == NULL)
        return (struct state){"unknown", "it waits for the reports of the nodes", NULL};
    return (struct state){told->state, told->text, told};
}

struct admin_text admin_window_text(const struct cluster_auto_balance *automatic)
{
    uint32_t from = automatic->window_from_minute, to = automatic->window_to_minute;
    if (from == to)
        return admin_text("");
    return admin_text("%02u:%02u-%02u:%02u", from / 60, from % 60, to / 60, to % 60);
}

struct admin_text admin_balancer_text(const struct admin_status *status)
{
    enum cluster_auto_mode mode =
        status->map == NULL ? CLUSTER_AUTO_OFF : status->map->balancing.automatic.mode;
    if (mode == CLUSTER_AUTO_OFF)
        return admin_text("");
    return admin_text("automatic balancing %s: %s",
                      mode == CLUSTER_AUTO_ON ? "is on" : "only recommends",
                      state_of(status, mode).text);
}

void admin_balancer_print(const struct admin_status *status, FILE *out)
{
    struct admin_text text = admin_balancer_text(status);
    if (text.text[0] != '\0')
        fprintf(out, "%s\n", text.text);
}

static json_t *recommendation_json(const struct admin_balancer_report *told)
{
    return told == NULL || told->recommendation == NULL
               ? json_null()
               : admin_recommendation_json(told->recommendation);
}

json_t *admin_balancer_settings_json(const struct cluster_balancing *balancing)
{
    const struct cluster_auto_balance settings = balancer_settings(balancing);
    return ADMIN_JSON("mode", cluster_auto_mode_name(settings.mode), "by",
                      cluster_measure_name(balancer_measure(balancing)), "tolerance_percent",
                      settings.tolerance_percent, "after_ms", settings.after_ms, "bytes_max",
                      settings.bytes_max, "window",
                      admin_json_label(admin_window_text(&settings).text));
}

json_t *admin_balancer_json(const struct admin_status *status)
{
    if (status->map == NULL)
        return json_null();
    const struct cluster_balancing *balancing = &status->map->balancing;
    const struct state state = state_of(status, balancing->automatic.mode);
    uint64_t left_ms = state.told == NULL ? 0 : state.told->left_ms;
    uint32_t most = state.told == NULL ? 0 : state.told->most_per_mille;
    json_t *json = admin_balancer_settings_json(balancing);
    /* Jansson takes only UTF-8, and a node may send any bytes. */
    ADMIN_JSON_SET(json, "state", admin_json_label(state.code), "text",
                   admin_json_label(state.text), "left_ms",
                   admin_json_number(left_ms != 0, left_ms), "most",
                   most == 0 || most == UINT32_MAX ? json_null() : json_real(most / 1000.0),
                   "recommendation", recommendation_json(state.told));
    return json;
}
