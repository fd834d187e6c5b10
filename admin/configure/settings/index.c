/* The commands `index add`, `index list` and `index remove`. */
#include "admin/cli/frame.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/client/indexes.h"
#include "admin/configure/settings/commands.h"

enum {
    LOOK_INTERVAL_MS = 20,
    LOOK_INTERVAL_MAX_MS = 1000,
    PATIENCE_MS = 60000, /* Without any progress. */
    PERCENT_STEP = 5,
};

#define NO_DATABASE UINT64_MAX
#define STATUS_HELP(done)                                                                          \
    "\n"                                                                                           \
    "Exit status:\n"                                                                               \
    "  0  " done "\n"                                                                              \
    "  1  something did not work\n"                                                                \
    "  2  the command line is wrong, and nothing was done\n"                                       \
    "\n"                                                                                           \
    "Fields of --json:\n" ADMIN_INDEXES_JSON_HELP

struct command {
    struct admin_view view;
    struct admin_target_options where;
    uint64_t database;
    bool detach;
    struct wire_index index;
    struct admin_text shown; /* Describes `index`. */
};

static struct command the_command = {.database = NO_DATABASE};

/* `prefix` NULL: the command line has none. */
static int index_read(struct command *command, const char *prefix)
{
    if (prefix == NULL && command->database == NO_DATABASE)
        return admin_refuse("give a prefix, or --database N, or both. The empty prefix '' stands "
                            "for all keys");
    command->index.database =
        command->database == NO_DATABASE ? WIRE_INDEX_ALL_DATABASES : (uint16_t)command->database;
    const char *flaw = admin_prefix_parse(prefix == NULL ? "" : prefix, &command->index);
    if (flaw != NULL)
        return admin_refuse("%s", flaw);
    command->shown = admin_index_text(&command->index);
    return 0;
}

static bool map_has_index(const struct command *command)
{
    const struct wire_indexes *indexes = &command->view.map.indexes;
    return wire_indexes_find(indexes, &command->index) < indexes->count;
}

static int map_change(struct command *command, bool removes)
{
    const struct admin_change change = admin_change_index(&command->index, removes);
    if (admin_outcome_check(admin_change_send(command->view.status.map, change)) != 0)
        return 1;
    admin_view_refresh_patiently(&command->view);
    return 0;
}

static int json_print(const struct admin_status *status)
{
    struct admin_indexes indexes;
    json_t *json = json_object();
    admin_indexes_of(status, &indexes);
    admin_indexes_json_add(json, &indexes);
    admin_json_print(json);
    return 0;
}

static int finish(struct command *command, int code)
{
    if (code == 0 && admin_is_json)
        json_print(&command->view.status);
    admin_view_close(&command->view);
    return code;
}

/* ---- index add ---- */

static void overlap_warn(const struct command *command)
{
    const struct wire_indexes *indexes = &command->view.map.indexes;
    const struct wire_index *added = &command->index;
    for (const struct wire_index *other = indexes->list; other < indexes->list + indexes->count;
         other++) {
        /* The only database that both may have, or any if both have all. */
        uint8_t database =
            (uint8_t)(added->database < other->database ? added->database : other->database);
        if ((wire_index_covers(other, database, wire_index_prefix(added)) &&
             wire_index_covers(added, database, wire_index_prefix(added))) ||
            (wire_index_covers(added, database, wire_index_prefix(other)) &&
             wire_index_covers(other, database, wire_index_prefix(other)))) {
            admin_harm(ADMIN_IS_DOUBTFUL,
                       "The new index overlaps the index of %s. Keys in both cost two rows.",
                       admin_index_text(other).text);
            return;
        }
    }
}

static int fill_await(struct command *command)
{
    struct admin_wait wait = admin_wait_for(PATIENCE_MS, LOOK_INTERVAL_MS);
    struct admin_indexes indexes;
    uint64_t filled = 0;
    wait.pause_max_ms = LOOK_INTERVAL_MAX_MS;
    wait.quiet_ms = LOOK_INTERVAL_MAX_MS;
    do {
        admin_view_refresh(&command->view);
        admin_indexes_of(&command->view.status, &indexes);
        uint32_t at = wire_indexes_find(&indexes.definitions, &command->index);
        if (at == indexes.definitions.count) /* The nodes that answer may lack the new map. */
            continue;
        if (admin_index_is_ready(&indexes, at)) {
            fprintf(admin_out(), "The index of %s is ready.\n", command->shown.text);
            return 0;
        }
        if (indexes.filled[at] > filled)
            wait.deadline_ms = admin_now_ms() + PATIENCE_MS;
        filled = indexes.filled[at];
        admin_wait_say(&wait, "filling the index: %u%%",
                       admin_index_percent(&indexes, at) / PERCENT_STEP * PERCENT_STEP);
    } while (admin_wait_next(&wait));
    if (!map_has_index(command))
        return admin_fail("another command has removed the index meanwhile");
    return admin_fail(
        "the cluster has the index, but its fill has not advanced for a minute. A shard continues "
        "when it has a leader and its disks have room; %s says what is wrong",
        ADMIN_COMMAND("status"));
}

static int add(struct command *command)
{
    const struct cluster_map *map = &command->view.map;
    bool is_new = !map_has_index(command);
    if (is_new && map->indexes.count == WIRE_INDEXES_MAX)
        return admin_fail("a cluster has at most %d indexes. One index with a shorter prefix can "
                          "replace several; %s shows them",
                          WIRE_INDEXES_MAX, ADMIN_COMMAND("index list"));
    fprintf(admin_out(), is_new ? "New index: %s.\n" : "The cluster has the index of %s.\n",
            command->shown.text);
    admin_json_plan(admin_index_json(&command->index));
    if (is_new)
        overlap_warn(command);
    if (!admin_agree("Add the index?") || (is_new && map_change(command, false /* removes */) != 0))
        return 1;
    if (!command->detach)
        return fill_await(command);
    fprintf(admin_out(), "%s shows how far the shards have filled it.\n",
            ADMIN_COMMAND("index list"));
    return 0;
}

int admin_index_add_main(int argc, char **argv)
{
    struct command *command = &the_command;
    const struct admin_option options[] = {
        {"--database", ADMIN_OPTION_NUMBER, "N", "only in this database, and not in all",
         &command->database, 0, BASE_DATABASES_MAX - 1},
        ADMIN_FLAG_OPTION("--detach", "do not wait until it is filled", &command->detach),
        ADMIN_TARGET_OPTIONS(command->where),
    };
    static const struct admin_usage usage = {
        "torc-admin index add [PREFIX] [--database N] [OPTIONS]",
        "Indexes the names that begin with PREFIX, or all names of one database. SCAN and KEYS "
        "then\n"
        "read only the matching keys if their pattern begins with PREFIX, or with a longer text. "
        "Each\n"
        "new or deleted key under the prefix costs one more row.\n"
        "\n"
        "The shards fill the index while they serve, also if this command is interrupted. Scans "
        "read\n"
        "all keys until then. An index with --database stays with that number, so SWAPDB makes "
        "the\n"
        "shards fill it again. An index without --database needs no new fill.\n"
        "\n"
        "A cluster has at most 16 indexes, and a prefix at most 128 bytes. Write \\xNN for any "
        "byte.\n" STATUS_HELP("the index is ready, or with --detach the cluster has it"),
        "  torc-admin index add tenant:\n"
        "  torc-admin index add --database 3 --detach\n",
        0, 1};
    size_t count;
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, &count);
    if (code >= 0 || (code = index_read(command, count > 0 ? argv[1] : NULL)) != 0)
        return code;
    code = admin_view_open(&command->view, &command->where);
    return finish(command, code == 0 ? add(command) : code);
}

/* ---- index remove ---- */

static int remove_index(struct command *command)
{
    if (!map_has_index(command))
        return admin_fail("the cluster has no index of %s; %s shows its indexes",
                          command->shown.text, ADMIN_COMMAND("index list"));
    admin_json_plan(admin_index_json(&command->index));
    admin_harm(ADMIN_INTERRUPTS_CLIENTS,
               "Scans that need the index of %s will read all keys again.", command->shown.text);
    if (!admin_agree("Remove the index?") || map_change(command, true /* removes */) != 0)
        return 1;
    fprintf(admin_out(),
            "The index of %s is removed. The shards delete its rows in the background.\n",
            command->shown.text);
    return 0;
}

int admin_index_remove_main(int argc, char **argv)
{
    struct command *command = &the_command;
    const struct admin_option options[] = {
        {"--database", ADMIN_OPTION_NUMBER, "N", "the index is only for this database",
         &command->database, 0, BASE_DATABASES_MAX - 1},
        ADMIN_TARGET_OPTIONS(command->where),
    };
    static const struct admin_usage usage = {
        "torc-admin index remove [PREFIX] [--database N] [OPTIONS]",
        "Removes the index that `index add` has made with the same arguments. No key is deleted.\n"
        "The shards delete the rows of the index in the background, also on a full "
        "disk.\n" STATUS_HELP("the index is removed"),
        "  torc-admin index remove tenant:\n", 0, 1};
    size_t count;
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, &count);
    if (code >= 0 || (code = index_read(command, count > 0 ? argv[1] : NULL)) != 0)
        return code;
    code = admin_view_open(&command->view, &command->where);
    return finish(command, code == 0 ? remove_index(command) : code);
}

/* ---- index list ---- */

static int list(struct admin_view *view, char **, bool json)
{
    struct admin_indexes indexes;
    if (json)
        return json_print(&view->status);
    admin_indexes_of(&view->status, &indexes);
    if (indexes.definitions.count == 0)
        printf("The cluster has no index. %s adds one.\n", ADMIN_COMMAND("index add PREFIX"));
    for (uint32_t i = 0; i < indexes.definitions.count; i++) {
        printf("%s: ", admin_index_text(&indexes.definitions.list[i]).text);
        if (admin_index_is_ready(&indexes, i))
            puts("ready");
        else
            printf("filling, %u%%\n", admin_index_percent(&indexes, i));
    }
    if (indexes.definitions.count > 0 || indexes.is_removing)
        printf("Rows of indexes: %s.%s\n", admin_count(indexes.rows).text,
               indexes.is_removing ? " The shards are deleting those of a removed index." : "");
    return 0;
}

int admin_index_list_main(int argc, char **argv)
{
    static const struct admin_usage usage = {
        "torc-admin index list [OPTIONS]",
        "Shows the indexes of names, and how far the shards have filled each. A shard that does "
        "not\n"
        "answer counts as not filled.\n" STATUS_HELP("the indexes are shown"),
        "  torc-admin index list\n", 0, 0};
    return admin_view_main(&usage, &(struct admin_view_command){admin_view_open, .run = list}, argc,
                           argv);
}
