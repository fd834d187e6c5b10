/* The command `config get`. */
#include <string.h>

#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/cli/table.h"
#include "admin/client/view.h"
#include "admin/configure/config/catalog.h"
#include "admin/configure/config/commands.h"
#include "admin/configure/config/processes.h"
#include "admin/configure/config/survey.h"

enum { NAMES_MAX = 32 };

struct question {
    unsigned programs;
    bool all;
    char **names;
    size_t name_count;
};

/* ---- Rows ---- */

static void add_row(json_t *rows, const struct cluster_config *stored, enum cluster_program program,
                    const char *name)
{
    const struct base_settings_item *item = admin_config_item(program, name);
    ADMIN_JSON_APPEND(rows, "name", name, "for", admin_config_all(program), "stored",
                      cluster_config_get(&stored->lists[program], name), "default",
                      item != NULL ? item->preset : NULL, "applies",
                      admin_config_applies(program, name));
}

static int add_named(json_t *rows, const struct cluster_config *stored, unsigned programs,
                     const char *name)
{
    size_t before = json_array_size(rows);
    for (enum cluster_program program = 0; program < CLUSTER_PROGRAMS; program++) {
        if ((programs & 1U << program) != 0 &&
            (admin_config_item(program, name) != NULL ||
             cluster_config_get(&stored->lists[program], name) != NULL))
            add_row(rows, stored, program, name);
    }
    return json_array_size(rows) > before ? 0 : admin_config_refuse_name(programs, name);
}

/* Adds the stored settings, and with `all` the others that can be stored. */
static void add_program(json_t *rows, const struct cluster_config *stored,
                        enum cluster_program program, bool all)
{
    const struct cluster_stored_list *list = &stored->lists[program];
    const struct base_settings *table = admin_config_table(program);
    for (size_t i = 0; i < list->count; i++)
        add_row(rows, stored, program, list->settings[i].name);
    for (size_t i = 0; all && i < base_settings_count(table); i++) {
        const struct base_settings_item *item = base_settings_item(table, i);
        if (item->storage != BASE_SETTINGS_LOCAL && cluster_config_get(list, item->name) == NULL)
            add_row(rows, stored, program, item->name);
    }
}

static int add_rows(json_t *rows, const struct cluster_config *stored,
                    const struct question *question)
{
    int code = 0;
    for (size_t i = 0; code == 0 && i < question->name_count; i++)
        code = add_named(rows, stored, question->programs, question->names[i]);
    for (enum cluster_program program = 0; program < CLUSTER_PROGRAMS; program++) {
        if (question->name_count == 0 && (question->programs & 1U << program) != 0)
            add_program(rows, stored, program, question->all);
    }
    return code;
}

/* ---- Text ---- */

static const char *cell(const json_t *row, const char *field)
{
    const char *text = admin_json_get_text(row, field);
    return text == NULL || text[0] == '\0' ? "-" : text;
}

static enum cluster_program program_of(const json_t *row)
{
    return strcmp(cell(row, "for"), admin_config_all(CLUSTER_FOR_NODES)) == 0 ? CLUSTER_FOR_NODES
                                                                              : CLUSTER_FOR_ROUTERS;
}

static void print_table(const json_t *rows)
{
    struct admin_table table = admin_table("SETTING\tFOR\tSTORED\tDEFAULT\tAPPLIES");
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        const struct base_settings_item *item =
            admin_config_item(program_of(row), cell(row, "name"));
        admin_table_row(&table, "%s\t%s\t%s\t%s\t%s", cell(row, "name"), cell(row, "for"),
                        cell(row, "stored"), cell(row, "default"),
                        item != NULL && item->storage == BASE_SETTINGS_LOCAL
                            ? "only from a file or --set"
                            : cell(row, "applies"));
    }
    admin_table_print(&table, stdout);
}

static void print_process(const struct admin_config_process *process, const char *name)
{
    const struct admin_setting_report *row = admin_config_row(process, name);
    printf("  %s %s: ", admin_config_one(process->program), process->name);
    if (process->report == NULL)
        printf("unknown, since it takes part in nothing");
    else if (row == NULL)
        printf("the default");
    else if (row->source[0] != '\0')
        printf("%s (%s)", row->value[0] != '\0' ? row->value : "empty", row->source);
    else
        printf("none");
    if (row != NULL && row->pending[0] != '\0')
        printf(", %s after a restart", row->pending);
    if (process->report != NULL && process->report->http[0] != '\0' && strcmp(name, "metrics") == 0)
        printf(", at http://%s/metrics", process->report->http);
    if (row != NULL && row->refusal[0] != '\0')
        printf("; %s", row->refusal);
    printf("\n");
}

static void print_processes(const struct admin_status *status, const json_t *rows)
{
    struct admin_config_processes all;
    admin_config_processes_find(status, &all);
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        if (i == 0 || strcmp(cell(row, "name"), cell(json_array_get(rows, i - 1), "name")) != 0)
            printf("\n%s in force:\n", cell(row, "name"));
        for (size_t p = 0; p < all.count; p++) {
            if (all.list[p].program == program_of(row))
                print_process(&all.list[p], cell(row, "name"));
        }
    }
    admin_config_processes_free(&all);
}

static void print_text(const struct admin_view *view, const struct question *question,
                       const json_t *rows)
{
    static struct admin_config_notes notes;
    if (json_array_size(rows) > 0)
        print_table(rows);
    else
        printf("No setting is stored. %s lists those that can be.\n",
               ADMIN_COMMAND("config get --all"));
    if (question->name_count > 0) {
        print_processes(&view->status, rows);
        return;
    }
    admin_config_notes_find(&view->status, &notes);
    for (size_t i = 0; i < notes.count; i++)
        printf("%s%s\n", i == 0 ? "\n" : "", notes.texts[i].text);
}

int admin_config_get_main(int argc, char **argv)
{
    static struct admin_view view;
    struct admin_target_options where = {0};
    struct question question = {.names = argv + 1};
    const char *whom = NULL;
    bool json = false;
    const struct admin_option options[] = {
        ADMIN_FLAG_OPTION("--all", "every setting that can be stored", &question.all),
        ADMIN_CONFIG_FOR_OPTION(whom),
        ADMIN_TARGET_OPTIONS(where),
        ADMIN_FLAG_OPTION("--json", "for programs", &json),
    };
    static const struct admin_usage usage = {
        "torc-admin config get [NAME...] [OPTIONS]",
        "Shows the settings that the cluster stores, and where nodes or routers differ or await a\n"
        "restart. With names, it shows the value that each process has, and its source.\n"
        "\n"
        "Exit status:\n"
        "  0  the settings are shown\n"
        "  1  no node answers\n"
        "  2  the command line is wrong\n"
        "\n"
        "Fields of --json:\n"
        "  settings[]  the rows of the table: name, for, stored, default, "
        "applies\n" ADMIN_CONFIG_JSON_HELP,
        "  torc-admin config get\n"
        "  torc-admin config get log.level metrics\n",
        0, NAMES_MAX};
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, &question.name_count);
    if (code >= 0)
        return code;
    code = admin_config_programs_read(whom, &question.programs);
    if (code != 0)
        return code;
    json_t *rows = json_array();
    code = admin_view_open(&view, &where);
    if (code == 0)
        code = add_rows(rows, &view.map.config, &question);
    if (code == 0 && json) {
        json_t *all = admin_config_json(&view.status);
        json_object_set(all, "settings", rows);
        admin_json_print(all);
    } else if (code == 0) {
        print_text(&view, &question, rows);
    }
    json_decref(rows);
    admin_view_close(&view);
    return code;
}
