/*
 * admin/inspect/largest/largest -- `largest`. It reads for a fixed time, whatever the size of the cluster.
 *
 * A large key makes its vnode stand out, so the fullest vnodes come first, for half of the time at most. But those are no
 * fair sample of the prefixes. So the shards then take turns to list the other keys, in the order of their hashes. Only
 * these stand for the keys that stay unread.
 */
#include <stdlib.h>

#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/cli/table.h"
#include "admin/cli/wait.h"
#include "admin/client/figures.h"
#include "admin/client/view.h"
#include "admin/inspect/largest/commands.h"
#include "admin/inspect/largest/tally.h"
#include "lib/base/assert.h"
#include "lib/base/key.h"

enum {
    EXIT_INCOMPLETE = 3,
    LIMIT = 10,
    LIMIT_MAX = 100000,
    TIME_MS = 5000,
    TIME_MAX_MS = 86400000,
    DEPTH_MAX = 100
};

enum { FULLEST_MAX = 64, FAILURES_MAX = 3, RETRY_PAUSE_MS = 200 };

struct survey {
    uint64_t database, time_ms;
    struct admin_view view;
    struct admin_caller *caller;
    struct admin_figures figures;
    struct admin_tally tally;
    bool *is_begun;                       /* By vnode: it is among the fullest that were read. */
    uint8_t failures[CLUSTER_GROUPS_MAX]; /* In a row, in the order of the figures' shards. */
    uint64_t read_keys, sampled_keys;
    bool is_whole, has_failed;
};

/* Returns whether the walk has further pages, which can be read. */
static bool page_read(struct survey *survey, struct admin_key_page *page)
{
    const bool is_sampled = page->vnode == ADMIN_ALL_VNODES;
    uint8_t *failures = &survey->failures[admin_figures_shard(&survey->figures, page->shard) -
                                          survey->figures.shards];
    if (page->is_last || *failures == FAILURES_MAX)
        return false;
    const char *problem = admin_key_page_next(page, survey->caller, &survey->view.status);
    *failures = problem == NULL ? 0 : *failures + 1;
    if (*failures == FAILURES_MAX) {
        fprintf(stderr, "Keys of shard %u are missing: %s\n", page->shard, problem);
        survey->has_failed = true;
    } else if (problem != NULL) {
        admin_wait_delay(RETRY_PAUSE_MS);
        admin_view_refresh(&survey->view);
    }
    for (const struct admin_sized_key *at = page->keys; at != NULL && at < page->keys + page->count;
         at++) {
        if (at->type == BASE_TYPE_NONE || (is_sampled && survey->is_begun[at->vnode]))
            continue;
        if (survey->database == BASE_ALL_DATABASES ||
            survey->database == base_key_read(at->key).database)
            admin_tally_add(&survey->tally, at, is_sampled);
        survey->read_keys++;
        survey->sampled_keys += is_sampled;
    }
    return !page->is_last;
}

static void fullest_read(struct survey *survey, uint64_t end_ms)
{
    const struct admin_figures *figures = &survey->figures;
    size_t count;
    struct admin_figure *fullest = admin_figures_top(figures->vnodes, figures->vnode_count,
                                                     CLUSTER_BY_SIZE, FULLEST_MAX, &count);
    for (size_t i = 0; i < count && admin_now_ms() < end_ms; i++) {
        struct admin_key_page page = {.shard = fullest[i].shard, .vnode = fullest[i].vnode};
        survey->is_begun[page.vnode] = true;
        while (page_read(survey, &page) && admin_now_ms() < end_ms) {
        }
        survey->is_whole &= page.is_last;
        admin_key_page_free(&page);
    }
    free(fullest);
}

static void shards_read(struct survey *survey, uint64_t end_ms)
{
    static struct admin_key_page pages[CLUSTER_GROUPS_MAX];
    const size_t count = survey->figures.shard_count;
    for (size_t i = 0; i < count; i++)
        pages[i] = (struct admin_key_page){.shard = survey->figures.shards[i].shard,
                                           .vnode = ADMIN_ALL_VNODES};
    for (size_t i = 0, idle = 0; idle < count && admin_now_ms() < end_ms; i = (i + 1) % count)
        idle = page_read(survey, &pages[i]) ? 0 : idle + 1;
    for (size_t i = 0; i < count; i++) {
        survey->is_whole &= pages[i].is_last;
        admin_key_page_free(&pages[i]);
    }
}

static void survey_run(struct survey *survey)
{
    const uint64_t began_ms = admin_now_ms(), key_count = survey->figures.total.keys;
    survey->is_whole = true;
    fullest_read(survey, began_ms + survey->time_ms / 2);
    shards_read(survey, began_ms + survey->time_ms);
    const bool has_unread =
        !survey->is_whole && survey->sampled_keys > 0 && key_count > survey->read_keys;
    admin_tally_finish(&survey->tally, has_unread ? (double)(key_count - survey->read_keys) /
                                                        (double)survey->sampled_keys
                                                  : 0);
}

/* Fills the table, and returns the same as JSON. */
static json_t *items_list(const struct admin_tally_item *list, size_t count, bool are_keys,
                          struct admin_table *table)
{
    json_t *items = json_array();
    for (const struct admin_tally_item *at = list; at < list + count; at++) {
        const struct base_bytes name = base_bytes_of(at->name, at->size);
        ADMIN_JSON_APPEND(
            items, are_keys ? "key" : "prefix", admin_json_escaped(name), "cut", at->is_cut,
            "database", at->database, "bytes", at->bytes, are_keys ? "type" : "keys",
            are_keys ? json_string(base_type_name(at->type)) : json_integer((json_int_t)at->keys));
        admin_table_row(table, "%s\t%s\t%u\t\"%s\"%s", admin_bytes(at->bytes).text,
                        are_keys ? base_type_name(at->type) : admin_count(at->keys).text,
                        at->database, admin_escaped(name).text,
                        at->is_cut      ? "..."
                        : at->size == 0 ? " (all other keys)"
                                        : "");
    }
    return items;
}

static void survey_show(const struct survey *survey, bool is_json)
{
    const struct admin_tally *tally = &survey->tally;
    struct admin_table keys = admin_table(">size\ttype\t>db\tkey"),
                       prefixes = admin_table(">size\t>keys\t>db\tprefix");
    json_t *json =
        ADMIN_JSON("keys", items_list(tally->keys, tally->key_count, true, &keys), "prefixes",
                   items_list(tally->prefixes, tally->prefix_count, false, &prefixes), "sampled",
                   json_boolean(!survey->is_whole), "read_keys", survey->read_keys);
    FILE *out = is_json ? stderr : stdout;
    admin_table_print(&keys, out);
    fputs(tally->key_count == 0 ? "No key was found.\n" : "\n", out);
    admin_table_print(&prefixes, out);
    if (!survey->is_whole)
        fprintf(out,
                "\nThis is a sample of %s keys, so the prefixes' figures are estimates, "
                "and a key may be missing.\n"
                "The fullest vnodes were read first. A longer --time reads more.\n",
                admin_count(survey->read_keys).text);
    if (is_json)
        admin_json_print(json);
    else
        json_decref(json);
}

int admin_largest_main(int argc, char **argv)
{
    static const struct admin_usage usage = {
        "torc-admin largest [OPTIONS]",
        "Lists the keys, and the prefixes of keys, that take the most bytes. A prefix ends with a "
        "colon\n"
        "or a slash. The command reads no values. If it cannot list all keys in its time, it takes "
        "a\n"
        "sample, and says so (docs/run/tenants.md#the-largest-keys).\n"
        "\n"
        "Exit status: 0, all shards answered; 3, some did not, and are named; 1, no node answers;\n"
        "2, the command line is wrong.\n"
        "\n"
        "Fields of --json:\n"
        "  keys[]      the largest first: key, database, bytes, type, and cut (the name is "
        "longer).\n"
        "              A name has \\xNN for backslashes, quotes and bytes outside printable ASCII\n"
        "  prefixes[]  the same with prefix and keys. The empty prefix stands for all other keys\n"
        "  sampled     whether some keys were not read; read_keys says how many were\n",
        "  torc-admin largest\n"
        "  torc-admin largest --database 3 --depth 2 --time 1m\n",
        0, 0};
    static struct survey survey = {.database = BASE_ALL_DATABASES, .time_ms = TIME_MS};
    struct admin_target_options where = {NULL, NULL};
    uint64_t limit = LIMIT, depth = 1;
    bool is_json = false;
    const struct admin_option options[] = {
        ADMIN_TARGET_OPTIONS(where),
        {"--database", ADMIN_OPTION_NUMBER, "N", "only the keys of this database", &survey.database,
         0, BASE_DATABASES_MAX - 1},
        {"--depth", ADMIN_OPTION_NUMBER, "N", "a prefix has up to so many colons and slashes (1)",
         &depth, 1, DEPTH_MAX},
        {"--limit", ADMIN_OPTION_NUMBER, "N", "list at most so many keys, and prefixes (10)",
         &limit, 1, LIMIT_MAX},
        {"--time", ADMIN_OPTION_DURATION, "DURATION", "read for so long at most (5s)",
         &survey.time_ms, 1, TIME_MAX_MS},
        ADMIN_FLAG_OPTION("--json", "for programs", &is_json),
    };
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0 || (code = admin_view_open_to_read(&survey.view, &where)) != 0)
        return code;
    admin_figures_ask(&survey.view.status, &survey.view.map, &survey.figures);
    survey.caller = admin_caller_new(&survey.view.map.cluster);
    survey.tally = admin_tally_new((size_t)limit, depth);
    survey.is_begun = calloc(survey.figures.vnode_count, sizeof(bool));
    TORC_ASSERT(survey.is_begun != NULL);
    survey_run(&survey);
    survey_show(&survey, is_json);
    free(survey.is_begun);
    admin_tally_free(&survey.tally);
    admin_caller_free(survey.caller);
    admin_figures_free(&survey.figures);
    admin_view_close(&survey.view);
    return survey.has_failed ? EXIT_INCOMPLETE : 0;
}
