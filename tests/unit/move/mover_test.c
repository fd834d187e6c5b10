#include "move/mover.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/prng.h"
#include "move/pace.h"
#include "tests/lib/counting.h"

/*
 * Runs the movers of three groups in a simulated world. Messages between leaders may be late,
 * repeated, reordered or lost. Leaders are lost at any time. The map changes, and groups may know
 * old versions of it. Each group's log is a simple queue, and its rows are a table. The states of
 * vnodes are those of move/vnode.c, as in production.
 */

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
    bool calm, paused;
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
        .open_keys = group_open_keys,
        .record = group_record,
        .clock = group_clock,
        .deleted = group_deleted,
        .is_locked = group_is_locked,
        .watch = group_watch,
        .context = group,
    };
    struct base_ballot ballot = {++group->round, group->id, 1};
    group->mover =
        move_mover_new(&config, &calls, &group->history, ballot, world->now_ms, world->allocator);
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
    if (group->queued + 8 > QUEUE_MAX || move_mover_wants_quiet(group->mover))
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
    if (move_mover_awaits(group->mover, vnode))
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
        .bytes_max = world->unlimited ? MOVE_PACE_UNLIMITED : 0,
        .propose = propose,
        .propose_next = propose_next,
        .send = send,
        .context = group,
    };
    if (move_mover_wake_at(group->mover) <= world->now_ms)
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

/* ---- Tests ---- */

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
    cr_assert(move_mover_status(owner->mover, 0, &status));
    cr_assert(status.is_locked);
    cr_assert_eq(owner->vnodes[0].log.state, MOVE_OWNED);
    owner->vnodes[0].stays_locked = false;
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
    cr_assert(move_mover_status(world->groups[0].mover, 0, &status));
    cr_assert_eq(status.vnode, 0);
    cr_assert_not_null(status.obstacle);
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
    cr_assert(move_mover_status(from->mover, 0, &first));
    cr_assert(move_mover_status(from->mover, 1, &second));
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
        cr_assert(move_mover_status(from->mover, 0, &status));
        cr_assert(status.differs);
        cr_assert_eq(status.state, MOVE_LEAVING);
        cr_assert_not_null(status.obstacle);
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
    cr_assert(move_mover_status(from->mover, 0, &status));
    cr_assert_not(status.differs);
    cr_assert_not_null(status.obstacle);
    world->paused = false;
    move_mover_mapped(from->mover);
    run(world, 500);
    cr_assert(is_at_rest(world));
    cr_assert_eq(from->history.counters.uncompared, 1);
    world_free(world);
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
