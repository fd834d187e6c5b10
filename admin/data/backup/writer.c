#include "admin/data/backup/writer.h"

#include <poll.h>

#include "admin/cli/command.h"
#include "admin/data/backup/handle.h"
#include "admin/data/backup/parts.h"
#include "admin/cli/report.h"
#include "admin/client/patience.h"
#include "lib/base/minmax.h"
#include "ring/token.h"

enum {
    BATCHES_MAX = 128,
    BATCH_KEYS_MAX = 256,
    BATCH_SIZE_MAX = 128 << 10, /* A larger value has a batch of its own. */
    OP_OVERHEAD = 64,
    UNDER_WAY_SIZE_MAX = 32 << 20,
    COUNT_TIMEOUT_MS = 50000,
    POLL_MS = 100,
};

struct batch {
    struct admin_writer *writer;
    struct torc_request *request; /* NULL: the batch is free. */
    size_t size;
    uint32_t shard, failures;
    uint64_t send_at_ms;
    bool is_sent;
    bool is_part; /* It has only a part of a collection that has several. */
};

struct admin_writer {
    const struct admin_view *view;
    struct torc *torc;
    struct batch batches[BATCHES_MAX], *open;
    size_t count, size; /* These sum up the batches that are not free. */
    struct admin_patience patience;
    uint64_t version; /* The collection that is being written in parts has it now. */
    struct admin_error failure;
};

struct admin_writer *admin_writer_new(const struct admin_view *view)
{
    struct torc *torc =
        admin_handle_open(&view->map, true /* is_loader */, ADMIN_PATIENCE_TIMEOUT_MS_MIN);
    if (torc == NULL)
        return NULL;
    struct admin_writer *writer = base_alloc_zero(base_allocator_system(), sizeof(*writer));
    writer->view = view;
    writer->torc = torc;
    writer->patience.target = &view->target;
    return writer;
}

void admin_writer_free(struct admin_writer *writer)
{
    torc_close(writer->torc);
    for (size_t i = 0; i < BATCHES_MAX; i++)
        torc_request_free(writer->batches[i].request);
    base_free(base_allocator_system(), writer, sizeof(*writer));
}

static void on_reply(void *context, const struct torc_reply *reply)
{
    struct batch *batch = context;
    struct admin_writer *writer = batch->writer;
    enum torc_status status = torc_reply_status(reply);
    batch->is_sent = false;
    if (status == TORC_TIMEOUT || status == TORC_UNKNOWN || status == TORC_BUSY) {
        batch->failures++;
        batch->send_at_ms = admin_now_ms() + ADMIN_PATIENCE_PAUSE_MS;
        return;
    }
    for (size_t i = 0; i < torc_request_count(batch->request); i++) {
        const struct torc_result *result = torc_reply_result(reply, i);
        if (batch->is_part && result != NULL && result->status == TORC_INVALID)
            ADMIN_FAIL_INTO(admin_if_first(&writer->failure),
                            "a collection has changed between two of its parts");
        else if (batch->is_part && result != NULL)
            writer->version = result->version;
        if (result == NULL || result->status != TORC_OK)
            ADMIN_FAIL_INTO(admin_if_first(&writer->failure), "%s",
                            status == TORC_LOADING
                                ? "another command has opened the cluster to clients"
                            : result == NULL && torc_reply_text(reply)[0] != '\0'
                                ? admin_reply_error(status, torc_reply_text(reply)).text
                                : torc_status_text(result == NULL ? status : result->status));
    }
    writer->patience.since_ms = admin_now_ms();
    writer->count--;
    writer->size -= batch->size;
    torc_request_free(batch->request);
    *batch = (struct batch){0};
}

/* libtorc repeats a request safely until its timeout. A part that has run, and is then sent as a new request, meets
 * another version and fails the restore. So a part gets the longest timeout at once. */
static void batch_send(struct admin_writer *writer, struct batch *batch)
{
    const struct torc_call_options options = {
        .struct_size = sizeof(options),
        .timeout_ms = batch->is_part ? ADMIN_PATIENCE_TIMEOUT_MS_MAX
                                     : admin_patience_timeout_ms(batch->failures)};
    enum torc_status status = torc_submit(writer->torc, batch->request, &options, on_reply, batch);
    batch->is_sent = status == TORC_OK;
    if (status != TORC_OK && status != TORC_BUSY)
        ADMIN_FAIL_INTO(admin_if_first(&writer->failure), "%s", torc_status_text(status));
}

/* Sends all batches that are due, and waits until at most `count_max` are left. */
static bool flush(struct admin_writer *writer, size_t count_max)
{
    if (writer->failure.text[0] != '\0')
        return false; /* An earlier call has printed it. */
    uint64_t now_ms = admin_now_ms();
    writer->open = NULL;
    writer->patience.since_ms = now_ms;
    while (writer->failure.text[0] == '\0') {
        for (struct batch *batch = writer->batches; batch < writer->batches + BATCHES_MAX;
             batch++) {
            if (batch->request != NULL && !batch->is_sent && batch->send_at_ms <= now_ms)
                batch_send(writer, batch);
        }
        if (writer->count <= count_max && writer->size <= UNDER_WAY_SIZE_MAX)
            break;
        (void)poll(&(struct pollfd){.fd = torc_fd(writer->torc), .events = POLLIN}, 1, POLL_MS);
        torc_dispatch(writer->torc, 0);
        now_ms = admin_now_ms();
        if (!admin_patience_lasts(&writer->patience, now_ms))
            ADMIN_FAIL_INTO(admin_if_first(&writer->failure),
                            "it has acknowledged nothing for a minute");
    }
    return writer->failure.text[0] == '\0' ||
           admin_fail_false("the cluster takes no more keys: %s; %s may say more",
                            writer->failure.text, ADMIN_COMMAND("status"));
}

/* torc_submit reports an error of this function. */
static void string_add(struct torc_request *request, const struct admin_record *record)
{
    const struct torc_write expiry = {.struct_size = sizeof(expiry),
                                      .expiry = TORC_EXPIRY_ABSOLUTE,
                                      .expiry_ms = (int64_t)record->expiry_ms};
    (void)torc_request_put(request, torc_bytes(record->key.data, record->key.size),
                           torc_bytes(record->value.data, record->value.size),
                           record->expiry_ms == 0 ? NULL : &expiry);
}

static uint32_t shard_of(const struct cluster_map *map, struct base_bytes key)
{
    return map->owners[ring_vnode(ring_token(key, map->vnode_bits), map->vnode_bits)];
}

/* The shard's lead only shrinks after the view was taken, so no field expires early. */
void admin_writer_convert_fields(const struct admin_view *view, struct wire_op *store,
                                 struct base_builder *scratch)
{
    uint64_t ahead_ms = 0;
    if (admin_part_times(store->value).count == 0)
        return;
    const struct cluster_map_group *shard =
        cluster_map_find_group(&view->map, shard_of(&view->map, store->key));
    for (uint32_t i = 0; shard != NULL && i < shard->replica_count; i++)
        ahead_ms =
            base_max(ahead_ms, admin_view_report_of(view, &shard->replicas[i])->clock_ahead_ms);
    store->flags |= WIRE_OP_FIELDS | WIRE_OP_SETS_EXPIRY;
    store->value = admin_part_shift(store->value, (int64_t)ahead_ms, scratch);
}

/* The first part replaces the key, and each other one patches the version that the part before has made.
 * Only the last one sets the expiry, so that the key cannot go between two parts. */
static void part_add(const struct admin_writer *writer, struct torc_request *request,
                     const struct admin_record *record)
{
    struct base_builder unfinished = base_builder_empty(base_allocator_system());
    struct base_builder shifted = base_builder_empty(base_allocator_system());
    struct wire_op op = {.type = WIRE_OP_STORE_ADD, .key = record->key, .value = record->value};
    admin_writer_convert_fields(writer->view, &op, &shifted);
    if (record->continues) {
        op.condition = WIRE_IF_VERSION;
        op.a = writer->version;
    }
    if (record->has_more) {
        admin_part_write_unfinished(op.value, &unfinished);
        op.value = base_builder_bytes(&unfinished);
    } else if (record->expiry_ms != 0) {
        op.expiry_mode = WIRE_EXPIRY_ABSOLUTE;
        op.b = record->expiry_ms;
    }
    libtorc_request_add_op(request, &op);
    base_builder_fini(&unfinished);
    base_builder_fini(&shifted);
}

bool admin_writer_put(void *context, const struct admin_record *record)
{
    struct admin_writer *writer = context;
    uint32_t shard = shard_of(&writer->view->map, record->key);
    size_t size = OP_OVERHEAD + record->key.size + record->value.size;
    struct batch *batch = writer->open;
    bool is_part = record->continues || record->has_more;
    if (batch == NULL || is_part || batch->shard != shard || batch->size + size > BATCH_SIZE_MAX ||
        torc_request_count(batch->request) == BATCH_KEYS_MAX) {
        if (!flush(writer, BATCHES_MAX - 1))
            return false;
        for (batch = writer->batches; batch->request != NULL;)
            batch++;
        *batch = (struct batch){.writer = writer,
                                .request = libtorc_request_new_whole_keys(),
                                .shard = shard,
                                .is_part = is_part};
        writer->open = batch;
        writer->count++;
    }
    if (record->is_collection)
        part_add(writer, batch->request, record);
    else
        string_add(batch->request, record);
    batch->size += size;
    writer->size += size;
    return !is_part || flush(writer, 0);
}

bool admin_writer_flush(struct admin_writer *writer)
{
    return flush(writer, 0);
}

bool admin_writer_count(struct admin_writer *writer, uint64_t *ret_count)
{
    const struct torc_call_options options = {.struct_size = sizeof(options),
                                              .timeout_ms = COUNT_TIMEOUT_MS};
    if (!flush(writer, 0))
        return false;
    enum torc_status status = libtorc_count_all_databases(writer->torc, &options, ret_count);
    if (status != TORC_OK)
        admin_fail("the cluster's keys cannot be counted: %s; %s may say more",
                   torc_status_text(status), ADMIN_COMMAND("status"));
    return status == TORC_OK;
}
