/*
 * Runs the operations on collections. A CALL runs a command of lib/collection/ on its key. A FETCH gives a
 * router the head and pages for a transaction, and a STORE takes the transaction's changes. The operations on bits
 * and ranges come here too if their string is long, or becomes long.
 *
 * An operation that passes a limit, or meets a damaged collection, answers an error and changes nothing.
 * After a limit, apply.c drops the request's other operations too.
 * Damage does not stop the group: routers write pages, so one could have written them wrongly.
 */
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/minmax.h"
#include "lib/base/mutant.h"
#include "lib/collection/commands/call.h"
#include "lib/collection/fields.h"
#include "lib/collection/reply.h"
#include "lib/collection/words.h"
#include "ring/token.h"
#include "shard/machine/requests/requests_int.h"
#include "shard/machine/rows/pages.h"
#include "shard/machine/state/settings.h"
#include "lib/wire/statistics.h"

/* Shares of an entry's work: pages of 2 KiB; a FETCH answers 4 MiB, and its trial reads 1 MiB. */
enum { PAGE_SHARE = 16 << 10, FETCH_SHARE = 8, TRIAL_SHARE = 32, PAGE_SIZE_TESTS_MIN = 128 };

/* The budget of a RANGE, in the same shares: 4 MiB of pages, 4,096 items, and in the log a reply of 64 KiB, since the
 * request's record keeps that for seconds. Replicas apply entries by these numbers, so other ones need a new feature
 * level. Small items take more time than their bytes say, so each item and each change of a tree counts as work too. */
enum { RANGE_SHARE = 8, RANGE_ITEM_SHARE = 8 << 10, RANGE_REPLY_SHARE = 512 };
enum { RANGE_ITEM_WORK = 128, RANGE_CHANGE_WORK = 512 };

/* More than a router puts into a FETCH. Further numbers are ignored, and so is a longer trial. */
enum { NAMED_COUNT_MAX = 4096, TRIAL_WORDS_SIZE_MAX = 64 << 10 };

/* A key's collection while an operation uses it. Exactly one of `run` and `needs` is set. */
struct opened {
    struct shard_machine *machine;
    struct shard_run *run;
    struct shard_needs *needs;
    struct shard_pages pages;
    struct collection collection;
    struct collection_clock clock;
    struct store_value held;     /* The page that was got last. */
    struct base_builder *bundle; /* Not NULL: gets each page that is read. */
    enum torc_status status;     /* TORC_IO or TORC_DAMAGED, of the store. */
};

static uint64_t work_share(const struct shard_machine *machine, uint64_t share)
{
    return shard_work_max(machine->config.work_max) / share;
}

/* ---- Running a command ---- */

static void held_release(struct opened *opened)
{
    if (opened->held.handle != NULL)
        store_value_release(&opened->held);
    opened->held = (struct store_value){0};
}

static enum torc_status page_name(struct opened *opened, uint64_t number, uint64_t size,
                                  struct base_bytes *ret_page)
{
    struct shard_needs *needs = opened->needs;
    if (!shard_page_name(needs, opened->pages, number, &opened->held, ret_page)) {
        needs->missing_size += size;
        return TORC_IO;
    }
    needs->found_size += ret_page->size;
    return TORC_OK;
}

static enum torc_status page_get(void *context, uint64_t number, uint64_t size,
                                 struct base_bytes *ret_page)
{
    struct opened *opened = context;
    held_release(opened);
    if (opened->needs != NULL)
        return page_name(opened, number, size, ret_page);
    uint64_t work = opened->machine->work;
    enum torc_status status =
        shard_page_get(opened->run, opened->pages, number, &opened->held, ret_page);
    /* A page that this request has written is copied like a stored one. */
    if (status == TORC_OK && opened->machine->work == work && shard_wait_runs_whole(opened->run))
        opened->machine->work += ret_page->size;
    if (status == TORC_DAMAGED || (status == TORC_IO && opened->status == TORC_OK))
        opened->status = status;
    /* A large page goes only to a router that names it. */
    if (status == TORC_OK && opened->bundle != NULL &&
        opened->bundle->size + ret_page->size <= opened->collection.config.read_size_max)
        collection_bundle_add(opened->bundle, number, *ret_page);
    return status;
}

/* `head` is empty for a string. */
static void opened_begin(struct opened *opened, bool is_live, struct base_bytes head,
                         uint64_t clock, uint64_t read_size_max)
{
    uint64_t page_size = work_share(opened->machine, PAGE_SHARE);
    const struct collection_config config = {
        .allocator = opened->machine->allocator,
        .get = page_get,
        .context = opened,
        .read_size_max = read_size_max,
        .value_size_max = opened->machine->settings.limits.value_size_max,
        .page_size = page_size < PAGE_SIZE_TESTS_MIN    ? PAGE_SIZE_TESTS_MIN
                     : page_size > COLLECTION_PAGE_SIZE ? COLLECTION_PAGE_SIZE
                                                        : (uint32_t)page_size,
        .now_ms = base_hlc_to_ms(clock),
        .clock = &opened->clock,
        .cuts_in_order = opened->machine->state.level < CLUSTER_LEVEL_STEADY,
    };
    collection_init(&opened->collection, &config);
    /* Outside the log nothing is written, so the row does not move. */
    if (is_live && head.size > 0 && opened->run != NULL && opened->run->batch == NULL)
        collection_borrow(&opened->collection, head);
    else if (is_live && head.size > 0)
        collection_load(&opened->collection, head);
    else if (is_live)
        collection_load_string(&opened->collection, base_bytes_of(NULL, 0));
    opened->pages.id = opened->collection.head.id;
}

/* For a hash with expiring fields. Between two entries the group's clock stands still, so a read takes the time
 * to live from the leader's stamp. */
static void clock_set(struct opened *opened, struct base_bytes key)
{
    const struct shard_run *run = opened->run;
    opened->clock.judged_ms = base_hlc_to_ms(shard_expiry_clock(run, key, run->clock));
    opened->clock.now_ms = base_hlc_to_ms(run->stamp);
    opened->clock.keeps_expired = shard_settings_keep_expired(&run->machine->settings);
}

/* Whether a read must wait for an entry that moves the group's clock, since a field has expired by the leader's
 * stamp that it would show. */
static bool is_behind(const struct shard_run *run, struct base_bytes key, uint64_t expiry_ms)
{
    return shard_expired(expiry_ms, shard_expiry_clock(run, key, run->stamp)) &&
           !TORC_MUTANT(FIELD_CLOCK_NOT_MOVED);
}

static void opened_end(struct opened *opened)
{
    held_release(opened);
    collection_fini(&opened->collection);
}

/* The most that a CALL reads. Ordinary elements stay far below, and the largest ones get a few pages. */
static uint64_t call_read_max(const struct shard_machine *machine)
{
    return SHARD_WORK_MAX + 4 * (uint64_t)machine->settings.limits.value_size_max;
}

/* ---- Ranges ---- */

static void range_limit(struct opened *opened)
{
    struct collection_config *config = &opened->collection.config;
    config->read_size_max = work_share(opened->machine, RANGE_SHARE);
    config->item_count_max = base_max(work_share(opened->machine, RANGE_ITEM_SHARE), 1);
}

static enum torc_status range_run(struct opened *opened, const struct wire_op *op,
                                  struct collection_call *call, struct base_builder *reply)
{
    const struct shard_run *run = opened->run;
    struct shard_machine *machine = opened->machine;
    struct collection *collection = &opened->collection;
    if (run->must_finish) { /* shard_range_fits_round has bounded its work. */
        collection->config.read_size_max = UINT64_MAX;
    } else if (machine->work - run->request_work >= shard_work_max(machine->config.work_max)) {
        return TORC_TOO_LARGE;
    } else {
        range_limit(opened);
        if (wire_op_answers_value(op))
            call->reply_size_max =
                base_min(run->values_left,
                         run->batch != NULL ? work_share(machine, RANGE_REPLY_SHARE) : UINT64_MAX);
    }
    enum torc_status status = collection_call_run(call, collection, reply);
    machine->work +=
        collection->item_count * RANGE_ITEM_WORK + (collection->shape - 1) * RANGE_CHANGE_WORK;
    return status;
}

enum torc_status shard_range_fits_round(struct shard_run *run, const struct wire_op *op)
{
    struct store_value held = {0};
    struct shard_data data;
    struct collection_head head;
    enum torc_status status =
        shard_run_get(run, shard_key_locate(run->machine, op->key).state_key, &held);
    if (status == TORC_OK)
        status = shard_data_read(held.bytes, &data);
    if (status == TORC_OK && data.is_head && collection_head_read(data.value, &head) &&
        head.size > work_share(run->machine, RANGE_SHARE))
        status = TORC_TOO_LARGE;
    if (held.handle != NULL)
        store_value_release(&held);
    return status == TORC_NOT_FOUND ? TORC_OK : status;
}

/* ---- Results ---- */

static void error_answer(struct shard_run *run, enum wire_error error, uint64_t version)
{
    /* A router takes the error of a read's first operation for final, and may use the later results. */
    run->is_cut_short |=
        error == WIRE_ERROR_TOO_LARGE && (run->batch != NULL || run->result_count > 0);
    shard_answer_result(
        run, &(struct wire_result){.kind = WIRE_RESULT_ERROR, .error = error, .version = version});
}

/* Gives the key its new head and pages, or deletes it. `bundle` is NULL only for that. `id` is that of a collection
 * which replaces the old value. */
static void changes_make(struct shard_run *run, struct base_bytes key, uint64_t token,
                         const struct shard_row *old, enum collection_change change,
                         const struct collection_bundle *bundle, uint64_t id, uint64_t expiry_ms)
{
    struct shard_pages pages = {token, id};
    struct shard_discard discard = {.references = base_builder_empty(run->machine->allocator)};
    struct collection_head head;
    if (change != COLLECTION_PATCHED)
        discard = shard_discard_note(run, token, old);
    if ((change == COLLECTION_PATCHED || TORC_MUTANT(TREE_ID_REUSED)) &&
        collection_head_read(old->head, &head))
        pages.id = head.id;

    run->stored_tree = (struct shard_pages){token, change == COLLECTION_DELETED ? 0 : pages.id};
    if (change == COLLECTION_DELETED) {
        shard_row_delete(run, token, key, old);
    } else {
        uint8_t *at =
            memcpy(shard_row_value(run, bundle->head.size), bundle->head.data, bundle->head.size);
        collection_head_set_id(at, pages.id);
        shard_row_put_head(run, token, key, old, expiry_ms, bundle->head.size);
        shard_pages_write(run, pages, bundle);
    }
    shard_discard_end(run, &discard, true /* is_replaced */);
}

static void collection_keep(struct opened *opened, struct base_bytes key,
                            const struct shard_row *row, enum collection_change change)
{
    struct base_builder bytes = base_builder_empty(opened->machine->allocator);
    struct collection_bundle bundle = {.head = {NULL, 0}};
    if (change != COLLECTION_DELETED) {
        collection_changes_write(&opened->collection, &bytes);
        bundle = collection_bundle_reread(base_builder_bytes(&bytes));
    }
    if (opened->clock.dropped_count != 0 && opened->run->tentative == NULL)
        opened->machine->fields_expired += opened->clock.dropped_count;
    bool has_outgrown = row->live && collection_is_long_string(&opened->collection) &&
                        !TORC_MUTANT(LONG_STRING_LOSES_EXPIRY);
    changes_make(opened->run, key, opened->pages.token, row, change, &bundle, opened->run->clock,
                 change == COLLECTION_PATCHED || has_outgrown ? row->expiry_ms : 0);
    if (shard_wait_runs_whole(opened->run)) {
        opened->machine->work += bytes.size;
        opened->run->is_cut_short |=
            store_batch_live_size(opened->run->tentative) > WIRE_REQUEST_PATCHED_MAX;
    }
    base_builder_fini(&bytes);
}

/* ---- CALL ---- */

static enum collection_effect effect_of(const struct wire_op *op)
{
    return op->type == WIRE_OP_CALL_READ    ? COLLECTION_READS
           : op->type == WIRE_OP_CALL_WRITE ? COLLECTION_WRITES
                                            : COLLECTION_ADDS;
}

static uint64_t weight_of(const struct collection_command *command, struct base_bytes words)
{
    struct base_bytes args[3] = {{NULL, 0}}; /* A weight depends only on the last of these. */
    size_t count = 2;
    for (size_t at = 0; collection_word_next(words, &at, &args[2]);)
        count++;
    return collection_command_weight(command, args, count);
}

/* False: the operation has no command that it may run, or is heavier than it says. The seed is the key's
 * version, which is known before the entry is applied. So SPOP draws from the pages that were named. */
static bool call_read(struct opened *opened, const struct wire_op *op, uint64_t version,
                      struct collection_call *call)
{
    unsigned refused =
        COLLECTION_LEVEL_18; /* Without the flag, older replicas may have the entry too. */
    *call = (struct collection_call){.id = op->a, .words = op->value, .seed = version};
    if ((op->flags & WIRE_OP_FIELDS) != 0) {
        refused = 0;
        opened->clock.ahead_ms = (op->a >> WIRE_CALL_AHEAD_SHIFT) & BASE_HLC_MS_MAX;
        call->id = op->a & ((1 << WIRE_CALL_AHEAD_SHIFT) - 1);
    }
    const struct collection_command *command = collection_command(call->id);
    unsigned needed = wire_op_is_range(op) ? COLLECTION_RANGE : COLLECTION_BOUNDED;
    return command != NULL && (command->traits & (needed | refused)) == needed &&
           command->effect == effect_of(op) && weight_of(command, op->value) <= op->b;
}

static void call_finish(struct opened *opened, const struct wire_op *op,
                        const struct shard_row *row, enum torc_status ran,
                        enum collection_change change, struct base_bytes reply)
{
    struct shard_run *run = opened->run;
    enum torc_status trouble =
        opened->collection.trouble != TORC_OK ? opened->collection.trouble : ran;
    if (trouble != TORC_OK && trouble != TORC_CONDITION) {
        error_answer(run, trouble == TORC_TOO_LARGE ? WIRE_ERROR_TOO_LARGE : WIRE_ERROR_DAMAGED,
                     row->version);
        return;
    }
    change = change == COLLECTION_DELETED && !row->live ? COLLECTION_UNCHANGED : change;
    run->values_left -= reply.size < run->values_left ? reply.size : run->values_left;
    run->machine->work += reply.size;
    enum wire_presence presence = row->live ? WIRE_KEY_PRESENT : WIRE_KEY_ABSENT;
    shard_answer_result(
        run,
        &(struct wire_result){.kind = WIRE_RESULT_BYTES,
                              .number = run->batch == NULL ? presence : WIRE_PRESENCE_UNTOLD,
                              .version = change == COLLECTION_UNCHANGED ? row->version : run->clock,
                              .bytes = reply});
    if (change != COLLECTION_UNCHANGED)
        collection_keep(opened, op->key, row, change);
}

static enum torc_status call_run(struct opened *opened, const struct wire_op *op,
                                 const struct shard_row *row)
{
    enum { REPLY_SIZE_MIN = 8 << 10 }; /* Replies without elements always fit. */
    struct shard_run *run = opened->run;
    struct base_builder reply = base_builder_empty(opened->machine->allocator);
    struct collection_call call;
    enum torc_status ran = TORC_MALFORMED;
    opened_begin(opened, row->live, row->head, run->clock, call_read_max(opened->machine));
    if (collection_is_timed(&opened->collection))
        clock_set(opened, op->key);
    if (call_read(opened, op, row->version, &call)) {
        call.reply_size_max = run->values_left > REPLY_SIZE_MIN ? run->values_left : REPLY_SIZE_MIN;
        ran = wire_op_is_range(op) ? range_run(opened, op, &call, &reply)
                                   : collection_call_run(&call, &opened->collection, &reply);
    }
    enum collection_change change =
        ran == TORC_OK ? collection_fields_end(&opened->collection) : COLLECTION_UNCHANGED;
    if (opened->clock.until_ms != 0 && opened->status == TORC_OK &&
        is_behind(run, op->key, opened->clock.until_ms))
        opened->status = TORC_STALE;
    if (opened->status == TORC_OK)
        call_finish(opened, op, row, ran, change, base_builder_bytes(&reply));
    run->read_overdue |= shard_expired(opened->clock.until_ms, run->clock);
    opened_end(opened);
    base_builder_fini(&reply);
    return opened->status;
}

/* ---- Moves between lists ---- */

/* Returns the CALL that an operation with WIRE_OP_PUSHES_POPPED stands for. */
static struct wire_op push_of(const struct wire_op *op, struct base_bytes words)
{
    return (struct wire_op){.type = WIRE_OP_CALL_ADD,
                            .a = op->a == COLLECTION_RPUSH ? COLLECTION_RPUSH : COLLECTION_LPUSH,
                            .b = 1,
                            .key = op->key,
                            .value = words};
}

/* Returns the beginning of the reply to the request's latest operation. Its kind is 0 if there is none. */
static struct collection_part latest_reply(const struct shard_run *run)
{
    struct collection_part part = {.number = 0};
    const struct wire_result result = shard_answer_latest(run);
    if (result.kind == WIRE_RESULT_BYTES)
        (void)collection_part_next(result.bytes, &(size_t){0}, &part);
    return part;
}

/* The popped element would be lost if the push failed alone. So a failure refuses the whole request. A large element is
 * refused too, since leaders pace writes by the size of their requests. */
static enum torc_status popped_push(struct opened *opened, const struct wire_op *op,
                                    const struct shard_row *row)
{
    enum { ELEMENT_SIZE_MAX = 64 << 10 };
    struct shard_run *run = opened->run;
    struct collection_part popped = {.number = 0};
    if (run->result_count == 1 && shard_wait_runs_whole(run))
        popped = latest_reply(run);
    if (popped.kind == COLLECTION_NULL || popped.kind == COLLECTION_ERROR) {
        shard_answer_result(run, &(struct wire_result){.kind = WIRE_RESULT_NIL});
        return TORC_OK;
    }
    if (popped.kind != COLLECTION_BULK || popped.text.size > ELEMENT_SIZE_MAX) {
        error_answer(run, WIRE_ERROR_TOO_LARGE, row->version);
        return TORC_OK;
    }
    struct base_builder words = base_builder_empty(opened->machine->allocator);
    collection_word_append(&words, popped.text);
    const struct wire_op push = push_of(op, base_builder_bytes(&words));
    enum torc_status status = call_run(opened, &push, row);
    run->is_cut_short |= status == TORC_OK && latest_reply(run).kind != COLLECTION_INTEGER;
    base_builder_fini(&words);
    return status;
}

/* A router sends the rest of a read again once an operation has passed a limit. */
static bool is_spent(const struct shard_run *run)
{
    return run->machine->work - run->request_work > WIRE_REQUEST_TOUCHED_MAX ||
           (run->batch == NULL && run->is_cut_short);
}

/* ---- Long strings ---- */

static void string_finish(struct opened *opened, const struct wire_op *op,
                          const struct shard_row *row, struct wire_result result)
{
    struct shard_run *run = opened->run;
    enum collection_change change = collection_end(&opened->collection);
    enum torc_status trouble = opened->collection.trouble;
    run->machine->work += op->value.size + result.bytes.size;
    if (trouble != TORC_OK || result.bytes.size > run->values_left) {
        error_answer(run, trouble == TORC_DAMAGED ? WIRE_ERROR_DAMAGED : WIRE_ERROR_TOO_LARGE,
                     row->version);
        return;
    }
    run->values_left -= result.bytes.size;
    result.version = change == COLLECTION_UNCHANGED ? row->version : run->clock;
    if (result.kind == WIRE_RESULT_BYTES)
        result.number = row->expiry_ms;
    shard_answer_result(run, &result);
    if (change != COLLECTION_UNCHANGED)
        collection_keep(opened, op->key, row, change);
}

static enum torc_status string_run(struct opened *opened, const struct wire_op *op,
                                   struct shard_row *row)
{
    struct shard_run *run = opened->run;
    struct base_builder bytes = base_builder_empty(run->machine->allocator);
    opened_begin(opened, row->live, row->head, run->clock, call_read_max(run->machine));
    if (opened->collection.head.type == BASE_TYPE_STRING) {
        const struct wire_op whole = shard_op_on_all_bytes(op->key);
        opened->status = shard_row_load(run, opened->pages.token, &whole, row);
        collection_load_string(&opened->collection, row->value);
    }
    if (opened->status == TORC_OK) {
        struct wire_result result = collection_string_op_run(
            &opened->collection, op, shard_string_limits(run->machine), &bytes);
        if (opened->status == TORC_OK)
            string_finish(opened, op, row, result);
    }
    opened_end(opened);
    base_builder_fini(&bytes);
    return opened->status;
}

enum torc_status shard_long_string_run(struct shard_run *run, const struct wire_op *op,
                                       uint64_t token)
{
    struct opened opened = {.machine = run->machine, .run = run, .pages.token = token};
    struct shard_row row;
    enum torc_status status = shard_row_read_for(run, token, op->key, value_op_use(op), &row);
    if (status != TORC_OK)
        return status;
    if (is_spent(run))
        error_answer(run, WIRE_ERROR_TOO_LARGE, row.version);
    else
        status = string_run(&opened, op, &row);
    shard_row_release(&row);
    return status;
}

/* ---- FETCH ---- */

/* Most scripts work on the ends of lists, streams and sorted sets. */
static void ends_want(struct collection *collection)
{
    struct collection_tree tree = collection_first_tree(collection);
    if (collection->head.type == BASE_TYPE_HASH || collection->head.type == BASE_TYPE_SET ||
        collection_is_long_string(collection))
        return;
    (void)collection_tree_want(tree, 0, 1);
    (void)collection_tree_want(tree, collection_count(collection) - 1, 1);
}

/* Adds the pages that the router names, as far as they fit, and at least one. */
static void named_add(struct opened *opened, struct base_bytes numbers, struct base_builder *bundle)
{
    uint64_t size_max = work_share(opened->machine, FETCH_SHARE);
    size_max = size_max < opened->run->values_left ? size_max : opened->run->values_left;
    for (size_t at = 0; at + sizeof(uint64_t) <= numbers.size; at += sizeof(uint64_t)) {
        uint64_t number = base_get_le64(numbers.data + at);
        struct base_bytes page = {NULL, 0}; /* If there is none, the router reports the damage. */
        (void)page_get(opened, number, 0 /* size */, &page);
        if (at > 0 &&
            (bundle->size + page.size > size_max || at == NAMED_COUNT_MAX * sizeof(number)))
            return;
        collection_bundle_add(bundle, number, page);
    }
}

/* A router judges the fields by the time in the answer. The shard does not know which of them the router will
 * look at, so the group's clock must have reached the stamp as soon as any may have expired. */
static bool fetch_is_behind(const struct shard_run *run, const struct wire_op *op,
                            const struct shard_row *row)
{
    return op->a == 0 && is_behind(run, op->key, row->fields_ms) &&
           is_behind(run, op->key, base_hlc_to_ms(run->clock) + 1);
}

static enum torc_status fetch_run(struct opened *opened, const struct wire_op *op,
                                  const struct shard_row *row)
{
    struct shard_run *run = opened->run;
    struct base_builder bundle = base_builder_empty(opened->machine->allocator), reply = bundle;
    struct collection_fetch fetch = {.numbers = {NULL, 0}};
    uint8_t time[COLLECTION_FETCH_TIME_SIZE] = {0};
    bool is_timed = collection_head_is_timed(row->head);
    /* An older router would drop the whole answer for a head that it cannot read. */
    if ((is_timed || collection_head_is_extended(row->head)) && (op->flags & WIRE_OP_FIELDS) == 0) {
        error_answer(run, WIRE_ERROR_DAMAGED, row->version);
        return TORC_OK;
    }
    /* It knows this error from values that are larger than a lowered limit. Only newer routers fetch ranges. */
    if (collection_head_is_long_string(row->head) && op->type == WIRE_OP_FETCH &&
        (op->flags & WIRE_OP_LONG) == 0) {
        error_answer(run, WIRE_ERROR_TOO_LARGE, row->version);
        return TORC_OK;
    }
    if (is_timed && fetch_is_behind(run, op, row))
        return TORC_STALE;
    if (is_timed) {
        clock_set(opened, op->key);
        base_put_le64(time, opened->clock.judged_ms);
    }
    if (op->type == WIRE_OP_FETCH) /* The value of a FETCH_RANGES is only for a string. */
        (void)collection_fetch_read(op->value, &fetch);
    collection_bundle_begin(&bundle, row->head, base_bytes_of(time, is_timed ? sizeof(time) : 0));
    opened_begin(opened, row->live, row->head, run->clock,
                 work_share(opened->machine, TRIAL_SHARE));
    if (op->a == 0 || op->a == row->version || TORC_MUTANT(FETCH_MIXES_VERSIONS)) {
        named_add(opened, fetch.numbers, &bundle);
        opened->bundle = &bundle;
        fetch.trial.reply_size_max = opened->collection.config.read_size_max;
        if (fetch.trial.id != 0 && fetch.trial.words.size <= TRIAL_WORDS_SIZE_MAX)
            (void)collection_call_run(&fetch.trial, &opened->collection, &reply);
        else if (op->a == 0)
            ends_want(&opened->collection);
        (void)collection_fields_settle(&opened->collection);
    }
    run->machine->work += reply.size;
    if (opened->status == TORC_OK) {
        run->values_left -= bundle.size < run->values_left ? bundle.size : run->values_left;
        shard_answer_result(run, &(struct wire_result){.kind = WIRE_RESULT_COLLECTION,
                                                       .number = row->expiry_ms,
                                                       .version = row->version,
                                                       .bytes = base_builder_bytes(&bundle)});
    }
    opened_end(opened);
    base_builder_fini(&bundle);
    base_builder_fini(&reply);
    return opened->status;
}

/* ---- STORE ---- */

/* Replicas of older versions cannot read the head of a long string, and all must give the same answer. */
static bool bundle_read(const struct shard_run *run, struct base_bytes value,
                        struct collection_bundle *ret_bundle)
{
    return collection_bundle_read(value, ret_bundle) &&
           (run->machine->state.level >= CLUSTER_LEVEL_COSTS ||
            !collection_head_is_long_string(ret_bundle->head));
}

/* With a version it patches the collection, and without one it replaces any value. */
static void store_run(struct shard_run *run, const struct wire_op *op, uint64_t token,
                      const struct shard_row *row)
{
    bool patches = op->condition == WIRE_IF_VERSION;
    uint64_t expiry_ms = op->expiry_mode == WIRE_EXPIRY_KEEP && row->live ? row->expiry_ms : op->b;
    /* A kept expiry has passed only if an earlier part of a long transaction has locked the key. */
    uint64_t clock = shard_settings_keep_expired(&run->machine->settings) ? 0 : run->clock;
    bool is_past = op->expiry_mode == WIRE_EXPIRY_ABSOLUTE
                       ? (int64_t)op->b <= (int64_t)base_hlc_to_ms(clock)
                       : shard_expired(expiry_ms, clock);
    struct collection_bundle bundle;
    struct collection_head head = {.id = run->clock};
    if (!bundle_read(run, op->value, &bundle) ||
        (wire_op_moves_pages(op) && !collection_head_read(bundle.head, &head)) ||
        (patches && (!row->live || row->head.size == 0 || row->version != op->a))) {
        error_answer(run, WIRE_ERROR_DAMAGED, row->version);
        return;
    }
    shard_answer_result(run, &(struct wire_result){.kind = WIRE_RESULT_OK, .version = run->clock});
    run->machine->work += op->value.size;
    /* Pages that have left their old key need an owner, and further parts may still change them. So expiry must free
     * them. A row's expiry lies after its version. */
    if (is_past && (wire_op_moves_pages(op) || wire_op_expires_later(op))) {
        expiry_ms = base_hlc_to_ms(run->clock) + 1;
        is_past = false;
    }
    changes_make(run, op->key, token, row,
                 is_past   ? COLLECTION_DELETED
                 : patches ? COLLECTION_PATCHED
                           : COLLECTION_REPLACED,
                 &bundle, head.id, expiry_ms);
}

/* The STORE may have deleted the key, because its expiry had passed. Then the pages must not be written. */
static void more_run(struct shard_run *run, const struct wire_op *op, uint64_t token)
{
    struct collection_bundle bundle;
    if (!bundle_read(run, op->value, &bundle) || run->stored_tree.token != token) {
        error_answer(run, WIRE_ERROR_DAMAGED, run->clock);
        return;
    }
    shard_answer_result(run, &(struct wire_result){.kind = WIRE_RESULT_OK, .version = run->clock});
    run->machine->work += op->value.size;
    if (run->stored_tree.id != 0)
        shard_pages_write(run, run->stored_tree, &bundle);
}

/* ---- Expired fields ---- */

/* Returns false if the entry has no room for all of them. */
static bool expired_remove(struct opened *opened, struct shard_freed *freed)
{
    struct collection *hash = &opened->collection;
    struct shard_freed room = shard_freed_room(opened->machine, freed);
    uint64_t expired = collection_fields_expired(hash);
    uint64_t count = collection_fields_remove_expired(hash, room.count, room.size);
    freed->count += count;
    freed->size +=
        hash->read_size + hash->roots[0].page.bytes.size + hash->roots[1].page.bytes.size;
    return count >= expired;
}

enum torc_status shard_fields_remove(struct shard_run *run, struct base_bytes key, uint64_t token,
                                     const struct shard_row *row)
{
    struct opened opened = {.machine = run->machine, .run = run, .pages.token = token};
    if (shard_freed_is_spent(run->machine, &run->freed)) {
        run->machine->queues[SHARD_REMOVAL_KEYS].is_behind = true;
        return TORC_OK;
    }
    opened_begin(&opened, true /* is_live */, row->head, run->clock, UINT64_MAX);
    clock_set(&opened, key);
    run->machine->queues[SHARD_REMOVAL_KEYS].is_behind |= !expired_remove(&opened, &run->freed);
    enum collection_change change = collection_fields_end(&opened.collection);
    /* The leader would try a damaged hash again and again. The next write gives it its index row back. */
    if (opened.collection.trouble != TORC_OK || change == COLLECTION_UNCHANGED)
        shard_index_delete(run, shard_row_due_ms(row), token, key);
    else
        collection_keep(&opened, key, row, change);
    opened_end(&opened);
    return opened.status;
}

void shard_fields_name(struct shard_needs *needs, struct base_bytes key)
{
    struct shard_named_key named = shard_key_locate(needs->machine, key);
    struct opened opened = {.machine = needs->machine,
                            .needs = needs,
                            .pages.token = named.token,
                            .clock.judged_ms = base_hlc_to_ms(needs->clock)};
    struct store_value row;
    if (shard_freed_is_spent(needs->machine, &needs->freed) ||
        !shard_needs_key_find(needs, &named, &row))
        return;
    if (named.stored.is_head && !shard_expired(shard_data_end_ms(&named.stored), needs->clock)) {
        opened_begin(&opened, true /* is_live */, named.stored.value, needs->clock, UINT64_MAX);
        (void)expired_remove(&opened, &needs->freed);
        (void)collection_fields_settle(&opened.collection);
        shard_needs_index(needs, &named, opened.collection.head.times.first_ms);
        opened_end(&opened);
    }
    shard_needs_release(&row);
}

/* ---- All operations ---- */

enum torc_status shard_collection_run(struct shard_run *run, const struct wire_op *op,
                                      uint64_t token)
{
    struct opened opened = {.machine = run->machine, .run = run, .pages.token = token};
    bool is_store = op->type == WIRE_OP_STORE || op->type == WIRE_OP_STORE_ADD;
    bool fetches = op->type == WIRE_OP_FETCH || op->type == WIRE_OP_FETCH_RANGES;
    struct shard_row row;
    enum torc_status status = shard_row_read_for(run, token, op->key, VALUE_USE_HEAD, &row);
    if (status != TORC_OK)
        return status;
    /* One FETCH may pass the room for values, since a router needs at least a head and a page. */
    bool stops = is_spent(run) || (fetches && run->values_left == 0);
    if (op->type == WIRE_OP_FETCH_RANGES && row.head.size == 0 && row.value.size > op->b && !stops)
        status = shard_ranges_run(run, op, token, &row);
    else if (fetches && op->b != 0 && row.head.size == 0 && row.value.size > op->b && !stops)
        status = shard_ranges_run(
            run, &(struct wire_op){.type = WIRE_OP_FETCH_RANGES, .key = op->key}, token, &row);
    else if (fetches && (!row.live || row.head.size == 0))
        status =
            shard_key_op_run(run, &(struct wire_op){.type = WIRE_OP_GET, .key = op->key}, token);
    else if (is_store)
        store_run(run, op, token, &row);
    else if (op->type == WIRE_OP_STORE_MORE)
        more_run(run, op, token);
    else if (stops)
        error_answer(run, WIRE_ERROR_TOO_LARGE, row.version);
    else if (fetches)
        status = fetch_run(&opened, op, &row);
    else if (wire_op_pushes_popped(op))
        status = popped_push(&opened, op, &row);
    else
        status = call_run(&opened, op, &row);
    shard_row_release(&row);
    return status;
}

static void bundle_name(struct opened *opened, struct base_bytes value)
{
    struct collection_bundle bundle;
    struct base_bytes page;
    uint64_t number;
    if (!collection_bundle_read(value, &bundle))
        return;
    for (size_t at = 0; collection_bundle_next(&bundle, &at, &number, &page);)
        (void)page_get(opened, number, 0 /* size */, &page);
}

/* The write of a new page looks for an old row too, for the sums. */
static void new_pages_name(struct opened *opened, uint64_t first)
{
    for (uint64_t number = first; number < opened->collection.head.next_page; number++)
        (void)page_get(opened, number, 0 /* size */, &(struct base_bytes){NULL, 0});
}

void shard_collection_name(struct shard_needs *needs, const struct wire_op *op, uint64_t token,
                           const struct shard_data *row)
{
    struct opened opened = {.machine = needs->machine, .needs = needs, .pages.token = token};
    struct base_builder reply = base_builder_empty(needs->machine->allocator);
    struct collection_head read;
    struct collection_call call;
    static const uint8_t empty_word[COLLECTION_WORD_HEAD_SIZE];
    const struct wire_op push = push_of(op, base_bytes_of(empty_word, sizeof(empty_word)));
    op = wire_op_pushes_popped(op) ? &push : op; /* Any element needs the same stored pages. */
    if (!collection_head_may_have_pages(row->value) || !collection_head_read(row->value, &read) ||
        op->type == WIRE_OP_FETCH || op->type == WIRE_OP_FETCH_RANGES ||
        !shard_needs_have_room(needs) ||
        needs->reply_size > needs->machine->settings.limits.request_size_max)
        return;
    opened_begin(&opened, true /* is_live */, row->value, needs->clock,
                 call_read_max(needs->machine));
    opened.clock.judged_ms = opened.collection.config.now_ms;
    if (op->condition == WIRE_IF_VERSION) {
        bundle_name(&opened, op->value);
    } else if (collection_string_has_op(op->type)) {
        (void)collection_string_op_run(&opened.collection, op, shard_string_limits(needs->machine),
                                       &reply);
        new_pages_name(&opened, read.next_page);
    } else if (op->type != WIRE_OP_STORE && op->type != WIRE_OP_STORE_ADD &&
               call_read(&opened, op, row->version, &call)) {
        if (wire_op_is_range(op))
            range_limit(&opened);
        call.is_trial = true;
        call.reply_size_max = SHARD_WORK_MAX;
        (void)collection_call_run(&call, &opened.collection, &reply);
        if (collection_is_timed(&opened.collection))
            (void)collection_fields_settle(&opened.collection);
        new_pages_name(&opened, read.next_page);
    }
    needs->reply_size += reply.size;
    opened_end(&opened);
    base_builder_fini(&reply);
}
