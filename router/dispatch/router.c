/*
 * router/dispatch/router -- a router's life and its turns. router/router.h is the contract; the functions
 * for single clients are in router/connection.
 */
#include "router/router.h"

#include "lib/base/assert.h"
#include "router/command/local/pubsub.h"
#include "router/cache/cache.h"
#include "router/cache/feed.h"
#include "router/cache/forwarding.h"
#include "router/cache/tracking.h"
#include "router/command/cluster/port.h"
#include "router/command/local/local.h"
#include "router/command/routers/routers.h"
#include "router/command/slowest.h"
#include "router/command/users/users.h"
#include "router/connection/call.h"
#include "router/connection/connection.h"
#include "router/connection/throttle.h"
#include "router/connection/waits.h"
#include "router/dispatch/dispatch.h"
#include "router/dispatch/dispatch_int.h"
#include "router/transaction/check.h"
#include "router/transaction/scheduler.h"
#include "router/transaction/state/transaction.h"

static void check_config(const struct router_config *config)
{
    TORC_ASSERT(config->clients_max > 0 && config->client_inflight_max > 0);
    TORC_ASSERT(config->client_output_pause <= config->client_output_max);
    TORC_ASSERT(config->databases > 0);
    TORC_ASSERT(config->transaction_size_max > 0);
    TORC_ASSERT(config->script_time_max_ms > 0);
}

/* Makes room for the limits on connections. New slots go below the free ones, so low numbers come first. */
static void fit_limits(struct router *router)
{
    const struct base_allocator *allocator = router->allocator;
    uint32_t before = router->slot_count, count = router->config.clients_max;
    if (router->inflight_highest < router->config.client_inflight_max)
        router->inflight_highest = router->config.client_inflight_max;
    if (count <= before)
        return;
    struct router_connection **slots = base_alloc_zero(allocator, count * sizeof(*slots));
    uint32_t *slots_free = base_alloc(allocator, count * sizeof(*slots_free));
    for (uint32_t i = 0; i < before; i++)
        slots[i] = router->slots[i];
    for (uint32_t i = 0; i < count - before; i++)
        slots_free[i] = count - 1 - i;
    for (uint32_t i = 0; i < router->slots_free_count; i++)
        slots_free[count - before + i] = router->slots_free[i];
    base_free(allocator, router->slots, before * sizeof(*slots));
    base_free(allocator, router->slots_free, before * sizeof(*slots_free));
    router->slots = slots;
    router->slots_free = slots_free;
    router->slots_free_count += count - before;
    router->slot_count = count;
}

struct router_courier_sink router_sink(struct router *router)
{
    return (struct router_courier_sink){.done = router_call_done,
                                        .context = router,
                                        .wake = router_transactions_wake,
                                        .report = router_report_take,
                                        .wrote = router_cache_wrote,
                                        .expect = router_call_expect,
                                        .is_unwanted = router_call_is_unwanted,
                                        .needs_outcome = router_call_needs_outcome,
                                        .waited = router_call_waited};
}

void router_init(struct router *router, const struct base_allocator *allocator,
                 const struct router_config *config)
{
    const uint64_t now_us = router_courier_now_us(router->courier);
    check_config(config);
    router->allocator = allocator;
    router->config = *config;
    router->now_us = now_us;
    router->started_us = now_us;
    router->departures_at_us = router->questions_at_us = BASE_NEVER;
    router->connection_last_id = config->client_id_before;
    router->first_id = router->unclaimed_id = config->client_id_before + 1;
    router->dispatcher = &router_command_dispatcher;
    router->command_state = router_command_state_new(allocator, &router->config);
    router->scratch = base_builder_empty(allocator);
    router->discarded = base_builder_empty(allocator);
    router->throttle.by_lane = base_hash_table_empty(allocator);
    router->by_id = base_hash_table_empty(allocator);
    fit_limits(router);
    router_timing_follow_slowlog(router);
    router->subscriptions = router_subscriptions_empty(allocator, config->courier.seed);
    router->tracked = router->subscriptions;
    router->feed = router_feed_new(allocator);
    router->cache = router_cache_new(allocator, config->courier.seed);
    router->tracking = router_tracking_new(allocator, router_guard_may_read);
    router->forwarding = router_forwarding_new(allocator);
    router_users_init(router);
    router_routers_init(router);
    router_cluster_port_init(router);
}

void router_fini(struct router *router)
{
    const struct base_allocator *allocator = router->allocator;
    router->courier = NULL;
    while (router->connections != NULL)
        router_connection_free(router, router->connections);
    while (router->spare_calls != NULL) {
        struct router_call *call = router->spare_calls;
        router->spare_calls = call->next;
        router_call_free(router, call);
    }
    base_hash_table_fini(&router->by_id);
    router_throttle_fini(router);
    base_free(allocator, router->slots, router->slot_count * sizeof(*router->slots));
    base_free(allocator, router->slots_free, router->slot_count * sizeof(*router->slots_free));
    base_array_free(allocator, router->actions, &router->action_capacity, sizeof(*router->actions));
    base_array_free(allocator, router->slow_readers, &router->slow_reader_capacity,
                    sizeof(*router->slow_readers));
    router_forwarding_free(router->forwarding);
    router_tracking_free(router->tracking);
    router_cache_free(router->cache);
    router_feed_free(router->feed);
    router_routers_fini(router);
    router_users_fini(router);
    router_cluster_port_fini(router);
    router_command_state_free(router->command_state);
    base_builder_fini(&router->scratch);
    base_builder_fini(&router->discarded);
}

struct router *router_new(const struct base_allocator *allocator,
                          const struct router_config *config, uint64_t now_us)
{
    struct router *router = base_alloc_zero(allocator, sizeof(*router));
    router->courier = router_courier_new(allocator, &config->courier, router_sink(router));
    router_courier_turn(router->courier, now_us);
    router->relay = router_relay_new(router->courier);
    router_init(router, allocator, config);
    router->subscriptions.shared = router_relay_join(router->relay);
    return router;
}

void router_free(struct router *router)
{
    if (router == NULL)
        return;
    router_courier_free(router->courier);
    router_fini(router);
    router_relay_free(router->relay);
    base_free(router->allocator, router, sizeof(*router));
}

const struct router_config *router_config_of(const struct router *router)
{
    return &router->config;
}

void router_reconfigure(struct router *router, const struct router_config *config)
{
    check_config(config);
    router->config = *config;
    fit_limits(router);
    router_courier_reconfigure(router->courier, &config->courier);
    router_timing_follow_slowlog(router);
}

/* ---- A turn ---- */

void router_turn(struct router *router, uint64_t now_us, uint64_t unix_us)
{
    TORC_ASSERT(now_us >= router->now_us);
    router->now_us = now_us;
    router->unix_us = unix_us;
    router->turn_large = 0;
    router->turn_large_delayed = false;
    router_courier_turn(router->courier, now_us);
    router_users_begin_turn(router);
    router_routers_begin_turn(router);
    if (router->cluster_port != NULL)
        router_roster_turn(router->roster, now_us, unix_us);
    if (router->pause != ROUTER_PAUSE_NOTHING && now_us >= router->pause_until_us)
        router_pause_end(router);
    router_input_resume(router);
}

/* A blocked client sends no further command that could be denied, and would still take or read the next element. */
static void blocked_clients_check(struct router *router)
{
    for (struct router_connection *at = router->connections; at != NULL; at = at->next) {
        if (at->blocking == ROUTER_UNBLOCKED || at->user == NULL)
            continue;
        const struct router_transaction *transaction = at->first_call->work;
        const struct router_statement *statement = &transaction->statements.list[0];
        const struct router_words words = {statement->command, statement->args,
                                           statement->arg_count};
        if (router_guard_judge(router, at->user, &words, statement->database).denial != ACL_ALLOWED)
            router_users_expel(router, at, "blocked_command_lost");
    }
}

void router_ready(struct router *router, struct router_ready *ret_ready)
{
    if (router_users_turn(router))
        blocked_clients_check(router);
    router->action_count = 0;
    router_idle_sweep(router);
    router_departures_look(router);
    router_transactions_resume(router);
    router_reports_resume(router);
    router_routers_resume(router);
    if (router->cluster_port != NULL)
        router_cluster_port_resume(router);
    router_connections_settle(router);
    router_admit_waiting(router);
    uint64_t transactions_at_us = router_transactions_start(router);
    router_changes_turn(router);
    uint64_t reports_at_us = router_reports_turn(router);
    router_activity_sample(&router->command_state->activity, router);
    router_memory_evict(router);
    uint64_t routers_at_us = router_routers_send(router);
    routers_at_us = base_earlier(routers_at_us, router_shares_send(router));
    uint64_t pubsub_at_us = router_pubsub_send(router);
    uint64_t roster_at_us =
        router->cluster_port != NULL ? router_cluster_port_send(router) : BASE_NEVER;
    ret_ready->message_count = router_courier_messages(router->courier, &ret_ready->messages);
    ret_ready->actions = router->actions;
    ret_ready->action_count = router->action_count;
    ret_ready->wake_at_us = base_earlier(router_courier_wake_at_us(router->courier), roster_at_us);
    if (transactions_at_us < ret_ready->wake_at_us)
        ret_ready->wake_at_us = transactions_at_us;
    if (reports_at_us < ret_ready->wake_at_us)
        ret_ready->wake_at_us = reports_at_us;
    if (router->logins_at_us < ret_ready->wake_at_us)
        ret_ready->wake_at_us = router->logins_at_us;
    ret_ready->wake_at_us = base_earlier(ret_ready->wake_at_us, router->departures_at_us);
    ret_ready->wake_at_us = base_earlier(ret_ready->wake_at_us, routers_at_us);
    if (router->throttle.is_on)
        ret_ready->wake_at_us =
            base_earlier(ret_ready->wake_at_us, router_throttle_wake_at_us(router));
    if (pubsub_at_us < ret_ready->wake_at_us)
        ret_ready->wake_at_us = pubsub_at_us;
    ret_ready->warning = router_courier_warning(router->courier);
    router_unread_ask(router, ret_ready);
    if (router_idle_wake_at_us(router) < ret_ready->wake_at_us)
        ret_ready->wake_at_us = router_idle_wake_at_us(router);
    if (router->turn_large_delayed || router->resumes_first != NULL)
        ret_ready->wake_at_us = router->now_us;
    if (router->pause != ROUTER_PAUSE_NOTHING && router->pause_until_us < ret_ready->wake_at_us)
        ret_ready->wake_at_us = router->pause_until_us;
}

void router_was_busy(struct router *router, uint64_t from_us, uint64_t until_us)
{
    router_courier_note_busy(router->courier, from_us, until_us);
    router_throttle_note_turn(router, until_us - from_us);
}

void router_leave(struct router *router)
{
    router->is_leaving = true;
    if (router->cluster_port != NULL)
        router_roster_leave(router->roster);
    for (struct router_connection *at = router->connections; at != NULL; at = at->next)
        router_connection_touch(router, at);
}

/* A client such as redis-py repeats all of a pipeline that was cut, also the commands that have replies. But a client
 * that tracks keys must read no more of them. */
void router_drain(struct router *router, uint64_t finish_ms)
{
    router_routers_leave(router);
    router_tracking_forget(router); /* No invalidation goes out from now on. */
    router_relay_leave(router->relay);
    router->draining = true;
    router->finish_until_us = router->now_us + finish_ms * 1000;
    for (struct router_connection *at = router->connections; at != NULL; at = at->next)
        at->finishes = at->input.size > 0 && !at->tracker.is_on;
    router_leave(router);
}

bool router_drained(const struct router *router)
{
    for (const struct router_connection *at = router->connections; at != NULL; at = at->next) {
        bool awaits_turn = at->finishes && at->wait == ROUTER_WAIT_THROTTLE &&
                           router->now_us < router->finish_until_us;
        if (at->first_call != NULL || at->output.size > 0 || at->is_writing || awaits_turn)
            return false;
    }
    return router->draining && router_relay_is_drained(router->relay) &&
           router_transactions_are_drained(router);
}

/* ---- Nodes ---- */

void router_receive(struct router *router, const struct wire_envelope *envelope)
{
    struct wire_envelope inner;
    if (envelope->type == WIRE_TYPE_FORWARD) {
        if (!router_courier_unwrap(router->courier, envelope, &inner))
            return;
        envelope = &inner;
    }
    if (envelope->type == WIRE_TYPE_RELAY)
        router_pubsub_receive(router, envelope);
    else
        router_courier_receive(router->courier, envelope);
    if (envelope->type == WIRE_TYPE_MAP && router->cluster_port != NULL)
        router_cluster_port_take_news(router);
}

size_t router_report(struct router *router, Torc__Wire__RouterReport *report)
{
    Torc__Wire__RouterReport whole = *report;
    router_slowest_report(&router->command_state->slowest, router->unix_us, &whole);
    if (!router_users_are_stored(router))
        return router_courier_report(router->courier, &whole);
    whole.old_logins = router_logins_report(router);
    return router_shares_report(router, &whole);
}

/* ---- Looking ---- */

const struct router_courier *router_courier(const struct router *router)
{
    return router->courier;
}

void router_check(const struct router *router)
{
    router_connections_check(router);
    router_courier_check(router->courier);
    router_transactions_check(router);
    router_cache_check(router);
    router_feed_check(router);
    router_tracking_check(router);
    router_slowlog_check(&router->command_state->slowlog);
}
