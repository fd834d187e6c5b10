#include "admin/configure/config/plan.h"

#include <inttypes.h>
#include <string.h>

#include "admin/cli/report.h"
#include "admin/configure/config/catalog.h"
#include "lib/base/assert.h"
#include "lib/base/units.h"

static_assert((int)BASE_SETTINGS_STORED_SIZE == (int)CLUSTER_CONFIG_VALUE_SIZE,
              "a value has one limit");

static const struct base_units_form duration_form = {.quantity = BASE_MILLISECONDS};

/* ---- Edits ---- */

static bool has_edit(const struct admin_config_plan *plan, enum cluster_program program,
                     const char *name)
{
    for (size_t i = 0; i < plan->count; i++) {
        if (plan->edits[i].program == program && strcmp(plan->edits[i].setting.name, name) == 0)
            return true;
    }
    return false;
}

/* `value` is NULL for an unset. */
static int add_edit(struct admin_config_plan *plan, enum cluster_program program, const char *name,
                    const char *value)
{
    if (has_edit(plan, program, name))
        return admin_refuse("%s is named twice", name);
    TORC_ASSERT(plan->count < ADMIN_CONFIG_EDITS_MAX);
    struct admin_config_edit *edit = &plan->edits[plan->count++];
    *edit = (struct admin_config_edit){.program = program, .unsets = value == NULL};
    ADMIN_STORE(edit->setting.name, "%s", name);
    ADMIN_STORE(edit->setting.value, "%s", value == NULL ? "" : value);
    return 0;
}

static int refuse_local(const char *name)
{
    return admin_refuse(
        "the cluster does not store %s; set it with torc-setup, or in the settings "
        "file of each process%s",
        name,
        strncmp(name, "http.", strlen("http.")) == 0
            ? admin_text(". %s turns metrics on everywhere", ADMIN_COMMAND("config set metrics=on"))
                  .text
            : "");
}

static int refuse_value(struct base_settings *table, size_t i, const char *value)
{
    static struct base_settings_outcome outcomes[BASE_SETTINGS_COUNT_MAX];
    const char *values[BASE_SETTINGS_COUNT_MAX] = {NULL};
    values[i] = value;
    base_settings_take_stored(table, values, true /* is_starting */, outcomes);
    return admin_refuse("%s cannot be '%s'; %s", base_settings_name(table, i), value,
                        outcomes[i].refusal);
}

int admin_config_plan_set(struct admin_config_plan *plan, unsigned programs, const char *name,
                          const char *value)
{
    size_t before = plan->count;
    for (enum cluster_program program = 0; program < CLUSTER_PROGRAMS; program++) {
        const struct base_settings_item *item = admin_config_item(program, name);
        struct base_settings *table = admin_config_table(program);
        char spelled[BASE_SETTINGS_STORED_SIZE];
        if ((programs & 1U << program) == 0 || item == NULL)
            continue;
        if (item->storage == BASE_SETTINGS_LOCAL)
            return refuse_local(name);
        if (!base_settings_spell(table, base_settings_find(table, name), value, spelled))
            return refuse_value(table, base_settings_find(table, name), value);
        if (strlen(value) >= sizeof(spelled) || !cluster_config_fits(name, spelled))
            return admin_refuse("a stored value has at most %zu printable characters",
                                sizeof(spelled) - 1);
        int code = add_edit(plan, program, name, spelled);
        if (code != 0)
            return code;
    }
    return plan->count > before ? 0 : admin_config_refuse_name(programs, name);
}

int admin_config_plan_unset(struct admin_config_plan *plan, unsigned programs, const char *name,
                            const struct cluster_config *stored)
{
    size_t before = plan->count;
    for (enum cluster_program program = 0; program < CLUSTER_PROGRAMS; program++) {
        const struct base_settings_item *item = admin_config_item(program, name);
        bool is_stored = cluster_config_get(&stored->lists[program], name) != NULL;
        if ((programs & 1U << program) == 0 || (item == NULL && !is_stored))
            continue;
        int code = !is_stored && item->storage == BASE_SETTINGS_LOCAL
                       ? refuse_local(name)
                       : add_edit(plan, program, name, NULL);
        if (code != 0)
            return code;
    }
    return plan->count > before ? 0 : admin_config_refuse_name(programs, name);
}

/* ---- Relations ---- */

/* Does what a process without local values would do. The table then has the values. */
static void try_list(enum cluster_program program, const struct cluster_stored_list *list,
                     struct base_settings_outcome *ret_outcomes)
{
    struct base_settings *table = admin_config_table(program);
    const char *values[BASE_SETTINGS_COUNT_MAX] = {NULL};
    for (size_t i = 0; i < base_settings_count(table); i++)
        values[i] = cluster_config_get(list, base_settings_name(table, i));
    base_settings_take_stored(table, values, true /* is_starting */, ret_outcomes);
}

/* A value that a later version has stored may look wrong to this one, and must not block other changes. */
static int check_list(const struct admin_config_plan *plan, enum cluster_program program,
                      const struct cluster_config *stored, const struct cluster_config *next)
{
    static struct base_settings_outcome before[BASE_SETTINGS_COUNT_MAX],
        after[BASE_SETTINGS_COUNT_MAX];
    const struct base_settings *table = admin_config_table(program);
    try_list(program, &stored->lists[program], before);
    try_list(program, &next->lists[program], after);
    for (size_t i = 0; i < base_settings_count(table); i++) {
        if (after[i].refusal[0] != '\0' &&
            (before[i].refusal[0] == '\0' || has_edit(plan, program, base_settings_name(table, i))))
            return admin_refuse("%s. One command can change several settings", after[i].refusal);
    }
    return 0;
}

static uint64_t duration_of(enum cluster_program program, const char *name)
{
    const struct base_settings *table = admin_config_table(program);
    char text[BASE_SETTINGS_NUMBER_SIZE];
    uint64_t ms = 0;
    base_settings_value(table, base_settings_find(table, name), text, sizeof(text));
    bool is_duration = base_units_read(duration_form, text, &ms) == NULL;
    TORC_ASSERT(is_duration);
    return ms;
}

/* Routers cut their timeout to what the nodes allow, so a longer one would have no effect. */
static int check_timeouts(const struct admin_config_plan *plan)
{
    uint64_t timeout_ms = duration_of(CLUSTER_FOR_ROUTERS, "request_timeout_ms");
    uint64_t most_ms = duration_of(CLUSTER_FOR_NODES, "request_time_max_ms");
    if (timeout_ms <= most_ms - most_ms / 8 ||
        !(has_edit(plan, CLUSTER_FOR_ROUTERS, "request_timeout_ms") ||
          has_edit(plan, CLUSTER_FOR_NODES, "request_time_max_ms")))
        return 0;
    return admin_refuse("the routers' request_timeout_ms (%" PRIu64
                        "ms) must be at most 7/8 of the "
                        "nodes' request_time_max_ms (%" PRIu64 "ms). One command can change both",
                        timeout_ms, most_ms);
}

int admin_config_plan_check(const struct admin_config_plan *plan,
                            const struct cluster_config *stored)
{
    struct cluster_config next = {0};
    int code = 0;
    cluster_config_copy(&next, stored, base_allocator_system());
    for (size_t i = 0; code == 0 && i < plan->count; i++) {
        const struct admin_config_edit *edit = &plan->edits[i];
        if (!cluster_config_put(&next.lists[edit->program], edit->setting.name,
                                edit->unsets ? NULL : edit->setting.value, base_allocator_system()))
            code = admin_refuse("the cluster stores at most %d settings for %s",
                                CLUSTER_CONFIG_SETTINGS_MAX, admin_config_all(edit->program));
    }
    for (enum cluster_program program = 0; code == 0 && program < CLUSTER_PROGRAMS; program++)
        code = check_list(plan, program, stored, &next);
    cluster_config_fini(&next, base_allocator_system());
    return code != 0 ? code : check_timeouts(plan);
}
