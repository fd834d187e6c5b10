#include "tests/unit/admin/services/record/rig.h"

#include <stdio.h>

#include "admin/data/history/read/reader.h"
#include "lib/base/prng.h"
#include "lib/base/version.h"
#include "ring/token.h"
#include "tests/lib/memory_objects.h"

enum { PATIENCE_MS = 40000, VALUE_SIZE_MAX = 65536 };

struct rig rig;

/* ---- The driver ---- */

static bool on_send(void *context, const struct cluster_map_node *node,
                    struct admin_message message)
{
    (void)context;
    if (trio_node(rig.trio, node->id) == NULL)
        return false;
    if (message.type == WIRE_TYPE_BACKUP) {
        const Torc__Wire__Backup *step = (const Torc__Wire__Backup *)message.body;
        rig.sent[step->step]++;
        if (rig.loses != NULL && rig.loses(node->id, step))
            return true;
    }
    trio_send(rig.trio, node->id, message.type, message.body);
    return true;
}

static void on_store(void *context, struct admin_record_job *job)
{
    (void)context;
    cr_assert_lt(rig.job_count, RIG_JOBS_MAX);
    rig.jobs[rig.job_count++] = job;
}

static void on_note(void *context, const char *event, bool is_warning, const char *text)
{
    size_t size = strlen(rig.notes);
    (void)context, (void)is_warning;
    snprintf(rig.notes + size, sizeof(rig.notes) - size, "%s: %s\n", event, text);
}

static void on_message(void *context, struct base_bytes message)
{
    (void)context;
    base_put_le32(base_builder_grow(&rig.answers, 4), (uint32_t)message.size);
    base_builder_append(&rig.answers, message);
}

static void answers_deliver(uint64_t now_us)
{
    for (size_t at = 0; at < rig.answers.size; at += 4 + base_get_le32(rig.answers.data + at)) {
        struct base_bytes message =
            base_bytes_of(rig.answers.data + at + 4, base_get_le32(rig.answers.data + at));
        struct wire_envelope envelope;
        const ProtobufCMessage *body;
        TORC_ASSERT(wire_envelope_read(message, &envelope) == TORC_OK);
        TORC_ASSERT(wire_body_read(rig.arena, &envelope, &body) == TORC_OK);
        envelope.wall_ms += (uint64_t)rig.nodes_shift_ms;
        rig.answers_size += message.size;
        if (envelope.type == WIRE_TYPE_BACKUP_REPLY && rig.changes_rows != NULL)
            rig.changes_rows((uint8_t *)(uintptr_t)envelope.payload.data, envelope.payload.size);
        admin_recorder_receive(rig.recorder, &envelope, body, now_us);
        rig.due_us = 0;
    }
}

/* The newest job runs first, so that they end out of order. */
static void jobs_run(void)
{
    for (size_t i = rig.job_count; i-- > 0;) {
        struct admin_record_job *job = rig.jobs[i];
        if (rig.runs_job == NULL)
            admin_record_job_run(job, rig.objects);
        else if (!rig.runs_job(job))
            continue;
        rig.jobs[i] = rig.jobs[--rig.job_count];
        admin_recorder_job_done(rig.recorder, job);
        rig.due_us = 0;
    }
}

/* The recorder gets only the ticks that a driver owes it, so a missing wake-up makes a test fail. */
void rig_run(uint64_t ms)
{
    for (; ms > 0; ms--) {
        trio_run(rig.trio, 1);
        uint64_t now_us = trio_now_ms(rig.trio) * 1000;
        if (rig.stall_ms != 0 && trio_now_ms(rig.trio) % rig.stall_ms != 0)
            continue;
        if (rig.recorder != NULL) {
            answers_deliver(now_us);
            jobs_run();
            if (now_us >= rig.due_us)
                rig.due_us = admin_recorder_tick(
                    rig.recorder, now_us,
                    (trio_wall_ms(rig.trio) + (uint64_t)rig.clock_shift_ms) * 1000);
        }
        rig.answers.size = 0;
    }
}

void rig_start_recorder(void)
{
    struct admin_history_reader *reader = admin_history_reader_new(rig.objects, 0 /* threads */);
    struct admin_history_state state;
    struct admin_history_span span;
    admin_history_state_init(&state, base_allocator_system());
    cr_assert_eq(admin_history_read_span(reader, &span), TORC_OK);
    struct admin_recorder_config config = rig.config;
    if (span.newest != 0 && admin_history_read_state(reader, span.newest, &state) != TORC_OK) {
        cr_assert(rig.expects_damage, "%s", admin_history_reader_failure(reader));
        admin_history_state_fini(&state);
        for (uint64_t number = span.newest; number > 0; number--) {
            if (admin_history_read_head(reader, number, &config.last_head) == TORC_OK)
                break;
        }
    }
    config.map = config.map != NULL ? config.map : trio_newest_map(rig.trio);
    config.state = config.state != NULL ? config.state : &state;
    config.newest = span.newest;
    rig.config.seed++;
    rig.recorder = admin_recorder_new(&config, trio_now_ms(rig.trio) * 1000);
    rig.status = admin_recorder_status(rig.recorder);
    rig.state = admin_recorder_state(rig.recorder);
    rig.due_us = 0;
    admin_history_state_fini(&state);
    admin_history_reader_free(reader);
}

void rig_kill_recorder(void)
{
    admin_recorder_free(rig.recorder);
    rig.recorder = NULL;
    rig.job_count = 0;
}

void rig_listen(void)
{
    trio_pass_messages(rig.trio, on_message, NULL);
}

static void join_cluster(void)
{
    trio_init(rig.trio);
    cr_assert(trio_run_until_serving(rig.trio, 5000));
    trio_settle(rig.trio);
    rig_listen();
}

void rig_go_back(void)
{
    uint64_t now_ms = trio_now_ms(rig.trio);
    uint32_t first_level = trio_map(rig.trio)->feature_level;
    trio_free(rig.trio);
    rig.trio = trio_new_at(RIG_SHARDS, first_level);
    trio_check_rarely(rig.trio);
    trio_run(rig.trio, now_ms + 2000);
    join_cluster();
    store_batch_clear(rig.model);
}

void rig_set_up(void)
{
    rig_set_up_at(TORC_LEVEL_MAX);
}

void rig_set_up_at(uint32_t level)
{
    const struct base_allocator *allocator = base_allocator_system();
    rig = (struct rig){.trio = trio_new_at(RIG_SHARDS, level),
                       .objects = admin_objects_memory(),
                       .model = store_batch_new(allocator),
                       .answers = base_builder_empty(allocator),
                       .arena = wire_arena_new(allocator, 1 << 20)};
    rig.config = (struct admin_recorder_config){.allocator = counting_init(&rig.counting),
                                                .archive = "/history",
                                                .may_begin = true,
                                                .interval_ms = RIG_INTERVAL_MS,
                                                .round_ms = ADMIN_RECORDER_ROUND_MS_MAX,
                                                .journal_size = 64 << 20,
                                                .sizes = {.object_size = 8192, .rest_ms = 200},
                                                .send = on_send,
                                                .store = on_store,
                                                .note = on_note};
    join_cluster();
}

void rig_tear_down(void)
{
    rig_kill_recorder();
    counting_fini(&rig.counting);
    wire_arena_free(rig.arena);
    base_builder_fini(&rig.answers);
    store_batch_free(rig.model);
    admin_objects_close(rig.objects);
    trio_free(rig.trio);
}

/* ---- Points ---- */

static void step_before(uint64_t deadline_ms)
{
    if (trio_now_ms(rig.trio) > deadline_ms || rig.status->end != ADMIN_RECORDER_RUNS)
        cr_assert_fail("no such point comes: %s\n%s", rig.status->failure.text, rig.notes);
    rig_run(1);
}

void rig_next_point(void)
{
    uint64_t deadline_ms = trio_now_ms(rig.trio) + PATIENCE_MS;
    /* The next point may be under way already. */
    for (uint64_t points = rig.status->points + 2; rig.status->points < points;)
        step_before(deadline_ms);
}

/* The trio keeps only the newest status, so the answers to the recorder must come first. */
const Torc__Wire__StatusReply *rig_status(void)
{
    trio_run(rig.trio, 3);
    return trio_status(rig.trio, 1);
}

enum admin_recorder_end rig_end(void)
{
    for (unsigned ms = 0; ms < PATIENCE_MS && rig.status->end == ADMIN_RECORDER_RUNS; ms++)
        rig_run(1);
    return rig.status->end;
}

static bool row_take(void *context, uint32_t vnode, const struct move_row *row)
{
    (void)vnode;
    if (row->present)
        store_batch_put(context, row->key, row->value);
    else
        store_batch_delete(context, row->key);
    return true;
}

/* Returns the number of keys of `a`, each of which `b` must have with the same value. */
static uint64_t expect_within(const struct store_batch *a, const struct store_batch *b,
                              const char *flaw)
{
    struct base_bytes key, value, other;
    uint64_t count = 0;
    for (size_t cursor = 0; store_batch_next(a, &cursor, &key, &value);) {
        if (value.data != NULL &&
            (store_batch_find(b, key, &other) != TORC_OK || !base_bytes_equal(value, other)))
            cr_assert_fail("%s %.*s\n%s", flaw, (int)key.size, key.data, rig.notes);
        count += value.data != NULL;
    }
    return count;
}

void rig_expect_model(void)
{
    rig_next_point();
    for (uint64_t deadline_ms = trio_now_ms(rig.trio) + PATIENCE_MS;
         rig.state->head.vnodes_missing > 0;)
        step_before(deadline_ms);
    struct admin_history_reader *reader = admin_history_reader_new(rig.objects, 0 /* threads */);
    struct store_batch *rows = store_batch_new(base_allocator_system());
    const struct admin_history_visitor visitor = {.row = row_take, .context = rows};
    struct admin_history_state state;
    admin_history_state_init(&state, base_allocator_system());
    enum torc_status status = admin_history_read_state(reader, rig.state->head.number, &state);
    if (status == TORC_OK)
        status = admin_history_read_rows(reader, &state, NULL, &visitor);
    cr_assert_eq(status, TORC_OK, "%s", admin_history_reader_failure(reader));
    (void)expect_within(rig.model, rows, "the archive lacks the value of");
    uint64_t count = expect_within(rows, rig.model, "the archive still has");
    for (size_t vnode = 0; vnode < state.vnode_count; vnode++)
        count -= state.vnodes[vnode].rows;
    cr_assert_eq(count, 0, "the point miscounts its rows");
    admin_history_state_fini(&state);
    store_batch_free(rows);
    admin_history_reader_free(reader);
}

static bool object_count(void *context, const char *name, uint64_t size)
{
    (void)name, (void)size;
    ++*(size_t *)context;
    return true;
}

size_t rig_row_objects(void)
{
    const struct admin_objects_query query = {.prefix = ADMIN_HISTORY_ROWS};
    size_t count = 0;
    cr_assert_eq(admin_objects_list(rig.objects, query, object_count, &count), ADMIN_OBJECTS_OK);
    return count;
}

/* ---- Clients ---- */

void rig_model(const struct wire_op *ops, uint16_t count)
{
    struct base_builder value = base_builder_empty(base_allocator_system());
    for (const struct wire_op *op = ops; op < ops + count; op++) {
        struct base_bytes old;
        value.size = 0;
        if (op->type == WIRE_OP_APPEND && store_batch_find(rig.model, op->key, &old) == TORC_OK)
            base_builder_append(&value, old);
        base_builder_append(&value, op->value);
        if (op->type == WIRE_OP_DELETE)
            store_batch_delete(rig.model, op->key);
        else
            store_batch_put(rig.model, op->key, base_builder_bytes(&value));
    }
    base_builder_fini(&value);
}

/* The keys of the tests are texts, so a zero follows them. */
void rig_write(const struct wire_op *ops, uint16_t count)
{
    struct trio_answer answer = {0};
    rig.request_number++;
    for (unsigned i = 0; answer.status != WIRE_DONE; i++) {
        uint32_t leader =
            trio_leader(rig.trio, trio_group_of(rig.trio, (const char *)ops[0].key.data));
        TORC_ASSERT(i < 100);
        if (leader == 0 ||
            !trio_request_ops(rig.trio, leader, rig.request_number, ops, count, 500, &answer) ||
            answer.status != WIRE_DONE)
            trio_run(rig.trio, 100);
    }
    rig_model(ops, count);
}

struct base_bytes rig_value(size_t size)
{
    static uint8_t value[VALUE_SIZE_MAX];
    struct base_prng prng = base_prng_seeded(++rig.value_count);
    TORC_ASSERT(size > 0 && size <= sizeof(value));
    for (size_t i = 0; i < size; i++)
        value[i] = (uint8_t)base_prng_next(&prng);
    return base_bytes_of(value, size);
}

void rig_put(const char *key, size_t size)
{
    rig_write(&(struct wire_op){.type = WIRE_OP_PUT,
                                .key = base_bytes_text(key),
                                .value = rig_value(size)},
              1);
}

void rig_delete(const char *key)
{
    rig_write(&(struct wire_op){.type = WIRE_OP_DELETE, .key = base_bytes_text(key)}, 1);
}

void rig_fill(const char *prefix, unsigned count, size_t size)
{
    char key[256];
    for (unsigned i = 0; i < count; i++) {
        snprintf(key, sizeof(key), "%s%u", prefix, i);
        rig_put(key, size);
    }
}

uint32_t rig_vnode_of(const char *key)
{
    unsigned bits = trio_map(rig.trio)->vnode_bits;
    return ring_vnode(ring_token(base_bytes_text(key), bits), bits);
}

void rig_move(uint32_t vnode, uint32_t shard)
{
    trio_order(rig.trio, vnode, shard);
    for (unsigned ms = 0; trio_newest_map(rig.trio)->owners[vnode] != shard; ms += 10) {
        TORC_ASSERT(ms < PATIENCE_MS);
        trio_run(rig.trio, 10);
    }
    trio_learn_owners(rig.trio, trio_newest_map(rig.trio));
}
