#include "router/command/dispatch.h"

#include "router/command/all_keys/walk.h"
#include "router/command/command_int.h"
#include "router/command/local/pubsub.h"

/* ---- Whether a command may begin ---- */

/* The error for a command behind a refused MULTI, SELECT or SWAPDB. NULL: it may run. */
static const char *refusal_after(const struct router_connection *connection,
                                 const struct router_command *command)
{
    if (connection->multi_refused && (command->flags & ROUTER_FLAG_AFTER_MULTI) == 0)
        return "ERR not done, because MULTI was refused before it: send DISCARD to go on without a "
               "transaction";
    if (connection->select_refused && (command->flags & ROUTER_FLAG_AFTER_SELECT) == 0)
        return "ERR not done, because SELECT or SWAPDB was refused before it: send SELECT 0 to go "
               "on, there is no other database";
    return NULL;
}

static bool is_paused(const struct router *router, const struct router_command *command)
{
    if (router->pause == ROUTER_PAUSE_WRITES)
        return (command->flags & ROUTER_FLAG_WRITE) != 0;
    return router->pause == ROUTER_PAUSE_EVERYTHING &&
           (command->flags & ROUTER_FLAG_WHILE_PAUSED) == 0;
}

/* Whether the command waits for all earlier ones of the connection, and holds back all later
 * ones. */
static bool runs_alone(const struct router_command *command, bool walks)
{
    return walks || command->plan_atomic != NULL || command->computation != NULL;
}

static enum router_begun wait_for(struct router_connection *connection, enum router_wait wait)
{
    connection->wait = wait;
    return ROUTER_BEGUN_LATER;
}

static enum router_begun begin(struct router *router, struct router_connection *connection,
                               const struct router_command *command)
{
    const struct router_resp *resp = &connection->resp;
    const char *refusal = refusal_after(connection, command);
    bool walks = router_walk_is_needed(router, command, resp->args, resp->arg_count);
    if (refusal != NULL)
        return router_fail_text(router, connection, refusal);
    enum router_begun begun;
    if (router_pubsub_intercepts(router, connection, command, &begun))
        return begun;
    if (is_paused(router, command))
        return wait_for(connection, ROUTER_WAIT_PAUSE);
    if (runs_alone(command, walks) && connection->first_call != NULL)
        return wait_for(connection, ROUTER_WAIT_REPLIES);
    if (command->refusal != NULL)
        return router_fail_text(router, connection, command->refusal);
    if (walks)
        return router_walk_begin(router, connection, command);
    if (command->local != NULL)
        return router_local_begin(router, connection, command);
    return router_key_begin(router, connection, command);
}

/* ---- Commands ---- */

/* Replies the error of a command with a wrong number of words. */
static void malformed(struct router *router, struct router_connection *connection,
                      const struct router_command *command)
{
    if ((command->flags & ROUTER_FLAG_ANY_ARITY) != 0) {
        router_local_run(router, connection, command);
        return;
    }
    router->scratch.size = 0;
    router_buffer_format(&router->scratch, "ERR wrong number of arguments for '%s' command",
                         command->name);
    router_fail(router, connection);
}

/* Counts a command that has its reply or is under way. */
static void count_command(struct router *router, struct router_connection *connection)
{
    if (connection->replies_skipped > 0)
        connection->replies_skipped--;
    router->stats.commands++;
}

static bool run(struct router *router, struct router_connection *connection)
{
    const struct router_resp *resp = &connection->resp;
    router->scratch.size = 0;
    const struct router_command *command =
        router_command_find_words(resp->args, resp->arg_count, &router->scratch);
    if (command == NULL) {
        router_fail(router, connection);
        router_reply_end(connection);
    } else if (!router_command_arity_fits(command, resp->arg_count)) {
        malformed(router, connection, command);
        router_reply_end(connection);
    } else {
        enum router_begun begun = begin(router, connection, command);
        if (begun == ROUTER_BEGUN_LATER)
            return false;
        connection->last_command = command;
        if (begun == ROUTER_BEGUN_REPLIED) {
            router_reply_end(connection);
            router_replied_at_once(router, connection, command);
        }
    }
    count_command(router, connection);
    return true;
}

const struct router_dispatcher router_command_dispatcher = {run, router_call_ended};

/* ---- State ---- */

struct router_command_state *router_command_state_new(const struct base_allocator *allocator,
                                                      const struct router_config *config)
{
    struct router_command_state *state = base_alloc_zero(allocator, sizeof(*state));
    state->allocator = allocator;
    state->prng = base_prng_seeded(config->courier.client.high ^ config->courier.client.low);
    state->key_count = router_key_count_new(allocator);
    router_latency_init(&state->latency, allocator);
    router_slowlog_init(&state->slowlog, allocator, config->slowlog_slower_than_us,
                        config->slowlog_entries_max);
    return state;
}

void router_command_state_free(struct router_command_state *state)
{
    router_slowlog_fini(&state->slowlog);
    router_latency_fini(&state->latency);
    router_key_count_free(state->key_count);
    base_free(state->allocator, state, sizeof(*state));
}
