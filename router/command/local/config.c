/*
 * router/command/local/config -- CONFIG shows the settings of this router, and changes some of them
 * while it runs.
 */
#include <stdio.h>

#include "lib/base/glob.h"
#include "lib/base/number.h"
#include "lib/base/word.h"
#include "router/command/handlers.h"
#include "router/command/keyspace.h"
#include "router/command/local/local.h"
#include "router/command/users/users.h"
#include "router/resp/reply.h"

/* The parameters that CONFIG SET knows. */
enum {
    CONFIG_SAVE,
    CONFIG_APPENDONLY,
    CONFIG_APPENDFSYNC,
    CONFIG_DATABASES,
    CONFIG_MAXMEMORY,
    CONFIG_MAXMEMORY_POLICY,
    CONFIG_SLOWLOG_SLOWER,
    CONFIG_SLOWLOG_LENGTH,
    CONFIG_TIMEOUT,
    CONFIG_SCRIPT_TIME,
    CONFIG_SCRIPT_TIME_OLD_NAME,
    CONFIG_ACL_LOG_LENGTH,
    CONFIG_ACL_CHANNELS,
    CONFIG_TRACKED_KEYS,
    CONFIG_COUNT,
};

static_assert((int)CONFIG_COUNT == ROUTER_CONFIG_COUNT, "local.h has the number");

/* The range of each setting that the router's core reads. */
struct range {
    int64_t min, max;
};
#define RANGE_FIELD(type, field, ...)                 struct range field;
#define RANGE(type, field, name, kind, min, max, ...) .field = {(min), (max)},
static const struct {
    ROUTER_SETTINGS(BASE_SETTING_SKIP, RANGE_FIELD, BASE_SETTING_SKIP)
} ranges = {ROUTER_SETTINGS(BASE_SETTING_SKIP, RANGE, BASE_SETTING_SKIP)};

static const struct {
    const char *name;
    /* Only for parameters of Redis that tools ask for. They can be set to this value alone. Any
     * other value is an error that ends with `why`. */
    const char *fixed, *why;
    const struct range *range; /* Only for the others. */
} changeable[CONFIG_COUNT] = {
    {"save", "", "') - every write is on disk before its answer", NULL},
    {"appendonly", "yes", "') - every write is on disk before its answer", NULL},
    {"appendfsync", "always", "') - every write is on disk before its answer", NULL},
    {"databases", NULL, NULL, &ranges.databases},
    {"maxmemory", "0", "') - data lies on the disks of the nodes", NULL},
    {"maxmemory-policy", "noeviction", "') - no key is evicted", NULL},
    {"slowlog-log-slower-than", NULL, NULL, &ranges.slowlog_slower_than_us},
    {"slowlog-max-len", NULL, NULL, &ranges.slowlog_entries_max},
    {"timeout", NULL, NULL, &ranges.idle_timeout_s},
    {"busy-reply-threshold", NULL, NULL, &ranges.script_time_max_ms},
    {"lua-time-limit", NULL, NULL, &ranges.script_time_max_ms},
    {"acllog-max-len", NULL, NULL, &(const struct range){0, ROUTER_DENIALS_MAX}},
    {"acl-pubsub-default", "resetchannels", "') - give a user its channels with allchannels", NULL},
    {"tracking-table-max-keys", NULL, NULL, &ranges.tracked_keys_max},
};

/* Returns the index in `changeable`. CONFIG_COUNT: there is no such parameter. */
static size_t find_changeable(struct base_bytes name)
{
    size_t which = 0;
    while (which < CONFIG_COUNT && !base_word_is(name, changeable[which].name))
        which++;
    return which;
}

size_t router_config_find(struct base_bytes name)
{
    size_t which = find_changeable(name);
    return which == CONFIG_SCRIPT_TIME_OLD_NAME ? CONFIG_SCRIPT_TIME : which;
}

const char *router_config_name(size_t which)
{
    return changeable[which].name;
}

const char *router_config_value(const struct router *router, size_t which,
                                char memory[BASE_NUMBER_SIZE_MAX + 1])
{
    if (changeable[which].fixed != NULL)
        return changeable[which].fixed;
    const int64_t values[CONFIG_COUNT] = {
        [CONFIG_DATABASES] = router->config.databases,
        [CONFIG_TIMEOUT] = router->config.idle_timeout_s,
        [CONFIG_SLOWLOG_SLOWER] = router->config.slowlog_slower_than_us,
        [CONFIG_SLOWLOG_LENGTH] = router->config.slowlog_entries_max,
        [CONFIG_SCRIPT_TIME] = router->config.script_time_max_ms,
        [CONFIG_SCRIPT_TIME_OLD_NAME] = router->config.script_time_max_ms,
        [CONFIG_ACL_LOG_LENGTH] = (int64_t)router_users_of(router)->denials_max,
        [CONFIG_TRACKED_KEYS] = router->config.tracked_keys_max,
    };
    memory[base_number_write(values[which], memory)] = '\0';
    return memory;
}

/* The parameters that show what INFO does, and that CONFIG SET cannot change. */
enum { FACT_MAXCLIENTS, FACT_PORT, FACT_CLUSTER_ENABLED, FACT_COUNT };
static const char fact_names[FACT_COUNT][16] = {"maxclients", "port", "cluster-enabled"};

static bool is_pattern(struct base_bytes word)
{
    for (size_t i = 0; i < word.size; i++) {
        if (word.data[i] == '*' || word.data[i] == '?' || word.data[i] == '[')
            return true;
    }
    return false;
}

/* Writes a parameter when the words ask for it, without `out` only counts it: returns 1. Its name
 * comes back as the client wrote it, unless that was a pattern: as in Redis. */
static size_t config_matches(const struct router_local *local, const char *name, const char *value,
                             struct base_builder *out)
{
    for (size_t i = 2; i < local->arg_count; i++) {
        bool pattern = is_pattern(local->args[i]);
        if (pattern ? !base_glob_match_nocase(local->args[i], base_bytes_text(name))
                    : !base_word_is(local->args[i], name))
            continue;
        if (out != NULL) {
            router_reply_bulk(out, pattern ? base_bytes_text(name) : local->args[i]);
            router_reply_bulk_text(out, value);
        }
        return 1;
    }
    return 0;
}

/* Returns how many parameters the words ask for, and with `out` writes them. */
static size_t config_write(const struct router_local *local, struct base_builder *out)
{
    const struct router_config *config = &local->router->config;
    char text[BASE_NUMBER_SIZE_MAX + 1];
    const struct acl_user *first = local->router->default_user;
    bool has_password = first != NULL && first->passwords.count > 0;
    size_t count = config_matches(local, "requirepass", has_password ? ROUTER_HIDDEN : "", out);
    char events[ROUTER_KEYSPACE_TEXT_SIZE];
    router_keyspace_text(local->router, events);
    count += config_matches(local, ROUTER_KEYSPACE_SETTING, events, out);
    for (size_t i = 0; i < CONFIG_COUNT; i++)
        count += config_matches(local, changeable[i].name,
                                router_config_value(local->router, i, text), out);
    text[base_number_write(config->clients_max, text)] = '\0';
    const char *const facts[FACT_COUNT] = {
        [FACT_MAXCLIENTS] = text,
        [FACT_PORT] = router_info_port_of(config->resp_address),
        [FACT_CLUSTER_ENABLED] = local->connection->is_on_cluster_port ? "yes" : "no"};
    for (size_t i = 0; i < FACT_COUNT; i++)
        count += config_matches(local, fact_names[i], facts[i], out);
    for (size_t i = 0; i < config->setting_count; i++) {
        const struct router_setting *setting = &config->settings[i];
        if (find_changeable(base_bytes_text(setting->name)) == CONFIG_COUNT)
            count += config_matches(local, setting->name, setting->value, out);
    }
    return count;
}

void router_local_config_get(struct router_local *local)
{
    if (!router_local_names(local))
        return;
    router_reply_map(local->out, local->connection->protocol, config_write(local, NULL));
    config_write(local, local->out);
}

/* The changes of one CONFIG SET. */
struct change {
    bool wanted[CONFIG_COUNT];
    int64_t values[CONFIG_COUNT];
};

static void set_fail(struct router_local *local, struct base_bytes name, const char *why)
{
    router_local_fail_word(local, "ERR CONFIG SET failed (possibly related to argument '", name,
                           why);
}

/* Whether the parameter can be set, and was not named before. Else the error was replied. */
static bool check_name(struct router_local *local, struct base_bytes name, struct change *change)
{
    const struct router_config *config = &local->router->config;
    size_t which = find_changeable(name);
    if (which < CONFIG_COUNT) {
        if (change->wanted[which])
            set_fail(local, name, "') - duplicate parameter");
        bool fits = !change->wanted[which];
        change->wanted[which] = true;
        return fits;
    }
    for (size_t i = 0; i < FACT_COUNT + config->setting_count; i++) {
        if (base_word_is(name,
                         i < FACT_COUNT ? fact_names[i] : config->settings[i - FACT_COUNT].name)) {
            set_fail(local, name, "') - can't set immutable config");
            return false;
        }
    }
    router_local_fail_word(local, "ERR Unknown option or number of arguments for CONFIG SET - '",
                           name, "'");
    return false;
}

/* Whether the value fits. Else the error was replied. */
static bool check_value(struct router_local *local, const struct base_bytes *pair,
                        struct change *change)
{
    size_t which = find_changeable(pair[0]);
    struct base_bytes name = base_bytes_text(changeable[which].name);
    int64_t *value = &change->values[which];
    if (changeable[which].fixed != NULL) {
        bool same = base_word_is(pair[1], changeable[which].fixed);
        if (!same)
            set_fail(local, name, changeable[which].why);
        return same;
    }
    if (!base_number_read(pair[1], value)) {
        set_fail(local, name, "') - argument couldn't be parsed into an integer");
        return false;
    }
    struct range range = *changeable[which].range;
    if (which == CONFIG_SLOWLOG_SLOWER)
        range.min = -1; /* It switches SLOWLOG off, as in Redis. */
    if (*value < range.min || *value > range.max) {
        char why[96];
        (void)snprintf(why, sizeof(why), "') - argument must be between %lld and %lld inclusive",
                       (long long)range.min, (long long)range.max);
        set_fail(local, name, why);
        return false;
    }
    return true;
}

/* Sets all parameters, or none if one is wrong. router/command/users/change.c sets those of the whole cluster. */
void router_local_config_set(struct router_local *local)
{
    struct change change = {0};
    if (local->arg_count % 2 != 0) {
        router_local_fail(local, "ERR syntax error");
        return;
    }
    for (size_t i = 2; i < local->arg_count; i += 2) {
        if (!check_name(local, local->args[i], &change))
            return;
    }
    for (size_t i = 2; i < local->arg_count; i += 2) {
        if (!check_value(local, local->args + i, &change))
            return;
    }
    if (change.wanted[CONFIG_DATABASES])
        local->router->config.databases = (uint32_t)change.values[CONFIG_DATABASES];
    for (size_t i = CONFIG_SCRIPT_TIME; i <= CONFIG_SCRIPT_TIME_OLD_NAME; i++) {
        if (change.wanted[i])
            local->router->config.script_time_max_ms = (uint32_t)change.values[i];
    }
    if (change.wanted[CONFIG_SLOWLOG_SLOWER])
        local->router->config.slowlog_slower_than_us = change.values[CONFIG_SLOWLOG_SLOWER];
    if (change.wanted[CONFIG_TIMEOUT])
        local->router->config.idle_timeout_s = (uint32_t)change.values[CONFIG_TIMEOUT];
    if (change.wanted[CONFIG_SLOWLOG_LENGTH])
        local->router->config.slowlog_entries_max = (uint32_t)change.values[CONFIG_SLOWLOG_LENGTH];
    router_timing_follow_slowlog(local->router);
    if (change.wanted[CONFIG_TRACKED_KEYS])
        local->router->config.tracked_keys_max = (uint32_t)change.values[CONFIG_TRACKED_KEYS];
    if (change.wanted[CONFIG_ACL_LOG_LENGTH])
        router_users_of(local->router)->denials_max = (size_t)change.values[CONFIG_ACL_LOG_LENGTH];
    router_local_ok(local);
}

void router_local_config_resetstat(struct router_local *local)
{
    local->router->stats = (struct router_stats){0};
    local->router->errors = (struct router_errors){0};
    router_activity_clear(&local->router->command_state->activity);
    router_latency_clear(&local->router->command_state->latency);
    router_local_ok(local);
}
