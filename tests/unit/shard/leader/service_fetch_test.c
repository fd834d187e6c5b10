/* Tests reads and entries whose rows are not in memory. */
#include "shard/machine/format/pieces.h"
#include "tests/unit/shard/leader/service_bench.h"

enum { ALWAYS_PPM = 1000000 };

static void set_cold(struct bench *bench, bool is_cold)
{
    store_sim_kv_faults_set(bench->disk,
                            (struct store_sim_kv_faults){.miss_ppm = is_cold ? ALWAYS_PPM : 0});
}

/* Begins with the key "a" on the disk, and no row in memory. */
static struct bench *bench_begin_cold(void)
{
    has_fetcher = true;
    struct bench *bench = bench_begin();
    add(bench, put("a", "41"));
    send(bench);
    rig_run(&bench->rig, 500);
    set_cold(bench, true);
    return bench;
}

static void rows_come(struct bench *bench)
{
    store_sim_kv_reads_end(bench->disk, ALWAYS_PPM);
    rig_run(&bench->rig, 10);
}

static uint64_t waits_of(const struct bench *bench)
{
    return store_fetcher_stats(bench->rig.kv).waited_for;
}

static bool is_due(const struct bench *bench)
{
    return shard_service_wake_at(bench->service, &bench->rig.clocks, bench->rig.now_ms) <=
           bench->rig.now_ms;
}

/* A read whose row is missing waits for it without a wake-up, and a later read of a cached key passes. */
Test(service, cached_reads_pass_a_parked_one)
{
    struct bench *bench = bench_begin_cold();
    uint64_t cold = add(bench, get("a")), stale = add_read(bench, "a", WIRE_REQUEST_STALE, 10000);
    send(bench);
    rig_run(&bench->rig, 10);
    cr_assert_eq(status_of(bench, cold), WIRE_BUSY, "parked reads have only a share of the slots");
    set_cold(bench, false);
    uint64_t cached = add(bench, get("b"));
    send(bench);
    rig_run(&bench->rig, 10);
    cr_assert_eq(status_of(bench, cached), WIRE_DONE);
    cr_assert_null(rig_answer(&bench->rig, stale));
    cr_assert(shard_service_awaits_rows(bench->service) && !is_due(bench));
    store_sim_kv_reads_end(bench->disk, ALWAYS_PPM);
    cr_assert(is_due(bench));
    rig_turn(&bench->rig);
    cr_assert_eq(status_of(bench, stale), WIRE_DONE);
    cr_assert(waits_of(bench) == 0 && store_fetcher_stats(bench->rig.kv).size == 0);
    bench_end(bench);
}

/* Also has the split value "large". */
static struct bench *bench_begin_with_pieces(void)
{
    static char value[VALUE_SIZE_MAX + 1];
    struct bench *bench = bench_begin_cold();
    memset(value, 'v', VALUE_SIZE_MAX);
    set_cold(bench, false);
    add(bench, put("large", value));
    send(bench);
    rig_run(&bench->rig, 500);
    set_cold(bench, true);
    return bench;
}

/* The leader looks at a parked read's deadline four times a second. A run for each look would keep the loop
 * from starting the fetches of a large read. */
Test(service, a_read_of_several_rows_does_not_run_again_while_they_are_on_their_way)
{
    struct bench *bench = bench_begin_with_pieces();
    struct wire_op second = get("large");
    uint64_t read = add(bench, get("a"));
    bench->size +=
        wire_op_write(bench->message + bench->size, MESSAGE_SIZE_MAX - bench->size, &second);
    wire_request_end(bench->message, bench->size, 2);
    send(bench);
    rig_run(&bench->rig, 10);
    rows_come(bench); /* Now only the pieces are missing. */
    bench->rig.turn.work_last = 0;
    rig_run(&bench->rig, 1000);
    cr_assert_eq(bench->rig.turn.work_last, 0);
    rows_come(bench);
    cr_assert_eq(status_of(bench, read), WIRE_DONE);
    bench_end(bench);
}

/* A read of a split value needs one round for the head, and one for all pieces. */
Test(service, pieces_are_fetched_together)
{
    struct bench *bench = bench_begin_with_pieces();
    uint64_t read = add(bench, get("large"));
    send(bench);
    rig_run(&bench->rig, 10);
    rows_come(bench);
    cr_assert_null(rig_answer(&bench->rig, read));
    rows_come(bench);
    cr_assert_eq(status_of(bench, read), WIRE_DONE);
    cr_assert(waits_of(bench) == 0 && store_fetcher_stats(bench->rig.kv).fetched == 1 + 16);
    bench_end(bench);
}

/* A parked read goes at its deadline, and when the leadership ends. */
Test(service, parked_reads_do_not_wait_for_ever)
{
    struct bench *bench = bench_begin_cold();
    struct wire_op op = get("a");
    add_until(bench, ++bench->number, 1000 /* ms */, &op);
    send(bench);
    rig_run(&bench->rig, 900);
    cr_assert_null(rig_answer(&bench->rig, bench->number));
    rig_run(&bench->rig, 400);
    cr_assert_eq(status_of(bench, bench->number), WIRE_BUSY);
    uint64_t read = add(bench, op);
    send(bench);
    rig_run(&bench->rig, 10);
    rig_depose(&bench->rig);
    rows_come(bench);
    cr_assert_eq(status_of(bench, read), WIRE_NOT_LEADER);
    bench_end(bench);
}

/* An entry waits for its rows, while consensus goes on. The rows of the next entry are fetched
 * meanwhile, and it sees what the first one has written. */
Test(service, an_entry_waits_for_its_rows)
{
    struct bench *bench = bench_begin_cold();
    uint64_t first = add(bench, increment("a"));
    send(bench);
    rig_run(&bench->rig, 900);
    uint64_t second = add(bench, increment("a")), other = add(bench, increment("b"));
    send(bench);
    rig_run(&bench->rig, 10);
    cr_assert(shard_service_leads(bench->service) && !is_due(bench));
    cr_assert_null(rig_answer(&bench->rig, first));
    rows_come(bench);
    cr_assert_eq(rig_answer(&bench->rig, first)->value, 42);
    cr_assert_eq(rig_answer(&bench->rig, second)->value, 43);
    cr_assert_eq(rig_answer(&bench->rig, other)->value, 1);
    cr_assert(waits_of(bench) == 0 && store_fetcher_stats(bench->rig.kv).size == 0);
    bench_end(bench);
}

/* Deletions also write the pages of the list of deleted keys. */
Test(service, deletions_name_all_their_rows)
{
    struct bench *bench = bench_begin_cold();
    for (int i = 0; i < 20; i++) {
        char key[] = {'k', (char)('a' + i), '\0'};
        set_cold(bench, false);
        add(bench, put(key, "v"));
        send(bench);
        rig_run(&bench->rig, 100);
        set_cold(bench, true);
        uint64_t deletion =
            add(bench, (struct wire_op){.type = WIRE_OP_DELETE, .key = base_bytes_text(key)});
        send(bench);
        for (int round = 0; round < 4; round++)
            rows_come(bench);
        cr_assert_eq(status_of(bench, deletion), WIRE_DONE);
    }
    cr_assert_eq(waits_of(bench), 0);
    bench_end(bench);
}

/* A replica asks for the rows of an entry before that is decided, and lets go of them if it never is. */
Test(service, an_accepted_entry_is_prefetched)
{
    struct bench *bench = bench_begin_cold();
    add(bench, increment("a"));
    send(bench);
    rig_run(&bench->rig, 10);
    rows_come(bench);
    bench->rig.cut = true;
    add(bench, increment("b"));
    send(bench);
    rig_run(&bench->rig, 10);
    cr_assert(store_sim_kv_is_reading(bench->disk));
    rows_come(bench);
    cr_assert_gt(store_fetcher_stats(bench->rig.kv).size, 0);
    rig_run(&bench->rig, 1000);
    cr_assert_eq(store_fetcher_stats(bench->rig.kv).size, 0);
    bench_end(bench);
}
