#include "router/transaction/run/long_strings.h"

#include "lib/base/assert.h"
#include "lib/base/number.h"
#include "lib/base/word.h"
#include "lib/collection/string_ops.h"
#include "lib/collection/tree.h"
#include "lib/collection/words.h"
#include "router/command/computation.h"
#include "router/command/computed/bitfield.h"
#include "router/command/computed/bitop.h"
#include "router/command/handlers.h"
#include "router/resp/reply.h"
#include "router/transaction/run/collections.h"
#include "router/transaction/state/pages.h"

enum {
    TRIAL_SIZE_MAX = 16 << 10,
    SCOUTED_MAX = 512,      /* Later commands that one stop tries. */
    BITOP_FIRST_SOURCE = 3, /* The index of its word. */
    /* A BITOP that has combined so many bytes becomes a long transaction, which gives it more time. */
    BITOP_LONG_FROM = 64 << 20,
};

static struct collection_string_limits limits_of(const struct router_batch *batch)
{
    const struct router_map *map = router_courier_map(batch->router->courier);
    uint32_t value_size_max = batch->limits.value_size_max;
    return map == NULL ? (struct collection_string_limits){value_size_max, value_size_max}
                       : (struct collection_string_limits){map->limits.value_size_max,
                                                           map->string_size_max};
}

static bool is_bitfield(const struct router_command *command)
{
    return command->computation == &router_bitfield || command->computation == &router_bitfield_ro;
}

/* NULL: the key is too long to exist. */
static struct router_row *row_at(struct router_batch *batch,
                                 const struct router_statement *statement, size_t word)
{
    return router_batch_row(batch, statement->database, statement->args[word], ROUTER_DEPTH_NONE);
}

static bool is_long(const struct router_row *row)
{
    return row != NULL && row->now.live && base_summary_is_long_string(row->now.summary);
}

bool router_long_strings_take(const struct router_execution *execution,
                              const struct router_plan *plan)
{
    const struct router_statement *statement = execution->statement;
    struct router_batch *batch = execution->batch;
    if (statement->command->computation == &router_bitop) {
        size_t word = BITOP_FIRST_SOURCE;
        while (word < statement->arg_count && !is_long(row_at(batch, statement, word)))
            word++;
        return word < statement->arg_count;
    }
    if (!is_bitfield(statement->command) && !collection_string_has_op(plan->op.type))
        return false;
    const struct router_row *row = row_at(batch, statement, plan->first_key);
    if (row == NULL || row->now.summary != 0)
        return is_long(row);
    return is_bitfield(statement->command)
               ? collection_string_outgrows(
                     limits_of(batch), router_bitfield_size(statement->args, statement->arg_count))
               : collection_string_op_outgrows(&plan->op, row->now.value.size, limits_of(batch));
}

/* ---- Commands on one key ---- */

/* One command on its string. */
struct work {
    const struct router_statement *statement;
    const struct router_plan *plan;
    struct router_opening opening;
    struct collection *string;
    struct base_builder bytes; /* The bytes of `result`, or the reply of BITFIELD. */
    struct wire_result result;
    struct base_builder ranges; /* For the shard's trial. */
};

static void range_note(struct work *work, uint64_t offset, uint64_t count)
{
    uint8_t word[2 * sizeof(uint32_t)];
    if (work->string->trouble != TORC_IO || work->ranges.size >= TRIAL_SIZE_MAX)
        return;
    base_put_le32(word, (uint32_t)offset);
    base_put_le32(word + sizeof(uint32_t), (uint32_t)count);
    collection_word_append(&work->ranges, base_bytes_of(word, sizeof(word)));
}

static void op_run(struct work *work)
{
    const struct wire_op *op = &work->plan->op;
    uint64_t length = collection_string_length(work->string);
    struct value_range bytes = collection_string_op_writes(op, length);
    work->result =
        collection_string_op_run(work->string, op, limits_of(work->opening.batch), &work->bytes);
    if (op->type == WIRE_OP_GET_RANGE)
        bytes = value_range_clip((int64_t)op->a, (int64_t)op->b, length, true /* in order */);
    else if (op->type == WIRE_OP_BIT_COUNT || op->type == WIRE_OP_BIT_POSITION)
        bytes = (struct value_range){value_op_bits(op, length).first / 8, 1};
    range_note(work, bytes.first, bytes.count);
}

static void field_read(void *context, uint64_t offset, size_t count, uint8_t *to)
{
    struct work *work = context;
    collection_string_read(work->string, offset, count, to);
    range_note(work, offset, count);
}

static void field_write(void *context, uint64_t offset, struct base_bytes bytes)
{
    const struct work *work = context;
    collection_string_write(work->string, offset, bytes);
}

static void bitfield_run(struct work *work, unsigned protocol)
{
    const struct router_statement *statement = work->statement;
    const struct router_string string = {work, collection_string_length(work->string), field_read,
                                         field_write};
    uint64_t size_max = limits_of(work->opening.batch).string_size_max;
    if (work->string->trouble == TORC_OK &&
        !router_bitfield_run_on(statement->args, statement->arg_count, protocol,
                                size_max > string.size ? size_max : string.size, &string,
                                &work->bytes))
        work->result =
            (struct wire_result){.kind = WIRE_RESULT_ERROR, .error = WIRE_ERROR_STRING_LIMIT};
}

/* If pages are missing, this has the shard send those of all levels in the next round. */
static void trial_add(struct router_row *row, const struct base_builder *ranges)
{
    struct router_pages *pages = row->pages;
    if (row->wanted != ROUTER_DEPTH_PAGES || ranges->size == 0 ||
        pages->trial_words.size >= TRIAL_SIZE_MAX ||
        (pages->trial_id != 0 && pages->trial_id != COLLECTION_STRING_RANGES))
        return;
    pages->trial_id = COLLECTION_STRING_RANGES;
    base_builder_append(&pages->trial_words, base_builder_bytes(ranges));
}

static void work_do(struct work *work, unsigned protocol)
{
    const struct router_statement *statement = work->statement;
    struct router_batch *batch = work->opening.batch;
    size_t word = work->plan->first_key;
    work->bytes = work->ranges = base_builder_empty(work->opening.allocator);
    work->string = router_opening_open(&work->opening, statement->database, statement->args[word]);
    if (is_bitfield(statement->command))
        bitfield_run(work, protocol);
    else
        op_run(work);
    trial_add(row_at(batch, statement, word), &work->ranges);
    base_builder_fini(&work->ranges);
}

static void work_reply(const struct work *work, const struct router_execution *execution)
{
    struct router_results results;
    if (is_bitfield(work->statement->command) && work->result.kind != WIRE_RESULT_ERROR) {
        base_builder_append(execution->out, base_builder_bytes(&work->bytes));
        return;
    }
    router_results_init(&results, execution->batch->router, work->statement->command, work->plan,
                        execution->protocol);
    router_results_add(&results, &work->result, 0 /* clock */, execution->out);
    if (!is_bitfield(work->statement->command))
        router_lookups_add(&execution->batch->current->lookups, results.lookups);
}

static void one_key_run(const struct router_execution *execution, const struct router_plan *plan)
{
    struct router_batch *batch = execution->batch;
    struct router_row *row = row_at(batch, execution->statement, plan->first_key);
    struct work work = {execution->statement, plan, .opening = router_opening_begin(batch)};
    uint64_t expiry_ms = row->now.live ? row->now.expiry_ms : 0;
    work_do(&work, execution->protocol);
    if (router_opening_end(&work.opening, ROUTER_KEEPS_ADDITIONS, execution->out)) {
        row->now.expiry_ms = expiry_ms; /* A string that has become long is a new collection. */
        work_reply(&work, execution);
    }
    batch->space.copied += work.bytes.size;
    base_builder_fini(&work.bytes);
}

/* ---- Scouting ---- */

bool router_long_strings_name_pages(const struct router_command *command)
{
    return is_bitfield(command) || command->plan == router_plan_setbit ||
           command->plan == router_plan_getbit || command->plan == router_plan_setrange ||
           (command->plan == router_plan_of_row && command->op.type == WIRE_OP_GET_RANGE);
}

/* Wants the pages of a command if its key is a long string that the batch has read. Changes nothing. */
static void statement_try(struct router_batch *batch, const struct router_statement *statement,
                          struct collection_pace *pace)
{
    struct router_plan plan;
    struct work work = {
        statement, &plan,
        .opening = {.batch = batch, .pace = pace, .allocator = batch->router->allocator}};
    if (!router_long_strings_name_pages(statement->command) ||
        !collection_pace_spend(pace, statement->arg_count * COLLECTION_WORK_ITEM))
        return;
    const struct router_row *row = row_at(batch, statement, 1 /* word */);
    if (!is_long(row) || (row->read < ROUTER_DEPTH_VALUE && !router_row_is_replaced(row)) ||
        !router_statement_plan(batch->router, statement, &batch->limits, &plan))
        return;
    work_do(&work, statement->protocol);
    router_opening_drop(&work.opening);
    base_builder_fini(&work.bytes);
}

static size_t list_try(struct router_batch *batch, const struct router_statements *statements,
                       size_t first, size_t end, struct collection_pace *pace)
{
    for (; first < end && !pace->is_stopped; first++)
        statement_try(batch, &statements->list[first], pace);
    return first;
}

size_t router_long_strings_scout_list(struct router_batch *batch,
                                      const struct router_statements *statements, size_t first,
                                      size_t end)
{
    struct collection_pace pace = router_scouting_pace();
    return list_try(batch, statements, first, end, &pace);
}

/* Wants the bits that the arguments of a script may name, from its word `first` on. */
static void arguments_try(struct work *work, const struct router_statement *script, size_t first)
{
    int64_t bit;
    for (size_t i = first; i < script->arg_count && work->ranges.size < TRIAL_SIZE_MAX &&
                           collection_pace_spend(work->opening.pace, COLLECTION_WORK_ITEM);
         i++) {
        if (!base_number_read(script->args[i], &bit) || bit < 0 || bit > UINT32_MAX)
            continue;
        collection_string_want(work->string, (uint64_t)bit / 8, 1 /* byte */);
        range_note(work, (uint64_t)bit / 8, 1 /* byte */);
    }
}

static size_t first_argument(const struct router_statement *script)
{
    struct router_key_words keys =
        router_command_keys(script->command, script->args, script->arg_count);
    return keys.first + keys.count;
}

/* Whether both run the same script with the same keys. */
static bool are_alike(const struct router_statement *one, const struct router_statement *other)
{
    size_t end = first_argument(one), i = 1;
    if (one->command != other->command || one->database != other->database ||
        other->arg_count < end)
        return false;
    while (i < end && base_bytes_equal(one->args[i], other->args[i]))
        i++;
    return i == end;
}

/* The scripts of Bloom filters get the offsets of their bits as arguments. If the script has stopped at such a bit,
 * its later arguments are probably bits too, and so are those of the same script in later transactions. */
static void scripts_scout(struct router_batch *batch, struct router_row *row,
                          struct collection_pace *pace)
{
    const struct router_statement *script = batch->eval.statement;
    const struct base_bytes *call = batch->eval.step.args;
    size_t first = first_argument(script), word = first;
    if (!base_word_is(call[0], "SETBIT") && !base_word_is(call[0], "GETBIT"))
        return;
    while (word < script->arg_count && !base_bytes_equal(script->args[word], call[2]))
        word++;
    if (word == script->arg_count)
        return;
    struct work work = {
        .opening = {.batch = batch, .pace = pace, .allocator = batch->router->allocator},
        .ranges = base_builder_empty(batch->router->allocator)};
    work.string = router_opening_open(&work.opening, batch->eval.database, call[1]);
    arguments_try(&work, script, word);
    for (const struct router_transaction *at = batch->current->next_in_batch; at != NULL;
         at = at->next_in_batch) {
        if (at->statements.count == 1 && are_alike(script, &at->statements.list[0]))
            arguments_try(&work, &at->statements.list[0], first);
    }
    batch->has_fetched_ahead = true;
    trial_add(row, &work.ranges);
    router_opening_drop(&work.opening);
    base_builder_fini(&work.ranges);
}

void router_long_strings_scout(struct router_batch *batch)
{
    struct collection_pace pace = router_scouting_pace();
    struct router_row *row = batch->space.wanted;
    size_t first = batch->statement + 1, left = SCOUTED_MAX;
    if (!is_long(row) || row->wanted != ROUTER_DEPTH_PAGES ||
        (batch->traits & ROUTER_FETCHES_ON_DEMAND) != 0)
        return;
    if (batch->eval.script != NULL && batch->eval.has_stopped)
        scripts_scout(batch, row, &pace);
    for (const struct router_transaction *at = batch->current; at != NULL && left > 0;
         at = at->next_in_batch, first = 0) {
        size_t end = (size_t)base_earlier(first + left, at->statements.count);
        left -= list_try(batch, &at->statements, first, end, &pace) - first;
    }
}

/* ---- BITOP ---- */

struct source {
    struct collection *string;
    uint64_t zeros_end; /* From the present piece up to this offset, it has only zeros. */
};

struct combination {
    const struct router_statement *statement;
    struct router_batch *batch;
    struct source *sources;
    size_t source_count;
    uint64_t length; /* That of the longest source. */
    struct collection result;
};

/* Returns false if a source is no string. */
static bool sources_open(struct combination *all, struct router_opening *opening)
{
    const struct router_statement *statement = all->statement;
    for (size_t i = 0; i < all->source_count; i++) {
        struct collection *source = router_opening_open(opening, statement->database,
                                                        statement->args[BITOP_FIRST_SOURCE + i]);
        all->sources[i] = (struct source){.string = source};
        enum base_type type = base_type_shown(source->head.type);
        if (type != BASE_TYPE_STRING && type != BASE_TYPE_NONE)
            return false;
        if (collection_string_length(source) > all->length)
            all->length = collection_string_length(source);
    }
    return true;
}

/* Asks for all pieces. Returns false if some are missing, or too many. */
static bool sources_are_at_hand(const struct combination *all)
{
    bool are_there = true;
    for (size_t i = 0; i < all->source_count; i++) {
        struct collection *source = all->sources[i].string;
        are_there &= collection_tree_want(collection_first_tree(source), 0, UINT64_MAX) &&
                     source->trouble == TORC_OK;
    }
    return are_there;
}

/* Only NOT makes ones of zeros. So the other operations skip the pieces that no source has. A source searches its tree
 * again only after its own piece, so that many sparse sources cost no more than their stored pieces. */
static uint64_t next_piece(const struct combination *all, uint64_t offset)
{
    uint64_t next = UINT64_MAX;
    if (router_bitop_of(all->statement->args) == ROUTER_BITOP_NOT)
        return offset;
    for (struct source *source = all->sources; source < all->sources + all->source_count;
         source++) {
        if (source->zeros_end <= offset)
            source->zeros_end = collection_string_skip_zeros(source->string, offset);
        next = base_earlier(next, source->zeros_end);
    }
    return next;
}

/* Runs the BITOP of ordinary strings on one piece after the other. It leaves out the sources that lack the piece: their
 * zeros change only an AND, whose result is then zeros too. */
static void pieces_combine(struct combination *all)
{
    struct collection *result = &all->result;
    struct base_builder empty = base_builder_empty(result->config.allocator), piece = empty;
    struct router_computing computing = {
        .args = all->statement->args, .value = empty, .second = empty, .reply = empty};
    uint64_t piece_size = collection_string_piece_size(result), combined = 0;
    bool needs_all = router_bitop_of(computing.args) == ROUTER_BITOP_AND;
    for (uint64_t at = next_piece(all, 0); at < all->length && result->trouble == TORC_OK;) {
        size_t size = (size_t)base_earlier(all->length - at, piece_size - at % piece_size),
               taken = 0;
        computing.value.size = computing.second.size = computing.reply.size = computing.longest = 0;
        for (size_t i = 0; i < all->source_count; i++) {
            if (all->sources[i].zeros_end >= at + size)
                continue;
            collection_string_read(all->sources[i].string, at, size,
                                   base_builder_resize(&piece, size));
            computing.any_taken = taken++ > 0;
            router_bitop.take(&computing, i, base_builder_bytes(&piece));
            collection_spend(result, 2 * size);
        }
        collection_spend(result, all->source_count);
        (void)router_bitop.compute(&computing);
        if (!needs_all || taken == all->source_count)
            collection_string_write(result, at, base_builder_bytes(&computing.value));
        if (collection_size(result) > result->config.read_size_max)
            collection_trouble(result, TORC_TOO_LARGE);
        if ((combined += size * taken) >= BITOP_LONG_FROM)
            (void)router_batch_go_long(all->batch);
        at = next_piece(all, at + size);
    }
    base_builder_fini(&piece);
    base_builder_fini(&computing.value);
    base_builder_fini(&computing.second);
    base_builder_fini(&computing.reply);
}

/* The destination may be a source too, so it gets the result only at the end. */
static void bitop_run(const struct router_execution *execution)
{
    const struct router_statement *statement = execution->statement;
    struct router_opening opening = router_opening_begin(execution->batch);
    struct combination all = {statement, execution->batch,
                              .source_count = statement->arg_count - BITOP_FIRST_SOURCE};
    all.sources = base_alloc(opening.allocator, all.source_count * sizeof(*all.sources));
    struct collection *target =
        router_opening_open(&opening, statement->database, statement->args[2]);
    bool are_strings = sources_open(&all, &opening);
    if (are_strings && sources_are_at_hand(&all) && execution->batch->space.wanted == NULL) {
        collection_init(&all.result, &target->config);
        collection_string_extend(&all.result, all.length);
        pieces_combine(&all);
        collection_take(target, &all.result);
    }
    base_free(opening.allocator, all.sources, all.source_count * sizeof(*all.sources));
    if (!router_opening_end(&opening, ROUTER_KEEPS_ADDITIONS, execution->out))
        return;
    if (are_strings)
        router_reply_integer(execution->out, (int64_t)all.length);
    else
        router_reply_error(execution->out,
                           "WRONGTYPE Operation against a key holding the wrong kind of value");
}

void router_long_strings_run(const struct router_execution *execution)
{
    struct router_batch *batch = execution->batch;
    struct router_plan plan;
    bool is_planned =
        router_statement_plan(batch->router, execution->statement, &batch->limits, &plan);
    TORC_ASSERT(is_planned);
    if (execution->statement->command->computation == &router_bitop)
        bitop_run(execution);
    else
        one_key_run(execution, &plan);
}
