#include "router/driver/stored.h"

#include <inttypes.h>
#include <string.h>

#include "lib/base/descriptors.h"
#include "lib/base/log.h"
#include "ring/cluster/driver/follower.h"

enum {
    TEXT_SIZE = 1024,
    REPLIES_SIZE_MIN = 8 << 20,
    /* Descriptors that clients cannot have: for the loop, the log, and two for each node; with keys, four. */
    OTHER_DESCRIPTORS = 64,
    OTHER_DESCRIPTORS_WITH_KEYS = 128,
};

struct router_stored {
    struct router_driver_config *config;
    const struct base_settings *settings;
    struct router_clients *clients;
    struct monitor_endpoint *endpoint;
    struct cluster_follower *follower;
    uint64_t map_version;
    struct router_config given; /* The core differs from it only by CONFIG SET. */
    struct router_setting texts[BASE_SETTINGS_COUNT_MAX]; /* For CONFIG GET. */
    char values[BASE_SETTINGS_COUNT_MAX][TEXT_SIZE];
};

uint32_t router_stored_fit_clients(const struct router_driver_config *config)
{
    return (uint32_t)base_descriptors_fit(config->keys != NULL ? OTHER_DESCRIPTORS_WITH_KEYS
                                                               : OTHER_DESCRIPTORS,
                                          "clients_max", config->clients_max);
}

static void publish_metrics(struct router_stored *stored)
{
    cluster_follower_fail(stored->follower, "metrics",
                          monitor_endpoint_publish(stored->endpoint, stored->config->metrics));
}

struct router_stored *router_stored_new(struct router_driver_config *config,
                                        struct base_settings *settings,
                                        struct router_clients *clients,
                                        struct monitor_endpoint *endpoint)
{
    struct router_stored *stored = base_alloc_zero(base_allocator_system(), sizeof(*stored));
    char who[TEXT_SIZE];
    stored->config = config;
    stored->settings = settings;
    stored->clients = clients;
    stored->endpoint = endpoint;
    stored->follower = cluster_follower_new(settings, CLUSTER_FOR_ROUTERS);
    snprintf(who, sizeof(who), "id=%s", config->id);
    cluster_follower_name(stored->follower, who);
    publish_metrics(stored);
    return stored;
}

void router_stored_free(struct router_stored *stored)
{
    if (stored == NULL)
        return;
    cluster_follower_free(stored->follower);
    base_free(base_allocator_system(), stored, sizeof(*stored));
}

/* ---- Giving ---- */

static void give_courier_settings(const struct router_driver_config *from,
                                  struct router_courier_config *to)
{
    ROUTER_SETTINGS(BASE_SETTING_SKIP, BASE_SETTING_SKIP, BASE_SETTING_COPY)
}

void router_stored_give(struct router_stored *stored, struct router_config *to)
{
    const struct router_driver_config *from = stored->config;
    ROUTER_SETTINGS(BASE_SETTING_SKIP, BASE_SETTING_COPY, BASE_SETTING_SKIP)
    give_courier_settings(from, &to->courier);
    to->redis_version = from->redis_version;
    to->master_name = from->master_name;
    to->clients_size_max = router_clients_core_size_max(stored->clients);
    if (to->client_output_max < to->client_output_pause)
        to->client_output_max = to->client_output_pause;
    /* A client's first replies may be four times as large as expected, and must not get it closed. */
    size_t eighth = to->client_output_max / 8;
    to->replies_size_max = eighth < REPLIES_SIZE_MIN          ? REPLIES_SIZE_MIN
                           : eighth < ROUTER_REPLIES_SIZE_MAX ? eighth
                                                              : ROUTER_REPLIES_SIZE_MAX;
    to->settings = stored->texts;
    to->setting_count = base_settings_count(stored->settings);
    for (size_t i = 0; i < to->setting_count; i++)
        stored->texts[i] = (struct router_setting){
            base_settings_name(stored->settings, i),
            base_settings_value(stored->settings, i, stored->values[i], TEXT_SIZE)};
    stored->given = *to;
}

/* ---- Following ---- */

static void fit_clients(struct router_stored *stored)
{
    struct router_driver_config *config = stored->config;
    uint32_t fitting = router_stored_fit_clients(config);
    char why[TEXT_SIZE] = "";
    if (fitting == 0) /* Somebody has lowered the limit since the start. */
        fitting = stored->given.clients_max;
    if (fitting < config->clients_max)
        snprintf(why, sizeof(why), "the limit on open files allows only %" PRIu32 " clients",
                 fitting);
    cluster_follower_fail(stored->follower, "clients_max", why);
    config->clients_max = fitting;
    router_clients_set_max(stored->clients, fitting);
}

/* The value of a CONFIG SET stays until the stored value of the same setting changes. */
static void keep_overrides(const struct cluster_follower *follower,
                           const struct router_config *given, const struct router_config *present,
                           struct router_config *next)
{
#define KEEP(type, field, name, ...)                                                               \
    if (present->field != given->field && !cluster_follower_changed(follower, name))               \
        next->field = present->field;
    ROUTER_SETTINGS(BASE_SETTING_SKIP, KEEP, BASE_SETTING_SKIP)
#undef KEEP
}

void router_stored_follow(struct router_stored *stored, struct router *router)
{
    const struct router_map *map = router_courier_map(router_courier(router));
    if (map == NULL || map->version == stored->map_version)
        return;
    stored->map_version = map->version;
    if (!cluster_follower_take(stored->follower, &map->config, false /* is_starting */))
        return;
    base_log_change((enum base_log_level)stored->config->log_level,
                    (enum base_log_format)stored->config->log_format);
    publish_metrics(stored);
    if (cluster_follower_changed(stored->follower, "clients_max"))
        fit_clients(stored);
    struct router_config given = stored->given, next = *router_config_of(router);
    router_stored_give(stored, &next);
    keep_overrides(stored->follower, &given, router_config_of(router), &next);
    router_reconfigure(router, &next);
}

static void tell_override(struct router_stored *stored, const char *name, int64_t present,
                          int64_t given)
{
    char value[BASE_SETTINGS_NUMBER_SIZE] = "";
    if (present != given)
        snprintf(value, sizeof(value), "%" PRId64, present);
    cluster_follower_override(stored->follower, name, value);
}

struct base_bytes router_stored_report(struct router_stored *stored, const struct router *router)
{
    const struct router_config *present = router_config_of(router);
#define TELL(type, field, name, ...)                                                               \
    tell_override(stored, name, (int64_t)present->field, (int64_t)stored->given.field);
    ROUTER_SETTINGS(BASE_SETTING_SKIP, TELL, BASE_SETTING_SKIP)
#undef TELL
    publish_metrics(stored);
    return cluster_follower_report(stored->follower, monitor_endpoint_target(stored->endpoint));
}
