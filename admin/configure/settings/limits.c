/* The command `limits`. */
#include <string.h>

#include "admin/cli/frame.h"
#include "admin/cli/json.h"
#include "admin/cli/limit_options.h"
#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/client/read.h"
#include "admin/client/view.h"
#include "admin/configure/settings/commands.h"
#include "lib/base/key.h"

/* ---- Long keys ---- */

/*
 * Looks for stored keys above a lower key_size_max.
 *
 * Routers treat a longer name as missing without asking a shard. So GET would not find such a key, and DEL would not
 * delete it.
 */

enum { PAGE_KEYS = 1000, PATIENCE_MS = 10000, PAUSE_MS = 100, NAME_SHOWN = 60 };

/* Lists keys of the shard from a token on. Returns NULL, or what is wrong. */
static const char *page_ask(struct admin_view *view, struct admin_caller *caller, uint32_t shard,
                            uint64_t from, struct wire_result *ret_page)
{
    for (struct admin_wait wait = admin_wait_for(PATIENCE_MS, PAUSE_MS);;
         admin_view_refresh(view)) {
        const char *address = admin_status_shard(&view->status, shard).leader_address;
        const char *problem = admin_read_keys(caller, address, shard, from, PAGE_KEYS, ret_page);
        if (problem == NULL || !admin_wait_next(&wait))
            return problem;
    }
}

static int key_refuse(struct base_key key)
{
    json_t *name = admin_json_escaped(key.name);
    int code = admin_fail(
        "key_size_max cannot fall below the name of a stored key. The key that begins with "
        "\"%.*s\" in database %u has a name of %s bytes. Delete or rename all longer keys first",
        NAME_SHOWN, json_string_value(name), key.database, admin_count(key.name.size).text);
    json_decref(name);
    return code;
}

static int shard_check(struct admin_view *view, struct admin_caller *caller, uint32_t shard,
                       uint32_t size_max)
{
    struct wire_result page = {.number = 0};
    do {
        struct base_bytes listed;
        uint64_t token;
        const char *problem = page_ask(view, caller, shard, page.number, &page);
        if (problem != NULL)
            return admin_fail("shard %u does not list its keys: %s", shard, problem);
        for (size_t at = 0; wire_key_next(page.bytes, &at, &token, &listed) == TORC_OK;) {
            if (base_key_read(listed).name.size > size_max)
                return key_refuse(base_key_read(listed));
        }
    } while (page.number != 0);
    return 0;
}

/* Each move of a vnode makes this number rise. 0: a vnode is moving. */
static uint64_t ring_age(const struct cluster_map *map)
{
    uint64_t age = 1;
    for (uint32_t vnode = 0; vnode < UINT32_C(1) << map->vnode_bits; vnode++) {
        if (map->orders[vnode] > map->epochs[vnode])
            return 0;
        age += map->epochs[vnode];
    }
    return age;
}

/* Reads the names of all keys, and refreshes the view. Returns 0 if none is longer than `size_max`. Otherwise, or if it
 * cannot tell, returns the exit status after it has printed why. */
static int long_keys_refuse(struct admin_view *view, uint32_t size_max)
{
    struct admin_caller *caller = admin_caller_new(&view->map.cluster);
    uint64_t age = ring_age(&view->map);
    int code = 0;
    for (uint32_t shard = 1; shard < view->map.next_group && age != 0 && code == 0; shard++) {
        if (cluster_map_find_group(&view->map, shard) != NULL)
            code = shard_check(view, caller, shard, size_max);
    }
    admin_caller_free(caller);
    admin_view_refresh(view);
    /* A key may have moved to a shard that had been read already. */
    if (code == 0 && (age == 0 || age != ring_age(&view->map)))
        return admin_fail(
            "key_size_max cannot be lowered while vnodes move. Try again when %s shows no moves",
            ADMIN_COMMAND("status"));
    return code;
}

/* ---- The command ---- */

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
    if (lowers_key_size && long_keys_refuse(view, limits.key_size_max) != 0)
        return 1;
    print_limits(out, &view->map, &limits, chosen);
    admin_json_plan(limits_json(&view->map, &limits, chosen));
    if (!admin_agree("Change the limits?"))
        return 1;
    /* Without a difference this waits for the shards, which an earlier run may not have done. */
    code = limits_set(view, &limits, string);
    /* A client may have written a longer key since the first search. */
    if (code == 0 && lowers_key_size && long_keys_refuse(view, limits.key_size_max) != 0) {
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
