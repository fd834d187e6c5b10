/* The commands `usage` and `quota set`. */
#include "admin/cli/frame.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/cli/table.h"
#include "admin/client/tenants.h"
#include "admin/configure/config/catalog.h"
#include "admin/configure/config/processes.h"
#include "admin/configure/settings/commands.h"
#include "lib/base/minmax.h"
#include "lib/base/number.h"
#include "lib/base/units.h"

/* ---- usage ---- */

static uint64_t number_of(const json_t *row, const char *name)
{
    return (uint64_t)admin_json_get_number(row, name);
}

static void usage_print(const json_t *usage)
{
    struct admin_table stored = admin_table(">database\t>stored\t>quota\t?state");
    struct admin_table used = admin_table("user\t>clients\t>commands/s\t>in/s\t>out/s\t?state");
    const json_t *row;
    size_t i;
    json_array_foreach(json_object_get(usage, "databases"), i, row) admin_table_row(
        &stored, "%lld\t%s\t%s\t%s", admin_json_get_number(row, "database"),
        admin_bytes(number_of(row, "bytes")).text,
        number_of(row, "quota_bytes") == 0 ? "none"
                                           : admin_bytes(number_of(row, "quota_bytes")).text,
        admin_json_get_truth(row, "full") ? "full" : "");
    json_array_foreach(json_object_get(usage, "users"), i, row)
        admin_table_row(&used, "%s\t%s\t%s\t%s\t%s\t%s", admin_json_get_text(row, "user"),
                        admin_count(number_of(row, "clients")).text,
                        admin_count(number_of(row, "commands_per_s")).text,
                        admin_bytes(number_of(row, "bytes_in_per_s")).text,
                        admin_bytes(number_of(row, "bytes_out_per_s")).text,
                        admin_json_get_truth(row, "waits") ? "at its limit" : "");
    admin_table_print(&stored, stdout);
    if (number_of(usage, "missing_shards") > 0)
        printf("These sums lack %s: a shard needs a leader, feature level %d, and time to count.\n",
               admin_counted(number_of(usage, "missing_shards"), "shard").text, CLUSTER_LEVEL_SAFE);
    printf("\n%s", used.row_count > 0
                       ? ""
                       : admin_text("No stored user has a connection. %s shows those users.\n",
                                    ADMIN_COMMAND("user list"))
                             .text);
    admin_table_print(&used, stdout);
    if (admin_json_get_truth(usage, "users_left_out"))
        puts("Routers have left out the users that use least. Their metrics have all.");
}

static int usage_show(struct admin_view *view, char **, bool is_json)
{
    json_t *usage = admin_tenants_json(&view->status, &view->map.quotas);
    if (is_json)
        admin_json_print(json_incref(usage));
    else
        usage_print(usage);
    json_decref(usage);
    return 0;
}

int admin_usage_main(int argc, char **argv)
{
    static const struct admin_usage usage = {
        "torc-admin usage [OPTIONS]",
        "Shows the bytes of each database with its quota, and what the clients of each user use "
        "in\n"
        "all routers together (docs/run/tenants.md).\n" ADMIN_EXIT_HELP "\nFields of --json:\n"
        "  databases[]     database, bytes, quota_bytes (or null), full (it refuses more data)\n"
        "  missing_shards  the shards that the sums lack\n"
        "  users[]         user, clients, commands_per_s, bytes_in_per_s, bytes_out_per_s, and\n"
        "                  waits (it is over a rate). The most commands come first\n"
        "  users_left_out  whether those that use least are missing\n",
        "  torc-admin usage\n", 0, 0};
    return admin_view_main(&usage,
                           &(struct admin_view_command){admin_view_open_to_read, usage_show, NULL},
                           argc, argv);
}

/* ---- quota set ---- */

/* Returns the highest setting `databases` of the routers, and at least the one that a new router would get. */
static uint64_t selectable_count(const struct admin_status *status)
{
    static const char name[] = "databases";
    struct admin_config_processes processes;
    admin_config_processes_find(status, &processes);
    const char *stored = cluster_config_get(&processes.stored.lists[CLUSTER_FOR_ROUTERS], name);
    uint64_t count = admin_config_number(
        stored != NULL ? stored : admin_config_item(CLUSTER_FOR_ROUTERS, name)->preset);
    for (size_t i = 0; i < processes.count; i++) {
        const struct admin_setting_report *row = admin_config_row(&processes.list[i], name);
        count = row == NULL ? count : base_max(count, admin_config_number(row->value));
    }
    admin_config_processes_free(&processes);
    return count;
}

/* The number may be a typing error. But a quota may also be set before its team begins, so this refuses nothing. */
static void unused_warn(const struct admin_view *view, uint8_t database, bool is_empty)
{
    const uint64_t count = selectable_count(&view->status);
    if (database >= count)
        fprintf(
            stderr,
            "warning: Clients cannot SELECT database %u, since the routers have %s. %s adds it.\n",
            database, admin_counted(count, "database").text,
            ADMIN_COMMAND("config set databases=%u", database + 1U));
    else if (is_empty)
        fprintf(stderr, "warning: Database %u has no keys. %s shows those in use.\n", database,
                ADMIN_COMMAND("usage"));
}

static int quota_set(struct admin_view *view, uint8_t database, uint64_t bytes)
{
    const struct admin_databases sums = admin_databases_of(&view->status);
    const uint64_t used = sums.bytes[database];
    int code = admin_level_require(view->map.feature_level, CLUSTER_LEVEL_SAFE, "quotas");
    if (code != 0)
        return code;
    admin_json_plan(ADMIN_JSON("database", database, "bytes", used, "quota_bytes",
                               admin_json_number(bytes != 0, bytes)));
    if (bytes != 0)
        unused_warn(view, database, used == 0 && sums.missing_count == 0);
    if (bytes != 0 && used >= bytes)
        admin_harm(
            ADMIN_INTERRUPTS_CLIENTS,
            "Database %u has %s already, so its clients get errors for writes that add data.",
            database, admin_bytes(used).text);
    if (!admin_agree("Set the quota?") ||
        admin_outcome_check(admin_change_send(&view->map, admin_change_quota(database, bytes))) !=
            0)
        return 1;
    fprintf(admin_out(), "Database %u has %s, and %s%s.\n", database, admin_bytes(used).text,
            bytes == 0 ? "no quota" : "a quota of ", bytes == 0 ? "" : admin_bytes(bytes).text);
    return 0;
}

int admin_quota_set_main(int argc, char **argv)
{
    static struct admin_view view;
    static struct admin_target_options where;
    const struct admin_option options[] = {ADMIN_TARGET_OPTIONS(where)};
    static const struct admin_usage usage = {
        "torc-admin quota set DATABASE SIZE [OPTIONS]",
        "Limits the bytes of a database's keys and values. Once it has so many, commands that add\n"
        "data get an error, while reads and deletes continue. The size 0 removes the quota.\n"
        "`torc-admin usage` shows all quotas (docs/run/tenants.md#quotas).\n" ADMIN_EXIT_HELP,
        "  torc-admin quota set 3 10GiB\n", 2, 2};
    int64_t database;
    uint64_t bytes;
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, &(size_t){0});
    if (code >= 0)
        return code;
    if (!base_number_read(base_bytes_text(argv[1]), &database) || database < 0 ||
        database >= BASE_DATABASES_MAX)
        return admin_refuse("a database has a number from 0 to %d, and not '%s'",
                            BASE_DATABASES_MAX - 1, argv[1]);
    const char *flaw = base_units_read((struct base_units_form){.quantity = BASE_BYTES, .bare = 1},
                                       argv[2], &bytes);
    if (flaw != NULL)
        return admin_refuse("the size '%s' %s; write it as in 10GiB", argv[2], flaw);
    code = admin_view_open(&view, &where);
    code = code == 0 ? quota_set(&view, (uint8_t)database, bytes) : code;
    admin_view_close(&view);
    return code;
}
