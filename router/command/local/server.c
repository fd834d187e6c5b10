/*
 * router/command/local/server -- small commands about the server. Most of them always have the same
 * reply, since a router has no replicas, files or modules.
 */
#include "lib/base/number.h"
#include "lib/base/word.h"
#include "router/command/handlers.h"
#include "router/command/local/local.h"
#include "router/resp/reply.h"

/* ---- Replication ---- */

const char *router_master_name(const struct router *router)
{
    return router->config.master_name != NULL ? router->config.master_name : ROUTER_MASTER_NAME;
}

void router_local_role(struct router_local *local)
{
    if (local->connection->asks_sentinel) {
        router_reply_array(local->out, 2);
        router_reply_bulk_text(local->out, "sentinel");
        router_reply_array(local->out, 1);
        router_reply_bulk_text(local->out, router_master_name(local->router));
        return;
    }
    router_reply_array(local->out, 3);
    router_reply_bulk_text(local->out, "master");
    router_reply_integer(local->out, 0);
    router_reply_array(local->out, 0);
}

/* The number of replicas, besides one, that surely have an acknowledged write: a majority of the
 * voters has it on disk. The smallest number of all groups, since WAIT names no key. */
static uint32_t sure_copies(const struct router *router)
{
    const struct router_map *map = router_courier_map(router->courier);
    uint32_t least = CLUSTER_REPLICAS_MAX;
    if (map == NULL || map->group_count == 0)
        return 0;
    for (size_t i = 0; i < map->group_count; i++) {
        uint32_t copies = map->groups[i].voter_count / 2;
        if (copies < least)
            least = copies;
    }
    return least;
}

void router_local_wait(struct router_local *local)
{
    int64_t replicas;
    uint64_t timeout_ms;
    if (!base_number_read(local->args[1], &replicas))
        router_local_fail(local, "ERR value is not an integer or out of range");
    else if (router_local_timeout(local, local->args[2], &timeout_ms))
        router_reply_integer(local->out, sure_copies(local->router));
}

/* The copies that WAIT counts are on disks, and so is one more. */
void router_local_waitaof(struct router_local *local)
{
    int64_t own, replicas;
    uint64_t timeout_ms;
    if (!base_number_read(local->args[1], &own)) {
        router_local_fail(local, "ERR value is not an integer or out of range");
    } else if (own < 0 || own > 1) {
        router_local_fail(local, "ERR value is out of range, value must between 0 and 1");
    } else if (!base_number_read(local->args[2], &replicas) || replicas < 0) {
        router_local_fail(local, "ERR value is out of range, must be positive");
    } else if (router_local_timeout(local, local->args[3], &timeout_ms)) {
        router_reply_array(local->out, 2);
        router_reply_integer(local->out, 1);
        router_reply_integer(local->out, sure_copies(local->router));
    }
}

void router_local_replicaof(struct router_local *local)
{
    if (base_word_is(local->args[1], "no") && base_word_is(local->args[2], "one"))
        router_local_ok(local); /* A router has no master already. */
    else
        router_local_fail(local, "ERR REPLICAOF is not supported and not needed: the nodes "
                                 "replicate all data by themselves");
}

/* ---- Modules ---- */

void router_local_module_list(struct router_local *local)
{
    router_reply_array(local->out, 0);
}

/* ---- The process ---- */

/* The picture is a torc, a neck ring. Scripts read the version from the last line. */
void router_local_lolwut(struct router_local *local)
{
    struct base_builder *text = &local->router->scratch;
    bool has_version = local->arg_count > 2 && base_word_is(local->args[1], "version");
    int64_t version;
    if (has_version && !base_number_read(local->args[2], &version)) {
        router_local_fail(local, "ERR value is not an integer or out of range");
        return;
    }
    text->size = 0;
    if (!has_version)
        base_builder_text(
            text, "  .-=====-.\n //       \\\\\n((         ))\n \\\\       //\n  '=O   O='\n\n");
    base_builder_format(text, "Redis ver. %s\n", router_redis_version(local->router));
    router_reply_verbatim(local->out, local->connection->protocol, base_builder_bytes(text));
}

void router_local_shutdown(struct router_local *local)
{
    if (local->arg_count == 2 && base_word_is(local->args[1], "abort"))
        router_local_fail(local, "ERR No shutdown in progress.");
    else
        router_local_fail(local,
                          "ERR SHUTDOWN is not supported: stop the router's process instead");
}
