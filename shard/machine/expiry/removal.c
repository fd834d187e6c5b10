#include "shard/machine/expiry/removal.h"

#include "lib/base/deadline.h"
#include "lib/base/mutant.h"
#include "shard/machine/expiry/expiry_int.h"

/*
 * The store keeps deleted rows for a while, and a search has to step over them. Two rules keep that cheap.
 * A search begins where the last one has found its first row, so it does not meet the rows that were removed
 * before. And a search for keys ends at a horizon, so it does not meet the rows that clients have replaced
 * long before their time.
 */
enum {
    ROWS_MAX = 8192, /* Index rows that one search reads, or one call of a sweep. */
    /* The horizon grows while searches find nothing, so that an idle group soon stops searching. */
    HORIZON_MIN_MS = 32,
    HORIZON_GROWTH_BITS = 2,
    HORIZON_STEPS = 11,
    HORIZON_DELETED_MIN = 4096, /* An index with fewer deleted rows needs no horizon. */
    REQUEST_HEAD_SIZE = WIRE_REQUEST_HEADER_SIZE + WIRE_OP_HEADER_SIZE,
};

struct shard_removal_search {
    struct store_iterator *iterator;
    struct base_builder items; /* The value of the entry so far. */
    uint32_t count, rows;      /* Items, and index rows that were read. */
    uint64_t clock;            /* The group's clock at the beginning. */
    uint64_t end_ms;           /* The search ends before this expiry. */
    uint64_t first_ms;         /* Expiry of the first row that is not blocked. 0: none yet. */
    uint64_t last_ms;          /* Expiry of the last row. */
    bool has_ended;            /* It has met a row that is not due. */
};

/* ---- Reading the index ---- */

/* The expiry before which the rows of a kind end. */
static uint64_t kind_end_ms(enum shard_removal_kind kind)
{
    return kind == SHARD_REMOVAL_KEYS      ? SHARD_GARBAGE_MS
           : kind == SHARD_REMOVAL_GARBAGE ? SHARD_GARBAGE_MS + BASE_HLC_MS_MAX + 1
                                           : UINT64_MAX;
}

static struct store_iterator *index_iterate(struct shard_machine *machine,
                                            enum shard_removal_kind kind, uint64_t end_ms)
{
    uint8_t end[SHARD_INDEX_POSITION_SIZE];
    return store_kv_iterate(machine->kv, NULL, base_builder_bytes(&machine->queues[kind].from),
                            shard_index_position_write(end, machine, end_ms));
}

/* Reads the next row. TORC_OK, TORC_NOT_FOUND, TORC_DAMAGED. */
static enum torc_status index_next(struct store_iterator *iterator, uint64_t *ret_token,
                                   struct shard_index_row *ret_row)
{
    struct base_bytes key, value;
    enum torc_status status = store_iterator_next(iterator, &key, &value);
    if (status == TORC_OK)
        status = shard_key_index_read(key, &ret_row->expiry_ms, ret_token, &ret_row->key);
    if (status == TORC_OK)
        status = shard_index_read(value, &ret_row->version);
    return status;
}

bool shard_removal_next_key(struct base_bytes request, size_t *cursor, struct base_bytes *ret_key)
{
    struct shard_index_row item;
    if (!shard_removal_item_next(
            base_bytes_of(request.data + REQUEST_HEAD_SIZE, request.size - REQUEST_HEAD_SIZE),
            cursor, &item))
        return false;
    *ret_key = item.key;
    return true;
}

/* ---- Lifecycle ---- */

void shard_removal_init(struct shard_machine *machine)
{
    for (int kind = 0; kind < SHARD_REMOVAL_KIND_COUNT; kind++) {
        machine->queues[kind].from = base_builder_empty(machine->allocator);
        shard_queue_seek(machine, &machine->queues[kind],
                         kind == SHARD_REMOVAL_GARBAGE ? SHARD_GARBAGE_MS : 0);
    }
}

enum torc_status shard_removal_open(struct shard_machine *machine)
{
    for (enum shard_removal_kind kind = 0; kind <= SHARD_REMOVAL_GARBAGE; kind++) {
        struct shard_index_row row;
        uint64_t token;
        struct store_iterator *iterator = index_iterate(machine, kind, kind_end_ms(kind));
        enum torc_status status = index_next(iterator, &token, &row);
        store_iterator_free(iterator);
        if (status != TORC_OK && status != TORC_NOT_FOUND)
            return status;
        if (status == TORC_OK)
            machine->queues[kind].next_ms = row.expiry_ms;
    }
    return shard_sweep_open(machine);
}

static void search_end(struct shard_machine *machine, struct shard_removal_queue *queue)
{
    struct shard_removal_search *search = queue->running;
    if (search == NULL)
        return;
    store_iterator_free(search->iterator);
    base_builder_fini(&search->items);
    base_free(machine->allocator, search, sizeof(*search));
    queue->running = NULL;
}

void shard_removal_end(struct shard_machine *machine)
{
    for (int kind = 0; kind < SHARD_REMOVAL_KIND_COUNT; kind++) {
        search_end(machine, &machine->queues[kind]);
        machine->queues[kind].is_behind = false;
    }
}

void shard_removal_close(struct shard_machine *machine)
{
    shard_removal_end(machine);
    for (int kind = 0; kind < SHARD_REMOVAL_KIND_COUNT; kind++)
        base_builder_fini(&machine->queues[kind].from);
}

struct shard_removal_info shard_removal_info(const struct shard_machine *machine,
                                             enum shard_removal_kind kind)
{
    const struct shard_removal_queue *queue = &machine->queues[kind];
    bool is_garbage = kind == SHARD_REMOVAL_GARBAGE && queue->next_ms != 0;
    uint64_t due_ms = is_garbage ? queue->next_ms - SHARD_GARBAGE_MS : queue->next_ms;
    bool is_off = shard_removals_are_off(machine, kind);
    due_ms = is_garbage && due_ms == 0 ? 1 : due_ms;
    return (struct shard_removal_info){
        .due_ms = is_off ? 0 : due_ms,
        .is_running = queue->running != NULL,
        .is_waiting = queue->running != NULL && !store_iterator_is_ready(queue->running->iterator),
        .is_behind = queue->is_behind && !is_off,
        .added = queue->load + queue->removed,
        .removed = queue->removed,
    };
}

/* ---- Searches ---- */

static uint64_t search_end_ms(const struct shard_machine *machine, enum shard_removal_kind kind)
{
    const struct shard_removal_queue *queue = &machine->queues[kind];
    uint64_t now_ms = base_hlc_to_ms(machine->state.clock),
             from_ms = shard_queue_position_ms(queue);
    if (kind != SHARD_REMOVAL_KEYS || machine->index_deleted_count < HORIZON_DELETED_MIN ||
        queue->horizon_step >= HORIZON_STEPS || from_ms > BASE_HLC_MS_MAX)
        return kind_end_ms(kind);
    return (from_ms > now_ms ? from_ms : now_ms) +
           ((uint64_t)HORIZON_MIN_MS << (HORIZON_GROWTH_BITS * queue->horizon_step));
}

/* Returns the running search of a kind, or a new one. NULL: none can run now. */
static struct shard_removal_search *search_of(struct shard_machine *machine,
                                              enum shard_removal_kind kind, size_t capacity)
{
    struct shard_removal_queue *queue = &machine->queues[kind];
    if (machine->unwritten || capacity < REQUEST_HEAD_SIZE)
        return NULL;
    if (queue->running == NULL) {
        uint64_t end_ms = search_end_ms(machine, kind);
        queue->unseen_ms = 0;
        queue->running = base_alloc(machine->allocator, sizeof(*queue->running));
        *queue->running =
            (struct shard_removal_search){.iterator = index_iterate(machine, kind, end_ms),
                                          .items = base_builder_empty(machine->allocator),
                                          .clock = machine->state.clock,
                                          .end_ms = end_ms};
    }
    TORC_ASSERT(queue->running->items.size <= capacity - REQUEST_HEAD_SIZE);
    return queue->running;
}

/* False: the row does not fit into a request of that size. */
static bool search_add(struct shard_removal_search *search, const struct shard_index_row *row,
                       size_t capacity)
{
    size_t size = SHARD_REMOVAL_HEAD_SIZE + row->key.size;
    if (capacity - REQUEST_HEAD_SIZE - search->items.size < size)
        return false;
    shard_removal_item_write(base_builder_grow(&search->items, size), row);
    search->count++;
    return true;
}

/* Writes the request with the rows of a search, and returns its size. */
static size_t request_write(const struct shard_removal_search *search, struct wire_op op,
                            uint8_t *at, size_t capacity)
{
    if (search->items.size > 0)
        memcpy(at + REQUEST_HEAD_SIZE, search->items.data, search->items.size);
    op.type = WIRE_OP_REMOVE_EXPIRED;
    op.value = base_bytes_of(at + REQUEST_HEAD_SIZE, search->items.size);
    return shard_internal_write(&op, at, capacity);
}

/* Returns true if a row that is due must be left alone, and notes where to go back to for it. */
static bool row_is_skipped(struct shard_machine *machine, enum shard_removal_kind kind,
                           uint64_t token, const struct shard_index_row *row)
{
    uint64_t *blocked_ms = machine->queues[kind].blocked_ms;
    enum shard_blocker blocker;
    if (kind == SHARD_REMOVAL_GARBAGE && !base_key_is_page(row->key))
        return true; /* A client has chosen an expiry in the range of the garbage. */
    /* In a vnode that leaves, the entry would delete the index row and keep the key. */
    if (shard_vnode_state(machine, ring_vnode(token, machine->config.vnode_bits))->move.state ==
        MOVE_LEAVING)
        blocker = SHARD_BLOCKER_LEAVING;
    else if (!shard_removal_is_blocked(machine, token, row->key, &blocker))
        return false;
    blocked_ms[blocker] = shard_earlier_ms(blocked_ms[blocker], row->expiry_ms);
    return true;
}

/* Collects the rows that are due and not blocked, until there are no more or a limit is reached. The next
 * search skips the blocked rows at the beginning. Otherwise thousands of them would use up the limit of
 * rows, and no other key would ever be removed.
 * TORC_OK: the search's range has more rows. TORC_NOT_FOUND: it has none. TORC_IO, TORC_DAMAGED. */
static enum torc_status due_collect(struct shard_machine *machine, enum shard_removal_kind kind,
                                    uint32_t count_max, size_t capacity)
{
    const struct shard_removal_queue *queue = &machine->queues[kind];
    struct shard_removal_search *search = queue->running;
    for (; search->count < count_max && search->rows < ROWS_MAX; search->rows++) {
        struct shard_index_row row;
        uint64_t token;
        if (!store_iterator_is_ready(search->iterator))
            return TORC_IO;
        enum torc_status status = index_next(search->iterator, &token, &row);
        if (status != TORC_OK)
            return status;
        search->last_ms = row.expiry_ms;
        /* By a later clock, a slow search would go on for as long as keys keep expiring. */
        bool is_due = kind == SHARD_REMOVAL_GARBAGE || shard_expired(row.expiry_ms, search->clock);
        bool is_skipped = is_due && row_is_skipped(machine, kind, token, &row);
        if (search->first_ms == 0 && (queue->unseen_ms == 0 || queue->unseen_ms > row.expiry_ms))
            shard_removal_seek_row(machine, kind, &row,
                                   is_skipped && !TORC_MUTANT(LOCKED_EXPIRY_DUE));
        if (search->first_ms == 0 && (!is_skipped || TORC_MUTANT(LOCKED_EXPIRY_DUE)))
            search->first_ms = row.expiry_ms;
        search->has_ended = !is_due;
        if (!is_skipped && (!is_due || !search_add(search, &row, capacity)))
            break;
    }
    return TORC_OK;
}

/* Decides where and when the next search begins: at the earliest row that is not blocked. If blocked rows
 * counted, the leader would search for them again and again in vain. `status` is that of due_collect. */
static void queue_advance(struct shard_machine *machine, enum shard_removal_kind kind,
                          enum torc_status status)
{
    struct shard_removal_queue *queue = &machine->queues[kind];
    const struct shard_removal_search *search = queue->running;
    queue->is_behind = status == TORC_OK && !search->has_ended && search->count > 0;
    /* After damage, the leader tries again only when another row is added. */
    if (status != TORC_OK && status != TORC_NOT_FOUND) {
        queue->next_ms = 0;
        return;
    }
    /* If all rows were blocked, the index may have more. */
    uint64_t next_ms =
        search->first_ms == 0 && status == TORC_OK ? search->last_ms : search->first_ms;
    if (next_ms == 0) {
        shard_queue_seek(machine, queue, shard_earlier_ms(search->end_ms, queue->unseen_ms));
        if (search->end_ms != kind_end_ms(kind) && shard_index_may_have_rows(machine)) {
            next_ms = search->end_ms;
            queue->horizon_step++;
        }
    } else if (search->count > 0) {
        queue->horizon_step = 0;
    }
    queue->next_ms = shard_earlier_ms(next_ms, queue->unseen_ms);
}

static enum torc_status due_write(struct shard_machine *machine, enum shard_removal_kind kind,
                                  uint32_t count_max, struct wire_op op, uint8_t *at,
                                  size_t capacity, size_t *ret_size)
{
    TORC_ASSERT(count_max > 0);
    const struct shard_removal_search *search = search_of(machine, kind, capacity);
    *ret_size = 0;
    if (search == NULL)
        return TORC_OK;
    enum torc_status status = due_collect(machine, kind, count_max, capacity);
    if (status == TORC_IO)
        return status;
    queue_advance(machine, kind, status);
    status = status == TORC_NOT_FOUND ? TORC_OK : status;
    if (status == TORC_OK && search->count > 0)
        *ret_size = request_write(search, op, at, capacity);
    search_end(machine, &machine->queues[kind]);
    return status;
}

enum torc_status shard_removal_write(struct shard_machine *machine, uint32_t keys_max, uint8_t *at,
                                     size_t capacity, size_t *ret_size)
{
    uint64_t shares = base_earlier((keys_max - 1) / SHARD_SHARE_LOAD + 1, SHARD_SHARES_MAX);
    const struct wire_op op = {.a = machine->state.level >= CLUSTER_LEVEL_FIELDS ? shares - 1 : 0};
    return due_write(machine, SHARD_REMOVAL_KEYS, keys_max, op, at, capacity, ret_size);
}

/* Only a version that knows `a` makes such garbage, and only when all nodes run that version. */
enum torc_status shard_garbage_write(struct shard_machine *machine, uint32_t shares, uint8_t *at,
                                     size_t capacity, size_t *ret_size)
{
    TORC_ASSERT(shares > 0 && shares <= SHARD_SHARES_MAX);
    return due_write(machine, SHARD_REMOVAL_GARBAGE, shares * SHARD_SHARE_LOAD,
                     (struct wire_op){.a = shares - 1}, at, capacity, ret_size);
}

/* Collects the rows from before the sweep began. The others do not count for any limit of the search: clients
 * may write them ahead of it faster than entries are applied. Statuses of due_collect. */
static enum torc_status sweep_collect(struct shard_machine *machine, uint32_t count_max,
                                      size_t capacity)
{
    struct shard_removal_search *search = machine->queues[SHARD_REMOVAL_SWEEP].running;
    for (uint32_t rows = 0; search->count < count_max; rows++) {
        struct shard_index_row row;
        uint64_t token;
        if (rows == ROWS_MAX || !store_iterator_is_ready(search->iterator))
            return TORC_IO;
        enum torc_status status = index_next(search->iterator, &token, &row);
        if (status != TORC_OK)
            return status;
        if (row.version <= machine->sweep_clock && !search_add(search, &row, capacity))
            break;
    }
    return TORC_OK;
}

enum torc_status shard_sweep_write(struct shard_machine *machine, uint32_t rows_max, uint8_t *at,
                                   size_t capacity, size_t *ret_size)
{
    struct shard_removal_queue *queue = &machine->queues[SHARD_REMOVAL_SWEEP];
    *ret_size = 0;
    if (queue->next_ms == 0 || search_of(machine, SHARD_REMOVAL_SWEEP, capacity) == NULL)
        return TORC_OK;
    enum torc_status status = sweep_collect(machine, rows_max, capacity);
    if (status == TORC_IO)
        return status;
    const struct wire_op op = {.b = status == TORC_OK ? SHARD_SWEEP_STEP : SHARD_SWEEP_END};
    status = status == TORC_NOT_FOUND ? TORC_OK : status;
    if (status == TORC_OK)
        *ret_size = request_write(queue->running, op, at, capacity);
    search_end(machine, queue);
    return status;
}
