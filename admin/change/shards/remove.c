#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "admin/cli/frame.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/client/call.h"
#include "admin/client/look.h"
#include "admin/change/shards/shard.h"
#include "admin/client/map.h"
#include "admin/client/name_wait.h"
#include "admin/inspect/status/order.h"

enum { WATCH_MS = 200, TIMEOUT_MS_DEFAULT = 60000 };

/* ---- Whether it is needed ---- */

struct admin_text admin_shard_needed(const struct admin_status *status, uint32_t shard)
{
    const struct cluster_map *map = status->map;
    struct admin_shard_vnodes vnodes = admin_shard_vnodes_of(map, shard);
    if (vnodes.wanted > 0)
        return admin_text(
            "it owns %u vnodes, and %u are to be there. `torc-admin rebalance --weight %u=0` "
            "moves them to the other shards",
            vnodes.owned, vnodes.wanted, shard);
    if (vnodes.owned > 0)
        return admin_text(
            "vnodes are still moving away from it, %u of them have not left. `torc-admin move "
            "list` shows them; try again when they are gone",
            vnodes.owned);
    return admin_text("");
}

/* ---- The command ---- */

struct admin_shard_removal {
    struct admin_target_options where;
    uint32_t shard;
    uint64_t timeout_ms;
    bool detach;
};

/* Orders the removal. Returns 0, or 1 after it has printed what is wrong. */
static int order_removal(const struct admin_status *status,
                         const struct admin_shard_removal *removal)
{
    const struct cluster_map *map = status->map;
    Torc__Wire__RemoveGroup change = TORC__WIRE__REMOVE_GROUP__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    if (admin_status_order_refuse(map) != 0)
        return 1;
    struct admin_text text = admin_shard_needed(status, removal->shard);
    if (text.text[0] != '\0')
        return admin_fail("shard %u is not removed: %s", removal->shard, text.text);
    if (admin_is_dry_run)
        fprintf(stderr, "Shard %u owns nothing, and can be removed.\n", removal->shard);
    if (admin_dry_run_stops())
        return 1;
    change.id = removal->shard;
    place.id = removal->shard;
    place.change_case = TORC__WIRE__PLACE__CHANGE_REMOVE_GROUP;
    place.remove_group = &change;
    if (admin_place(map, &place, ADMIN_PLACE_TIMEOUT_MS, text.text) != TORC_OK)
        return admin_fail("shard %u is not removed: %s", removal->shard, text.text);
    return 0;
}

/* Returns what a shard that is being removed still waits for. */
static const char *wait_reason(const struct admin_status *status, uint32_t shard)
{
    if (!admin_status_is_led(status, shard))
        return "it has no leader that could say whether it still owns anything; "
               "`torc-admin status` names the nodes that are missing";
    if (admin_shard_vnodes_of(status->map, shard).owned > 0)
        return "it still has vnodes that the cluster map did not know of, and moves them to other "
               "shards";
    if (status->map->settings.history.id != 0)
        return "it still has unfinished transactions or old copies to delete, or it waits up to 45 "
               "s "
               "for the recorder to store its last changes";
    return "it still has unfinished transactions with other shards, or old copies to delete";
}

/* Waits until the map lacks the shard. Prints what the shard waits for if that takes a while. */
static int wait_until_gone(const struct admin_shard_removal *removal)
{
    enum { PATIENCE_MS = 2000 };
    static struct admin_target target;
    static struct admin_status status;
    struct admin_wait wait = admin_wait_for(removal->timeout_ms, WATCH_MS);
    wait.quiet_ms = PATIENCE_MS;
    for (;;) {
        int code = admin_look(&removal->where, &target, &status);
        if (code != 0)
            return code;
        bool gone = admin_map_group(status.map, removal->shard) == NULL;
        const char *reason = gone ? NULL : wait_reason(&status, removal->shard);
        admin_status_free(&status);
        if (gone)
            return 0;
        admin_wait_say(&wait, "waiting for shard %u: %s", removal->shard, reason);
        if (!admin_wait_next(&wait))
            return admin_fail("shard %u is being removed and is still there: %s. It will go by "
                              "itself after that",
                              removal->shard, reason);
    }
}

static int remove_shard(const struct admin_shard_removal *removal)
{
    static struct admin_target target;
    static struct admin_status status;
    admin_name_wait_allow(removal->timeout_ms);
    int code = admin_look(&removal->where, &target, &status);
    if (code != 0)
        return code;
    const struct cluster_map_group *group = admin_map_group(status.map, removal->shard);
    if (removal->shard >= status.map->next_group)
        code =
            admin_fail("there is no shard %u; `torc-admin shard list` shows them", removal->shard);
    bool is_due = group != NULL && !group->closing;
    admin_json_plan(ADMIN_JSON("removed", admin_json_ids(&removal->shard, is_due)));
    if (code == 0 && is_due)
        code = order_removal(&status, removal);
    if (code == 0 && admin_dry_run_stops()) {
        fprintf(stderr, "Shard %u is %s already.\n", removal->shard,
                group == NULL ? "removed" : "being removed");
        code = 1;
    }
    admin_status_free(&status);
    return code != 0 || removal->detach ? code : wait_until_gone(removal);
}

int admin_shard_remove_main(int argc, char **argv)
{
    struct admin_shard_removal removal = {.timeout_ms = TIMEOUT_MS_DEFAULT};
    const struct admin_option options[] = {
        ADMIN_TARGET_OPTIONS(removal.where),
        ADMIN_FLAG_OPTION("--detach", "do not wait until it has gone", &removal.detach),
        {"--timeout", ADMIN_OPTION_DURATION_OR_SECONDS, "DURATION",
         "how long to wait for that (60s)", &removal.timeout_ms, 1, BASE_HOUR_MS},
    };
    static const struct admin_usage usage = {
        "torc-admin shard remove ID [OPTIONS]",
        "Removes a shard that owns nothing from a running cluster. `torc-admin rebalance --weight\n"
        "ID=0` empties it before. The shard itself is asked whether it owns anything, and goes\n"
        "when it does not; then its nodes delete what they have of it. Its id is never used\n"
        "again. Called again, it does nothing. Once it has asked, Ctrl-C stops only the waiting.\n"
        "\n"
        "Exit status:\n"
        "  0  the shard is not there any more (with --detach: is being removed)\n"
        "  1  it is still needed, or something did not work, or the answer was not yes\n"
        "  2  the command line or a file is wrong, and nothing was done\n"
        "\n"
        "Field of --json: removed, the shard's id. With --dry-run: plan, whose removed[] has the\n"
        "id unless the removal is ordered already.\n",
        "  torc-admin shard remove 4\n"
        "  torc-admin shard remove 4 --nodes tcp://10.0.0.1:7380\n",
        1, 1};
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0)
        return code;
    char *end;
    errno = 0;
    unsigned long shard = strtoul(argv[1], &end, 10);
    if (argv[1][0] < '0' || argv[1][0] > '9' || *end != '\0' || errno != 0 || shard == 0 ||
        shard > UINT32_MAX)
        return admin_refuse("'%s' is not a shard; it must be a number from 1 on, such as 4. "
                            "`torc-admin shard list` shows them",
                            argv[1]);
    removal.shard = (uint32_t)shard;
    code = remove_shard(&removal);
    if (code == 0 && admin_is_json)
        admin_json_print(ADMIN_JSON("removed", shard));
    else if (code == 0)
        printf("Shard %lu is %s.\n", shard, removal.detach ? "being removed" : "removed");
    return code;
}
