/*
 * tests/unit/shard/leader/service_bench -- a service on a rig (tests/lib/group_rig.h), and the requests
 * that its tests send.
 */
#ifndef TORC_TESTS_UNIT_SHARD_LEADER_SERVICE_BENCH_H
#define TORC_TESTS_UNIT_SHARD_LEADER_SERVICE_BENCH_H

#include <criterion/criterion.h>
#include <string.h>

#include "lib/base/hlc.h"
#include "lib/base/version.h"
#include "ring/cluster/codec.h"
#include "shard/leader/service.h"
#include "shard/store/state/fetcher.h"
#include "tests/lib/group_rig.h"

enum {
    VNODE_BITS = 2,
    ROUTE = 5,
    PENDING_MAX = 6,
    READ_BATCHES_MAX = 3,
    VALUE_SIZE_MAX = 1 << 20,
    LEASE_MS = 150,
    BEGIN_MS = 100, /* For GENESIS, and for the counts of a new group. */
};

static const struct wire_limits limits = {.key_size_max = 64,
                                          .value_size_max = VALUE_SIZE_MAX,
                                          .request_size_max = VALUE_SIZE_MAX + 1024};

/* A service with its rig, and a REQUEST message that the test fills. */
struct bench {
    struct rig rig;
    struct store_kv *disk; /* If not NULL, rig.kv is a fetcher in front of it. */
    struct shard_service *service;
    struct cluster_birth birth;
    struct cluster_map map; /* It has only a feature level. */
    uint32_t vnodes[1 << VNODE_BITS];
    uint64_t number, sequence;
    uint8_t *message;
    size_t size;
    uint32_t count;
};

enum { MESSAGE_SIZE_MAX = 4 << 20 };

static uint32_t vnodes_born = 1 << VNODE_BITS; /* Vnodes that the new group owns, from vnode 0. */
static uint64_t work_max;                      /* The work of an entry. 0: the usual limit. */

static uint32_t held_for; /* The recovery for which the node holds. */
static bool has_fetcher;
static uint32_t pending_max = PENDING_MAX;
static uint64_t records_bytes_max = 1 << 20;

static inline void lead(struct rig *rig)
{
    struct bench *bench = rig->context;
    shard_service_lead(bench->service, &rig->clocks, &rig->turn);
    shard_service_check(bench->service);
}

static inline void run(struct rig *rig)
{
    const struct bench *bench = rig->context;
    shard_service_run_group(bench->service, &rig->turn);
}

static inline void bench_init(struct bench *bench, size_t pool_size, size_t entry_bytes_max,
                              uint32_t lease_ms)
{
    memset(bench, 0, sizeof(*bench));
    bench->map.feature_level = TORC_LEVEL_MAX;
    rig_init(&bench->rig, pool_size, lease_ms);
    if (has_fetcher) {
        bench->disk = bench->rig.kv;
        bench->rig.kv =
            store_fetcher_new(bench->rig.allocator, bench->disk, STORE_FETCH_SIZE_MAX, 1);
    }
    bench->birth = (struct cluster_birth){.vnode_bits = VNODE_BITS,
                                          .vnode_count = vnodes_born,
                                          .vnodes = bench->vnodes,
                                          .limits = limits};
    for (uint32_t i = 0; i < 1 << VNODE_BITS; i++)
        bench->vnodes[i] = i;
    struct shard_service_config config = {.machine = {.group = RIG_GROUP,
                                                      .vnode_bits = VNODE_BITS,
                                                      .limits = limits,
                                                      .request_time_max_ms = 60000,
                                                      .work_max = work_max,
                                                      .records_bytes_max = records_bytes_max},
                                          .credit = 4,
                                          .pending_max = pending_max,
                                          .read_batches_max = READ_BATCHES_MAX,
                                          .read_mode = lease_ms > 0 ? CONSENSUS_READ_LEASE
                                                                    : CONSENSUS_READ_QUORUM,
                                          .entries_max = 1,
                                          .entry_bytes_max = entry_bytes_max,
                                          .map = &bench->map,
                                          .hold = &held_for};
    cr_assert_eq(shard_service_new(&config, &bench->birth, bench->rig.kv, &bench->rig.pool,
                                   bench->rig.allocator, &bench->service),
                 TORC_OK);
    rig_start(&bench->rig, RIG_GROUP, run);
    shard_service_attach(bench->service, bench->rig.group);
    bench->rig.context = bench;
    bench->rig.lead = lead;
    bench->message = base_alloc(bench->rig.allocator, MESSAGE_SIZE_MAX);
}

static inline struct bench *bench_begin(void)
{
    static struct bench bench; /* Each test is a process. */
    bench_init(&bench, 8 << 20, 1 << 21, 0 /* lease */);
    rig_lead(&bench.rig);
    rig_run(&bench.rig, BEGIN_MS);
    return &bench;
}

static inline void bench_end(struct bench *bench)
{
    rig_stop(&bench->rig);
    shard_service_free(bench->service);
    base_free(bench->rig.allocator, bench->message, MESSAGE_SIZE_MAX);
    if (bench->disk != NULL) {
        store_kv_close(bench->rig.kv);
        bench->rig.kv = bench->disk;
    }
    rig_fini(&bench->rig);
}

/* Adds a request whose last time is `left_ms` from now. */
static inline void add_until(struct bench *bench, uint64_t number, uint64_t left_ms,
                             const struct wire_op *op)
{
    uint8_t *at = bench->message + bench->size;
    size_t room = MESSAGE_SIZE_MAX - bench->size;
    uint64_t last_time = base_hlc_from_ms(bench->rig.now_ms + RIG_WALL_MS + left_ms);
    size_t size = wire_request_begin(at, room, (struct wire_client_id){1, 2}, number, last_time, 0);
    size += wire_op_write(at + size, room - size, op);
    wire_request_end(at, size, 1);
    bench->size += size;
    bench->count++;
}

/* Adds a request with this number. */
static inline void add_as(struct bench *bench, uint64_t number, const struct wire_op *op)
{
    add_until(bench, number, 30000, op);
}

static inline uint64_t add(struct bench *bench, struct wire_op op)
{
    add_as(bench, ++bench->number, &op);
    return bench->number;
}

static inline struct wire_op get(const char *key)
{
    return (struct wire_op){.type = WIRE_OP_GET, .key = base_bytes_text(key)};
}

static inline struct wire_op put(const char *key, const char *value)
{
    return (struct wire_op){
        .type = WIRE_OP_PUT, .key = base_bytes_text(key), .value = base_bytes_text(value)};
}

static inline struct wire_op put_for(const char *key, uint64_t ms)
{
    struct wire_op op = put(key, "short-lived");
    op.expiry_mode = WIRE_EXPIRY_RELATIVE;
    op.b = ms;
    return op;
}

static inline struct wire_op increment(const char *key)
{
    return (struct wire_op){.type = WIRE_OP_ADD, .key = base_bytes_text(key), .a = 1};
}

/* Sends the message, with `count` as the number of its requests. */
static inline void send_claiming(struct bench *bench, uint64_t route, uint32_t count)
{
    struct shard_request_batch batch = {.route = route,
                                        .sequence = bench->sequence + 1,
                                        .request_count = count,
                                        .requests = base_bytes_of(bench->message, bench->size)};
    bench->sequence += bench->count;
    shard_service_request(bench->service, &batch, &bench->rig.clocks, &bench->rig.turn);
    bench->size = bench->count = 0;
}

static inline void send(struct bench *bench)
{
    send_claiming(bench, ROUTE, bench->count);
}

static inline enum wire_answer_status status_of(struct bench *bench, uint64_t number)
{
    const struct rig_answer *answer = rig_answer(&bench->rig, number);
    cr_assert_not_null(answer, "request %d has no answer", (int)number);
    return answer->status;
}

/* Adds a read with these flags. `age_ms` is the largest age of the state for a STALE read. */
static inline uint64_t add_read(struct bench *bench, const char *key, uint8_t flags,
                                uint64_t age_ms)
{
    enum { FLAGS_AT = 1, LAST_TIME_AT = 32 };
    size_t at = bench->size;
    uint64_t number = add(bench, get(key));
    bench->message[at + FLAGS_AT] = flags;
    base_put_le64(bench->message + at + LAST_TIME_AT, age_ms);
    return number;
}

#endif /* TORC_TESTS_UNIT_SHARD_LEADER_SERVICE_BENCH_H */
