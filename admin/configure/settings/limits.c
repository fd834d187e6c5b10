/* The command `limits`. */
#include <string.h>

#include "admin/cli/frame.h"
#include "admin/cli/json.h"
#include "admin/cli/limit_options.h"
#include "admin/cli/report.h"
#include "admin/configure/settings/commands.h"
#include "admin/configure/settings/long_keys.h"

static void print_limit(FILE *out, const char *name, uint32_t before, uint32_t after)
{
    fprintf(out, "%-17s %s bytes", name, admin_count(before).text);
    if (after != before)
        fprintf(out, ", then %s", admin_count(after).text);
    fputc('\n', out);
}

/* `chosen` is the string_size_max that the operator has chosen by then, or 0. */
static void print_limits(FILE *out, const struct cluster_map *map, const struct wire_limits *after,
                         uint32_t chosen)
{
    const struct wire_limits *before = &map->limits;
    uint32_t string_size_max = wire_string_size_max(after, chosen, map->feature_level);
    print_limit(out, "key_size_max", before->key_size_max, after->key_size_max);
    print_limit(out, "value_size_max", before->value_size_max, after->value_size_max);
    print_limit(out, "request_size_max", before->request_size_max, after->request_size_max);
    print_limit(out, "string_size_max", cluster_map_string_size_max(map), string_size_max);
    if (after->key_size_max < before->key_size_max)
        admin_harm(ADMIN_INTERRUPTS_CLIENTS, "Longer keys can no longer be written.");
    if (after->value_size_max < before->value_size_max)
        admin_harm(ADMIN_INTERRUPTS_CLIENTS,
                   "Larger values stay stored, but cannot be changed in place.");
    if (after->request_size_max < before->request_size_max)
        admin_harm(ADMIN_INTERRUPTS_CLIENTS,
                   "Values above request_size_max cannot be read until the limit is raised again.");
    if (string_size_max < cluster_map_string_size_max(map) &&
        cluster_map_string_size_max(map) > before->value_size_max)
        admin_harm(ADMIN_INTERRUPTS_CLIENTS,
                   "Strings above string_size_max stay stored, but cannot grow.");
}

static json_t *limits_json(const struct cluster_map *map, const struct wire_limits *limits,
                           uint32_t chosen)
{
    return ADMIN_JSON("key_size_max", limits->key_size_max, "value_size_max",
                      limits->value_size_max, "request_size_max", limits->request_size_max,
                      "string_size_max", wire_string_size_max(limits, chosen, map->feature_level));
}

/* `string` 0: string_size_max stays. */
static int limits_set(struct admin_view *view, const struct wire_limits *limits, uint32_t string)
{
    return admin_outcome_check(admin_settings_send(view, admin_change_limits(limits, string)));
}

static int change(struct admin_view *view, const struct admin_limit_options *given, uint32_t string,
                  FILE *out)
{
    struct wire_limits limits = view->map.limits;
    int code = admin_limit_options_apply(given, &limits);
    if (code != 0)
        return code;
    uint32_t chosen = string != 0 ? string : view->map.settings.string_size_max;
    uint32_t old_key_size_max = view->map.limits.key_size_max;
    bool lowers_key_size = limits.key_size_max < old_key_size_max;
    if (lowers_key_size && admin_long_keys_refuse(view, limits.key_size_max) != 0)
        return 1;
    print_limits(out, &view->map, &limits, chosen);
    admin_json_plan(limits_json(&view->map, &limits, chosen));
    if (!admin_agree("Change the limits?"))
        return 1;
    /* Without a difference this waits for the shards, which an earlier run may not have done. */
    code = limits_set(view, &limits, string);
    /* A client may have written a longer key since the first search. */
    if (code == 0 && lowers_key_size && admin_long_keys_refuse(view, limits.key_size_max) != 0) {
        limits.key_size_max = old_key_size_max;
        if (limits_set(view, &limits, string) == 0)
            admin_fail("key_size_max is %u again, and the other limits are as given",
                       old_key_size_max);
        return 1;
    }
    if (code == 0)
        fputs("All shards have these limits.\n", out);
    return code;
}

int admin_limits_main(int argc, char **argv)
{
    static struct admin_view view;
    struct admin_target_options where = {NULL, NULL};
    struct admin_limit_options given = {0};
    uint64_t string = 0;
    const struct admin_option options[] = {
        ADMIN_LIMIT_OPTIONS(given),
        {"--string-size-max", ADMIN_OPTION_SIZE, "SIZE",
         "how long SETBIT, APPEND and the like may make a string, up to 512MiB", &string,
         CLUSTER_VALUE_LIMIT_MIN, WIRE_STRING_SIZE_MAX},
        ADMIN_TARGET_OPTIONS(where),
    };
    static const struct admin_usage usage = {
        "torc-admin limits [OPTIONS]",
        "Shows the largest sizes of a key, a value, a request and a string that grows in parts,\n"
        "or changes them while the cluster serves. A lower limit deletes nothing. A lower\n"
        "--key-size-max reads the names of all keys, and is refused if one is longer.\n"
        "\n"
        "Exit status:\n"
        "  0  the limits are shown, or all shards have the new ones\n"
        "  1  something did not work, or the answer was not yes\n"
        "  2  the command line is wrong, and nothing was done\n"
        "\n"
        "Fields of --json, in bytes: key_size_max, value_size_max, request_size_max,\n"
        "string_size_max\n",
        "  torc-admin limits\n"
        "  torc-admin limits --value-size-max 12MiB --key-size-max 16KiB\n",
        0, 0};
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0)
        return code;
    const struct wire_limits *limits = &view.map.limits;
    code = admin_view_open(&view, &where);
    if (code == 0 && (given.key != 0 || given.value != 0 || given.request != 0 || string != 0))
        code = change(&view, &given, (uint32_t)string, admin_out());
    else if (code == 0 && !admin_is_json)
        print_limits(stdout, &view.map, limits, view.map.settings.string_size_max);
    if (code == 0 && admin_is_json)
        admin_json_print(limits_json(&view.map, limits, view.map.settings.string_size_max));
    admin_view_close(&view);
    return code;
}
