/*
 * router/command/local/script_cache -- SCRIPT loads, finds and drops the scripts of this router.
 */
#include "base/word.h"
#include "router/command/handlers.h"
#include "router/command/local/local.h"
#include "router/resp/reply.h"
#include "router/script/script.h"

static struct router_scripts *scripts_of(const struct router *router)
{
    return router->command_state->scripts;
}

void router_local_script_load(struct router_local *local)
{
    struct base_builder *error = &local->router->scratch;
    error->size = 0;
    struct router_script *script =
        router_scripts_load(scripts_of(local->router), local->args[2], error);
    local->router->stats.errors += script == NULL;
    if (script == NULL)
        router_reply_error_bytes(local->out, base_builder_bytes(error));
    else
        router_reply_bulk(local->out, router_script_sha(script));
    router_script_release(script);
}

void router_local_script_exists(struct router_local *local)
{
    router_reply_array(local->out, local->arg_count - 2);
    for (size_t i = 2; i < local->arg_count; i++) {
        struct router_script *script =
            router_scripts_find(scripts_of(local->router), local->args[i]);
        router_reply_integer(local->out, script != NULL);
        router_script_release(script);
    }
}

void router_local_script_flush(struct router_local *local)
{
    if (local->arg_count > 3 || (local->arg_count == 3 && !base_word_is(local->args[2], "SYNC") &&
                                 !base_word_is(local->args[2], "ASYNC"))) {
        router_local_fail(local, "ERR SCRIPT FLUSH only support SYNC|ASYNC option");
        return;
    }
    router_scripts_flush(scripts_of(local->router));
    router_local_ok(local);
}
