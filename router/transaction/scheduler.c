/*
 * form_batches makes one *pass* over all transactions, and builds the table of claims anew. It first blocks the keys
 * and connections of the running batches. It then calls `join` for each waiting transaction, the oldest first.
 *
 * Only the first transactions of a connection run, and all of those in one batch or one handover. So a transaction that
 * goes on waiting must block its connection for the rest of the pass. check.c asserts that order.
 */
#include "router/transaction/scheduler.h"

#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "lib/base/mutant.h"
#include "ring/token.h"
#include "router/command/key/call.h"
#include "router/connection/throttle.h"
#include "router/transaction/attempt.h"
#include "router/transaction/code/catalog.h"
#include "router/transaction/home/guests.h"
#include "router/transaction/home/homes.h"
#include "router/transaction/home/origin.h"
#include "router/transaction/home/returns.h"
#include "router/transaction/pipeline.h"
#include "router/transaction/receipts/keeper.h"
#include "router/transaction/receipts/steps.h"
#include "router/transaction/retry.h"
#include "router/transaction/run/pool.h"
#include "router/transaction/run/predictor.h"
#include "router/transaction/run/slices.h"
#include "router/transaction/commit/direct.h"
#include "router/transaction/commit/messages.h"
#include "router/transaction/commit/round.h"
#include "router/transaction/commit/staging.h"
#include "router/transaction/state/events.h"
#include "router/transaction/blocking/waiters.h"
#include "router/transaction/commit/withdrawal.h"

enum {
    CLAIM_US = 100000,
    /* A commit over several shards costs much more than the writes in it. So once this many connections have such writes
     * under way, those share batches. A few connections are quicker alone: a round takes three syncs in a row, not two. */
    CROWD_COUNT = 4,
    SHARED_BATCHES_MAX = 2,
    /* Each step of a round waits for its slowest shard, so two rounds leave the other shards idle for a third of the time.
     * Further ones fill those gaps. They begin only if each shard gets so many commands that its request costs little. */
    LARGE_ROUNDS_MAX = 4,
    LARGE_PART_COUNT = 128,
    /* A small round costs the shards nearly as much as a large one. So it waits while one runs that is so much larger. */
    LARGER_ROUND_TIMES = 3,
    SHARED_READS_MAX = 128, /* Commands. More save little, and one changed key repeats them all. */
    GATHERED_SIZE_MAX = 16 << 10, /* Bytes of a connection's commands. */
    HALVED_FROM_COUNT = 256,      /* A larger round leaves half of the commands to the next one. */
    YIELDED_PER_TURN = 2, /* However many scripts never end, a turn runs only so many slices. */
};

struct router_claimed {
    bool blocked;                /* By a batch that runs, or by a transaction that waits. */
    struct router_batch *batch;  /* It is forming. */
    struct router_batch *holder; /* The running batch that has this claim. */
    /* Only for a connection: */
    bool is_in_crowd;
    uint32_t round_count; /* Its transactions in the round that is forming. */
    struct router_handover *handover;
};

/* The batches that connections share only to save work. */
struct sharing {
    struct router_batch *forming;
    size_t running_count;
    size_t member_count; /* The transactions in the running ones. */
    bool is_limited;     /* Only for rounds: a window has closed a running one. */
};

struct pass {
    struct router *router;
    struct router_transactions *all;
    size_t count, waiting_count, crowd_count;
    bool may_form_round;
    struct router_batch *reads;     /* The forming batch of pipelines that only read. */
    struct sharing rounds, commits; /* The latter cannot be rounds, and take two-phase commit. */
};

struct places {
    struct router_claimed *at[ROUTER_CLAIMS_MAX + 1];
    size_t count;
};

struct router_transactions *router_transactions_new(const struct base_allocator *allocator)
{
    struct router_transactions *all = base_alloc_zero(allocator, sizeof(*all));
    all->lapse_at_us = BASE_NEVER;
    all->ops = base_builder_empty(allocator);
    all->catalog = router_catalog_new(allocator);
    all->waiters = router_waiters_new(allocator);
    all->predictor = router_predictor_new(allocator);
    all->rounds = router_rounds_new(allocator);
    all->claimed_by_hash = base_hash_table_empty(allocator);
    return all;
}

void router_transactions_free(const struct base_allocator *allocator,
                              struct router_transactions *all)
{
    router_catalog_free(all->catalog);
    router_waiters_free(all->waiters);
    router_keeper_free(allocator, all->keeper);
    router_predictor_free(allocator, all->predictor);
    router_rounds_free(allocator, all->rounds);
    router_homes_free(allocator, all->homes);
    router_origin_free_all(allocator, all);
    router_guests_free_all(allocator, all);
    router_returns_free_all(allocator, all);
    router_slices_free(all->spare_slices);
    base_builder_fini(&all->ops);
    base_hash_table_fini(&all->claimed_by_hash);
    base_array_free(allocator, all->claimed, &all->claimed_capacity, sizeof(*all->claimed));
    base_free(allocator, all, sizeof(*all));
}

static struct router_batch *list_take(struct router_batch_list *list)
{
    struct router_batch *batch = list->first;
    list->first = batch->next;
    return batch;
}

/* ---- New transactions ---- */

static void transaction_free(struct router *router, void *work)
{
    struct router_transaction *transaction = work;
    if (transaction->batch != NULL) /* The router is being freed. */
        router_attempt_free(transaction->batch);
    router_waiter_end(router, transaction);
    router_transaction_free(router, transaction);
}

static size_t transaction_size(const void *work)
{
    const struct router_transaction *transaction = work;
    return transaction->reply.capacity + transaction->messages.capacity +
           transaction->monitored.capacity + transaction->called.capacity;
}

static const struct router_call_type call_type = {.done = router_attempt_done,
                                                  .work_free = transaction_free,
                                                  .work_size = transaction_size,
                                                  .is_unwanted = router_withdrawal_is_due,
                                                  .needs_outcome = router_withdrawal_needs_outcome,
                                                  .release = router_waiter_release,
                                                  .waited = router_attempt_waited};

void router_transaction_of_exec(struct router *router, struct router_connection *connection,
                                const struct router_command *command)
{
    router_transaction_new(router, connection, router_table(router), command, ROUTER_OF_EXEC,
                           &call_type);
}

static void command_begin(struct router *router, struct router_connection *connection,
                          const struct router_command *command, enum router_transaction_kind kind)
{
    const struct router_resp *resp = &connection->resp;
    TORC_ASSERT(connection->queued.size == 0);
    router_statement_append(router_table(router), &connection->queued,
                            &(struct router_statement){.command = command,
                                                       .args = resp->args,
                                                       .arg_count = resp->arg_count,
                                                       .database = connection->database});
    router_transaction_new(router, connection, router_table(router), command, kind, &call_type);
}

enum router_begun router_transaction_of_pipeline(struct router *router,
                                                 struct router_connection *connection,
                                                 const struct router_command *command)
{
    command_begin(router, connection, command, ROUTER_OF_PIPELINE);
    return ROUTER_BEGUN_CALL;
}

enum router_begun router_transaction_without_wait(struct router *router,
                                                  struct router_connection *connection,
                                                  const struct router_command *command)
{
    command_begin(router, connection, command, ROUTER_OF_BLOCKING);
    return ROUTER_BEGUN_CALL;
}

/* Only a waiter stores a receipt, or learns that a client of another router has waited for long. */
bool router_transactions_expect_element(struct router *router,
                                        const struct router_connection *connection,
                                        const struct router_command *command)
{
    const struct router_resp *resp = &connection->resp;
    const struct router_map *map = router_courier_map(router->courier);
    if (map == NULL || router->now_us >= connection->finds_until_us ||
        router_receipts_are_on(router))
        return false;
    struct router_key_words keys = router_command_keys(command, resp->args, resp->arg_count);
    for (size_t i = 0; i < keys.count; i++) {
        struct base_bytes key =
            router_key_in(router, connection->database, resp->args[router_key_word(keys, i)]);
        if (router_waiters_may_want(router, ring_token(key, map->ring->vnode_bits)))
            return false;
    }
    return true;
}

enum router_begun router_transaction_of_command(struct router *router,
                                                struct router_connection *connection,
                                                const struct router_command *command)
{
    command_begin(router, connection, command, ROUTER_OF_COMMAND);
    struct router_transaction *transaction = connection->last_call->work;
    if (router_command_blocks(command, connection->resp.args, connection->resp.arg_count)) {
        router_waiter_begin(router, transaction);
        router_receipt_prepare(router, transaction);
    }
    if (router_predictor_runs_alone(router, &transaction->statements.list[0]))
        transaction->takes_turns = false;
    if (command->code != NULL)
        router_call_run_alone(connection->last_call);
    return ROUTER_BEGUN_CALL;
}

bool router_transactions_use(struct router *router, uint8_t database, struct base_bytes name)
{
    const struct router_transactions *all = router_transactions_of(router);
    if (all->first == NULL && all->homes == NULL)
        return false;
    uint64_t hash = base_hash(router_key_in(router, database, name));
    return (all->first != NULL && router_key_is_used(all, hash)) ||
           router_home_of_key(router, hash) != NULL;
}

void router_transactions_take(struct router *router, const struct router_remote *message)
{
    if (message->type == ROUTER_REMOTE_HANDOVER)
        router_guests_take(router, message, &call_type);
    else if (message->type != ROUTER_REMOTE_REPLIES)
        router_homes_take(router, message);
    if (message->type != ROUTER_REMOTE_HANDOVER && message->type != ROUTER_REMOTE_HOME)
        router_origin_take(router, message);
}

bool router_transactions_notify(const struct router *router, const struct router_command *command)
{
    return router_events_wanted(router, command);
}

void router_transactions_wake(void *router, uint64_t token, uint64_t waited_ms)
{
    router_waiters_wake(router, token, waited_ms);
}

const char *router_transactions_retries(const struct router *router, size_t index,
                                        uint64_t *ret_count)
{
    size_t reason = ROUTER_RETRY_NONE + 1 + index;
    if (reason >= ROUTER_RETRY_COUNT)
        return NULL;
    *ret_count = router_transactions_of(router)->retries[reason];
    return router_retry_name((enum router_retry)reason);
}

/* ---- Receipts ---- */

void router_transactions_look(struct router *router, struct router_connection *connection)
{
    router_keeper_look(router, connection);
}

bool router_transactions_are_drained(const struct router *router)
{
    return router_keeper_is_idle(router);
}

/* A step claims its index as a pop does. So a drop shares the commit of its worker's next pop. */
static void receipt_steps_begin(struct router *router)
{
    static const struct router_command step = {.name = "", .flags = ROUTER_FLAG_MAY_WRITE};
    static const struct router_command_table table = {&step, 1};
    router_keeper_turn(router);
    for (struct router_receipt *receipt; (receipt = router_keeper_next(router)) != NULL;) {
        struct router_connection *connection = router_connection_without_client(router);
        router_statement_append(&table, &connection->queued,
                                &(struct router_statement){.command = &step});
        router_transaction_new(router, connection, &table, &step, ROUTER_OF_COMMAND, &call_type);
        router_receipt_attach(router, connection->last_call->work, receipt);
    }
}

/* ---- Claims ---- */

/* Claims with equal hashes share a place. A pass has reserved all its places, so none moves. */
static struct router_claimed *place_of(struct router_transactions *all, uint64_t hash)
{
    struct base_hash_search search = base_hash_table_search(&all->claimed_by_hash, hash);
    if (base_hash_search_next(&search))
        return search.item.pointer;
    TORC_ASSERT(all->claimed_by_hash.count < all->claimed_capacity);
    struct router_claimed *place = &all->claimed[all->claimed_by_hash.count];
    *place = (struct router_claimed){.blocked = false};
    base_hash_table_add(&all->claimed_by_hash, hash, base_hash_pointer(place));
    return place;
}

static struct router_claimed *connection_place_of(struct router_transactions *all,
                                                  const struct router_transaction *transaction)
{
    return place_of(all, transaction->call->connection->id * UINT64_C(0x9e3779b97f4a7c15));
}

static void places_find(struct router_transactions *all,
                        const struct router_transaction *transaction, bool with_keys,
                        struct places *places)
{
    places->count = 0;
    if (!TORC_MUTANT(CONNECTION_UNCLAIMED))
        places->at[places->count++] = connection_place_of(all, transaction);
    /* Long transactions take turns only with each other. A short one must reach the shard, whose leader then
     * leaves a gap for it. Here it would wait for all long ones that came before. */
    uint64_t is_long = transaction->long_since_us != 0;
    for (size_t i = 0; with_keys && i < transaction->claim_count; i++)
        places->at[places->count++] = place_of(all, transaction->claims[i].hash + is_long);
}

static void places_block(const struct places *places)
{
    for (size_t i = 0; i < places->count; i++)
        places->at[i]->blocked = true;
}

/* Tells the first batch that holds one of the places that a transaction waits for it. */
static void holder_tell(const struct places *places)
{
    for (size_t i = 0; i < places->count; i++) {
        if (places->at[i]->holder != NULL) {
            places->at[i]->holder->waiting_count++;
            return;
        }
    }
}

/* A slow transaction holds up no other, until its conflicts show that it would starve, or it takes locks. */
static bool claims_keys(const struct router *router, const struct router_transaction *transaction)
{
    return transaction->takes_turns &&
           (!transaction->is_slow || transaction->locks_since_unix_us != 0 ||
            transaction->conflicts >= ROUTER_RESERVE_FROM_CONFLICTS) &&
           !router_transaction_lacks_leader(router, transaction);
}

/* ---- Batches ---- */

static void merge(struct router_batch *to, struct router_batch *from)
{
    TORC_ASSERT(to->phase == ROUTER_PHASE_FORMING && from->phase == ROUTER_PHASE_FORMING);
    TORC_ASSERT(to->merged_into == NULL && from->merged_into == NULL);
    to->last->next_in_batch = from->first;
    to->last = from->last;
    to->count += from->count;
    to->size += from->size;
    to->traits |= from->traits;
    to->has_company |= from->has_company;
    to->has_strangers |= from->has_strangers;
    to->count_max = from->count_max < to->count_max ? from->count_max : to->count_max;
    from->first = NULL;
    from->merged_into = to;
}

static bool has_room(const struct router_batch *batch, size_t count, size_t count_max, size_t size)
{
    return batch->count + count <= batch->count_max && batch->count + count <= count_max &&
           batch->size + size <= ROUTER_BATCH_SIZE_MAX;
}

/* Finds the batch that has the earlier claims, and merges several into one. False: the transaction
 * has to wait. */
static bool batch_find(const struct places *places, struct router_batch **ret_batch)
{
    struct router_batch *found = NULL;
    for (size_t i = 0; i < places->count; i++) {
        if (places->at[i]->blocked)
            return false;
    }
    for (size_t i = 0; i < places->count; i++) {
        struct router_batch *batch = places->at[i]->batch;
        while (batch != NULL && batch->merged_into != NULL)
            batch = batch->merged_into;
        if (found == NULL)
            found = batch;
        if (batch == NULL || batch == found)
            continue;
        if (!has_room(found, batch->count, batch->count_max, batch->size))
            return false;
        merge(found, batch);
    }
    *ret_batch = found;
    return true;
}

static struct router_batch *batch_new(struct router *router, struct router_transaction *first,
                                      size_t count_max)
{
    struct router_batch *batch = base_alloc(router->allocator, sizeof(*batch));
    *batch = (struct router_batch){.router = router,
                                   .count_max = count_max,
                                   .space = router_workspace_empty(router->allocator),
                                   .eval.reply = base_builder_empty(router->allocator)};
    router_pool_enter(batch, first);
    router_batch_list_append(&router_transactions_of(router)->ready, batch);
    return batch;
}

static void batch_add(struct router_batch *batch, struct router_transaction *transaction)
{
    TORC_ASSERT(batch->phase == ROUTER_PHASE_FORMING && batch->count < batch->count_max);
    *(batch->first != NULL ? &batch->last->next_in_batch : &batch->first) = transaction;
    batch->last = transaction;
    batch->count++;
    batch->size += transaction->statements.bytes.size;
    batch->traits |= transaction->traits;
    transaction->next_in_batch = NULL;
}

static bool goes_alone(const struct router *router, const struct router_transaction *transaction)
{
    return transaction->is_slow || transaction->room > 0 || transaction->code_needs != 0 ||
           router_transaction_lacks_leader(router, transaction);
}

static bool has_left_rounds(const struct router_transaction *transaction)
{
    return transaction->avoids_company && transaction->refused_us != 0;
}

/* ---- Shared batches ---- */

/* Counts the connection of a transaction that writes to several shards. */
static void crowd_note(struct pass *pass, struct router_claimed *own)
{
    pass->crowd_count += !own->is_in_crowd;
    own->is_in_crowd = true;
    if (pass->crowd_count >=
        (pass->router->config.crowd_count != 0 ? pass->router->config.crowd_count : CROWD_COUNT))
        pass->all->crowded_until_us =
            pass->router->now_us + router_rounds_patience_us(pass->router);
}

static bool is_crowded(const struct pass *pass)
{
    return pass->router->now_us < pass->all->crowded_until_us;
}

bool router_transactions_form_rounds(const struct router *router)
{
    return router->now_us < router_transactions_of(router)->crowded_until_us &&
           router_rounds_are_possible(router);
}

bool router_transactions_gather(const struct router *router,
                                const struct router_connection *connection)
{
    const struct router_call *last = connection->last_call;
    if (last == NULL || last->type != &call_type || last->finished ||
        connection->commands_size > GATHERED_SIZE_MAX)
        return false;
    const struct router_transaction *transaction = last->work;
    return transaction->is_pipelined && transaction->batch == NULL &&
           router_transactions_form_rounds(router);
}

/* Under overload, the stored parts of a round wait while another shard paces its own. Large ones would wait for seconds,
 * and so be flushed and compacted like the values. A cut would also waste more of the logs. */
static void round_close_if_full(struct router *router, struct router_batch *round)
{
    const struct router_transaction *last = round->last;
    for (size_t i = 0, count = last->claim_count; i < count; i++) {
        struct router_lane *lane =
            router_lane_of(router->courier, last->claims[i].group, ROUTER_LANE_WRITES);
        if (lane != NULL &&
            router_lane_fills(router->courier, lane,
                              router_work_of(count, last->statements.bytes.size) / count)) {
            router_lanes_limit_rounds(router->courier, router_rounds_patience_us(router));
            round->count_max = round->count;
        }
    }
}

/* A round claims no keys, since rounds do not conflict. It takes whole pipelines. False: the transaction waits. */
static bool round_join(struct pass *pass, struct router_transaction *transaction,
                       struct router_claimed *own)
{
    struct router_batch *round = pass->rounds.forming;
    size_t large_count = LARGE_PART_COUNT * router_courier_map(pass->router->courier)->group_count;
    bool are_large = pass->waiting_count >= large_count &&
                     (!pass->rounds.is_limited || pass->rounds.member_count >= large_count);
    size_t running_max = are_large ? LARGE_ROUNDS_MAX : SHARED_BATCHES_MAX;
    bool is_closed =
        round == NULL
            ? pass->rounds.running_count >= running_max ||
                  pass->rounds.member_count > LARGER_ROUND_TIMES * pass->waiting_count
            : round->count >= HALVED_FROM_COUNT && round->count >= pass->count / SHARED_BATCHES_MAX;
    bool fits = round == NULL ||
                (round->count < round->count_max &&
                 round->size + transaction->statements.bytes.size <= ROUTER_ROUND_SIZE_MAX);
    if ((own->batch == NULL && is_closed) || !fits ||
        pass->router->now_us < transaction->round_at_us ||
        own->round_count >= transaction->batch_count_max || goes_alone(pass->router, transaction) ||
        !router_round_admits(pass->router, transaction)) {
        own->blocked = true;
        pass->all->changed |=
            round != NULL && own->batch == NULL && pass->rounds.running_count + 1 < running_max;
        return false;
    }
    if (round == NULL) {
        round = pass->rounds.forming = batch_new(pass->router, transaction, ROUTER_ROUND_COUNT_MAX);
        round->is_round = true;
        router_lanes_begin_round(pass->router->courier);
    }
    batch_add(round, transaction);
    round_close_if_full(pass->router, round);
    own->batch = round;
    own->round_count++;
    return true;
}

/* ---- Other batches ---- */

/* A pipeline waits as a whole while one of its keys is claimed. Otherwise its first commands would take a commit, and
 * the rest another one. It claims all its keys meanwhile, so that later pipelines cannot keep it waiting. */
static bool pipeline_may_begin(struct router_transactions *all, struct router_transaction *first,
                               size_t count)
{
    bool waits = false;
    struct router_transaction *at = first;
    if (!first->takes_turns)
        return true;
    for (size_t i = 0; i < count && !waits; i++, at = router_pipeline_next(at))
        waits = at->claim_count > 0 && place_of(all, at->claims[0].hash)->blocked;
    if (!waits)
        return true;
    connection_place_of(all, first)->blocked = true;
    at = first;
    for (size_t i = 0; i < count; i++, at = router_pipeline_next(at)) {
        if (at->claim_count > 0)
            place_of(all, at->claims[0].hash)->blocked = true;
    }
    return false;
}

/* Pipelines that share a commit only to save work must not run on the router for the sake of another's script. */
static bool spoils(const struct router_batch *batch, const struct router_transaction *transaction)
{
    return batch->has_strangers &&
           !router_direct_runs(batch->traits | transaction->traits, batch->count + 1);
}

/* Puts a transaction into the batch that has its claims, or into a new one. False: it goes on waiting. */
static bool batch_join(struct pass *pass, struct router_transaction *transaction)
{
    struct router *router = pass->router;
    bool knows_code = transaction->code_needs == 0 || router_catalog_admits(router, transaction);
    bool alone = goes_alone(router, transaction);
    size_t count_max = alone ? 1 : router_transaction_batch_max(transaction),
           size = transaction->statements.bytes.size;
    struct router_batch *batch, *shared = pass->commits.forming;
    struct places places;
    bool is_admitted = knows_code && router_pool_admits(router, transaction);
    places_find(pass->all, transaction, is_admitted && claims_keys(router, transaction), &places);
    if (!is_admitted || !batch_find(&places, &batch) ||
        (batch != NULL && (!has_room(batch, 1, count_max, size) || spoils(batch, transaction)))) {
        /* A transaction may wait long for its own pipeline, so then it holds up no other client. */
        if (places.count > 0 && !places.at[0]->blocked)
            places_block(&places);
        holder_tell(&places);
        return false;
    }
    bool shares = batch == NULL && !alone && transaction->writes_to_shards &&
                  !transaction->avoids_company && is_crowded(pass);
    if (shares && pass->commits.running_count >= SHARED_BATCHES_MAX) {
        places_block(&places);
        return false;
    }
    if (shares && shared != NULL && shared->merged_into == NULL &&
        has_room(shared, 1, count_max, size) &&
        (!transaction->is_pipelined || router_direct_runs(shared->traits | ROUTER_WRITES, 2))) {
        batch = shared;
        batch->has_company = true;
        batch->has_strangers |= transaction->is_pipelined || batch->first->is_pipelined;
    }
    if (batch == NULL)
        batch = batch_new(router, transaction, count_max);
    if (shares)
        pass->commits.forming = batch;
    batch->count_max = count_max < batch->count_max ? count_max : batch->count_max;
    batch_add(batch, transaction);
    for (size_t i = 0; i < places.count; i++)
        places.at[i]->batch = batch;
    return true;
}

/* On a large cluster a pipeline has only a key or two in each shard. So those that come in the same turn share their
 * requests, unless a key has lately changed during a read. False: the transaction goes on waiting. */
static bool reads_join(struct pass *pass, struct router_transaction *first,
                       struct router_claimed *own, size_t count)
{
    struct router *router = pass->router;
    struct router_batch *shared = pass->reads;
    if (first->avoids_company || goes_alone(router, first) ||
        router_courier_reads_changed_within(router->courier, CLAIM_US))
        return batch_join(pass, first);
    if (shared != NULL &&
        has_room(shared, count, base_earlier(SHARED_READS_MAX, router_transaction_batch_max(first)),
                 0)) {
        shared->has_company = shared->has_strangers = true;
        own->batch = shared;
    }
    bool has_joined = batch_join(pass, first);
    pass->reads = has_joined ? own->batch : shared;
    return has_joined;
}

/* ---- Forming batches ---- */

/* Whether the transaction has waited for a round during its whole timeout, because of an overload.
 * Waiters, receipts and long transactions have deadlines of their own. */
static bool is_too_late(const struct router *router, const struct router_transaction *transaction)
{
    return transaction->writes_to_shards && transaction->waiter == NULL &&
           transaction->receipt == NULL && transaction->long_since_us == 0 &&
           router_throttle_is_on(router) && !router_transaction_has_time(router, transaction);
}

/* Chooses the kind of batch for a waiting transaction, and puts it into one or fails it. False: it goes on waiting.
 *
 * The first transaction of a connection decides, and later ones follow it or wait. It goes to another router if its key has
 * a home there. It joins a round if it has met one, or if it writes plainly to several shards, or its pipeline does, and
 * several other connections do so too. Otherwise it joins the batch that has its keys, or begins one. */
static bool join(struct pass *pass, struct router_transaction *transaction)
{
    struct router *router = pass->router;
    struct router_claimed *own = connection_place_of(pass->all, transaction);
    if (router_guest_goes_back(router, transaction))
        return true;
    bool forms_rounds = pass->may_form_round && is_crowded(pass);
    /* One hot key must not take a whole pipeline out of the rounds. */
    bool is_plain =
        forms_rounds && transaction->is_pipelined && (transaction->traits & ROUTER_COMPUTES) == 0;
    if (router_origin_hands_over(router, transaction,
                                 !own->blocked && own->batch == NULL && !is_plain,
                                 &own->handover) ||
        (own->batch == NULL && !is_plain && router_returns_hold(router, transaction))) {
        own->blocked = true;
        return false;
    }
    if (own->blocked && transaction->is_pipelined)
        return false;
    if (own->batch != NULL && own->batch->is_round)
        return !own->blocked && round_join(pass, transaction, own);
    if (own->batch != NULL || own->blocked)
        return batch_join(pass, transaction);
    bool wants_round = (forms_rounds || (pass->may_form_round && transaction->is_cut)) &&
                       !goes_alone(router, transaction);
    struct router_pipeline_plan plan = {.count = 1,
                                        .fits_round = router_round_admits(router, transaction)};
    if (transaction->is_pipelined)
        plan = router_pipeline_plan(router, transaction,
                                    wants_round ? transaction->batch_count_max
                                                : router_transaction_batch_max(transaction));
    if (wants_round && is_too_late(router, transaction)) {
        const struct router_outcome too_late = router_courier_refuse_overload(router->courier);
        router_transaction_fail(router, transaction, &too_late);
        return true;
    }
    /* A command that has left the rounds goes without the later ones of its connection, whose keys it would lock too. */
    if (has_left_rounds(transaction)) {
        bool has_joined = batch_join(pass, transaction);
        own->blocked = true;
        return has_joined;
    }
    /* A piece of a pipeline may have only one shard. As a request on several keys it would cause cuts. */
    bool is_piece =
        transaction->is_cut || (transaction->is_pipelined && transaction->traits == ROUTER_WRITES &&
                                transaction->call->connection->wait == ROUTER_WAIT_THROTTLE);
    if (wants_round && plan.fits_round &&
        (transaction->writes_to_shards || is_piece ||
         (!plan.only_reads && router_pipeline_mixes(router, transaction))))
        return round_join(pass, transaction, own);
    if (plan.only_reads && !transaction->takes_turns)
        return reads_join(pass, transaction, own, plan.count);
    return (!transaction->is_pipelined || pipeline_may_begin(pass->all, transaction, plan.count)) &&
           batch_join(pass, transaction);
}

static void keys_note(struct router_transactions *all)
{
    memset(all->used, 0, sizeof(all->used));
    for (const struct router_transaction *at = all->first; at != NULL; at = at->next) {
        for (size_t i = 0; i < at->claim_count && (at->traits & ROUTER_COMPUTES) != 0; i++)
            all->used[at->claims[i].hash % ROUTER_USED_BITS / 8] |=
                (uint8_t)(1 << at->claims[i].hash % 8);
    }
}

static bool misses_any_leader(const struct router *router)
{
    const struct router_map *map = router_courier_map(router->courier);
    for (size_t i = 0; map != NULL && i < map->group_count; i++) {
        if (router_courier_misses_leader(router->courier, map->groups[i].id))
            return true;
    }
    return false;
}

/* The claim of a pattern does not lapse. The next transaction could only wait in the shards, and many of them there
 * slow each other down until they time out. But if a shard is down, they must not fail one after the other. */
static void pattern_keep(struct router *router, const struct router_transaction *transaction)
{
    if (transaction->pattern_claim != 0 && !misses_any_leader(router))
        place_of(router_transactions_of(router), transaction->pattern_claim)->blocked = true;
}

/* A batch that is only slow keeps its claims, or the next one on its keys would conflict with it. One that is stuck, as
 * behind a lock on another key, loses them. No batch keeps them for more than half of a timeout. */
static uint64_t claims_lapse_at_us(const struct router_batch *batch)
{
    const struct router *router = batch->router;
    if (batch->is_round)
        return batch->lapses_us;
    uint64_t usual_us = 2 * router_transactions_of(router)->slowest_step_us;
    uint64_t until_us =
        base_earlier(batch->stepped_us + CLAIM_US + usual_us,
                     batch->began_us + (router_deadline_us(router) - router->now_us) / 2);
    /* Commands that have left the rounds have met locks already. Side by side they would only wait for each other. */
    if (has_left_rounds(batch->first))
        until_us = batch->began_us + router_rounds_patience_us(router);
    return until_us + (uint64_t)batch->reserve_ms * 1000;
}

/* Blocks the places of a transaction that is in a batch. Returns when its claims lapse. */
static uint64_t running_note(struct pass *pass, const struct router_transaction *transaction)
{
    struct router_batch *batch = transaction->batch;
    struct places places;
    uint64_t until_us = claims_lapse_at_us(batch);
    bool holds = pass->router->now_us < until_us &&
                 (batch->is_round || claims_keys(pass->router, transaction));
    bool is_shared =
        batch->is_round || (transaction->writes_to_shards && !transaction->avoids_company);
    struct sharing *sharing = batch->is_round ? &pass->rounds : &pass->commits;
    if (holds && is_shared && transaction == batch->first) {
        sharing->running_count++;
        sharing->member_count += batch->count;
        sharing->is_limited |= batch->count_max < ROUTER_ROUND_COUNT_MAX;
    }
    if (is_shared && transaction->writes_to_shards)
        crowd_note(pass, connection_place_of(pass->all, transaction));
    places_find(pass->all, transaction, holds && !batch->is_round, &places);
    places_block(&places);
    batch->waiting_count = 0;
    for (size_t i = 0; i < places.count; i++)
        places.at[i]->holder = batch;
    pattern_keep(pass->router, transaction);
    return holds ? until_us : BASE_NEVER;
}

/* Whether a waiting transaction writes to several shards, or its pipeline goes on in another shard. */
static bool adds_to_crowd(const struct router_transaction *transaction)
{
    if (transaction->avoids_company || transaction->traits != ROUTER_WRITES)
        return false;
    const struct router_transaction *next =
        transaction->is_pipelined ? router_pipeline_next(transaction) : NULL;
    return transaction->writes_to_shards || (next != NULL && next->claim_count > 0 &&
                                             next->claims[0].group != transaction->claims[0].group);
}

/* Hands the blocking commands that must wait back to their connections. That frees later transactions too. */
static void waits_take_back(struct router *router)
{
    struct router_transactions *all = router_transactions_of(router);
    for (struct router_transaction *at = all->first, *before = NULL; at != NULL;
         at = before != NULL ? before->next : all->first) {
        if (at->must_wait)
            router_input_take_back(router, at->call);
        else
            before = at;
    }
}

static void form_batches(struct router *router)
{
    struct router_transactions *all = router_transactions_of(router);
    struct pass pass = {.router = router, .all = all};
    size_t claims = 0;
    uint64_t lapse_at_us = router->now_us + CLAIM_US;
    const struct router_transaction *noted = NULL;
    struct router_transaction *at, *next;
    if (all->has_must_wait)
        waits_take_back(router);
    all->has_must_wait = false;
    router_withdrawals_end(router);
    all->changed = false;
    all->lapse_at_us = BASE_NEVER;
    keys_note(all);
    for (at = all->first; at != NULL; at = at->next) {
        claims += at->claim_count + 2; /* Its connection and its pattern. */
        pass.waiting_count += at->batch == NULL;
        pass.count++;
    }
    if (pass.waiting_count == 0)
        return;
    pass.may_form_round = router_rounds_are_possible(router);
    all->claimed = base_array_reserve(router->allocator, all->claimed, &all->claimed_capacity,
                                      claims, sizeof(*all->claimed));
    base_hash_table_clear(&all->claimed_by_hash);
    for (at = all->first; at != NULL; at = at->next) {
        /* The first of a crowd would lock keys, and so cut the rounds of all others. So the count comes first. */
        if (at->batch == NULL && pass.crowd_count < CROWD_COUNT && adds_to_crowd(at))
            crowd_note(&pass, connection_place_of(all, at));
        /* In a round, only the connection has a place. */
        if (at->batch == NULL ||
            (at->batch->is_round && noted != NULL && noted->batch == at->batch &&
             noted->call->connection == at->call->connection))
            continue;
        lapse_at_us = base_earlier(lapse_at_us, running_note(&pass, at));
        noted = at;
    }
    for (at = all->first; at != NULL; at = next) {
        next = at->next;
        if (at->batch == NULL && !join(&pass, at))
            all->lapse_at_us = lapse_at_us;
    }
}

/* ---- The turn ---- */

static void advance_ready(struct router_transactions *all)
{
    while (all->ready.first != NULL)
        router_attempt_advance(list_take(&all->ready));
}

void router_transactions_resume(struct router *router)
{
    struct router_transactions *all = router_transactions_of(router);
    for (int i = 0; i < YIELDED_PER_TURN && all->yielded.first != NULL; i++) {
        struct router_batch *batch = list_take(&all->yielded);
        /* A slice is too short to count as a long turn, so SLOWLOG would blame earlier commands. */
        const struct wire_waits waits = {.us[WIRE_CAUSE_ROUTER_LOOP] =
                                             router->now_us - batch->yielded_us};
        router_batch_add_waits(batch, batch->yielded_us, &waits);
        router_batch_list_append(&all->ready, batch);
    }
    router_messages_turn(router);
    advance_ready(all);
}

uint64_t router_transactions_start(struct router *router)
{
    struct router_transactions *all = router_transactions_of(router);
    router_catalog_release(router);
    if (all->keeper != NULL || router->config.pop_receipts)
        receipt_steps_begin(router);
    router_rounds_turn(router);
    advance_ready(all); /* The next round can then take the place of one that has ended. */
    uint64_t returns_at_us = router_returns_turn(router);
    if (all->changed || router->now_us >= all->lapse_at_us)
        form_batches(router);
    advance_ready(all);
    uint64_t homes_at_us = base_earlier(router_homes_turn(router), returns_at_us);
    homes_at_us = base_earlier(router_origin_turn(router), homes_at_us);
    if (all->publishing.count > 0)
        homes_at_us = base_earlier(homes_at_us, router_messages_wake_at_us(router));
    uint64_t catalog_at_us = router_catalog_turn(router);
    router_waiters_turn(router);
    uint64_t stagings_at_us = router_stagings_turn(router);
    router_connections_settle(router);
    uint64_t keeper_at_us = all->keeper != NULL ? router_keeper_wake_at_us(router) : BASE_NEVER;
    /* The end of a batch may have made room for a connection that waits. */
    return (all->changed && (all->first != NULL || router->room_first != NULL)) ||
                   all->yielded.first != NULL
               ? router->now_us
               : base_earlier(
                     base_earlier(base_earlier(all->lapse_at_us, catalog_at_us), keeper_at_us),
                     base_earlier(base_earlier(router_waiters_wake_at_us(router), stagings_at_us),
                                  base_earlier(router_rounds_wake_at_us(router), homes_at_us)));
}
