/*
 * Runs the movers of three groups in a simulated world. Messages between leaders may be late,
 * repeated, reordered or lost. Leaders are lost at any time. The map changes, and groups may know
 * old versions of it. Each group's log is a simple queue, and its rows are a table. The states of
 * vnodes are those of shard/move/vnode.c, as in production.
 */
#ifndef TORC_TESTS_UNIT_SHARD_MOVE_MOVER_WORLD_H
#define TORC_TESTS_UNIT_SHARD_MOVE_MOVER_WORLD_H

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>

#include "lib/base/prng.h"
#include "shard/move/mover.h"
#include "shard/move/pace.h"
#include "tests/lib/counting.h"

enum {
    GROUPS = 3,
    VNODES = 4,
    KEYS = 12, /* Keys in each vnode. */
    QUEUE_MAX = 512,
    MESSAGES_MAX = 512,
    ENTRY_MAX = 640,
    REQUESTS = 64,
    MAPS_MAX = 4096,
};

struct row {
    bool present;
    uint64_t version;
    uint32_t value;
};

/* One version of the map. */
struct map {
    struct move_wish wishes[VNODES];
};

enum item_type { ITEM_WRITE = 1, ITEM_CLEAR, ITEM_LOCK, ITEM_UNLOCK, ITEM_MOVE };

/* An entry of a group's log that is not applied yet. */
struct item {
    enum item_type type;
    uint32_t vnode, key;
    uint32_t request; /* Number of a request that clients repeat. REQUESTS: it is never repeated. */
    size_t size;
    uint8_t entry[ENTRY_MAX];
};

/* A vnode's state in one group. */
struct vnode {
    struct move_vnode log;
    struct row rows[KEYS];
    bool records[REQUESTS];
    bool open[KEYS];
    uint64_t deleted;
    bool locked, stays_locked, watched;
};

struct world;

struct group {
    struct world *world;
    uint32_t id;
    struct vnode vnodes[VNODES];
    uint64_t clock;
    struct item queue[QUEUE_MAX];
    size_t queued;
    bool full;                /* Its disk is full. */
    bool loses;               /* It loses the last row of each chunk that it receives. */
    bool old;                 /* It runs a version that does not compare rows. */
    bool quiet;               /* Nothing waited in the queue when the turn began. */
    size_t next;              /* Number of entries that propose_next has added in this turn. */
    struct move_mover *mover; /* NULL between two leaders. */
    struct move_mover_history history;
    bool awaits_rows; /* The mover gets the next turn for that. */
    uint64_t round;
    size_t map; /* Index of the newest map that it knows. */
    char key[16], value[16];
    uint8_t answer[4], open[KEYS * 64];
};

struct message {
    struct move_message message;
    uint8_t entry[ENTRY_MAX];
};

struct world {
    struct counting counting;
    const struct base_allocator *allocator;
    struct base_prng prng;
    struct group groups[GROUPS];
    struct message messages[MESSAGES_MAX];
    size_t message_count;
    struct map maps[MAPS_MAX];
    size_t map_count;
    uint64_t now_ms;
    bool calm, paused, defers_seals, removed_groups_answer;
    bool unlimited; /* Copies have no limit, so comparisons and deletions wait for them. */
    /* The effects of all writes so far. The owner of a vnode must have exactly these. */
    struct row truth[VNODES][KEYS];
    uint64_t deleted[VNODES]; /* Clock of the newest deletion in each vnode. */
    bool done[REQUESTS];      /* Requests that have run. */
    uint64_t epochs[VNODES];  /* The highest epoch at which any group has owned the vnode. */
    uint64_t moves;
};

static uint64_t draw(struct world *world, uint64_t max)
{
    return base_prng_range(&world->prng, 0, max);
}

static bool chance(struct world *world, uint64_t one_in)
{
    return draw(world, one_in - 1) == 0;
}

static struct map *newest(struct world *world)
{
    return &world->maps[world->map_count - 1];
}

static size_t key_write(uint32_t vnode, uint32_t key, char at[16])
{
    return (size_t)snprintf(at, 16, "%u.%u", vnode, key);
}

static uint32_t key_read(uint32_t vnode, struct base_bytes key)
{
    for (uint32_t i = 0; i < KEYS; i++) {
        char text[16];
        if (base_bytes_equal(key, base_bytes_of(text, key_write(vnode, i, text))))
            return i;
    }
    cr_assert_fail("a key that nobody wrote");
    return 0;
}

/* ---- Callbacks of struct move_group ---- */

static const struct move_vnode *group_vnode(void *context, uint32_t vnode)
{
    const struct group *group = context;
    return &group->vnodes[vnode].log;
}

static struct move_wish group_wish(void *context, uint32_t vnode)
{
    const struct group *group = context;
    return group->world->maps[group->map].wishes[vnode];
}

static struct move_row row_of(struct group *group, uint32_t vnode, uint32_t key,
                              const struct row *row)
{
    size_t key_size = key_write(vnode, key, group->key);
    size_t value_size =
        (size_t)snprintf(group->value, sizeof(group->value), "%09u", (unsigned)row->value);
    return (struct move_row){
        .key = base_bytes_of(group->key, key_size),
        .present = row->present,
        .version = row->present ? row->version : 0,
        .value = base_bytes_of(group->value, row->present ? value_size : 0),
    };
}

struct scan {
    struct group *group;
    uint32_t vnode, next;
    struct row rows[KEYS];
};

static void *group_scan(void *context, uint32_t vnode)
{
    struct group *group = context;
    struct scan *scan = malloc(sizeof(*scan));
    *scan = (struct scan){.group = group, .vnode = vnode};
    memcpy(scan->rows, group->vnodes[vnode].rows, sizeof(scan->rows));
    return scan;
}

static enum torc_status group_scan_next(void *scan_, struct move_row *ret_row)
{
    struct scan *scan = scan_;
    while (scan->next < KEYS && !scan->rows[scan->next].present)
        scan->next++;
    if (scan->next == KEYS)
        return TORC_NOT_FOUND;
    *ret_row = row_of(scan->group, scan->vnode, scan->next, &scan->rows[scan->next]);
    scan->next++;
    return TORC_OK;
}

static enum torc_status group_row(void *context, struct base_bytes key, struct move_row *ret_row)
{
    struct group *group = context;
    uint32_t vnode = (uint32_t)(key.data[0] - '0'), at = key_read(vnode, key);
    *ret_row = row_of(group, vnode, at, &group->vnodes[vnode].rows[at]);
    return TORC_OK;
}

struct hold {
    struct group *group;
    uint64_t come_ms;
};

static void *group_hold(void *context)
{
    struct hold *hold = malloc(sizeof(*hold));
    *hold = (struct hold){.group = context};
    return hold;
}

/* A third of the rows take a few milliseconds to come from the disk. */
static size_t group_ask(void *hold_, struct base_bytes key)
{
    struct hold *hold = hold_;
    struct move_row row;
    uint64_t now_ms = hold->group->world->now_ms;
    if ((key.data[key.size - 1] + now_ms) % 3 == 0) {
        hold->come_ms = now_ms + 2;
        return 0;
    }
    cr_assert_eq(group_row(hold->group, key, &row), TORC_OK);
    return move_row_size(&row);
}

static bool group_has_come(void *hold_)
{
    struct hold *hold = hold_;
    hold->group->awaits_rows |= hold->group->world->now_ms < hold->come_ms;
    return hold->group->world->now_ms >= hold->come_ms;
}

static enum torc_status group_open_keys(void *context, uint32_t vnode, struct base_bytes *ret_rows)
{
    struct group *group = context;
    size_t size = 0;
    for (uint32_t i = 0; i < KEYS; i++) {
        char key[16];
        struct move_row row = {.key = base_bytes_of(key, key_write(vnode, i, key))};
        if (!group->vnodes[vnode].open[i])
            continue;
        cr_assert_leq(size + move_row_size(&row), sizeof(group->open));
        move_row_write(&row, group->open + size);
        size += move_row_size(&row);
    }
    *ret_rows = base_bytes_of(group->open, size);
    return TORC_OK;
}

static bool group_record(void *context, uint32_t vnode, size_t *cursor,
                         struct move_record *ret_record)
{
    struct group *group = context;
    while (*cursor < REQUESTS && !group->vnodes[vnode].records[*cursor])
        ++*cursor;
    if (*cursor == REQUESTS)
        return false;
    *ret_record =
        (struct move_record){.number = (*cursor)++, .answer = base_bytes_of(group->answer, 4)};
    return true;
}

static uint16_t group_expired_ms(void *context, uint32_t vnode)
{
    (void)context, (void)vnode;
    return 0;
}

static uint64_t group_clock(void *context)
{
    return ((const struct group *)context)->clock;
}

static uint64_t group_deleted(void *context, uint32_t vnode)
{
    return ((const struct group *)context)->vnodes[vnode].deleted;
}

static bool group_is_locked(void *context, uint32_t vnode)
{
    return ((const struct group *)context)->vnodes[vnode].locked;
}

static void group_watch(void *context, uint32_t vnode, bool watched)
{
    ((struct group *)context)->vnodes[vnode].watched = watched;
}

/* ---- Logs ---- */

static struct item *append(struct group *group, enum item_type type, uint32_t vnode)
{
    cr_assert_lt(group->queued, (size_t)QUEUE_MAX);
    struct item *item = &group->queue[group->queued++];
    item->type = type;
    item->vnode = vnode;
    return item;
}

static bool propose(void *context, struct base_bytes entry)
{
    struct group *group = context;
    struct move_entry read;
    if (group->queued + 8 > QUEUE_MAX || (!group->world->calm && chance(group->world, 20)))
        return false;
    cr_assert_eq(move_entry_read(entry, &read), TORC_OK);
    cr_assert_leq(entry.size, (size_t)ENTRY_MAX);
    struct item *item = append(group, ITEM_MOVE, read.vnode);
    memcpy(item->entry, entry.data, entry.size);
    item->size = entry.size;
    return true;
}

/* Inserts the entry before those that `propose` has added in this turn. */
static bool propose_next(void *context, struct base_bytes entry)
{
    struct group *group = context;
    cr_assert(group->quiet);
    if (!propose(context, entry))
        return false;
    struct item last = group->queue[group->queued - 1];
    memmove(&group->queue[group->next + 1], &group->queue[group->next],
            (group->queued - 1 - group->next) * sizeof(last));
    group->queue[group->next++] = last;
    return true;
}

static void send(void *context, const struct move_message *message)
{
    const struct group *group = context;
    struct world *world = group->world;
    if (world->message_count == MESSAGES_MAX || (!world->calm && chance(world, 10)))
        return;
    struct message *copy = &world->messages[world->message_count++];
    copy->message = *message;
    if (group->old) {
        copy->message.counting = MOVE_COUNTING_NONE;
        copy->message.tally = (struct move_tally){0};
    }
    cr_assert_leq(message->entry.size, (size_t)ENTRY_MAX);
    if (message->entry.size > 0)
        memcpy(copy->entry, message->entry.data, message->entry.size);
}

static void rows_take(struct group *group, uint32_t vnode, struct base_bytes rows)
{
    struct move_row row;
    for (size_t cursor = 0; move_row_next(rows, &cursor, &row);) {
        struct row *to = &group->vnodes[vnode].rows[key_read(vnode, row.key)];
        *to = (struct row){.present = row.present, .version = row.version};
        for (size_t i = 0; i < row.value.size; i++)
            to->value = 10 * to->value + row.value.data[i] - '0';
        to->present &= !group->loses || cursor < rows.size;
    }
}

/* Applies DELETE, which removes two rows. If no more are left, the vnode has left. */
static void rows_delete(struct vnode *vnode)
{
    int left = 2;
    for (uint32_t i = 0; i < KEYS; i++) {
        if (!vnode->rows[i].present)
            continue;
        if (left-- == 0)
            return;
        vnode->rows[i].present = false;
    }
    move_vnode_deleted(&vnode->log);
    memset(vnode->records, 0, sizeof(vnode->records));
    memset(vnode->open, 0, sizeof(vnode->open));
}

static void seal_apply(struct vnode *vnode, uint32_t number, const struct move_entry *entry)
{
    struct move_row row;
    if (!move_vnode_seal(&vnode->log, &entry->copy, entry->to))
        return;
    cr_assert_not(vnode->locked, "a vnode with a lock is sealed");
    for (size_t cursor = 0; move_row_next(entry->rows, &cursor, &row);)
        vnode->open[key_read(number, row.key)] = true;
}

static void finals_take(struct group *group, const struct move_entry *entry)
{
    struct move_record record;
    rows_take(group, entry->vnode, entry->rows);
    for (size_t cursor = 0; move_record_next(entry->records, &cursor, &record);)
        group->vnodes[entry->vnode].records[record.number] = true;
}

static void owner_check(struct group *group, uint32_t at)
{
    struct world *world = group->world;
    const struct vnode *vnode = &group->vnodes[at];
    for (uint32_t other = 0; other < GROUPS; other++)
        cr_assert(other == group->id - 1 || world->groups[other].vnodes[at].log.state != MOVE_OWNED,
                  "two owners");
    for (uint32_t i = 0; i < KEYS; i++) {
        cr_assert(vnode->rows[i].present == world->truth[at][i].present || group->loses);
        cr_assert(!vnode->rows[i].present ||
                  (vnode->rows[i].version == world->truth[at][i].version &&
                   vnode->rows[i].value == world->truth[at][i].value));
    }
    for (uint32_t i = at; i < REQUESTS; i += VNODES)
        cr_assert_eq(vnode->records[i], world->done[i]);
    cr_assert_eq(vnode->deleted, world->deleted[at]);
    cr_assert_gt(vnode->log.epoch, world->epochs[at]);
    world->epochs[at] = vnode->log.epoch;
    world->moves++;
}

static void move_apply(struct group *group, const struct item *item)
{
    struct move_entry entry;
    struct vnode *vnode = &group->vnodes[item->vnode];
    cr_assert_eq(move_entry_read(base_bytes_of(item->entry, item->size), &entry), TORC_OK);
    bool owned = vnode->log.state == MOVE_OWNED;
    switch (entry.kind) {
    case MOVE_ENTRY_CHUNK:
        if (move_vnode_chunk(&vnode->log, &entry.copy, entry.number))
            rows_take(group, entry.vnode, entry.rows);
        break;
    case MOVE_ENTRY_FINAL:
        if (move_vnode_final(&vnode->log, &entry.copy, entry.sender, entry.number))
            finals_take(group, &entry);
        break;
    case MOVE_ENTRY_ACTIVATE:
        if (!move_vnode_activate(&vnode->log, &entry.copy, entry.sender, entry.number))
            break;
        group->clock = group->clock > entry.clock ? group->clock : entry.clock;
        vnode->deleted = entry.deleted;
        break;
    case MOVE_ENTRY_GIVE_UP:
        move_vnode_give_up(&vnode->log, &entry.copy);
        break;
    case MOVE_ENTRY_SEAL:
        seal_apply(vnode, entry.vnode, &entry);
        break;
    case MOVE_ENTRY_ACTIVATED:
        move_vnode_activated(&vnode->log, &entry.copy);
        break;
    case MOVE_ENTRY_REFUSED:
        if (move_vnode_refused(&vnode->log, &entry.copy))
            memset(vnode->open, 0, sizeof(vnode->open));
        break;
    case MOVE_ENTRY_DELETE:
        if (vnode->log.state == MOVE_LEAVING)
            rows_delete(vnode);
        break;
    }
    move_vnode_check(&vnode->log);
    if (!owned && vnode->log.state == MOVE_OWNED)
        owner_check(group, item->vnode);
}

static void write_apply(struct group *group, const struct item *item)
{
    struct world *world = group->world;
    struct vnode *vnode = &group->vnodes[item->vnode];
    char key[16];
    if (vnode->log.state != MOVE_OWNED)
        return; /* "moved" */
    if (item->request < REQUESTS) {
        if (vnode->records[item->request])
            return;
        cr_assert_not(world->done[item->request], "a request ran twice");
        world->done[item->request] = vnode->records[item->request] = true;
    }
    struct row *row = &vnode->rows[item->key];
    cr_assert(group->clock > row->version && group->clock > vnode->deleted);
    *row = (struct row){.present = !chance(world, 4),
                        .version = group->clock,
                        .value = (uint32_t)draw(world, 999999999)};
    if (!row->present)
        world->deleted[item->vnode] = vnode->deleted = group->clock;
    world->truth[item->vnode][item->key] = *row;
    if (vnode->watched)
        move_mover_written(group->mover, item->vnode,
                           base_bytes_of(key, key_write(item->vnode, item->key, key)));
}

/* Deletes every key that the group owns. */
static void clear_apply(struct group *group)
{
    for (uint32_t v = 0; v < VNODES; v++) {
        struct vnode *vnode = &group->vnodes[v];
        char key[16];
        for (uint32_t i = 0; i < KEYS && vnode->log.state == MOVE_OWNED; i++) {
            if (!vnode->rows[i].present)
                continue;
            vnode->rows[i] = group->world->truth[v][i] = (struct row){0};
            group->world->deleted[v] = vnode->deleted = group->clock;
            if (vnode->watched)
                move_mover_written(group->mover, v, base_bytes_of(key, key_write(v, i, key)));
        }
    }
}

/* Applies the first `count` entries. They share a batch, so the mover hears of them only after all
 * are applied. */
static void apply(struct group *group, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const struct item *item = &group->queue[i];
        struct vnode *vnode = &group->vnodes[item->vnode];
        group->clock++;
        if (item->type == ITEM_WRITE)
            write_apply(group, item);
        else if (item->type == ITEM_CLEAR)
            clear_apply(group);
        else if (item->type == ITEM_LOCK)
            vnode->locked |= vnode->log.state == MOVE_OWNED;
        else if (item->type == ITEM_UNLOCK)
            vnode->locked = false;
        else
            move_apply(group, item);
        if (item->type == ITEM_UNLOCK && group->mover != NULL)
            move_mover_unlocked(group->mover);
    }
    for (size_t i = 0; i < count; i++) {
        if (group->queue[i].type == ITEM_MOVE && group->mover != NULL)
            move_mover_applied(group->mover, group->queue[i].vnode);
    }
    group->queued -= count;
    memmove(group->queue, group->queue + count, group->queued * sizeof(*group->queue));
}

/* ---- The world ---- */

static void lead(struct world *world, struct group *group)
{
    struct move_mover_config config = {
        .group = group->id,
        .vnode_count = VNODES,
        .copies_max = 2,
        .takes_max = 2,
        .chunk_bytes = 150,
        .window_bytes = 300,
        .group_window_bytes = 450,
        .changes_bytes_max = 500,
        .entry_bytes_max = ENTRY_MAX,
        .resend_ms = 50,
        .lock_wait_ms = 30,
    };
    struct move_group calls = {
        .vnode = group_vnode,
        .wish = group_wish,
        .scan = group_scan,
        .scan_next = group_scan_next,
        .scan_end = free,
        .row = group_row,
        .hold = group_hold,
        .ask = group_ask,
        .has_come = group_has_come,
        .hold_end = free,
        .open_keys = group_open_keys,
        .record = group_record,
        .expired_ms = group_expired_ms,
        .clock = group_clock,
        .deleted = group_deleted,
        .is_locked = group_is_locked,
        .watch = group_watch,
        .context = group,
    };
    struct base_generation generation = {++group->round, group->id, 1};
    group->mover = move_mover_new(&config, &calls, &group->history, generation, world->now_ms,
                                  world->allocator);
}

static void group_begin(struct world *world, uint32_t id)
{
    struct group *group = &world->groups[id - 1];
    group->world = world;
    group->id = id;
    group->clock = 100 * id;
    lead(world, group);
}

static struct world *world_new(uint64_t seed)
{
    struct world *world = calloc(1, sizeof(*world));
    world->allocator = counting_init(&world->counting);
    world->prng = base_prng_seeded(seed);
    world->now_ms = 1000;
    world->map_count = 1;
    for (uint32_t id = 1; id <= GROUPS; id++)
        group_begin(world, id);
    for (uint32_t v = 0; v < VNODES; v++) {
        uint32_t owner = v % GROUPS;
        world->groups[owner].vnodes[v].log = (struct move_vnode){.state = MOVE_OWNED, .epoch = 1};
        world->maps[0].wishes[v] = (struct move_wish){.target = owner + 1, .epoch = 1};
        world->epochs[v] = 1;
    }
    return world;
}

static void world_free(struct world *world)
{
    for (uint32_t i = 0; i < GROUPS; i++)
        move_mover_free(world->groups[i].mover);
    counting_fini(&world->counting);
    free(world);
}

static struct map *map_change(struct world *world)
{
    cr_assert_lt(world->map_count, (size_t)MAPS_MAX);
    world->maps[world->map_count] = *newest(world);
    return &world->maps[world->map_count++];
}

/* Has the map move a vnode. The new order is higher than all earlier orders and epochs. */
static void order(struct world *world, uint32_t vnode, uint32_t target)
{
    struct move_wish *wish = &map_change(world)->wishes[vnode];
    uint64_t above = wish->order > wish->epoch ? wish->order : wish->epoch;
    wish->order = above / 2 * 2 + 2;
    wish->target = target;
}

/* The owner's leader tells the map that the group owns the vnode. */
static void publish(struct world *world, struct group *group, uint32_t vnode)
{
    const struct move_vnode *log = &group->vnodes[vnode].log;
    if (log->state != MOVE_OWNED || log->epoch <= newest(world)->wishes[vnode].epoch)
        return;
    struct move_wish *wish = &map_change(world)->wishes[vnode];
    wish->epoch = log->epoch;
    if (wish->epoch > wish->order && wish->target != group->id)
        order(world, vnode, wish->target);
}

static void client(struct world *world, struct group *group)
{
    uint32_t vnode = (uint32_t)draw(world, VNODES - 1);
    if (group->queued + 8 > QUEUE_MAX || move_mover_holds_writes(group->mover))
        return;
    if (chance(world, 10)) {
        if (!move_mover_keeps_locks_off(group->mover, vnode))
            append(group, ITEM_LOCK, vnode);
        return;
    }
    if (chance(world, 100)) {
        append(group, ITEM_CLEAR, 0);
        return;
    }
    /* Some writes were admitted before the final chunks came, and reach the log only now. */
    if (move_mover_awaits(group->mover, vnode) && !chance(world, 4))
        return;
    struct item *item = append(group, ITEM_WRITE, vnode);
    item->key = (uint32_t)draw(world, KEYS - 1);
    /* Some requests are repeated again and again, in all groups. */
    item->request =
        chance(world, 8) ? vnode + VNODES * (uint32_t)draw(world, REQUESTS / VNODES - 1) : REQUESTS;
}

/* Replaces the leader. A random part of the entries that it had proposed is lost. */
static void lose_leader(struct world *world, struct group *group)
{
    move_mover_free(group->mover);
    group->mover = NULL;
    apply(group, draw(world, group->queued));
    group->queued = 0;
    lead(world, group);
}

static void deliver(struct world *world)
{
    size_t count = draw(world, 8);
    for (size_t i = 0; i < count && world->message_count > 0; i++) {
        size_t at = world->calm ? 0 : draw(world, world->message_count - 1);
        struct message message = world->messages[at];
        message.message.entry.data = message.entry;
        /* Some messages stay, and are delivered again. */
        if (world->calm || !chance(world, 5)) {
            world->message_count--;
            memmove(&world->messages[at], &world->messages[at + 1],
                    (world->message_count - at) * sizeof(message));
        }
        struct group *to = &world->groups[message.message.to - 1];
        cr_assert_eq(move_mover_receive(to->mover, &message.message), TORC_OK);
    }
}

static void group_step(struct world *world, struct group *group)
{
    if (!world->calm && chance(world, 100))
        lose_leader(world, group);
    if (world->calm || chance(world, 30)) {
        size_t map = world->calm ? world->map_count - 1 : draw(world, world->map_count - 1);
        if (map > group->map) {
            group->map = map;
            move_mover_mapped(group->mover);
        }
    }
    for (uint32_t v = 0; v < VNODES; v++) {
        if (group->vnodes[v].locked && !group->vnodes[v].stays_locked &&
            (world->calm || chance(world, 20)) && group->queued + 8 < QUEUE_MAX)
            append(group, ITEM_UNLOCK, v);
        if (world->calm || chance(world, 30))
            publish(world, group, v);
    }
    if (!world->calm && !chance(world, 3))
        client(world, group);
    apply(group, draw(world, group->queued));
    group->quiet = group->queued == 0;
    group->next = 0;
    const struct move_turn turn = {
        .now_ms = world->now_ms,
        .quiet = group->quiet,
        .disk_full = group->full || (!world->calm && chance(world, 10)),
        .paused = world->paused || (!world->calm && chance(world, 10)),
        .defers_seals = world->defers_seals,
        .removed_groups_answer = world->removed_groups_answer,
        .bytes_max = world->unlimited ? MOVE_PACE_UNLIMITED : 0,
        .propose = propose,
        .propose_next = propose_next,
        .send = send,
        .context = group,
    };
    bool awaits_rows = group->awaits_rows;
    group->awaits_rows = false;
    if (awaits_rows || move_mover_wake_at(group->mover) <= world->now_ms)
        move_mover_turn(group->mover, &turn);
    move_mover_check(group->mover);
}

static void step(struct world *world)
{
    world->now_ms += draw(world, 5);
    if (!world->calm && chance(world, 40))
        order(world, (uint32_t)draw(world, VNODES - 1), 1 + (uint32_t)draw(world, GROUPS - 1));
    for (uint32_t i = 0; i < GROUPS; i++)
        group_step(world, &world->groups[i]);
    deliver(world);
}

/* Returns true if every vnode is owned by its target, no other group has rows of it, and the map
 * knows that. */
static bool is_at_rest(struct world *world)
{
    for (uint32_t v = 0; v < VNODES; v++) {
        const struct move_wish *wish = &newest(world)->wishes[v];
        for (uint32_t i = 0; i < GROUPS; i++) {
            const struct move_vnode *log = &world->groups[i].vnodes[v].log;
            bool owns = wish->target == i + 1;
            if (log->state != (owns ? MOVE_OWNED : MOVE_AWAY) ||
                (owns && log->epoch != wish->epoch))
                return false;
        }
    }
    return true;
}

#endif /* TORC_TESTS_UNIT_SHARD_MOVE_MOVER_WORLD_H */
