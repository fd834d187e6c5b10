/*
 * A recorder gets any bytes as a node's summaries and rows. It must neither crash nor leak, and each point that it
 * stores must read back.
 *
 * The input is packed rows (shard/store/state/kv.h). The rows "1", "2" and so on have the answers to SUMMARY. A row "raw"
 * has the answer to every GET and READ. Otherwise these are answered from the other rows.
 */
#include "admin/services/record/recorder.h"

#include "lib/base/assert.h"
#include "lib/base/version.h"
#include "shard/store/state/kv.h"
#include "tests/lib/counting.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { QUESTIONS_MAX = 16, TICKS = 60, HISTORY = 7 };

static struct {
    struct admin_recorder *recorder;
    struct store_batch *rows;
    uint8_t summary_name;
    struct question {
        enum wire_type type;
        struct base_builder packed;
    } questions[QUESTIONS_MAX];
    size_t question_count;
    uint64_t now_us;
} run;

static bool on_send(void *context, const struct cluster_map_node *node,
                    struct admin_message message)
{
    (void)context, (void)node;
    if (run.question_count == QUESTIONS_MAX)
        return false;
    struct question *question = &run.questions[run.question_count++];
    *question = (struct question){message.type, base_builder_empty(base_allocator_system())};
    size_t size = protobuf_c_message_get_packed_size(message.body);
    protobuf_c_message_pack(message.body, base_builder_resize(&question->packed, size + 1));
    question->packed.size = size;
    return true;
}

static void on_store(void *context, struct admin_record_job *job)
{
    struct base_builder *jobs = context;
    base_builder_append(jobs, base_bytes_of(&job, sizeof(struct admin_record_job *)));
}

static void point_check(struct base_bytes bytes)
{
    struct admin_history_point point;
    struct admin_history_unpacker unpacker;
    struct move_row row;
    enum torc_status status;
    TORC_ASSERT(admin_history_point_read(bytes, &point) == TORC_OK);
    admin_history_unpacker_init(&unpacker, base_allocator_system());
    admin_history_unpacker_feed(&unpacker, point.last_rows);
    while ((status = admin_history_unpacker_next(&unpacker, &row)) == TORC_OK)
        continue;
    TORC_ASSERT(status == TORC_NOT_FOUND || point.objects.size > 0);
    admin_history_unpacker_fini(&unpacker);
}

static void jobs_finish(struct base_builder *jobs)
{
    while (jobs->size > 0) {
        struct admin_record_job *job;
        jobs->size -= sizeof(struct admin_record_job *);
        memcpy(&job, jobs->data + jobs->size, sizeof(struct admin_record_job *));
        if (job->kind == ADMIN_RECORD_PUT_NEW)
            point_check(base_builder_bytes(&job->bytes));
        admin_recorder_job_done(run.recorder, job);
    }
}

static void answer(enum wire_type type, const ProtobufCMessage *body, struct base_bytes payload)
{
    struct base_builder packed = base_builder_empty(base_allocator_system());
    size_t size = protobuf_c_message_get_packed_size(body);
    protobuf_c_message_pack(body, base_builder_resize(&packed, size + 1));
    const struct wire_envelope envelope = {
        .type = type, .node = 1, .body = base_bytes_of(packed.data, size), .payload = payload};
    admin_recorder_receive(run.recorder, &envelope, body, run.now_us);
    base_builder_fini(&packed);
}

/* The node is the leader and only voter of shard 1. */
static void status_answer(const struct base_builder *packed)
{
    Torc__Wire__StatusRequest *request =
        torc__wire__status_request__unpack(NULL, packed->size, packed->data);
    Torc__Wire__Replica voter = TORC__WIRE__REPLICA__INIT, *voters = &voter;
    Torc__Wire__ReplicaStatus replica = TORC__WIRE__REPLICA_STATUS__INIT, *replicas = &replica;
    Torc__Wire__StatusReply reply = TORC__WIRE__STATUS_REPLY__INIT;
    voter.id = replica.replica = replica.group = reply.node = 1;
    voter.voter = replica.serving = reply.initialised = true;
    replica.role = 3;
    replica.clock_ahead_ms = 5000;
    replica.members = &voters;
    reply.replicas = &replicas;
    replica.n_members = reply.n_replicas = 1;
    reply.id = request->id;
    answer(WIRE_TYPE_STATUS, &reply.base, base_bytes_of(NULL, 0));
    torc__wire__status_request__free_unpacked(request, NULL);
}

static void row_add(struct base_builder *payload, struct base_bytes key, struct base_bytes value)
{
    base_put_le64(base_builder_grow(payload, STORE_ROW_HEAD_SIZE),
                  key.size | (uint64_t)value.size << 32);
    base_builder_append(payload, key);
    base_builder_append(payload, value);
}

static void rows_find(const Torc__Wire__Backup *step, struct base_builder *payload)
{
    struct base_bytes key, value, keys = base_bytes_of(step->arguments.data, step->arguments.len);
    if (store_batch_find(run.rows, base_bytes_text("raw"), &value) == TORC_OK) {
        base_builder_append(payload, value);
    } else if (step->step == TORC__WIRE__BACKUP__STEP__GET) {
        base_put_le32(base_builder_grow(payload, 4), 0);
        while (store_rows_next(&keys, &key, &value)) {
            base_put_le32(payload->data, base_get_le32(payload->data) + 1);
            if (store_batch_find(run.rows, key, &value) == TORC_OK)
                row_add(payload, key, value);
        }
    } else {
        for (size_t cursor = 0; store_batch_next(run.rows, &cursor, &key, &value);) {
            if (base_bytes_compare(key, base_bytes_of(step->first.data, step->first.len)) >= 0 &&
                base_bytes_compare(key, base_bytes_of(step->end.data, step->end.len)) < 0)
                row_add(payload, key, value);
        }
    }
}

static void step_answer(const struct base_builder *packed)
{
    Torc__Wire__Backup *step = torc__wire__backup__unpack(NULL, packed->size, packed->data);
    Torc__Wire__Result result = TORC__WIRE__RESULT__INIT;
    struct base_builder payload = base_builder_empty(base_allocator_system());
    struct base_bytes value;
    result.id = step->id;
    if (step->step == TORC__WIRE__BACKUP__STEP__SUMMARY)
        run.summary_name++;
    if (step->step == TORC__WIRE__BACKUP__STEP__SUMMARY &&
        store_batch_find(run.rows, base_bytes_of(&run.summary_name, 1), &value) == TORC_OK)
        base_builder_append(&payload, value);
    if (step->step == TORC__WIRE__BACKUP__STEP__GET || step->step == TORC__WIRE__BACKUP__STEP__READ)
        rows_find(step, &payload);
    answer(WIRE_TYPE_BACKUP_REPLY, &result.base, base_builder_bytes(&payload));
    base_builder_fini(&payload);
    torc__wire__backup__free_unpacked(step, NULL);
}

/* An answer may lead to further questions, which join the list. */
static void questions_answer(void)
{
    for (size_t i = 0; i < run.question_count; i++) {
        if (run.questions[i].type == WIRE_TYPE_STATUS_REQUEST)
            status_answer(&run.questions[i].packed);
        else if (run.questions[i].type == WIRE_TYPE_BACKUP)
            step_answer(&run.questions[i].packed);
        base_builder_fini(&run.questions[i].packed);
    }
    run.question_count = 0;
}

static void map_make(struct cluster_map *map)
{
    cluster_map_init(map, base_allocator_system());
    cluster_map_reserve(map, 1 /* nodes */, 2 /* groups */, 0 /* vnode bits */);
    map->version = map->nodes[0].id = map->groups[1].id = 1;
    map->next_group = 2;
    map->feature_level = TORC_LEVEL_MAX;
    map->settings.history = (struct wire_history){HISTORY, 1 << 20};
    memcpy(map->settings.archive, "archive", sizeof("archive"));
    memcpy(map->nodes[0].address, "tcp://127.0.0.1:7380", sizeof("tcp://127.0.0.1:7380"));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct base_builder jobs = base_builder_empty(base_allocator_system());
    struct base_bytes input = base_bytes_of(data, size), key, value;
    static const struct admin_history_state empty;
    struct counting counting;
    struct cluster_map map;
    map_make(&map);
    run.rows = store_batch_new(base_allocator_system());
    run.summary_name = '0';
    while (store_rows_next(&input, &key, &value) && key.size > 0)
        store_batch_put(run.rows, key, value);
    const struct admin_recorder_config config = {.allocator = counting_init(&counting),
                                                 .map = &map,
                                                 .state = &empty,
                                                 .archive = "archive",
                                                 .interval_ms = 100,
                                                 .round_ms = 100,
                                                 .journal_size = 1 << 20,
                                                 .sizes = {.names_size = 400},
                                                 .send = on_send,
                                                 .store = on_store,
                                                 .context = &jobs};
    run.recorder = admin_recorder_new(&config, run.now_us = 0);
    for (int i = 0; i < TICKS; i++, run.now_us += 10000) {
        (void)admin_recorder_tick(run.recorder, run.now_us, run.now_us);
        questions_answer();
        jobs_finish(&jobs);
    }
    admin_recorder_free(run.recorder);
    counting_fini(&counting);
    store_batch_free(run.rows);
    base_builder_fini(&jobs);
    cluster_map_fini(&map);
    return 0;
}
