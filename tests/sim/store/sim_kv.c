#include "tests/sim/store/sim_kv.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/builder.h"
#include "lib/base/prng.h"
#include "shard/store/state/kv_int.h"

enum { HEIGHT_MAX = 16, PPM = 1000000, LOAD_FILE_SIZE = 1024 };

/* A value that a batch wrote to a key. It outlives its place in the key's chain while callers hold
 * it. */
struct sim_version {
    struct sim_kv *kv;
    struct sim_version *older;
    uint64_t batch;
    uint32_t references; /* One for the chain, and one for each value that callers hold. */
    bool deleted;
    size_t size;
    uint8_t bytes[];
};

struct sim_node {
    struct sim_version *newest; /* Invariant: batch numbers fall strictly along the chain. */
    struct sim_node *stale_next;
    uint64_t trimmed_batch; /* oldest_needed_batch at the last node_trim. */
    bool stale;             /* In the list of nodes whose old versions a flush may free. */
    uint32_t height;
    struct base_bytes key;   /* Stored behind the links. */
    struct sim_node *next[]; /* One link per level. */
};

struct store_snapshot {
    struct store_snapshot *previous, *next; /* In a list, oldest first. */
    uint64_t batch;
};

struct sim_fetch {
    struct sim_fetch *next;
    struct store_fetch *fetch;
    struct store_value value; /* All zero: the key has no row. */
};

struct sim_kv {
    struct store_kv kv; /* First. */
    const struct base_allocator *allocator;
    struct base_prng prng;
    struct store_sim_kv_faults faults;
    struct store_sim_kv_counters counters;
    struct sim_node *first[HEIGHT_MAX];
    struct sim_node *stale;
    struct store_snapshot *oldest, *newest;
    /* Batch numbers, flushed <= asked <= written, and the bytes written up to each of them. */
    uint64_t flushed, asked, written;
    uint64_t flushed_bytes, asked_bytes, written_bytes;
    size_t values_out, iterators_out, loads_out;
    struct sim_fetch *fetches;
    uint64_t read_rounds; /* Calls of store_sim_kv_reads_end. */
    bool iterator_waits;
    bool is_corrupt;
    /* corrupt_bounds has the first key and the end key of the corrupt range, one after the
     * other. */
    size_t corrupt_first_size, corrupt_end_size;
    uint8_t *corrupt_bounds;
};

struct sim_iterator {
    struct store_iterator iterator; /* First. */
    struct sim_kv *kv;
    /* Released with the iterator. NULL if the caller has the snapshot. */
    struct store_snapshot *own;
    uint64_t batch;
    struct base_bytes first, end;  /* Copies behind the struct. */
    struct sim_node *at;           /* The last node returned. NULL before the first. */
    struct base_builder selection; /* Empty: it returns all keys. */
    struct base_bytes selected;    /* The part of it that is still to come. */
    bool ended_early;
    bool has_drawn;       /* It is decided when the next row is in memory: ... */
    uint64_t ready_round; /* ... when read_rounds has reached this number. */
};

/* ---- Versions ---- */

static void version_unref(struct sim_version *version)
{
    TORC_ASSERT(version->references > 0);
    if (--version->references == 0)
        base_free(version->kv->allocator, version, sizeof(*version) + version->size);
}

static void version_push(struct sim_kv *kv, struct sim_node *node, struct base_bytes value)
{
    struct sim_version *version = base_alloc(kv->allocator, sizeof(*version) + value.size);
    *version = (struct sim_version){.kv = kv,
                                    .older = node->newest,
                                    .batch = kv->written,
                                    .references = 1,
                                    .deleted = value.data == NULL,
                                    .size = value.size};
    if (value.data != NULL)
        memcpy(version->bytes, value.data, value.size);
    TORC_ASSERT(version->older == NULL || version->older->batch < version->batch);
    node->newest = version;
}

/* The version that a reader at `batch` sees, or NULL. */
static struct sim_version *version_at(const struct sim_node *node, uint64_t batch)
{
    struct sim_version *version = node->newest;
    while (version != NULL && version->batch > batch)
        version = version->older;
    return version == NULL || version->deleted ? NULL : version;
}

static void versions_drop(struct sim_version *version)
{
    while (version != NULL) {
        struct sim_version *older = version->older;
        version_unref(version);
        version = older;
    }
}

/* No reader and no crash needs a state before this batch. */
static uint64_t oldest_needed_batch(const struct sim_kv *kv)
{
    return kv->oldest != NULL && kv->oldest->batch < kv->flushed ? kv->oldest->batch : kv->flushed;
}

/* Frees the versions that no reader and no crash needs. */
static void node_trim(const struct sim_kv *kv, struct sim_node *node)
{
    /* Otherwise each write of a key would walk all its unflushed versions. */
    if (node->trimmed_batch == oldest_needed_batch(kv))
        return;
    node->trimmed_batch = oldest_needed_batch(kv);
    struct sim_version *version = node->newest;
    while (version != NULL && version->batch > node->trimmed_batch)
        version = version->older;
    if (version != NULL) {
        versions_drop(version->older);
        version->older = NULL;
    }
}

/* ---- The skip list ---- */

/* The link at `level` that leaves `before`. NULL: the head of the list. */
static struct sim_node **next_link(struct sim_kv *kv, struct sim_node *before, uint32_t level)
{
    return before == NULL ? &kv->first[level] : &before->next[level];
}

/* The first node with a key of at least `key`. ret_links, if not NULL, gets the link to it at each
 * level. */
static struct sim_node *list_seek(struct sim_kv *kv, struct base_bytes key,
                                  struct sim_node **ret_links[HEIGHT_MAX])
{
    struct sim_node *before = NULL;
    for (uint32_t level = HEIGHT_MAX; level-- > 0;) {
        struct sim_node *node = *next_link(kv, before, level);
        while (node != NULL && base_bytes_compare(node->key, key) < 0) {
            before = node;
            node = node->next[level];
        }
        if (ret_links != NULL)
            ret_links[level] = next_link(kv, before, level);
    }
    return *next_link(kv, before, 0);
}

static struct sim_node *list_find(struct sim_kv *kv, struct base_bytes key)
{
    struct sim_node *node = list_seek(kv, key, NULL);
    return node != NULL && base_bytes_equal(node->key, key) ? node : NULL;
}

static size_t node_size(uint32_t height, size_t key_size)
{
    return sizeof(struct sim_node) + height * sizeof(struct sim_node *) + key_size;
}

static struct sim_node *list_insert(struct sim_kv *kv, struct base_bytes key)
{
    struct sim_node **links[HEIGHT_MAX];
    struct sim_node *node = list_seek(kv, key, links);
    if (node != NULL && base_bytes_equal(node->key, key))
        return node;
    uint32_t height = 1;
    while (height < HEIGHT_MAX && base_prng_chance(&kv->prng, 1, 4))
        height++;
    node = base_alloc(kv->allocator, node_size(height, key.size));
    uint8_t *key_copy = (uint8_t *)&node->next[height];
    memcpy(key_copy, key.data, key.size);
    *node = (struct sim_node){.height = height, .key = base_bytes_of(key_copy, key.size)};
    for (uint32_t level = 0; level < height; level++) {
        node->next[level] = *links[level];
        *links[level] = node;
    }
    return node;
}

static void list_remove(struct sim_kv *kv, struct sim_node *node)
{
    struct sim_node **links[HEIGHT_MAX];
    TORC_ASSERT(list_seek(kv, node->key, links) == node);
    for (uint32_t level = 0; level < node->height; level++)
        *links[level] = node->next[level];
    versions_drop(node->newest);
    base_free(kv->allocator, node, node_size(node->height, node->key.size));
}

/* True if the key is deleted for every reader and after every crash. */
static bool node_is_dead(const struct sim_kv *kv, const struct sim_node *node)
{
    return node->newest == NULL ||
           (node->newest->deleted && node->newest->batch <= oldest_needed_batch(kv));
}

static void stale_push(struct sim_kv *kv, struct sim_node *node)
{
    node->stale = true;
    node->stale_next = kv->stale;
    kv->stale = node;
}

/* Visits the nodes that had several versions or a deletion, and frees what is not needed any
 * more. */
static void stale_sweep(struct sim_kv *kv)
{
    struct sim_node *node = kv->stale;
    kv->stale = NULL;
    while (node != NULL) {
        struct sim_node *next = node->stale_next;
        node_trim(kv, node);
        node->stale = false;
        if (node_is_dead(kv, node))
            list_remove(kv, node);
        else if (node->newest->older != NULL || node->newest->deleted)
            stale_push(kv, node);
        node = next;
    }
}

/* ---- Corruption ---- */

static void corrupt_clear(struct sim_kv *kv)
{
    if (kv->is_corrupt)
        base_free(kv->allocator, kv->corrupt_bounds,
                  kv->corrupt_first_size + kv->corrupt_end_size + 1);
    kv->is_corrupt = false;
}

void store_sim_kv_corrupt(struct store_kv *store, struct base_bytes first, struct base_bytes end)
{
    struct sim_kv *kv = (struct sim_kv *)store;
    corrupt_clear(kv);
    kv->is_corrupt = true;
    kv->corrupt_first_size = first.size;
    kv->corrupt_end_size = end.size;
    kv->corrupt_bounds = base_alloc(kv->allocator, first.size + end.size + 1);
    if (first.size > 0)
        memcpy(kv->corrupt_bounds, first.data, first.size);
    if (end.size > 0)
        memcpy(kv->corrupt_bounds + first.size, end.data, end.size);
}

static bool is_corrupt(const struct sim_kv *kv, struct base_bytes key)
{
    return kv->is_corrupt &&
           base_bytes_compare(key, base_bytes_of(kv->corrupt_bounds, kv->corrupt_first_size)) >=
               0 &&
           (kv->corrupt_end_size == 0 ||
            base_bytes_compare(key, base_bytes_of(kv->corrupt_bounds + kv->corrupt_first_size,
                                                  kv->corrupt_end_size)) < 0);
}

/* ---- Reading ---- */

static struct sim_kv *sim_of(struct store_kv *kv)
{
    return (struct sim_kv *)kv;
}

static void sim_value_release(void *handle)
{
    struct sim_version *version = handle;
    TORC_ASSERT(version->kv->values_out > 0);
    version->kv->values_out--;
    version_unref(version);
}

static enum torc_status get_at_batch(struct sim_kv *kv, uint64_t batch, struct base_bytes key,
                                     struct store_value *ret_value)
{
    struct sim_node *node = list_find(kv, key);
    struct sim_version *version = node == NULL ? NULL : version_at(node, batch);
    if (version == NULL)
        return TORC_NOT_FOUND;
    version->references++;
    kv->values_out++;
    *ret_value = (struct store_value){.bytes = base_bytes_of(version->bytes, version->size),
                                      .release = sim_value_release,
                                      .handle = version};
    return TORC_OK;
}

static enum torc_status sim_get(struct store_kv *kv, const struct store_snapshot *snapshot,
                                struct base_bytes key, struct store_value *ret_value)
{
    sim_of(kv)->counters.gets++;
    return get_at_batch(sim_of(kv), snapshot == NULL ? sim_of(kv)->written : snapshot->batch, key,
                        ret_value);
}

/* Draws no number without the fault, so that other faults stay as they are. */
static bool misses(struct sim_kv *kv)
{
    return kv->faults.miss_ppm > 0 && base_prng_chance(&kv->prng, kv->faults.miss_ppm, PPM);
}

static enum torc_status sim_get_cached(struct store_kv *kv, struct base_bytes key,
                                       struct store_value *ret_value)
{
    return misses(sim_of(kv)) ? TORC_IO : sim_get(kv, NULL, key, ret_value);
}

static void sim_fetch(struct store_kv *store, struct store_fetch *fetch)
{
    struct sim_kv *kv = sim_of(store);
    struct sim_fetch *added = base_alloc(kv->allocator, sizeof(*added));
    *added = (struct sim_fetch){.next = kv->fetches, .fetch = fetch};
    (void)sim_get(store, NULL, fetch->key, &added->value);
    kv->fetches = added;
}

bool store_sim_kv_is_reading(const struct store_kv *store)
{
    const struct sim_kv *kv = (const struct sim_kv *)store;
    return kv->fetches != NULL || kv->iterator_waits;
}

void store_sim_kv_reads_end(struct store_kv *store, uint32_t ppm)
{
    struct sim_kv *kv = sim_of(store);
    kv->read_rounds++;
    kv->iterator_waits = false;
    struct sim_fetch *rest = kv->fetches;
    kv->fetches = NULL; /* Fetches that begin meanwhile end in a later call. */
    while (rest != NULL) {
        struct sim_fetch *ended = rest;
        rest = ended->next;
        if (!base_prng_chance(&kv->prng, ppm, PPM)) {
            ended->next = kv->fetches;
            kv->fetches = ended;
            continue;
        }
        ended->fetch->done(ended->fetch, ended->value.bytes);
        if (ended->value.handle != NULL)
            store_value_release(&ended->value);
        base_free(kv->allocator, ended, sizeof(*ended));
    }
}

static void sim_fetch_wait(struct store_kv *store)
{
    store_sim_kv_reads_end(store, PPM);
}

static enum torc_status sim_get_flushed(struct store_kv *kv, struct base_bytes key,
                                        struct store_value *ret_value)
{
    return get_at_batch(sim_of(kv), sim_of(kv)->flushed, key, ret_value);
}

static struct store_snapshot *sim_snapshot(struct store_kv *store)
{
    struct sim_kv *kv = sim_of(store);
    struct store_snapshot *snapshot = base_alloc(kv->allocator, sizeof(*snapshot));
    *snapshot = (struct store_snapshot){.previous = kv->newest, .batch = kv->written};
    if (kv->newest != NULL)
        kv->newest->next = snapshot;
    else
        kv->oldest = snapshot;
    kv->newest = snapshot;
    return snapshot;
}

static void sim_snapshot_release(struct store_kv *store, struct store_snapshot *snapshot)
{
    struct sim_kv *kv = sim_of(store);
    if (snapshot->previous != NULL)
        snapshot->previous->next = snapshot->next;
    else
        kv->oldest = snapshot->next;
    if (snapshot->next != NULL)
        snapshot->next->previous = snapshot->previous;
    else
        kv->newest = snapshot->previous;
    base_free(kv->allocator, snapshot, sizeof(*snapshot));
}

static struct store_iterator *sim_iterate(struct store_kv *store,
                                          const struct store_snapshot *snapshot,
                                          struct base_bytes first, struct base_bytes end)
{
    struct sim_kv *kv = sim_of(store);
    struct sim_iterator *iterator =
        base_alloc(kv->allocator, sizeof(*iterator) + first.size + end.size);
    uint8_t *copies = (uint8_t *)(iterator + 1);
    if (first.size > 0)
        memcpy(copies, first.data, first.size);
    if (end.size > 0)
        memcpy(copies + first.size, end.data, end.size);
    *iterator = (struct sim_iterator){.iterator = {.table = store->table},
                                      .kv = kv,
                                      .selection = base_builder_empty(kv->allocator),
                                      .first = base_bytes_of(copies, first.size),
                                      .end = base_bytes_of(copies + first.size, end.size)};
    if (snapshot == NULL)
        snapshot = iterator->own = sim_snapshot(store);
    iterator->batch = snapshot->batch;
    kv->iterators_out++;
    kv->counters.iterators++;
    return &iterator->iterator;
}

static void sim_iterator_select(struct store_iterator *handle, struct base_bytes keys)
{
    struct sim_iterator *iterator = (struct sim_iterator *)handle;
    TORC_ASSERT(iterator->own == NULL && iterator->at == NULL && iterator->selection.size == 0);
    base_builder_append(&iterator->selection, keys);
    iterator->selected = base_builder_bytes(&iterator->selection);
}

static bool is_passed_over(struct sim_iterator *iterator, struct sim_node *node)
{
    if (version_at(node, iterator->batch) == NULL)
        return true;
    return iterator->selection.size > 0 &&
           (iterator->end.size == 0 || base_bytes_compare(node->key, iterator->end) < 0) &&
           !store_selection_has(&iterator->selected, node->key);
}

static bool sim_iterator_is_ready(struct store_iterator *handle)
{
    struct sim_iterator *iterator = (struct sim_iterator *)handle;
    struct sim_kv *kv = iterator->kv;
    if (!iterator->has_drawn)
        iterator->ready_round = kv->read_rounds + misses(kv);
    iterator->has_drawn = true;
    bool is_ready = kv->read_rounds >= iterator->ready_round;
    kv->iterator_waits |= !is_ready;
    return is_ready;
}

static enum torc_status sim_iterator_next(struct store_iterator *handle, struct base_bytes *ret_key,
                                          struct base_bytes *ret_value)
{
    struct sim_iterator *iterator = (struct sim_iterator *)handle;
    struct sim_kv *kv = iterator->kv;
    kv->counters.steps++;
    iterator->has_drawn = false;
    if (!iterator->ended_early && kv->faults.iterator_end_ppm > 0)
        iterator->ended_early = base_prng_chance(&kv->prng, kv->faults.iterator_end_ppm, PPM);
    if (iterator->ended_early)
        return TORC_DAMAGED;
    /* The last node still exists, because the iterator's snapshot sees it. */
    struct sim_node *node =
        iterator->at != NULL ? iterator->at->next[0] : list_seek(kv, iterator->first, NULL);
    while (node != NULL && is_passed_over(iterator, node))
        node = node->next[0];
    if (node == NULL ||
        (iterator->end.size > 0 && base_bytes_compare(node->key, iterator->end) >= 0))
        return TORC_NOT_FOUND;
    struct sim_version *version = version_at(node, iterator->batch);
    iterator->ended_early = is_corrupt(kv, node->key) && version->batch <= kv->flushed;
    if (iterator->ended_early) {
        kv->counters.corrupt++;
        return TORC_DAMAGED;
    }
    iterator->at = node;
    *ret_key = node->key;
    *ret_value = base_bytes_of(version->bytes, version->size);
    return TORC_OK;
}

static void sim_iterator_free(struct store_iterator *handle)
{
    struct sim_iterator *iterator = (struct sim_iterator *)handle;
    struct sim_kv *kv = iterator->kv;
    base_builder_fini(&iterator->selection);
    if (iterator->own != NULL)
        sim_snapshot_release(&kv->kv, iterator->own);
    TORC_ASSERT(kv->iterators_out > 0);
    kv->iterators_out--;
    base_free(kv->allocator, iterator,
              sizeof(*iterator) + iterator->first.size + iterator->end.size);
}

/* ---- Writing ---- */

static enum torc_status sim_write(struct store_kv *store, const struct store_batch *batch)
{
    struct sim_kv *kv = sim_of(store);
    if (kv->faults.write_full) {
        kv->counters.full++;
        return TORC_FULL;
    }
    if (kv->faults.write_busy_ppm > 0 &&
        base_prng_chance(&kv->prng, kv->faults.write_busy_ppm, PPM))
        return TORC_BUSY;
    kv->written++;
    kv->counters.written += store_batch_live_size(batch);
    kv->written_bytes += store_batch_size(batch);
    struct base_bytes key, value;
    for (size_t cursor = 0; store_batch_next(batch, &cursor, &key, &value);) {
        struct sim_node *node = list_insert(kv, key);
        const struct sim_version *old = node->newest;
        size_t unflushed_size = old != NULL && old->batch > kv->asked ? old->size : 0;
        version_push(kv, node, value);
        kv->counters.dropped += node->newest->deleted ? unflushed_size : 0;
        node_trim(kv, node);
        if (!node->stale && (node->newest->older != NULL || node->newest->deleted))
            stale_push(kv, node);
    }
    return TORC_OK;
}

void store_sim_kv_flush_end(struct store_kv *store)
{
    struct sim_kv *kv = sim_of(store);
    if (kv->flushed == kv->asked)
        return; /* Then nothing has changed since the last flush ended. */
    kv->flushed = kv->asked;
    kv->flushed_bytes = kv->asked_bytes;
    stale_sweep(kv);
}

static void sim_flush(struct store_kv *store)
{
    struct sim_kv *kv = sim_of(store);
    kv->asked = kv->written;
    kv->asked_bytes = kv->written_bytes;
    if (!kv->faults.flush_waits)
        store_sim_kv_flush_end(store);
}

static size_t sim_unflushed_size(struct store_kv *kv)
{
    return (size_t)(sim_of(kv)->written_bytes - sim_of(kv)->flushed_bytes);
}

uint64_t store_sim_kv_unflushed_batches(const struct store_kv *store)
{
    const struct sim_kv *kv = (const struct sim_kv *)store;
    return kv->written - kv->flushed;
}

static void assert_unused(const struct sim_kv *kv)
{
    TORC_ASSERT(kv->values_out == 0);
    TORC_ASSERT(kv->iterators_out == 0);
    TORC_ASSERT(kv->loads_out == 0);
    TORC_ASSERT(kv->fetches == NULL);
    TORC_ASSERT(kv->oldest == NULL);
}

void store_sim_kv_crash(struct store_kv *store, uint64_t keep_batches)
{
    struct sim_kv *kv = sim_of(store);
    assert_unused(kv);
    TORC_ASSERT(keep_batches <= store_sim_kv_unflushed_batches(store));
    kv->written = kv->asked = kv->flushed = kv->flushed + keep_batches;
    kv->written_bytes = kv->asked_bytes = kv->flushed_bytes;
    kv->stale = NULL;
    for (struct sim_node *node = kv->first[0]; node != NULL;) {
        struct sim_node *next = node->next[0];
        while (node->newest != NULL && node->newest->batch > kv->written) {
            struct sim_version *lost = node->newest;
            node->newest = lost->older;
            version_unref(lost);
        }
        node_trim(kv, node);
        node->stale = false;
        if (node_is_dead(kv, node))
            list_remove(kv, node);
        node = next;
    }
}

/* ---- Loads ---- */

struct sim_load {
    struct store_load load; /* First. */
    struct sim_kv *kv;
    struct store_batch *file; /* Rows that were taken, and that reads do not see yet. */
    bool failed;
};

static struct store_load *sim_load(struct store_kv *store)
{
    struct sim_kv *kv = sim_of(store);
    struct sim_load *load = base_alloc(kv->allocator, sizeof(*load));
    *load = (struct sim_load){
        .load.table = store->table, .kv = kv, .file = store_batch_new(kv->allocator)};
    kv->loads_out++;
    return &load->load;
}

static enum torc_status sim_load_finish(struct store_load *handle)
{
    struct sim_load *load = (struct sim_load *)handle;
    enum torc_status status = load->failed ? TORC_FULL : sim_write(&load->kv->kv, load->file);
    if (status == TORC_OK)
        store_batch_clear(load->file);
    load->failed = status == TORC_FULL;
    return load->failed ? TORC_IO : status;
}

static enum torc_status sim_load_add(struct store_load *handle, struct base_bytes rows)
{
    struct sim_load *load = (struct sim_load *)handle;
    struct base_bytes key, value;
    enum torc_status status =
        store_batch_size(load->file) < LOAD_FILE_SIZE ? TORC_OK : sim_load_finish(handle);
    while (status == TORC_OK && store_rows_next(&rows, &key, &value))
        store_batch_put(load->file, key, value);
    return status;
}

static void sim_load_free(struct store_load *handle)
{
    struct sim_load *load = (struct sim_load *)handle;
    load->kv->loads_out--;
    store_batch_free(load->file);
    base_free(load->kv->allocator, load, sizeof(*load));
}

/* ---- Lifecycle ---- */

static void sim_close(struct store_kv *store)
{
    struct sim_kv *kv = sim_of(store);
    assert_unused(kv);
    while (kv->first[0] != NULL)
        list_remove(kv, kv->first[0]);
    corrupt_clear(kv);
    base_free(kv->allocator, kv, sizeof(*kv));
}

static const struct store_kv_table sim_table = {.get = sim_get,
                                                .get_cached = sim_get_cached,
                                                .fetch = sim_fetch,
                                                .fetch_wait = sim_fetch_wait,
                                                .get_flushed = sim_get_flushed,
                                                .write = sim_write,
                                                .snapshot = sim_snapshot,
                                                .snapshot_release = sim_snapshot_release,
                                                .iterate = sim_iterate,
                                                .iterator_select = sim_iterator_select,
                                                .iterator_is_ready = sim_iterator_is_ready,
                                                .iterator_next = sim_iterator_next,
                                                .iterator_free = sim_iterator_free,
                                                .load = sim_load,
                                                .load_add = sim_load_add,
                                                .load_finish = sim_load_finish,
                                                .load_free = sim_load_free,
                                                .flush = sim_flush,
                                                .unflushed_size = sim_unflushed_size,
                                                .close = sim_close};

struct store_kv *store_sim_kv_new(const struct base_allocator *allocator, uint64_t seed)
{
    struct sim_kv *kv = base_alloc_zero(allocator, sizeof(*kv));
    kv->kv.table = &sim_table;
    kv->allocator = allocator;
    kv->prng = base_prng_seeded(seed);
    return &kv->kv;
}

void store_sim_kv_faults_set(struct store_kv *kv, struct store_sim_kv_faults faults)
{
    TORC_ASSERT(faults.iterator_end_ppm <= PPM);
    TORC_ASSERT(faults.write_busy_ppm <= PPM);
    sim_of(kv)->faults = faults;
}

struct store_sim_kv_counters store_sim_kv_counters(const struct store_kv *kv)
{
    return ((const struct sim_kv *)kv)->counters;
}
