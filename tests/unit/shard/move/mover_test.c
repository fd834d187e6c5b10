#include "shard/move/mover.h"

#include <criterion/criterion.h>

#include "tests/unit/shard/move/mover_world.h"

/* Makes a world without faults and without clients. */
static struct world *calm_world(void)
{
    struct world *world = world_new(1);
    world->calm = true;
    return world;
}

static void run(struct world *world, uint64_t ms)
{
    for (uint64_t end = world->now_ms + ms; world->now_ms < end;)
        step(world);
}

/* While a transaction has locked a key, the vnode cannot be sealed. The mover then forbids new
 * locks for a while, and allows them again, because the old lock may stay for long. */
Test(mover, transactions_are_kept_off)
{
    struct world *world = calm_world();
    struct group *owner = &world->groups[0];
    struct move_status status;
    owner->vnodes[0].locked = owner->vnodes[0].stays_locked = true;
    order(world, 0, 2);
    uint64_t off = 0, on = 0, sleeps = 0;
    for (int i = 0; i < 500; i++) {
        step(world);
        bool keeps_off = move_mover_keeps_locks_off(owner->mover, 0);
        off += keeps_off;
        sleeps += keeps_off && move_mover_wake_at(owner->mover) > world->now_ms + 5;
        on += off > 0 && !keeps_off;
        cr_assert_not(move_mover_keeps_locks_off(owner->mover, 3));
        cr_assert_not(move_mover_wants_quiet(owner->mover));
    }
    cr_assert_gt(off, 50);
    cr_assert_gt(sleeps, off / 2, "the mover polls for the release of the lock");
    cr_assert_gt(on, 50);
    cr_assert_gt(owner->history.counters.locked, 2);
    cr_assert(move_mover_status(owner->mover, &(struct move_cursor){0}, &status));
    cr_assert(status.is_locked);
    cr_assert_eq(owner->vnodes[0].log.state, MOVE_OWNED);
    owner->vnodes[0].stays_locked = false;
    run(world, 1000);
    cr_assert(is_at_rest(world));
    world_free(world);
}

/* A flush needs all vnodes at once. Meanwhile no vnode leaves, and none that was about to leave refuses its locks. */
Test(mover, seals_can_be_deferred)
{
    struct world *world = calm_world();
    struct group *owner = &world->groups[0];
    owner->vnodes[0].locked = owner->vnodes[0].stays_locked = true;
    order(world, 0, 2);
    for (int i = 0; i < 500 && !move_mover_keeps_locks_off(owner->mover, 0); i++)
        step(world);
    cr_assert(move_mover_keeps_locks_off(owner->mover, 0));
    world->defers_seals = true;
    owner->vnodes[0].stays_locked = false;
    run(world, 1000);
    cr_assert_not(move_mover_keeps_locks_off(owner->mover, 0));
    cr_assert_eq(owner->vnodes[0].log.state, MOVE_OWNED);
    world->defers_seals = false;
    run(world, 1000);
    cr_assert(is_at_rest(world));
    world_free(world);
}

/* A copy that its destination does not accept does not use up the limit of copies. It is offered
 * again later. */
Test(mover, one_full_disk_holds_up_nobody_else)
{
    struct world *world = calm_world();
    struct move_status status;
    world->groups[1].full = true;
    /* Group 1 owns vnodes 0 and 3, and may copy two at once. */
    order(world, 0, 2);
    run(world, 200);
    cr_assert(move_mover_status(world->groups[0].mover, &(struct move_cursor){0}, &status));
    cr_assert_eq(status.vnode, 0);
    cr_assert_neq(status.obstacle, WIRE_TROUBLE_NONE);
    order(world, 3, 3);
    run(world, 500);
    cr_assert_eq(world->groups[2].vnodes[3].log.state, MOVE_OWNED);
    cr_assert_eq(world->groups[0].vnodes[0].log.state, MOVE_OWNED);
    world->groups[1].full = false;
    run(world, 8000);
    cr_assert(is_at_rest(world));
    world_free(world);
}

static void fill(struct world *world, struct group *group, uint32_t vnode)
{
    for (uint32_t i = 0; i < KEYS; i++)
        group->vnodes[vnode].rows[i] = world->truth[vnode][i] =
            (struct row){.present = true, .version = 1 + i, .value = 100 * vnode + i};
}

static enum move_state state_of(const struct group *group, uint32_t vnode)
{
    return group->vnodes[vnode].log.state;
}

static void lead_again(struct world *world, struct group *group)
{
    move_mover_free(group->mover);
    lead(world, group);
}

/* The rows that left are compared with those that arrived, and then deleted. */
Test(mover, moved_rows_are_compared)
{
    struct world *world = calm_world();
    struct group *from = &world->groups[0];
    fill(world, from, 0);
    order(world, 0, 2);
    run(world, 500);
    cr_assert(is_at_rest(world));
    cr_assert_eq(from->history.counters.compared, 1);
    cr_assert_eq(from->history.counters.uncompared, 0);
    world_free(world);
}

static bool ends_with_activate(const struct group *group)
{
    struct move_entry entry;
    if (group->queued == 0)
        return false;
    const struct item *last = &group->queue[group->queued - 1];
    return last->type == ITEM_MOVE &&
           move_entry_read(base_bytes_of(last->entry, last->size), &entry) == TORC_OK &&
           entry.kind == MOVE_ENTRY_ACTIVATE;
}

/* The destination applies a write in the same batch as ACTIVATE, so it never has a snapshot of the rows
 * that arrived. A write to another vnode does not prevent the comparison. */
Test(mover, a_write_right_after_activate_is_no_difference)
{
    for (uint32_t i = 0; i < 16; i++) {
        struct world *world = calm_world();
        struct group *from = &world->groups[0], *to = &world->groups[1];
        uint32_t written = i % 2;
        fill(world, from, 0);
        order(world, 0, 2);
        for (int steps = 0; !ends_with_activate(to); steps++) {
            cr_assert_lt(steps, 1000);
            step(world);
        }
        world->prng = base_prng_seeded(i); /* It decides whether the write deletes its key. */
        struct item *write = append(to, ITEM_WRITE, written);
        write->key = 0;
        write->request = REQUESTS;
        apply(to, to->queued);
        run(world, 500);
        cr_assert_eq(from->history.counters.differing, 0);
        cr_assert_eq(from->history.counters.uncompared, written == 0);
        cr_assert_eq(from->history.counters.compared, written != 0);
        cr_assert_not(to->vnodes[0].watched);
        cr_assert(is_at_rest(world));
        world_free(world);
    }
}

/* Keeps group 1 deleting vnode 0 for 500 steps. Returns how many of them ended with an empty log. */
static unsigned pauses_of_a_long_deletion(struct world *world)
{
    struct group *group = &world->groups[0];
    unsigned pauses = 0;
    for (unsigned i = 0; i < 500; i++) {
        for (uint32_t key = 0; key < KEYS; key++)
            group->vnodes[0].rows[key].present = true;
        step(world);
        pauses += group->queued == 0;
    }
    return pauses;
}

Test(mover, a_deletion_that_a_copy_awaits_does_not_pause)
{
    struct world *world = calm_world();
    fill(world, &world->groups[0], 0);
    order(world, 0, 2);
    while (world->groups[0].vnodes[0].log.state != MOVE_LEAVING)
        step(world);
    cr_assert_gt(pauses_of_a_long_deletion(world), 100);
    order(world, 0, 1);
    cr_assert_lt(pauses_of_a_long_deletion(world), 10);
    run(world, 1000);
    cr_assert(is_at_rest(world));
    world_free(world);
}

/* Neighbouring vnodes are read in their order, and a turn reads only a part of them. */
Test(mover, the_oldest_copy_reads_first)
{
    struct world *world = calm_world();
    struct group *from = &world->groups[0];
    struct move_status first, second;
    world->unlimited = true;
    for (uint32_t v = 0; v < VNODES; v += GROUPS) {
        fill(world, from, v);
        order(world, v, 2);
    }
    group_step(world, from);
    cr_assert_eq(world->message_count, 2);
    for (size_t i = 0; i < 2; i++) {
        struct move_message answer = world->messages[i].message;
        answer.from = 2;
        answer.to = 1;
        answer.entry = base_bytes_of(NULL, 0);
        answer.is_answer = true;
        answer.answer = MOVE_ANSWER_TAKING;
        answer.chunks = 1;
        cr_assert_eq(move_mover_receive(from->mover, &answer), TORC_OK);
    }
    group_step(world, from);
    struct move_cursor cursor = {0};
    cr_assert(move_mover_status(from->mover, &cursor, &first));
    cr_assert(move_mover_status(from->mover, &cursor, &second));
    cr_assert_eq(first.vnode, 0);
    cr_assert_gt(first.sent_rows, 0);
    cr_assert_eq(second.sent_rows, 0);
    cr_assert_leq(move_mover_wake_at(from->mover), world->now_ms);
    world_free(world);
}

/* Without a throttle, a new leader goes on postponing the comparisons that it inherits. */
Test(mover, a_new_leader_postpones_too)
{
    struct world *world = calm_world();
    struct group *from = &world->groups[0];
    world->unlimited = true;
    fill(world, from, 0);
    order(world, 0, 2);
    run(world, 2500);
    lead_again(world, from);
    run(world, 2000);
    cr_assert_eq(from->history.counters.compared, 0);
    run(world, 2000);
    cr_assert_eq(from->history.counters.compared, 1);
    world_free(world);
}

static uint64_t outages_count(const struct group *group)
{
    uint64_t ms, vnodes, count = 0;
    size_t cursor = 0;
    while (move_outages_next(&group->history.counters.outages, &cursor, &ms, &vnodes))
        count += vnodes;
    return count;
}

/* The source measures how long the vnode had no owner, but only if it saw the whole outage. */
Test(mover, outages_are_measured)
{
    struct world *world = calm_world();
    struct group *from = &world->groups[0], *to = &world->groups[1];
    uint64_t ms, vnodes;
    size_t cursor = 0;
    order(world, 0, 2);
    while (state_of(from, 0) != MOVE_SEALED)
        run(world, 1);
    uint64_t began_ms = world->now_ms;
    while (state_of(to, 0) != MOVE_OWNED)
        run(world, 1);
    uint64_t seen_ms = world->now_ms - began_ms;
    run(world, 500);
    cr_assert(is_at_rest(world));
    cr_assert(move_outages_next(&from->history.counters.outages, &cursor, &ms, &vnodes));
    cr_assert_eq(vnodes, 1);
    cr_assert(ms + 10 >= seen_ms && ms <= seen_ms + 20, "%d ms, not %d", (int)ms, (int)seen_ms);

    order(world, 3, 2);
    while (state_of(from, 3) != MOVE_SEALED)
        run(world, 1);
    lead_again(world, from);
    run(world, 500);
    cr_assert(is_at_rest(world));
    cr_assert_eq(outages_count(from), 1);
    world_free(world);
}

/* If a copy has lost a row, the comparison finds it. The source then keeps its rows, also under its
 * next leaders, until moves were paused and an operator has resumed them. */
Test(mover, a_copy_that_differs_is_kept)
{
    struct world *world = calm_world();
    struct group *from = &world->groups[0], *to = &world->groups[1];
    struct move_status status;
    to->loses = true;
    fill(world, from, 0);
    order(world, 0, 2);
    for (int i = 0; i < 3; i++) {
        run(world, 500);
        cr_assert_eq(state_of(from, 0), MOVE_SEALED);
        cr_assert_eq(state_of(to, 0), MOVE_OWNED);
        cr_assert_eq(from->history.counters.differing, (uint64_t)i + 1);
        cr_assert(move_mover_status(from->mover, &(struct move_cursor){0}, &status));
        cr_assert(status.differs);
        cr_assert_eq(status.state, MOVE_LEAVING);
        cr_assert_neq(status.obstacle, WIRE_TROUBLE_NONE);
        cr_assert(move_mover_wants_pause(from->mover));
        lead_again(world, from);
    }
    world->paused = true;
    run(world, 500);
    cr_assert_eq(state_of(from, 0), MOVE_SEALED);
    cr_assert_not(move_mover_wants_pause(from->mover));
    world->paused = false;
    move_mover_mapped(from->mover);
    run(world, 500);
    cr_assert(is_at_rest(world));
    world_free(world);
}

/* After a change of both leaders, nobody knows that the rows differ. While moves are paused, the
 * source keeps its rows all the same. */
Test(mover, a_pause_keeps_what_cannot_be_compared)
{
    struct world *world = calm_world();
    struct group *from = &world->groups[0], *to = &world->groups[1];
    struct move_status status;
    to->loses = true;
    fill(world, from, 0);
    order(world, 0, 2);
    run(world, 500);
    world->paused = true;
    lead_again(world, from);
    lead_again(world, to);
    run(world, 500);
    cr_assert_eq(state_of(from, 0), MOVE_SEALED);
    cr_assert(move_mover_status(from->mover, &(struct move_cursor){0}, &status));
    cr_assert_not(status.differs);
    cr_assert_neq(status.obstacle, WIRE_TROUBLE_NONE);
    world->paused = false;
    move_mover_mapped(from->mover);
    run(world, 500);
    cr_assert(is_at_rest(world));
    cr_assert_eq(from->history.counters.uncompared, 1);
    world_free(world);
}

/* A silent destination may have lost its majority, so that the source has the only whole copy. */
Test(mover, a_silent_destination_keeps_the_old_copy)
{
    for (int may_be_removed = 0; may_be_removed <= 1; may_be_removed++) {
        struct world *world = calm_world();
        struct group *from = &world->groups[0];
        world->removed_groups_answer = !may_be_removed;
        world->groups[1].loses = true; /* The comparison does not end. */
        fill(world, from, 0);
        order(world, 0, 2);
        run(world, 500);
        lead_again(world, from);
        for (int second = 0; second < 200; second++) {
            world->now_ms += 1000;
            group_step(world, from);
            world->message_count = 0;
        }
        cr_assert_eq(state_of(from, 0) == MOVE_SEALED, !may_be_removed);
        world_free(world);
    }
}

/* A destination that runs an older version does not count its rows. Then the source deletes its own
 * without a comparison. */
Test(mover, older_versions_compare_nothing)
{
    struct world *world = calm_world();
    struct group *from = &world->groups[0];
    world->groups[1].old = true;
    fill(world, from, 0);
    order(world, 0, 2);
    run(world, 500);
    cr_assert(is_at_rest(world));
    cr_assert_eq(from->history.counters.compared, 0);
    cr_assert_eq(from->history.counters.uncompared, 1);
    world_free(world);
}

/* Invalid messages are refused. */
Test(mover, nonsense_is_refused)
{
    struct world *world = calm_world();
    struct move_mover *mover = world->groups[0].mover;
    uint8_t bytes[256];
    struct move_entry entry = {
        .kind = MOVE_ENTRY_CHUNK, .vnode = 1, .copy = {2, 1, {1, 2, 1}, 1}, .number = 0};
    struct move_message message = {.from = 2, .to = 1, .vnode = 1, .copy = entry.copy};
    message.entry = base_bytes_of(bytes, move_entry_size(&entry));
    move_entry_write(&entry, bytes);
    cr_assert_eq(move_mover_receive(mover, &message), TORC_OK);
    message.vnode = 2;
    cr_assert_eq(move_mover_receive(mover, &message), TORC_MALFORMED);
    message.vnode = 1;
    message.copy.number = 2;
    cr_assert_eq(move_mover_receive(mover, &message), TORC_MALFORMED);
    message.copy.number = 1;
    message.entry.size--;
    cr_assert_eq(move_mover_receive(mover, &message), TORC_MALFORMED);
    entry.kind = MOVE_ENTRY_GIVE_UP; /* Only the destination's own leader may propose this. */
    move_entry_write(&entry, bytes);
    message.entry.size = move_entry_size(&entry);
    cr_assert_eq(move_mover_receive(mover, &message), TORC_MALFORMED);
    message.entry.size = 0;
    message.vnode = VNODES;
    cr_assert_eq(move_mover_receive(mover, &message), TORC_MALFORMED);
    world_free(world);
}

/* With all faults: at most one group owns a vnode at any time, and it has every write and every
 * answer. When the faults end, every vnode reaches its target. */
Test(mover, faults_lose_nothing)
{
    uint64_t moves = 0, refused = 0, overflows = 0, locked = 0, compared = 0, uncompared = 0;
    for (uint64_t seed = 1; seed <= 300; seed++) {
        struct world *world = world_new(seed);
        world->unlimited = seed % 2 == 0;
        for (int i = 0; i < 2000; i++)
            step(world);
        world->calm = true;
        for (uint32_t i = 0; i < GROUPS;
             i++) /* Ends the random pauses: they are part of the map. */
            move_mover_mapped(world->groups[i].mover);
        int left = 20000;
        while (!is_at_rest(world) && left-- > 0)
            step(world);
        cr_assert(is_at_rest(world), "seed %u does not come to rest", (unsigned)seed);
        moves += world->moves;
        for (uint32_t i = 0; i < GROUPS; i++) {
            const struct move_mover_counters *counters = &world->groups[i].history.counters;
            refused += counters->refused;
            overflows += counters->overflows;
            locked += counters->locked;
            compared += counters->compared;
            uncompared += counters->uncompared;
            cr_assert_eq(counters->differing, 0);
        }
        world_free(world);
    }
    /* Otherwise the test has not covered these cases. */
    cr_assert_gt(moves, 1000);
    cr_assert_gt(refused, 10);
    cr_assert_gt(overflows, 10);
    cr_assert_gt(locked, 10);
    cr_assert_gt(compared, 1000);
    cr_assert_gt(uncompared, 10);
}

/* A copy that has begun stops too, and ends once there is room. */
Test(mover, a_copy_stops_when_the_room_runs_out)
{
    struct world *world = calm_world();
    const struct move_vnode *log = &world->groups[1].vnodes[0].log;
    fill(world, &world->groups[0], 0);
    order(world, 0, 2);
    for (int i = 0; i < 1000 && log->state != MOVE_RECEIVING; i++)
        run(world, 1);
    world->groups[1].full = true;
    run(world, 8000);
    cr_assert(log->state == MOVE_RECEIVING && log->chunks == 1);
    cr_assert_eq(world->groups[0].vnodes[0].log.state, MOVE_OWNED);
    world->groups[1].full = false;
    run(world, 8000);
    cr_assert(is_at_rest(world) && log->state == MOVE_OWNED);
    world_free(world);
}

/* A node may lead 1,000 groups, and few of them send copies at one time. */
Test(mover, an_idle_mover_takes_no_memory_for_each_vnode)
{
    struct counting counting;
    struct move_mover_history history = {0};
    const struct move_mover_config config = {.group = 1, .vnode_count = 4096};
    struct move_mover *mover =
        move_mover_new(&config, &(struct move_group){0}, &history,
                       (struct base_generation){1, 1, 1}, 0, counting_init(&counting));
    cr_assert_lt(counting.bytes, config.vnode_count);
    cr_assert_not(move_mover_keeps_locks_off(mover, config.vnode_count - 1));
    move_mover_free(mover);
    counting_fini(&counting);
}
