/*
 * admin/hot/show -- `hot`. Its tables are made from the result that --json prints.
 */
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/client/look.h"
#include "admin/hot/commands.h"
#include "admin/hot/hot.h"

enum { EXIT_INCOMPLETE = 3, LIMIT = 10, LIMIT_MAX = 100000 };

static long long number_of(const json_t *object, const char *name)
{
    return json_integer_value(json_object_get(object, name));
}

static const char *text_of(const json_t *object, const char *name)
{
    return json_string_value(json_object_get(object, name));
}

static void count_print(const json_t *row, const char *name)
{
    char text[ADMIN_NUMBER_SIZE];
    printf("  %9s", admin_count((uint64_t)number_of(row, name), text));
}

#define COLUMNS "shard  leader      share      ops/s    reads/s   writes/s"

/* Prints the COLUMNS, which keys and shards have alike. */
static void columns_print(const json_t *row, long long total)
{
    char leader[ADMIN_NUMBER_SIZE] = "none";
    if (!json_is_null(json_object_get(row, "leader")))
        snprintf(leader, sizeof(leader), "node %lld", number_of(row, "leader"));
    double operations = (double)number_of(row, "operations_per_second");
    printf("%5lld  %-8s  %5.1f %%", number_of(row, "shard"), leader,
           operations < (double)total ? 100 * operations / (double)total : 100);
    count_print(row, "operations_per_second");
    count_print(row, "reads_per_second");
    count_print(row, "writes_per_second");
}

static void rest_print(long long count, size_t listed)
{
    if (count > (long long)listed)
        printf("and %lld more; --limit lists them\n", count - (long long)listed);
}

static void keys_print(const json_t *result, long long total)
{
    const json_t *keys = json_object_get(result, "keys");
    printf("\n%s\n",
           json_array_size(keys) == 0 ? "no key stands out" : COLUMNS "    error/s   db  key");
    for (size_t i = 0; i < json_array_size(keys); i++) {
        const json_t *key = json_array_get(keys, i);
        columns_print(key, total);
        count_print(key, "error_per_second");
        printf("  %3lld  \"%s\"", number_of(key, "database"), text_of(key, "key"));
        if (json_is_true(json_object_get(key, "cut")))
            printf("... (%lld bytes)", number_of(key, "size"));
        printf("\n");
    }
    rest_print(number_of(result, "key_count"), json_array_size(keys));
}

static void result_print(const json_t *result)
{
    char text[ADMIN_NUMBER_SIZE];
    long long total = number_of(result, "operations_per_second");
    const json_t *shards = json_object_get(result, "shards");
    if (total == 0) {
        printf("no recent operations were found\n");
        return;
    }
    printf("about %s operations a second, mostly of the last 20 s\n\n" COLUMNS "\n",
           admin_count((uint64_t)total, text));
    for (size_t i = 0; i < json_array_size(shards); i++) {
        columns_print(json_array_get(shards, i), total);
        printf("\n");
    }
    rest_print(number_of(result, "shard_count"), json_array_size(shards));
    keys_print(result, total);
}

static void missing_print(const json_t *missing)
{
    fflush(stdout);
    for (size_t i = 0; i < json_array_size(missing); i++) {
        const json_t *node = json_array_get(missing, i);
        char name[ADMIN_NUMBER_SIZE] = "the node";
        if (number_of(node, "node") != 0)
            snprintf(name, sizeof(name), "node %lld", number_of(node, "node"));
        admin_print(stderr, "%s at %s %s, so its operations are missing\n", name,
                    text_of(node, "address"), text_of(node, "why"));
    }
}

static const struct admin_usage usage = {
    "torc-admin hot [--nodes ADDRESSES | --dir DIR] [--limit N] [--json]",
    "Lists the shards and keys that get the most operations. Leaders always sample one operation "
    "in\n"
    "64, and halve their counts every 10 s, so the rates are estimates of the recent past. A key "
    "is\n"
    "listed only if it stands out on its node. docs/run/hot-keys.md says what to do about it.\n"
    "\n"
    "Exit status: 0, all nodes answered; 3, some did not or are too old, and are named; 1, no "
    "node\n"
    "answers; 2, the command line is wrong.\n"
    "\n"
    "Fields of --json:\n" ADMIN_HOT_FIELDS_HELP,
    "  torc-admin hot\n"
    "  torc-admin hot --limit 1 --json | jq '.keys[0].key'\n",
    0, 0};

int admin_hot_main(int argc, char **argv)
{
    static struct admin_target target;
    static struct admin_status status;
    bool json = false;
    uint64_t limit = LIMIT;
    struct admin_target_options where = {NULL, NULL};
    const struct admin_option options[] = {
        ADMIN_TARGET_OPTIONS(where),
        {"--limit", ADMIN_OPTION_NUMBER, "N", "list at most so many shards, and so many keys (10)",
         &limit, 1, LIMIT_MAX},
        {"--json", ADMIN_OPTION_FLAG, NULL, "for programs", &json, 0, 0},
    };
    size_t none;
    int code = admin_options_read(&usage, options, sizeof(options) / sizeof(options[0]), argc, argv,
                                  &none);
    if (code >= 0)
        return code;
    code = admin_look(&where, &target, &status);
    if (code != 0)
        return code;
    json_t *result = admin_hot_gather(&status, (size_t)limit);
    admin_status_free(&status);
    if (json)
        admin_json_print(json_incref(result));
    else
        result_print(result);
    const json_t *missing = json_object_get(result, "missing");
    missing_print(missing);
    code = json_array_size(missing) > 0 ? EXIT_INCOMPLETE : 0;
    json_decref(result);
    return code;
}
