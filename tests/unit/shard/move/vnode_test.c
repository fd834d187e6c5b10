/*
 * One vnode moves between three groups, while everything happens that can: new orders at any time,
 * even back again; lost leaders; messages that come late, twice or never; destinations that cannot
 * finish; and clients that write all the time. The groups' logs are atomic here.
 *
 * After every step, at most one group may own the vnode, and the owner must have every acknowledged
 * write, and the answer of a request that is retried everywhere. At rest, the group that the map
 * wants owns the vnode, the map says so, and the other groups have no rows.
 */
#include <criterion/criterion.h>
#include <string.h>

#include "lib/base/prng.h"
#include "shard/move/vnode.h"

enum {
    GROUPS = 3,
    KEYS = 4,
    RECORD = KEYS, /* Index of the request's answer, after the rows. */
    VALUES = KEYS + 1,
    SENT_MAX = 64,
    MESSAGES_MAX = 32,
    ORDERS_MAX = 64,
    STEPS = 1500,
    REST_STEPS = 20000,
    SEEDS = 2000,
};

/* A value is the number of the write that made it. 0: absent. */
struct chunk {
    bool has[VALUES];
    uint64_t values[VALUES];
};

/* The state of the owner's leader for the copy that it makes. */
struct source {
    bool active;
    struct move_copy copy;
    unsigned to;
    uint64_t snapshot[KEYS];
    struct chunk sent[SENT_MAX]; /* Sent again unchanged, until taken. */
    uint64_t sent_count, taken;
    bool changed[KEYS];      /* Written since the snapshot. */
    uint64_t in_chunk[KEYS]; /* The chunk with the newest version. 0: none. */
};

struct group {
    struct move_vnode vnode;
    uint64_t values[VALUES];
    bool open[KEYS]; /* SEALED: keys that the destination still lacks. */
    uint64_t round;  /* Round of its leader's generation. */
    uint64_t copies; /* Number of copies that this leader has begun. */
    struct source source;
};

enum message_type { CHUNK, FINAL, ACTIVATE, ANSWER };

struct message {
    enum message_type type;
    unsigned from, to;
    struct move_copy copy;
    struct base_generation sender;
    uint64_t number;
    struct chunk chunk;
    enum move_answer answer;
};

struct world {
    struct base_prng prng;
    struct group groups[GROUPS];
    struct message messages[MESSAGES_MAX];
    size_t message_count;
    unsigned target[ORDERS_MAX]; /* Indexed by order / 2. */
    size_t orders;
    unsigned map_owner;
    uint64_t map_epoch;
    uint64_t truth[VALUES], version;
    bool rest;
    uint64_t activated, refused, given_up;
};

static bool chance(struct world *world, uint64_t of_hundred)
{
    return base_prng_chance(&world->prng, of_hundred, 100);
}

static size_t draw(struct world *world, size_t count)
{
    return (size_t)base_prng_range(&world->prng, 0, count - 1);
}

static struct base_generation generation_of(const struct world *world, unsigned group)
{
    return (struct base_generation){
        .round = world->groups[group].round, .node = 1, .incarnation = 1};
}

/* A message may be lost, or arrive twice. */
static void send(struct world *world, const struct message *message)
{
    for (int i = 0; i < 2; i++) {
        if (world->message_count < MESSAGES_MAX && !chance(world, world->rest ? 10 : 40))
            world->messages[world->message_count++] = *message;
    }
}

/* ---- Clients ---- */

static void write_value(struct world *world, struct group *group, size_t at)
{
    world->version++;
    uint64_t value = at < KEYS && chance(world, 30) ? 0 : world->version;
    world->truth[at] = group->values[at] = value;
    if (at < KEYS && group->source.active) {
        group->source.changed[at] = true;
        group->source.in_chunk[at] = 0;
    }
}

static void client_step(struct world *world)
{
    struct group *group = &world->groups[draw(world, GROUPS)];
    if (group->vnode.state != MOVE_OWNED)
        return;
    if (chance(world, 10) && group->values[RECORD] == 0) {
        cr_assert_eq(world->truth[RECORD], 0, "the request is done a second time");
        write_value(world, group, RECORD);
    } else {
        write_value(world, group, draw(world, KEYS));
    }
}

/* ---- The source's leader ---- */

static void chunk_send(struct world *world, unsigned from, uint64_t number)
{
    const struct source *source = &world->groups[from].source;
    struct message message = {.type = CHUNK, .from = from, .to = source->to};
    message.copy = source->copy;
    message.number = number;
    message.chunk = source->sent[number];
    send(world, &message);
}

static void copy_begin(struct world *world, unsigned self)
{
    struct group *group = &world->groups[self];
    /* The leader may have an old map, and so any order that there ever was. */
    size_t order = world->rest ? world->orders : draw(world, world->orders) + 1;
    if (world->target[order] == self || 2 * order <= group->vnode.epoch)
        return;
    group->source = (struct source){.active = true, .to = world->target[order]};
    group->source.copy = (struct move_copy){.order = 2 * order,
                                            .epoch = group->vnode.epoch,
                                            .generation = generation_of(world, self),
                                            .number = ++group->copies};
    memcpy(group->source.snapshot, group->values, sizeof(group->source.snapshot));
}

/* Makes the next chunk: first the rows of the snapshot, then a key that was written since. */
static void chunk_next(struct world *world, unsigned self)
{
    struct source *source = &world->groups[self].source;
    uint64_t number = source->sent_count;
    struct chunk *chunk = &source->sent[number];
    memset(chunk, 0, sizeof(*chunk));
    if (number == SENT_MAX - 1)
        return;
    if (number < KEYS) {
        chunk->has[number] = source->snapshot[number] != 0;
        chunk->values[number] = source->snapshot[number];
        source->sent_count++;
    }
    for (size_t k = 0; number >= KEYS && k < KEYS; k++) {
        if (!source->changed[k] || source->in_chunk[k] != 0)
            continue;
        chunk->has[k] = true;
        chunk->values[k] = world->groups[self].values[k];
        source->in_chunk[k] = number;
        source->sent_count++;
        return;
    }
}

static void seal(struct world *world, unsigned self)
{
    struct group *group = &world->groups[self];
    struct source *source = &group->source;
    if (source->taken < KEYS || chance(world, 50))
        return;
    for (size_t k = 0; k < KEYS; k++)
        group->open[k] = source->changed[k] &&
                         (source->in_chunk[k] == 0 || source->in_chunk[k] >= source->taken);
    cr_assert(move_vnode_seal(&group->vnode, &source->copy, source->to));
    source->active = false;
}

/*
 * Finishes a move. Any leader of a group that has sealed the vnode can do so. Depending on its
 * round, it sends the keys that the destination lacks and the answer in one final chunk, or the
 * answer in a second one.
 */
static void finish(struct world *world, unsigned self)
{
    struct group *group = &world->groups[self];
    struct message message = {.type = FINAL, .from = self, .to = group->vnode.to};
    message.copy = group->vnode.sealed;
    message.sender = generation_of(world, self);
    uint64_t count = 1 + group->round % 2;
    memcpy(message.chunk.has, group->open, sizeof(group->open));
    memcpy(message.chunk.values, group->values, sizeof(group->values));
    message.chunk.has[RECORD] = count == 1;
    send(world, &message);
    if (count == 2) {
        memset(message.chunk.has, 0, sizeof(message.chunk.has));
        message.chunk.has[RECORD] = true;
        message.number = 1;
        send(world, &message);
    }
    message.type = ACTIVATE;
    message.number = count;
    send(world, &message);
}

static void leader_lost(struct world *world, struct group *group)
{
    if (world->rest)
        return;
    group->round++;
    group->copies = 0;
    group->source.active = false;
}

static void leader_step(struct world *world, unsigned self)
{
    struct group *group = &world->groups[self];
    struct source *source = &group->source;
    if (chance(world, 5)) {
        leader_lost(world, group);
    } else if (group->vnode.state == MOVE_SEALED) {
        finish(world, self);
    } else if (group->vnode.state == MOVE_LEAVING) {
        memset(group->values, 0, sizeof(group->values));
        cr_assert(move_vnode_deleted(&group->vnode));
    } else if (group->vnode.state == MOVE_RECEIVING &&
               (group->vnode.copy.order < 2 * world->orders ||
                (!world->rest && chance(world, 5)))) {
        world->given_up += move_vnode_give_up(&group->vnode, &group->vnode.copy);
    } else if (group->vnode.state == MOVE_OWNED && source->active) {
        if (world->rest && source->copy.order < 2 * world->orders) {
            source->active = false;
            return;
        }
        if (chance(world, 50))
            chunk_next(world, self);
        for (uint64_t i = source->taken; i < source->sent_count && i < source->taken + 3; i++)
            chunk_send(world, self, i);
        seal(world, self);
    } else if (group->vnode.state == MOVE_OWNED) {
        copy_begin(world, self);
    }
}

/* ---- Messages ---- */

static void rows_take(struct group *group, const struct chunk *chunk)
{
    for (size_t i = 0; i < VALUES; i++) {
        if (chunk->has[i])
            group->values[i] = chunk->values[i];
    }
}

static void answer_take(struct world *world, struct group *group, const struct message *message)
{
    struct source *source = &group->source;
    if (source->active && move_copy_equal(&source->copy, &message->copy)) {
        if (message->answer == MOVE_ANSWER_REFUSED)
            source->active = false; /* The next copy begins. */
        else if (message->number > source->taken)
            source->taken = message->number;
    }
    if (message->answer == MOVE_ANSWER_ACTIVATED)
        (void)move_vnode_activated(&group->vnode, &message->copy);
    else if (message->answer == MOVE_ANSWER_REFUSED)
        world->refused += move_vnode_refused(&group->vnode, &message->copy);
}

static void message_take(struct world *world)
{
    if (world->message_count == 0)
        return;
    size_t at = draw(world, world->message_count);
    struct message message = world->messages[at];
    world->messages[at] = world->messages[--world->message_count];
    struct group *group = &world->groups[message.to];
    if (message.type == ANSWER) {
        answer_take(world, group, &message);
        return;
    }
    if (message.type == CHUNK && move_vnode_chunk(&group->vnode, &message.copy, message.number))
        rows_take(group, &message.chunk);
    else if (message.type == FINAL &&
             move_vnode_final(&group->vnode, &message.copy, message.sender, message.number))
        rows_take(group, &message.chunk);
    else if (message.type == ACTIVATE)
        world->activated +=
            move_vnode_activate(&group->vnode, &message.copy, message.sender, message.number);
    struct message answer = {.type = ANSWER, .from = message.to, .to = message.from};
    answer.copy = message.copy;
    answer.answer = move_vnode_answer(&group->vnode, &message.copy);
    answer.number = answer.answer == MOVE_ANSWER_TAKING ? group->vnode.chunks : 0;
    send(world, &answer);
}

/* ---- The map ---- */

static void map_step(struct world *world)
{
    if (!world->rest && world->orders + 2 < ORDERS_MAX && chance(world, 4))
        world->target[++world->orders] = (unsigned)draw(world, GROUPS);
    const struct group *group = &world->groups[draw(world, GROUPS)];
    if (group->vnode.state == MOVE_OWNED && group->vnode.epoch > world->map_epoch) {
        world->map_epoch = group->vnode.epoch;
        world->map_owner = (unsigned)(group - world->groups);
    }
    /* If the newest order was refused, give it again. */
    if (world->map_epoch > 2 * world->orders && world->map_owner != world->target[world->orders]) {
        cr_assert_lt(world->orders + 1, ORDERS_MAX);
        world->target[world->orders + 1] = world->target[world->orders];
        world->orders++;
    }
}

/* ---- The run ---- */

static void check(const struct world *world)
{
    unsigned owners = 0;
    for (unsigned g = 0; g < GROUPS; g++) {
        const struct group *group = &world->groups[g];
        move_vnode_check(&group->vnode);
        if (group->vnode.state != MOVE_OWNED)
            continue;
        owners++;
        cr_assert_arr_eq(group->values, world->truth, sizeof(world->truth));
    }
    cr_assert_leq(owners, 1);
}

static bool is_at_rest(const struct world *world)
{
    unsigned target = world->target[world->orders];
    for (unsigned g = 0; g < GROUPS; g++) {
        if (world->groups[g].vnode.state != (g == target ? MOVE_OWNED : MOVE_AWAY))
            return false;
    }
    return world->map_owner == target && world->map_epoch == world->groups[target].vnode.epoch;
}

static void step(struct world *world)
{
    size_t what = draw(world, 10);
    if (what < 5)
        message_take(world);
    else if (what < 8)
        leader_step(world, (unsigned)draw(world, GROUPS));
    else if (what < 9)
        map_step(world);
    else if (!world->rest)
        client_step(world);
    check(world);
}

static void run(struct world *world, uint64_t seed)
{
    memset(world, 0, sizeof(*world));
    world->prng = base_prng_seeded(seed);
    world->groups[0].vnode = (struct move_vnode){.state = MOVE_OWNED, .epoch = 1};
    world->map_epoch = 1;
    for (unsigned g = 0; g < GROUPS; g++)
        world->groups[g].round = 1; /* Leaders of two groups may have the same generation. */
    world->target[++world->orders] = 1;
    for (int i = 0; i < STEPS; i++)
        step(world);
    world->rest = true;
    for (int i = 0; i < REST_STEPS && !is_at_rest(world); i++)
        step(world);
    cr_assert(is_at_rest(world), "seed %llu does not come to rest", (unsigned long long)seed);
}

Test(move_protocol, one_owner_has_everything_and_moves_end)
{
    static struct world world;
    uint64_t activated = 0, refused = 0, given_up = 0;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        run(&world, seed);
        activated += world.activated;
        refused += world.refused;
        given_up += world.given_up;
    }
    /* Each path through the states was taken often. */
    cr_assert_gt(activated, SEEDS);
    cr_assert_gt(refused, SEEDS / 20);
    cr_assert_gt(given_up, SEEDS / 2);
}
