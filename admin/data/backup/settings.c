#include "admin/data/backup/settings.h"

#include <stdlib.h>
#include <string.h>

#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/client/indexes.h"
#include "admin/configure/config/plan.h"
#include "admin/configure/config/processes.h"
#include "lib/base/assert.h"
#include "router/resp/keyspace_letters.h"

struct comparison {
    const struct admin_cluster_name *name;
    json_t *differences, *commands;
    /* The command that is being written. NULL: none. */
    FILE *command;
    char *text;
    size_t size, argument_count;
};

/* ---- Commands ---- */

static void command_begin(struct comparison *comparison)
{
    comparison->command = open_memstream(&comparison->text, &comparison->size);
    TORC_ASSERT(comparison->command != NULL);
    comparison->argument_count = 0;
}

/* Adds the options that name the cluster, so that a pasted command cannot change the source. */
static void command_end(struct comparison *comparison)
{
    if (comparison->command == NULL)
        return;
    if (comparison->name != NULL) {
        fprintf(comparison->command, " %s ", comparison->name->option);
        admin_word_write(comparison->name->value, comparison->command);
    }
    fclose(comparison->command);
    char *plain = comparison->text;
    command_begin(comparison);
    admin_command_write(plain, strlen(plain), comparison->command);
    fclose(comparison->command);
    json_array_append_new(comparison->commands, json_string(comparison->text));
    free(comparison->text);
    free(plain);
    comparison->command = NULL;
}

/* Some settings are only valid together, so one command takes as many as it can. */
static void argument_add(struct comparison *comparison, const char *command, const char *argument)
{
    if (comparison->argument_count == ADMIN_CONFIG_ARGUMENTS_MAX)
        command_end(comparison);
    if (comparison->command == NULL) {
        command_begin(comparison);
        fprintf(comparison->command, "torc-admin %s", command);
    }
    fputc(' ', comparison->command);
    admin_word_write(argument, comparison->command);
    comparison->argument_count++;
}

/* ---- Differences ---- */

/* A value is NULL if it is not stored. Returns false, and adds nothing, if the values are equal. */
static bool difference_add(struct comparison *comparison, const char *name, const char *whom,
                           const char *source, const char *here)
{
    if (source != NULL && here != NULL && strcmp(source, here) == 0)
        return false;
    ADMIN_JSON_APPEND(comparison->differences, "name", name, "for", whom, "source", source, "here",
                      here);
    return true;
}

static void limit_compare(struct comparison *comparison, const char *name, const char *option,
                          uint32_t source, uint32_t here)
{
    if (!difference_add(comparison, name, "cluster", admin_size_word(source).text,
                        admin_size_word(here).text))
        return;
    argument_add(comparison, "limits", option);
    argument_add(comparison, "limits", admin_size_word(source).text);
}

static void limits_compare(struct comparison *comparison, const struct admin_saved_settings *saved,
                           const struct admin_saved_settings *own)
{
    const struct wire_limits *source = &saved->limits, *here = &own->limits;
    limit_compare(comparison, "key_size_max", "--key-size-max", source->key_size_max,
                  here->key_size_max);
    limit_compare(comparison, "value_size_max", "--value-size-max", source->value_size_max,
                  here->value_size_max);
    limit_compare(comparison, "request_size_max", "--request-size-max", source->request_size_max,
                  here->request_size_max);
    if (saved->string_size_max != 0)
        limit_compare(comparison, "string_size_max", "--string-size-max",
                      admin_settings_string_size_max(saved), admin_settings_string_size_max(own));
    command_end(comparison);
}

static void lists_compare(struct comparison *comparison, const char *whom,
                          const struct admin_saved_list *source,
                          const struct admin_saved_list *here)
{
    struct admin_text command = admin_text("config unset --for %s", whom);
    for (uint32_t i = 0; i < here->count; i++) {
        const struct cluster_stored_setting *setting = &here->settings[i];
        if (admin_saved_list_get(source, setting->name) == NULL &&
            difference_add(comparison, setting->name, whom, NULL, setting->value))
            argument_add(comparison, command.text, setting->name);
    }
    command_end(comparison);
    command = admin_text("config set --for %s", whom);
    for (uint32_t i = 0; i < source->count; i++) {
        const struct cluster_stored_setting *setting = &source->settings[i];
        if (difference_add(comparison, setting->name, whom, setting->value,
                           admin_saved_list_get(here, setting->name)))
            argument_add(comparison, command.text,
                         admin_text("%s=%s", setting->name, setting->value).text);
    }
    command_end(comparison);
}

/* Adds the indexes that only `indexes` has. */
static void indexes_compare(struct comparison *comparison, const struct wire_indexes *indexes,
                            const struct wire_indexes *others, bool are_here)
{
    const char *command = are_here ? "index remove" : "index add";
    for (const struct wire_index *index = indexes->list; index < indexes->list + indexes->count;
         index++) {
        if (wire_indexes_find(others, index) < others->count)
            continue;
        struct admin_text text = admin_index_text(index);
        (void)difference_add(comparison, "index", "cluster", are_here ? NULL : text.text,
                             are_here ? text.text : NULL);
        if (index->prefix_size > 0 || index->database == WIRE_INDEX_ALL_DATABASES)
            argument_add(comparison, command, admin_prefix_spell(index).text);
        if (index->database != WIRE_INDEX_ALL_DATABASES) {
            text = admin_text("%u", index->database);
            argument_add(comparison, command, "--database");
            argument_add(comparison, command, text.text);
        }
        command_end(comparison);
    }
}

static void quota_compare(struct comparison *comparison, uint32_t database, uint64_t source,
                          uint64_t here)
{
    if (source == here)
        return;
    (void)difference_add(comparison, "quota", admin_text("database %u", database).text,
                         source != 0 ? admin_size_word(source).text : NULL,
                         here != 0 ? admin_size_word(here).text : NULL);
    argument_add(comparison, admin_text("quota set %u", database).text,
                 source != 0 ? admin_size_word(source).text : "0");
    command_end(comparison);
}

/* Only a Redis client can change this setting, and the tool knows neither its router nor its password. */
static const char events_name[] = "notify-keyspace-events";

static void events_compare(struct comparison *comparison, uint32_t source, uint32_t here)
{
    char source_text[sizeof(RESP_KEYSPACE_LETTERS)], here_text[sizeof(RESP_KEYSPACE_LETTERS)];
    resp_keyspace_spell(source, source_text);
    resp_keyspace_spell(here, here_text);
    if (source != here)
        (void)difference_add(comparison, events_name, "cluster", source != 0 ? source_text : NULL,
                             here != 0 ? here_text : NULL);
}

static struct comparison compare(const struct admin_saved_settings *source,
                                 const struct admin_saved_settings *here,
                                 const struct admin_cluster_name *name)
{
    struct comparison comparison = {
        .name = name, .differences = json_array(), .commands = json_array()};
    if (source->limits.key_size_max != 0)
        limits_compare(&comparison, source, here);
    if (source->has_stored) {
        for (enum cluster_program program = 0; program < CLUSTER_PROGRAMS; program++)
            lists_compare(&comparison, admin_config_all(program), &source->lists[program],
                          &here->lists[program]);
        for (uint32_t i = 0; i < BASE_DATABASES_MAX; i++)
            quota_compare(&comparison, i, source->quotas[i], here->quotas[i]);
        events_compare(&comparison, source->keyspace_events, here->keyspace_events);
        indexes_compare(&comparison, &here->indexes, &source->indexes, true /* are_here */);
        indexes_compare(&comparison, &source->indexes, &here->indexes, false /* are_here */);
    }
    return comparison;
}

json_t *admin_settings_compare(const struct admin_saved_settings *source,
                               const struct cluster_map *map, enum admin_settings_way way,
                               const struct admin_cluster_name *name)
{
    static struct admin_saved_settings own, planned;
    admin_saved_settings_of_map(map, &own);
    admin_settings_plan(source, map, way, &planned);
    const struct comparison copied = compare(&planned, &own, name);
    const struct comparison left = compare(source, &planned, name);
    json_decref(copied.commands);
    return ADMIN_JSON("known", source->has_stored, "copied", copied.differences, "differences",
                      left.differences, "commands", left.commands);
}

/* ---- Printing ---- */

static const char *text_of(const json_t *difference, const char *field, const char *if_null)
{
    const char *text = admin_json_get_text(difference, field);
    return text != NULL ? text : if_null;
}

/* Returns the source's value of notify-keyspace-events if that is among the differences, or else NULL. */
static const char *differences_print(const json_t *differences, const char *heading, FILE *out)
{
    const char *events = NULL;
    if (json_array_size(differences) > 0)
        fputs(heading, out);
    for (size_t i = 0; i < json_array_size(differences); i++) {
        const json_t *difference = json_array_get(differences, i);
        const char *name = text_of(difference, "name", "");
        fprintf(out, "  %s of the %s: %s in the source, %s here\n", name,
                text_of(difference, "for", ""), text_of(difference, "source", "not stored"),
                text_of(difference, "here", "not stored"));
        if (strcmp(name, events_name) == 0)
            events = text_of(difference, "source", "");
    }
    return events;
}

void admin_settings_print(const json_t *comparison, FILE *out)
{
    const json_t *commands = json_object_get(comparison, "commands");
    if (!admin_json_get_truth(comparison, "known"))
        fputs("The source's stored settings are not known, so they may differ from this "
              "cluster's.\n",
              out);
    (void)differences_print(json_object_get(comparison, "copied"),
                            "This cluster gets these settings of the source:\n", out);
    const char *events = differences_print(
        json_object_get(comparison, "differences"),
        "This cluster keeps its own settings, which differ from the source's:\n", out);
    if (json_array_size(commands) > 0)
        fputs("To apply the source's values, run:\n", out);
    for (size_t i = 0; i < json_array_size(commands); i++)
        fprintf(out, "  %s\n", json_string_value(json_array_get(commands, i)));
    if (events != NULL)
        fprintf(out, "For the source's notifications, send a router: CONFIG SET %s '%s'\n",
                events_name, events);
}
