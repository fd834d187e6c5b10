#include <stdio.h>

#include <criterion/criterion.h>

#include "lib/base/hash.h"
#include "lib/base/hlc.h"
#include "lib/base/prng.h"
#include "ring/token.h"
#include "shard/machine/vnodes/vnodes.h"
#include "tests/lib/machine_fixture.h"

/*
 * Moves a vnode back and forth between two groups while clients write to it, transactions lock its
 * keys, and keys expire. Leaders are lost at any time, and entries are repeated. A third group
 * keeps all its vnodes. It runs every request that one of the two groups has run, and must give the
 * same answer: clients do not notice that the vnode moves.
 *
 * Each group has two replicas. The second one writes larger batches, and is restarted now and then.
 * Its hash must always be that of the first one.
 */
enum {
    GROUPS = 2,
    TRUTH = GROUPS, /* Index of the third group. */
    KEYS = 8,
    STEPS = 1500,
    CALM_STEPS = 4000,
    REQUESTS = 32, /* Number of requests that are remembered and sometimes sent again. */
    ENTRIES = 16,  /* Number of entries that are remembered and sometimes applied again. */
    ENTRY_SIZE = 16 * 1024,
    FINALS = 2, /* Final chunks of a copy: one with the open keys, one with the records. */
    TXN_GROUP = 9,
};

struct request {
    uint64_t number, last_time;
    int key;
    struct wire_op op;
    char value[8];
    uint8_t answer[256];
    size_t answer_size; /* 0: not answered yet. */
};

struct group {
    struct fixture replicas[2];
    struct base_generation leader;
};

/* The copy that the source's leader is making. It is lost with the leader. */
struct copier {
    struct shard_vnode_scan *scan; /* NULL: no copy is being made. */
    int from;
    struct move_copy copy;
    uint64_t chunks;
    bool complete;
    bool changed[KEYS];
    uint8_t chunk[ENTRY_SIZE]; /* The chunk that the destination has not taken yet. */
    size_t chunk_size;
};

struct world {
    struct base_prng prng;
    uint64_t seed, stamp, number;
    uint32_t vnode;
    struct group groups[GROUPS + 1];
    char names[KEYS][16];
    uint64_t versions[KEYS];
    struct request requests[REQUESTS];
    struct copier copier;
    uint64_t copies;
    uint64_t order;
    int target;
    int txn_group; /* The group that has a prepared transaction. -1: none has. */
    uint64_t txn_counter;
    uint8_t entries[ENTRIES][ENTRY_SIZE];
    size_t entry_sizes[ENTRIES], entry_count;
    int entry_groups[ENTRIES];
    unsigned moved, refused, retried, locked; /* Show that the test has covered these cases. */
};

static bool chance(struct world *world, uint64_t of)
{
    return base_prng_chance(&world->prng, 1, of);
}

static int draw(struct world *world, int count)
{
    return (int)base_prng_range(&world->prng, 0, (uint64_t)count - 1);
}

static struct fixture *first_of(struct world *world, int g)
{
    return &world->groups[g].replicas[0];
}

static const struct move_vnode *vnode_at(struct world *world, int g)
{
    return shard_vnode_at(first_of(world, g)->machine, world->vnode);
}

/* Applies the requests that were added to the first replica, on both replicas. */
static void group_apply(struct world *world, int g)
{
    struct fixture *first = first_of(world, g), *second = &world->groups[g].replicas[1];
    first->stamp = world->stamp;
    struct base_bytes entry = fixture_entry(first);
    cr_assert_eq(fixture_apply_bytes(first, entry), TORC_OK);
    cr_assert_eq(fixture_apply_bytes(second, entry), TORC_OK);
    fixture_write(first);
    if (chance(world, 4)) {
        fixture_write(second);
        if (chance(world, 8))
            fixture_reopen(second);
    }
    cr_assert_eq(fixture_info(first).hash, fixture_info(second).hash, "seed %llu",
                 (unsigned long long)world->seed);
}

/* ---- Clients ---- */

static void request_make(struct world *world, struct request *request)
{
    *request = (struct request){.number = ++world->number, .key = draw(world, KEYS)};
    const char *key = world->names[request->key];
    /* Half a millisecond away from any stamp. The groups' clocks differ by some ticks, and must
     * still agree on whether the last time has passed. */
    request->last_time = world->stamp + base_hlc_from_ms((uint64_t)draw(world, 200)) +
                         (1 << BASE_HLC_COUNTER_BITS) / 2;
    snprintf(request->value, sizeof(request->value), "%d", draw(world, 1000));
    struct wire_op ops[] = {
        op_put(key, request->value),
        op_put_for(key, request->value, draw(world, 60) - 2),
        op_delete(key),
        op_add(key, 1),
        op_append(key, "1"),
        op_get(key),
        op_expire(key, WIRE_IF_ALWAYS, draw(world, 60)),
    };
    request->op = ops[draw(world, 7)];
}

/* Returns the answer. Size 0: a transaction has locked the key. */
static struct base_bytes request_run(struct world *world, int g, const struct request *request)
{
    struct fixture *first = first_of(world, g);
    struct shard_outcome outcome;
    struct wire_op op = request->op;
    op.key = base_bytes_text(world->names[request->key]);
    if (op.type == WIRE_OP_PUT)
        op.value = base_bytes_text(request->value);
    fixture_request_as(first, request->number, request->last_time, &op, 1);
    group_apply(world, g);
    size_t cursor = 0;
    while (shard_outcomes_next(first->outcomes, &cursor, &outcome)) {
        if (outcome.kind == SHARD_ANSWERED && outcome.number == request->number)
            return outcome.answer;
    }
    return base_bytes_of(NULL, 0);
}

/* Versions and clocks may differ, because each group has its own clock. */
static void compare_answers(struct world *world, const struct wire_answer *answer,
                            const struct wire_answer *truth)
{
    unsigned long long seed = world->seed;
    cr_assert_eq(answer->status, truth->status, "seed %llu", seed);
    cr_assert_eq(answer->result_count, truth->result_count);
    if (answer->result_count == 0)
        return;
    struct wire_result mine = fixture_result(answer, 0), other = fixture_result(truth, 0);
    cr_assert(mine.kind == other.kind && mine.error == other.error && mine.number == other.number,
              "seed %llu", seed);
    cr_assert(base_bytes_equal(mine.bytes, other.bytes), "seed %llu", seed);
}

static void client_step(struct world *world, int g)
{
    struct request *request = &world->requests[draw(world, REQUESTS)];
    bool again = request->number > 0 && chance(world, 3);
    if (!again)
        request_make(world, request);
    struct base_bytes bytes = request_run(world, g, request);
    struct wire_answer answer, truth;
    if (bytes.size == 0) {
        world->locked++;
        return;
    }
    cr_assert_eq(wire_answer_read(bytes, &answer), TORC_OK);
    cr_assert_eq(answer.status == WIRE_MOVED, vnode_at(world, g)->state != MOVE_OWNED);
    if (answer.status == WIRE_MOVED)
        return;
    bool writes = wire_op_writes(request->op.type);
    if (request->answer_size > 0 && writes && answer.status == WIRE_DONE) {
        world->retried++;
        cr_assert(base_bytes_equal(bytes, base_bytes_of(request->answer, request->answer_size)),
                  "seed %llu: request %llu ran twice", (unsigned long long)world->seed,
                  (unsigned long long)request->number);
    } else if (answer.status == WIRE_DONE) {
        uint64_t version = fixture_result(&answer, 0).version;
        cr_assert_geq(version, world->versions[request->key], "seed %llu",
                      (unsigned long long)world->seed);
        world->versions[request->key] = version;
        cr_assert_leq(bytes.size, sizeof(request->answer));
        memcpy(request->answer, bytes.data, bytes.size);
        request->answer_size = bytes.size;
    }
    struct base_bytes same = request_run(world, TRUTH, request);
    cr_assert_eq(wire_answer_read(same, &truth), TORC_OK);
    compare_answers(world, &answer, &truth);
}

/* ---- Transactions ---- */

static struct txn_attempt txn_attempt(const struct world *world)
{
    return (struct txn_attempt){TXN_GROUP, {1, 1, 1}, world->txn_counter};
}

static void txn_add(struct world *world, int g, enum wire_op_type type, uint8_t *request,
                    size_t value_size)
{
    size_t size = shard_txn_op_write(type, value_size, request, 1024);
    fixture_request_encoded(first_of(world, g), base_bytes_of(request, size));
    group_apply(world, g);
}

static enum txn_prepare_result txn_prepare(struct world *world, int g, const struct wire_op *op)
{
    uint8_t part[256], request[1024];
    struct txn_age age = {UINT64_MAX / 4, 5, 6, world->txn_counter};
    size_t size = wire_request_begin(part, sizeof(part), (struct wire_client_id){5, 6}, age.number,
                                     age.time, 0 /* flags */);
    size += wire_op_write(part + size, sizeof(part) - size, op);
    wire_request_end(part, size, 1);
    struct txn_attempt attempt = txn_attempt(world), mark = attempt;
    mark.counter = 1;
    struct txn_entry_prepare entry = {attempt, mark, age, base_bytes_of(part, size)};
    txn_add(world, g, WIRE_OP_TXN_PREPARE, request,
            txn_entry_prepare_write(&entry, request + SHARD_TXN_VALUE_AT));
    struct shard_outcome outcome;
    size_t cursor = 0;
    cr_assert(shard_outcomes_next(first_of(world, g)->outcomes, &cursor, &outcome));
    cr_assert_eq(outcome.kind, SHARD_TXN_PREPARE);
    return outcome.result;
}

static void txn_end(struct world *world)
{
    struct txn_attempt attempt = txn_attempt(world), mark = attempt;
    mark.counter = 1;
    struct txn_entry_end entry = {attempt, mark, chance(world, 3) ? TXN_ABORTED : TXN_COMMITTED};
    int groups[] = {world->txn_group, TRUTH};
    for (int i = 0; i < 2; i++) {
        uint8_t request[1024];
        txn_entry_end_write(&entry, request + SHARD_TXN_VALUE_AT);
        txn_add(world, groups[i], WIRE_OP_TXN_END, request, TXN_ENTRY_END_SIZE);
    }
    world->txn_group = -1;
}

static void txn_step(struct world *world, int g)
{
    if (world->txn_group >= 0) {
        txn_end(world);
        return;
    }
    const char *key = world->names[draw(world, KEYS)];
    struct wire_op op =
        chance(world, 2) ? op_put_for(key, "9", 1 + draw(world, 30)) : op_delete(key);
    world->txn_counter++;
    if (txn_prepare(world, g, &op) != TXN_PREPARE_DONE)
        return;
    cr_assert_eq(txn_prepare(world, TRUTH, &op), TXN_PREPARE_DONE);
    world->txn_group = g;
}

/* ---- Copying and sealing the vnode ---- */

static void key_written(void *context, uint32_t vnode, struct base_bytes key)
{
    struct world *world = context;
    cr_assert_eq(vnode, world->vnode);
    for (int i = 0; i < KEYS; i++) {
        if (bytes_are(key, world->names[i]))
            world->copier.changed[i] = true;
    }
}

static void copier_forget(struct world *world)
{
    struct copier *copier = &world->copier;
    if (copier->scan == NULL)
        return;
    shard_vnode_scan_free(copier->scan);
    shard_vnode_watch(first_of(world, copier->from)->machine, world->vnode, false);
    memset(copier, 0, sizeof(*copier));
}

static void copier_begin(struct world *world, int g)
{
    struct copier *copier = &world->copier;
    struct shard_machine *machine = first_of(world, g)->machine;
    copier->from = g;
    copier->copy = (struct move_copy){world->order, vnode_at(world, g)->epoch,
                                      world->groups[g].leader, ++world->copies};
    copier->scan = shard_vnode_scan_new(machine, world->vnode);
    shard_vnode_watch(machine, world->vnode, true);
}

static struct move_entry entry_of(const struct world *world, enum move_entry_kind kind,
                                  struct move_copy copy)
{
    return (struct move_entry){.kind = kind, .vnode = world->vnode, .copy = copy};
}

static void add_row(struct move_entry *entry, const struct move_row *row, uint8_t *bytes)
{
    cr_assert_leq(entry->rows.size + move_row_size(row), ENTRY_SIZE / 2);
    move_row_write(row, bytes + entry->rows.size);
    entry->rows = base_bytes_of(bytes, entry->rows.size + move_row_size(row));
}

static void add_key(struct world *world, int g, struct base_bytes key, struct move_entry *entry,
                    uint8_t *bytes)
{
    struct move_row row;
    struct store_value held;
    cr_assert_eq(shard_vnode_row(first_of(world, g)->machine, key, &row, &held), TORC_OK);
    add_row(entry, &row, bytes);
    store_value_release(&held);
}

/* Makes a chunk with some rows of the snapshot. After its last row, with rows that were written
 * since. */
static void chunk_make(struct world *world)
{
    struct copier *copier = &world->copier;
    uint8_t rows[ENTRY_SIZE];
    struct move_entry entry = entry_of(world, MOVE_ENTRY_CHUNK, copier->copy);
    struct move_row row;
    entry.number = copier->chunks;
    for (int i = draw(world, 3); i >= 0 && !copier->complete; i--) {
        enum torc_status status = shard_vnode_scan_next(copier->scan, &row);
        if (status == TORC_OK)
            add_row(&entry, &row, rows);
        copier->complete = status == TORC_NOT_FOUND;
        cr_assert(status == TORC_OK || status == TORC_NOT_FOUND);
    }
    for (int i = 0; i < KEYS && entry.rows.size == 0; i++) {
        if (!copier->changed[i])
            continue;
        copier->changed[i] = false;
        add_key(world, copier->from, base_bytes_text(world->names[i]), &entry, rows);
    }
    copier->chunk_size = move_entry_size(&entry);
    move_entry_write(&entry, copier->chunk);
}

/* Applies an entry, and remembers it for repetition. */
static void entry_apply(struct world *world, int g, const struct move_entry *entry)
{
    size_t at = world->entry_count++ % ENTRIES;
    world->entry_sizes[at] = move_entry_size(entry);
    world->entry_groups[at] = g;
    cr_assert_leq(world->entry_sizes[at], ENTRY_SIZE);
    move_entry_write(entry, world->entries[at]);
    fixture_move(first_of(world, g), entry);
    group_apply(world, g);
}

static void seal(struct world *world)
{
    struct copier *copier = &world->copier;
    uint8_t rows[ENTRY_SIZE];
    struct move_entry entry = entry_of(world, MOVE_ENTRY_SEAL, copier->copy);
    entry.to = 1 + (uint32_t)(1 - copier->from);
    for (int i = 0; i < KEYS; i++) {
        struct move_row row = {.key = base_bytes_text(world->names[i])};
        if (copier->changed[i])
            add_row(&entry, &row, rows);
    }
    int from = copier->from;
    fixture_move(first_of(world, from), &entry);
    group_apply(world, from);
    cr_assert_eq(vnode_at(world, from)->state, world->txn_group == from ? MOVE_OWNED : MOVE_SEALED);
    if (vnode_at(world, from)->state == MOVE_SEALED)
        copier_forget(world);
}

static void copy_step(struct world *world, int g)
{
    struct copier *copier = &world->copier;
    if (copier->scan == NULL) {
        if (world->target != g && world->order > vnode_at(world, g)->epoch)
            copier_begin(world, g);
        return;
    }
    if (copier->copy.order != world->order) {
        copier_forget(world);
        return;
    }
    const struct move_vnode *there = vnode_at(world, 1 - g);
    if (copier->chunk_size == 0 && copier->complete && copier->chunks > 0 && chance(world, 3)) {
        seal(world);
        return;
    }
    if (copier->chunk_size == 0)
        chunk_make(world);
    struct move_entry entry;
    cr_assert_eq(move_entry_read(base_bytes_of(copier->chunk, copier->chunk_size), &entry),
                 TORC_OK);
    entry_apply(world, 1 - g, &entry);
    if (move_vnode_answer(there, &copier->copy) == MOVE_ANSWER_REFUSED) {
        copier_forget(world);
    } else if (there->state == MOVE_RECEIVING && there->chunks == copier->chunks + 1) {
        copier->chunks++;
        copier->chunk_size = 0;
    }
}

/* ---- Finishing a sealed vnode ---- */

static void final_make(struct world *world, int g, struct move_entry *entry, uint8_t *bytes)
{
    struct shard_machine *machine = first_of(world, g)->machine;
    if (entry->number == 0) {
        struct store_value open;
        struct move_row row;
        cr_assert_eq(shard_vnode_open_keys(machine, world->vnode, &open), TORC_OK);
        for (size_t cursor = 0; move_row_next(open.bytes, &cursor, &row);)
            add_key(world, g, row.key, entry, bytes);
        store_value_release(&open);
        return;
    }
    struct move_record record;
    size_t size = 0;
    for (size_t cursor = 0; shard_vnode_record(machine, world->vnode, &cursor, &record);) {
        cr_assert_leq(size + move_record_size(&record), ENTRY_SIZE - 200);
        move_record_write(&record, bytes + size);
        size += move_record_size(&record);
    }
    entry->records = base_bytes_of(bytes, size);
}

/* Hash of all rows of the vnode, including expired ones. */
static uint64_t rows_hash(struct world *world, int g)
{
    struct shard_vnode_scan *scan = shard_vnode_scan_new(first_of(world, g)->machine, world->vnode);
    struct move_row row;
    uint64_t hash = 0;
    while (shard_vnode_scan_next(scan, &row) == TORC_OK)
        hash = base_hash_seeded(row.value, base_hash_seeded(row.key, hash + row.version)) +
               row.expiry_ms;
    shard_vnode_scan_free(scan);
    return hash;
}

static void finish_step(struct world *world, int g)
{
    struct fixture *first = first_of(world, g);
    const struct move_vnode *there = vnode_at(world, 1 - g);
    struct move_copy copy = vnode_at(world, g)->sealed;
    enum move_answer answer = move_vnode_answer(there, &copy);
    uint8_t bytes[ENTRY_SIZE];
    cr_assert_neq(answer, MOVE_ANSWER_UNKNOWN);
    if (answer != MOVE_ANSWER_TAKING) {
        bool activated = answer == MOVE_ANSWER_ACTIVATED;
        struct move_entry entry =
            entry_of(world, activated ? MOVE_ENTRY_ACTIVATED : MOVE_ENTRY_REFUSED, copy);
        fixture_move(first, &entry);
        group_apply(world, g);
        cr_assert_eq(vnode_at(world, g)->state, activated ? MOVE_LEAVING : MOVE_OWNED);
        world->moved += activated;
        world->refused += !activated;
        return;
    }
    struct base_generation leader = world->groups[g].leader;
    struct move_entry entry = entry_of(world, MOVE_ENTRY_FINAL, copy);
    entry.sender = leader;
    entry.number = base_generation_equal(there->sender, leader) ? there->finals : 0;
    if (entry.number < FINALS) {
        final_make(world, g, &entry, bytes);
    } else {
        entry.kind = MOVE_ENTRY_ACTIVATE;
        entry.clock = fixture_info(first).clock;
        entry.deleted = shard_vnode_deleted_at(first->machine, world->vnode);
    }
    entry_apply(world, 1 - g, &entry);
    if (there->state == MOVE_OWNED)
        cr_assert_eq(rows_hash(world, g), rows_hash(world, 1 - g), "seed %llu",
                     (unsigned long long)world->seed);
}

/* ---- Leaders ---- */

static void remove_expired(struct world *world, int g)
{
    uint8_t request[4096];
    size_t size;
    struct fixture *first = first_of(world, g);
    cr_assert_eq(shard_removal_write(first->machine, 4, request, sizeof(request), &size), TORC_OK);
    if (size == 0)
        return;
    fixture_request_encoded(first, base_bytes_of(request, size));
    group_apply(world, g);
}

static void leader_step(struct world *world, int g)
{
    struct move_entry delete = {.kind = MOVE_ENTRY_DELETE, .vnode = world->vnode};
    if (chance(world, 4)) {
        remove_expired(world, g);
        return;
    }
    switch (vnode_at(world, g)->state) {
    case MOVE_OWNED:
        copy_step(world, g);
        break;
    case MOVE_SEALED:
        finish_step(world, g);
        break;
    case MOVE_LEAVING:
        fixture_move(first_of(world, g), &delete);
        group_apply(world, g);
        break;
    case MOVE_AWAY:
    case MOVE_RECEIVING:
        break;
    }
}

/* Changes the leader or the map's target, gives up a copy, or repeats old entries. */
static void trouble_step(struct world *world, int g)
{
    const struct move_vnode *vnode = vnode_at(world, g);
    struct move_entry entry;
    switch (draw(world, 6)) {
    case 0:
        world->groups[g].leader.round++;
        if (world->copier.scan != NULL && world->copier.from == g)
            copier_forget(world);
        break;
    case 1:
    case 2:
        world->order += 2;
        world->target = draw(world, GROUPS);
        break;
    case 3:
        if (vnode->state != MOVE_RECEIVING)
            break;
        entry = entry_of(world, MOVE_ENTRY_GIVE_UP, vnode->copy);
        fixture_move(first_of(world, g), &entry);
        group_apply(world, g);
        break;
    default:
        for (int i = 0; i < 3 && world->entry_count >= ENTRIES; i++) {
            int at = draw(world, ENTRIES);
            g = world->entry_groups[at];
            struct base_bytes bytes = base_bytes_of(world->entries[at], world->entry_sizes[at]);
            cr_assert(shard_move_fits(first_of(world, g)->machine, bytes));
            cr_assert_eq(move_entry_read(bytes, &entry), TORC_OK);
            fixture_move(first_of(world, g), &entry);
            group_apply(world, g);
        }
    }
}

/* ---- The world ---- */

static void group_begin(struct world *world, int g)
{
    struct shard_vnode vnodes[1 << FIXTURE_VNODE_BITS];
    uint32_t count = g == 1 ? 0 : 1 << FIXTURE_VNODE_BITS;
    uint8_t request[1024];
    for (uint32_t i = 0; i < count; i++)
        vnodes[i] = (struct shard_vnode){i, 1};
    for (int r = 0; r < 2; r++) {
        fixture_init_bare(&world->groups[g].replicas[r]);
        world->groups[g].replicas[r].config.group = 1 + (uint32_t)g;
        fixture_reopen(&world->groups[g].replicas[r]);
    }
    struct fixture *first = first_of(world, g);
    struct shard_vnode_watcher watcher = {key_written, world};
    shard_vnodes_set_watcher(first->machine, &watcher);
    size_t size = shard_genesis_write(vnodes, count, request, sizeof(request));
    fixture_request_encoded(first, base_bytes_of(request, size));
    group_apply(world, g);
    world->groups[g].leader = (struct base_generation){1, 1 + (uint32_t)g, 1};
}

static void world_begin(struct world *world, uint64_t seed)
{
    memset(world, 0, sizeof(*world));
    world->prng = base_prng_seeded(seed);
    world->seed = seed;
    world->stamp = base_hlc_from_ms(FIXTURE_START_MS);
    world->order = 2;
    world->target = 1;
    world->txn_group = -1;
    world->txn_counter = 1;
    for (int i = 0; i < KEYS; i++)
        snprintf(world->names[i], sizeof(world->names[i]), "{v}%d", i);
    world->vnode =
        ring_vnode(ring_token(base_bytes_text("{v}"), FIXTURE_VNODE_BITS), FIXTURE_VNODE_BITS);
    for (int g = 0; g <= GROUPS; g++)
        group_begin(world, g);
}

/* The group that owns the vnode. -1: none does, while the vnode changes hands. */
static int owner_of(struct world *world)
{
    int owner = -1;
    for (int g = 0; g < GROUPS; g++) {
        if (vnode_at(world, g)->state != MOVE_OWNED)
            continue;
        cr_assert_eq(owner, -1, "seed %llu: two owners", (unsigned long long)world->seed);
        owner = g;
    }
    return owner;
}

/* Without further disturbances, the target group must get the vnode, and the other one must delete
 * its rows. */
static void world_rest(struct world *world)
{
    if (world->txn_group >= 0)
        txn_end(world);
    for (int step = 0; step < CALM_STEPS; step++) {
        int owner = owner_of(world);
        if (owner == world->target && vnode_at(world, 1 - owner)->state == MOVE_AWAY)
            return;
        while (owner >= 0 && world->order <= vnode_at(world, owner)->epoch)
            world->order += 2;
        /* Give up copies that the map does not want any more. */
        for (int g = 0; g < GROUPS; g++) {
            const struct move_vnode *vnode = vnode_at(world, g);
            if (vnode->state != MOVE_RECEIVING || vnode->copy.order == world->order)
                continue;
            struct move_entry entry = entry_of(world, MOVE_ENTRY_GIVE_UP, vnode->copy);
            fixture_move(first_of(world, g), &entry);
            group_apply(world, g);
        }
        world->stamp += base_hlc_from_ms(1);
        leader_step(world, draw(world, GROUPS));
    }
    cr_assert_fail("seed %llu: no rest", (unsigned long long)world->seed);
}

/* Every key must be as in the third group, and the group without the vnode must have no rows. */
static void world_check(struct world *world)
{
    int owner = owner_of(world);
    for (int key = 0; key < KEYS; key++) {
        struct request request = {.number = ++world->number, .key = key, .op = op_get("x")};
        struct wire_answer mine, truth;
        world->stamp += base_hlc_from_ms(1);
        cr_assert_eq(wire_answer_read(request_run(world, owner, &request), &mine), TORC_OK);
        cr_assert_eq(wire_answer_read(request_run(world, TRUTH, &request), &truth), TORC_OK);
        compare_answers(world, &mine, &truth);
    }
    world->stamp += base_hlc_from_ms(1000);
    for (int g = 0; g <= GROUPS; g++) {
        struct request request = {.number = ++world->number, .op = op_get("x")};
        (void)request_run(world, g, &request);
        for (int i = 0; i < 100; i++)
            remove_expired(world, g);
        cr_assert_eq(fixture_space_count(first_of(world, g), 'e'), 0, "seed %llu",
                     (unsigned long long)world->seed);
    }
    cr_assert_eq(fixture_space_count(first_of(world, owner), 'd'),
                 fixture_space_count(first_of(world, TRUTH), 'd'));
    cr_assert_eq(fixture_space_count(first_of(world, 1 - owner), 'd'), 0);
}

static void world_end(struct world *world)
{
    copier_forget(world);
    for (int g = 0; g <= GROUPS; g++) {
        struct fixture *replicas = world->groups[g].replicas;
        if (store_batch_count(replicas[1].batch) > 0)
            fixture_write(&replicas[1]);
        cr_assert_eq(fixture_content(&replicas[0]), fixture_content(&replicas[1]));
        for (int r = 0; r < 2; r++) {
            shard_machine_check(replicas[r].machine);
            fixture_fini(&replicas[r]);
        }
    }
}

/* Clients see the same answers whether the vnode moves or not. */
Test(machine_move_random, clients_see_one_group)
{
    static struct world world;
    unsigned moved = 0, refused = 0, retried = 0, locked = 0;
    for (uint64_t seed = 1; seed <= 40; seed++) {
        world_begin(&world, seed);
        for (int step = 0; step < STEPS; step++) {
            world.stamp += base_hlc_from_ms((uint64_t)draw(&world, 3) + 1);
            int what = draw(&world, 100), g = draw(&world, GROUPS), owner = owner_of(&world);
            if (what < 45)
                client_step(&world, owner >= 0 && chance(&world, 2) ? owner : g);
            else if (what < 50)
                txn_step(&world, g);
            else if (what < 97)
                leader_step(&world, g);
            else
                trouble_step(&world, g);
        }
        world_rest(&world);
        world_check(&world);
        moved += world.moved;
        refused += world.refused;
        retried += world.retried;
        locked += world.locked;
        world_end(&world);
    }
    cr_assert(moved > 100 && refused > 10 && retried > 100 && locked > 10, "%u %u %u %u", moved,
              refused, retried, locked);
}
