/*
 * admin/inspect/largest/largest -- `largest`. It reads for a fixed time, whatever the size of the cluster.
 *
 * A large key makes its vnode stand out, so the first half of the time goes to the fullest vnodes. But those are no fair
 * sample of the prefixes. So the second half goes to the others in the order of their numbers, which a hash has given to
 * the keys. Only these stand for the keys that stay unread.
 */
#include <stdlib.h>

#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/cli/table.h"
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

struct survey {
    uint64_t database, time_ms;
    struct admin_view view;
    struct admin_caller *caller;
    struct admin_figures figures;
    struct admin_tally tally;
    bool *is_skipped; /* By vnode: it has been begun, or its shard has failed. */
    uint64_t read_keys, sampled_keys;
    size_t whole_count; /* Vnodes that were read to their end. */
    bool has_failed;
};

/* Further questions to a silent leader would use up the time. */
static void shard_give_up(struct survey *survey, uint32_t shard, const char *problem)
{
    admin_print(stderr, "Keys of shard %u are missing: %s\n", shard, problem);
    survey->has_failed = true;
    for (size_t i = 0; i < survey->figures.vnode_count; i++)
        survey->is_skipped[i] |= survey->figures.vnodes[i].shard == shard;
}

static void vnode_read(struct survey *survey, const struct admin_figure *vnode, bool is_sampled,
                       uint64_t end_ms)
{
    if (survey->is_skipped[vnode->vnode] || admin_now_ms() >= end_ms)
        return;
    survey->is_skipped[vnode->vnode] = true;
    if (vnode->knows_bytes && vnode->usage.keys == 0) {
        survey->whole_count++;
        return;
    }
    struct admin_key_page *page =
        admin_key_page_new(survey->caller, &survey->view.status, vnode->shard, vnode->vnode);
    /* A shard would fill the page from the next vnodes. */
    const uint64_t wanted = vnode->knows_bytes ? vnode->usage.keys + 1 : ADMIN_KEY_PAGE_MAX;
    const char *problem = NULL;
    while (!page->is_last && admin_now_ms() < end_ms &&
           (problem = admin_key_page_next(page, wanted)) == NULL) {
        for (const struct admin_sized_key *at = page->keys; at < page->keys + page->count; at++) {
            if (at->type != BASE_TYPE_NONE && (survey->database == BASE_ALL_DATABASES ||
                                               survey->database == base_key_read(at->key).database))
                admin_tally_add(&survey->tally, at, is_sampled);
        }
        survey->read_keys += page->count;
        survey->sampled_keys += is_sampled ? page->count : 0;
    }
    if (problem != NULL)
        shard_give_up(survey, vnode->shard, problem);
    survey->whole_count += problem == NULL && page->is_last;
    admin_key_page_free(page);
}

static bool is_whole(const struct survey *survey)
{
    return survey->whole_count == survey->figures.vnode_count;
}

static void survey_run(struct survey *survey)
{
    const struct admin_figures *figures = &survey->figures;
    const uint64_t began_ms = admin_now_ms(), end_ms = began_ms + survey->time_ms;
    size_t count;
    struct admin_figure *fullest = admin_figures_top(figures->vnodes, figures->vnode_count,
                                                     CLUSTER_BY_SIZE, figures->vnode_count, &count);
    /* A vnode that was begun in the first half may go on for a quarter more. */
    for (size_t i = 0; i < count && admin_now_ms() < began_ms + survey->time_ms / 2; i++)
        vnode_read(survey, &fullest[i], false, end_ms - survey->time_ms / 4);
    free(fullest);
    for (size_t i = 0; i < figures->vnode_count; i++)
        vnode_read(survey, &figures->vnodes[i], true, end_ms);
    const bool has_unread =
        !is_whole(survey) && survey->sampled_keys > 0 && figures->total.keys > survey->read_keys;
    admin_tally_finish(&survey->tally, has_unread
                                           ? (double)(figures->total.keys - survey->read_keys) /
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
                   json_boolean(!is_whole(survey)), "read_keys", survey->read_keys);
    FILE *out = is_json ? stderr : stdout;
    admin_table_print(&keys, out);
    fputs(tally->key_count == 0 ? "No key was found.\n" : "\n", out);
    admin_table_print(&prefixes, out);
    if (!is_whole(survey))
        fprintf(out,
                "\nThis is a sample of %s out of %s keys, so the prefixes' figures are estimates, "
                "and a key may be missing.\n"
                "The fullest vnodes were read first. A longer --time reads more.\n",
                admin_count(survey->read_keys).text, admin_count(survey->figures.total.keys).text);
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
        {"--time", ADMIN_OPTION_DURATION, "TIME", "read for so long at most (5s)", &survey.time_ms,
         1, TIME_MAX_MS},
        ADMIN_FLAG_OPTION("--json", "for programs", &is_json),
    };
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0 || (code = admin_view_open_to_read(&survey.view, &where)) != 0)
        return code;
    admin_figures_ask(&survey.view.status, &survey.view.map, &survey.figures);
    survey.caller = admin_caller_new(&survey.view.map.cluster);
    survey.tally = admin_tally_new((size_t)limit, depth);
    survey.is_skipped = calloc(survey.figures.vnode_count, sizeof(bool));
    TORC_ASSERT(survey.is_skipped != NULL);
    survey_run(&survey);
    survey_show(&survey, is_json);
    free(survey.is_skipped);
    admin_tally_free(&survey.tally);
    admin_caller_free(survey.caller);
    admin_figures_free(&survey.figures);
    admin_view_close(&survey.view);
    return survey.has_failed ? EXIT_INCOMPLETE : 0;
}
