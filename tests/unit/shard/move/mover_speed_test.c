#include "shard/move/mover.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "lib/base/prng.h"
#include "tests/lib/slowdown.h"

/*
 * Times the movers of two groups with the preset configuration, on simulated time. Group 1 gives
 * all its vnodes to group 2. Each log applies an entry after a fixed time; nothing else takes time.
 * The map never changes, and nothing fails: mover_test.c has the faults.
 */

enum { VNODES_MAX = 8192, KEY_SIZE = 16, VALUE_MAX = 1024, QUEUE_MAX = 1024, ENTRY_MAX = 16 << 20 };

enum { ANSWERS_MAX = 4096, CLIENTS = 5000 /* Each waits for the answer to its write. */ };

struct setup {
    uint32_t vnodes, keys /* in each vnode */, value_size;
    uint32_t trip_ms; /* The destination acknowledges a chunk after this time. */
    uint32_t writes_per_ms;
    uint64_t limit;
    /* Odd vnodes are to go to group 3 instead, which takes none of them. THIRD_OFFERS_ONLY: it accepts
     * offers, and then acknowledges no rows. THIRD_STUCK: the same, but it answers each chunk.
     * THIRD_NO_COUNTS: it takes vnodes, and never tells its count. THIRD_ACCEPTS: it
     * acknowledges rows, and never takes a sealed vnode. */
    enum {
        THIRD_NONE,
        THIRD_FULL,
        THIRD_SILENT,
        THIRD_OFFERS_ONLY,
        THIRD_STUCK,
        THIRD_NO_COUNTS,
        THIRD_ACCEPTS
    } third;
    /* If not 0: so many groups from 3 on behave so. Each is to get an equal run of the first half of
     * the vnodes. */
    uint32_t third_count;
};

struct item { /* An entry that is not applied yet. */
    uint64_t due_ms;
    uint8_t *bytes;
    size_t size;
};

struct group {
    struct move_mover *mover;
    struct move_mover_history history;
    struct move_vnode logs[VNODES_MAX];
    uint32_t *versions; /* One for each key. Clients write only at the source. */
    struct item queue[QUEUE_MAX];
    size_t applied, proposed;
    uint32_t log_ms;
    bool stopped;
};

static struct world {
    struct setup setup;
    struct group from, to;
    struct base_prng prng;
    uint64_t now_ms;
    uint32_t writes_held, writes_proposed;
    uint64_t written_ms, held_ms_max; /* When writes were last proposed, and their longest wait. */
    struct item seals[VNODES_MAX];
    uint32_t arrived, deleted;
    uint64_t sent_bytes, open_max, outage_ms_max;
    struct move_message answers[ANSWERS_MAX]; /* Delivered after the turn. */
    size_t answer_count;
    uint32_t scans, scans_max; /* Snapshots that are open now, and at most. */
    bool is_timed;
    clock_t turn_max; /* The processor time of the longest turn. */
} world;

/* ---- Callbacks of struct move_group ---- */

static const struct move_vnode *group_vnode(void *context, uint32_t vnode)
{
    return &((struct group *)context)->logs[vnode];
}

static struct move_wish group_wish(void *context, uint32_t vnode)
{
    (void)context;
    uint32_t target = world.setup.third != THIRD_NONE && vnode % 2 == 1 ? 3 : 2;
    uint32_t half = world.setup.vnodes / 2;
    if (world.setup.third_count > 0)
        target = vnode < half ? 3 + vnode * world.setup.third_count / half : 2;
    return (struct move_wish){.target = target, .order = 2, .epoch = 1};
}

static struct move_row row_of(uint8_t key[KEY_SIZE], uint32_t index, uint32_t version)
{
    static const uint8_t value[VALUE_MAX];
    base_put_le32(key, index);
    return (struct move_row){.key = base_bytes_of(key, KEY_SIZE),
                             .present = true,
                             .version = 1 + version,
                             .value = base_bytes_of(value, world.setup.value_size)};
}

struct scan {
    uint32_t first, next;
    uint8_t key[KEY_SIZE];
    uint32_t versions[];
};

static void *group_scan(void *context, uint32_t vnode)
{
    size_t size = world.setup.keys * sizeof(uint32_t);
    struct scan *scan = calloc(1, sizeof(*scan) + size);
    scan->first = vnode * world.setup.keys;
    if (++world.scans > world.scans_max)
        world.scans_max = world.scans;
    memcpy(scan->versions, ((struct group *)context)->versions + scan->first, size);
    return scan;
}

static void group_scan_end(void *scan)
{
    world.scans--;
    free(scan);
}

static enum torc_status group_scan_next(void *context, struct move_row *ret_row)
{
    struct scan *scan = context;
    if (scan->next == world.setup.keys)
        return TORC_NOT_FOUND;
    *ret_row = row_of(scan->key, scan->first + scan->next, scan->versions[scan->next]);
    scan->next++;
    return TORC_OK;
}

static enum torc_status group_row(void *context, struct base_bytes key, struct move_row *ret_row)
{
    static uint8_t own[KEY_SIZE];
    uint32_t index = base_get_le32(key.data);
    *ret_row = row_of(own, index, ((struct group *)context)->versions[index]);
    return TORC_OK;
}

/* All rows are in memory, so the group serves as the hold. */
static void *group_hold(void *context)
{
    return context;
}

static size_t group_ask(void *hold, struct base_bytes key)
{
    struct move_row row;
    cr_assert_eq(group_row(hold, key, &row), TORC_OK);
    return move_row_size(&row);
}

static bool group_has_come(void *hold)
{
    return hold != NULL;
}

static void group_hold_end(void *hold)
{
    (void)hold;
}

static struct move_entry entry_of(struct item item)
{
    struct move_entry entry;
    cr_assert_eq(move_entry_read(base_bytes_of(item.bytes, item.size), &entry), TORC_OK);
    return entry;
}

static enum torc_status group_open_keys(void *context, uint32_t vnode, struct base_bytes *ret_rows)
{
    (void)context;
    *ret_rows = entry_of(world.seals[vnode]).rows;
    return TORC_OK;
}

static bool group_record(void *context, uint32_t vnode, size_t *cursor, struct move_record *ret)
{
    (void)context, (void)vnode, (void)cursor, (void)ret;
    return false;
}

static uint16_t group_expired_ms(void *context, uint32_t vnode)
{
    (void)context, (void)vnode;
    return 0;
}

static uint64_t group_clock(void *context)
{
    (void)context;
    return UINT32_MAX;
}

static uint64_t group_deleted(void *context, uint32_t vnode)
{
    (void)context, (void)vnode;
    return 0;
}

static bool group_is_locked(void *context, uint32_t vnode)
{
    (void)context, (void)vnode;
    return false;
}

static void group_watch(void *context, uint32_t vnode, bool watched)
{
    (void)context, (void)vnode, (void)watched; /* The mover hears of all writes. */
}

/* ---- Logs ---- */

static bool propose(void *context, struct base_bytes entry)
{
    struct group *group = context;
    if (group->proposed - group->applied == QUEUE_MAX)
        return false;
    uint8_t *bytes = memcpy(malloc(entry.size), entry.data, entry.size);
    group->queue[group->proposed++ % QUEUE_MAX] =
        (struct item){world.now_ms + group->log_ms, bytes, entry.size};
    return true;
}

static void third_receive(const struct move_message *message)
{
    struct move_message answer = {.from = message->to,
                                  .to = 1,
                                  .vnode = message->vnode,
                                  .copy = message->copy,
                                  .is_answer = true,
                                  .answer = MOVE_ANSWER_TAKING,
                                  .chunks = 1};
    struct move_entry entry;
    unsigned third = world.setup.third;
    if (third == THIRD_SILENT || move_entry_read(message->entry, &entry) != TORC_OK ||
        (third == THIRD_OFFERS_ONLY && entry.number > 0) ||
        (third == THIRD_ACCEPTS && entry.kind != MOVE_ENTRY_CHUNK))
        return;
    if (third == THIRD_FULL) {
        answer.answer = MOVE_ANSWER_UNKNOWN;
        answer.obstacle = MOVE_OBSTACLE_DISK_FULL;
        answer.chunks = 0;
    } else if (entry.kind == MOVE_ENTRY_ACTIVATE) {
        answer.answer = MOVE_ANSWER_ACTIVATED;
        answer.counting = MOVE_COUNTING_ON;
    } else if (third >= THIRD_NO_COUNTS) {
        answer.chunks = entry.number + 1;
    }
    world.answers[world.answer_count++] = answer;
    cr_assert_lt(world.answer_count, ANSWERS_MAX);
}

static void send(void *context, const struct move_message *message)
{
    if (message->to >= 3) {
        third_receive(message);
        return;
    }
    struct group *other = context == &world.from ? &world.to : &world.from;
    world.sent_bytes += message->entry.size;
    cr_assert_eq(move_mover_receive(other->mover, message), TORC_OK);
}

static void raise_to(uint64_t *max, uint64_t value)
{
    *max = value > *max ? value : *max;
}

static void apply(struct group *group, struct item item)
{
    struct move_entry entry = entry_of(item);
    struct move_vnode *log = &group->logs[entry.vnode];
    struct move_row row;
    uint64_t rows = 0;
    for (size_t cursor = 0; move_row_next(entry.rows, &cursor, &row); rows++) {
        if (row.present)
            group->versions[base_get_le32(row.key.data)] = (uint32_t)row.version - 1;
    }
    if (entry.kind == MOVE_ENTRY_CHUNK) {
        cr_assert(move_vnode_chunk(log, &entry.copy, entry.number) || entry.number == 0);
    } else if (entry.kind == MOVE_ENTRY_FINAL) {
        cr_assert(move_vnode_final(log, &entry.copy, entry.sender, entry.number));
    } else if (entry.kind == MOVE_ENTRY_SEAL) {
        cr_assert(move_vnode_seal(log, &entry.copy, entry.to));
        raise_to(&world.open_max, rows);
        world.seals[entry.vnode] = item;
        item.bytes = NULL;
    } else if (entry.kind == MOVE_ENTRY_ACTIVATE) {
        cr_assert(move_vnode_activate(log, &entry.copy, entry.sender, entry.number));
        raise_to(&world.outage_ms_max, world.now_ms - world.seals[entry.vnode].due_ms);
        uint32_t first = entry.vnode * world.setup.keys;
        cr_assert_arr_eq(world.from.versions + first, world.to.versions + first,
                         world.setup.keys * sizeof(uint32_t), "the copy lacks a write");
        world.arrived++;
    } else if (entry.kind == MOVE_ENTRY_ACTIVATED) {
        move_vnode_activated(log, &entry.copy);
    } else {
        cr_assert_eq(entry.kind, MOVE_ENTRY_DELETE);
        move_vnode_deleted(log);
        world.deleted++;
    }
    move_mover_applied(group->mover, entry.vnode);
    free(item.bytes);
}

static void writes_apply(void)
{
    uint8_t key[KEY_SIZE] = {0};
    if (world.writes_proposed > 0)
        move_mover_wrote(world.from.mover, world.setup.trip_ms); /* Both groups are as far apart. */
    for (; world.writes_proposed > 0; world.writes_proposed--) {
        uint32_t keys = world.setup.keys;
        uint32_t index = (uint32_t)base_prng_range(&world.prng, 0, world.setup.vnodes * keys - 1);
        if (world.from.logs[index / keys].state != MOVE_OWNED)
            continue;
        world.from.versions[index]++;
        base_put_le32(key, index);
        move_mover_written(world.from.mover, index / keys, base_bytes_of(key, KEY_SIZE));
    }
}

/* ---- The world ---- */

static void group_begin(struct group *group, uint32_t id, uint32_t log_ms)
{
    const struct move_mover_config config = move_mover_preset(id, world.setup.vnodes, ENTRY_MAX);
    const struct move_group calls = {
        .vnode = group_vnode,
        .wish = group_wish,
        .scan = group_scan,
        .scan_next = group_scan_next,
        .scan_end = group_scan_end,
        .row = group_row,
        .hold = group_hold,
        .ask = group_ask,
        .has_come = group_has_come,
        .hold_end = group_hold_end,
        .open_keys = group_open_keys,
        .record = group_record,
        .expired_ms = group_expired_ms,
        .clock = group_clock,
        .deleted = group_deleted,
        .is_locked = group_is_locked,
        .watch = group_watch,
        .context = group,
    };
    group->log_ms = log_ms;
    group->versions = calloc((size_t)world.setup.vnodes * world.setup.keys, sizeof(uint32_t));
    group->mover =
        move_mover_new(&config, &calls, &group->history, (struct base_generation){1, id, 1},
                       world.now_ms, base_allocator_system());
}

static void group_end(struct group *group)
{
    move_mover_free(group->mover);
    free(group->versions);
    while (group->applied < group->proposed)
        free(group->queue[group->applied++ % QUEUE_MAX].bytes);
}

static void world_begin(struct setup setup)
{
    world = (struct world){.setup = setup, .prng = base_prng_seeded(1)};
    world.writes_proposed = setup.writes_per_ms;
    for (uint32_t v = 0; v < setup.vnodes; v++)
        world.from.logs[v] = (struct move_vnode){.state = MOVE_OWNED, .epoch = 1};
    group_begin(&world.from, 1, 1 /* log_ms */);
    group_begin(&world.to, 2, setup.trip_ms);
}

static void world_end(void)
{
    group_end(&world.from);
    group_end(&world.to);
    for (uint32_t v = 0; v < VNODES_MAX; v++)
        free(world.seals[v].bytes);
}

static void group_apply(struct group *group)
{
    while (group->applied < group->proposed &&
           group->queue[group->applied % QUEUE_MAX].due_ms <= world.now_ms)
        apply(group, group->queue[group->applied++ % QUEUE_MAX]);
}

/* Returns false if no turn was due. */
static bool group_turn(struct group *group)
{
    if (group->stopped || move_mover_wake_at(group->mover) > world.now_ms)
        return false;
    const struct move_turn turn = {
        .now_ms = world.now_ms,
        .quiet = group->applied == group->proposed,
        .bytes_max = world.setup.limit,
        .processors = {.count = 8},
        .request_ms = world.setup.writes_per_ms > 0 ? world.now_ms : 0,
        .propose = propose,
        .propose_next = propose,
        .send = send,
        .context = group,
    };
    clock_t began = world.is_timed ? clock() : 0;
    move_mover_turn(group->mover, &turn);
    if (world.is_timed && clock() - began > world.turn_max)
        world.turn_max = clock() - began;
    for (size_t i = 0; i < world.answer_count; i++)
        cr_assert_eq(move_mover_receive(world.from.mover, &world.answers[i]), TORC_OK);
    world.answer_count = 0;
    return true;
}

static void step(void)
{
    world.now_ms++;
    group_apply(&world.from);
    group_apply(&world.to);
    writes_apply();
    for (int turns = 0; group_turn(&world.to) || group_turn(&world.from); turns++)
        cr_assert_lt(turns, 2000, "a mover never sleeps");
    if (world.writes_held < CLIENTS)
        world.writes_held += world.setup.writes_per_ms;
    if (!move_mover_holds_writes(world.from.mover)) {
        raise_to(&world.held_ms_max, world.now_ms - world.written_ms);
        world.written_ms = world.now_ms;
        world.writes_proposed = world.writes_held;
        world.writes_held = 0;
    }
}

/* Runs until *count includes all vnodes. Returns false if that takes longer than `ms`. */
static bool run_until_all(const uint32_t *count, uint64_t ms)
{
    for (; ms > 0 && *count < world.setup.vnodes; ms--)
        step();
    return *count == world.setup.vnodes;
}

/* ---- Tests ---- */

/* Without a limit comparisons wait, and the next copy begins without them and without a new map. */
Test(mover_speed, the_next_copy_begins_when_one_has_arrived)
{
    world_begin((struct setup){64, 10, 100, .trip_ms = 2, .limit = MOVE_PACE_UNLIMITED});
    cr_assert(run_until_all(&world.arrived, 200));
    cr_assert_eq(world.from.history.counters.compared, 0);
    cr_assert(run_until_all(&world.deleted, 4000));
    cr_assert_eq(world.from.history.counters.compared, 64);
    world_end();
}

/* All postponed comparisons begin in one turn. If that turn takes as long as an election timeout, the
 * group loses its leader, and with it the counts. */
Test(mover_speed, thousands_of_postponed_comparisons_do_not_stall_the_leader)
{
    world_begin((struct setup){VNODES_MAX, 1, 8, .trip_ms = 1, .limit = MOVE_PACE_UNLIMITED});
    cr_assert(run_until_all(&world.arrived, 20000));
    world.is_timed = true;
    while (world.from.history.counters.compared < VNODES_MAX && world.now_ms < 60000)
        step();
    cr_assert_eq(world.from.history.counters.compared, VNODES_MAX);
    cr_assert_lt(world.turn_max, CLOCKS_PER_SEC / 10 * TEST_SLOWDOWN, "%ld us",
                 (long)world.turn_max);
    world_end();
}

/* Vnodes for a group that takes none must not occupy the places of all copies. Their status has a reason,
 * and does not show progress. */
Test(mover_speed, a_stalled_destination_holds_up_no_other)
{
    for (unsigned third = THIRD_FULL; third <= THIRD_SILENT; third++) {
        struct move_status status;
        world_begin((struct setup){512, 10, 100, 2, .limit = MOVE_PACE_UNLIMITED, .third = third});
        cr_assert_not(run_until_all(&world.arrived, 2500));
        cr_expect_eq(world.arrived, 256, "case %u: %u have arrived", third, world.arrived);
        for (struct move_cursor at = {0}; move_mover_status(world.from.mover, &at, &status);)
            cr_assert(status.to != 3 ||
                      (status.obstacle != WIRE_TROUBLE_NONE && status.sent_bytes == 0));
        world_end();
    }
}

/* Some copies to a silent group have sent nothing, because others fill the window. They are stalled
 * too: they leave their places to other groups, and their status has a reason. */
Test(mover_speed, copies_that_wait_for_a_silent_group_hold_up_no_other)
{
    struct move_status status;
    uint32_t most = 0;
    world_begin((struct setup){256, 600, 1000, 2, .limit = MOVE_PACE_UNLIMITED,
                               .third = THIRD_OFFERS_ONLY});
    while (world.arrived < 128 && world.now_ms < 3000) {
        uint32_t at_once = 0;
        step();
        for (struct move_cursor at = {0}; move_mover_status(world.from.mover, &at, &status);)
            at_once += status.to == 2 && status.state == MOVE_OWNED;
        most = world.now_ms > 500 && at_once > most ? at_once : most;
    }
    cr_expect_eq(world.arrived, 128);
    cr_expect_geq(most, 8);
    for (struct move_cursor at = {0}; move_mover_status(world.from.mover, &at, &status);)
        cr_assert(status.to != 3 || status.obstacle != WIRE_TROUBLE_NONE);
    world_end();
}

/* The stalled groups come first, so the source has copies to all of them before it reaches group 2.
 * It needs about a second to find each of them stalled. */
Test(mover_speed, many_stalled_destinations_hold_up_no_other)
{
    static const uint32_t counts[] = {4, 40};
    for (unsigned third = THIRD_FULL; third <= THIRD_ACCEPTS; third++) {
        for (size_t i = 0; i < 2; i++) {
            uint32_t half = counts[i] * 10;
            world_begin((struct setup){2 * half, 2, 100, 2, .limit = 16 << 20, .third = third,
                                       .third_count = counts[i]});
            while (world.deleted < half && world.now_ms < 3000 + 1200 * counts[i])
                step();
            cr_expect_eq(world.deleted, half, "case %u, %u groups: %u", third, counts[i],
                         world.deleted);
            world_end();
        }
    }
}

/* Under a tight limit, new offers to full disks would take the budget of the other copies. */
Test(mover_speed, offers_to_full_disks_are_not_renewed)
{
    world_begin((struct setup){128, 2, 100, 2, .limit = MOVE_PACE_UNLIMITED, .third = THIRD_FULL,
                               .third_count = 8});
    cr_assert_not(run_until_all(&world.arrived, 1000));
    uint64_t copies = world.from.history.counters.copies;
    cr_assert_not(run_until_all(&world.arrived, 20000));
    cr_assert_eq(world.from.history.counters.copies, copies);
    world_end();
}

/* Neither while many destinations are stalled, nor when all of them answer again at once. */
Test(mover_speed, stalled_destinations_hold_few_snapshots)
{
    world_begin((struct setup){256, 1000, 1000, 2, .limit = MOVE_PACE_UNLIMITED,
                               .third = THIRD_SILENT, .third_count = 16});
    world.to.stopped = true;
    cr_assert_not(run_until_all(&world.arrived, 16000));
    cr_assert_geq(world.from.history.counters.copies, 128);
    world.setup.third = THIRD_OFFERS_ONLY;
    cr_assert_not(run_until_all(&world.arrived, 5000));
    cr_assert_geq(world.scans_max, MOVE_OFFERS_MAX);
    cr_assert_leq(world.scans_max, 2 * MOVE_OFFERS_MAX + 16);
    move_mover_check(world.from.mover);
    world_end();
}

/* More chunks would only wait at the destination, which drops them when its queue is full. */
Test(mover_speed, the_copies_to_one_group_share_a_window)
{
    const struct move_mover_config config = move_mover_preset(1, 16, ENTRY_MAX);
    world_begin((struct setup){16, 2000, 1000, .trip_ms = 50, .limit = MOVE_PACE_UNLIMITED});
    cr_assert_not(run_until_all(&world.arrived, 75)); /* No rows are acknowledged yet. */
    cr_assert_geq(world.sent_bytes, config.group_window_bytes);
    cr_assert_lt(world.sent_bytes, config.group_window_bytes + 2 * config.chunk_bytes);
    cr_assert(run_until_all(&world.arrived, 5000));
    world_end();
}

/* The first vnode arrives when the budget has paid for it, not after all the others. */
Test(mover_speed, a_paced_copy_ends_before_others_take_the_budget)
{
    world_begin((struct setup){16, 1000, 1000, .trip_ms = 2, .limit = 1 << 20});
    cr_assert_not(run_until_all(&world.arrived, 1200));
    cr_assert_eq(world.to.logs[0].state, MOVE_OWNED);
    cr_assert_leq(world.from.history.counters.copies, 2);
    world_end();
}

/* A source that falls silent in the middle of a copy postpones the destination's work for 30 s. */
Test(mover_speed, a_silent_source_does_not_postpone_work_for_ever)
{
    world_begin((struct setup){1, 10000, 1000, .trip_ms = 2, .limit = MOVE_PACE_UNLIMITED});
    cr_assert_not(run_until_all(&world.arrived, 5));
    world.from.stopped = true;
    cr_assert_not(run_until_all(&world.arrived, 29000));
    cr_assert_neq(move_mover_wake_at(world.to.mover), UINT64_MAX);
    cr_assert_not(run_until_all(&world.arrived, 2000));
    cr_assert_eq(move_mover_wake_at(world.to.mover), UINT64_MAX);
    world_end();
}

/* The forecast knows all that the mover takes from the budget: vnodes, rows and counts. */
Test(mover_speed, moves_take_as_long_as_their_cost_says)
{
    static const struct setup setups[] = {
        {64, 1000, 1000, .trip_ms = 2, .limit = MOVE_PACE_GENTLE},
        {64, 1000, 8, .trip_ms = 2, .limit = 1 << 20},
        {64, 1, 8, .trip_ms = 2, .limit = 10000},
        {256, 250, 1000, .trip_ms = 2, .writes_per_ms = 1, .limit = 4 << 20},
    };
    for (size_t i = 0; i < sizeof(setups) / sizeof(*setups); i++) {
        struct setup setup = setups[i];
        uint64_t keys = (uint64_t)setup.vnodes * setup.keys;
        uint64_t cost = move_pace_cost(setup.vnodes, keys, keys * (KEY_SIZE + setup.value_size));
        uint64_t ms =
            cost * 1000 / move_pace_rate(setup.limit, (struct move_load){.processors.count = 8});
        world_begin(setup);
        cr_expect_not(run_until_all(&world.arrived, ms * 9 / 10), "setup %zu", i);
        cr_expect(run_until_all(&world.arrived, ms / 5), "setup %zu", i);
        world_end();
    }
}

/* Returns the time that the moves take, if they begin when the leader knows its load. */
static uint64_t time_of(uint64_t limit, uint32_t writes_per_ms)
{
    world_begin((struct setup){256, 500, 1000, .trip_ms = 20, writes_per_ms, .limit = 1});
    cr_assert_not(run_until_all(&world.arrived, 2000));
    world.setup.limit = limit;
    move_mover_mapped(world.from.mover);
    cr_assert(run_until_all(&world.arrived, 60000));
    uint64_t ms = world.now_ms - 2000, compared = world.from.history.counters.compared;
    cr_expect_eq(compared < 20, limit == MOVE_PACE_UNLIMITED || writes_per_ms == 0,
                 "comparisons wait only at full speed");
    cr_assert(run_until_all(&world.deleted, 60000));
    world_end();
    return ms;
}

Test(mover_speed, the_default_takes_all_of_an_idle_node_and_a_share_of_a_busy_one)
{
    uint64_t off_ms = time_of(MOVE_PACE_UNLIMITED, 1), busy_ms = time_of(MOVE_PACE_AUTO, 1);
    cr_expect_leq(time_of(MOVE_PACE_AUTO, 0), off_ms);
    cr_expect(busy_ms > 2 * off_ms && busy_ms < 6 * off_ms, "%llu ms, and %llu without a throttle",
              (unsigned long long)busy_ms, (unsigned long long)off_ms);
}

/* Returns the most bytes that wait in the destination's log beside clients that write. */
static size_t queued_beside_writers(uint64_t limit, uint32_t trip_ms)
{
    size_t most = 0;
    world_begin((struct setup){64, 500, 1000, trip_ms, .writes_per_ms = 1, .limit = 1});
    cr_assert_not(run_until_all(&world.arrived, 2000));
    world.setup.limit = limit;
    move_mover_mapped(world.from.mover);
    while (!run_until_all(&world.arrived, 1) && world.now_ms < 60000) {
        size_t bytes = 0;
        for (size_t i = world.to.applied; i < world.to.proposed; i++)
            bytes += world.to.queue[i % QUEUE_MAX].size;
        most = bytes > most ? bytes : most;
    }
    cr_assert_eq(world.arrived, 64);
    world_end();
    return most;
}

/* Writes wait behind chunks, so few are under way by default. Far replicas would make that too slow. */
Test(mover_speed, few_chunks_are_under_way_beside_writers)
{
    cr_expect_lt(queued_beside_writers(MOVE_PACE_AUTO, 3 /* ms */), 1 << 20);
    cr_expect_gt(queued_beside_writers(MOVE_PACE_AUTO, 20 /* ms */), 3 << 19);
    cr_expect_gt(queued_beside_writers(MOVE_PACE_UNLIMITED, 3 /* ms */), 3 << 19);
}

/* A copy that chased clients for long leaves no debt that would stop all moves for minutes. */
Test(mover_speed, a_flood_of_writes_leaves_no_debt)
{
    world_begin((struct setup){1, 10000, 1024, 20, .writes_per_ms = 100, .limit = 1 << 20});
    cr_assert(run_until_all(&world.arrived, 30000));
    cr_assert_gt(world.sent_bytes, 50 << 20);
    cr_assert(run_until_all(&world.deleted, 15000));
    world_end();
}

/* Clients do not wait for a silent destination, so the copy fails. It begins again by itself, without a
 * new map or a message. */
Test(mover_speed, a_copy_begins_again_after_too_many_writes)
{
    world_begin((struct setup){1, 1000000, 16, .trip_ms = 2, .writes_per_ms = 100});
    cr_assert_not(run_until_all(&world.arrived, 20));
    world.to.stopped = true;
    while (world.from.history.counters.overflows == 0 && world.now_ms < 20000)
        step();
    cr_assert_eq(world.from.history.counters.overflows, 1);
    cr_assert_eq(world.held_ms_max, 1);
    world.setup.writes_per_ms = 0;
    world.to.stopped = false;
    cr_assert(run_until_all(&world.arrived, 20000));
    world_end();
}

/* Runs until all vnodes have arrived. Returns true if the status has named an obstacle meanwhile. */
static bool obstacle_is_named(void)
{
    struct move_status status;
    bool named = false;
    while (!run_until_all(&world.arrived, 10) && world.now_ms < 120000)
        named |= move_mover_status(world.from.mover, &(struct move_cursor){0}, &status) &&
                 status.obstacle != WIRE_TROUBLE_NONE;
    return named;
}

/* Every vnode moves at the first try, however large it is and however fast clients write to it. Prints
 * a table of the results. */
Test(mover_speed, a_hundred_thousand_writes_a_second)
{
    static const struct {
        struct setup setup;
        bool slows_clients;
    } cases[] = {
        {{256, 1000, 256, .trip_ms = 2}, false},
        {{256, 1000, 1024, .trip_ms = 20}, false},
        {{1, 4000, 1024, .trip_ms = 20}, false},
        {{1, 50000, 256, .trip_ms = 2}, false},
        /* Clients write more than a window in each round trip. */
        {{1, 50000, 256, .trip_ms = 20}, true},
        {{1, 50000, 1024, .trip_ms = 6}, true},
        /* They write more keys in a round trip than SEAL may name. */
        {{1, 50000, 16, .trip_ms = 50}, true},
        /* They write more keys during the snapshot than a leader remembers. */
        {{1, 1000000, 16, .trip_ms = 2, .limit = 4 << 20}, false},
        {{1, 400000, 256, .trip_ms = 40}, true},
    };
    puts("| vnodes | keys in each | value | round trip | throttle | ends after | sent | open keys "
         "| no owner | longest wait of a write |");
    for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
        struct setup setup = cases[i].setup;
        setup.writes_per_ms = 100;
        world_begin(setup);
        cr_expect_eq(obstacle_is_named(), cases[i].slows_clients, "case %zu", i);
        printf("| %u | %u | %u B | %u ms | %s | %.1f s | %u MiB | %u | %u ms | %u ms |\n",
               setup.vnodes, setup.keys, setup.value_size, setup.trip_ms,
               setup.limit == 0 ? "auto" : "4MiB", (double)world.now_ms / 1000,
               (unsigned)(world.sent_bytes >> 20), (unsigned)world.open_max,
               (unsigned)world.outage_ms_max, (unsigned)world.held_ms_max);
        cr_expect_eq(world.arrived, setup.vnodes, "case %zu", i);
        cr_expect_eq(world.from.history.counters.overflows, 0, "case %zu", i);
        cr_expect_leq(world.open_max, 4096);
        cr_expect_leq(world.held_ms_max, cases[i].slows_clients ? 510 : 5, "case %zu", i);
        world_end();
    }
    fflush(stdout);
}
