#include "router/transaction/run/scout.h"

#include <string.h>

#include "base/assert.h"
#include "base/hlc.h"
#include "router/command/key/call.h"
#include "router/transaction/run/collections.h"
#include "router/transaction/run/pages_ahead.h"

enum {
    FIRST_STOPS = 16, /* A batch waits so often before it guesses, since a second run costs too. */
    LATER_STOPS = 4,  /* The same after a run with guesses. */
    KEYS_FOR_A_STOP =
        512,          /* A second run reads all keys again, so a large batch waits more often. */
    GUESSES_MIN = 16, /* A run that has saved fewer stops is the last one with guesses. */
    RUNS_MAX = 8,
    /* A script may loop for ever on a wrong guess. So a run ends after so many yields without a new guess,
     * and after so many guesses, or eight times the keys that it has really read. */
    YIELDS_MAX = 256,
    GUESSES_MAX = 32768,
    GUESSES_FOR_A_KEY = 8,
    PAGE_RUNS_MAX = 3,
    STOPS_SHARE = 16, /* The kept commands may take this part of transaction_size_max. */
    SAMPLE_SIZE_MAX = 256 << 10,
};

static bool may_guess(struct router_batch *batch)
{
    const struct router_map *map = router_courier_map(batch->router->courier);
    uint32_t runs = batch->first->guessed_runs;
    if (batch->space.wanted == NULL || batch->overflows || batch->walk != NULL || map == NULL ||
        map->feature_level < CLUSTER_LEVEL_COLLECTIONS || runs >= RUNS_MAX ||
        (batch->count > 1 && batch->first->guesses_only_alone))
        return false;
    /* The key exists, so it must not be guessed to be absent. */
    for (const struct router_row *row = batch->space.wanted; row != NULL; row = row->next_wanted) {
        if (row->wanted == ROUTER_DEPTH_PAGES)
            return false;
    }
    /* Tests that make tiny transactions long also let tiny scripts guess. */
    uint32_t key_count = batch->router->config.long_key_count;
    uint32_t stops = batch->count >= ROUTER_CROWDED_COUNT ? 1
                     : runs == 0                          ? FIRST_STOPS
                                                          : LATER_STOPS;
    return ++batch->script_stops > stops + batch->read_count / KEYS_FOR_A_STOP ||
           (key_count != 0 && batch->script_stops >= key_count);
}

bool router_scout_guess(struct router_batch *batch)
{
    static const struct wire_result absent = {.kind = WIRE_RESULT_NIL};
    struct router_workspace *space = &batch->space;
    if (router_read_ahead_at_stop(batch) || !may_guess(batch))
        return false;
    for (; space->wanted != NULL; space->wanted = space->wanted->next_wanted) {
        struct router_row *row = space->wanted;
        row->guessed = row->wanted;
        row->read = ROUTER_DEPTH_NONE; /* A STAT may have found the key. */
        bool is_filled = router_workspace_fill(space, row, &absent,
                                               base_hlc_from_ms(batch->router->unix_us / 1000));
        TORC_ASSERT(is_filled);
    }
    batch->guess_count++;
    batch->guessing_yields = 0;
    return true;
}

/* Returns the command's sample, or a free one. NULL: there is neither. */
static struct router_sample *sample_of(struct router_eval *eval,
                                       const struct router_command *command)
{
    for (struct router_sample *at = eval->samples; at < eval->samples + ROUTER_SAMPLES_MAX; at++) {
        if (at->command == command || at->command == NULL)
            return at;
    }
    return NULL;
}

/* The next run could not tell which pages a pop needs after a thousand others. */
static bool names_its_pages(const struct router_command *command)
{
    return router_command_has(command, COLLECTION_ONE_KEY) &&
           !router_command_has(command, COLLECTION_COUNTED);
}

static bool may_guess_reply(const struct router_batch *batch, const struct router_row *row)
{
    return batch->count == 1 && batch->first->guessed_runs < PAGE_RUNS_MAX &&
           (router_pages_ahead_fails(row) || batch->guess_count >= GUESSES_MIN);
}

/* Keeps a command for the next run. The value of a field names no page, and may be large. */
static void stop_keep(struct router_batch *batch, const struct router_statement *statement)
{
    enum collection_command_id id = statement->command->collection;
    size_t size = statement->arg_count * sizeof(struct base_bytes);
    struct base_bytes *args =
        memcpy(base_alloc(batch->router->allocator, size), statement->args, size);
    struct router_statement kept = *statement;
    bool has_values = id == COLLECTION_HSET || id == COLLECTION_HMSET || id == COLLECTION_HSETNX ||
                      id == COLLECTION_LSET;
    for (size_t i = 3; i < statement->arg_count && has_values; i += 2)
        args[i].size = 0;
    kept.args = args;
    router_statement_append(router_table(batch->router), &batch->current->stops, &kept);
    base_free(batch->router->allocator, args, size);
}

enum router_progress router_scout_after_call(const struct router_execution *execution,
                                             enum router_progress progress)
{
    struct router_batch *batch = execution->batch;
    const struct router_command *command = execution->statement->command;
    struct router_sample *sample = sample_of(&batch->eval, command);
    struct router_row *row = batch->space.wanted;
    if (command->collection == COLLECTION_ZRANGE || command->collection == COLLECTION_ZRANGEBYSCORE)
        batch->eval.implied_pop = COLLECTION_ZPOPMIN;
    if (command->collection == COLLECTION_ZREVRANGE ||
        command->collection == COLLECTION_ZREVRANGEBYSCORE)
        batch->eval.implied_pop = COLLECTION_ZPOPMAX;
    if (progress == ROUTER_DONE && batch->eval.has_stopped && sample != NULL &&
        sample->command == NULL && execution->out->size <= SAMPLE_SIZE_MAX) {
        *sample = (struct router_sample){command, base_builder_empty(batch->router->allocator)};
        base_builder_append(&sample->reply, base_builder_bytes(execution->out));
    }
    batch->eval.has_stopped &= progress != ROUTER_DONE;
    if (progress != ROUTER_WAITS || batch->eval.has_stopped || batch->overflows || row == NULL ||
        row->wanted != ROUTER_DEPTH_PAGES || row->next_wanted != NULL ||
        (batch->traits & ROUTER_FETCHES_ON_DEMAND) != 0)
        return progress;
    router_collections_scout_pops(batch, execution->statement);
    if (!names_its_pages(command) ||
        batch->current->stops.size >= batch->router->config.transaction_size_max / STOPS_SHARE)
        return ROUTER_WAITS;
    stop_keep(batch, execution->statement);
    if (sample == NULL || sample->command == NULL || !may_guess_reply(batch, row)) {
        batch->eval.has_stopped = true;
        return ROUTER_WAITS;
    }
    row->wanted = row->read;
    batch->space.wanted = NULL;
    base_builder_append(execution->out, base_builder_bytes(&sample->reply));
    batch->guess_count++;
    batch->guessing_yields = 0;
    return ROUTER_DONE;
}

/* Asks for no value of which the run has needed only the existence. */
static void keys_remember(const struct router_workspace *space, struct base_builder *keys)
{
    keys->size = 0;
    for (size_t i = 0; i < space->count; i++) {
        const struct router_row *row = space->rows[i];
        enum router_depth depth = row->guessed != ROUTER_DEPTH_NONE ? row->guessed : row->wanted;
        if (depth != ROUTER_DEPTH_NONE)
            router_ops_append(
                keys,
                &(struct wire_op){.type = depth >= ROUTER_DEPTH_VALUE ? WIRE_OP_GET : WIRE_OP_STAT,
                                  .key = row->key});
    }
}

bool router_scout_ends(struct router_batch *batch, enum router_progress progress)
{
    if (batch->guess_count == 0)
        return false;
    bool is_endless =
        progress == ROUTER_YIELDS && (++batch->guessing_yields > YIELDS_MAX ||
                                      (batch->guess_count > GUESSES_MAX &&
                                       batch->guess_count > GUESSES_FOR_A_KEY * batch->read_count));
    return progress == ROUTER_DONE || is_endless;
}

void router_scout_keep_keys(struct router_batch *batch)
{
    TORC_ASSERT(batch->guess_count > 0);
    bool is_last = batch->guess_count < GUESSES_MIN && batch->count < ROUTER_CROWDED_COUNT;
    uint32_t runs = is_last ? RUNS_MAX : batch->first->guessed_runs + 1;
    for (struct router_transaction *at = batch->first; at != NULL; at = at->next_in_batch) {
        at->guessed_runs = runs;
        at->last_keys.size = 0;
    }
    keys_remember(&batch->space, &batch->first->last_keys);
    batch->first->has_guessed_keys = true;
}

bool router_scout_may_have_added_keys(const struct router_batch *batch)
{
    /* A commit has only the keys that the run has used, unless the batch has reserved all. */
    bool is_own_size = router_batch_has_run(batch) && batch->reserved_group == 0;
    return batch->guess_count > 0 || (batch->first->has_guessed_keys && !is_own_size);
}

void router_scout_give_up(struct router_batch *batch)
{
    struct router_transaction *transaction = batch->first;
    TORC_ASSERT(batch->count == 1);
    transaction->guessed_runs = RUNS_MAX;
    transaction->has_guessed_keys = false;
    base_builder_fini(&transaction->last_keys);
    base_builder_fini(&transaction->stops);
}
