#include "router/transaction/run/predictor.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "lib/base/hlc.h"
#include "lib/base/key.h"
#include "lib/base/number.h"
#include "router/command/key/call.h"
#include "router/transaction/run/collections.h"
#include "router/transaction/run/long_strings.h"
#include "router/transaction/run/pages_ahead.h"
#include "router/transaction/run/pops_ahead.h"
#include "router/transaction/run/ranges_ahead.h"

/* For guesses. */
enum {
    FIRST_STOPS = 16, /* A batch waits so often before it guesses, since a second run costs too. */
    LATER_STOPS = 4,  /* The same after a run with guesses. */
    EARLY_GUESSES_MIN = 4, /* An early run with fewer guesses has cost more than it has saved. */
    EARLY_SIZE_MAX = 256 << 10, /* The next run fetches the whole workspace again. */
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
    LEVELS_MAX = 16,  /* A run tries the kept commands at most so often. */
    STOPS_SHARE = 16, /* The kept commands may take this part of transaction_size_max. */
    SAMPLE_SIZE_MAX = 256 << 10,
};

/* For patterns. */
enum {
    SCRIPTS_COUNT = 64,
    SUFFIXES_MAX = 8,
    SUFFIX_SIZE_MAX = 24,
    KEPT_US = 10000000,
    KEYS_MAX = 32, /* Only so many declared keys are compared. */
    DIGITS_MAX = 18,
    SERIES_COUNT = 64,
    SEARCHES_MAX =
        32, /* A script looks for an offset among its arguments only at its first stops. */
    PREFIX_SIZE_MAX = 128,
    VALUE_SIZE_MAX = 32 << 10,
    PAUSE_US = 60000000,
};

/* The habits that the router has learnt of one script. All zero: none. */
struct router_habits {
    uint64_t script_hash;
    /* The router forgets the entry at this time, since the script may behave otherwise by then. */
    uint64_t until_us;
    bool is_paused;    /* The router reads nothing ahead for the script before until_us. */
    bool guesses_late; /* An early guess has not paid. */
    bool has_written;
    bool
        delays_batches; /* Several of its runs in the last batch have waited for pages, and none has had a conflict. */
    uint32_t bitmaps; /* The declared keys whose bits its arguments name (ranges_ahead.h). */
    uint32_t count;
    struct router_suffix {
        uint32_t key_index;
        uint8_t depth; /* An enum router_depth. */
        uint8_t size;
        uint8_t bytes[SUFFIX_SIZE_MAX];
    } list[SUFFIXES_MAX];
};

/* The numbered keys that a script reads when it has a certain first key, such as the jobs of one queue. */
struct router_series {
    uint64_t hash; /* The hash of the script and that key. */
    int64_t next;  /* The number after the last one that a batch has used. */
    /* The last batch has continued where the one before it had ended. Batches do not if other routers take
     * numbers too. */
    bool is_steady;
    uint8_t database;
    uint8_t depth; /* An enum router_depth. */
    uint8_t prefix_size;
    uint8_t prefix[PREFIX_SIZE_MAX];
};

struct router_predictor {
    struct router_habits habits[SCRIPTS_COUNT]; /* By the hash of a script. */
    struct router_series series[SERIES_COUNT];  /* By their hashes. */
    uint64_t bitmaps_until_us; /* From then on no script has `bitmaps`, which saves a lookup. */
};

struct router_predictor *router_predictor_new(const struct base_allocator *allocator)
{
    return base_alloc_zero(allocator, sizeof(struct router_predictor));
}

void router_predictor_free(const struct base_allocator *allocator,
                           struct router_predictor *predictor)
{
    base_free(allocator, predictor, sizeof(*predictor));
}

/* ---- Patterns ---- */

/* A predicted key may be on a shard that does not answer. The transactions of a failed batch end up alone, and
 * must then need no other keys than their own. */
static bool uses_patterns(const struct router_batch *batch)
{
    return batch->count > 1;
}

static bool is_digit(uint8_t byte)
{
    return byte >= '0' && byte <= '9';
}

/* The SHA-1 or the text names the script. Each call may bring a long text, so only its end is hashed. */
static uint64_t script_hash(const struct router_statement *statement)
{
    enum { HASHED_MAX = 256 };
    struct base_bytes word = statement->args[1];
    size_t size = word.size < HASHED_MAX ? word.size : HASHED_MAX;
    return base_hash_seeded(base_bytes_of(word.data + word.size - size, size), word.size);
}

static struct router_habits *habits_of(const struct router *router,
                                       const struct router_statement *statement)
{
    uint64_t hash = script_hash(statement), now_us = router->now_us;
    struct router_habits *known =
        &router_transactions_of(router)->predictor->habits[hash % SCRIPTS_COUNT];
    if (known->script_hash != hash || known->until_us <= now_us)
        *known = (struct router_habits){.script_hash = hash, .until_us = now_us + KEPT_US};
    return known;
}

static void row_want(struct router_batch *batch, struct router_habits *known, uint8_t database,
                     const struct base_builder *name, enum router_depth depth)
{
    size_t count = batch->space.count;
    struct router_row *row = router_batch_row(batch, database, base_builder_bytes(name), depth);
    if (batch->space.count > count)
        row->predicted_for = known;
}

/* Values that no script uses must not fill the workspaces, or their transactions would time out. */
void router_predictor_after_read(const struct router_batch *batch, const struct router_row *row,
                                 size_t size)
{
    if (row->predicted_for == NULL || size <= VALUE_SIZE_MAX)
        return;
    row->predicted_for->is_paused = true;
    row->predicted_for->until_us = batch->router->now_us + PAUSE_US;
}

/* ---- Patterns: suffixes ---- */

static void suffix_add(struct router_habits *known, size_t key_index, struct base_bytes suffix,
                       enum router_depth depth)
{
    struct router_suffix *at = known->list;
    while (at < known->list + known->count &&
           (at->key_index != key_index ||
            !base_bytes_equal(base_bytes_of(at->bytes, at->size), suffix)))
        at++;
    if (at == known->list + SUFFIXES_MAX)
        return;
    known->count += at == known->list + known->count;
    *at = (struct router_suffix){
        .key_index = (uint32_t)key_index, .depth = (uint8_t)depth, .size = (uint8_t)suffix.size};
    memcpy(at->bytes, suffix.data, suffix.size);
}

/* A suffix with a digit is usually the number of a job, which the next script does not need. */
static bool may_recur(struct base_bytes suffix)
{
    for (size_t i = 0; i < suffix.size; i++) {
        if (is_digit(suffix.data[i]))
            return false;
    }
    return true;
}

static void suffixes_learn(struct router_batch *batch, const struct router_row *row)
{
    const struct router_statement *statement = &batch->current->statements.list[batch->statement];
    struct base_bytes name = base_key_read(row->key).name;
    struct router_key_words keys =
        router_command_keys(statement->command, statement->args, statement->arg_count);
    for (size_t i = 0; i < keys.count && i < KEYS_MAX; i++) {
        struct base_bytes key = statement->args[keys.first + i];
        if (name.size <= key.size || name.size - key.size > SUFFIX_SIZE_MAX ||
            !base_bytes_equal(base_bytes_of(name.data, key.size), key))
            continue;
        struct base_bytes suffix = base_bytes_of(name.data + key.size, name.size - key.size);
        if (may_recur(suffix))
            suffix_add(habits_of(batch->router, statement), i, suffix, row->wanted);
    }
}

static void suffixes_want(struct router_batch *batch, struct router_habits *known,
                          const struct router_statement *statement)
{
    struct router_key_words keys =
        router_command_keys(statement->command, statement->args, statement->arg_count);
    struct base_builder name = base_builder_empty(batch->router->allocator);
    for (const struct router_suffix *at = known->list; at < known->list + known->count; at++) {
        if (at->key_index >= keys.count)
            continue;
        name.size = 0;
        base_builder_append(&name, statement->args[keys.first + at->key_index]);
        base_builder_append(&name, base_bytes_of(at->bytes, at->size));
        row_want(batch, known, statement->database, &name, at->depth);
    }
    base_builder_fini(&name);
}

/* ---- Patterns: numbers ---- */

struct numbered {
    uint8_t database;
    struct base_bytes prefix;
    int64_t number;
};

/* False: the key's name does not end in a number, or that number has leading zeros. */
static bool numbered_read(struct base_bytes key, struct numbered *ret_numbered)
{
    struct base_key parts = base_key_read(key);
    struct base_bytes name = parts.name;
    size_t at = name.size;
    while (at > 0 && name.size - at < DIGITS_MAX && is_digit(name.data[at - 1]))
        at--;
    *ret_numbered =
        (struct numbered){.database = parts.database, .prefix = base_bytes_of(name.data, at)};
    return at < name.size &&
           base_number_read(base_bytes_of(name.data + at, name.size - at), &ret_numbered->number);
}

static void name_write(struct base_builder *name, struct base_bytes prefix, int64_t number)
{
    char digits[sizeof("-9223372036854775808")];
    name->size = 0;
    base_builder_append(name, prefix);
    base_builder_append(name, base_bytes_of(digits, base_number_write(number, digits)));
}

static uint64_t series_hash(const struct router_habits *known,
                            const struct router_statement *statement)
{
    struct router_key_words keys =
        router_command_keys(statement->command, statement->args, statement->arg_count);
    uint64_t seed = known->script_hash + statement->database;
    return keys.count > 0 ? base_hash_seeded(statement->args[keys.first], seed) : seed;
}

/* The place may hold a series with another hash. */
static struct router_series *series_place(const struct router_batch *batch, uint64_t hash)
{
    return &router_transactions_of(batch->router)->predictor->series[hash % SERIES_COUNT];
}

static void series_learn(struct router_batch *batch, uint64_t hash, const struct numbered *first,
                         enum router_depth depth)
{
    struct router_series *series = series_place(batch, hash);
    if (first->prefix.size > PREFIX_SIZE_MAX)
        return;
    bool continues = series->hash == hash && series->next == first->number;
    *series = (struct router_series){.hash = hash,
                                     .next = first->number,
                                     .is_steady = continues,
                                     .database = first->database,
                                     .depth = (uint8_t)depth,
                                     .prefix_size = (uint8_t)first->prefix.size};
    memcpy(series->prefix, first->prefix.data, first->prefix.size);
    batch->prediction.series = series;
    batch->prediction.first_number = first->number;
}

/* Wants the next number of the statement's series. A batch follows only one series. */
static void series_want(struct router_batch *batch, struct router_habits *known,
                        const struct router_statement *statement)
{
    struct router_prediction *prediction = &batch->prediction;
    uint64_t hash = series_hash(known, statement);
    struct router_series *series = series_place(batch, hash);
    if (series->hash != hash || !series->is_steady ||
        (prediction->series != NULL && prediction->series != series))
        return;
    prediction->series = series;
    prediction->first_number = series->next;
    struct base_builder name = base_builder_empty(batch->router->allocator);
    name_write(&name, base_bytes_of(series->prefix, series->prefix_size),
               series->next + prediction->number_count++);
    row_want(batch, known, series->database, &name, series->depth);
    base_builder_fini(&name);
}

/* Finds the last number that the run has used. The search begins one number beyond the batch's count, since a
 * lone script may have taken the first number unnoticed. */
static void series_advance(struct router_batch *batch)
{
    struct router_series *series = batch->prediction.series;
    struct base_builder name = base_builder_empty(batch->router->allocator);
    int64_t first = batch->prediction.first_number, last = first + (int64_t)batch->count;
    for (; last >= first; last--) {
        name_write(&name, base_bytes_of(series->prefix, series->prefix_size), last);
        const struct router_row *row =
            router_workspace_find(&batch->space, router_key_in(batch->router, series->database,
                                                               base_builder_bytes(&name)));
        if (row != NULL && row->observed)
            break;
    }
    base_builder_fini(&name);
    series->next = last + 1;
    /* A batch that reserves its keys marks them all as observed, used or not. */
    series->is_steady &= last >= first && batch->reserve_ms == 0;
}

/* Wants a further number for each later transaction, if the row follows the one of the last stop. */
static bool numbers_want(struct router_batch *batch, const struct router_row *row)
{
    struct numbered last, now;
    const struct router_statement *statement = &batch->current->statements.list[batch->statement];
    struct router_habits *known = habits_of(batch->router, statement);
    if (known->is_paused || batch->prediction.stopped_at == NULL ||
        !numbered_read(batch->prediction.stopped_at->key, &last) ||
        !numbered_read(row->key, &now) || now.number != last.number + 1 ||
        !base_bytes_equal(now.prefix, last.prefix))
        return false;
    series_learn(batch, series_hash(known, statement), &last, row->wanted);
    struct base_builder name = base_builder_empty(batch->router->allocator);
    for (const struct router_transaction *at = batch->current->next_in_batch; at != NULL;
         at = at->next_in_batch) {
        name_write(&name, now.prefix, ++now.number);
        row_want(batch, known, now.database, &name, row->wanted);
    }
    base_builder_fini(&name);
    return true;
}

/* ---- Patterns: popped elements ---- */

/* Wants the keys that the next elements of a queue name. If the elements are rising numbers, the next batch
 * can read its keys even before it has the queue. */
static bool elements_want(struct router_batch *batch, const struct router_row *row)
{
    struct numbered first;
    const struct router_statement *statement = &batch->current->statements.list[batch->statement];
    struct router_habits *known = habits_of(batch->router, statement);
    if (known->is_paused || !router_pops_ahead_want(batch, row, known))
        return false;
    if (batch->prediction.series == NULL && numbered_read(row->key, &first))
        series_learn(batch, series_hash(known, statement), &first, row->wanted);
    return true;
}

/* ---- Patterns: all kinds ---- */

static void bitmaps_learn(struct router_batch *batch)
{
    bool searches = batch->eval.range_guess_count + batch->eval.slices < SEARCHES_MAX;
    uint32_t bitmaps = searches ? router_ranges_ahead_bitmaps(batch) : 0;
    if (bitmaps == 0)
        return;
    habits_of(batch->router, batch->eval.statement)->bitmaps |= bitmaps;
    router_transactions_of(batch->router)->predictor->bitmaps_until_us =
        batch->router->now_us + KEPT_US;
}

void router_predictor_want(struct router_batch *batch, const struct router_statement *statement)
{
    if (router_transactions_of(batch->router)->predictor->bitmaps_until_us > batch->router->now_us)
        router_ranges_ahead_want_bits(batch, statement,
                                      habits_of(batch->router, statement)->bitmaps);
    if (!uses_patterns(batch))
        return;
    struct router_habits *known = habits_of(batch->router, statement);
    if (known->is_paused)
        return;
    suffixes_want(batch, known, statement);
    series_want(batch, known, statement);
}

/* True: the keys of the next scripts are wanted too now. */
static bool patterns_follow(struct router_batch *batch)
{
    const struct router_row *row = batch->space.wanted;
    if (row == NULL || row->wanted == ROUTER_DEPTH_PAGES || !uses_patterns(batch))
        return false;
    suffixes_learn(batch, row);
    /* A script that counts by itself would otherwise stop at each number, instead of guessing. */
    bool reads_ahead = batch->prediction.guess_count == 0 &&
                       batch->prediction.stopped_in != batch->current &&
                       (elements_want(batch, row) || numbers_want(batch, row));
    batch->prediction.stopped_at = row;
    batch->prediction.stopped_in = batch->current;
    return reads_ahead;
}

/* ---- Scripts that only read ---- */

bool router_predictor_runs_alone(const struct router *router,
                                 const struct router_statement *statement)
{
    if (statement->command->script == ROUTER_NO_SCRIPT)
        return false;
    const struct router_habits *known = habits_of(router, statement);
    return known->delays_batches && !known->has_written;
}

/* Call it after a whole run without guesses. Lone readers of a key that is written steadily would each conflict once. */
static void readers_learn(const struct router_batch *batch)
{
    for (const struct router_transaction *at = batch->first; at != NULL; at = at->next_in_batch) {
        if (at->is_exec || at->statements.list[0].command->script == ROUTER_NO_SCRIPT)
            continue;
        struct router_habits *known = habits_of(batch->router, &at->statements.list[0]);
        known->has_written |= at->has_written || at->has_taken;
        known->delays_batches =
            at->conflicts == 0 && (known->delays_batches || batch->prediction.has_later_stop);
    }
}

/* ---- Guesses of keys ---- */

/* Whether a script that has waited once guesses already. Only a small run is cheap to repeat. */
static bool guesses_early(struct router_batch *batch)
{
    const struct router_transaction *first = batch->first;
    if (batch->prediction.guess_count > 0)
        return batch->prediction.early != NULL;
    if (batch->count > 1 || first->has_guessed_early || first->guessed_runs > 0 || first->is_slow ||
        first->conflicts > 0 || batch->reserve_ms > 0 || router_batch_takes_locks(batch) ||
        batch->space.size > EARLY_SIZE_MAX || batch->read_count > FIRST_STOPS)
        return false;
    struct router_habits *known = habits_of(batch->router, batch->eval.statement);
    batch->prediction.early = known->guesses_late ? NULL : known;
    return !known->guesses_late;
}

static bool may_guess(struct router_batch *batch)
{
    const struct router_map *map = router_courier_map(batch->router->courier);
    uint32_t runs = batch->first->guessed_runs;
    if (batch->space.wanted == NULL || batch->overflows || batch->walk != NULL || map == NULL ||
        runs >= RUNS_MAX || (batch->count > 1 && batch->first->guesses_only_alone))
        return false;
    /* The key exists, so it must not be guessed to be absent. */
    for (const struct router_row *row = batch->space.wanted; row != NULL; row = row->next_wanted) {
        if (row->wanted == ROUTER_DEPTH_PAGES || router_row_is_partial(row))
            return false;
    }
    /* Tests that make tiny transactions long also let tiny scripts guess. */
    uint32_t key_count = batch->router->config.long_key_count;
    uint32_t stops = batch->count >= ROUTER_CROWDED_COUNT ? 1
                     : runs == 0                          ? FIRST_STOPS
                                                          : LATER_STOPS;
    return ++batch->prediction.script_stops > stops + batch->read_count / KEYS_FOR_A_STOP ||
           (key_count != 0 && batch->prediction.script_stops >= key_count) ||
           (batch->prediction.script_stops > 1 && guesses_early(batch));
}

static bool ranges_guess(struct router_batch *batch)
{
    bitmaps_learn(batch);
    if (!router_ranges_ahead_guess(batch))
        return false;
    batch->prediction.guess_count++;
    batch->prediction.guessing_yields = 0;
    return true;
}

bool router_predictor_at_script_stop(struct router_batch *batch)
{
    static const struct wire_result absent = {.kind = WIRE_RESULT_NIL};
    struct router_workspace *space = &batch->space;
    if (router_ranges_ahead_is_stop(batch))
        return ranges_guess(batch);
    if (patterns_follow(batch) || !may_guess(batch))
        return false;
    for (; space->wanted != NULL; space->wanted = space->wanted->next_wanted) {
        struct router_row *row = space->wanted;
        row->guessed = row->wanted;
        row->read = ROUTER_DEPTH_NONE; /* A STAT may have found the key. */
        bool is_filled = router_workspace_fill(space, row, &absent,
                                               base_hlc_from_ms(batch->router->unix_us / 1000));
        TORC_ASSERT(is_filled);
    }
    batch->prediction.guess_count++;
    batch->prediction.guessing_yields = 0;
    return true;
}

/* ---- Guesses of replies ---- */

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
    return (router_command_has(command, COLLECTION_ONE_KEY) &&
            !router_command_has(command, COLLECTION_COUNTED)) ||
           router_long_strings_name_pages(command);
}

static bool may_guess_reply(struct router_batch *batch, const struct router_command *command,
                            const struct router_row *row)
{
    /* A field's page names the page of its expiry, so the next run would wait almost as often. */
    bool pays_early = router_command_has(command, COLLECTION_BOUNDED) &&
                      !router_command_has(command, COLLECTION_SETS_EXPIRY);
    return batch->count == 1 && batch->first->guessed_runs < PAGE_RUNS_MAX &&
           (router_pages_ahead_fails(row) || batch->prediction.guess_count >= GUESSES_MIN ||
            (pays_early && guesses_early(batch)));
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

/* Counts the guess for the command that was kept from `at` on. A script that follows links gets the same reply again
 * and again, and so may repeat one command for ever. That is no new guess. */
static void reply_guess_count(struct router_batch *batch, size_t at)
{
    const struct base_builder *stops = &batch->current->stops;
    size_t size = stops->size - at;
    bool is_new = size != batch->prediction.guessed_size ||
                  memcmp(stops->data + at - size, stops->data + at, size) != 0;
    batch->prediction.guessed_size = size;
    batch->prediction.guess_count += is_new;
    if (is_new)
        batch->prediction.guessing_yields = 0;
}

enum router_progress router_predictor_after_call(const struct router_execution *execution,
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
    if (progress == ROUTER_DONE && uses_patterns(batch))
        router_pops_ahead_note(execution);
    batch->eval.has_stopped &= progress != ROUTER_DONE;
    if (progress != ROUTER_WAITS || batch->eval.has_stopped || batch->overflows || row == NULL ||
        row->wanted != ROUTER_DEPTH_PAGES || row->next_wanted != NULL ||
        (batch->traits & ROUTER_FETCHES_ON_DEMAND) != 0)
        return progress;
    batch->prediction.has_later_stop |= batch->current != batch->first;
    router_collections_scout_pops(batch, execution->statement, router_pops_ahead_count(batch));
    if (router_collections_scout_draws(batch, execution->statement) || !names_its_pages(command) ||
        batch->current->stops.size >= batch->router->config.transaction_size_max / STOPS_SHARE)
        return ROUTER_WAITS;
    size_t kept_at = batch->current->stops.size;
    stop_keep(batch, execution->statement);
    if (sample == NULL || sample->command == NULL || !may_guess_reply(batch, command, row)) {
        batch->eval.has_stopped = true;
        return ROUTER_WAITS;
    }
    row->wanted = row->read;
    batch->space.wanted = NULL;
    base_builder_append(execution->out, base_builder_bytes(&sample->reply));
    reply_guess_count(batch, kept_at);
    return ROUTER_DONE;
}

/* ---- Pages ---- */

void router_predictor_begin(struct router_batch *batch)
{
    struct base_builder copy = base_builder_empty(batch->router->allocator);
    if (batch->first->stops.size == 0 || (batch->traits & ROUTER_FETCHES_ON_DEMAND) != 0)
        return;
    base_builder_append(&copy, base_builder_bytes(&batch->first->stops));
    batch->prediction.foreseen = router_statements_take(router_table(batch->router), &copy);
}

enum router_progress router_predictor_before_run(struct router_batch *batch)
{
    if (batch->prediction.foreseen_at == batch->prediction.foreseen.count)
        return ROUTER_DONE;
    batch->has_fetched_ahead = true;
    size_t end = router_collections_scout_list(batch, &batch->prediction.foreseen,
                                               batch->prediction.foreseen_at);
    end = router_long_strings_scout_list(batch, &batch->prediction.foreseen,
                                         batch->prediction.foreseen_at, end);
    /* The same commands come again for the next level of their trees. */
    if (batch->space.wanted == NULL || ++batch->prediction.foreseen_tries == LEVELS_MAX) {
        batch->prediction.foreseen_at = end;
        batch->prediction.foreseen_tries = 0;
    }
    return batch->space.wanted != NULL ? ROUTER_WAITS : ROUTER_YIELDS;
}

void router_predictor_before_reads(struct router_batch *batch)
{
    TORC_ASSERT(batch->slices == NULL); /* A paused command has its collections open. */
    router_ranges_ahead_want(batch);
    router_pages_ahead_want(batch);
    router_collections_scout(batch);
    router_long_strings_scout(batch);
}

/* ---- The end of a run with guesses ---- */

/* Asks for no value of which the run has needed only the existence. */
static void keys_remember(const struct router_workspace *space, struct base_builder *keys)
{
    keys->size = 0;
    for (size_t i = 0; i < space->count; i++) {
        const struct router_row *row = space->rows[i];
        enum router_depth depth = row->guessed != ROUTER_DEPTH_NONE ? row->guessed : row->wanted;
        if (depth != ROUTER_DEPTH_NONE)
            router_row_recall(row, depth, keys);
    }
}

/* Such a run ends after a whole slice without a guess, since few scripts compute for so long between few lookups. And it
 * does not count as a run with guesses, since the right values may lead the script to many further keys. */
static bool is_short_and_early(const struct router_batch *batch)
{
    return batch->prediction.early != NULL && batch->prediction.guess_count < GUESSES_MIN;
}

bool router_predictor_ends_run(struct router_batch *batch, enum router_progress progress)
{
    if (batch->prediction.guess_count == 0) {
        if (progress == ROUTER_DONE && batch->prediction.series != NULL)
            series_advance(batch);
        if (progress == ROUTER_DONE)
            readers_learn(batch);
        return false;
    }
    uint32_t yields_max = is_short_and_early(batch) ? 1 : YIELDS_MAX;
    bool is_endless = progress == ROUTER_YIELDS &&
                      (++batch->prediction.guessing_yields > yields_max ||
                       (batch->prediction.guess_count > GUESSES_MAX &&
                        batch->prediction.guess_count > GUESSES_FOR_A_KEY * batch->read_count));
    return progress == ROUTER_DONE || is_endless || batch->prediction.is_cut_short;
}

void router_predictor_keep_keys(struct router_batch *batch)
{
    TORC_ASSERT(batch->prediction.guess_count > 0);
    uint32_t key_guess_count = batch->prediction.guess_count - batch->prediction.range_guess_count;
    bool is_last = key_guess_count < GUESSES_MIN && batch->count < ROUTER_CROWDED_COUNT;
    uint32_t runs = is_last ? RUNS_MAX : batch->first->guessed_runs + 1;
    if (batch->prediction.early != NULL) {
        batch->prediction.early->guesses_late |= key_guess_count < EARLY_GUESSES_MIN;
        batch->first->has_guessed_early = true;
    }
    for (struct router_transaction *at = batch->first; at != NULL; at = at->next_in_batch) {
        if (key_guess_count > 0 && !is_short_and_early(batch))
            at->guessed_runs = runs;
        at->last_keys.size = 0;
        if (batch->prediction.range_guess_count == 0)
            continue;
        at->range_runs += at->range_runs < ROUTER_RANGE_RUNS_MAX;
        /* A script that joins the next batch would lack its own bytes, and make all run once more. */
        at->batch_count_max = base_earlier(at->batch_count_max, batch->count);
    }
    keys_remember(&batch->space, &batch->first->last_keys);
    batch->first->has_guessed_keys = true;
}

bool router_predictor_may_have_added_keys(const struct router_batch *batch)
{
    /* A commit has only the keys that the run has used, unless the batch has reserved all. */
    bool is_own_size = router_batch_has_run(batch) && batch->reserved_group == 0;
    return batch->prediction.guess_count > 0 || (batch->first->has_guessed_keys && !is_own_size);
}

void router_predictor_give_up(struct router_batch *batch)
{
    struct router_transaction *transaction = batch->first;
    TORC_ASSERT(batch->count == 1);
    transaction->guessed_runs = RUNS_MAX;
    transaction->range_runs = ROUTER_RANGE_RUNS_MAX;
    transaction->has_guessed_keys = false;
    base_builder_fini(&transaction->last_keys);
    base_builder_fini(&transaction->stops);
}
