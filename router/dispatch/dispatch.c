#include "router/dispatch/dispatch.h"

#include "lib/base/mutant.h"
#include "lib/base/word.h"
#include "router/cache/feed.h"
#include "router/command/all_keys/walk.h"
#include "router/command/cluster/port.h"
#include "router/command/handlers.h"
#include "router/command/key/call.h"
#include "router/command/local/local.h"
#include "router/command/local/monitor.h"
#include "router/command/local/pubsub.h"
#include "router/command/local/time.h"
#include "router/command/routers/routers.h"
#include "router/command/users/users.h"
#include "router/connection/remote.h"
#include "router/courier/quotas.h"
#include "router/dispatch/commands.h"
#include "router/dispatch/dispatch_int.h"
#include "router/script/script.h"
#include "router/transaction/multi.h"
#include "router/transaction/scheduler.h"

/* ---- Whether a command may begin ---- */

static bool is_paused(const struct router *router, const struct router_connection *connection,
                      const struct router_command *command)
{
    if (router->pause == ROUTER_PAUSE_WRITES)
        return router_command_is_exec(command)
                   ? connection->multi.writes
                   : (command->flags & (ROUTER_FLAG_WRITE | ROUTER_FLAG_MAY_WRITE)) != 0;
    return router->pause == ROUTER_PAUSE_EVERYTHING &&
           (command->flags & ROUTER_FLAG_WHILE_PAUSED) == 0;
}

/* Whether the router itself answers LOADING. Shards decide that for the commands that reach them:
 * a shard knows the slot at which the mark begins and ends, and the router's map may be old. */
static bool is_kept_out(const struct router *router, const struct router_command *command)
{
    if (command->local == NULL)
        return false;
    if ((command->flags & ROUTER_FLAG_LOADING) == 0)
        return router_is_loading(router);
    return command->channels != ROUTER_NO_CHANNELS && router_is_standby(router);
}

/* Whether the command waits for all earlier ones of the connection. */
static bool waits_for_all(const struct router *router, const struct router_connection *connection,
                          const struct router_command *command, bool walks)
{
    /* A read of the cache is shared, so the courier cannot keep a later write behind it. */
    if (connection->miss_count > 0 && command->local == NULL &&
        (command->flags & ROUTER_FLAG_READONLY) == 0 && !TORC_MUTANT(WRITE_PASSES_MISS))
        return true;
    if (router_command_is_exec(command))
        return connection->multi.runs_alone;
    return walks || command->begin != NULL || command->code != NULL ||
           command->local == router_local_monitor ||
           router_command_blocks(command, connection->resp.args, connection->resp.arg_count) ||
           (command->local != NULL && router_order_holds_local(router, connection, command));
}

static bool is_queued(const struct router_connection *connection,
                      const struct router_command *command)
{
    return connection->multi.open && (command->flags & ROUTER_FLAG_NOT_QUEUED) == 0;
}

static enum router_begun wait_for(struct router_connection *connection, enum router_wait wait)
{
    connection->wait = wait;
    return ROUTER_BEGUN_LATER;
}

static enum router_begun local_begin(struct router *router, struct router_connection *connection,
                                     const struct router_command *command)
{
    const struct router_resp *resp = &connection->resp;
    if (router_configures_cluster(&(struct router_words){command, resp->args, resp->arg_count}))
        return router_configure_cluster_begin(router, connection, command);
    if (router_broadcast_is_needed(&(struct router_local){.router = router,
                                                          .connection = connection,
                                                          .command = command,
                                                          .args = resp->args,
                                                          .arg_count = resp->arg_count}))
        return router_broadcast_begin(router, connection, command);
    return router_local_begin(router, connection, command);
}

static enum router_begun begin(struct router *router, struct router_connection *connection,
                               const struct router_command *command)
{
    const struct router_resp *resp = &connection->resp;
    bool walks = router_walk_is_needed(router, command, resp->args, resp->arg_count);
    if (router->catches_up)
        return router_routers_wait(router, connection);
    if (is_paused(router, connection, command))
        return wait_for(connection, ROUTER_WAIT_PAUSE);
    if (router_time_is_told_by(command) && router_time_asks(router))
        return wait_for(connection, ROUTER_WAIT_TIME);
    if (is_queued(connection, command))
        return router_multi_queue(router, connection, command);
    enum router_begun begun;
    if (router_pubsub_intercepts(router, connection, command, &begun))
        return begun;
    bool joins_batch =
        (connection->first_call != NULL || (command->flags & ROUTER_FLAG_AFTER_COMMIT) != 0) &&
        router_order_runs_as_in_multi(router, connection, command);
    if (connection->first_call != NULL && !joins_batch &&
        waits_for_all(router, connection, command, walks))
        return wait_for(connection, ROUTER_WAIT_REPLIES);
    if (connection->is_on_cluster_port && (command->refusal != NULL || walks) &&
        router_cluster_port_intercepts(router, connection, command, &begun))
        return begun;
    if (command->refusal != NULL)
        return router_fail_text(router, connection, command->refusal);
    if (is_kept_out(router, command)) {
        router->scratch.size = 0;
        const char *standby = router_map_standby_text(router_courier_map(router->courier));
        base_builder_format(&router->scratch, "LOADING %s",
                            standby != NULL ? standby : torc_status_text(TORC_LOADING));
        return router_fail(router, connection);
    }
    if (command->local == router_local_client_tracking && base_word_is(resp->args[2], "on") &&
        !router_feed_is_ready(router)) {
        router->trackers_wait = true;
        return wait_for(connection, ROUTER_WAIT_REPORTS);
    }
    if (walks)
        return router_walk_begin(router, connection, command);
    if (command->local != NULL && !joins_batch)
        return local_begin(router, connection, command);
    if (command->begin != NULL && !router_command_is_exec(command))
        return command->begin(router, connection, command);
    return router_key_begin(router, connection, command);
}

/* ---- Commands ---- */

/* Replies the error in router->scratch to a command that does not begin. `command` NULL: it is unknown. */
static void reject(struct router *router, struct router_connection *connection,
                   const struct router_command *command)
{
    static const char aborted[] = "EXECABORT Transaction discarded because of: ";
    struct base_builder *text = &router->scratch;
    connection->multi.failed = true;
    if (command != NULL)
        router_counts_of(router, command)->rejected++;
    if (command != NULL && router_command_is_exec(command)) {
        size_t size = text->size;
        router_multi_discard(connection);
        base_builder_grow(text, strlen(aborted));
        memmove(text->data + strlen(aborted), text->data, size);
        memcpy(text->data, aborted, strlen(aborted));
    }
    router_fail(router, connection);
    router_reply_end(connection);
}

/* Counts a command that has its reply or is under way. */
static void count_command(struct router *router, struct router_connection *connection)
{
    if (connection->replies_skipped > 0)
        connection->replies_skipped--;
    router->stats.commands++;
}

/* CLIENT CACHING holds for the next command or transaction. Other commands of CLIENT leave it in place, as in Redis. */
static void tracker_advance(struct router_connection *connection,
                            const struct router_command *command)
{
    if (!connection->multi.open &&
        (command == NULL || !base_word_is(connection->resp.args[0], "client")))
        connection->tracker.has_opted = false;
}

/* Begins a well-formed command, and tells INFO and MONITOR of it. False: it has to wait. */
static bool start(struct router *router, struct router_connection *connection,
                  const struct router_command *command)
{
    const struct router_resp *resp = &connection->resp;
    uint64_t errors = router->stats.errors;
    enum router_begun begun = begin(router, connection, command);
    if (begun == ROUTER_BEGUN_LATER)
        return false;
    connection->last_command = command;
    if (begun == ROUTER_BEGUN_REPLIED) {
        struct router_command_counts *counts = router_counts_of(router, command);
        counts->failed += router->stats.errors > errors;
        counts->queued += is_queued(connection, command);
        router_reply_end(connection);
        router_replied_at_once(router, connection, command);
    }
    if (router_is_monitored(router) && !is_queued(connection, command)) /* EXEC shows those. */
        router_monitor_show(
            router, connection,
            &(struct router_monitored){command, resp->args, resp->arg_count, connection->database});
    return true;
}

/* The ordinary port must not know SENTINEL, so it shares the row of CLUSTER. NULL: the words are something else. */
static const struct router_command *find_sentinel(struct router *router,
                                                  const struct router_resp *resp)
{
    if (!base_word_is(resp->args[0], "sentinel"))
        return NULL;
    router->scratch.size = 0;
    if (resp->arg_count > 1)
        return router_command_find(&router_commands, base_bytes_text("cluster"));
    base_builder_text(&router->scratch, "ERR wrong number of arguments for 'sentinel' command");
    return NULL;
}

static bool meets_quota(struct router *router, const struct router_connection *connection,
                        const struct router_command *command)
{
    return (command->flags & ROUTER_FLAG_WRITE) != 0 &&
           router_quotas_are_reached(router->courier) &&
           router_guard_finds_quota(
               router,
               &(struct router_words){command, connection->resp.args, connection->resp.arg_count},
               connection->multi.open ? connection->multi.database : connection->database,
               false /* begins_script */);
}

static bool run(struct router *router, struct router_connection *connection)
{
    const struct router_resp *resp = &connection->resp;
    router->scratch.size = 0;
    const struct router_command *command =
        router_command_find_words(&router_commands, resp->args, resp->arg_count, &router->scratch);
    if (command == NULL && connection->is_on_cluster_port)
        command = find_sentinel(router, resp);
    bool fits = command != NULL && router_command_arity_fits(command, resp->arg_count);
    enum router_entry entry = router->is_guarded
                                  ? router_guard_enter(router, connection, fits ? command : NULL)
                                  : ROUTER_ENTERS;
    if (entry == ROUTER_WAITS_OUTSIDE)
        return false;
    if (command != NULL && !fits)
        base_builder_format(&router->scratch, "%swrong number of arguments for '%s' command",
                            router_command_is_exec(command) ? "" : "ERR ", command->name);
    if (!fits || entry == ROUTER_TURNED_AWAY || meets_quota(router, connection, command) ||
        (connection->is_on_cluster_port && router_redirects(router, connection, command))) {
        reject(router, connection, command);
    } else if (!start(router, connection, command)) {
        return false;
    }
    if (connection->tracker.has_opted)
        tracker_advance(connection, command);
    count_command(router, connection);
    return true;
}

static void take(struct router *router, const struct router_remote *message)
{
    if (message->type == ROUTER_REMOTE_SHARES)
        router_shares_take(router, message);
    else if (message->type >= ROUTER_REMOTE_HELLO)
        router_routers_take(router, message);
    else
        router_transactions_take(router, message);
}

const struct router_dispatcher router_command_dispatcher = {
    run, router_call_ended, router_transactions_look, router_command_note_late, take};

/* ---- State ---- */

static bool is_command(const struct base_bytes *args, size_t arg_count)
{
    return arg_count > 0 && router_command_find(&router_commands, args[0]) != NULL;
}

struct router_command_state *router_command_state_new(const struct base_allocator *allocator,
                                                      const struct router_config *config)
{
    struct router_command_state *state = base_alloc_zero(allocator, sizeof(*state));
    state->allocator = allocator;
    state->prng = base_prng_seeded(config->courier.client.high ^ config->courier.client.low);
    state->table = &router_commands;
    if (config->script_memory_max > 0) /* libtorc has no Lua: embedded.h. */
        state->scripts = router_scripts_new(
            allocator,
            &(struct router_scripts_config){.memory_max = config->script_memory_max,
                                            .cache_size_max = config->script_memory_max / 4,
                                            .is_command = is_command,
                                            .now_us = config->script_clock_us});
    state->transactions = router_transactions_new(allocator);
    state->key = base_builder_empty(allocator);
    router_latency_init(&state->latency, allocator, state->table);
    router_activity_init(&state->activity, allocator, state->table);
    router_slowlog_init(&state->slowlog, allocator, config->slowlog_slower_than_us,
                        config->slowlog_entries_max);
    return state;
}

void router_command_state_free(struct router_command_state *state)
{
    router_slowlog_fini(&state->slowlog);
    router_activity_fini(&state->activity);
    router_latency_fini(&state->latency);
    for (size_t i = 0; i < BASE_DATABASES_MAX; i++)
        router_key_count_free(state->key_counts[i]);
    router_transactions_free(state->allocator, state->transactions);
    if (state->scripts != NULL)
        router_scripts_free(state->scripts);
    base_builder_fini(&state->key);
    base_free(state->allocator, state, sizeof(*state));
}
