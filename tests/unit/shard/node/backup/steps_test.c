/* The steps of backups and recorders, as a node answers them. */
#include "shard/node/backup/steps.h"

#include <criterion/criterion.h>

#include "ring/token.h"
#include "tests/lib/trio_map.h"
#include "tests/sim/store/sim_kv.h"

static struct trio *trio;
static uint32_t leader;
static struct base_builder arguments;
static struct base_bytes payload;
static uint64_t question, writes;

static void start(void)
{
    trio = trio_new(1);
    trio_init(trio);
    cr_assert(trio_run_until_serving(trio, 5000));
    trio_settle(trio);
    leader = trio_leader(trio, 1);
    arguments = base_builder_empty(base_allocator_system());
}

static void finish(void)
{
    base_builder_fini(&arguments);
    trio_free(trio);
}

TestSuite(node_steps, .init = start, .fini = finish);

/* Sends `arguments`, and sets `payload`. TORC_TIMEOUT: no answer has come. */
static enum torc_status ask(Torc__Wire__Backup request)
{
    request.id = question;
    request.arguments = (ProtobufCBinaryData){arguments.size, arguments.data};
    (void)trio_take_message(trio);
    trio_send(trio, leader, WIRE_TYPE_BACKUP, &request.base);
    trio_run(trio, 5);
    const struct wire_envelope *answer = trio_take_message(trio);
    payload = answer == NULL ? base_bytes_of(NULL, 0) : answer->payload;
    return answer == NULL ? TORC_TIMEOUT : trio_result(trio)->status;
}

static Torc__Wire__Backup step_of(uint64_t cut, Torc__Wire__Backup__Step step)
{
    Torc__Wire__Backup request = TORC__WIRE__BACKUP__INIT;
    request.cut = cut;
    request.step = step;
    return request;
}

#define STEP_OF(cut, step) step_of(cut, TORC__WIRE__BACKUP__STEP__##step)
#define STEP(cut, step)    (question++, ask(STEP_OF(cut, step)))

static void view_take(uint64_t cut, bool is_of_recorder)
{
    base_put_le64(base_builder_resize(&arguments, 8), is_of_recorder /* history */);
    cr_assert(STEP(cut, HOLD) == TORC_OK && STEP(cut, RELEASE) == TORC_OK);
    arguments.size = 0;
}

static void put(const char *key, const char *value)
{
    struct trio_answer answer;
    const struct wire_op op = {
        .type = WIRE_OP_PUT, .key = base_bytes_text(key), .value = base_bytes_text(value)};
    cr_assert(trio_request(trio, leader, ++writes, &op, 500, &answer));
}

static void key_add(struct base_bytes key)
{
    uint8_t *at = base_builder_grow(&arguments, STORE_ROW_HEAD_SIZE);
    base_put_le64(at, key.size);
    base_builder_append(&arguments, key);
}

static void name_add(const char *name)
{
    uint8_t key[SHARD_KEY_DATA_SIZE + 16];
    struct base_bytes bytes = base_bytes_text(name);
    shard_key_data_write(key, 1, ring_token(bytes, trio_map(trio)->vnode_bits), bytes);
    key_add(base_bytes_of(key, SHARD_KEY_DATA_SIZE + bytes.size));
}

/* The summary is that of the HOLD, and leaves out vnodes that the recorder knows. */
Test(node_steps, a_summary_describes_the_view)
{
    struct node_summary summary;
    struct node_summary_vnode vnode;
    uint64_t rows = 0, count = 0;
    put("before", "1");
    view_take(1, false);
    put("after", "1");
    cr_assert(STEP(1, SUMMARY) == TORC_OK && node_summary_next(&payload, &summary));
    for (; node_summary_vnode_next(&summary.vnodes, &vnode); count++)
        rows += vnode.keys.rows;
    cr_assert(payload.size == 0 && rows == 1 && count == 1U << trio_map(trio)->vnode_bits);
    view_take(2, true);
    node_step_pair_add(&arguments, (struct node_step_pair){1, summary.digest});
    cr_assert(STEP(1, SUMMARY) == TORC_OK && node_summary_next(&payload, &summary));
    cr_assert(summary.is_known && summary.vnodes.size == 0);
    cr_assert(STEP(2, SUMMARY) == TORC_OK && node_summary_next(&payload, &summary));
    cr_assert(!summary.is_known && summary.vnodes.size > 0);
}

/* While the rows are on their way from the disk, clients are served, and a repeated GET learns that the node lives. */
Test(node_steps, a_get_waits_for_the_disk_without_the_loop)
{
    struct base_bytes key, value;
    put("key", "old");
    view_take(1, true);
    key_add(base_bytes_text("a key that no row has"));
    name_add("key");
    store_sim_kv_faults_set(trio_kv(trio, leader),
                            (struct store_sim_kv_faults){.miss_ppm = 1000000});
    cr_assert_eq(STEP(1, GET), TORC_TIMEOUT);
    put("key", "new");
    cr_assert_eq(ask(STEP_OF(1, GET)), TORC_BUSY);
    store_sim_kv_faults_set(trio_kv(trio, leader), (struct store_sim_kv_faults){0});
    store_sim_kv_reads_end(trio_kv(trio, leader), 1000000);
    trio_run(trio, 5);
    payload = trio_take_message(trio)->payload;
    cr_assert_eq(base_get_le32(payload.data), 2);
    payload = base_bytes_of(payload.data + 4, payload.size - 4);
    cr_assert(store_rows_next(&payload, &key, &value) && payload.size == 0);
    cr_assert_arr_eq(value.data + SHARD_DATA_HEAD_SIZE, "old", 3);
}

Test(node_steps, bad_arguments_are_refused)
{
    Torc__Wire__Backup beyond = STEP_OF(1, GET);
    put("key", "value");
    view_take(1, true);
    cr_assert(STEP(1, GET) == TORC_CONDITION && STEP(2, SUMMARY) == TORC_CONDITION);
    cr_assert(STEP(0, TRIM) == TORC_CONDITION && STEP(0, REPORT) == TORC_CONDITION);
    name_add("key");
    beyond.row_offset = 1;
    cr_assert(STEP(1, GET) == TORC_OK && ask(beyond) == TORC_CONDITION);
    name_add("key");
    cr_assert(STEP(1, GET) == TORC_CONDITION && STEP(0, TRIM) == TORC_CONDITION);
    arguments.size = 20;
    cr_assert(STEP(1, GET) == TORC_CONDITION && STEP(0, TRIM) == TORC_OK);
    arguments.size = 0;
    key_add(base_bytes_of(NULL, 0));
    cr_assert_eq(STEP(1, GET), TORC_CONDITION);
}

/* Such a tool would copy flushed keys. */
Test(node_steps, a_tool_before_0_23_gets_no_rows)
{
    uint8_t first = 'd', end = 'e';
    Torc__Wire__Backup read = STEP_OF(1, READ);
    read.first = (ProtobufCBinaryData){1, &first};
    read.end = (ProtobufCBinaryData){1, &end};
    put("key", "value");
    view_take(1, false);
    cr_assert_eq(ask(read), TORC_CONDITION);
    read.takes_long_strings = true;
    cr_assert(ask(read) == TORC_OK && payload.size > 0);
}

/* Backups and recorders cannot keep each other out, and a dead recorder's views go soon. */
Test(node_steps, recorders_have_views_of_their_own)
{
    for (uint64_t cut = 1; cut <= 10; cut++)
        view_take(cut, cut > 4);
    cr_assert(STEP(6, KEEP) != TORC_OK && STEP(7, KEEP) == TORC_OK && STEP(1, KEEP) == TORC_OK);
    trio_run(trio, 21000);
    cr_assert(STEP(10, KEEP) != TORC_OK && STEP(2, KEEP) == TORC_OK);
}

Test(node_steps, a_report_is_cut_and_cleaned)
{
    static char trouble[5000];
    Torc__Wire__ToolReport report = TORC__WIRE__TOOL_REPORT__INIT;
    Torc__Wire__Backup request = STEP_OF(0, REPORT);
    memset(trouble, 'x', sizeof(trouble) - 1);
    report.kind = TORC__WIRE__TOOL_REPORT__KIND__STANDBY;
    report.phase = (char *)(uintptr_t) "\033[2J\n\xff";
    report.trouble = trouble;
    report.point = 7;
    request.report = &report;
    cr_assert_eq(ask(request), TORC_OK);
    report.kind = (Torc__Wire__ToolReport__Kind)3;
    cr_assert_eq(ask(request), TORC_CONDITION);
    trio_run(trio, 1000);
    const Torc__Wire__StatusReply *status = trio_status(trio, leader);
    cr_assert(status->n_tools == 1 && status->tools[0]->point == 7);
    cr_assert(status->tools[0]->age_ms >= 1000 && status->tools[0]->age_ms < 1100);
    cr_assert_str_eq(status->tools[0]->phase, "?[2J??");
    cr_assert_eq(strlen(status->tools[0]->trouble), 399);
}

/* These HOLDs do not yield, like those of late cuts between long transactions. */
Test(node_steps, the_cuts_of_a_recorder_are_audited_once)
{
    struct shard_audit newest;
    uint64_t before = trio_audits(trio, &newest);
    for (uint64_t cut = 1; cut <= 3; cut++)
        view_take(cut, true);
    cr_assert_eq(trio_audits(trio, &newest), before + 1);
}
