#include "admin/data/backup/refill.h"

#include <poll.h>

#include "admin/cli/wait.h"
#include "admin/client/patience.h"
#include "admin/data/backup/compare.h"
#include "admin/data/backup/handle.h"
#include "admin/data/backup/parts.h"
#include "admin/data/backup/writer.h"
#include "admin/cli/report.h"
#include "lib/base/assert.h"
#include "lib/base/entropy.h"
#include "lib/base/key.h"
#include "ring/token.h"

enum {
    BATCHES_MAX = 64,
    BATCH_KEYS_MAX = 256,
    BATCH_SIZE_MAX = 128 << 10, /* A larger value has a batch of its own. */
    WAITING_SIZE_MAX = 16 << 20,
    FLUSHES_PER_SECOND = 20, /* With a rate, so that the keys do not come in bursts. */
    /* libtorc repeats a request safely until its timeout. A new request could not tell a key that the
     * first one has written from a key of the application. */
    TIMEOUT_MS = 40000,
    ABORT_TIMEOUT_MS = 1000, /* The leader aborts the stage anyway after a few seconds. */
    TRIES_MAX = 20,
    RETRY_PAUSE_MS = 200,
    FINISH_PAUSE_MS = 10,
    POLL_MS = 100,
};

struct entry {
    uint64_t number, expiry_ms, end_ms;
    size_t at, key_size, value_size; /* In the bytes of its batch. */
    bool is_collection, is_too_large;
    size_t first_op, last_op; /* In the write that is under way. */
};

struct call {
    struct torc_request *request;
    struct torc_reply *reply; /* The last one. NULL while the request is under way. */
};

struct batch {
    uint32_t shard;
    struct entry *entries; /* None of them is settled, between two calls. */
    size_t count, capacity;
    struct base_builder bytes;
};

struct admin_refill {
    const struct admin_view *view;
    const struct cluster_map *map;
    struct admin_ledger *ledger;
    struct torc *torc;
    bool replaces;
    uint64_t keys_per_second, due_us;
    struct batch batches[BATCHES_MAX];
    struct call calls[BATCHES_MAX]; /* One for each batch. All else uses the first one. */
    size_t batch_count, waiting_count, waiting_size;
    uint8_t stage[BASE_KEY_STAGE_SIZE];
    uint64_t staged_parts; /* 0: no stage is open, and further parts are dropped. */
};

/* ---- Requests ---- */

static void op_add(struct call *call, struct wire_op op)
{
    libtorc_request_add_op(call->request, &op);
}

static void on_reply(void *context, const struct torc_reply *reply)
{
    struct call *call = context;
    call->reply = torc_reply_copy(reply);
}

/* Sends the calls that have operations, and waits for all replies. Returns false if some have surely done nothing.
 * Only those keep their operations. */
static bool calls_try(struct admin_refill *refill, uint32_t timeout_ms)
{
    const struct torc_call_options options = {.struct_size = sizeof(options),
                                              .timeout_ms = timeout_ms};
    struct call *const end = refill->calls + BATCHES_MAX;
    bool are_done = true;
    for (struct call *call = refill->calls; call < end; call++) {
        if (torc_request_count(call->request) == 0)
            continue;
        torc_reply_free(call->reply);
        call->reply = NULL;
        if (torc_submit(refill->torc, call->request, &options, on_reply, call) != TORC_OK)
            call->reply =
                torc_call(refill->torc, call->request, &options); /* Has the reason as a reply. */
    }
    for (struct call *call = refill->calls; call < end; call++) {
        if (torc_request_count(call->request) == 0)
            continue;
        while (call->reply == NULL) {
            (void)poll(&(struct pollfd){.fd = torc_fd(refill->torc), .events = POLLIN}, 1, POLL_MS);
            torc_dispatch(refill->torc, 0);
        }
        const enum torc_status status = torc_reply_status(call->reply);
        if (status == TORC_BUSY || status == TORC_TIMEOUT)
            are_done = false;
        else
            torc_request_clear(call->request);
    }
    return are_done;
}

static void calls_run(struct admin_refill *refill)
{
    struct admin_patience patience = {&refill->view->target, admin_now_ms()};
    struct admin_wait wait = admin_wait_for(BASE_NEVER, ADMIN_PATIENCE_PAUSE_MS);
    wait.is_interruptible = true;
    while (!calls_try(refill, TIMEOUT_MS) && admin_patience_lasts(&patience, admin_now_ms()) &&
           admin_wait_next(&wait)) {
    }
    for (size_t i = 0; i < BATCHES_MAX; i++)
        torc_request_clear(refill->calls[i].request);
}

static bool has_results(const struct call *call)
{
    return torc_reply_count(call->reply) > 0;
}

static enum torc_status result_status(const struct call *call, size_t op)
{
    return torc_reply_result(call->reply, op)->status;
}

static bool has_failed_check(const struct call *call)
{
    return !has_results(call) && torc_reply_status(call->reply) == TORC_CONDITION;
}

/* Prints why the call has failed, and returns false. */
static bool reply_explain(const struct call *call)
{
    const char *text = torc_reply_text(call->reply);
    return admin_fail_false(
        "the cluster takes no more keys: %s%s. %s may say more",
        text[0] != '\0' ? text : torc_status_text(torc_reply_status(call->reply)),
        torc_reply_outcome(call->reply) == TORC_OUTCOME_UNKNOWN
            ? ". The keys of the last requests may have been restored, and are not counted"
            : "",
        ADMIN_COMMAND("status"));
}

static struct wire_op write_of(const struct admin_record *record, bool replaces)
{
    struct wire_op op = {.type = WIRE_OP_STORE_MORE, .key = record->key, .value = record->value};
    if (record->continues)
        return op;
    op.type = record->is_collection ? WIRE_OP_STORE_ADD : WIRE_OP_PUT;
    op.condition = record->is_collection || replaces ? WIRE_IF_ALWAYS : WIRE_IF_ABSENT;
    op.expiry_mode = record->expiry_ms != 0 ? WIRE_EXPIRY_ABSOLUTE : WIRE_EXPIRY_NONE;
    op.b = record->expiry_ms;
    return op;
}

/* A STORE has no condition for an absent key, so a CHECK comes before it. That one fails the whole request. */
static void record_add(const struct admin_refill *refill, struct call *call,
                       const struct admin_record *record)
{
    if (record->is_collection && !record->continues && !refill->replaces)
        op_add(call, (struct wire_op){
                         .type = WIRE_OP_CHECK, .condition = WIRE_IF_ABSENT, .key = record->key});
    struct base_builder shifted = base_builder_empty(base_allocator_system());
    struct wire_op write = write_of(record, refill->replaces);
    if (write.type == WIRE_OP_STORE_ADD)
        admin_writer_convert_fields(refill->view, &write, &shifted);
    op_add(call, write);
    base_builder_fini(&shifted);
}

/* Returns when the key or its last field expires. 0: never. */
static uint64_t end_ms_of(const struct admin_record *record)
{
    uint64_t last_ms = record->is_collection ? admin_part_times(record->value).last_ms : 0;
    return last_ms != 0 && (record->expiry_ms == 0 || last_ms < record->expiry_ms)
               ? last_ms
               : record->expiry_ms;
}

/* Returns the read that comes before a key is written. */
static struct wire_op read_of(const struct admin_refill *refill, const struct admin_record *record,
                              bool is_too_large)
{
    return refill->replaces && !is_too_large
               ? admin_compare_read(record)
               : (struct wire_op){.type = WIRE_OP_STAT, .key = record->key};
}

/* Returns the fate of a key after that read. ADMIN_FATES: the key has to be written. */
static enum admin_fate fate_of(const struct admin_refill *refill, const struct admin_record *record,
                               const struct torc_result *found, uint64_t end_ms, bool is_too_large)
{
    if (refill->replaces ? admin_compare_is_same(record, found) : found->status == TORC_OK)
        return ADMIN_FATE_EXISTS;
    if (end_ms != 0 && end_ms <= admin_unix_ms())
        return ADMIN_FATE_EXPIRED;
    if (is_too_large)
        return ADMIN_FATE_TOO_LARGE;
    if (refill->replaces && json_array_size(refill->ledger->differences) < ADMIN_LEFT_MAX)
        admin_ledger_note_difference(refill->ledger, record->key,
                                     admin_compare_text(record, found).text);
    return refill->ledger->is_dry ? ADMIN_FATE_RESTORED : ADMIN_FATES;
}

/* Time in which the cluster was slow is not made up for. */
static void pace(struct admin_refill *refill, size_t key_count)
{
    if (refill->keys_per_second == 0)
        return;
    uint64_t now_us = admin_now_ms() * 1000;
    if (refill->due_us > now_us)
        admin_wait_delay((refill->due_us - now_us) / 1000);
    else
        refill->due_us = now_us;
    refill->due_us += key_count * 1000000 / refill->keys_per_second;
}

/* ---- Batches of strings and small collections ---- */

static struct admin_record record_of(const struct batch *batch, const struct entry *entry)
{
    const uint8_t *at = batch->bytes.data + entry->at;
    return (struct admin_record){.key = base_bytes_of(at, entry->key_size),
                                 .value = base_bytes_of(at + entry->key_size, entry->value_size),
                                 .expiry_ms = entry->expiry_ms,
                                 .is_collection = entry->is_collection};
}

static enum admin_fate fate_of_write(const struct call *call, const struct entry *entry)
{
    if (has_failed_check(call) && torc_reply_failed_check(call->reply) == entry->first_op)
        return ADMIN_FATE_EXISTS;
    if (!has_results(call))
        return ADMIN_FATES;
    enum torc_status status = result_status(call, entry->last_op);
    return status == TORC_OK          ? ADMIN_FATE_RESTORED
           : status == TORC_CONDITION ? ADMIN_FATE_EXISTS
           : status == TORC_TOO_LARGE ? ADMIN_FATE_TOO_LARGE
                                      : ADMIN_FATES;
}

/* Takes the entries out that have a fate by the call's reply. False: the call has failed. */
static bool batch_settle(struct admin_refill *refill, struct batch *batch, const struct call *call,
                         bool has_written)
{
    const size_t count = batch->count;
    if (count == 0 || (!has_written && !has_results(call)))
        return count == 0;
    batch->count = 0;
    for (size_t i = 0; i < count; i++) {
        const struct entry *entry = &batch->entries[i];
        const struct admin_record record = record_of(batch, entry);
        enum admin_fate fate = has_written
                                   ? fate_of_write(call, entry)
                                   : fate_of(refill, &record, torc_reply_result(call->reply, i),
                                             entry->end_ms, entry->is_too_large);
        if (fate == ADMIN_FATES)
            batch->entries[batch->count++] = *entry;
        else
            admin_ledger_note(refill->ledger, entry->number, record.key, fate);
    }
    refill->waiting_count -= count - batch->count;
    return !has_written || batch->count < count;
}

/* Reads or writes all keys that wait. After a failure, it still notes what the other batches have done. */
static bool batches_send(struct admin_refill *refill, bool writes)
{
    for (size_t i = 0; i < refill->batch_count; i++) {
        struct batch *batch = &refill->batches[i];
        struct call *call = &refill->calls[i];
        for (struct entry *entry = batch->entries; entry < batch->entries + batch->count; entry++) {
            const struct admin_record record = record_of(batch, entry);
            entry->first_op = torc_request_count(call->request);
            if (writes)
                record_add(refill, call, &record);
            else
                op_add(call, read_of(refill, &record, entry->is_too_large));
            entry->last_op = torc_request_count(call->request) - 1;
        }
    }
    calls_run(refill);
    bool good = true;
    for (size_t i = 0; i < refill->batch_count; i++) {
        if (!batch_settle(refill, &refill->batches[i], &refill->calls[i], writes) && good)
            good = reply_explain(&refill->calls[i]);
    }
    return admin_ledger_flush(refill->ledger) && good;
}

bool admin_refill_flush(struct admin_refill *refill)
{
    pace(refill, refill->waiting_count);
    for (bool writes = false; refill->waiting_count > 0; writes = true) {
        if (!batches_send(refill, writes))
            return false;
    }
    for (; refill->batch_count > 0; refill->batch_count--) {
        struct batch *batch = &refill->batches[refill->batch_count - 1];
        base_builder_fini(&batch->bytes);
        batch->bytes = base_builder_empty(base_allocator_system());
    }
    refill->waiting_size = 0;
    return admin_ledger_flush(refill->ledger);
}

/* Returns the last batch of the shard if it has room, or else a new one. NULL: a flush has failed. */
static struct batch *batch_find(struct admin_refill *refill, uint32_t shard, size_t size)
{
    size_t after = refill->batch_count;
    while (after > 0 && refill->batches[after - 1].shard != shard)
        after--;
    struct batch *last = after == 0 ? NULL : &refill->batches[after - 1];
    if (last != NULL && last->count < BATCH_KEYS_MAX && last->bytes.size + size <= BATCH_SIZE_MAX)
        return last;
    if (refill->batch_count == BATCHES_MAX && !admin_refill_flush(refill))
        return NULL;
    refill->batches[refill->batch_count].shard = shard;
    return &refill->batches[refill->batch_count++];
}

/* If vnodes have moved since the map was read, a batch commits as a transaction over several shards. */
static bool batch_add(struct admin_refill *refill, const struct admin_offer *offer)
{
    const struct cluster_map *map = refill->map;
    const struct admin_record *record = &offer->record;
    uint32_t vnode = ring_vnode(ring_token(record->key, map->vnode_bits), map->vnode_bits);
    struct base_bytes value = offer->is_too_large ? base_bytes_of("", 0) : record->value;
    size_t size = record->key.size + value.size;
    struct batch *batch = batch_find(refill, map->owners[vnode], size);
    if (batch == NULL)
        return false;
    batch->entries = base_array_reserve(base_allocator_system(), batch->entries, &batch->capacity,
                                        batch->count + 1, sizeof(*batch->entries));
    batch->entries[batch->count++] = (struct entry){.number = offer->number,
                                                    .expiry_ms = record->expiry_ms,
                                                    .end_ms = end_ms_of(record),
                                                    .at = batch->bytes.size,
                                                    .key_size = record->key.size,
                                                    .value_size = value.size,
                                                    .is_collection = record->is_collection,
                                                    .is_too_large = offer->is_too_large};
    base_builder_append(&batch->bytes, record->key);
    base_builder_append(&batch->bytes, value);
    refill->waiting_size += size;
    refill->waiting_count++;
    bool is_due = refill->waiting_size > WAITING_SIZE_MAX ||
                  (refill->keys_per_second != 0 &&
                   refill->waiting_count >= refill->keys_per_second / FLUSHES_PER_SECOND);
    return !is_due || admin_refill_flush(refill);
}

/* ---- Collections of several parts ---- */

static void stage_op_add(struct admin_refill *refill, enum wire_op_type type, uint64_t parts)
{
    op_add(refill->calls,
           (struct wire_op){.type = type,
                            .a = parts,
                            .key = base_bytes_of(refill->stage, sizeof(refill->stage))});
}

static void stage_abort(struct admin_refill *refill)
{
    stage_op_add(refill, WIRE_OP_STAGE_ABORT, 0);
    (void)calls_try(refill, ABORT_TIMEOUT_MS);
    torc_request_clear(refill->calls->request);
    refill->staged_parts = 0;
}

static bool settle(struct admin_refill *refill, const struct admin_offer *offer,
                   enum admin_fate fate)
{
    if (fate != ADMIN_FATE_BUSY || offer->is_last_try)
        admin_ledger_note(refill->ledger, offer->number, offer->record.key, fate);
    return admin_ledger_flush(refill->ledger);
}

/* A failed check leaves the stage as it was. Any other failure ends the restore. */
static bool part_send(struct admin_refill *refill, const struct admin_record *record)
{
    stage_op_add(refill, WIRE_OP_STAGE, refill->staged_parts);
    record_add(refill, refill->calls, record);
    calls_run(refill);
    if (has_failed_check(refill->calls))
        return true;
    refill->staged_parts++; /* Also after a failure, so that the stage is aborted. */
    return (has_results(refill->calls) &&
            result_status(refill->calls, torc_reply_count(refill->calls->reply) - 1) == TORC_OK) ||
           reply_explain(refill->calls);
}

/* The key stays locked from here until its last part is written, so no client can create it meanwhile. */
static bool stage_open(struct admin_refill *refill, const struct admin_offer *offer)
{
    const struct admin_record *record = &offer->record;
    unsigned bits = refill->map->vnode_bits;
    struct base_stage_id id = {.time = admin_unix_ms() * 1000};
    pace(refill, 1 /* key */);
    op_add(refill->calls, read_of(refill, record, offer->is_too_large));
    calls_run(refill);
    if (!has_results(refill->calls))
        return reply_explain(refill->calls);
    enum admin_fate fate = fate_of(refill, record, torc_reply_result(refill->calls->reply, 0),
                                   end_ms_of(record), offer->is_too_large);
    if (fate != ADMIN_FATES)
        return settle(refill, offer, fate);
    base_entropy_fill(&id.number, sizeof(id.number));
    (void)base_key_stage_write(refill->stage, ring_token(record->key, bits) & ~(UINT64_MAX >> bits),
                               id);
    struct admin_wait wait = admin_wait_tries(TRIES_MAX, RETRY_PAUSE_MS);
    do {
        if (!part_send(refill, record))
            return false;
        if (refill->staged_parts > 0)
            return true;
        if (torc_reply_failed_check(refill->calls->reply) >> 32 == WIRE_PART_CHECK)
            return settle(refill, offer, ADMIN_FATE_EXISTS);
    } while (admin_wait_next(&wait));
    return settle(refill, offer, ADMIN_FATE_BUSY);
}

/* Then waits until the shard has written all parts, so that the stages of several keys do not pile up. */
static bool stage_commit(struct admin_refill *refill, const struct admin_offer *offer)
{
    stage_op_add(refill, WIRE_OP_STAGE_COMMIT, refill->staged_parts);
    calls_run(refill);
    if (has_failed_check(refill->calls)) {
        stage_abort(refill);
        return settle(refill, offer, ADMIN_FATE_BUSY);
    }
    if (!has_results(refill->calls))
        return reply_explain(refill->calls);
    refill->staged_parts = 0;
    if (!settle(refill, offer, ADMIN_FATE_RESTORED))
        return false;
    struct admin_wait wait = admin_wait_for(BASE_NEVER, FINISH_PAUSE_MS);
    while (admin_wait_next(&wait)) {
        stage_op_add(refill, WIRE_OP_STAGE_RENEW, 0);
        calls_run(refill);
        if (!has_results(refill->calls) || torc_reply_result(refill->calls->reply, 0)->number <= 0)
            break;
    }
    return true;
}

/* The shard refuses a part after a SWAPDB, or if it has aborted the stage because no part came for seconds. */
static bool stage_continue(struct admin_refill *refill, const struct admin_offer *offer)
{
    if (refill->staged_parts == 0)
        return true;
    if (!part_send(refill, &offer->record))
        return false;
    if (!has_failed_check(refill->calls))
        return offer->record.has_more || stage_commit(refill, offer);
    stage_abort(refill);
    return settle(refill, offer, ADMIN_FATE_BUSY);
}

/* ---- The interface ---- */

bool admin_refill_offer(struct admin_refill *refill, const struct admin_offer *offer)
{
    const struct admin_record *record = &offer->record;
    if (record->continues)
        return stage_continue(refill, offer);
    TORC_ASSERT(refill->staged_parts == 0);
    if (base_key_read(record->key).name.size > refill->map->limits.key_size_max ||
        record->key.size > UINT16_MAX)
        return settle(refill, offer, ADMIN_FATE_TOO_LARGE); /* Not even a STAT may name it. */
    return record->has_more ? stage_open(refill, offer) : batch_add(refill, offer);
}

bool admin_refill_functions(struct admin_refill *refill, struct base_bytes row,
                            enum admin_functions_fate *ret_fate)
{
    uint8_t room[BASE_KEY_HEAD_SIZE + sizeof(BASE_KEY_FUNCTIONS)];
    struct wire_op op = {.type = WIRE_OP_GET,
                         .key = base_key_code_write(room, base_bytes_text(BASE_KEY_FUNCTIONS))};
    op_add(refill->calls, op);
    calls_run(refill);
    if (!has_results(refill->calls))
        return reply_explain(refill->calls);
    const struct torc_result *found = torc_reply_result(refill->calls->reply, 0);
    if (found->bytes.size > 0) {
        *ret_fate = base_bytes_equal(row, base_bytes_of(found->bytes.data, found->bytes.size))
                        ? ADMIN_FUNCTIONS_SAME
                        : ADMIN_FUNCTIONS_DIFFER;
        return true;
    }
    op.type = WIRE_OP_PUT;
    op.value = row;
    op.condition = found->status == TORC_OK ? WIRE_IF_VERSION : WIRE_IF_ABSENT;
    op.a = found->status == TORC_OK ? found->version : 0;
    enum torc_status status = TORC_OK;
    if (!refill->ledger->is_dry) {
        op_add(refill->calls, op);
        calls_run(refill);
        status = torc_reply_status(refill->calls->reply);
    }
    if (status != TORC_OK && status != TORC_CONDITION)
        return reply_explain(refill->calls);
    *ret_fate = status == TORC_OK ? ADMIN_FUNCTIONS_RESTORED : ADMIN_FUNCTIONS_DIFFER;
    return true;
}

struct admin_refill *admin_refill_new(const struct admin_view *view, struct admin_ledger *ledger,
                                      uint64_t keys_per_second, bool replaces)
{
    const struct cluster_map *map = &view->map;
    struct torc *torc = admin_handle_open(map, false /* is_loader */, TIMEOUT_MS);
    if (torc == NULL)
        return NULL;
    struct admin_refill *refill = base_alloc_zero(base_allocator_system(), sizeof(*refill));
    refill->view = view;
    refill->map = map;
    refill->ledger = ledger;
    refill->torc = torc;
    refill->keys_per_second = keys_per_second;
    refill->replaces = replaces;
    for (size_t i = 0; i < BATCHES_MAX; i++) {
        refill->batches[i].bytes = base_builder_empty(base_allocator_system());
        refill->calls[i].request = libtorc_request_new_whole_keys();
    }
    return refill;
}

void admin_refill_free(struct admin_refill *refill)
{
    const struct base_allocator *allocator = base_allocator_system();
    if (refill == NULL)
        return;
    if (refill->staged_parts > 0)
        stage_abort(refill);
    for (size_t i = 0; i < BATCHES_MAX; i++) {
        struct batch *batch = &refill->batches[i];
        base_array_free(allocator, batch->entries, &batch->capacity, sizeof(*batch->entries));
        base_builder_fini(&batch->bytes);
        torc_reply_free(refill->calls[i].reply);
        torc_request_free(refill->calls[i].request);
    }
    torc_close(refill->torc);
    base_free(allocator, refill, sizeof(*refill));
}
