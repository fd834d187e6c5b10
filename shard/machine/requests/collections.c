/*
 * Runs the operations on collections. A CALL runs a command of collection/ on its key. A FETCH gives a
 * router the head and pages for a transaction, and a STORE takes the transaction's changes.
 *
 * An operation that passes a limit, or meets a damaged collection, answers an error and changes nothing.
 * After a limit, apply.c drops the request's other operations too.
 * Damage does not stop the group: routers write pages, so one could have written them wrongly.
 */
#include <string.h>

#include "base/assert.h"
#include "base/mutant.h"
#include "collection/commands/call.h"
#include "collection/tree.h"
#include "collection/words.h"
#include "ring/token.h"
#include "shard/machine/requests/requests_int.h"
#include "shard/machine/rows/pages.h"
#include "wire/statistics.h"

/* Shares of an entry's work: pages of 2 KiB; a FETCH answers 4 MiB, and its trial reads 1 MiB. */
enum { PAGE_SHARE = 16 << 10, FETCH_SHARE = 8, TRIAL_SHARE = 32, PAGE_SIZE_TESTS_MIN = 128 };

/* More than a router puts into a FETCH. Further numbers are ignored, and so is a longer trial. */
enum { NAMED_COUNT_MAX = 4096, TRIAL_WORDS_SIZE_MAX = 64 << 10 };

/* A key's collection while an operation uses it. Exactly one of `run` and `needs` is set. */
struct opened {
    struct shard_machine *machine;
    struct shard_run *run;
    struct shard_needs *needs;
    struct shard_pages pages;
    struct collection collection;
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
        .cuts_in_order = opened->machine->state.level < SHARD_LEVEL_STEADY,
    };
    collection_init(&opened->collection, &config);
    if (is_live && head.size > 0)
        collection_load(&opened->collection, head);
    else if (is_live)
        collection_load_string(&opened->collection, base_bytes_of(NULL, 0));
    opened->pages.id = opened->collection.head.id;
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

/* ---- Results ---- */

static void error_answer(struct shard_run *run, enum wire_error error, uint64_t version)
{
    /* A router takes the error of a read's first operation for final, and may use the later results. */
    run->is_cut_short |=
        error == WIRE_ERROR_TOO_LARGE && (run->batch != NULL || run->result_count > 0);
    shard_answer_result(
        run, &(struct wire_result){.kind = WIRE_RESULT_ERROR, .error = error, .version = version});
}

/* Gives the key its new head and pages, or deletes it. `bundle` is NULL only for that. */
static void changes_make(struct shard_run *run, struct base_bytes key, uint64_t token,
                         const struct shard_row *old, enum collection_change change,
                         const struct collection_bundle *bundle, uint64_t expiry_ms)
{
    struct shard_pages pages = {token, run->clock};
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
        bool is_read = collection_bundle_read(base_builder_bytes(&bytes), &bundle);
        TORC_ASSERT(is_read);
    }
    changes_make(opened->run, key, opened->pages.token, row, change, &bundle,
                 change == COLLECTION_PATCHED ? row->expiry_ms : 0);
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
static bool call_read(const struct wire_op *op, uint64_t version, struct collection_call *call)
{
    const struct collection_command *command = collection_command(op->a);
    *call = (struct collection_call){.id = op->a, .words = op->value, .seed = version};
    return command != NULL && collection_command_is(command, COLLECTION_BOUNDED) &&
           command->effect == effect_of(op) && weight_of(command, op->value) <= op->b;
}

static void call_finish(struct opened *opened, const struct wire_op *op,
                        const struct shard_row *row, enum torc_status ran, struct base_bytes reply)
{
    struct shard_run *run = opened->run;
    enum collection_change change =
        ran == TORC_OK ? collection_end(&opened->collection) : COLLECTION_UNCHANGED;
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
    if (call_read(op, row->version, &call)) {
        call.reply_size_max = run->values_left > REPLY_SIZE_MIN ? run->values_left : REPLY_SIZE_MIN;
        ran = collection_call_run(&call, &opened->collection, &reply);
    }
    if (opened->status == TORC_OK)
        call_finish(opened, op, row, ran, base_builder_bytes(&reply));
    opened_end(opened);
    base_builder_fini(&reply);
    return opened->status;
}

/* ---- FETCH ---- */

/* Most scripts work on the ends of lists, streams and sorted sets. */
static void ends_want(struct collection *collection)
{
    struct collection_tree tree = collection_first_tree(collection);
    if (collection->head.type == BASE_TYPE_HASH || collection->head.type == BASE_TYPE_SET)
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

static enum torc_status fetch_run(struct opened *opened, const struct wire_op *op,
                                  const struct shard_row *row)
{
    struct shard_run *run = opened->run;
    struct base_builder bundle = base_builder_empty(opened->machine->allocator), reply = bundle;
    struct collection_fetch fetch = {.numbers = {NULL, 0}};
    (void)collection_fetch_read(op->value, &fetch);
    collection_bundle_begin(&bundle, row->head, base_bytes_of(NULL, 0));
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

/* With a version it patches the collection, and without one it replaces any value. */
static void store_run(struct shard_run *run, const struct wire_op *op, uint64_t token,
                      const struct shard_row *row)
{
    bool patches = op->condition == WIRE_IF_VERSION;
    uint64_t expiry_ms = op->expiry_mode == WIRE_EXPIRY_KEEP && row->live ? row->expiry_ms : op->b;
    /* A kept expiry has passed only if an earlier part of a long transaction has locked the key. */
    bool is_past = op->expiry_mode == WIRE_EXPIRY_ABSOLUTE
                       ? (int64_t)op->b <= (int64_t)base_hlc_to_ms(run->clock)
                       : shard_expired(expiry_ms, run->clock);
    struct collection_bundle bundle;
    if (!collection_bundle_read(op->value, &bundle) ||
        (patches && (!row->live || row->head.size == 0 || row->version != op->a))) {
        error_answer(run, WIRE_ERROR_DAMAGED, row->version);
        return;
    }
    shard_answer_result(run, &(struct wire_result){.kind = WIRE_RESULT_OK, .version = run->clock});
    run->machine->work += op->value.size;
    changes_make(run, op->key, token, row,
                 is_past   ? COLLECTION_DELETED
                 : patches ? COLLECTION_PATCHED
                           : COLLECTION_REPLACED,
                 &bundle, expiry_ms);
}

/* The STORE may have deleted the key, because its expiry had passed. Then the pages must not be written. */
static void more_run(struct shard_run *run, const struct wire_op *op, uint64_t token)
{
    struct collection_bundle bundle;
    if (!collection_bundle_read(op->value, &bundle) || run->stored_tree.token != token) {
        error_answer(run, WIRE_ERROR_DAMAGED, run->clock);
        return;
    }
    shard_answer_result(run, &(struct wire_result){.kind = WIRE_RESULT_OK, .version = run->clock});
    run->machine->work += op->value.size;
    if (run->stored_tree.id != 0)
        shard_pages_write(run, run->stored_tree, &bundle);
}

/* ---- All operations ---- */

enum torc_status shard_collection_run(struct shard_run *run, const struct wire_op *op,
                                      uint64_t token)
{
    struct opened opened = {.machine = run->machine, .run = run, .pages.token = token};
    bool is_store = op->type == WIRE_OP_STORE || op->type == WIRE_OP_STORE_ADD;
    struct shard_row row;
    enum torc_status status = shard_row_read_for(run, token, op->key, VALUE_USE_HEAD, &row);
    if (status != TORC_OK)
        return status;
    /* A router sends the rest of a read again once an operation has passed a limit.
     * One FETCH may pass the room for values, since a router needs at least a head and a page. */
    bool is_spent = run->machine->work - run->request_work > WIRE_REQUEST_TOUCHED_MAX ||
                    (run->batch == NULL && run->is_cut_short) ||
                    (op->type == WIRE_OP_FETCH && run->values_left == 0);
    if (op->type == WIRE_OP_FETCH && (!row.live || row.head.size == 0))
        status =
            shard_key_op_run(run, &(struct wire_op){.type = WIRE_OP_GET, .key = op->key}, token);
    else if (is_store)
        store_run(run, op, token, &row);
    else if (op->type == WIRE_OP_STORE_MORE)
        more_run(run, op, token);
    else if (is_spent)
        error_answer(run, WIRE_ERROR_TOO_LARGE, row.version);
    else if (op->type == WIRE_OP_FETCH)
        status = fetch_run(&opened, op, &row);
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

void shard_collection_name(struct shard_needs *needs, const struct wire_op *op, uint64_t token,
                           const struct shard_data *row)
{
    struct opened opened = {.machine = needs->machine, .needs = needs, .pages.token = token};
    struct base_builder reply = base_builder_empty(needs->machine->allocator);
    struct collection_head read;
    struct collection_call call;
    if (!collection_head_read(row->value, &read) || read.next_page == 1 ||
        op->type == WIRE_OP_FETCH || !shard_needs_have_room(needs) ||
        needs->reply_size > needs->machine->settings.limits.request_size_max)
        return;
    opened_begin(&opened, true /* is_live */, row->value, needs->clock,
                 call_read_max(needs->machine));
    if (op->condition == WIRE_IF_VERSION) {
        bundle_name(&opened, op->value);
    } else if (op->type != WIRE_OP_STORE && op->type != WIRE_OP_STORE_ADD &&
               call_read(op, row->version, &call)) {
        call.is_trial = true;
        call.reply_size_max = SHARD_WORK_MAX;
        (void)collection_call_run(&call, &opened.collection, &reply);
        /* The write of a new page looks for an old row too, for the sums. */
        for (uint64_t number = read.next_page; number < opened.collection.head.next_page; number++)
            (void)page_get(&opened, number, 0 /* size */, &(struct base_bytes){NULL, 0});
    }
    needs->reply_size += reply.size;
    opened_end(&opened);
    base_builder_fini(&reply);
}
