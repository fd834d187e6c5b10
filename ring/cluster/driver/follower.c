#include "ring/cluster/driver/follower.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/log.h"
#include "lib/base/settings_stored.h"
#include "lib/base/version.h"
#include "lib/wire/map.pb-c.h"

enum { WHO_SIZE = 128, ROWS_MAX = BASE_SETTINGS_COUNT_MAX + CLUSTER_CONFIG_SETTINGS_MAX };

static const char unknown_text[] = "version " TORC_VERSION " has no such setting";

/* The driver has told this about a setting. */
struct told {
    char failure[BASE_SETTINGS_REFUSAL_SIZE], override[BASE_SETTINGS_NUMBER_SIZE];
};

struct cluster_follower {
    struct base_settings *settings;
    enum cluster_program program;
    char who[WHO_SIZE];
    struct cluster_config config;
    struct base_settings_outcome outcomes[BASE_SETTINGS_COUNT_MAX];
    struct told told[BASE_SETTINGS_COUNT_MAX];
    uint8_t report[CLUSTER_FOLLOWER_REPORT_SIZE_MAX];
};

struct cluster_follower *cluster_follower_new(struct base_settings *settings,
                                              enum cluster_program program)
{
    struct cluster_follower *follower = base_alloc_zero(base_allocator_system(), sizeof(*follower));
    follower->settings = settings;
    follower->program = program;
    return follower;
}

void cluster_follower_free(struct cluster_follower *follower)
{
    if (follower == NULL)
        return;
    cluster_config_fini(&follower->config, base_allocator_system());
    base_free(base_allocator_system(), follower, sizeof(*follower));
}

void cluster_follower_name(struct cluster_follower *follower, const char *who)
{
    snprintf(follower->who, sizeof(follower->who), "%s", who);
}

static const struct cluster_stored_list *list_of(const struct cluster_follower *follower)
{
    return &follower->config.lists[follower->program];
}

static bool is_known(const struct cluster_follower *follower, const char *name)
{
    return base_settings_find(follower->settings, name) < base_settings_count(follower->settings);
}

static size_t index_of(const struct cluster_follower *follower, const char *name)
{
    TORC_ASSERT(is_known(follower, name));
    return base_settings_find(follower->settings, name);
}

/* ---- Taking ---- */

static void log_refusal(const struct cluster_follower *follower, const char *name, const char *why)
{
    char quoted[2 * BASE_SETTINGS_REFUSAL_SIZE];
    base_log(BASE_LOG_WARN, "setting_refused",
             "%s name=%s why=%s remedy=\"remove the cause, or change the setting with `torc-admin "
             "config`; the process runs without the value meanwhile\"",
             follower->who, name, base_log_quote(quoted, sizeof(quoted), why, strlen(why)));
}

static void log_outcome(const struct cluster_follower *follower, size_t i)
{
    const struct base_settings_outcome *outcome = &follower->outcomes[i];
    const char *name = base_settings_name(follower->settings, i);
    char value[BASE_SETTINGS_STORED_SIZE], quoted[2 * BASE_SETTINGS_STORED_SIZE];
    base_settings_value(follower->settings, i, value, sizeof(value));
    if (outcome->refusal[0] != '\0')
        log_refusal(follower, name, outcome->refusal);
    if (outcome->changed)
        base_log(BASE_LOG_INFO, "setting_changed", "%s name=%s value=%s source=%s", follower->who,
                 name, base_log_quote(quoted, sizeof(quoted), value, strlen(value)),
                 base_settings_source(follower->settings, i));
    if (outcome->pending[0] != '\0')
        base_log(
            BASE_LOG_INFO, "setting_pending", "%s name=%s value=%s", follower->who, name,
            base_log_quote(quoted, sizeof(quoted), outcome->pending, strlen(outcome->pending)));
}

bool cluster_follower_take(struct cluster_follower *follower, const struct cluster_config *config,
                           bool is_starting)
{
    /* A start also applies what was pending. */
    if (cluster_config_equal(&follower->config, config) && (!is_starting || config->version == 0))
        return false;
    cluster_config_copy(&follower->config, config, base_allocator_system());
    const struct cluster_stored_list *list = list_of(follower);
    const char *values[BASE_SETTINGS_COUNT_MAX] = {NULL};
    for (size_t i = 0; i < list->count; i++) {
        const struct cluster_stored_setting *setting = &list->settings[i];
        if (is_known(follower, setting->name))
            values[index_of(follower, setting->name)] = setting->value;
        else
            log_refusal(follower, setting->name, unknown_text);
    }
    base_settings_take_stored(follower->settings, values, is_starting, follower->outcomes);
    for (size_t i = 0; i < base_settings_count(follower->settings); i++)
        log_outcome(follower, i);
    return true;
}

const struct cluster_config *cluster_follower_config(const struct cluster_follower *follower)
{
    return &follower->config;
}

bool cluster_follower_changed(const struct cluster_follower *follower, const char *name)
{
    return follower->outcomes[index_of(follower, name)].changed;
}

void cluster_follower_fail(struct cluster_follower *follower, const char *name, const char *why)
{
    struct told *told = &follower->told[index_of(follower, name)];
    if (why[0] != '\0' && told->failure[0] == '\0')
        log_refusal(follower, name, why);
    snprintf(told->failure, sizeof(told->failure), "%s", why);
}

void cluster_follower_override(struct cluster_follower *follower, const char *name,
                               const char *value)
{
    struct told *told = &follower->told[index_of(follower, name)];
    snprintf(told->override, sizeof(told->override), "%s", value);
}

/* ---- The report ---- */

struct report {
    Torc__Wire__ConfigReport message;
    Torc__Wire__SettingReport rows[ROWS_MAX], *list[ROWS_MAX];
    char values[BASE_SETTINGS_COUNT_MAX][BASE_SETTINGS_STORED_SIZE];
};

static char *borrow(const char *text)
{
    return (char *)(uintptr_t)text;
}

static Torc__Wire__SettingReport *add_row(struct report *report, const char *name)
{
    size_t at = report->message.n_settings++;
    torc__wire__setting_report__init(&report->rows[at]);
    report->rows[at].name = borrow(name);
    return report->list[at] = &report->rows[at];
}

static void add_setting(struct cluster_follower *follower, size_t i, struct report *report)
{
    const struct base_settings_item *item = base_settings_item(follower->settings, i);
    struct base_settings_outcome *outcome = &follower->outcomes[i];
    struct told *told = &follower->told[i];
    bool is_overridden = told->override[0] != '\0';
    if (base_settings_has_default(follower->settings, i) && !is_overridden &&
        outcome->pending[0] == '\0' && cluster_config_get(list_of(follower), item->name) == NULL)
        return;
    base_settings_value(follower->settings, i, report->values[i], sizeof(report->values[i]));
    Torc__Wire__SettingReport *row = add_row(report, item->name);
    row->value = is_overridden ? told->override : report->values[i];
    row->source =
        borrow(is_overridden ? "CONFIG SET" : base_settings_source(follower->settings, i));
    row->pending = outcome->pending;
    row->refusal = outcome->refusal[0] != '\0' ? outcome->refusal : told->failure;
    row->is_local = item->storage == BASE_SETTINGS_LOCAL;
}

static void add_settings(struct cluster_follower *follower, bool are_local, struct report *report)
{
    for (size_t i = 0; i < base_settings_count(follower->settings); i++) {
        if ((base_settings_item(follower->settings, i)->storage == BASE_SETTINGS_LOCAL) ==
            are_local)
            add_setting(follower, i, report);
    }
}

struct base_bytes cluster_follower_report(struct cluster_follower *follower, const char *http)
{
    const struct cluster_stored_list *list = list_of(follower);
    struct report *report = base_alloc(base_allocator_system(), sizeof(*report));
    torc__wire__config_report__init(&report->message);
    report->message.version = follower->config.version;
    report->message.program_version = borrow(TORC_VERSION);
    report->message.http = borrow(http);
    report->message.settings = report->list;
    add_settings(follower, false /* are_local */, report);
    for (size_t i = 0; i < list->count; i++) {
        if (!is_known(follower, list->settings[i].name))
            add_row(report, list->settings[i].name)->refusal = borrow(unknown_text);
    }
    add_settings(follower, true /* are_local */,
                 report); /* They matter least, so they are cut first. */
    while (torc__wire__config_report__get_packed_size(&report->message) > sizeof(follower->report))
        report->message.n_settings--;
    size_t size = torc__wire__config_report__pack(&report->message, follower->report);
    base_free(base_allocator_system(), report, sizeof(*report));
    return base_bytes_of(follower->report, size);
}
