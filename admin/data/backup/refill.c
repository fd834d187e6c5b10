#include "admin/data/backup/refill.h"

#include "admin/cli/wait.h"
#include "admin/client/patience.h"
#include "admin/data/backup/handle.h"
#include "admin/data/backup/parts.h"
#include "admin/data/backup/writer.h"
#include "admin/cli/report.h"
#include "lib/base/assert.h"
#include "lib/base/entropy.h"
#include "lib/base/key.h"
#include "ring/token.h"

enum {
    BATCH_KEYS_MAX = 128,
    BATCH_SIZE_MAX = 128 << 10, /* A larger value has a batch of its own. */
    WAITING_SIZE_MAX = 16 << 20,
    BATCHES_PER_SECOND = 20, /* With a rate, so that the keys do not come in bursts. */
    /* libtorc repeats a request safely until its timeout. A new request could not tell a key that the
     * first one has written from a key of the application. */
    TIMEOUT_MS = 40000,
    ABORT_TIMEOUT_MS = 1000, /* The leader aborts the stage anyway after a few seconds. */
    TRIES_MAX = 20,
    RETRY_PAUSE_MS = 200,
    FINISH_PAUSE_MS = 10,
};

struct entry {
    uint64_t number, expiry_ms, end_ms;
    size_t at, key_size, value_size; /* In the bytes of its batch. */
    bool is_collection, is_too_large;
    size_t first_op, last_op; /* In the write that is under way. */
};

struct batch {
    struct entry *entries; /* None of them is settled, between two calls. */
    size_t count, capacity;
    struct base_builder bytes;
};

struct admin_refill {
    const struct admin_view *view;
    const struct cluster_map *map;
    struct admin_ledger *ledger;
    struct torc *torc;
    struct torc_request *request;
    struct torc_reply *reply; /* The last one. */
    uint64_t keys_per_second, batch_keys_max, due_us;
    struct batch batches[CLUSTER_GROUPS_MAX]; /* In the order of the map's groups. */
    size_t waiting_size;
    uint8_t stage[BASE_KEY_STAGE_SIZE];
    uint64_t staged_parts; /* 0: no stage is open, and further parts are dropped. */
};

/* ---- Requests ---- */

static void op_add(struct admin_refill *refill, struct wire_op op)
{
    libtorc_request_add_op(refill->request, &op);
}

static enum torc_status call_once(struct admin_refill *refill, uint32_t timeout_ms)
{
    const struct torc_call_options options = {.struct_size = sizeof(options),
                                              .timeout_ms = timeout_ms};
    torc_reply_free(refill->reply);
    refill->reply = torc_call(refill->torc, refill->request, &options);
    return torc_reply_status(refill->reply);
}

/* Sends the operations that were added, and waits for the reply. Repeats a request that has surely done nothing. */
static void call(struct admin_refill *refill)
{
    struct admin_patience patience = {&refill->view->target, admin_now_ms()};
    struct admin_wait wait = admin_wait_for(BASE_NEVER, ADMIN_PATIENCE_PAUSE_MS);
    enum torc_status status;
    wait.is_interruptible = true;
    do {
        status = call_once(refill, TIMEOUT_MS);
    } while ((status == TORC_BUSY || status == TORC_TIMEOUT) &&
             admin_patience_lasts(&patience, admin_now_ms()) && admin_wait_next(&wait));
    torc_request_clear(refill->request);
}

static bool has_results(const struct admin_refill *refill)
{
    return torc_reply_count(refill->reply) > 0;
}

static enum torc_status result_status(const struct admin_refill *refill, size_t op)
{
    return torc_reply_result(refill->reply, op)->status;
}

static bool has_failed_check(const struct admin_refill *refill)
{
    return !has_results(refill) && torc_reply_status(refill->reply) == TORC_CONDITION;
}

static bool fail(const struct admin_refill *refill)
{
    const char *text = torc_reply_text(refill->reply);
    return admin_fail_false(
        "the cluster takes no more keys: %s%s. `torc-admin status` may say more",
        text[0] != '\0' ? text : torc_status_text(torc_reply_status(refill->reply)),
        torc_reply_outcome(refill->reply) == TORC_OUTCOME_UNKNOWN
            ? ". The keys of the last request may have been restored, and are not counted"
            : "");
}

static struct wire_op write_of(const struct admin_record *record)
{
    struct wire_op op = {.type = WIRE_OP_STORE_MORE, .key = record->key, .value = record->value};
    if (record->continues)
        return op;
    op.type = record->is_collection ? WIRE_OP_STORE_ADD : WIRE_OP_PUT;
    op.condition = record->is_collection ? WIRE_IF_ALWAYS : WIRE_IF_ABSENT;
    op.expiry_mode = record->expiry_ms != 0 ? WIRE_EXPIRY_ABSOLUTE : WIRE_EXPIRY_NONE;
    op.b = record->expiry_ms;
    return op;
}

/* A STORE has no condition for an absent key, so a CHECK comes before it. That one fails the whole request. */
static void record_add(struct admin_refill *refill, const struct admin_record *record)
{
    if (record->is_collection && !record->continues)
        op_add(refill, (struct wire_op){
                           .type = WIRE_OP_CHECK, .condition = WIRE_IF_ABSENT, .key = record->key});
    struct base_builder shifted = base_builder_empty(base_allocator_system());
    struct wire_op write = write_of(record);
    if (write.type == WIRE_OP_STORE_ADD)
        admin_writer_convert_fields(refill->view, &write, &shifted);
    op_add(refill, write);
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

/* Returns the fate of a key after a STAT. ADMIN_FATES: the key has to be written. */
static enum admin_fate fate_of(const struct admin_refill *refill, enum torc_status stat,
                               uint64_t expiry_ms, bool is_too_large)
{
    if (stat == TORC_OK)
        return ADMIN_FATE_EXISTS;
    if (expiry_ms != 0 && expiry_ms <= admin_unix_ms())
        return ADMIN_FATE_EXPIRED;
    if (is_too_large)
        return ADMIN_FATE_TOO_LARGE;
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

/* Returns the fate of the entry at `index` by the last reply. ADMIN_FATES: it has none yet. */
typedef enum admin_fate entry_judge(const struct admin_refill *refill, const struct entry *entry,
                                    size_t index);

/* Takes the entries out that have a fate. False: none has. */
static bool batch_settle(struct admin_refill *refill, struct batch *batch, entry_judge *judge)
{
    size_t count = batch->count;
    batch->count = 0;
    for (size_t i = 0; i < count; i++) {
        const struct entry *entry = &batch->entries[i];
        enum admin_fate fate = judge(refill, entry, i);
        if (fate == ADMIN_FATES)
            batch->entries[batch->count++] = *entry;
        else
            admin_ledger_note(refill->ledger, entry->number, record_of(batch, entry).key, fate);
    }
    return batch->count < count;
}

static enum admin_fate judge_stat(const struct admin_refill *refill, const struct entry *entry,
                                  size_t index)
{
    return fate_of(refill, result_status(refill, index), entry->end_ms, entry->is_too_large);
}

static enum admin_fate judge_write(const struct admin_refill *refill, const struct entry *entry,
                                   size_t index)
{
    (void)index;
    if (has_failed_check(refill) && torc_reply_failed_check(refill->reply) == entry->first_op)
        return ADMIN_FATE_EXISTS;
    if (!has_results(refill))
        return ADMIN_FATES;
    enum torc_status status = result_status(refill, entry->last_op);
    return status == TORC_OK          ? ADMIN_FATE_RESTORED
           : status == TORC_CONDITION ? ADMIN_FATE_EXISTS
           : status == TORC_TOO_LARGE ? ADMIN_FATE_TOO_LARGE
                                      : ADMIN_FATES;
}

static bool batch_send(struct admin_refill *refill, struct batch *batch)
{
    if (batch->count == 0)
        return true;
    pace(refill, batch->count);
    for (size_t i = 0; i < batch->count; i++)
        op_add(refill, (struct wire_op){.type = WIRE_OP_STAT,
                                        .key = record_of(batch, &batch->entries[i]).key});
    call(refill);
    if (!has_results(refill))
        return fail(refill);
    (void)batch_settle(refill, batch, judge_stat);
    while (batch->count > 0) {
        for (struct entry *entry = batch->entries; entry < batch->entries + batch->count; entry++) {
            const struct admin_record record = record_of(batch, entry);
            entry->first_op = torc_request_count(refill->request);
            record_add(refill, &record);
            entry->last_op = torc_request_count(refill->request) - 1;
        }
        call(refill);
        if (!batch_settle(refill, batch, judge_write))
            return fail(refill);
    }
    refill->waiting_size -= batch->bytes.size;
    base_builder_fini(&batch->bytes);
    batch->bytes = base_builder_empty(base_allocator_system());
    return admin_ledger_flush(refill->ledger);
}

bool admin_refill_flush(struct admin_refill *refill)
{
    for (uint32_t i = 0; i < refill->map->group_count; i++) {
        if (!batch_send(refill, &refill->batches[i]))
            return false;
    }
    return admin_ledger_flush(refill->ledger);
}

/* If vnodes have moved since the map was read, a batch commits as a transaction over several shards. */
static bool batch_add(struct admin_refill *refill, const struct admin_offer *offer)
{
    const struct cluster_map *map = refill->map;
    const struct admin_record *record = &offer->record;
    uint32_t vnode = ring_vnode(ring_token(record->key, map->vnode_bits), map->vnode_bits);
    struct batch *batch =
        &refill->batches[cluster_map_find_group(map, map->owners[vnode]) - map->groups];
    struct base_bytes value = offer->is_too_large ? base_bytes_of("", 0) : record->value;
    size_t size = record->key.size + value.size;
    if (batch->bytes.size + size > BATCH_SIZE_MAX && !batch_send(refill, batch))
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
    if (refill->waiting_size > WAITING_SIZE_MAX)
        return admin_refill_flush(refill);
    return (batch->count < refill->batch_keys_max && batch->bytes.size < BATCH_SIZE_MAX) ||
           batch_send(refill, batch);
}

/* ---- Collections of several parts ---- */

static void stage_op_add(struct admin_refill *refill, enum wire_op_type type, uint64_t parts)
{
    op_add(refill, (struct wire_op){.type = type,
                                    .a = parts,
                                    .key = base_bytes_of(refill->stage, sizeof(refill->stage))});
}

static void stage_abort(struct admin_refill *refill)
{
    stage_op_add(refill, WIRE_OP_STAGE_ABORT, 0);
    (void)call_once(refill, ABORT_TIMEOUT_MS);
    torc_request_clear(refill->request);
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
    record_add(refill, record);
    call(refill);
    if (has_failed_check(refill))
        return true;
    refill->staged_parts++; /* Also after a failure, so that the stage is aborted. */
    return (has_results(refill) &&
            result_status(refill, torc_reply_count(refill->reply) - 1) == TORC_OK) ||
           fail(refill);
}

/* The key stays locked from here until its last part is written, so no client can create it meanwhile. */
static bool stage_open(struct admin_refill *refill, const struct admin_offer *offer)
{
    const struct admin_record *record = &offer->record;
    unsigned bits = refill->map->vnode_bits;
    struct base_stage_id id = {.time = admin_unix_ms() * 1000};
    pace(refill, 1 /* key */);
    op_add(refill, (struct wire_op){.type = WIRE_OP_STAT, .key = record->key});
    call(refill);
    if (!has_results(refill))
        return fail(refill);
    enum admin_fate fate =
        fate_of(refill, result_status(refill, 0), end_ms_of(record), offer->is_too_large);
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
        if (torc_reply_failed_check(refill->reply) >> 32 == WIRE_PART_CHECK)
            return settle(refill, offer, ADMIN_FATE_EXISTS);
    } while (admin_wait_next(&wait));
    return settle(refill, offer, ADMIN_FATE_BUSY);
}

/* Then waits until the shard has written all parts, so that the stages of several keys do not pile up. */
static bool stage_commit(struct admin_refill *refill, const struct admin_offer *offer)
{
    stage_op_add(refill, WIRE_OP_STAGE_COMMIT, refill->staged_parts);
    call(refill);
    if (has_failed_check(refill)) {
        stage_abort(refill);
        return settle(refill, offer, ADMIN_FATE_BUSY);
    }
    if (!has_results(refill))
        return fail(refill);
    refill->staged_parts = 0;
    if (!settle(refill, offer, ADMIN_FATE_RESTORED))
        return false;
    struct admin_wait wait = admin_wait_for(BASE_NEVER, FINISH_PAUSE_MS);
    while (admin_wait_next(&wait)) {
        stage_op_add(refill, WIRE_OP_STAGE_RENEW, 0);
        call(refill);
        if (!has_results(refill) || torc_reply_result(refill->reply, 0)->number <= 0)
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
    if (!has_failed_check(refill))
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
    op_add(refill, op);
    call(refill);
    if (!has_results(refill))
        return fail(refill);
    const struct torc_result *found = torc_reply_result(refill->reply, 0);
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
        op_add(refill, op);
        call(refill);
        status = torc_reply_status(refill->reply);
    }
    if (status != TORC_OK && status != TORC_CONDITION)
        return fail(refill);
    *ret_fate = status == TORC_OK ? ADMIN_FUNCTIONS_RESTORED : ADMIN_FUNCTIONS_DIFFER;
    return true;
}

struct admin_refill *admin_refill_new(const struct admin_view *view, struct admin_ledger *ledger,
                                      uint64_t keys_per_second)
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
    refill->request = libtorc_request_new_whole_keys();
    refill->keys_per_second = keys_per_second;
    refill->batch_keys_max = keys_per_second / BATCHES_PER_SECOND;
    if (keys_per_second == 0 || refill->batch_keys_max > BATCH_KEYS_MAX)
        refill->batch_keys_max = BATCH_KEYS_MAX;
    for (uint32_t i = 0; i < map->group_count; i++)
        refill->batches[i].bytes = base_builder_empty(base_allocator_system());
    return refill;
}

void admin_refill_free(struct admin_refill *refill)
{
    const struct base_allocator *allocator = base_allocator_system();
    if (refill == NULL)
        return;
    if (refill->staged_parts > 0)
        stage_abort(refill);
    for (uint32_t i = 0; i < refill->map->group_count; i++) {
        struct batch *batch = &refill->batches[i];
        base_array_free(allocator, batch->entries, &batch->capacity, sizeof(*batch->entries));
        base_builder_fini(&batch->bytes);
    }
    torc_reply_free(refill->reply);
    torc_request_free(refill->request);
    torc_close(refill->torc);
    base_free(allocator, refill, sizeof(*refill));
}
