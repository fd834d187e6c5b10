#include "router/transaction/run/collections.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/hlc.h"
#include "lib/base/word.h"
#include "lib/base/number.h"
#include "lib/collection/commands/call.h"
#include "lib/collection/elements.h"
#include "lib/collection/fields.h"
#include "lib/wire/replies.h"
#include "router/command/key/call.h"
#include "router/command/local/local.h"
#include "router/command/local/time.h"
#include "router/command/key/plan.h"
#include "router/command/users/users.h"
#include "router/resp/reply.h"
#include "router/transaction/state/pages.h"
#include "router/transaction/run/slices.h"
#include "router/transaction/blocking/waiters.h"

enum {
    TRIAL_WORDS_SIZE_MAX = 16 << 10,
    SCOUTED_MAX = 512, /* Later commands that one stop tries. */
    /* A batch tries so many commands for each that it has run, and as many for SCOUTED_MAX further ones. */
    SCOUTINGS_MAX = 8,
    MANY_STOPS = 3,
    POPS_AHEAD_MAX = 4096,
    DRAWS_AHEAD_MAX = 128,
    SCOUTING_WORK_MAX = 8 * ROUTER_SLICE_WORK,
    OPENING_WORK = 1000,
    REPLY_SIZE_USUAL = 256, /* A reply that began empty would move at each doubling. */
};

struct router_opened {
    struct collection collection;
    struct collection_clock clock;
    struct router_workspace *space;
    struct router_row *row; /* NULL: the key is too long. */
    enum collection_change change;
    uint64_t missing_size; /* Bytes of the pages that the command has lacked. */
    struct router_opened *next;
};

/* ---- Opening ---- */

static enum torc_status page_get(void *context, uint64_t number, uint64_t size,
                                 struct base_bytes *ret_page)
{
    struct router_opened *opened = context;
    enum torc_status status =
        router_workspace_page(opened->space, opened->row, number, size, ret_page);
    opened->missing_size += status == TORC_IO ? size : 0;
    return status;
}

struct router_opening router_opening_begin(struct router_batch *batch)
{
    return (struct router_opening){.batch = batch,
                                   .pace = router_slices_pace(batch),
                                   .allocator = router_slices_allocator(batch)};
}

static bool is_at_hand(const struct router_row *row)
{
    return router_row_is_replaced(row) || row->read >= ROUTER_DEPTH_VALUE;
}

/* The fields of a hash that has moved keep the time of its first read, and the check of its old key guards them. */
static struct router_row *timed_row(struct router_row *row)
{
    struct router_row *origin = router_row_origin(row);
    return origin != NULL ? origin : row;
}

static struct router_opened *opened_new(struct router_opening *opening, struct router_row *row)
{
    struct router_batch *batch = opening->batch;
    const struct router *router = batch->router;
    struct router_opened *opened = base_alloc(opening->allocator, sizeof(*opened));
    const struct collection_config config = {
        .allocator = opening->allocator,
        .pace = opening->pace,
        .clock = &opened->clock,
        .keeps_pages = true,
        .get = page_get,
        .context = opened,
        .read_size_max = router->config.transaction_size_max,
        .value_size_max = batch->limits.value_size_max,
        .page_size =
            router->config.page_size != 0 ? router->config.page_size : COLLECTION_PAGE_SIZE,
        .now_ms = row == NULL       ? 0
                  : row->clock != 0 ? base_hlc_to_ms(row->clock)
                                    : router_time_us(router) / 1000,
    };
    *opened = (struct router_opened){.space = &batch->space, .row = row};
    opened->clock.caps_expiry = true;
    if (row != NULL) {
        const struct router_fields *fields = &router_row_extra(timed_row(row))->fields;
        uint64_t now_ms = config.now_ms + fields->ahead_ms;
        opened->clock.now_ms = now_ms > fields->judged_ms ? now_ms : fields->judged_ms;
        opened->clock.judged_ms = fields->judged_ms;
        opened->clock.ahead_ms = fields->ahead_ms;
        opened->clock.keeps_expired = batch->space.keeps_expired;
    }
    collection_init(&opened->collection, &config);
    *(opening->first != NULL ? &opening->last->next : &opening->first) = opened;
    return opening->last = opened;
}

/* For a command that needs a collection, and of a string only that it is one. */
static struct router_row *head_row(struct router_batch *batch, uint8_t database,
                                   struct base_bytes name)
{
    struct router_row *row = router_batch_row(batch, database, name, ROUTER_DEPTH_NONE);
    if (row != NULL)
        router_workspace_want_head(&batch->space, row);
    return row;
}

static struct collection *value_open(struct router_opening *opening, uint8_t database,
                                     struct base_bytes name, bool reads_string)
{
    struct router_batch *batch = opening->batch;
    /* The limit on keys also ends a command that would open ever more of them. */
    struct router_row *row =
        !collection_pace_spend(opening->pace, OPENING_WORK) || router_batch_overflows(batch) ? NULL
        : reads_string ? router_batch_row(batch, database, name, ROUTER_DEPTH_VALUE)
                       : head_row(batch, database, name);
    struct router_opened **known = row != NULL ? &row->opened : &opening->too_long;
    if (*known != NULL)
        return &(*known)->collection;
    struct collection *collection = &(*known = opened_new(opening, row))->collection;
    if (row == NULL)
        return collection;
    if (!reads_string && router_row_is_partial(row))
        collection_load_string(collection, base_bytes_of(NULL, 0));
    else if (!is_at_hand(row))
        collection_trouble(collection, TORC_IO);
    else if (row->now.live && row->now.summary != 0)
        collection_load(collection, row->now.value);
    else if (row->now.live)
        collection_load_string(collection, row->now.value);
    collection_spend(collection, collection->roots[0].page.bytes.size);
    return collection;
}

struct collection *router_opening_open(struct router_opening *opening, uint8_t database,
                                       struct base_bytes name)
{
    return value_open(opening, database, name, true /* reads_string */);
}

/* ---- Ending ---- */

static void pages_forget(const struct router_opening *opening, struct router_row *row)
{
    if (row->pages == NULL)
        return;
    while (router_pages_free_one(row->pages))
        (void)collection_pace_spend(opening->pace, COLLECTION_WORK_PAGE);
    opening->batch->space.size -= row->pages->size;
    router_pages_free(row->pages);
    row->pages = NULL;
}

/* A large result takes the place of its sources, so that each may have transaction_size_max. A later
 * command fetches their pages again, and gets them only if the version is still the same. */
static void sources_forget(const struct router_opening *opening)
{
    const struct router_batch *batch = opening->batch;
    uint64_t size = 0;
    for (const struct router_opened *at = opening->first; at != NULL; at = at->next)
        size += at->change == COLLECTION_REPLACED ? collection_size(&at->collection) : 0;
    if (size < COLLECTION_PIECE_SIZE ||
        batch->space.size + size <= batch->router->config.transaction_size_max / 2)
        return;
    for (const struct router_opened *at = opening->first; at != NULL; at = at->next) {
        if (at->change == COLLECTION_UNCHANGED && at->row != NULL &&
            !router_row_is_replaced(at->row))
            pages_forget(opening, at->row);
    }
}

static void opened_keep(const struct router_opening *opening, struct router_opened *opened,
                        bool adds)
{
    struct base_builder changes = base_builder_empty(opening->allocator);
    bool replaces = opened->change == COLLECTION_REPLACED;
    bool has_more = replaces || opened->change == COLLECTION_PATCHED;
    if (opened->change == COLLECTION_DELETED && opened->row->now.live)
        router_workspace_erase(opened->row);
    if (replaces)
        pages_forget(opening, opened->row);
    for (size_t cursor = 0; has_more && collection_pace_spend(opening->pace, changes.size);
         replaces = false) {
        changes.size = 0;
        has_more = collection_changes_take(&opened->collection, &cursor, &changes);
        router_workspace_change(opened->space, opened->row, base_builder_bytes(&changes), replaces,
                                adds);
    }
    base_builder_fini(&changes);
}

void router_opening_drop(struct router_opening *opening)
{
    for (struct router_opened *at = opening->first, *next; at != NULL; at = next) {
        next = at->next;
        if (at->row != NULL)
            at->row->opened = NULL;
        opening->batch->space.copied += at->collection.read_size;
        collection_fini(&at->collection);
        base_free(opening->allocator, at, sizeof(*at));
        (void)collection_pace_spend(opening->pace, COLLECTION_WORK_PAGE);
    }
    opening->first = opening->last = opening->too_long = NULL;
}

/* Returns the error of a command that has had all its pages. NULL: there is none. */
static const char *changes_check(struct router_opening *opening, enum router_keeping keeping)
{
    const char *error = NULL;
    for (struct router_opened *at = opening->first; at != NULL; at = at->next) {
        if (keeping != ROUTER_KEEPS_NOTHING)
            at->change = collection_fields_end(&at->collection);
        if (at->row == NULL && at->change == COLLECTION_DELETED)
            at->change = COLLECTION_UNCHANGED;
        if (at->collection.trouble == TORC_TOO_LARGE)
            error = WIRE_REPLY(LARGE_ELEMENT);
        else if (at->collection.trouble != TORC_OK)
            error = ROUTER_COLLECTION_DAMAGED;
        else if (at->row == NULL && at->change != COLLECTION_UNCHANGED)
            error = WIRE_REPLY(LARGE_NEW_KEY);
    }
    return error;
}

/* References tell the sizes of missing pages, so a batch need not fetch them to find that they do not fit. */
static void size_check(const struct router_opening *opening)
{
    struct router_batch *batch = opening->batch;
    uint64_t size = batch->space.size;
    for (const struct router_opened *at = opening->first; at != NULL; at = at->next) {
        batch->has_too_many_bytes |= at->collection.trouble == TORC_TOO_LARGE;
        size += at->missing_size;
    }
    batch->has_too_many_bytes |= size > batch->router->config.transaction_size_max;
    batch->overflows |= batch->has_too_many_bytes;
}

/* Notes what the commit must know of the fields. */
static void clock_keep(const struct router_opened *opened, bool has_failed)
{
    struct router_row *row = timed_row(opened->row);
    uint64_t until_ms = opened->clock.until_ms;
    uint64_t known_ms = router_row_extra(row)->fields.until_ms;
    if (until_ms != 0 && (known_ms == 0 || until_ms < known_ms))
        router_row_edit_extra(row)->fields.until_ms = until_ms;
    opened->row->has_timed_field |= opened->clock.has_set_expiry && !has_failed;
}

bool router_opening_end(struct router_opening *opening, enum router_keeping keeping,
                        struct base_builder *out)
{
    struct router_batch *batch = opening->batch;
    /* This may want pages too. */
    for (struct router_opened *at = opening->first; at != NULL; at = at->next) {
        if (collection_is_timed(&at->collection) && keeping != ROUTER_KEEPS_NOTHING)
            (void)collection_fields_settle(&at->collection);
    }
    if (!opening->pace->is_stopped)
        size_check(opening);
    bool waits = batch->space.wanted != NULL || batch->overflows || opening->pace->is_stopped;
    const char *error = waits ? NULL : changes_check(opening, keeping);
    if (!waits && error == NULL)
        sources_forget(opening);
    for (struct router_opened *at = opening->first; at != NULL && !waits; at = at->next) {
        if (at->row != NULL) {
            at->row->observed |= !at->row->written;
            clock_keep(at, error != NULL);
        }
        if (error == NULL)
            opened_keep(opening, at, keeping == ROUTER_KEEPS_ADDITIONS);
    }
    if (error != NULL)
        router_reply_error(out, error);
    router_opening_drop(opening);
    return !waits && error == NULL && !opening->pace->is_stopped;
}

/* ---- Commands ---- */

/* A command that runs again must draw the same elements, or it would miss other pages each time. */
static uint64_t seed_of(struct router_batch *batch)
{
    if (batch->seed == 0)
        batch->seed = base_prng_next(&batch->router->command_state->prng);
    return batch->seed;
}

static uint64_t seed_after(uint64_t seed)
{
    return seed * UINT64_C(0x9e3779b97f4a7c15) + 1;
}

typedef void trial_function(struct router_batch *batch, const struct router_statement *statement,
                            struct collection_pace *pace);

/* XREAD is no ONE_KEY command. So this takes, for each of its streams, the XRANGE that reads the same pages. An id
 * such as `$` names the stream's end, whose pages come with the head. */
static void stand_ins_take(struct router_batch *batch, const struct router_statement *statement,
                           trial_function *take, struct collection_pace *pace)
{
    if (statement->command->collection != COLLECTION_XREAD) {
        take(batch, statement, pace);
        return;
    }
    struct router_key_words keys = router_keys_of_streams(statement->args, statement->arg_count);
    size_t count_at = router_stream_option(statement->args, statement->arg_count, "COUNT");
    struct base_builder after = base_builder_empty(batch->router->allocator);
    for (size_t i = keys.first; i < keys.first + keys.count; i++) {
        struct base_bytes id = statement->args[i + keys.count];
        if (id.size == 0 || id.data[0] < '0' || id.data[0] > '9')
            continue;
        after.size = 0;
        base_builder_text(&after, "(");
        base_builder_append(&after, id);
        const struct base_bytes args[] = {base_bytes_text("xrange"),  statement->args[i],
                                          base_builder_bytes(&after), base_bytes_text("+"),
                                          base_bytes_text("COUNT"),   statement->args[count_at]};
        take(batch,
             &(struct router_statement){
                 .command = router_command_find(router_table(batch->router), args[0]),
                 .args = args,
                 .arg_count = count_at != 0 ? 6 : 4,
                 .database = statement->database},
             pace);
    }
    base_builder_fini(&after);
}

/* Has the shard try the command, so that one round brings the pages of all levels. */
static void trial_add(struct router_batch *batch, const struct router_statement *statement,
                      struct collection_pace *pace)
{
    size_t size = 0;
    (void)pace;
    if (!router_command_has(statement->command, COLLECTION_ONE_KEY))
        return;
    struct router_row *row =
        router_batch_row(batch, statement->database, statement->args[1], ROUTER_DEPTH_NONE);
    for (size_t i = 2; i < statement->arg_count; i++)
        size += sizeof(uint32_t) + statement->args[i].size;
    if (row == NULL || row->wanted == row->read || size > TRIAL_WORDS_SIZE_MAX)
        return;
    struct router_pages *pages = router_workspace_pages(&batch->space, row);
    if (pages->trial_id != 0)
        return;
    pages->trial_id = collection_call_write(statement->command->collection, statement->args,
                                            statement->arg_count, &pages->trial_words);
    pages->trial_seed = seed_of(batch);
    if (pages->trial_id == COLLECTION_NO_COMMAND)
        pages->trial_words.size = 0;
}

void router_collections_want(struct router_batch *batch, const struct router_statement *statement)
{
    struct router_key_words keys =
        router_command_keys(statement->command, statement->args, statement->arg_count);
    for (size_t i = 0; i < keys.count && !router_batch_overflows(batch); i++) {
        struct base_bytes name = statement->args[router_key_word(keys, i)];
        if (statement->command->collection != COLLECTION_NO_COMMAND)
            (void)head_row(batch, statement->database, name);
        else
            (void)router_batch_row(batch, statement->database, name, ROUTER_DEPTH_VALUE);
    }
    stand_ins_take(batch, statement, trial_add, NULL /* pace */);
}

/* The context of a run. */
struct running {
    struct router_opening opening;
    uint8_t database;
    const uint8_t *
        sorted; /* SORT: the word with its key. It reads the strings of the keys that its patterns name. */
};

static struct collection *key_open(void *context, struct base_bytes name)
{
    struct running *running = context;
    return value_open(&running->opening, running->database, name,
                      running->sorted != NULL && name.data != running->sorted);
}

static struct collection_run run_of(struct running *running,
                                    const struct router_statement *statement,
                                    struct base_builder *reply)
{
    struct router_batch *batch = running->opening.batch;
    enum collection_command_id id = statement->command->collection;
    if (id == COLLECTION_SORT || id == COLLECTION_SORT_RO)
        running->sorted = statement->args[1].data;
    return (struct collection_run){.allocator = running->opening.allocator,
                                   .pace = running->opening.pace,
                                   .args = statement->args,
                                   .arg_count = statement->arg_count,
                                   .open = key_open,
                                   .context = running,
                                   .seed = seed_of(batch),
                                   .reply = reply,
                                   .reply_size_max = batch->router->config.transaction_size_max};
}

/* False: the error was written. */
static bool words_fit(const struct router_execution *execution)
{
    const struct router_statement *statement = execution->statement;
    uint32_t size_max = execution->batch->limits.value_size_max;
    for (size_t i = 2; i < statement->arg_count; i++) {
        if (statement->args[i].size <= size_max)
            continue;
        ROUTER_REPLY_ERROR_FORMAT(execution->out, WIRE_REPLY(LARGE_VALUE), statement->args[i].size,
                                  (unsigned)size_max);
        return false;
    }
    return true;
}

/* Tells the waiter how its keys were when the command found nothing. */
static void keys_await(struct router_waiter *waiter, const struct router_opening *opening)
{
    size_t index = 0;
    for (const struct router_opened *at = opening->first; at != NULL; at = at->next) {
        const struct router_row *row = at->row;
        if (row == NULL)
            continue;
        bool is_written = row->written || at->collection.change != COLLECTION_UNCHANGED;
        router_waiter_saw(waiter, index++, row->key,
                          !row->now.live ? 0
                          : is_written   ? ROUTER_VERSION_UNKNOWN
                                         : row->version);
    }
}

/* Only a read brings the clock of the key's group, and a key that the batch has replaced may have had none. */
static void clock_want(struct router_batch *batch, const struct router_statement *statement)
{
    struct router_key_words keys =
        router_command_keys(statement->command, statement->args, statement->arg_count);
    for (size_t i = 0; i < keys.count && !router_batch_overflows(batch); i++) {
        struct router_row *row =
            head_row(batch, statement->database, statement->args[router_key_word(keys, i)]);
        if (row != NULL && row->clock == 0)
            router_workspace_want(&batch->space, row, ROUTER_DEPTH_STAT);
    }
}

void router_collections_run(const struct router_execution *execution)
{
    const struct router_statement *statement = execution->statement;
    const struct collection_command *command = collection_command(statement->command->collection);
    struct router_batch *batch = execution->batch;
    struct router_waiter *waiter = batch->current->waiter;
    struct running running = {router_opening_begin(batch), .database = statement->database};
    struct base_builder reply = base_builder_empty(running.opening.allocator);
    struct collection_run run = run_of(&running, statement, &reply);
    if ((waiter != NULL && router_waiter_skips(waiter, execution->out)) || !words_fit(execution))
        return;
    if (collection_command_is(command, COLLECTION_SETS_EXPIRY) ||
        strcmp(statement->command->group, "stream") == 0) /* Ids and idle times. */
        clock_want(batch, statement);
    base_builder_reserve(&reply, REPLY_SIZE_USUAL);
    run.wait = waiter == NULL ? NULL : router_waiter_wait(waiter);
    run.is_in_script = batch->eval.script != NULL;
    run.xinfo_version = (enum collection_xinfo_version)batch->router->config.xinfo_version;
    run.follows_redis_8 = !router_replies_are_early(batch->router);
    run.hides_keys = router_guard_hides_keys(
        batch->router, batch->current->user,
        &(struct router_words){statement->command, statement->args, statement->arg_count},
        statement->database);
    collection_command_run(command, &run);
    if (run.pace->is_stopped) {
        router_opening_drop(&running.opening);
        base_builder_fini(&reply);
        return;
    }

    batch->has_trimmed = run.has_trimmed;
    batch->is_quiet = run.is_quiet;
    batch->has_made_consumer = run.has_made_consumer;
    batch->has_too_many_bytes |= run.is_too_large;
    batch->overflows |= run.is_too_large;
    if (batch->space.wanted != NULL)
        stand_ins_take(batch, statement, trial_add, NULL /* pace */);
    else if (run.wait != NULL && run.wait->blocks && !batch->overflows)
        keys_await(waiter, &running.opening);
    bool has_run = router_opening_end(&running.opening,
                                      run.has_failed                       ? ROUTER_KEEPS_NOTHING
                                      : command->effect == COLLECTION_ADDS ? ROUTER_KEEPS_ADDITIONS
                                                                           : ROUTER_KEEPS_CHANGES,
                                      execution->out);
    batch->field_events = has_run ? run.field_events : 0;
    if (has_run)
        router_collection_reply_paced(run.pace, base_builder_bytes(&reply), execution->protocol,
                                      !run.follows_redis_8, execution->out);
    else if (run.wait != NULL)
        run.wait->blocks = false;
    if (has_run && batch->reply_copy != NULL)
        base_builder_append(batch->reply_copy, base_builder_bytes(&reply));
    batch->space.copied += reply.size;
    base_builder_fini(&reply);
    if (batch->space.wanted == NULL && !batch->overflows)
        batch->seed = seed_after(batch->seed);
}

/* ---- Scouting ---- */

/* Scouting only saves rounds, so it ends where a command would pause. */
static void scouting_stop(struct collection_pace *pace)
{
    pace->is_stopped = true;
}

struct collection_pace router_scouting_pace(void)
{
    return (struct collection_pace){.work_max = SCOUTING_WORK_MAX, .pause = scouting_stop};
}

/* Wants the pages of a ONE_KEY command, and changes nothing. */
static void statement_try(struct router_batch *batch, enum collection_command_id id,
                          const struct router_statement *statement, struct collection_pace *pace)
{
    if (!collection_pace_spend(pace, statement->arg_count * COLLECTION_WORK_ITEM) ||
        id == COLLECTION_NO_COMMAND)
        return;
    const struct router_row *row =
        router_batch_row(batch, statement->database, statement->args[1], ROUTER_DEPTH_NONE);
    if (row == NULL || !is_at_hand(row) || row->now.summary == 0)
        return;
    struct running running = {{.batch = batch, .pace = pace, .allocator = batch->router->allocator},
                              .database = statement->database};
    struct base_builder reply = base_builder_empty(batch->router->allocator);
    struct collection_run run = run_of(&running, statement, &reply);
    run.is_trial = true;
    run.is_in_script = batch->eval.script != NULL;
    collection_command_run(collection_command(id), &run);
    router_opening_drop(&running.opening);
    base_builder_fini(&reply);
}

/* A command that is not BOUNDED may ask for many pages in vain, so only many stops justify trying it. */
static void statement_scout(struct router_batch *batch, const struct router_statement *statement,
                            struct collection_pace *pace)
{
    const struct router_command *command = statement->command;
    bool is_bounded = router_command_has(command, COLLECTION_BOUNDED);
    if (!router_command_has(command, COLLECTION_ONE_KEY) && command->collection != COLLECTION_SMOVE)
        return;
    const struct router_row *row =
        router_batch_row(batch, statement->database, statement->args[1], ROUTER_DEPTH_NONE);
    if (row == NULL || row->pages == NULL || row->pages->count == 0 ||
        (!is_bounded &&
         (batch->page_stop_count < MANY_STOPS || (batch->traits & ROUTER_FETCHES_ON_DEMAND) != 0)))
        return;
    batch->has_fetched_ahead |= !is_bounded;
    statement_try(batch, command->collection, statement, pace);
}

/* Returns the pop that takes from the same end of a sorted set as the command. NO_COMMAND: there is none. */
static enum collection_command_id pop_like(const struct router_batch *batch,
                                           const struct router_statement *statement)
{
    const struct base_bytes *args = statement->args;
    size_t count = statement->arg_count;
    switch (statement->command->collection) {
    case COLLECTION_ZPOPMIN:
    case COLLECTION_BZPOPMIN:
        return COLLECTION_ZPOPMIN;
    case COLLECTION_ZPOPMAX:
    case COLLECTION_BZPOPMAX:
        return COLLECTION_ZPOPMAX;
    case COLLECTION_ZMPOP:
    case COLLECTION_BZMPOP: /* COUNT and a number may follow the end. */
        return base_word_is(args[count - 1], "MAX") || base_word_is(args[count - 3], "MAX")
                   ? COLLECTION_ZPOPMAX
                   : COLLECTION_ZPOPMIN;
    case COLLECTION_ZREMRANGEBYRANK:
    case COLLECTION_ZREMRANGEBYSCORE:
        if (base_word_is(args[2], "0") || base_word_is(args[2], "-INF"))
            return COLLECTION_ZPOPMIN;
        return base_word_is(args[3], "-1") || base_word_is(args[3], "+INF") ? COLLECTION_ZPOPMAX
                                                                            : COLLECTION_NO_COMMAND;
    case COLLECTION_ZREM:
        return batch->eval.implied_pop;
    default:
        return COLLECTION_NO_COMMAND;
    }
}

void router_collections_scout_pops(struct router_batch *batch,
                                   const struct router_statement *statement, size_t later_count)
{
    struct collection_pace pace = router_scouting_pace();
    const struct router_row *row = batch->space.wanted;
    enum collection_command_id id = pop_like(batch, statement);
    char count[sizeof("-9223372036854775808")];
    if (id == COLLECTION_NO_COMMAND || row == NULL || row->wanted != ROUTER_DEPTH_PAGES ||
        (batch->traits & ROUTER_FETCHES_ON_DEMAND) != 0)
        return;
    /* Each element that has gone has needed about one page. */
    uint64_t ahead = row->pages->stop_count < MANY_STOPS
                         ? 0
                         : base_earlier(2 * row->pages->count, POPS_AHEAD_MAX);
    if (later_count > 0 && later_count >= ahead)
        ahead = later_count + 1;
    if (ahead == 0)
        return;
    const struct base_bytes args[] = {
        statement->args[0], base_key_read(row->key).name,
        base_bytes_of(count, base_number_write((int64_t)ahead, count))};
    const struct router_statement larger = {.command = statement->command,
                                            .args = args,
                                            .arg_count = 3,
                                            .database = statement->database};
    batch->has_fetched_ahead = true;
    /* The shard's trial brings all levels in one round. But the shard does not know what the batch has popped
     * already, so later stops use the batch's own pages. */
    if (row->pages->stop_count == 0 && statement->command->collection == id &&
        statement->arg_count == 2) {
        row->pages->trial_id = row->pages->trial_words.size = 0;
        trial_add(batch, &larger, NULL /* pace */);
    } else {
        statement_try(batch, id, &larger, &pace);
    }
}

void router_collections_peek(struct router_batch *batch, struct router_row *row, bool is_from_end,
                             size_t count, void (*take)(void *context, struct base_bytes element),
                             void *context)
{
    struct collection_pace pace = router_scouting_pace();
    struct router_opening opening = {
        .batch = batch, .pace = &pace, .allocator = batch->router->allocator};
    struct collection_element element;
    if (!is_at_hand(row) || !row->now.live || row->now.summary == 0)
        return;
    struct collection *collection = &opened_new(&opening, row)->collection;
    collection_load(collection, row->now.value);
    uint64_t total = collection_count(collection);
    for (uint64_t i = 0;
         i < count && i < total &&
         collection_element_at(collection, is_from_end ? total - 1 - i : i, &element);
         i++)
        take(context, element.name);
    router_opening_drop(&opening);
}

bool router_collections_scout_draws(struct router_batch *batch,
                                    const struct router_statement *statement)
{
    struct collection_pace pace = router_scouting_pace();
    const struct router_row *row = batch->space.wanted;
    enum collection_command_id id = statement->command->collection;
    if (id != COLLECTION_SPOP && id != COLLECTION_SRANDMEMBER && id != COLLECTION_HRANDFIELD &&
        id != COLLECTION_ZRANDMEMBER)
        return false;
    if (row->pages->stop_count < MANY_STOPS)
        return true;
    uint64_t seed = seed_of(batch);
    uint64_t ahead = base_earlier(UINT64_C(4) * row->pages->stop_count, DRAWS_AHEAD_MAX);
    batch->has_fetched_ahead = true;
    for (uint64_t i = 0; i < ahead && !pace.is_stopped; i++) {
        batch->seed = seed_after(batch->seed);
        statement_try(batch, id, statement, &pace);
    }
    batch->seed = seed;
    return true;
}

void router_collections_scout(struct router_batch *batch)
{
    size_t first = batch->statement + 1, count = 0;
    struct collection_pace pace = router_scouting_pace();
    if (batch->current != NULL && batch->statement < batch->current->statements.count)
        router_collections_scout_pops(batch, &batch->current->statements.list[batch->statement],
                                      0 /* later_count */);
    if (batch->seed == 0 ||
        batch->scouted_count >= SCOUTINGS_MAX * (batch->command_count + SCOUTED_MAX))
        return;
    for (const struct router_transaction *at = batch->current; at != NULL; at = at->next_in_batch) {
        for (size_t i = first; i < at->statements.count && count < SCOUTED_MAX && !pace.is_stopped;
             i++, count++)
            stand_ins_take(batch, &at->statements.list[i], statement_scout, &pace);
        first = 0;
    }
    batch->scouted_count += pace.is_stopped ? SCOUTED_MAX : count;
}

size_t router_collections_scout_list(struct router_batch *batch,
                                     const struct router_statements *statements, size_t first)
{
    struct collection_pace pace = router_scouting_pace();
    size_t end = first;
    for (; end < statements->count && !pace.is_stopped; end++)
        statement_try(batch, statements->list[end].command->collection, &statements->list[end],
                      &pace);
    return end;
}
