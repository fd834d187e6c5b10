#include <stdio.h>

#include "tests/unit/shard/leader/service_bench.h"

enum { KEYS_PER_REQUEST = 4096, RECORDS_SIZE = 64 << 20, KEY_SIZE = 16 };

static struct bench *begin(void)
{
    static struct bench bench;
    records_bytes_max = RECORDS_SIZE;
    bench_init(&bench, 16 << 20, 1 << 21, 0 /* lease */);
    rig_lead(&bench.rig);
    rig_run(&bench.rig, BEGIN_MS);
    return &bench;
}

static struct shard_backlog backlog_of(const struct bench *bench)
{
    struct shard_backlog backlog = {0};
    shard_service_add_backlog(bench->service, &bench->rig.clocks, bench->rig.now_ms, &backlog);
    return backlog;
}

/* Adds one request that writes many keys of this series. */
static void add_many(struct bench *bench, unsigned series, uint64_t ttl_ms)
{
    uint8_t *at = bench->message + bench->size;
    size_t room = MESSAGE_SIZE_MAX - bench->size;
    size_t size = wire_request_begin(at, room, (struct wire_client_id){1, 2}, ++bench->number,
                                     base_hlc_from_ms(bench->rig.now_ms + RIG_WALL_MS + 30000), 0);
    for (unsigned i = 0; i < KEYS_PER_REQUEST; i++) {
        char key[KEY_SIZE];
        snprintf(key, sizeof(key), "%u.%u", series, i);
        struct wire_op op = put_for(key, ttl_ms);
        size += wire_op_write(at + size, room - size, &op);
    }
    wire_request_end(at, size, KEYS_PER_REQUEST);
    bench->size += size;
    bench->count++;
}

static void await_answer(struct bench *bench, uint64_t number)
{
    for (int ms = 0; rig_answer(&bench->rig, number) == NULL; ms++) {
        cr_assert_lt(ms, 500);
        rig_run(&bench->rig, 1);
    }
}

/* Writes faster than the leader removes, until it holds a write back. Returns the number of that write. */
static uint64_t fall_behind(struct bench *bench)
{
    for (unsigned series = 0; backlog_of(bench).slowed_writes == 0;) {
        cr_assert_lt(series, 40);
        for (int i = 0; i < 4; i++)
            add_many(bench, series++, 1);
        send(bench);
        await_answer(bench, bench->number);
        add(bench, put_for("k", 1));
        send(bench);
    }
    return bench->number;
}

/* Other writes pass the one that waits, and it runs when the leader has caught up. */
Test(service_backlog, only_the_cause_of_a_backlog_waits)
{
    struct bench *bench = begin();
    uint64_t slowed = fall_behind(bench), plain = add(bench, put("other", "v"));
    send(bench);
    await_answer(bench, plain);
    cr_assert_null(rig_answer(&bench->rig, slowed));
    cr_assert_gt(backlog_of(bench).expiry_ms, 0);
    await_answer(bench, slowed);
    cr_assert_eq(status_of(bench, slowed), WIRE_DONE);
    const struct shard_wait *wait = &rig_answer(&bench->rig, slowed)->wait;
    cr_assert(wait->earlier == WIRE_CAUSE_BACKLOG && wait->earlier_ms > 0);
    cr_assert_eq(rig_answer(&bench->rig, plain)->wait.earlier_ms, 0);
    rig_run(&bench->rig, 1000);
    cr_assert(backlog_of(bench).keys == 1 && backlog_of(bench).expiry_ms == 0);
    bench_end(bench);
}

/* The write was in no entry, so its router may send it to the next leader. */
Test(service_backlog, a_deposed_leader_refuses_the_writes_that_wait)
{
    struct bench *bench = begin();
    uint64_t slowed = fall_behind(bench);
    rig_depose(&bench->rig);
    rig_run(&bench->rig, 1);
    cr_assert_eq(status_of(bench, slowed), WIRE_NOT_LEADER);
    bench_end(bench);
}

/* ---- Backlogs of the store and the log ---- */

static struct wire_op put_of_size(size_t size)
{
    static const uint8_t value[VALUE_SIZE_MAX];
    return (struct wire_op){
        .type = WIRE_OP_PUT, .key = base_bytes_text("large"), .value = {value, size}};
}

/* Returns a leader that has spent a rebuild's cap for many seconds. */
static struct bench *begin_in_debt(void)
{
    pending_max = 64;
    struct bench *bench = begin();
    shard_service_limit(bench->service, (struct shard_limit){0}, SHARD_LIMIT_RATE_MIN);
    for (int i = 0; i < 2; i++) {
        add(bench, put_of_size(100000));
        send(bench);
        await_answer(bench, bench->number);
        cr_assert_eq(status_of(bench, bench->number), WIRE_DONE);
    }
    return bench;
}

/* The bulk has filled the gate. Its writes run when the limit ends. */
Test(service_backlog, reads_deletes_and_small_writes_pass_paced_writes)
{
    struct bench *bench = begin_in_debt();
    uint64_t paced = bench->number + 1;
    for (uint32_t i = 0; i < pending_max; i++)
        add(bench, put_of_size(20000));
    uint64_t refused = bench->number;
    add(bench, put("light", "v"));
    add(bench, get("large"));
    for (int i = 0; i < 20; i++)
        add(bench, (struct wire_op){.type = WIRE_OP_DELETE, .key = base_bytes_text("large")});
    send(bench);
    rig_run(&bench->rig, 20);
    cr_assert_eq(status_of(bench, refused), WIRE_BUSY);
    for (uint64_t number = refused + 1; number <= bench->number; number++)
        cr_assert_eq(status_of(bench, number), WIRE_DONE);
    cr_assert_null(rig_answer(&bench->rig, paced));
    cr_assert_eq(shard_service_pacing(bench->service).limit.cause, SHARD_LIMIT_REBUILD);
    shard_service_limit(bench->service, (struct shard_limit){0}, 0);
    await_answer(bench, paced);
    cr_assert_eq(status_of(bench, paced), WIRE_DONE);
    cr_assert_eq(rig_answer(&bench->rig, paced)->wait.earlier, WIRE_CAUSE_PACED);
    bench_end(bench);
}

/* The refusal comes before the write's deadline, and before its router would send it again. */
Test(service_backlog, a_write_that_waits_too_long_is_refused_in_time)
{
    struct bench *bench = begin_in_debt();
    const struct wire_op op = put_of_size(20000);
    uint64_t patient = add(bench, op), hasty = ++bench->number, records = bench->rig.records;
    add_until(bench, hasty, 100, &op);
    send(bench);
    rig_run(&bench->rig, 70);
    cr_assert(status_of(bench, hasty) == WIRE_BUSY && rig_answer(&bench->rig, patient) == NULL);
    rig_run(&bench->rig, 350);
    cr_assert_eq(status_of(bench, patient), WIRE_BUSY);
    cr_assert_eq(rig_answer(&bench->rig, patient)->detail, WIRE_BUSY_PACED);
    cr_assert_eq(bench->rig.records, records);
    bench_end(bench);
}

/* No rate holds, and the window has room. */
Test(service_backlog, a_write_with_less_time_than_the_log_needs_is_refused)
{
    struct bench *bench = begin();
    const struct wire_op op = put_of_size(20000);
    bench->rig.cut = true;
    add(bench, op);
    send(bench);
    rig_run(&bench->rig, 40);
    uint64_t patient = add(bench, op), hasty = ++bench->number;
    add_until(bench, hasty, 50, &op);
    send(bench);
    bench->rig.cut = false;
    await_answer(bench, patient);
    cr_assert(status_of(bench, hasty) == WIRE_BUSY && status_of(bench, patient) == WIRE_DONE);
    bench_end(bench);
}

/* The gate lets all these requests pass, since each has a few bytes. Each stores half a megabyte. */
Test(service_backlog, deferred_writes_keep_to_the_rate)
{
    enum { COUNT = 20 };
    pending_max = 64;
    work_max = 1 << 20;
    struct bench *bench = begin();
    shard_service_limit(bench->service, shard_limit_of(SHARD_LIMIT_FLUSHES, 0, 1 << 20), 0);
    for (unsigned i = 0; i < COUNT; i++) {
        char key[KEY_SIZE];
        snprintf(key, sizeof(key), "bits%u", i);
        add(bench, (struct wire_op){
                       .type = WIRE_OP_SET_BIT, .key = base_bytes_text(key), .a = 4 << 20, .b = 1});
    }
    send(bench);
    await_answer(bench, bench->number);
    cr_assert_eq(status_of(bench, bench->number - COUNT + 1), WIRE_DONE);
    cr_assert_eq(status_of(bench, bench->number), WIRE_BUSY);
    cr_assert_eq(rig_answer(&bench->rig, bench->number)->detail, WIRE_BUSY_PACED);
    bench_end(bench);
}
