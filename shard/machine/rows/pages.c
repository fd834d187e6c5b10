#include "shard/machine/rows/pages.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/key.h"
#include "lib/base/mutant.h"
#include "lib/collection/head.h"
#include "lib/collection/page.h"
#include "ring/token.h"
#include "shard/machine/format/prepared.h"
#include "shard/machine/format/sums.h"

/* Each deletion reads its row, for the sums. So an operation deletes few pages, and leaves the others to
 * a garbage row. The limits for one share of a removal are parts of an entry's work: 256 pages, 1 MiB. */
enum { DELETED_MAX = 256, FREED_COUNT_SHARE = 128 << 10, FREED_SIZE_SHARE = 32, FREED_MIN = 4 };

/* Each removal writes its garbage row again, so a long list of references is divided among several rows. */
enum { GARBAGE_SIZE_MAX = 2048 * COLLECTION_REFERENCE_SIZE };

/* In the number of a garbage row. The other bits are the version of the operation that has made it. For
 * its further rows they are spread far from all versions. */
#define GARBAGE_MARK (UINT64_C(1) << 63)

struct page_key {
    uint8_t bytes[SHARD_KEY_DATA_SIZE + BASE_KEY_PAGE_SIZE];
    uint64_t token;
};

static struct page_key page_key(const struct shard_machine *machine, struct shard_pages pages,
                                uint64_t number)
{
    uint8_t name[BASE_KEY_PAGE_SIZE];
    struct page_key key = {.token = shard_vnode_first_token(
                               machine, ring_vnode(pages.token, machine->config.vnode_bits))};
    shard_key_data_write(key.bytes, machine->config.group, key.token,
                         base_key_page_write(name, key.token, pages.id, number));
    return key;
}

static struct base_bytes state_key_of(const struct page_key *key)
{
    return base_bytes_of(key->bytes, sizeof(key->bytes));
}

static struct base_bytes name_of(const struct page_key *key)
{
    return base_bytes_of(key->bytes + SHARD_KEY_DATA_SIZE, BASE_KEY_PAGE_SIZE);
}

static void held_release(struct store_value *held)
{
    if (held->handle != NULL)
        store_value_release(held);
    *held = (struct store_value){0};
}

/* ---- Reading ---- */

static enum torc_status row_get(struct shard_run *run, const struct page_key *key,
                                struct store_value *held, struct shard_data *ret_data)
{
    *held = (struct store_value){0};
    enum torc_status status =
        run->tentative == NULL ? TORC_STALE
                               : store_batch_find(run->tentative, state_key_of(key), &held->bytes);
    if (status == TORC_OK && base_get_le64(held->bytes.data + 8) == SHARD_ROW_DELETED_MS)
        return TORC_NOT_FOUND;
    if (status != TORC_OK)
        status = shard_run_get(run, state_key_of(key), held);
    if (status == TORC_OK)
        status = shard_data_read(held->bytes, ret_data);
    if (status == TORC_OK && ret_data->piece_size != 0)
        status = TORC_DAMAGED;
    if (status != TORC_OK)
        held_release(held);
    return status;
}

enum torc_status shard_page_get(struct shard_run *run, struct shard_pages pages, uint64_t number,
                                struct store_value *ret_held, struct base_bytes *ret_page)
{
    struct page_key key = page_key(run->machine, pages, number);
    struct shard_data data;
    enum torc_status status = row_get(run, &key, ret_held, &data);
    if (status == TORC_OK)
        *ret_page = data.value;
    return status;
}

bool shard_page_name(struct shard_needs *needs, struct shard_pages pages, uint64_t number,
                     struct store_value *ret_held, struct base_bytes *ret_page)
{
    struct page_key key = page_key(needs->machine, pages, number);
    struct shard_data data;
    if (!shard_needs_find(needs, state_key_of(&key), ret_held) ||
        shard_data_read(ret_held->bytes, &data) != TORC_OK || data.piece_size != 0) {
        held_release(ret_held);
        return false;
    }
    *ret_page = data.value;
    return true;
}

/* ---- Writing ---- */

static void row_put(struct shard_run *run, const struct page_key *key, const struct shard_row *old,
                    uint64_t expiry_ms, struct base_bytes value)
{
    memcpy(shard_row_value(run, value.size), value.data, value.size);
    shard_row_put(run, key->token, name_of(key), old, expiry_ms, value.size);
    run->has_written_pages = true;
}

static void garbage_put(struct shard_run *run, const struct page_key *key,
                        const struct shard_row *old, struct base_bytes references)
{
    uint64_t now_ms = base_hlc_to_ms(run->clock);
    /* Garbage keeps its place in its queue, so the first row tells the age of the backlog. */
    uint64_t expiry_ms = old != NULL && old->expiry_ms >= SHARD_GARBAGE_MS ? old->expiry_ms
                         : shard_is_steady(run->machine) ? SHARD_GARBAGE_MS + now_ms
                                                         : now_ms + 1;
    row_put(run, key, old, expiry_ms, references);
}

static void garbage_add(struct shard_run *run, struct shard_pages pages,
                        struct base_bytes references)
{
    uint64_t number = run->clock;
    for (size_t at = 0; at < references.size; at += GARBAGE_SIZE_MAX) {
        struct page_key key = page_key(run->machine, pages, GARBAGE_MARK | number);
        size_t rest = references.size - at;
        garbage_put(
            run, &key, NULL,
            base_bytes_of(references.data + at, rest < GARBAGE_SIZE_MAX ? rest : GARBAGE_SIZE_MAX));
        number += UINT64_C(0x9e3779b97f4a7c15);
    }
}

void shard_pages_write(struct shard_run *run, struct shard_pages pages,
                       const struct collection_bundle *bundle)
{
    struct base_builder garbage = base_builder_empty(run->machine->allocator);
    struct base_bytes page;
    uint64_t number, deleted = 0;
    base_builder_append(&garbage, bundle->garbage);
    for (size_t at = 0; collection_bundle_next(bundle, &at, &number, &page);) {
        struct page_key key = page_key(run->machine, pages, number);
        if (page.size > 0)
            row_put(run, &key, NULL, 0 /* expiry */, page);
        else if (deleted++ < DELETED_MAX)
            shard_row_delete(run, key.token, name_of(&key), NULL);
        else
            collection_reference_write(
                base_builder_grow(&garbage, COLLECTION_REFERENCE_SIZE),
                (struct collection_reference){.number = number, .size = COLLECTION_PAGE_SIZE});
    }
    garbage_add(run, pages, base_builder_bytes(&garbage));
    base_builder_fini(&garbage);
}

/* ---- The pages of a value that goes ---- */

bool shard_pages_may_exist(const struct shard_run *run, uint64_t token)
{
    const struct shard_machine *machine = run->machine;
    unsigned bits = machine->config.vnode_bits;
    uint32_t part = shard_part_of_pages(ring_vnode(token, bits), bits);
    /* A move may bring pages before an entry of this group has named their feature level. */
    return !TORC_MUTANT(SET_LEAKS_PAGES) &&
           (run->has_written_pages || shard_sums_of_part(machine->sums, part).rows != 0 ||
            (machine->state.level >= CLUSTER_LEVEL_COLLECTIONS &&
             !shard_sums_first_count(machine->sums)->is_done));
}

struct shard_discard shard_discard_note(const struct shard_run *run, uint64_t token,
                                        const struct shard_row *row)
{
    struct shard_discard discard = {.pages.token = token,
                                    .references = base_builder_empty(run->machine->allocator)};
    struct collection_head head;
    if (row->head.size == 0 || !collection_head_read(row->head, &head))
        return discard;
    discard.pages.id = head.id;
    for (int i = 0; i < COLLECTION_TREES; i++)
        collection_children_append(head.roots[i], &discard.references);
    return discard;
}

void shard_discard_end(struct shard_run *run, struct shard_discard *discard, bool is_replaced)
{
    if (is_replaced)
        garbage_add(run, discard->pages, base_builder_bytes(&discard->references));
    base_builder_fini(&discard->references);
}

/* ---- Freeing ---- */

struct shard_freed shard_freed_room(const struct shard_machine *machine,
                                    const struct shard_freed *freed)
{
    uint64_t work_max = shard_work_max(machine->config.work_max) * (1 + freed->more_shares);
    uint64_t count = work_max / FREED_COUNT_SHARE, size = work_max / FREED_SIZE_SHARE;
    count = count > FREED_MIN ? count : FREED_MIN;
    return (struct shard_freed){.count = count > freed->count ? count - freed->count : 0,
                                .size = size > freed->size ? size - freed->size : 0};
}

bool shard_freed_is_spent(const struct shard_machine *machine, const struct shard_freed *freed)
{
    struct shard_freed room = shard_freed_room(machine, freed);
    return room.count == 0 || room.size == 0;
}

/* Returns where the references begin that this entry frees now: the last ones of the list. Since their
 * children take their place, the list stays about as short as a few paths through the tree. */
static size_t freed_from(const struct shard_machine *machine, struct base_bytes references,
                         struct shard_freed *freed)
{
    size_t end = references.size - references.size % COLLECTION_REFERENCE_SIZE;
    while (end > 0 && !shard_freed_is_spent(machine, freed)) {
        end -= COLLECTION_REFERENCE_SIZE;
        freed->count++;
        freed->size += collection_reference_read(references.data + end).size;
    }
    return end;
}

static struct shard_pages pages_of(struct base_bytes key)
{
    return (struct shard_pages){base_key_token(key), base_key_page_id(key)};
}

/* Deletes one page, and appends the references to its children. A page that is not there is no reason to
 * stop the group: a router has written the references. */
static enum torc_status page_free(struct shard_run *run, struct shard_pages pages,
                                  struct collection_reference reference, struct base_builder *rest)
{
    struct page_key key = page_key(run->machine, pages, reference.number);
    struct store_value held;
    struct shard_data data;
    enum torc_status status = row_get(run, &key, &held, &data);
    if (status != TORC_OK)
        return status == TORC_NOT_FOUND ? TORC_OK : status;
    if (reference.count > 0)
        collection_children_append(data.value, rest);
    held_release(&held);
    shard_row_delete(run, key.token, name_of(&key), NULL);
    return TORC_OK;
}

enum torc_status shard_garbage_free(struct shard_run *run, struct base_bytes key,
                                    uint64_t expiry_ms)
{
    struct shard_pages pages = pages_of(key);
    struct page_key own = page_key(run->machine, pages, base_key_page_number(key));
    struct store_value held;
    struct shard_data data = {.expiry_ms = 0};
    enum torc_status status = row_get(run, &own, &held, &data);
    if (status != TORC_OK ||
        data.expiry_ms != expiry_ms) { /* An earlier entry has got here first. */
        held_release(&held);
        shard_index_delete(run, expiry_ms, pages.token, key);
        return status == TORC_NOT_FOUND ? TORC_OK : status;
    }
    struct base_builder rest = base_builder_empty(run->machine->allocator), freed = rest;
    size_t from = freed_from(run->machine, data.value, &run->freed);
    base_builder_append(&rest, base_bytes_of(data.value.data, from));
    base_builder_append(&freed, base_bytes_of(data.value.data + from, data.value.size - from));
    held_release(&held);
    for (size_t at = 0; at + COLLECTION_REFERENCE_SIZE <= freed.size && status == TORC_OK;
         at += COLLECTION_REFERENCE_SIZE)
        status = page_free(run, pages, collection_reference_read(freed.data + at), &rest);

    const struct shard_row old = {.stored = true, .expiry_ms = expiry_ms};
    if (rest.size == 0)
        shard_row_delete(run, own.token, name_of(&own), &old);
    else if (freed.size > 0)
        garbage_put(run, &own, &old, base_builder_bytes(&rest));
    base_builder_fini(&rest);
    base_builder_fini(&freed);
    return status;
}

void shard_garbage_name(struct shard_needs *needs, struct base_bytes key)
{
    struct store_value held, page_held;
    struct base_bytes references, page;
    if (!shard_page_name(needs, pages_of(key), base_key_page_number(key), &held, &references))
        return;
    for (size_t at = freed_from(needs->machine, references, &needs->freed);
         at + COLLECTION_REFERENCE_SIZE <= references.size; at += COLLECTION_REFERENCE_SIZE) {
        if (shard_page_name(needs, pages_of(key),
                            collection_reference_read(references.data + at).number, &page_held,
                            &page))
            held_release(&page_held);
    }
    held_release(&held);
}
