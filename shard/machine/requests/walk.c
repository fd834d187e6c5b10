#include "shard/machine/requests/walk.h"

#include "lib/collection/head.h"
#include "shard/machine/format/pieces.h"
#include "shard/machine/format/sums.h"
#include "shard/machine/locks/locks.h"
#include "shard/machine/locks/stages.h"
#include "shard/machine/memory/merge.h"
#include "shard/machine/requests/indexed_rows.h"
#include "shard/machine/requests/kept_counts.h"
#include "shard/machine/requests/requests_int.h"
#include "shard/machine/rows/pages.h"
#include "shard/machine/state/counts_int.h"
#include "shard/machine/state/settings.h"
#include "lib/wire/cover.h"
#include "lib/wire/scan.h"
#include "lib/wire/statistics.h"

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
    WALK_DELETED_IN_STEPS_MAX = 32768, /* A thread steps over these, so the loop does not wait. */
    /* A walk passes so many keys of other databases or prefixes, or as many as it is asked for. */
    WALK_OTHERS_MIN = 2048,
    WALK_ROW_SIZE = 1024,
    /* A walk seeks past vnodes without keys of its database if they have so many rows. */
    WALK_SEEK_ROWS_MIN = 256,
    /* A COUNT that lacks a kept count ends with a vnode after so many rows, so that the next one may use them. */
    WALK_UNKEPT_ROWS = 8192,
};

struct walk_found {
    uint64_t count;            /* Number of keys found. */
    struct base_builder keys;  /* These keys, encoded as in the answer to a SCAN. Not for COUNT. */
    uint64_t next;             /* Token at which the next operation begins. 0: all is done. */
    uint64_t expiring, ttl_ms; /* Number of keys with an expiry, and the sum of their TTLs. */
    /* For COUNT and CLEAR with WIRE_OP_COVER: the number of keys found in each vnode. */
    uint32_t *counts;
    uint64_t others;                           /* Number of keys of other databases or prefixes. */
    uint8_t databases[WIRE_DATABASE_SET_SIZE]; /* The databases of all keys that were passed. */
};

static_assert(WALK_ROWS_MAX < 1 << WIRE_EXPIRING_BITS, "wire_expiring has room for all rows");

struct shard_walk {
    struct shard_machine *machine;
    struct wire_op op; /* Without its value, which the next three fields have. */
    uint8_t database;
    int type;                   /* Only keys of this type are listed. -1: of any. */
    struct base_builder prefix; /* Only keys whose names begin with it are listed. */
    bool is_indexed;            /* An index of names covers the keys. */
    struct shard_indexed_rows
        *indexed; /* Not NULL: the rows come from there, and not from `merge`. */
    struct shard_merge merge;
    uint64_t stop; /* The walk ends before this token. 0: at the end of the ring. */
    uint8_t end[SHARD_KEY_DATA_SIZE];
    uint32_t first_vnode,
        vnodes; /* `owned` and `counts` are for these, up to the end of the ring. */

    /* The group as it was when the walk began. */
    struct shard_walk_time time;
    uint8_t *owned; /* A bit for each vnode. */
    struct shard_database_table databases;
    struct shard_flush_marks marks;

    struct shard_kept_counts kept; /* Its machine is NULL unless the walk has still to use it. */
    uint32_t unchecked_vnode; /* The walk has not yet asked whether this one has keys for it. */

    uint32_t rows;
    uint64_t last_token;
    size_t values_size;
    bool hurries;
    struct walk_found found;

    /* For the answer of a walk in steps. */
    struct wire_client_id client;
    uint64_t number, stamp;
};

/* The tokens that a walk reads, and the one at which the next walk begins. For the last two, 0 is the end of
 * the ring. No row lies between the walk's origin and `first`, nor between `end` and `stop`. */
struct walk_range {
    uint64_t first, end, stop;
};

/* Returns the first vnode from `vnode` on that may have rows, or the number of vnodes. */
static uint32_t next_filled_vnode(const struct shard_machine *machine, uint32_t vnode)
{
    uint32_t vnodes = UINT32_C(1) << machine->config.vnode_bits;
    if (!shard_sums_first_count(machine->sums)->is_done)
        return vnode;
    uint32_t part = shard_sums_next_part(machine->sums, SHARD_PART_VNODES + vnode);
    return part - SHARD_PART_VNODES < vnodes ? part - SHARD_PART_VNODES : vnodes;
}

/* After many deletions, a walk reads only a few vnodes, and at least one. It leaves out those at both ends
 * that have nothing but deleted rows. */
static struct walk_range range_of(const struct shard_machine *machine, const struct wire_op *op,
                                  bool is_in_steps)
{
    uint32_t vnodes = UINT32_C(1) << machine->config.vnode_bits;
    uint64_t deleted = shard_rows_deleted_lately(machine);
    if (deleted <= WALK_DELETED_MAX || op->type == WIRE_OP_CLEAR)
        return (struct walk_range){.first = op->a};
    uint64_t most =
        (uint64_t)vnodes * (is_in_steps ? WALK_DELETED_IN_STEPS_MAX : WALK_DELETED_MAX) / deleted;
    uint32_t origin = ring_vnode(op->a, machine->config.vnode_bits);
    uint32_t first = next_filled_vnode(machine, origin), end = first, stop = first;
    if (first == vnodes)
        return (struct walk_range){.first = UINT64_MAX, .end = UINT64_MAX};
    do {
        end = stop + 1;
        stop = next_filled_vnode(machine, end);
    } while (stop < vnodes && stop - first < most);
    return (struct walk_range){.first = first == origin ? op->a
                                                        : shard_vnode_first_token(machine, first),
                               .end = shard_vnode_first_token(machine, end),
                               .stop = shard_vnode_first_token(machine, stop)};
}

/* `end` is the token before which the requester wants the walk to end, or 0. */
static struct walk_range range_cut(struct walk_range range, uint64_t end)
{
    if (end == 0)
        return range;
    return (struct walk_range){.first = range.first < end ? range.first : end,
                               .end = range.end != 0 && range.end < end ? range.end : end,
                               .stop = range.stop != 0 && range.stop < end ? range.stop : end};
}

static size_t owned_size(const struct shard_walk *walk)
{
    return walk->vnodes / 8 + 1;
}

static void group_remember(struct shard_walk *walk)
{
    const struct shard_machine *machine = walk->machine;
    walk->time.slot = machine->state.slot;
    walk->databases = machine->databases;
    walk->marks.allocator = machine->allocator;
    shard_marks_copy(machine, walk->first_vnode, &walk->marks);
    walk->time.locked_since = shard_oldest_lock(machine, walk->time.clock);
    walk->owned = base_alloc_zero(machine->allocator, owned_size(walk));
    uint32_t vnode;
    for (uint32_t i = 0;
         i < walk->vnodes && shard_vnode_next_owned(machine, walk->first_vnode + i, &vnode); i++) {
        i = vnode - walk->first_vnode;
        walk->owned[i / 8] |= (uint8_t)(1 << i % 8);
    }
}

/* `index` counts from first_vnode on. */
static bool was_owned(const struct shard_walk *walk, uint32_t index)
{
    return (walk->owned[index / 8] >> index % 8 & 1) != 0;
}

static bool group_has_changed(const struct shard_walk *walk)
{
    return walk->machine->state.slot != walk->time.slot;
}

/* Goes to the first row at or after `token`. */
static void walk_seek(struct shard_walk *walk, uint64_t token)
{
    uint8_t first[SHARD_KEY_DATA_SIZE];
    shard_key_space_write(first, 'd', walk->machine->config.group);
    base_put_be64(first + SHARD_KEY_SPACE_SIZE, token);
    shard_merge_seek(&walk->merge, base_bytes_of(first, sizeof(first)));
}

static void index_open(struct shard_walk *walk, struct walk_range range)
{
    const struct shard_indexed_query query = {
        .database = shard_database_stored(&walk->databases, walk->database),
        .prefix = base_builder_bytes(&walk->prefix),
        .first = range.first,
        .end = range.end,
        .wanted = walk->op.b};
    walk->indexed = shard_indexed_rows_new(walk->machine, &query);
    walk->is_indexed = walk->indexed != NULL;
}

/* `merge` says where the rows come from. The walk must not be moved afterwards. */
static void walk_open(struct shard_walk *walk, struct shard_machine *machine,
                      const struct wire_op *op, uint64_t clock, struct shard_merge merge)
{
    uint32_t first_vnode = ring_vnode(op->a, machine->config.vnode_bits);
    struct wire_scan scan = wire_scan_read(op);
    struct walk_range range = range_cut(range_of(machine, op, merge.never_waits), scan.end);
    *walk = (struct shard_walk){
        .machine = machine,
        .op = {.type = op->type, .flags = op->flags, .a = op->a, .b = op->b},
        .database = scan.database,
        .type = scan.type == WIRE_SCAN_ANY_TYPE ? -1 : scan.type,
        .prefix = base_builder_empty(machine->allocator),
        .merge = merge,
        .stop = range.stop,
        .first_vnode = first_vnode,
        .vnodes = (UINT32_C(1) << machine->config.vnode_bits) - first_vnode,
        .time.clock = clock,
        .found.keys = base_builder_empty(machine->allocator),
    };
    base_builder_append(&walk->prefix, scan.prefix);
    group_remember(walk);
    if ((op->flags & WIRE_OP_COVER) != 0 && op->type != WIRE_OP_SCAN)
        walk->found.counts = base_alloc_zero(machine->allocator, walk->vnodes * sizeof(uint32_t));
    if (range.end == 0) {
        shard_key_space_end_write(walk->end, 'd', machine->config.group);
    } else {
        shard_key_space_write(walk->end, 'd', machine->config.group);
        base_put_be64(walk->end + SHARD_KEY_SPACE_SIZE, range.end);
    }
    walk->merge.end =
        base_bytes_of(walk->end, range.end == 0 ? SHARD_KEY_SPACE_SIZE : SHARD_KEY_DATA_SIZE);
    walk_seek(walk, range.first);
    if (op->type == WIRE_OP_SCAN && merge.never_waits && (op->flags & WIRE_OP_ALL_DATABASES) == 0)
        index_open(walk, range);
}

static void walk_close(struct shard_walk *walk)
{
    const struct base_allocator *allocator = walk->machine->allocator;
    shard_indexed_rows_free(walk->indexed);
    shard_merge_close(&walk->merge);
    base_builder_fini(&walk->prefix);
    shard_kept_counts_close(&walk->kept);
    shard_flush_marks_fini(&walk->marks);
    base_builder_fini(&walk->found.keys);
    if (walk->found.counts != NULL)
        base_free(allocator, walk->found.counts, walk->vnodes * sizeof(uint32_t));
    base_free(allocator, walk->owned, owned_size(walk));
}

/* ---- Collecting keys ---- */

/* CLEAR needs a key as it is stored, and the answer to a SCAN has it as the client knows it. */
static void key_append(struct shard_walk *walk, uint64_t token, struct base_bytes key)
{
    const struct wire_op *op = &walk->op;
    struct base_builder *keys = &walk->found.keys;
    struct base_key read = base_key_read(key);
    size_t used = keys->size, size = WIRE_KEY_HEADER_SIZE + BASE_KEY_HEAD_SIZE + key.size;
    uint8_t *at = base_builder_grow(keys, size);
    if (op->type == WIRE_OP_SCAN && (op->flags & WIRE_OP_ALL_DATABASES) == 0)
        key = read.name;
    else if (op->type == WIRE_OP_SCAN && read.name.size <= UINT16_MAX - BASE_KEY_HEAD_SIZE)
        key = base_key_write(at + WIRE_KEY_HEADER_SIZE,
                             shard_database_given(&walk->databases, read.database), read.name);
    keys->size = used + wire_key_write(at, size, token, key);
}

/* Takes a key that exists. False: the operation is not about its database or its name. */
static bool found_add(struct shard_walk *walk, uint64_t token, struct base_bytes key,
                      const struct shard_data *data)
{
    struct walk_found *found = &walk->found;
    struct base_key read = base_key_read(key);
    if (read.kind == BASE_KEY_TABLE || read.kind == BASE_KEY_CODE || read.kind == BASE_KEY_FLUSH)
        return false;
    uint8_t database = shard_database_given(&walk->databases, read.database);
    found->databases[database / 8] |= (uint8_t)(1 << database % 8);
    if (((walk->op.flags & WIRE_OP_ALL_DATABASES) == 0 && database != walk->database) ||
        !wire_scan_lists(base_builder_bytes(&walk->prefix), read.name)) {
        found->others++;
        return false;
    }
    found->count++;
    if (found->counts != NULL)
        found->counts[ring_vnode(token, walk->machine->config.vnode_bits) - walk->first_vnode]++;
    uint64_t summary = walk->type >= 0 && data->is_head ? collection_head_summary(data->value) : 0;
    if (walk->op.type != WIRE_OP_COUNT &&
        (walk->type < 0 || walk->type == (int)base_type_shown(base_summary_type(summary))))
        key_append(walk, token, key);
    return true;
}

/* TORC_OK, TORC_DAMAGED. */
static enum torc_status row_take(struct shard_walk *walk, uint64_t token, struct base_bytes key,
                                 struct base_bytes state_value)
{
    walk->rows++;
    /* A large value takes as long to read as several rows. */
    walk->machine->rows_walked += 1 + state_value.size / WALK_ROW_SIZE;
    walk->machine->work += state_value.size;
    walk->values_size += state_value.size;
    walk->last_token = token;

    struct shard_data data;
    enum torc_status status = shard_data_read(state_value, &data);
    if (status != TORC_OK ||
        shard_flush_marks_hide(&walk->marks, ring_vnode(token, walk->machine->config.vnode_bits),
                               key, data.version))
        return status;
    if (walk->op.type == WIRE_OP_CLEAR)
        walk->values_size += shard_pieces_deletion_work(&data, SHARD_KEY_DATA_SIZE + key.size);
    uint64_t clock = walk->time.clock, end_ms = shard_data_end_ms(&data);
    if (shard_expired(end_ms, clock))
        clock = shard_walk_expiry_clock(walk->machine, &walk->time, key);
    if (!shard_expired(end_ms, clock) && found_add(walk, token, key, &data) &&
        data.expiry_ms != 0) {
        uint64_t ttl_ms = data.expiry_ms - base_hlc_to_ms(clock);
        walk->found.expiring++;
        walk->found.ttl_ms += ttl_ms < BASE_HLC_MS_MAX ? ttl_ms : BASE_HLC_MS_MAX;
    }
    return TORC_OK;
}

/* A scan of few matches pays for its seeks, and not for its keys. A client's page ends where the first shard has stopped,
 * so the other shards would repeat their seeks beyond that token for each page. Therefore a shard reads on until it has a
 * key for each seek. That adds at most as many keys as the ring has slices. */
static bool has_enough_keys(const struct shard_walk *walk)
{
    return walk->found.count >= walk->op.b &&
           (walk->indexed == NULL ||
            walk->found.count >= shard_indexed_rows_slices_done(walk->indexed));
}

static bool is_full(const struct shard_walk *walk, struct base_bytes next_key)
{
    const struct walk_found *found = &walk->found;
    return walk->hurries || has_enough_keys(walk) || walk->rows >= WALK_ROWS_MAX ||
           (found->others >= walk->op.b && found->others >= WALK_OTHERS_MIN) ||
           found->keys.size + WIRE_KEY_HEADER_SIZE + next_key.size > WALK_BYTES_MAX ||
           (walk->values_size >= WALK_VALUES_MAX &&
            (walk->op.type != WIRE_OP_CLEAR || shard_is_guarded(walk->machine)));
}

/* Goes on with the first vnode after `index` that the group owned. False: the walk ends instead. */
static bool skip_vnodes(struct shard_walk *walk, uint32_t index)
{
    while (index < walk->vnodes && !was_owned(walk, index))
        index++;
    if (index == walk->vnodes)
        return false;
    uint64_t token = shard_vnode_first_token(walk->machine, walk->first_vnode + index);
    /* A new iterator would see the changes. */
    if (group_has_changed(walk) || walk->hurries) {
        walk->found.next = walk->stop != 0 && walk->stop < token ? walk->stop : token;
        return false;
    }
    walk_seek(walk, token);
    return true;
}

/* ---- Kept counts ---- */

static uint16_t stored_database(const struct shard_walk *walk)
{
    return (walk->op.flags & WIRE_OP_ALL_DATABASES) != 0
               ? BASE_ALL_DATABASES
               : shard_database_stored(&walk->databases, walk->database);
}

static bool takes_kept_counts(const struct shard_walk *walk)
{
    return walk->op.type == WIRE_OP_COUNT && walk->op.b == WIRE_COUNT_KEPT &&
           (walk->op.flags & ~WIRE_OP_ALL_DATABASES) == WIRE_OP_COVER;
}

static void kept_begin(struct shard_walk *walk)
{
    if (!takes_kept_counts(walk) ||
        walk->op.a != shard_vnode_first_token(walk->machine, walk->first_vnode))
        return;
    walk->kept = (struct shard_kept_counts){.machine = walk->machine,
                                            .database = stored_database(walk),
                                            .first_vnode = walk->first_vnode,
                                            .keys = walk->found.counts,
                                            .marks = &walk->marks,
                                            .time = walk->time};
    shard_kept_counts_begin(&walk->kept);
}

/* TORC_NOT_FOUND: the walk has to read rows. Otherwise as walk_collect. */
static enum torc_status kept_collect(struct shard_walk *walk)
{
    if (walk->kept.machine == NULL)
        return TORC_NOT_FOUND;
    enum torc_status status = shard_kept_counts_step(&walk->kept, walk->hurries);
    if (status != TORC_OK)
        return status;
    walk->kept.machine = NULL;
    if (walk->kept.end_vnode == walk->first_vnode)
        return TORC_NOT_FOUND;
    walk->found.next = shard_vnode_first_token(walk->machine, walk->kept.end_vnode);
    return TORC_OK;
}

static bool vnode_was_owned(const void *context, uint32_t vnode)
{
    const struct shard_walk *walk = context;
    return was_owned(walk, vnode - walk->first_vnode);
}

/* Returns the index of the vnode with which the walk goes on when it meets a row of the vnode at `index`. Replicas
 * differ in what they know of counts, so CLEAR does not ask. */
static uint32_t next_index(struct shard_walk *walk, uint32_t index)
{
    uint32_t vnode = walk->first_vnode + index;
    uint64_t rows;
    if (vnode < walk->unchecked_vnode || walk->op.type == WIRE_OP_CLEAR ||
        (walk->op.flags & WIRE_OP_LIST_DATABASES) != 0)
        return index;
    uint32_t next = shard_kept_counts_next_vnode(walk->machine, stored_database(walk), vnode,
                                                 vnode_was_owned, walk, &rows);
    walk->unchecked_vnode = next + 1;
    bool needs_no_seek = next == shard_vnode_count(walk->machine); /* The walk ends instead. */
    return needs_no_seek || rows >= WALK_SEEK_ROWS_MIN ? next - walk->first_vnode : index;
}

/* ---- Reading rows ---- */

/* Statuses of shard_merge_next. Where an index gives up, the walk ends, and the next one goes on. If it gives up at once,
 * `merge` takes over, which shows the same moment. */
static enum torc_status row_next(struct shard_walk *walk, struct base_bytes *ret_key,
                                 struct base_bytes *ret_value)
{
    if (walk->indexed != NULL) {
        enum torc_status status =
            shard_indexed_rows_next(walk->indexed, walk->hurries, ret_key, ret_value);
        if (status != TORC_FULL)
            return status;
        if (shard_indexed_rows_reached(walk->indexed) != 0) {
            walk->stop = shard_indexed_rows_reached(walk->indexed);
            return TORC_NOT_FOUND;
        }
        shard_indexed_rows_free(walk->indexed);
        walk->indexed = NULL;
    }
    return shard_merge_next(&walk->merge, ret_key, ret_value);
}

/* TORC_OK: the walk has ended. TORC_IO: call it again later. TORC_DAMAGED. */
static enum torc_status walk_collect(struct shard_walk *walk)
{
    for (;;) {
        struct base_bytes state_key, state_value, key;
        uint64_t token;
        enum torc_status status = row_next(walk, &state_key, &state_value);
        if (status == TORC_NOT_FOUND) {
            walk->found.next = walk->stop;
            return TORC_OK;
        }
        if (status == TORC_OK)
            status = shard_key_data_read(state_key, &token, &key);
        if (status != TORC_OK)
            return status;

        uint32_t index = ring_vnode(token, walk->machine->config.vnode_bits) - walk->first_vnode;
        /* An index has only matches, so nothing is gained by a seek. */
        uint32_t next = walk->indexed == NULL ? next_index(walk, index) : index;
        if (next != index || !was_owned(walk, index)) {
            if (walk->indexed == NULL && !skip_vnodes(walk, next))
                return TORC_OK;
            continue;
        }
        uint64_t first = shard_vnode_first_token(walk->machine, walk->first_vnode + index);
        if (walk->rows >= WALK_UNKEPT_ROWS && walk->last_token < first && takes_kept_counts(walk)) {
            walk->found.next = first;
            return TORC_OK;
        }
        if (walk->rows > 0 && is_full(walk, key) && token >> 1 != walk->last_token >> 1) {
            walk->found.next = token & ~UINT64_C(1);
            return TORC_OK;
        }
        status = row_take(walk, token, key, state_value);
        if (status != TORC_OK)
            return status;
    }
}

/* ---- The result ---- */

/* Writes the result of an operation with WIRE_OP_COVER (lib/wire/cover.h): the keys or the counts, then
 * the group's vnodes that the walk has covered. The keys of a SCAN are already in the buffer. */
static struct base_bytes cover_write(struct shard_walk *walk)
{
    struct walk_found *found = &walk->found;
    unsigned bits = walk->machine->config.vnode_bits;
    uint32_t count =
        found->next == 0 ? walk->vnodes : ring_vnode(found->next - 1, bits) + 1 - walk->first_vnode;
    size_t size = found->counts == NULL ? found->keys.size : 0;
    uint8_t *at =
        base_builder_resize(&found->keys, size + sizeof(found->databases) +
                                              count * sizeof(uint32_t) + wire_cover_size(count));
    if ((walk->op.flags & WIRE_OP_LIST_DATABASES) != 0) {
        memcpy(at, found->databases, sizeof(found->databases));
        size = sizeof(found->databases);
    }
    for (uint32_t i = 0; i < count && found->counts != NULL; i++) {
        if (!was_owned(walk, i))
            continue;
        base_put_le32(at + size, found->counts[i]);
        size += sizeof(uint32_t);
    }
    wire_cover_write(at + size, walk->op.a, count);
    for (uint32_t i = 0; i < count; i++) {
        if (was_owned(walk, i))
            wire_cover_add(at + size, i);
    }
    return base_bytes_of(at, size + wire_cover_size(count));
}

static void result_add(struct shard_run *run, struct shard_walk *walk)
{
    const struct walk_found *found = &walk->found;
    uint8_t counts[WIRE_TOLD_LONG_SIZE];
    bool tells_expired = (walk->op.flags & WIRE_OP_TELL_EXPIRED) != 0 && run->batch == NULL;
    base_put_le64(counts, found->count);
    base_put_le64(counts + WIRE_TOLD_EXPIRED_AT, walk->machine->keys_expired);
    base_put_le32(counts + WIRE_TOLD_GROUP_AT, walk->machine->config.group);
    base_put_le64(counts + WIRE_TOLD_SIZE, walk->machine->fields_expired);
    size_t told_size = walk->op.b == WIRE_TELL_FIELDS ? WIRE_TOLD_LONG_SIZE : WIRE_TOLD_SIZE;
    struct base_bytes bytes = base_bytes_of(counts, tells_expired ? told_size : sizeof(uint64_t));
    if ((walk->op.flags & WIRE_OP_COVER) != 0)
        bytes = cover_write(walk);
    else if (walk->op.type == WIRE_OP_SCAN)
        bytes = base_builder_bytes(&found->keys);
    struct wire_result result = {
        .kind = WIRE_RESULT_KEYS,
        .number = found->next,
        .version = walk->op.type == WIRE_OP_COUNT && found->expiring > 0
                       ? wire_expiring(found->expiring, found->ttl_ms / found->expiring)
                       : 0,
        .bytes = bytes,
    };
    if (walk->prefix.size > 0)
        result.version = wire_scan_cost(walk->is_indexed, found->others);
    shard_answer_result(run, &result);
}

/* ---- Walks that run at once ---- */

/* Deletes the keys that the walk has collected. */
static enum torc_status walk_clear(struct shard_run *run, struct base_bytes keys)
{
    uint64_t token;
    struct base_bytes key;
    enum torc_status status;
    shard_changes_all(run->machine);
    for (size_t cursor = 0; (status = wire_key_next(keys, &cursor, &token, &key)) == TORC_OK;) {
        struct shard_row row;
        status = shard_row_read(run, token, key, &row);
        if (status != TORC_OK)
            return status;
        TORC_ASSERT(row.live);
        struct shard_discard discard = shard_discard_note(run, token, &row);
        shard_row_delete(run, token, key, &row);
        shard_discard_end(run, &discard, true /* is_replaced */);
        shard_row_release(&row);
    }
    TORC_ASSERT(status == TORC_NOT_FOUND);
    return TORC_OK;
}

enum torc_status shard_walk_run(struct shard_run *run, const struct wire_op *op)
{
    struct shard_walk walk;
    walk_open(&walk, run->machine, op, run->clock, shard_run_merge(run));
    enum torc_status status = walk_collect(&walk);
    if (status == TORC_OK && op->type == WIRE_OP_CLEAR)
        status = walk_clear(run, base_builder_bytes(&walk.found.keys));
    if (status == TORC_OK)
        result_add(run, &walk);
    walk_close(&walk);
    return status;
}

void shard_walk_name(struct shard_needs *needs, const struct wire_op *op)
{
    struct shard_machine *machine = needs->machine;
    struct shard_merge merge;
    struct shard_walk walk;
    if (!shard_needs_merge(needs, &merge))
        return;
    uint64_t work = machine->work, rows_walked = machine->rows_walked, token;
    walk_open(&walk, machine, op, needs->clock, merge);
    bool is_missing = walk_collect(&walk) == TORC_IO;
    needs->is_missing |= is_missing;
    machine->work = work;
    machine->rows_walked = rows_walked;
    struct base_bytes keys = base_builder_bytes(&walk.found.keys), key;
    for (size_t cursor = 0; !is_missing && wire_key_next(keys, &cursor, &token, &key) == TORC_OK;)
        shard_needs_deletion(needs, key);
    walk_close(&walk);
}

/* ---- Walks in steps ---- */

struct shard_walk *shard_walk_new(struct shard_machine *machine, const struct wire_request *request,
                                  uint64_t stamp)
{
    struct wire_op op;
    size_t cursor = 0;
    bool has_op = wire_op_next(request, &cursor, &op);
    TORC_ASSERT(has_op && (op.type == WIRE_OP_SCAN || op.type == WIRE_OP_COUNT));
    TORC_ASSERT(!machine->unwritten);
    if (shard_settings_refuse(&machine->settings, request, false /* writes */) ||
        ((op.flags & WIRE_OP_COVER) != 0 &&
         !shard_vnode_owned(machine, ring_vnode(op.a, machine->config.vnode_bits))) ||
        shard_txn_has_locked(machine, request))
        return NULL;
    struct shard_walk *walk = base_alloc(machine->allocator, sizeof(*walk));
    walk_open(walk, machine, &op, machine->state.clock,
              (struct shard_merge){
                  .allocator = machine->allocator, .kv = machine->kv, .never_waits = true});
    kept_begin(walk);
    walk->client = request->client;
    walk->number = request->number;
    walk->stamp = stamp;
    return walk;
}

void shard_walk_free(struct shard_walk *walk)
{
    walk_close(walk);
    base_free(walk->machine->allocator, walk, sizeof(*walk));
}

enum torc_status shard_walk_step(struct shard_walk *walk, struct shard_outcomes *outcomes)
{
    enum torc_status status = kept_collect(walk);
    if (status == TORC_NOT_FOUND)
        status = walk_collect(walk);
    if (status != TORC_OK)
        return status;
    struct shard_run run = {.machine = walk->machine, .outcomes = outcomes};
    shard_answer_begin(&run, WIRE_DONE, walk->number,
                       walk->time.clock > walk->stamp ? walk->time.clock : walk->stamp,
                       walk->databases.swaps);
    result_add(&run, walk);
    (void)shard_answer_end(&run, walk->client, walk->number);
    return TORC_OK;
}

bool shard_walk_is_ready(const struct shard_walk *walk)
{
    if (walk->indexed != NULL)
        return shard_indexed_rows_are_ready(walk->indexed);
    return store_iterator_is_ready(walk->kept.index != NULL ? walk->kept.index
                                                            : walk->merge.iterator);
}

void shard_walk_hurry(struct shard_walk *walk)
{
    walk->hurries = true;
}

uint64_t shard_machine_rows_walked(const struct shard_machine *machine)
{
    return machine->rows_walked;
}
