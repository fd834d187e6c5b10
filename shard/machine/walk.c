#include "shard/machine/machine_int.h"
#include "shard/machine/merge.h"
#include "shard/machine/pieces.h"
#include "wire/cover.h"

/*
 * SCAN, COUNT and CLEAR walk over the group's rows in the order of their tokens. One operation
 * covers only a part of the rows, so that it does not hold up the node, and its result says at
 * which token the next one begins. That token is always even, because routers of the first release
 * lose the last bit. So a walk never ends between two tokens that differ only in the last bit.
 */
enum {
    WALK_ROWS_MAX = 65536,        /* Rows that one operation reads, including expired ones. */
    WALK_BYTES_MAX = 1024 * 1024, /* Size of the keys that it collects. */
    /* Size of the values that it reads. RocksDB reads values together with their keys, so without
     * this limit, counting large values would take long. CLEAR has it only from feature level 7 on:
     * it is replicated, and replicas of a version without this limit must delete the same keys. */
    WALK_VALUES_MAX = 8 * 1024 * 1024,
    /* Deleted rows that RocksDB still has to step over. Their number is estimated from the recent
     * deletions, as if these were spread evenly over the ring. Not for CLEAR: replicas differ in it. */
    WALK_DELETED_MAX = 2048,
    /* A walk passes so many keys of other databases, or as many as it is asked for. */
    WALK_OTHERS_MIN = 2048,
    WALK_ROW_SIZE = 1024,
};

/* A walk over the rows of data. */
struct walk {
    struct shard_run *run;
    struct shard_merge merge;
    uint64_t stop; /* The walk ends before this token. 0: at the end of the ring. */
    uint8_t end[SHARD_KEY_DATA_SIZE];
};

/* Decides at which token the walk stops because of WALK_DELETED_MAX. It covers at least one
 * vnode. */
static uint64_t walk_stop(const struct shard_machine *machine, const struct wire_op *op)
{
    uint64_t vnodes = UINT64_C(1) << machine->config.vnode_bits;
    uint64_t deleted = shard_rows_deleted_lately(machine);
    if (deleted <= WALK_DELETED_MAX || op->type == WIRE_OP_CLEAR)
        return 0;
    uint64_t most = vnodes * WALK_DELETED_MAX / deleted;
    uint64_t end = ring_vnode(op->a, machine->config.vnode_bits) + (most > 0 ? most : 1);
    return end < vnodes ? shard_vnode_first_token(machine, (uint32_t)end) : 0;
}

static void walk_open(struct walk *walk, struct shard_run *run, const struct wire_op *op)
{
    struct shard_machine *machine = run->machine;
    *walk = (struct walk){.run = run, .stop = walk_stop(machine, op)};
    if (walk->stop == 0) {
        shard_key_space_end_write(walk->end, 'd', machine->config.group);
    } else {
        shard_key_space_write(walk->end, 'd', machine->config.group);
        base_put_be64(walk->end + SHARD_KEY_SPACE_SIZE, walk->stop);
    }
    walk->merge = (struct shard_merge){
        .allocator = machine->allocator,
        .kv = machine->kv,
        .batch = run->batch,
        .end =
            base_bytes_of(walk->end, walk->stop == 0 ? SHARD_KEY_SPACE_SIZE : SHARD_KEY_DATA_SIZE),
    };
}

/* Goes to the first row at or after `token`. */
static void walk_seek(struct walk *walk, uint64_t token)
{
    uint8_t first[SHARD_KEY_DATA_SIZE];
    shard_key_space_write(first, 'd', walk->run->machine->config.group);
    base_put_be64(first + SHARD_KEY_SPACE_SIZE, token);
    shard_merge_seek(&walk->merge, base_bytes_of(first, sizeof(first)));
}

/* ---- The operations ---- */

struct walk_found {
    uint64_t count; /* Number of keys found. */
    /* Size of these keys in the machine's value buffer, encoded as in the answer to a SCAN. */
    size_t size;
    uint64_t next;             /* Token at which the next operation begins. 0: all is done. */
    uint64_t expiring, ttl_ms; /* Number of keys with an expiry, and the sum of their TTLs. */
    /* For COUNT and CLEAR with WIRE_OP_COVER: the number of keys found in each vnode, beginning
     * with first_vnode. */
    uint32_t *counts;
    uint32_t first_vnode, vnodes;
    uint64_t others;                           /* Number of keys of other databases. */
    uint8_t databases[WIRE_DATABASE_SET_SIZE]; /* The databases of all keys that were passed. */
};

_Static_assert(WALK_ROWS_MAX < 1 << WIRE_EXPIRING_BITS, "wire_expiring has room for all rows");

/* Appends a key to the machine's value buffer. CLEAR needs it as it is stored, and the answer to a
 * SCAN has it as the client knows it. */
static void key_append(struct shard_machine *machine, const struct wire_op *op,
                       struct walk_found *found, uint64_t token, struct base_bytes key)
{
    struct base_key read = base_key_read(key);
    size_t size = WIRE_KEY_HEADER_SIZE + BASE_KEY_HEAD_SIZE + key.size;
    uint8_t *at = base_builder_resize(&machine->value, found->size + size) + found->size;
    if (op->type == WIRE_OP_SCAN && (op->flags & WIRE_OP_ALL_DATABASES) == 0)
        key = read.name;
    else if (op->type == WIRE_OP_SCAN && read.name.size <= UINT16_MAX - BASE_KEY_HEAD_SIZE)
        key = base_key_write(at + WIRE_KEY_HEADER_SIZE,
                             shard_database_given(&machine->databases, read.database), read.name);
    found->size += wire_key_write(at, size, token, key);
}

/* Takes a key that exists. False: the operation is not about its database. */
static bool found_add(struct walk *walk, const struct wire_op *op, struct walk_found *found,
                      uint64_t token, struct base_bytes key)
{
    struct shard_machine *machine = walk->run->machine;
    struct base_key read = base_key_read(key);
    if (read.kind == BASE_KEY_TABLE)
        return false;
    uint8_t database = shard_database_given(&machine->databases, read.database);
    found->databases[database / 8] |= (uint8_t)(1 << database % 8);
    if ((op->flags & WIRE_OP_ALL_DATABASES) == 0 &&
        database != (op->value.size > 0 ? op->value.data[0] : 0)) {
        found->others++;
        return false;
    }
    found->count++;
    if (found->counts != NULL)
        found->counts[ring_vnode(token, machine->config.vnode_bits) - found->first_vnode]++;
    if (op->type != WIRE_OP_COUNT)
        key_append(machine, op, found, token, key);
    return true;
}

static enum torc_status walk_collect(struct walk *walk, const struct wire_op *op,
                                     struct walk_found *found)
{
    struct shard_machine *machine = walk->run->machine;
    uint64_t last_token = 0;
    size_t values_size = 0;
    walk_seek(walk, op->a);
    for (uint32_t rows = 0;;) {
        struct base_bytes state_key, state_value, key;
        uint64_t token;
        enum torc_status status = shard_merge_next(&walk->merge, &state_key, &state_value);
        if (status == TORC_NOT_FOUND) {
            found->next = walk->stop;
            return TORC_OK;
        }
        if (status == TORC_OK)
            status = shard_key_data_read(state_key, &token, &key);
        if (status != TORC_OK)
            return status;

        uint32_t vnode = ring_vnode(token, machine->config.vnode_bits), owned;
        if (!shard_vnode_next_owned(machine, vnode, &owned))
            return TORC_OK;
        if (owned != vnode) {
            walk_seek(walk, shard_vnode_first_token(machine, owned));
            continue;
        }
        bool full = found->count >= op->b || rows >= WALK_ROWS_MAX ||
                    (found->others >= op->b && found->others >= WALK_OTHERS_MIN) ||
                    found->size + WIRE_KEY_HEADER_SIZE + key.size > WALK_BYTES_MAX ||
                    (values_size >= WALK_VALUES_MAX &&
                     (op->type != WIRE_OP_CLEAR || shard_is_guarded(machine)));
        if (rows > 0 && full && token >> 1 != last_token >> 1) {
            found->next = token & ~UINT64_C(1);
            return TORC_OK;
        }
        rows++;
        /* A large value takes as long to read as several rows. */
        machine->rows_walked += 1 + state_value.size / WALK_ROW_SIZE;
        machine->work += state_value.size;
        values_size += state_value.size;
        last_token = token;

        struct shard_data data;
        status = shard_data_read(state_value, &data);
        if (status != TORC_OK)
            return status;
        if (op->type == WIRE_OP_CLEAR)
            values_size += shard_pieces_deletion_work(&data, state_key.size);
        uint64_t clock = walk->run->clock;
        if (shard_expired(data.expiry_ms, clock))
            clock = shard_expiry_clock(walk->run, key, clock);
        if (shard_expired(data.expiry_ms, clock))
            continue;
        if (found_add(walk, op, found, token, key) && data.expiry_ms != 0) {
            uint64_t ttl_ms = data.expiry_ms - base_hlc_to_ms(clock);
            found->expiring++;
            found->ttl_ms += ttl_ms < BASE_HLC_MS_MAX ? ttl_ms : BASE_HLC_MS_MAX;
        }
    }
}

/* Deletes the keys that the walk has collected. */
static enum torc_status walk_clear(struct shard_run *run, size_t size)
{
    struct shard_machine *machine = run->machine;
    uint64_t token;
    struct base_bytes key;
    enum torc_status status;
    for (size_t cursor = 0; (status = wire_key_next(base_bytes_of(machine->value.data, size),
                                                    &cursor, &token, &key)) == TORC_OK;) {
        struct shard_row row;
        status = shard_row_read(run, token, key, &row);
        if (status != TORC_OK)
            return status;
        TORC_ASSERT(row.live);
        shard_row_delete(run, token, key, &row);
        shard_row_release(&row);
    }
    TORC_ASSERT(status == TORC_NOT_FOUND);
    return TORC_OK;
}

/* Writes the result of an operation with WIRE_OP_COVER (wire/cover.h): the keys or the counts, then
 * the group's vnodes that the walk has covered. The keys of a SCAN are already in the buffer. */
static struct base_bytes cover_write(struct shard_run *run, const struct wire_op *op,
                                     const struct walk_found *found)
{
    struct shard_machine *machine = run->machine;
    unsigned bits = machine->config.vnode_bits;
    uint32_t first = found->first_vnode;
    uint32_t count =
        found->next == 0 ? found->vnodes : ring_vnode(found->next - 1, bits) + 1 - first;
    size_t size = found->counts == NULL ? found->size : 0, counts_size = count * sizeof(uint32_t);
    uint8_t *at = base_builder_resize(&machine->value, size + sizeof(found->databases) +
                                                           counts_size + wire_cover_size(count));
    if ((op->flags & WIRE_OP_LIST_DATABASES) != 0) {
        memcpy(at, found->databases, sizeof(found->databases));
        size = sizeof(found->databases);
    }
    for (uint32_t i = 0; i < count && found->counts != NULL; i++) {
        if (!shard_vnode_owned(machine, first + i))
            continue;
        base_put_le32(at + size, found->counts[i]);
        size += sizeof(uint32_t);
    }
    wire_cover_write(at + size, op->a, count);
    for (uint32_t i = 0; i < count; i++) {
        if (shard_vnode_owned(machine, first + i))
            wire_cover_add(at + size, i);
    }
    return base_bytes_of(at, size + wire_cover_size(count));
}

/* Collects keys. For CLEAR, also deletes them. */
static enum torc_status walk_run(struct shard_run *run, const struct wire_op *op,
                                 struct walk_found *found)
{
    struct walk walk;
    walk_open(&walk, run, op);
    enum torc_status status = walk_collect(&walk, op, found);
    shard_merge_close(&walk.merge);
    if (status == TORC_OK && op->type == WIRE_OP_CLEAR)
        status = walk_clear(run, found->size);
    return status;
}

enum torc_status shard_walk_run(struct shard_run *run, const struct wire_op *op)
{
    const struct base_allocator *allocator = run->machine->allocator;
    unsigned vnode_bits = run->machine->config.vnode_bits;
    struct walk_found found = {.first_vnode = ring_vnode(op->a, vnode_bits)};
    found.vnodes = (UINT32_C(1) << vnode_bits) - found.first_vnode;
    bool covers = (op->flags & WIRE_OP_COVER) != 0;
    size_t counts_size = covers && op->type != WIRE_OP_SCAN ? found.vnodes * sizeof(uint32_t) : 0;
    if (counts_size > 0)
        found.counts = base_alloc_zero(allocator, counts_size);
    enum torc_status status = walk_run(run, op, &found);
    uint8_t count[8];
    base_put_le64(count, found.count);
    struct base_bytes bytes = base_bytes_of(count, sizeof(count));
    if (status == TORC_OK && covers)
        bytes = cover_write(run, op, &found);
    else if (op->type == WIRE_OP_SCAN)
        bytes = base_bytes_of(run->machine->value.data, found.size);
    if (found.counts != NULL)
        base_free(allocator, found.counts, counts_size);
    if (status != TORC_OK)
        return status;
    struct wire_result result = {
        .kind = WIRE_RESULT_KEYS,
        .number = found.next,
        .version = op->type == WIRE_OP_COUNT && found.expiring > 0
                       ? wire_expiring(found.expiring, found.ttl_ms / found.expiring)
                       : 0,
        .bytes = bytes,
    };
    shard_answer_result(run, &result);
    return TORC_OK;
}

uint64_t shard_machine_rows_walked(const struct shard_machine *machine)
{
    return machine->rows_walked;
}
