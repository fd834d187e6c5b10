#include <stdio.h>

#include "tests/unit/shard/leader/service_bench.h"

enum { KEYS_PER_REQUEST = 4096, RECORDS_SIZE = 64 << 20, KEY_SIZE = 16 };

static struct bench *begin_at(uint32_t level)
{
    static struct bench bench;
    records_bytes_max = RECORDS_SIZE;
    bench_init(&bench, 16 << 20, 1 << 21, 0 /* lease */);
    bench.map.feature_level = level;
    rig_lead(&bench.rig);
    rig_run(&bench.rig, 10);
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
    struct bench *bench = begin_at(CLUSTER_LEVEL_STEADY);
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
    struct bench *bench = begin_at(CLUSTER_LEVEL_STEADY);
    uint64_t slowed = fall_behind(bench);
    rig_depose(&bench->rig);
    rig_run(&bench->rig, 1);
    cr_assert_eq(status_of(bench, slowed), WIRE_NOT_LEADER);
    bench_end(bench);
}

/* No client writes after the upgrade, and the outdated index rows go all the same. */
Test(service_backlog, an_idle_group_sweeps_after_the_upgrade)
{
    struct bench *bench = begin_at(CLUSTER_LEVEL_STEADY - 1);
    for (unsigned i = 0; i < 2; i++) {
        add_many(bench, 0 /* series */, 86400000);
        send(bench);
        rig_run(&bench->rig, 100);
    }
    cr_assert_eq(backlog_of(bench).expiries, 2 * (uint64_t)KEYS_PER_REQUEST);
    bench->map.feature_level = CLUSTER_LEVEL_STEADY;
    rig_run(&bench->rig, 50);
    cr_assert_eq(backlog_of(bench).sweeps, 1);
    rig_run(&bench->rig, 2000);
    cr_assert(backlog_of(bench).sweeps == 0 && backlog_of(bench).expiries == KEYS_PER_REQUEST);
    bench_end(bench);
}
