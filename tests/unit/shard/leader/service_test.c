#include "shard/leader/service.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/hlc.h"
#include "shard/leader/next_entry.h"
#include "ring/cluster/codec.h"
#include "shard/move/entry.h"
#include "shard/move/message.h"
#include "ring/token.h"
#include "shard/machine/format/keys.h"
#include "tests/unit/shard/leader/service_bench.h"

/* Every request of a message gets exactly one answer, also if reads and writes are mixed. */
Test(service, each_request_is_answered_once)
{
    struct bench *bench = bench_begin();
    for (int i = 0; i < 3; i++) {
        add(bench, put("a", "one"));
        add(bench, get("a"));
    }
    send(bench);
    rig_run(&bench->rig, 20);
    for (uint64_t number = 1; number <= bench->number; number++) {
        cr_assert_eq(status_of(bench, number), WIRE_DONE);
        cr_assert_eq(rig_answer(&bench->rig, number)->route, ROUTE);
    }
    cr_assert_eq(bench->rig.answer_count, bench->number);
    bench_end(bench);
}

/* A replica that does not lead says so for each request. */
Test(service, a_follower_refuses_requests)
{
    static struct bench bench;
    bench_init(&bench, 1 << 20, 1 << 20, 0 /* lease */);
    uint64_t write = add(&bench, put("a", "one")), read = add(&bench, get("a"));
    send(&bench);
    rig_run(&bench.rig, 1);
    cr_assert_eq(status_of(&bench, write), WIRE_NOT_LEADER);
    cr_assert_eq(status_of(&bench, read), WIRE_NOT_LEADER);
    bench_end(&bench);
}

/* When the table of pending requests is full, further writes get BUSY. */
Test(service, a_full_table_of_requests_is_busy)
{
    struct bench *bench = bench_begin();
    for (int i = 0; i < PENDING_MAX + 2; i++)
        add(bench, put("a", "one"));
    send(bench);
    cr_assert_eq(shard_service_credit(bench->service, ROUTE), bench->sequence);
    rig_run(&bench->rig, 20);
    for (uint64_t number = 1; number <= bench->number; number++)
        cr_assert_eq(status_of(bench, number), number <= PENDING_MAX ? WIRE_DONE : WIRE_BUSY);
    cr_assert_eq(shard_service_credit(bench->service, ROUTE), bench->sequence + 4);
    bench_end(bench);
}

/* If too many messages with reads wait, further reads get BUSY. Answered reads make room again. */
Test(service, too_many_reads_are_busy)
{
    struct bench *bench = bench_begin();
    for (int round = 0; round < 3; round++) {
        uint64_t first = bench->number + 1;
        for (int i = 0; i < READ_BATCHES_MAX + 1; i++) {
            add(bench, get("a"));
            send(bench);
        }
        rig_run(&bench->rig, 20);
        for (uint64_t i = 0; i < READ_BATCHES_MAX; i++)
            cr_assert_eq(status_of(bench, first + i), WIRE_DONE);
        cr_assert_eq(status_of(bench, first + READ_BATCHES_MAX), WIRE_BUSY);
    }
    bench_end(bench);
}

/* A leader runs no operation of the table below its feature level, since other replicas may not know
 * it. BUSY has the sender try again: its map is newer, and the leader will soon have that too. */
Test(service, an_operation_waits_for_its_feature_level)
{
    struct bench *bench = bench_begin();
    unsigned refused = 0;
    for (int type = 1; type <= UINT8_MAX; type++) {
        const struct wire_op_info *info = wire_op_info((enum wire_op_type)type);
        if (info == NULL || info->kind != WIRE_KIND_KEY || info->level == 1)
            continue;
        struct wire_op op = {.type = (enum wire_op_type)type, .key = base_bytes_text("a")};
        bench->map.feature_level = info->level - 1;
        uint64_t early = add(bench, op);
        send(bench);
        rig_run(&bench->rig, 20);
        if (status_of(bench, early) == WIRE_REFUSED) /* The operation needs more than a key. */
            continue;
        cr_assert_eq(status_of(bench, early), WIRE_BUSY, "%s", info->name);
        refused++;
        bench->map.feature_level = info->level;
        uint64_t in_time = add(bench, op);
        send(bench);
        rig_run(&bench->rig, 20);
        cr_assert_eq(status_of(bench, in_time), WIRE_DONE, "%s", info->name);
    }
    cr_assert_gt(refused, 0);
    bench_end(bench);
}

static uint64_t last_slot(const struct bench *bench)
{
    struct consensus_info info;
    shard_group_info(bench->rig.group, &info);
    return info.last;
}

/* Writes that arrive while an entry is being decided share the next entry. */
Test(service, writes_that_wait_share_an_entry)
{
    struct bench *bench = bench_begin();
    uint64_t before = last_slot(bench);
    bench->rig.cut = true;
    for (int i = 0; i < 3; i++) {
        add(bench, put("a", "one"));
        send(bench);
        rig_turn(&bench->rig);
    }
    cr_assert_eq(last_slot(bench), before + 1);
    bench->rig.cut = false;
    rig_run(&bench->rig, 200);
    cr_assert_eq(last_slot(bench), before + 2);
    for (uint64_t number = 1; number <= bench->number; number++)
        cr_assert_eq(status_of(bench, number), WIRE_DONE);
    bench_end(bench);
}

/* Many tiny requests make several entries, and none of those waits for the one before. */
Test(service, an_entry_has_at_most_512_requests)
{
    pending_max = 2000;
    struct bench *bench = bench_begin();
    uint64_t before = last_slot(bench);
    bench->rig.cut = true;
    for (int i = 0; i < 2 * 512 + 1; i++)
        add(bench, put("a", "one"));
    send(bench);
    rig_turn(&bench->rig);
    cr_assert_eq(last_slot(bench), before + 3);
    bench_end(bench);
}

/* On a busy machine the next entry waits a moment, and the leader wakes itself for it. */
Test(service, writes_linger_on_a_busy_machine)
{
    struct bench *bench = bench_begin();
    bench->rig.turn.processors = (struct move_processors){.count = 2, .busy_percent = 100};
    bench->rig.cut = true;
    for (int i = 0; i < SHARD_LINGER_REQUESTS_MIN; i++)
        add(bench, put("a", "one"));
    send(bench);
    rig_run(&bench->rig, 10);
    uint64_t first = last_slot(bench), late = add(bench, put("b", "two"));
    send(bench);
    bench->rig.cut = false;
    for (int ms = 0; ms < 200 && rig_answer(&bench->rig, 1) == NULL; ms++)
        rig_turn(&bench->rig);
    rig_turn(&bench->rig);
    cr_assert(status_of(bench, 1) == WIRE_DONE && last_slot(bench) == first);
    uint64_t wake_at = shard_service_wake_at(bench->service, &bench->rig.clocks, bench->rig.now_ms);
    cr_assert(wake_at > bench->rig.now_ms && wake_at <= bench->rig.now_ms + SHARD_LINGER_MS_MAX);
    uint64_t later = add(bench, put("c", "three"));
    send(bench);
    rig_run(&bench->rig, 2 * SHARD_LINGER_MS_MAX);
    cr_assert(status_of(bench, late) == WIRE_DONE && status_of(bench, later) == WIRE_DONE);
    cr_assert_eq(last_slot(bench), first + 1);
    bench_end(bench);
}

/* Loses the first messages of a write, so that its round lasts until the leader sends them again. Returns how long. */
static uint64_t write_in_long_round(struct bench *bench)
{
    uint64_t began_ms = bench->rig.now_ms, number = add(bench, put("a", "far"));
    send(bench);
    bench->rig.cut = true;
    rig_run(&bench->rig, 10);
    bench->rig.cut = false;
    for (int ms = 0; ms < 200 && rig_answer(&bench->rig, number) == NULL; ms++)
        rig_turn(&bench->rig);
    cr_assert_eq(status_of(bench, number), WIRE_DONE);
    return bench->rig.now_ms - began_ms;
}

/* After a long round, a write waits only for a part of the next one, and the leader wakes itself for that. */
Test(service, entries_overlap_when_rounds_are_long)
{
    struct bench *bench = bench_begin();
    rig_run(&bench->rig, SHARD_QUICKEST_ROUND_AGE_MS);
    uint64_t round_ms = write_in_long_round(bench);
    uint64_t before = last_slot(bench);
    bench->rig.cut = true;
    for (int i = 0; i < 3; i++) {
        add(bench, put("a", "one"));
        send(bench);
        rig_turn(&bench->rig);
    }
    cr_assert_eq(last_slot(bench), before + 1);
    uint64_t wake_at = shard_service_wake_at(bench->service, &bench->rig.clocks, bench->rig.now_ms);
    cr_assert(wake_at > bench->rig.now_ms &&
              wake_at <= bench->rig.now_ms + round_ms / SHARD_OVERLAP_PARTS);
    rig_run(&bench->rig, wake_at - bench->rig.now_ms - 1);
    cr_assert_eq(last_slot(bench), before + 1);
    rig_turn(&bench->rig);
    cr_assert_eq(last_slot(bench), before + 2);
    bench->rig.cut = false;
    rig_run(&bench->rig, 200);
    for (uint64_t number = 1; number <= bench->number; number++)
        cr_assert_eq(status_of(bench, number), WIRE_DONE);
    bench_end(bench);
}

/* When the leader has no more room for writes, further ones get BUSY. The queued ones are executed. */
Test(service, too_much_that_waits_is_busy)
{
    enum { VALUE_SIZE = 1 << 20, WRITES = 8 };
    struct bench *bench = bench_begin();
    bench->rig.cut = true;
    char *value = calloc(1, VALUE_SIZE);
    memset(value, 'v', VALUE_SIZE - 1);
    uint64_t first = add(bench, put("a", "under way"));
    send(bench);
    rig_turn(&bench->rig);
    for (int i = 0; i < WRITES; i++) {
        add(bench, put("a", value));
        send(bench);
        rig_turn(&bench->rig);
    }
    cr_assert_eq(status_of(bench, first + 3 + 1), WIRE_BUSY, "one is under way, two in the gate");
    cr_assert_eq(status_of(bench, first + WRITES), WIRE_BUSY);
    bench->rig.cut = false;
    rig_run(&bench->rig, 200);
    for (uint64_t number = first; number <= first + 3; number++)
        cr_assert_eq(status_of(bench, number), WIRE_DONE);
    free(value);
    bench_end(bench);
}

/* While the pool is full, reads get BUSY and writes wait. */
Test(service, a_full_pool_lets_writes_wait)
{
    struct bench *bench = bench_begin();
    struct base_pool *pool = &bench->rig.pool;
    size_t room = pool->bytes_max - pool->bytes_used - sizeof(struct base_buffer);
    struct base_buffer *hog = base_buffer_new(pool, room);
    cr_assert_not_null(hog);
    uint64_t write = add(bench, put("a", "one")), read = add(bench, get("a"));
    send(bench);
    rig_turn(&bench->rig);
    cr_assert_null(rig_answer(&bench->rig, write));
    cr_assert_eq(status_of(bench, read), WIRE_BUSY);
    base_buffer_unref(hog);
    rig_run(&bench->rig, 20);
    cr_assert_eq(status_of(bench, write), WIRE_DONE);
    bench_end(bench);
}

/* When the leadership is lost, queued writes get NOT_LEADER, because they did nothing. A proposed
 * write gets NO_ANSWER, because the next leader may still find it. */
Test(service, queued_writes_are_refused_when_leadership_is_lost)
{
    struct bench *bench = bench_begin();
    bench->rig.cut = true;
    uint64_t proposed = add(bench, put("a", "one"));
    send(bench);
    rig_turn(&bench->rig);
    uint64_t waiting = add(bench, put("a", "two"));
    send(bench);
    rig_turn(&bench->rig);
    rig_depose(&bench->rig);
    rig_run(&bench->rig, 2);
    cr_assert_eq(status_of(bench, proposed), WIRE_NO_ANSWER);
    cr_assert_eq(status_of(bench, waiting), WIRE_NOT_LEADER);
    bench_end(bench);
}

/* Writes an entry with two large rows of a vnode that another group owns. */
static struct base_bytes chunk_write(struct bench *bench, uint32_t vnode,
                                     const struct move_copy *copy)
{
    static uint8_t value[VALUE_SIZE_MAX / 2 + 1024];
    struct move_entry entry = {.kind = MOVE_ENTRY_CHUNK, .vnode = vnode, .copy = *copy};
    size_t head = move_entry_size(&entry), size = head;
    for (int i = 0, rows = 0; rows < 2; i++) {
        char key[16];
        snprintf(key, sizeof(key), "k%d", i);
        if (ring_vnode(ring_token(base_bytes_text(key), VNODE_BITS), VNODE_BITS) != vnode)
            continue;
        const struct move_row row = {.key = base_bytes_text(key),
                                     .present = true,
                                     .version = 1,
                                     .value = base_bytes_of(value, sizeof(value))};
        move_row_write(&row, bench->message + size);
        size += move_row_size(&row);
        rows++;
    }
    entry.rows = base_bytes_of(bench->message + head, size - head);
    move_entry_write(&entry, bench->message);
    return base_bytes_of(bench->message, size);
}

/* A chunk of a moving vnode may be larger than any client's request, and waits in the same queue. A
 * lost leadership must drop it without an answer. */
Test(service, a_lost_leadership_drops_a_queued_chunk)
{
    vnodes_born--;
    struct bench *bench = bench_begin();
    const struct move_copy copy = {.order = 2,
                                   .epoch = 1,
                                   .generation = {.round = 1, .node = 9, .incarnation = 1},
                                   .number = 1};
    bench->rig.cut = true;
    add(bench, put("a", "one"));
    send(bench);
    rig_turn(&bench->rig);
    const struct move_message message = {.from = RIG_GROUP + 1,
                                         .to = RIG_GROUP,
                                         .vnode = vnodes_born,
                                         .copy = copy,
                                         .entry = chunk_write(bench, vnodes_born, &copy)};
    cr_assert_gt(message.entry.size, limits.request_size_max);
    cr_assert_eq(shard_service_move(bench->service, &message), TORC_OK);
    rig_turn(&bench->rig);
    rig_depose(&bench->rig);
    rig_run(&bench->rig, 2);
    cr_assert_not(shard_service_leads(bench->service));
    bench_end(bench);
}

/* A message may name a wrong number of requests. The service takes those that are there, up to that
 * number. */
Test(service, a_wrong_request_count_does_no_harm)
{
    struct bench *bench = bench_begin();
    uint64_t first = add(bench, put("a", "one"));
    send_claiming(bench, ROUTE, UINT32_MAX);
    rig_run(&bench->rig, 20);
    cr_assert_eq(status_of(bench, first), WIRE_DONE);
    uint64_t second = add(bench, put("a", "two")), third = add(bench, put("a", "three"));
    send_claiming(bench, ROUTE, 1);
    rig_run(&bench->rig, 20);
    cr_assert_eq(status_of(bench, second), WIRE_DONE);
    cr_assert_null(rig_answer(&bench->rig, third));
    bench->sequence = UINT64_MAX - 2;
    add(bench, put("a", "four"));
    send_claiming(bench, ROUTE, 1000);
    rig_run(&bench->rig, 20);
    cr_assert_eq(bench->rig.answer_count, 3);
    bench_end(bench);
}

/* A request that does not decode is refused, and the rest of its message is ignored. After one that
 * is only too large, the rest is taken. */
Test(service, unreadable_requests_are_refused)
{
    struct bench *bench = bench_begin();
    char key[100];
    memset(key, 'k', sizeof(key) - 1);
    key[sizeof(key) - 1] = '\0';
    uint64_t before = add(bench, put("a", "one")), large = add(bench, put(key, "one"));
    uint64_t after = add(bench, put("b", "two"));
    size_t bad_at = bench->size;
    uint64_t bad = add(bench, put("c", "three")), hidden = add(bench, put("d", "four"));
    bench->message[bad_at] = 99; /* An unknown version. */
    send(bench);
    rig_run(&bench->rig, 20);
    cr_assert_eq(status_of(bench, before), WIRE_DONE);
    cr_assert_eq(status_of(bench, large), WIRE_REFUSED);
    cr_assert_eq(rig_answer(&bench->rig, large)->detail, TORC_TOO_LARGE);
    cr_assert_eq(status_of(bench, after), WIRE_DONE);
    cr_assert_eq(status_of(bench, bad), WIRE_REFUSED);
    cr_assert_eq(rig_answer(&bench->rig, bad)->detail, TORC_MALFORMED);
    cr_assert_null(rig_answer(&bench->rig, hidden));
    bench_end(bench);
}

/* A request whose size field goes beyond the message is refused, and the rest of the message is
 * ignored.
 * */
Test(service, a_size_beyond_the_message_is_not_believed)
{
    const uint32_t sizes[] = {UINT32_MAX, limits.request_size_max + 1};
    for (size_t i = 0; i < 2; i++) {
        struct bench *bench = bench_begin();
        uint64_t before = add(bench, put("a", "one"));
        size_t large_at = bench->size;
        uint64_t large = add(bench, put("b", "two")), hidden = add(bench, put("c", "three"));
        base_put_le32(bench->message + large_at + 4, sizes[i]);
        send(bench);
        rig_run(&bench->rig, 20);
        cr_assert_eq(status_of(bench, before), WIRE_DONE);
        cr_assert_eq(status_of(bench, large), WIRE_REFUSED);
        cr_assert_eq(rig_answer(&bench->rig, large)->detail, TORC_TOO_LARGE);
        cr_assert_null(rig_answer(&bench->rig, hidden));
        bench_end(bench);
    }
}

/* Only the leader itself may make internal requests. From a client they are refused. */
Test(service, internal_requests_are_refused)
{
    struct bench *bench = bench_begin();
    bench->size = shard_tick_write(bench->message, MESSAGE_SIZE_MAX);
    bench->count = 1;
    send(bench);
    rig_run(&bench->rig, 20);
    cr_assert_eq(bench->rig.answer_count, 1);
    cr_assert_eq(bench->rig.answers[0].status, WIRE_REFUSED);
    bench_end(bench);
}

/* A request is refused while its last time is too far ahead, because its record would be kept for
 * too long. Later such a request is taken. */
Test(service, a_last_time_too_far_ahead_is_too_early)
{
    struct bench *bench = bench_begin();
    struct wire_op op = increment("n");
    add_until(bench, 7, 61000, &op);
    send_claiming(bench, 1, 1);
    rig_run(&bench->rig, 20);
    cr_assert_eq(status_of(bench, 7), WIRE_TOO_EARLY);
    rig_run(&bench->rig, 2000);
    add_until(bench, 8, 59500, &op);
    send_claiming(bench, 2, 1);
    rig_run(&bench->rig, 20);
    cr_assert_eq(status_of(bench, 8), WIRE_DONE);
    bench_end(bench);
}

/* If a request arrives again while it is under way, it runs once, and the last copy gets the
 * answer. A later copy gets the recorded answer. */
Test(service, a_retry_is_answered_where_it_came_from_last)
{
    struct bench *bench = bench_begin();
    struct wire_op op = increment("n");
    add_as(bench, 7, &op);
    add_as(bench, 7, &op);
    send_claiming(bench, 1, 2);
    add_as(bench, 7, &op);
    send_claiming(bench, 2, 1);
    rig_run(&bench->rig, 20);
    cr_assert_eq(status_of(bench, 7), WIRE_DONE);
    cr_assert_eq(rig_answer(&bench->rig, 7)->route, 2);
    add_as(bench, 7, &op);
    send_claiming(bench, 3, 1);
    rig_run(&bench->rig, 20);
    cr_assert_eq(bench->rig.answer_count, 2);
    cr_assert_eq(bench->rig.answers[1].route, 3);
    cr_assert_eq(bench->rig.answers[1].value, 1);
    bench_end(bench);
}

/* Writes that do not fit into one entry are spread over several. A write that fits into none is
 * refused.
 * */
Test(service, entries_are_bounded)
{
    static struct bench bench;
    enum { ENTRY_SIZE = 1000 };
    bench_init(&bench, 1 << 20, ENTRY_SIZE, 0 /* lease */);
    rig_lead(&bench.rig);
    rig_run(&bench.rig, 10);
    uint64_t records = bench.rig.records;
    char value[ENTRY_SIZE];
    memset(value, 'v', sizeof(value) - 1);
    value[sizeof(value) - 1] = '\0';
    uint64_t large = add(&bench, put("l", value));
    value[600] = '\0';
    uint64_t first = add(&bench, put("a", value)), second = add(&bench, put("b", value));
    uint64_t third = add(&bench, put("c", "small"));
    send(&bench);
    rig_run(&bench.rig, 20);
    cr_assert_eq(status_of(&bench, large), WIRE_REFUSED);
    cr_assert_eq(rig_answer(&bench.rig, large)->detail, TORC_TOO_LARGE);
    cr_assert_eq(status_of(&bench, first), WIRE_DONE);
    cr_assert_eq(status_of(&bench, second), WIRE_DONE);
    cr_assert_eq(status_of(&bench, third), WIRE_DONE);
    cr_assert_geq(bench.rig.records, records + 2);
    bench_end(&bench);
}

/* When the leadership is lost, a proposed write gets NO_ANSWER, because its outcome is unknown. A
 * read gets NOT_LEADER and can go to another node. */
Test(service, losing_leadership_gives_up_what_is_pending)
{
    struct bench *bench = bench_begin();
    bench->rig.cut = true;
    uint64_t write = add(bench, put("a", "one")), read = add(bench, get("a"));
    send(bench);
    rig_depose(&bench->rig);
    rig_run(&bench->rig, 2);
    cr_assert_eq(status_of(bench, write), WIRE_NO_ANSWER);
    cr_assert_eq(status_of(bench, read), WIRE_NOT_LEADER);
    bench_end(bench);
}

/* A replica may win and lose an election between two calls of shard_service_lead. A request that
 * arrives in between is still answered. */
Test(service, a_leadership_between_two_turns_answers_its_requests)
{
    struct bench *bench = bench_begin();
    rig_depose(&bench->rig);
    bench->rig.cut = false;
    bench->rig.lead = NULL;
    rig_lead(&bench->rig);
    uint64_t number = add(bench, put("a", "one"));
    bench->rig.cut = true;
    send(bench);
    rig_depose(&bench->rig);
    bench->rig.lead = lead;
    rig_run(&bench->rig, 2);
    cr_assert_eq(status_of(bench, number), WIRE_NOT_LEADER);
    bench_end(bench);
}

/* After the leadership is lost, reads get NOT_LEADER, even before shard_service_lead has noticed
 * it. */
Test(service, a_lost_leadership_refuses_reads)
{
    struct bench *bench = bench_begin();
    uint64_t before = add(bench, get("a"));
    bench->rig.cut = true;
    send(bench);
    bench->rig.lead = NULL;
    rig_depose(&bench->rig);
    rig_run(&bench->rig, 2);
    cr_assert_eq(status_of(bench, before), WIRE_NOT_LEADER);
    uint64_t after = add(bench, get("a"));
    send(bench);
    rig_run(&bench->rig, 2);
    cr_assert_eq(status_of(bench, after), WIRE_NOT_LEADER);
    bench->rig.lead = lead;
    rig_run(&bench->rig, 2);
    bench_end(bench);
}

/* A read of a damaged row is refused, together with the reads behind it in the same message. The
 * reads before it are answered. */
Test(service, a_read_of_a_damaged_row_is_refused)
{
    struct bench *bench = bench_begin();
    uint64_t token = ring_token(base_bytes_text("bad"), VNODE_BITS);
    uint8_t key[SHARD_KEY_DATA_SIZE + 3];
    shard_key_data_write(key, RIG_GROUP, token, base_bytes_text("bad"));
    struct store_batch *batch = store_batch_new(bench->rig.allocator);
    store_batch_put(batch, base_bytes_of(key, sizeof(key)), base_bytes_text("rubbish"));
    cr_assert_eq(store_kv_write(bench->rig.kv, batch), TORC_OK);
    store_batch_free(batch);
    uint64_t numbers[3] = {add(bench, get("a")), add(bench, get("bad")), add(bench, get("b"))};
    send(bench);
    rig_run(&bench->rig, 10);
    cr_assert_eq(status_of(bench, numbers[0]), WIRE_DONE);
    for (int i = 1; i < 3; i++) {
        cr_assert_eq(status_of(bench, numbers[i]), WIRE_REFUSED);
        cr_assert_eq(rig_answer(&bench->rig, numbers[i])->detail, TORC_DAMAGED);
    }
    bench_end(bench);
}

/* When a group stops, its pending requests are still answered. */
Test(service, a_stopped_group_answers)
{
    struct bench *bench = bench_begin();
    struct base_buffer *bad = base_buffer_copy(&bench->rig.pool, base_bytes_text("no entry"));
    cr_assert_eq(shard_group_propose(bench->rig.group, bad, bench->rig.now_ms), TORC_OK);
    base_buffer_unref(bad);
    uint64_t write = add(bench, put("a", "one")), read = add(bench, get("a"));
    send(bench);
    rig_run(&bench->rig, 20);
    cr_assert_neq(shard_group_trouble(bench->rig.group), TORC_OK);
    cr_assert_eq(status_of(bench, write), WIRE_NO_ANSWER);
    status_of(bench, read); /* It may have ended before the group stopped. */
    uint64_t later = add(bench, put("a", "one"));
    send(bench);
    rig_turn(&bench->rig);
    cr_assert_eq(status_of(bench, later), WIRE_NOT_LEADER);
    cr_assert_eq(rig_answer(&bench->rig, later)->detail, 0);
    cr_assert_eq(shard_service_wake_at(bench->service, &bench->rig.clocks, bench->rig.now_ms),
                 UINT64_MAX);
    bench_end(bench);
}

/* A key has expired, but the group's clock stands still without writes. A read of the key first
 * makes the leader move the clock with an entry. Then it finds nothing.
 * */
Test(service, a_read_of_an_expired_key_has_the_clock_moved)
{
    struct bench *bench = bench_begin();
    add(bench, put_for("k", 50));
    add(bench, put("other", "stays"));
    send(bench);
    rig_run(&bench->rig, 20);
    /* Without shard_service_lead nothing removes the expired key. */
    bench->rig.lead = NULL;
    rig_run(&bench->rig, 100);
    uint64_t other = add(bench, get("other")), number = add(bench, get("k"));
    send(bench);
    rig_run(&bench->rig, 5);
    cr_assert_eq(status_of(bench, other), WIRE_DONE);
    cr_assert_null(rig_answer(&bench->rig, number));
    cr_assert(shard_service_has_work(bench->service));
    bench->rig.lead = lead;
    rig_run(&bench->rig, 20);
    cr_assert_eq(status_of(bench, number), WIRE_DONE);
    cr_assert_eq(rig_answer(&bench->rig, number)->kind, WIRE_RESULT_NIL);
    bench_end(bench);
}

/* The leader sets a timer for the next expiry, and removes expired keys without a request. */
Test(service, expired_keys_are_removed)
{
    struct bench *bench = bench_begin();
    char key[16];
    for (int i = 0; i < 5; i++) {
        snprintf(key, sizeof(key), "k%d", i);
        add(bench, put_for(key, 50));
    }
    send(bench);
    rig_run(&bench->rig, 5);
    uint64_t wake_at = shard_service_wake_at(bench->service, &bench->rig.clocks, bench->rig.now_ms);
    cr_assert_gt(wake_at, bench->rig.now_ms + 10);
    cr_assert_leq(wake_at, bench->rig.now_ms + 60);
    rig_run(&bench->rig, 200);
    struct shard_machine_info info;
    shard_machine_info(shard_service_machine(bench->service), &info);
    cr_assert_eq(info.next_expiry_ms, 0);
    cr_assert_eq(shard_service_wake_at(bench->service, &bench->rig.clocks, bench->rig.now_ms),
                 UINT64_MAX);
    bench_end(bench);
}

/* While the state store refuses writes, requests get no answers, and the leader makes no entries
 * from the incomplete state. Afterwards every request is answered. */
Test(service, a_stalled_state_keeps_its_answers)
{
    struct bench *bench = bench_begin();
    add(bench, put_for("k", 20));
    send(bench);
    rig_run(&bench->rig, 10);
    bench->rig.lead =
        NULL; /* So the expired key still waits for its removal when the store stalls. */
    rig_run(&bench->rig, 30);
    store_sim_kv_faults_set(bench->rig.kv, (struct store_sim_kv_faults){.write_busy_ppm = 1000000});
    uint64_t write = add(bench, put("a", "one"));
    send(bench);
    bench->rig.lead = lead;
    rig_run(&bench->rig, 10);
    uint64_t read = add(bench, get("a"));
    send(bench);
    rig_run(&bench->rig, 100);
    cr_assert(shard_group_is_stalled(bench->rig.group));
    cr_assert_null(rig_answer(&bench->rig, write));
    cr_assert_null(rig_answer(&bench->rig, read));
    store_sim_kv_faults_set(bench->rig.kv, (struct store_sim_kv_faults){0});
    rig_run(&bench->rig, 50);
    cr_assert_eq(status_of(bench, write), WIRE_DONE);
    cr_assert_eq(status_of(bench, read), WIRE_DONE);
    cr_assert_eq(rig_answer(&bench->rig, read)->kind, WIRE_RESULT_BYTES);
    bench_end(bench);
}

/* Large answers are spread over several messages and turns, which have maximum sizes. */
Test(service, large_answers_are_spread)
{
    struct bench *bench = bench_begin();
    char *value = base_alloc(bench->rig.allocator, VALUE_SIZE_MAX);
    memset(value, 'v', VALUE_SIZE_MAX - 1);
    value[VALUE_SIZE_MAX - 1] = '\0';
    uint64_t write = add(bench, put("large", value));
    base_free(bench->rig.allocator, value, VALUE_SIZE_MAX);
    send(bench);
    rig_run(&bench->rig, 300);
    cr_assert_eq(status_of(bench, write), WIRE_DONE);
    enum { READS = 40 };
    uint64_t first = bench->number + 1, messages = bench->rig.reply_count;
    for (int i = 0; i < READS; i++)
        add(bench, get("large"));
    send(bench);
    size_t most = 0;
    for (int i = 0; i < 300; i++) {
        size_t before = bench->rig.answer_count;
        rig_turn(&bench->rig);
        if (bench->rig.answer_count - before > most)
            most = bench->rig.answer_count - before;
    }
    for (uint64_t i = 0; i < READS; i++)
        cr_assert_eq(status_of(bench, first + i), WIRE_DONE);
    cr_assert_leq(most * VALUE_SIZE_MAX, SHARD_REPLIES_BYTES_MAX + 2 * VALUE_SIZE_MAX);
    cr_assert_eq(bench->rig.reply_count - messages, READS);
    bench_end(bench);
}

/* Credit is a total for each requester: the requests that it has sent, and room for more. */
Test(service, credit_follows_what_was_sent)
{
    struct bench *bench = bench_begin();
    cr_assert_eq(shard_service_credit(bench->service, ROUTE), 4);
    shard_service_heard(bench->service, ROUTE, 100);
    shard_service_heard(bench->service, ROUTE, 50);
    cr_assert_eq(shard_service_credit(bench->service, ROUTE), 104);
    shard_service_heard(bench->service, ROUTE, UINT64_MAX);
    cr_assert_eq(shard_service_credit(bench->service, ROUTE), UINT64_MAX);
    for (uint64_t route = 100; route < 100 + 2 * SHARD_SERVICE_ROUTES_MAX; route++)
        shard_service_heard(bench->service, route, 10);
    cr_assert_eq(shard_service_credit(bench->service, ROUTE), UINT64_MAX);
    cr_assert_eq(shard_service_credit(bench->service, 98 + SHARD_SERVICE_ROUTES_MAX), 14);
    cr_assert_eq(shard_service_credit(bench->service, 99 + SHARD_SERVICE_ROUTES_MAX), 4);
    shard_service_forget(bench->service, ROUTE);
    cr_assert_eq(shard_service_credit(bench->service, ROUTE), 4);
    bench_end(bench);
}

static struct bench *bench_begin_leased(void)
{
    static struct bench bench;
    bench_init(&bench, 8 << 20, 1 << 21, LEASE_MS);
    rig_lead(&bench.rig);
    rig_run(&bench.rig, 2 * LEASE_MS);
    return &bench;
}

/* With a valid lease the leader answers a read alone. Without one it needs a majority. */
Test(service, a_read_under_a_lease_asks_nobody)
{
    struct bench *bench = bench_begin_leased();
    bench->rig.cut = true;
    uint64_t early = add(bench, get("a"));
    send(bench);
    rig_turn(&bench->rig);
    cr_assert_eq(status_of(bench, early), WIRE_DONE);
    rig_run(&bench->rig, LEASE_MS);
    uint64_t late = add(bench, get("a"));
    send(bench);
    rig_run(&bench->rig, 5);
    cr_assert_null(rig_answer(&bench->rig, late));
    bench->rig.cut = false;
    rig_run(&bench->rig, 200);
    cr_assert_eq(status_of(bench, late), WIRE_DONE);
    bench_end(bench);
}

/* If the process stands still and the lease expires before a read is answered, the read needs a
 * majority.
 * */
Test(service, a_lease_that_ran_out_meanwhile_is_none)
{
    struct bench *bench = bench_begin_leased();
    uint64_t read = add(bench, get("a"));
    send(bench);
    bench->rig.cut = true;
    bench->rig.now_ms += LEASE_MS;
    rig_run(&bench->rig, 5);
    cr_assert_null(rig_answer(&bench->rig, read));
    bench->rig.cut = false;
    rig_run(&bench->rig, 200);
    cr_assert_eq(status_of(bench, read), WIRE_DONE);
    bench_end(bench);
}

/* A read may ask for a quorum in a group that uses leases. Other reads of the same message use the
 * lease.
 * */
Test(service, a_read_may_want_a_quorum)
{
    static struct bench bench;
    bench_init(&bench, 8 << 20, 1 << 21, LEASE_MS);
    rig_lead(&bench.rig);
    rig_run(&bench.rig, 10);
    bench.rig.cut = true;
    uint64_t by_lease = add(&bench, get("a"));
    uint64_t by_quorum = add_read(&bench, "a", WIRE_REQUEST_QUORUM, 0);
    send(&bench);
    rig_run(&bench.rig, 1);
    cr_assert_eq(status_of(&bench, by_lease), WIRE_DONE);
    cr_assert_null(rig_answer(&bench.rig, by_quorum), "the leader is cut off from the others");
    bench.rig.cut = false;
    rig_run(&bench.rig, 200);
    cr_assert_eq(status_of(&bench, by_quorum), WIRE_DONE);
    bench_end(&bench);
}

/* A STALE read is answered at once if the state is new enough. Otherwise it becomes an ordinary
 * read. */
Test(service, stale_reads_have_a_bound)
{
    struct bench *bench = bench_begin();
    rig_run(&bench->rig, 500);
    bench->rig.cut = true;
    rig_run(&bench->rig, 50);
    uint64_t young = add_read(bench, "a", WIRE_REQUEST_STALE, 10000);
    uint64_t old = add_read(bench, "a", WIRE_REQUEST_STALE, 5);
    send(bench);
    rig_turn(&bench->rig);
    cr_assert_eq(status_of(bench, young), WIRE_DONE);
    cr_assert_null(rig_answer(&bench->rig, old), "it waits for a quorum");
    bench->rig.cut = false;
    rig_run(&bench->rig, 200);
    cr_assert_eq(status_of(bench, old), WIRE_DONE);
    bench_end(bench);
}

/* A replica that does not know the age of its state refuses STALE reads. */
Test(service, a_state_of_unknown_age_answers_nothing)
{
    static struct bench bench;
    bench_init(&bench, 1 << 20, 1 << 20, 0 /* lease */);
    uint64_t number = add_read(&bench, "a", WIRE_REQUEST_STALE, UINT64_MAX);
    send(&bench);
    rig_run(&bench.rig, 1);
    cr_assert_eq(status_of(&bench, number), WIRE_NOT_LEADER);
    bench_end(&bench);
}

/* When the answers of a turn have reached their maximum size, further STALE reads get BUSY. */
Test(service, stale_reads_are_bounded_too)
{
    struct bench *bench = bench_begin();
    static char value[VALUE_SIZE_MAX + 1];
    memset(value, 'v', VALUE_SIZE_MAX);
    add(bench, put("a", value));
    send(bench);
    rig_run(&bench->rig, 500);
    size_t first = bench->number + 1, done = 0, busy = 0;
    for (int i = 0; i < 40; i++)
        add_read(bench, "a", WIRE_REQUEST_STALE, 10000);
    send(bench);
    rig_turn(&bench->rig);
    for (uint64_t number = first; number <= bench->number; number++) {
        done += status_of(bench, number) == WIRE_DONE;
        busy += status_of(bench, number) == WIRE_BUSY;
    }
    cr_assert(done > 0 && busy > 0 && done + busy == 40);
    bench_end(bench);
}

/* The other two of three nodes have clocks that are so far ahead. */
static void hear_peers(struct bench *bench, uint64_t ahead_ms)
{
    struct rig *rig = &bench->rig;
    rig->clocks.machine_count = 3;
    for (uint32_t node = 2; node <= 3; node++)
        shard_clocks_heard(&rig->clocks, node, rig->now_ms + RIG_WALL_MS + ahead_ms, rig->now_ms);
}

Test(service, a_leader_without_the_time_refuses_only_expiries)
{
    struct bench *bench = bench_begin();
    bench->rig.clocks.machine_count = 3;
    uint64_t timed = add(bench, put_for("a", 1000)), plain = add(bench, put("b", "one"));
    send(bench);
    rig_run(&bench->rig, 20);
    cr_assert_eq(status_of(bench, timed), WIRE_TOO_EARLY);
    cr_assert_eq(rig_answer(&bench->rig, timed)->detail, WIRE_NO_TIME);
    cr_assert_eq(status_of(bench, plain), WIRE_DONE);
    hear_peers(bench, 0);
    timed = add(bench, put_for("a", 1000));
    send(bench);
    rig_run(&bench->rig, 20);
    cr_assert_eq(status_of(bench, timed), WIRE_DONE);
    bench_end(bench);
}

/* The group's clock is ahead, and a full entry gives the last writes back. */
Test(service, an_expiry_is_converted_only_once)
{
    enum { AHEAD_MS = 10000, LIFE_MS = 60000 };
    static const char *const keys[] = {"a", "b", "c", "d", "e"};
    static uint8_t value[3000];
    work_max = 4096;
    struct bench *bench = bench_begin();
    hear_peers(bench, AHEAD_MS);
    add(bench, put("ahead", "one"));
    send(bench);
    rig_run(&bench->rig, 20);
    hear_peers(bench, 0);
    rig_run(&bench->rig, 1100);
    hear_peers(bench, 0);
    uint64_t expiry_ms = bench->rig.now_ms + RIG_WALL_MS + LIFE_MS;
    for (size_t i = 0; i < 5; i++)
        add(bench, (struct wire_op){.type = WIRE_OP_PUT,
                                    .expiry_mode = WIRE_EXPIRY_ABSOLUTE,
                                    .b = expiry_ms,
                                    .key = base_bytes_text(keys[i]),
                                    .value = base_bytes_of(value, sizeof(value))});
    send(bench);
    rig_run(&bench->rig, 50);
    struct shard_machine_info info;
    shard_machine_info(shard_service_machine(bench->service), &info);
    cr_assert_gt(info.counters.deferred, 0);
    for (size_t i = 0; i < 5; i++) {
        uint64_t read = add(bench, get(keys[i]));
        send(bench);
        rig_run(&bench->rig, 20);
        cr_assert_gt(rig_answer(&bench->rig, read)->value, expiry_ms + AHEAD_MS / 2);
        cr_assert_leq(rig_answer(&bench->rig, read)->value, expiry_ms + AHEAD_MS);
    }
    bench_end(bench);
}
