#include "router/connection/throttle.h"

#include "lib/base/assert.h"
#include "lib/wire/waits.h"
#include "router/connection/account.h"

enum {
    LIGHT_COMMANDS_MAX = 8,
    SHORT_INPUT_SIZE =
        256, /* So many later bytes count as few commands, however short the present one is. */
    LIGHT_OTHERS_SIZE_MAX = 2048, /* A light client's commands beside the present one. */
    /* The pauses of a client between a reply and its next command. */
    SHORT_PAUSE_US = 2000,
    LONG_PAUSE_US = 20000,
    /* All connections of a queue get a turn within so many windows. Shorter turns would cost a write to a
     * socket for each few replies. */
    ROUND_WINDOWS = 16,
    HURRIED_ROUND_WINDOWS = 1, /* Once they wait for an eighth of the timeout. */
    TURN_US = 5000, /* The aim for a turn of the loop. A command needs two or three turns. */
    /* A limited user waits so much longer than it must. Its commands then share requests and syncs, and leave the
     * disks free for others in between. The user loses nothing, since it may save up for longer. */
    ACCOUNT_STEP_US = 50000,
    TURN_COMMANDS_MIN = 256,
    TURN_COMMANDS_MAX = 1 << 16,
};

/* ---- Queues ---- */

static struct router_lane_queue *queue_find(const struct router *router,
                                            const struct router_lane *lane)
{
    struct base_hash_search search =
        base_hash_table_search(&router->throttle.by_lane, router_lane_id(lane));
    while (base_hash_search_next(&search)) {
        struct router_lane_queue *queue = search.item.pointer;
        if (queue->lane == lane)
            return queue;
    }
    return NULL;
}

static struct router_lane_queue *queue_new(struct router *router, struct router_lane *lane)
{
    struct router_lane_queue *queue = base_alloc_zero(router->allocator, sizeof(*queue));
    queue->lane = lane;
    router_list_append(&router->throttle.queues, &queue->in_all, queue);
    base_hash_table_add(&router->throttle.by_lane, router_lane_id(lane), base_hash_pointer(queue));
    return queue;
}

static void queue_free(struct router *router, struct router_lane_queue *queue)
{
    router_list_remove(&router->throttle.queues, &queue->in_all);
    base_free(router->allocator, queue, sizeof(*queue));
}

void router_throttle_fini(struct router *router)
{
    while (router->throttle.queues.first != NULL)
        queue_free(router, router->throttle.queues.first->item);
    base_hash_table_fini(&router->throttle.by_lane);
}

static uint64_t waits_since_us(const struct router_link *link)
{
    return ((const struct router_connection *)link->item)->throttled.rank_us;
}

/* Keeps the queue in the order of rank_us. Connections that come from the queue of another lane have
 * similar ranks, so the search begins at the last such place. */
static void queue_insert(struct router_lane_queue *queue, struct router_connection *connection)
{
    struct router_list *list = &queue->connections;
    struct router_link *link = &connection->throttled.link;
    uint64_t since_us = connection->throttled.rank_us;
    if (list->last == NULL || waits_since_us(list->last) <= since_us) {
        router_list_append(list, link, connection);
        return;
    }
    struct router_link *next = queue->inserted != NULL && waits_since_us(list->first) < since_us
                                   ? queue->inserted
                                   : list->first;
    while (next->previous != NULL && waits_since_us(next->previous) >= since_us)
        next = next->previous;
    while (waits_since_us(next) < since_us)
        next = next->next;
    if (next != list->first)
        queue->inserted = link;
    *link = (struct router_link){next->previous, next, connection};
    *(next->previous != NULL ? &next->previous->next : &list->first) = link;
    next->previous = link;
    list->count++;
}

static struct router_list *list_of(struct router *router,
                                   const struct router_connection *connection)
{
    const struct router_throttled *own = &connection->throttled;
    return own->queue != NULL ? &own->queue->connections
           : own->is_limited  ? &connection->account->waiting
                              : &router->throttle.for_loop;
}

/* `queue` NULL: the connection waits for the loop, or for its account. */
static void join(struct router *router, struct router_connection *connection,
                 struct router_lane_queue *queue)
{
    TORC_ASSERT(connection->wait == ROUTER_WAIT_NOTHING);
    /* This wait must not excuse an earlier stall. */
    connection->has_departed = router_has_departed(router, connection);
    connection->wait = ROUTER_WAIT_THROTTLE;
    connection->throttled.queue = queue;
    connection->throttled.command_size = router->throttle.command_size;
    connection->throttled.cause = queue != NULL ? WIRE_CAUSE_OVERLOAD : WIRE_CAUSE_ROUTER_LOOP;
    if (queue != NULL)
        queue_insert(queue, connection);
    else
        router_list_append(list_of(router, connection), &connection->throttled.link, connection);
    router->throttle.count++;
    router->throttle.is_on = true;
}

void router_throttle_leave(struct router *router, struct router_connection *connection)
{
    struct router_lane_queue *queue = connection->throttled.queue;
    TORC_ASSERT(connection->wait == ROUTER_WAIT_THROTTLE);
    router_departure_note_turn(router, connection);
    connection->wait = ROUTER_WAIT_NOTHING;
    router->throttle.count--;
    if (queue != NULL && queue->inserted == &connection->throttled.link)
        queue->inserted = NULL;
    router_list_remove(list_of(router, connection), &connection->throttled.link);
    if (connection->throttled.is_limited && connection->account->waiting.count == 0)
        router_list_remove(&router->throttle.accounts, &connection->account->in_throttle);
    connection->throttled.is_limited = false;
    if (queue == NULL || queue->connections.count > 0)
        return;
    bool was_known = base_hash_table_remove(&router->throttle.by_lane, router_lane_id(queue->lane),
                                            base_hash_pointer(queue));
    TORC_ASSERT(was_known);
    queue_free(router, queue);
}

/* ---- Commands ---- */

/* Returns the divisor of the room that light clients may take, or 0 if the client is not light. Thousands of
 * clients without pipelines can use up that room. So a client that pauses between its commands gets more. */
static size_t light_divisor(const struct router *router, const struct router_connection *connection)
{
    const struct router_throttle *throttle = &router->throttle;
    size_t later_size = throttle->input_size - throttle->command_size;
    if (connection->call_count >= LIGHT_COMMANDS_MAX || connection->backlog.size > 0 ||
        throttle->served == connection ||
        later_size > SHORT_INPUT_SIZE + LIGHT_COMMANDS_MAX * throttle->command_size ||
        later_size + connection->commands_size > LIGHT_OTHERS_SIZE_MAX)
        return 0;
    uint64_t pause_us = router->now_us - connection->advanced_us;
    return pause_us >= LONG_PAUSE_US ? 2 : pause_us >= SHORT_PAUSE_US ? 4 : 8;
}

static uint64_t refusal_at_us(const struct router *router,
                              const struct router_connection *connection)
{
    return connection->throttled.since_us +
           (uint64_t)router->config.courier.request_timeout_ms * 1000;
}

/* A pipeline has keys of many shards. So during its turn a connection passes the queues of other lanes,
 * unless their connections have waited much longer. Those would starve, since their lane would never have room. */
static bool has_turn(struct router *router, const struct router_connection *connection,
                     const struct router_lane *lane, uint32_t work)
{
    struct router_throttle *throttle = &router->throttle;
    enum router_lane_room room = router_lane_room(router->courier, lane);
    const struct router_lane *booked = connection->throttled.booking.lane;
    const struct router_lane_queue *queue = queue_find(router, lane);
    uint64_t oldest_us = queue != NULL ? waits_since_us(queue->connections.first) : router->now_us;
    uint64_t passed_us =
        oldest_us + (uint64_t)router->config.courier.request_timeout_ms * 1000 / 10;
    if (booked != NULL)
        return booked == lane ||
               (room != ROUTER_LANE_OVERFULL && connection->throttled.rank_us <= passed_us);
    if (throttle->served == connection && room <= ROUTER_LANE_NEARLY_FULL &&
        connection->throttled.rank_us <= passed_us && throttle->served_work >= work) {
        throttle->served_work -= work;
        return true;
    }
    return room == ROUTER_LANE_OPEN && queue == NULL;
}

BASE_COUNTER(router_stats, throttled_for_shard, "commands_throttled_for_shard", TOTAL, "commands",
             "Commands that waited because their shard had enough work under way.");

/* Ranks the command before a much larger one near the front of the queue. That one lets no more than its own
 * work pass, so it does not starve. */
static void overtake(const struct router *router, const struct router_lane_queue *queue,
                     struct router_throttled *own)
{
    enum { PLACES_MAX = 16, LARGER_TIMES = 4 };
    const struct router_link *at = queue->connections.first;
    for (size_t i = 0; i < PLACES_MAX && at != NULL; i++, at = at->next) {
        struct router_throttled *other = &((struct router_connection *)at->item)->throttled;
        if (other->passed_work + LARGER_TIMES * own->work <= other->work &&
            router->now_us < refusal_at_us(router, at->item)) {
            other->passed_work += own->work;
            own->rank_us = base_earlier(own->rank_us, other->rank_us - (other->rank_us > 0));
            return;
        }
    }
}

static void wait_begin(struct router *router, struct router_connection *connection,
                       const struct router_lane_queue *queue, size_t divisor)
{
    const struct router_throttle *throttle = &router->throttle;
    struct router_throttled *own = &connection->throttled;
    router->stats.throttled_for_shard++;
    own->since_us = router->now_us;
    own->passed_work = 0;
    /* A turn that meets a full lane continues there, with the same rank. Otherwise a pipeline over many shards
     * would get only a command or two in each round. */
    own->turn_work = throttle->served == connection && throttle->served_work >= own->work
                         ? (uint32_t)throttle->served_work
                         : 0;
    if (own->turn_work > 0)
        return;
    /* A client that pauses may be too large for the room of light ones. A bounded head start starves nobody. */
    uint64_t lead_us = divisor == 2 || divisor == 4
                           ? (uint64_t)router->config.courier.request_timeout_ms * 1000 / 4
                           : 0;
    own->rank_us = router->now_us - base_earlier(router->now_us, lead_us);
    if (lead_us > 0)
        overtake(router, queue, own);
}

enum router_throttle_verdict router_throttle_ask(struct router *router,
                                                 struct router_connection *connection,
                                                 struct router_lane *lane, uint32_t work)
{
    struct router_throttled *own = &connection->throttled;
    if (own->since_us != 0 && own->booking.lane == NULL &&
        router->now_us >= refusal_at_us(router, connection))
        return ROUTER_THROTTLE_REFUSES;
    bool begins = !router_throttle_is_on(router) || has_turn(router, connection, lane, work) ||
                  router_lane_is_stalled(router->courier, lane);
    size_t divisor = !router_throttle_is_on(router) ? 0 : light_divisor(router, connection);
    bool is_light = divisor != 0 && router_lane_takes_light(lane, work, divisor);
    if (begins || is_light) {
        if (own->booking.lane == NULL)
            router_booking_begin(router->courier, &own->booking, lane, work, is_light);
        return ROUTER_THROTTLE_BEGINS;
    }
    struct router_lane_queue *queue = queue_find(router, lane);
    if (queue == NULL)
        queue = queue_new(router, lane);
    router_booking_end(&own->booking);
    own->work = work;
    if (own->since_us == 0)
        wait_begin(router, connection, queue, divisor);
    join(router, connection, queue);
    return ROUTER_THROTTLE_WAITS;
}

/* ---- The loop ---- */

static uint64_t turn_commands(const struct router *router)
{
    uint64_t before = router->throttle.commands_before_turn;
    /* CONFIG RESETSTAT sets the count back. */
    return router->stats.commands - (router->stats.commands >= before ? before : 0);
}

static bool loop_has_time(const struct router *router)
{
    uint64_t most = router->throttle.turn_commands_max;
    return most == 0 || turn_commands(router) < most;
}

BASE_COUNTER(router_stats, throttled_for_loop, "commands_throttled_for_loop", TOTAL, "commands",
             "Commands that waited because the router's loop had enough work for its turn.");

bool router_throttle_ask_loop(struct router *router, struct router_connection *connection)
{
    const struct router_throttle *throttle = &router->throttle;
    if (connection->throttled.since_us != 0 || connection->multi.open)
        return true;
    if (throttle->served == connection ? loop_has_time(router)
                                       : loop_has_time(router) && throttle->for_loop.count == 0)
        return true;
    if (light_divisor(router, connection) != 0)
        return true;
    router->stats.throttled_for_loop++;
    join(router, connection, NULL /* queue */);
    return false;
}

/* A long turn with few commands had another cause, such as a large value or a pause of the process. */
void router_throttle_note_turn(struct router *router, uint64_t took_us)
{
    struct router_throttle *throttle = &router->throttle;
    uint64_t count = turn_commands(router), most = throttle->turn_commands_max;
    throttle->has_served = false;
    throttle->last_turn_us = took_us;
    throttle->commands_before_turn = router->stats.commands;
    if (took_us > 2 * (uint64_t)TURN_US && count > TURN_COMMANDS_MIN)
        most = TURN_COMMANDS_MIN + count * TURN_US / took_us;
    else if (most != 0 && took_us < TURN_US)
        most += most / (count >= most ? 4 : 64);
    throttle->turn_commands_max = most < TURN_COMMANDS_MAX ? most : 0;
}

/* ---- Accounts ---- */

bool router_throttle_ask_account(struct router *router, struct router_connection *connection)
{
    struct router_account *account = connection->account;
    uint64_t due_us = router_account_due_us(account);
    if (due_us <= router->now_us &&
        (account->waiting.count == 0 || router->throttle.served == connection))
        return true;
    if (account->waiting.count == 0) {
        router_list_append(&router->throttle.accounts, &account->in_throttle, account);
        account->serve_at_us = due_us + ACCOUNT_STEP_US;
    }
    account->waits++;
    connection->throttled.is_limited = true;
    join(router, connection, NULL /* queue */);
    connection->throttled.cause = 0;
    return false;
}

uint32_t router_throttle_overloaded_count(const struct router *router)
{
    size_t count = router->throttle.count;
    for (const struct router_link *at = router->throttle.accounts.first; at != NULL; at = at->next)
        count -= ((const struct router_account *)at->item)->waiting.count;
    return (uint32_t)count;
}

static struct router_connection *accounts_serve(const struct router *router)
{
    for (const struct router_link *at = router->throttle.accounts.first; at != NULL;
         at = at->next) {
        struct router_account *account = at->item;
        if (router->now_us < account->serve_at_us)
            continue;
        if (router_account_due_us(account) <= router->now_us)
            return account->waiting.first->item;
        account->serve_at_us = router_account_due_us(account) + ACCOUNT_STEP_US;
    }
    return NULL;
}

/* ---- Turns of connections ---- */

static bool queue_may_move(const struct router *router, const struct router_lane_queue *queue)
{
    return router_lane_room(router->courier, queue->lane) == ROUTER_LANE_OPEN &&
           !router_lane_is_stalled(router->courier, queue->lane);
}

/* Returns the first connection of the queue if it may begin its command, or must be refused. */
static struct router_connection *queue_serve(struct router *router,
                                             const struct router_lane_queue *queue)
{
    struct router_connection *first = queue->connections.first->item;
    struct router_throttled *own = &first->throttled;
    if (router->now_us >= refusal_at_us(router, first))
        return first;
    if (!queue_may_move(router, queue))
        return NULL;
    router_booking_begin(router->courier, &own->booking, queue->lane, own->work, false /* light */);
    bool hurries =
        7 * (router->now_us - own->since_us) > refusal_at_us(router, first) - router->now_us;
    if (own->turn_work == 0)
        router_lane_note_wait(router->courier, queue->lane, router->now_us - own->since_us);
    size_t limit = router_lane_limit(queue->lane);
    size_t share =
        (hurries ? HURRIED_ROUND_WINDOWS : ROUND_WINDOWS) * limit / queue->connections.count;
    size_t work = own->turn_work > 0 ? own->turn_work : base_earlier(share, limit);
    router->throttle.served_work = work - base_earlier(work, own->work);
    return first;
}

static struct router_connection *lanes_serve(struct router *router)
{
    struct router_list *queues = &router->throttle.queues;
    struct router_connection *next = NULL;
    for (size_t left = queues->count; left > 0 && next == NULL; left--) {
        struct router_lane_queue *queue = queues->first->item;
        router_list_remove(queues, &queue->in_all);
        router_list_append(queues, &queue->in_all, queue);
        next = queue_serve(router, queue);
    }
    return next;
}

struct router_connection *router_throttle_next(struct router *router)
{
    struct router_throttle *throttle = &router->throttle;
    struct router_connection *next = NULL;
    /* The connections that wait get half of a turn, however many commands have passed them. */
    if (!throttle->has_served && throttle->turn_commands_max != 0 &&
        turn_commands(router) > throttle->turn_commands_max / 2)
        throttle->commands_before_turn = router->stats.commands - throttle->turn_commands_max / 2;
    throttle->has_served = true;
    throttle->served_work = 0;
    if (loop_has_time(router)) {
        throttle->prefers_loop = !throttle->prefers_loop;
        if (!throttle->prefers_loop || throttle->for_loop.count == 0)
            next = lanes_serve(router);
        if (next == NULL && throttle->for_loop.count > 0)
            next = throttle->for_loop.first->item;
    }
    if (next == NULL) /* It may go on to wait for the loop, but must not starve behind that. */
        next = accounts_serve(router);
    throttle->is_on = throttle->count > 0;
    if (next != NULL)
        router_throttle_leave(router, next);
    return throttle->served = next;
}

uint64_t router_throttle_wake_at_us(const struct router *router)
{
    uint64_t at_us = router->throttle.for_loop.count > 0 ? router->now_us : BASE_NEVER;
    for (const struct router_link *at = router->throttle.queues.first; at != NULL; at = at->next) {
        const struct router_lane_queue *queue = at->item;
        at_us = base_earlier(at_us, queue_may_move(router, queue)
                                        ? router->now_us
                                        : refusal_at_us(router, queue->connections.first->item));
    }
    for (const struct router_link *at = router->throttle.accounts.first; at != NULL; at = at->next)
        at_us = base_earlier(at_us, ((const struct router_account *)at->item)->serve_at_us);
    return at_us;
}
