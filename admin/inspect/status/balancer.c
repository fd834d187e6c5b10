#include "admin/inspect/status/balancer.h"

#include "admin/cli/decision.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "ring/balancer/settings.h"
#include "ring/cluster/balancing_codec.h"

struct state {
    const char *code, *text;
    const Torc__Wire__BalancerStatus *told; /* NULL: the leader has told nothing. */
};

/* Leaves out the decisions. */
static struct cluster_balancing settings_of(const Torc__Wire__Map *map)
{
    struct cluster_balancing balancing = {.is_chosen = false};
    if (map->balancing != NULL && map->balancing->automatic != NULL)
        balancing.automatic = cluster_auto_balance_read(map->balancing->automatic);
    if (map->balancing != NULL && map->balancing->choice != NULL) {
        balancing.is_chosen = true;
        balancing.by = (enum cluster_measure)map->balancing->choice->by;
    }
    return balancing;
}

static struct state state_of(const struct admin_status *status, enum cluster_auto_mode mode)
{
    size_t at;
    if (mode == CLUSTER_AUTO_OFF)
        return (struct state){"off", "it is off", NULL};
    if (admin_status_leader(status, CLUSTER_PLACEMENT_GROUP, &at) == NULL)
        return (struct state){"unknown", "it waits until shard 0 has a leader that answers", NULL};
    const Torc__Wire__BalancerStatus *told = status->nodes[at].reply->balancer;
    if (told == NULL)
        return (struct state){"unknown", "it waits for the reports of the nodes", NULL};
    return (struct state){told->state, told->text, told};
}

const char *admin_window_text(const struct cluster_auto_balance *automatic,
                              char text[ADMIN_WINDOW_TEXT_SIZE])
{
    uint32_t from = automatic->window_from_minute, to = automatic->window_to_minute;
    if (from == to)
        return NULL;
    snprintf(text, ADMIN_WINDOW_TEXT_SIZE, "%02u:%02u-%02u:%02u", from / 60, from % 60, to / 60,
             to % 60);
    return text;
}

const char *admin_balancer_text(const struct admin_status *status,
                                char text[ADMIN_BALANCER_TEXT_SIZE])
{
    enum cluster_auto_mode mode =
        status->map == NULL ? CLUSTER_AUTO_OFF : settings_of(status->map).automatic.mode;
    if (mode == CLUSTER_AUTO_OFF)
        return NULL;
    snprintf(text, ADMIN_BALANCER_TEXT_SIZE, "automatic balancing %s: %s",
             mode == CLUSTER_AUTO_ON ? "is on" : "only recommends", state_of(status, mode).text);
    return text;
}

void admin_balancer_print(const struct admin_status *status, FILE *out)
{
    char text[ADMIN_BALANCER_TEXT_SIZE];
    if (admin_balancer_text(status, text) != NULL)
        admin_print(out, "%s\n", text);
}

/* Jansson takes only UTF-8, and a node may send any bytes. */
static json_t *text_json(const char *text)
{
    json_t *json = text == NULL ? NULL : json_string(text);
    return json == NULL ? json_null() : json;
}

static json_t *recommendation_json(const Torc__Wire__BalancerStatus *told)
{
    if (told == NULL || told->recommendation == NULL)
        return json_null();
    struct cluster_decision decision = cluster_decision_read(told->recommendation);
    return admin_recommendation_json(&decision);
}

json_t *admin_balancer_settings_json(const struct cluster_balancing *balancing)
{
    char window[ADMIN_WINDOW_TEXT_SIZE];
    const struct cluster_auto_balance settings = balancer_settings(balancing);
    return json_pack("{s:s, s:s, s:I, s:I, s:I, s:o}", "mode",
                     cluster_auto_mode_name(settings.mode), "by",
                     cluster_measure_name(balancer_measure(balancing)), "tolerance_percent",
                     (json_int_t)settings.tolerance_percent, "after_ms",
                     (json_int_t)settings.after_ms, "bytes_max", (json_int_t)settings.bytes_max,
                     "window", text_json(admin_window_text(&settings, window)));
}

json_t *admin_balancer_json(const struct admin_status *status)
{
    if (status->map == NULL)
        return json_null();
    const struct cluster_balancing balancing = settings_of(status->map);
    const struct state state = state_of(status, balancing.automatic.mode);
    uint64_t left_ms = state.told == NULL ? 0 : state.told->left_ms;
    uint32_t most = state.told == NULL ? 0 : state.told->most_per_mille;
    json_t *json = admin_balancer_settings_json(&balancing);
    json_object_set_new(json, "state", text_json(state.code));
    json_object_set_new(json, "text", text_json(state.text));
    json_object_set_new(json, "left_ms", admin_json_number(left_ms != 0, left_ms));
    json_object_set_new(json, "most",
                        most == 0 || most == UINT32_MAX ? json_null() : json_real(most / 1000.0));
    json_object_set_new(json, "recommendation", recommendation_json(state.told));
    return json;
}
