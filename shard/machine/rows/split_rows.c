#include "shard/machine/rows/split_rows.h"

#include "lib/base/minmax.h"
#include "shard/machine/format/sums.h"
#include "lib/value/hll.h"
#include "lib/value/range.h"

/* All replicas must split alike, so these numbers never change. They are shares of an entry's work,
 * which the simulator lowers so far that its small values are split too. */
enum {
    LARGE_SHARE = 2048, /* A value is large from 16 KiB on. */
    LARGE_SIZE_MIN = 16,
    SMALL_SHARE = 16384, /* A smaller one is split from 2 KiB on, */
    SMALL_SIZE_MIN = 4,
    SMALL_KEY_SIZE_MAX = 256, /* unless its key is longer than this: the piece stores it again. */
    PIECE_SHARE = 512,        /* A piece has 64 KiB. */
    PIECE_SIZE_MIN = 24,
};

static uint64_t large_size_min(const struct shard_machine *machine)
{
    return base_max(shard_work_max(machine->config.work_max) / LARGE_SHARE, LARGE_SIZE_MIN);
}

static uint32_t usual_piece_size(const struct shard_machine *machine)
{
    uint64_t size =
        base_max(shard_work_max(machine->config.work_max) / PIECE_SHARE, PIECE_SIZE_MIN);
    TORC_ASSERT(size != SHARD_PENDING_PIECE_SIZE);
    return (uint32_t)size;
}

bool shard_split_is_small(const struct shard_machine *machine, const struct shard_data *head)
{
    return head->piece_size != 0 && head->value.size < large_size_min(machine);
}

/* ---- Writing ---- */

static uint64_t split_size_min(const struct shard_machine *machine, size_t key_size)
{
    if (machine->state.level < CLUSTER_LEVEL_SPEED || key_size > SMALL_KEY_SIZE_MAX)
        return large_size_min(machine);
    return base_max(shard_work_max(machine->config.work_max) / SMALL_SHARE, SMALL_SIZE_MIN);
}

/* PFADD reads and writes all of such a value, so a second row would only cost time. */
static bool is_sparse_hll(const struct shard_machine *machine, struct base_bytes value)
{
    return machine->state.level >= CLUSTER_LEVEL_HISTORY &&
           value.size <= VALUE_HLL_SPARSE_SIZE_MAX && value.size < large_size_min(machine) &&
           value_hll_form(value) == VALUE_HLL_SPARSE;
}

/* Only a write that the sums cover reads the row that it replaces, and so finds its pieces. Hence no
 * value is split before the first count has ended. Tables of databases and pages are read only as a
 * whole, and so are the heads of collections. */
static bool must_split(const struct shard_machine *machine, struct base_bytes state_key,
                       struct base_bytes value)
{
    struct base_bytes key =
        base_bytes_of(state_key.data + SHARD_KEY_DATA_SIZE, state_key.size - SHARD_KEY_DATA_SIZE);
    if (value.size < split_size_min(machine, key.size) ||
        machine->state.level < CLUSTER_LEVEL_PIECES || is_sparse_hll(machine, value))
        return false;
    return shard_sums_first_count(machine->sums)->is_done &&
           base_key_read(key).kind != BASE_KEY_TABLE && !base_key_is_page(key);
}

static void head_put(struct shard_run *run, struct base_bytes state_key,
                     const struct shard_data *head)
{
    uint8_t row[SHARD_SPLIT_HEAD_SIZE];
    TORC_ASSERT(!shard_has_pending(head));
    shard_split_head_write(row, head);
    (void)shard_run_put_split(run, state_key, base_bytes_of(row, sizeof(row)), false /* is new */);
}

void shard_split_put(struct shard_run *run, struct base_bytes state_key, struct base_bytes row)
{
    struct shard_machine *machine = run->machine;
    struct shard_data head;
    if (!must_split(
            machine, state_key,
            base_bytes_of(row.data + SHARD_DATA_HEAD_SIZE, row.size - SHARD_DATA_HEAD_SIZE)) ||
        (shard_data_read(row, &head) == TORC_OK && head.is_head)) {
        shard_run_put(run, state_key, row);
        return;
    }
    enum torc_status status = shard_data_read(row, &head);
    TORC_ASSERT(status == TORC_OK && head.piece_size == 0);
    head.piece_size = usual_piece_size(machine);
    shard_run_delete(run, state_key); /* With the old pieces. */
    struct shard_piece_keys keys = shard_piece_keys_new(machine->allocator, state_key);
    for (uint32_t i = 0; i < shard_piece_count(&head); i++) {
        struct base_bytes piece = base_bytes_of(head.value.data + (size_t)i * head.piece_size,
                                                shard_piece_size(&head, i));
        head.pieces_hash +=
            shard_run_put_split(run, shard_piece_key(&keys, i), piece, true /* is new */);
    }
    shard_piece_keys_free(&keys);
    head_put(run, state_key, &head);
}

/* The tentative head keeps the hash of the stored pieces, to which the changed ones belong. */
static void tentative_put(struct shard_run *run, struct base_bytes state_key,
                          const struct shard_draft *draft)
{
    struct shard_machine *machine = run->machine;
    size_t size = SHARD_SPLIT_HEAD_SIZE;
    shard_split_head_write(base_builder_resize(&machine->value, size), &draft->data);
    for (uint32_t i = 0; i < draft->piece_count; i++) {
        if (!draft->pieces[i].is_changed)
            continue;
        size_t piece_size = shard_piece_size(&draft->data, i), at = size;
        size += SHARD_PIECE_INDEX_SIZE + piece_size;
        uint8_t *row = base_builder_resize(&machine->value, size);
        base_put_le32(row + at, i);
        memcpy(row + at + SHARD_PIECE_INDEX_SIZE, draft->pieces[i].bytes, piece_size);
    }
    store_batch_put(run->tentative, state_key, base_bytes_of(machine->value.data, size));
}

void shard_split_settle(struct shard_run *run, struct base_bytes state_key,
                        const struct shard_draft *draft)
{
    if (run->tentative != NULL) {
        tentative_put(run, state_key, draft);
        return;
    }
    struct shard_data head = draft->data;
    struct shard_piece_keys keys = shard_piece_keys_new(run->machine->allocator, state_key);
    for (uint32_t i = 0; i < draft->piece_count; i++) {
        if (!draft->pieces[i].is_changed)
            continue;
        struct base_bytes piece = base_bytes_of(draft->pieces[i].bytes, shard_piece_size(&head, i));
        head.pieces_hash +=
            shard_run_put_split(run, shard_piece_key(&keys, i), piece, false /* is new */);
    }
    shard_piece_keys_free(&keys);
    head_put(run, state_key, &head);
}

void shard_split_commit(struct shard_run *run, struct base_bytes state_key, struct shard_data head,
                        struct base_bytes changed)
{
    struct shard_piece_keys keys = shard_piece_keys_new(run->machine->allocator, state_key);
    struct base_bytes piece;
    uint32_t index;
    for (size_t at = 0; shard_changed_piece_next(&head, changed, &at, &index, &piece);)
        head.pieces_hash +=
            shard_run_put_split(run, shard_piece_key(&keys, index), piece, false /* is new */);
    shard_piece_keys_free(&keys);
    head_put(run, state_key, &head);
}

/* ---- The bytes that an operation needs ---- */

static bool has_range(const struct wire_op *op)
{
    return op->type == WIRE_OP_GET_RANGE || op->type == WIRE_OP_BIT_COUNT ||
           op->type == WIRE_OP_BIT_POSITION;
}

/* Returns true if the operation reads old bytes only to answer with them. */
static bool only_answers(const struct wire_op *op)
{
    return op->type == WIRE_OP_GET || op->type == WIRE_OP_GET_RANGE ||
           (op->flags & WIRE_OP_RETURN_OLD) != 0;
}

/* The bytes that the operation reads. An answer that does not fit into `values_left` needs none. */
static struct value_range read_bytes(const struct wire_op *op, uint64_t size, uint64_t values_left)
{
    struct value_range range = value_op_reads(op, size);
    return range.count <= values_left || !only_answers(op) ? range : (struct value_range){0, 0};
}

/* Stored bytes whose pieces the operation may change. If it makes the value longer, it changes the
 * last piece too, unless that is full. */
static struct value_range changed_bytes(const struct wire_op *op, const struct shard_data *head)
{
    uint64_t size = head->value.size, first = size, count = 0;
    if (shard_has_pending(head) && value_op_use(op) == VALUE_USE_PATCH)
        return (struct value_range){0, size}; /* The pending bytes may have to go into the piece. */
    if (op->type == WIRE_OP_SET_BIT) {
        first = op->a / 8;
        count = 1;
    } else if (op->type == WIRE_OP_SET_RANGE || op->type == WIRE_OP_APPEND) {
        first = op->type == WIRE_OP_APPEND ? size : op->a;
        count = op->value.size;
    } else if (op->type != WIRE_OP_EXPIRE && op->type != WIRE_OP_PERSIST &&
               value_op_use(op) == VALUE_USE_PATCH) {
        return (struct value_range){0, size}; /* An operation that is not known here. */
    }
    if (first >= size && count > 0 && size % head->piece_size != 0)
        return (struct value_range){size - 1, 1};
    return (struct value_range){first, first < size ? base_min(count, size - first) : 0};
}

struct span { /* Pieces from `first` on, and before `end`. */
    uint32_t first, end;
};

static struct span span_of(const struct shard_data *head, struct value_range bytes)
{
    if (bytes.count == 0)
        return (struct span){0, 0};
    return (struct span){(uint32_t)(bytes.first / head->piece_size),
                         (uint32_t)((bytes.first + bytes.count - 1) / head->piece_size + 1)};
}

/* Walks over the stored pieces that the operation may change, and names each once. *cursor and *span start as zeros. */
static bool changed_next(const struct wire_op *op, const struct shard_data *head, size_t *cursor,
                         struct span *span)
{
    struct wire_content content;
    if (op->type != WIRE_OP_SET_RANGES) {
        if ((*cursor)++ > 0)
            return false;
        *span = span_of(head, changed_bytes(op, head));
        return true;
    }
    while (wire_content_next(op->value, cursor, &content)) {
        const struct wire_op one = {
            .type = WIRE_OP_SET_RANGE, .a = content.offset, .value = content.bytes};
        struct span next = span_of(head, changed_bytes(&one, head));
        if (next.end > span->end) {
            *span = (struct span){(uint32_t)base_max(next.first, span->end), next.end};
            return true;
        }
    }
    return false;
}

static size_t span_size(const struct shard_data *head, struct span span)
{
    return base_min((uint64_t)span.end * head->piece_size, head->value.size) -
           (size_t)span.first * head->piece_size;
}

/* The pieces of a narrow read stay in the draft, as the same ones may be read again and again. */
static bool is_narrow(const struct shard_data *head, struct value_range bytes)
{
    return bytes.count <= head->piece_size;
}

/* A read of most of a value puts all of it into the draft. */
static bool is_most(const struct shard_data *head, struct value_range bytes)
{
    return bytes.count >= head->value.size / 2;
}

static void span_name(struct shard_needs *needs, struct base_bytes state_key,
                      const struct shard_data *head, struct span span)
{
    if (span.first == span.end)
        return;
    struct shard_piece_keys keys = shard_piece_keys_new(needs->machine->allocator, state_key);
    for (uint32_t i = span.first; i < span.end; i++) {
        struct store_value piece;
        bool is_found = shard_needs_find(needs, shard_piece_key(&keys, i), &piece);
        *(is_found ? &needs->found_size : &needs->missing_size) += shard_piece_size(head, i);
        if (piece.handle != NULL)
            store_value_release(&piece);
    }
    shard_piece_keys_free(&keys);
}

void shard_split_name(struct shard_needs *needs, struct base_bytes state_key,
                      const struct shard_data *head, const struct wire_op *op, uint64_t values_left)
{
    struct value_range bytes = read_bytes(op, head->value.size, values_left);
    if (!is_narrow(head, bytes) && is_most(head, bytes))
        bytes = (struct value_range){0, head->value.size};
    span_name(needs, state_key, head, span_of(head, bytes));
    if (op->type == WIRE_OP_HLL_ADD) /* It changes only bytes that it reads. */
        return;
    struct span changed = {0, 0};
    for (size_t cursor = 0; changed_next(op, head, &cursor, &changed);)
        span_name(needs, state_key, head, changed);
}

/* A wrong guess costs a get that RocksDB's filters usually answer. */
enum { SCORE_MAX = 8, GUESSES_FROM = SCORE_MAX / 2 };

void shard_split_guess(struct shard_needs *needs, struct base_bytes state_key)
{
    if (needs->machine->cold_split_score < GUESSES_FROM || needs->hold == NULL ||
        needs->hold->was_refused || state_key.data[0] != 'd')
        return;
    struct shard_piece_keys keys = shard_piece_keys_new(needs->machine->allocator, state_key);
    shard_needs_row(needs, shard_piece_key(&keys, 0));
    shard_piece_keys_free(&keys);
}

/* Only reads that have had rows fetched count: cached keys may be of another kind than cold ones. */
void shard_split_note_read(const struct shard_run *run, const struct shard_data *data)
{
    uint8_t *score = &run->machine->cold_split_score;
    if (run->hold == NULL || run->hold->fetched_count == 0)
        return;
    if (data->piece_size != 0 && *score < SCORE_MAX)
        ++*score;
    else if (data->piece_size == 0 && *score > 0)
        --*score;
}

/* ---- Reading ---- */

struct reader {
    struct shard_run *run;
    struct base_bytes state_key;
    struct shard_data head;
    struct shard_draft *draft; /* NULL: the run keeps no drafts. */
};

static bool has_piece(const struct shard_draft *draft, uint32_t index)
{
    return draft != NULL && index < draft->piece_count && draft->pieces[index].bytes != NULL;
}

/* Gets a piece from the state, without the pending bytes. Release it if it has a handle. */
static enum torc_status stored_piece_get(const struct reader *reader, uint32_t index,
                                         struct store_value *ret_piece)
{
    struct shard_machine *machine = reader->run->machine;
    size_t size = shard_piece_size(&reader->head, index);
    struct store_value piece = {0};
    struct shard_piece_keys keys = shard_piece_keys_new(machine->allocator, reader->state_key);
    /* The pieces were named before. One that has left the cache since must not look like damage. */
    struct shard_run waiting = {.machine = machine, .batch = reader->run->batch};
    enum torc_status status = shard_run_get(&waiting, shard_piece_key(&keys, index), &piece);
    shard_piece_keys_free(&keys);
    if (status == TORC_OK && piece.bytes.size == size) {
        *ret_piece = piece;
        return TORC_OK;
    }
    if (piece.handle != NULL)
        store_value_release(&piece);
    shard_sums_note_mismatch(machine->sums);
    return TORC_DAMAGED;
}

/* No draft keeps pending bytes, so they come from the stored head. Its first read has counted as work. */
static enum torc_status pending_get(const struct reader *reader,
                                    struct shard_pending_bytes *ret_pending)
{
    struct shard_machine *machine = reader->run->machine;
    struct shard_run waiting = {.machine = machine, .batch = reader->run->batch};
    struct store_value row = {0};
    uint64_t work = machine->work;
    *ret_pending = (struct shard_pending_bytes){0};
    if (!shard_has_pending(&reader->head))
        return TORC_OK;
    bool is_read = shard_run_get(&waiting, reader->state_key, &row) == TORC_OK &&
                   shard_pending_bytes_read(row.bytes, ret_pending);
    machine->work = work;
    if (row.handle != NULL)
        store_value_release(&row);
    if (!is_read)
        shard_sums_note_mismatch(machine->sums);
    return is_read ? TORC_OK : TORC_DAMAGED;
}

/* Copies the header and `bytes` of a HyperLogLog's only piece to their places in memory of the value's size, and
 * puts the pending bytes in. All other bytes are undefined. Only the copied ones count as work. */
static enum torc_status piece_update(const struct reader *reader,
                                     const struct shard_pending_bytes *pending,
                                     struct value_range bytes, struct store_value *ret_value)
{
    struct shard_machine *machine = reader->run->machine;
    struct store_value piece;
    if (stored_piece_get(reader, 0, &piece) != TORC_OK)
        return TORC_DAMAGED;
    TORC_ASSERT(piece.bytes.size == VALUE_HLL_DENSE_SIZE);
    machine->work -= piece.bytes.size - bytes.count;
    uint8_t *at = shard_pieces_room(machine->allocator, piece.bytes.size, ret_value);
    memcpy(at, piece.bytes.data, VALUE_HLL_HEADER_SIZE);
    memcpy(at + bytes.first, piece.bytes.data + bytes.first, bytes.count);
    shard_pending_bytes_apply(pending, at);
    if (piece.handle != NULL)
        store_value_release(&piece);
    return TORC_OK;
}

/* Gets a piece from the draft, or else from the state. Release it if it has a handle. */
static enum torc_status piece_get(const struct reader *reader, uint32_t index,
                                  struct store_value *ret_piece)
{
    const struct shard_draft *draft = reader->draft;
    size_t size = shard_piece_size(&reader->head, index);
    struct shard_pending_bytes pending;
    if (has_piece(draft, index)) {
        *ret_piece = (struct store_value){.bytes = base_bytes_of(draft->pieces[index].bytes, size)};
        return TORC_OK;
    }
    if (!shard_has_pending(&reader->head))
        return stored_piece_get(reader, index, ret_piece);
    if (pending_get(reader, &pending) != TORC_OK)
        return TORC_DAMAGED;
    return piece_update(reader, &pending, (struct value_range){0, size}, ret_piece);
}

static enum torc_status pieces_copy(const struct reader *reader, struct span span, uint8_t *at)
{
    for (uint32_t i = span.first; i < span.end; i++) {
        struct store_value piece;
        if (piece_get(reader, i, &piece) != TORC_OK)
            return TORC_DAMAGED;
        memcpy(at, piece.bytes.data, piece.bytes.size);
        at += piece.bytes.size;
        if (piece.handle != NULL)
            store_value_release(&piece);
    }
    return TORC_OK;
}

/* Reads the pieces into the draft, unless it has them. */
static enum torc_status pieces_keep(const struct reader *reader, struct span span)
{
    struct shard_drafts *drafts = &reader->run->machine->drafts;
    for (uint32_t i = span.first; i < span.end; i++) {
        struct store_value piece;
        if (has_piece(reader->draft, i))
            continue;
        if (piece_get(reader, i, &piece) != TORC_OK)
            return TORC_DAMAGED;
        memcpy(shard_draft_piece(drafts, reader->draft, i, piece.bytes.size)->bytes,
               piece.bytes.data, piece.bytes.size);
        reader->run->kept_size += piece.bytes.size;
        if (piece.handle != NULL)
            store_value_release(&piece);
    }
    return TORC_OK;
}

/* Reads the pieces that an operation may change. A small value then takes none of the room for values that
 * are only read, as a whole row would not. */
static enum torc_status changed_keep(const struct reader *reader, const struct wire_op *op)
{
    size_t kept_size = reader->run->kept_size;
    enum torc_status status = TORC_OK;
    struct span span = {0, 0};
    for (size_t cursor = 0; status == TORC_OK && changed_next(op, &reader->head, &cursor, &span);)
        status = pieces_keep(reader, span);
    if (shard_split_is_small(reader->run->machine, &reader->head))
        reader->run->kept_size = kept_size;
    return status;
}

/* Puts into the draft what later operations may read again: the pieces of a narrow read, or the whole
 * value if the operation reads most of it. A request of an entry was judged by its narrow reads being
 * kept, so for these only a read outside the log has a limit. A small value is kept like a whole row. */
static enum torc_status read_keep(const struct reader *reader, struct value_range bytes)
{
    struct shard_run *run = reader->run;
    const struct shard_data *head = &reader->head;
    if (reader->draft == NULL || reader->draft->row != NULL)
        return TORC_OK;
    bool has_room = run->kept_size < SHARD_DRAFTS_KEPT_SIZE_MAX;
    if (shard_split_is_small(run->machine, head) &&
        !(has_room && shard_needs_draft(run, head->value.size)))
        return TORC_OK;
    if (is_narrow(head, bytes))
        return has_room || run->batch != NULL ? pieces_keep(reader, span_of(head, bytes)) : TORC_OK;
    if (!has_room || !is_most(head, bytes))
        return TORC_OK;
    run->kept_size += head->value.size;
    return pieces_copy(reader, (struct span){0, shard_piece_count(head)},
                       shard_draft_resize(&run->machine->drafts, reader->draft, head->value.size));
}

/* Returns true if a read outside the log has to wait for pieces. */
static bool lacks_pieces(const struct reader *reader, const struct wire_op *op)
{
    const struct shard_run *run = reader->run;
    struct shard_needs needs = {.machine = run->machine, .hold = run->hold};
    if (run->hold != NULL && (reader->draft == NULL || reader->draft->row == NULL))
        shard_split_name(&needs, reader->state_key, &reader->head, op, run->values_left);
    return needs.is_missing;
}

static_assert((int)SHARD_PENDING_PIECE_SIZE == VALUE_HLL_DENSE_SIZE,
              "only such values have pending bytes");

/* Whether the operation's change may go into a head with pending bytes. A prepared row has no place for them.
 * Once the draft has the piece, the draft gets all changes. */
static bool may_leave_pending(const struct reader *reader, const struct wire_op *op)
{
    const struct shard_run *run = reader->run;
    const struct shard_data *head = &reader->head;
    if (head->value.size != VALUE_HLL_DENSE_SIZE || run->tentative != NULL ||
        has_piece(reader->draft, 0))
        return false;
    if (op->type == WIRE_OP_EXPIRE || op->type == WIRE_OP_PERSIST)
        return shard_has_pending(head) && read_bytes(op, head->value.size, UINT64_MAX).count == 0;
    return op->type == WIRE_OP_HLL_ADD && run->machine->state.level >= CLUSTER_LEVEL_HISTORY &&
           shard_split_is_small(run->machine, head) && value_hll_updates_are_valid(op->value);
}

/* Loads an operation that may_leave_pending. It gives a PFADD only the bytes that it reads. TORC_NOT_FOUND:
 * the head may lack room for the change, or the PFADD reads other bytes too. TORC_DAMAGED. */
static enum torc_status pending_load(const struct reader *reader, const struct wire_op *op,
                                     struct shard_row *row)
{
    struct shard_pending_bytes pending;
    struct store_value value;
    uint64_t count;
    if (pending_get(reader, &pending) != TORC_OK)
        return TORC_DAMAGED;
    if (op->type != WIRE_OP_HLL_ADD)
        return TORC_OK;
    if (pending.count + 2 * (op->value.size / VALUE_HLL_UPDATE_SIZE) > SHARD_PENDING_BYTES_MAX)
        return TORC_NOT_FOUND;
    if (piece_update(reader, &pending, value_hll_dense_bytes(op->value), &value) != TORC_OK)
        return TORC_DAMAGED;
    if (value_hll_form(value.bytes) != VALUE_HLL_DENSE ||
        value_hll_stored_count(value.bytes, &count)) {
        store_value_release(&value);
        return TORC_NOT_FOUND;
    }
    row->held = value;
    row->value.data = value.bytes.data;
    return TORC_OK;
}

enum torc_status shard_split_load(struct shard_run *run, struct base_bytes state_key,
                                  const struct wire_op *op, struct shard_row *row)
{
    TORC_ASSERT(shard_row_is_split(row) && row->held.handle == NULL);
    const struct reader reader = {
        .run = run,
        .state_key = state_key,
        .head = row->split,
        .draft = run->has_drafts ? shard_drafts_find(&run->machine->drafts, state_key) : NULL,
    };
    const struct shard_data *head = &reader.head;
    struct value_range bytes = read_bytes(op, row->value.size, run->values_left);
    struct span span = span_of(head, bytes);
    TORC_ASSERT(reader.draft != NULL || value_op_use(op) != VALUE_USE_PATCH);
    if (lacks_pieces(&reader, op))
        return TORC_IO;
    enum torc_status status =
        may_leave_pending(&reader, op) ? pending_load(&reader, op, row) : TORC_NOT_FOUND;
    if (status != TORC_NOT_FOUND)
        return status;
    if (changed_keep(&reader, op) != TORC_OK || read_keep(&reader, bytes) != TORC_OK)
        return TORC_DAMAGED;
    if (bytes.count == 0)
        return TORC_OK;
    if (reader.draft != NULL && reader.draft->row != NULL) {
        row->value.data = reader.draft->row + SHARD_DATA_HEAD_SIZE;
        return TORC_OK;
    }
    struct store_value window = {0};
    status = span.end - span.first == 1
                 ? piece_get(&reader, span.first, &window)
                 : pieces_copy(
                       &reader, span,
                       shard_pieces_room(run->machine->allocator, span_size(head, span), &window));
    row->held = window;
    row->value.data = window.bytes.data;
    row->value_at = (size_t)span.first * head->piece_size;
    return status;
}

/* ---- Reading several ranges ---- */

struct gathered {
    struct store_value piece;
    bool is_needed;
};

/* Names all needed pieces before it gets any, so that they come from the disk together. */
static enum torc_status gathered_get(const struct reader *reader, struct base_bytes positions,
                                     struct gathered *pieces)
{
    const struct shard_data *head = &reader->head;
    struct shard_needs needs = {.machine = reader->run->machine, .hold = reader->run->hold};
    struct value_range range;
    for (size_t cursor = 0; value_range_next(positions, &cursor, head->value.size, &range);) {
        for (struct span span = span_of(head, range); span.first < span.end; span.first++)
            pieces[span.first].is_needed = true;
    }
    for (uint32_t i = 0; i < shard_piece_count(head) && needs.hold != NULL; i++)
        span_name(&needs, reader->state_key, head, (struct span){i, i + pieces[i].is_needed});
    if (needs.is_missing)
        return TORC_IO;
    /* Later operations of the request find a small value in its draft, as they would a whole row. */
    if (shard_split_is_small(reader->run->machine, head) && pieces[0].is_needed &&
        read_keep(reader, (struct value_range){0, head->value.size}) != TORC_OK)
        return TORC_DAMAGED;
    for (uint32_t i = 0; i < shard_piece_count(head); i++) {
        if (pieces[i].is_needed && piece_get(reader, i, &pieces[i].piece) != TORC_OK)
            return TORC_DAMAGED;
    }
    return TORC_OK;
}

static void gathered_copy(const struct gathered *pieces, uint32_t piece_size,
                          struct value_range range, uint8_t *at)
{
    for (size_t size; range.count > 0; range.first += size, range.count -= size, at += size) {
        size = base_min(range.count, piece_size - range.first % piece_size);
        memcpy(at, pieces[range.first / piece_size].piece.bytes.data + range.first % piece_size,
               size);
    }
}

enum torc_status shard_split_gather(struct shard_run *run, struct base_bytes state_key,
                                    const struct shard_row *row, struct base_bytes positions,
                                    struct base_builder *contents)
{
    TORC_ASSERT(shard_row_is_split(row) && row->held.handle == NULL);
    const struct reader reader = {
        .run = run,
        .state_key = state_key,
        .head = row->split,
        .draft = run->has_drafts ? shard_drafts_find(&run->machine->drafts, state_key) : NULL,
    };
    size_t count = shard_piece_count(&reader.head);
    struct gathered *pieces = base_alloc_zero(run->machine->allocator, count * sizeof(*pieces));
    struct value_range range;
    enum torc_status status = gathered_get(&reader, positions, pieces);
    for (size_t cursor = 0;
         status == TORC_OK && value_range_next(positions, &cursor, row->value.size, &range);)
        gathered_copy(pieces, reader.head.piece_size, range,
                      wire_content_append(contents, range.first, range.count));
    for (size_t i = 0; i < count; i++) {
        if (pieces[i].piece.handle != NULL)
            store_value_release(&pieces[i].piece);
    }
    base_free(run->machine->allocator, pieces, count * sizeof(*pieces));
    return status;
}

/* ---- Changing ---- */

/* Makes the part of the change that falls into one piece. `old_size` is that of the whole value. */
static void piece_patch(struct shard_machine *machine, struct shard_draft *draft, uint32_t index,
                        const struct value_change *change, size_t old_size)
{
    size_t begins = (size_t)index * draft->data.piece_size;
    size_t size = shard_piece_size(&draft->data, index);
    size_t old = old_size > begins ? base_min(old_size - begins, size) : 0;
    size_t from = base_min(base_max(change->patch_at, begins), begins + size);
    size_t to = base_min(change->patch_at + change->patch.size, begins + size);
    struct value_change part = {.kind = change->kind, .size = size, .patch_at = from - begins};
    if (from < to)
        part.patch = base_bytes_of(change->patch.data + (from - change->patch_at), to - from);
    TORC_ASSERT(old == 0 || has_piece(draft, index));
    struct shard_draft_piece *piece = shard_draft_piece(&machine->drafts, draft, index, size);
    /* Counts the write that is to come, so that the entry is full before its drafts are too many. */
    machine->work += size - (piece->is_changed ? old : 0);
    piece->is_changed = true;
    value_patch(&part, piece->bytes, old);
}

/* Whether pending_load has loaded the operation. Any other operation has put the piece into the draft if the value
 * has pending bytes, or if the operation changes bytes of a small value. */
static bool leaves_pending(const struct reader *reader, const struct value_change *change)
{
    if (has_piece(reader->draft, 0))
        return false;
    return shard_has_pending(&reader->head) ||
           (change->patch.size > 0 && shard_split_is_small(reader->run->machine, &reader->head));
}

/* Writes the head with the change among its pending bytes. The piece stays as it is. */
static void pending_put(const struct reader *reader, const struct shard_row *old,
                        const struct value_change *change)
{
    struct shard_data *head = &reader->draft->data;
    struct shard_pending_bytes pending;
    uint8_t row[SHARD_PENDING_HEAD_SIZE];
    enum torc_status status = pending_get(reader, &pending);
    TORC_ASSERT(status == TORC_OK); /* pending_load has read the same row. */
    if (change->kind == VALUE_CHANGE_RANGE)
        shard_pending_bytes_add(&pending, change->patch_at, old->value.data + change->patch_at,
                                change->patch);
    head->pieces_hash = ~shard_pieces_hash(head);
    head->piece_size = SHARD_PENDING_PIECE_SIZE;
    head->version = reader->run->clock;
    head->expiry_ms = change->expiry_ms;
    reader->draft->state = SHARD_DRAFT_HEAD;
    shard_pending_head_write(row, head, &pending);
    (void)shard_run_put_split(reader->run, reader->state_key, base_bytes_of(row, sizeof(row)),
                              false /* is new */);
}

/* The draft's piece has the pending bytes. It will be written, with a usual head. */
static void pending_end(struct shard_machine *machine, struct shard_draft *draft)
{
    draft->data.pieces_hash = shard_pieces_hash(&draft->data);
    draft->data.piece_size = usual_piece_size(machine);
    draft->pieces[0].is_changed = true;
    machine->work += draft->data.value.size;
}

/* Makes a change of at most one range. */
static void draft_patch(struct shard_machine *machine, struct shard_draft *draft,
                        const struct value_change *change)
{
    size_t old_size = draft->data.value.size, first = base_min(change->patch_at, old_size);
    if (draft->row != NULL)
        value_patch(change, shard_draft_resize(&machine->drafts, draft, change->size), old_size);
    draft->data.value.size = change->size;
    struct span span = span_of(
        &draft->data, (struct value_range){first, change->patch_at + change->patch.size - first});
    for (uint32_t i = span.first; i < span.end; i++)
        piece_patch(machine, draft, i, change, old_size);
}

static void draft_patch_ranges(struct shard_machine *machine, struct shard_draft *draft,
                               struct base_bytes contents)
{
    struct wire_content content;
    for (size_t cursor = 0; wire_content_next(contents, &cursor, &content);)
        draft_patch(machine, draft,
                    &(struct value_change){.kind = VALUE_CHANGE_RANGE,
                                           .size = base_max(draft->data.value.size,
                                                            content.offset + content.bytes.size),
                                           .patch_at = content.offset,
                                           .patch = content.bytes});
}

void shard_split_patch(struct shard_run *run, struct base_bytes state_key,
                       const struct shard_row *old, const struct value_change *change)
{
    struct shard_machine *machine = run->machine;
    struct shard_draft *draft = shard_drafts_find(&machine->drafts, state_key);
    TORC_ASSERT(draft != NULL && draft->data.piece_size != 0);
    const struct reader reader = {run, state_key, draft->data, draft};
    if (leaves_pending(&reader, change)) {
        pending_put(&reader, old, change);
        return;
    }
    if (shard_has_pending(&draft->data))
        pending_end(machine, draft);
    draft->state = SHARD_DRAFT_CHANGED;
    draft->data.version = run->clock;
    draft->data.expiry_ms = change->expiry_ms;
    if (change->kind == VALUE_CHANGE_RANGES)
        draft_patch_ranges(machine, draft, change->patch);
    else
        draft_patch(machine, draft, change);
}

/* ---- Costs ---- */

enum torc_status shard_split_cost(struct shard_run *run, struct base_bytes state_key,
                                  const struct wire_op *op, struct shard_split_cost *ret_cost)
{
    struct shard_machine *machine = run->machine;
    struct shard_draft *draft = shard_drafts_find(&machine->drafts, state_key);
    TORC_ASSERT(draft != NULL && draft->data.piece_size != 0);
    const struct reader reader = {run, state_key, draft->data, draft};
    const struct shard_data *head = &reader.head;
    struct value_range bytes = read_bytes(op, head->value.size, UINT64_MAX);
    struct span span = span_of(head, bytes), changed = {0, 0};
    struct shard_split_cost cost = {.depends_on_size = has_range(op) &&
                                                       ((int64_t)op->a < 0 || (int64_t)op->b < 0)};
    uint64_t work = machine->work;
    if (may_leave_pending(&reader, op)) { /* With the piece in the draft, it could not. */
        *ret_cost = (struct shard_split_cost){.streamed = span_size(head, span)};
        return TORC_OK;
    }
    if (changed_keep(&reader, op) != TORC_OK ||
        (is_narrow(head, bytes) && read_keep(&reader, bytes) != TORC_OK))
        return TORC_DAMAGED;
    cost.kept = machine->work - work;
    /* The limit of an answer bounds the reads for it. */
    if (shard_split_is_small(machine, head) ? !has_piece(draft, 0)
                                            : !is_narrow(head, bytes) && !only_answers(op))
        cost.streamed = span_size(head, span);
    for (size_t cursor = 0; changed_next(op, head, &cursor, &changed);) {
        for (uint32_t i = changed.first; i < changed.end; i++) {
            struct shard_draft_piece *piece = &draft->pieces[i];
            if (piece->judged == machine->drafts.judged)
                continue;
            piece->judged = machine->drafts.judged;
            cost.written += shard_piece_size(head, i);
            cost.added += piece->is_changed ? 0 : shard_piece_size(head, i);
        }
    }
    *ret_cost = cost;
    return TORC_OK;
}
