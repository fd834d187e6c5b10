#include "lib/wire/host_lists.h"

#include "lib/base/assert.h"

/* Without any repetition, the other tables would take a busy host for the oldest one, and forget it. */
enum { REPEAT_US = 60 * 1000 * 1000 };

struct place {
    struct wire_host_list record;
    uint64_t version; /* The table's, when the record last had to be sent. 0: the place is free. */
};

struct wire_host_lists {
    const struct base_allocator *allocator;
    struct base_builder written;
    uint64_t version;
    struct place places[WIRE_HOST_LISTS_MAX];
};

struct wire_host_lists *wire_host_lists_new(const struct base_allocator *allocator)
{
    struct wire_host_lists *table = base_alloc_zero(allocator, sizeof(*table));
    table->allocator = allocator;
    table->written = base_builder_empty(allocator);
    return table;
}

void wire_host_lists_free(struct wire_host_lists *table)
{
    if (table == NULL)
        return;
    base_builder_fini(&table->written);
    base_free(table->allocator, table, sizeof(*table));
}

static bool has_host(const struct place *place, uint64_t host)
{
    return place->version != 0 && place->record.host == host;
}

/* Returns the index of the host's place, or else of the place that the host would take. */
static size_t index_of(const struct wire_host_lists *table, uint64_t host)
{
    size_t first = host % (WIRE_HOST_LISTS_MAX / WIRE_HOST_LISTS_WAYS) * WIRE_HOST_LISTS_WAYS;
    size_t oldest = first;
    for (size_t i = first; i < first + WIRE_HOST_LISTS_WAYS; i++) {
        if (has_host(&table->places[i], host))
            return i;
        if (table->places[i].record.fetched_us < table->places[oldest].record.fetched_us)
            oldest = i;
    }
    return oldest;
}

const struct wire_host_list *wire_host_lists_find(const struct wire_host_lists *table,
                                                  uint64_t host)
{
    const struct place *place = &table->places[index_of(table, host)];
    return has_host(place, host) ? &place->record : NULL;
}

static bool is_same(struct wire_router_list one, struct wire_router_list other)
{
    return one.hash == other.hash && one.highest_rank == other.highest_rank;
}

bool wire_host_lists_note_fetch(struct wire_host_lists *table, uint64_t host,
                                struct wire_router_list list, uint64_t unix_us)
{
    struct place *place = &table->places[index_of(table, host)];
    struct wire_host_list *record = &place->record;
    bool is_due = unix_us / REPEAT_US > record->fetched_us / REPEAT_US;
    /* This fetch is the later one, even if the clock of the other router is ahead. */
    record->fetched_us = unix_us > record->fetched_us ? unix_us : record->fetched_us + 1;
    if (!has_host(place, host))
        *record = (struct wire_host_list){.host = host, .fetched_us = record->fetched_us};
    else if (is_same(record->list, list) && !is_due)
        return false;
    record->list = list;
    place->version = ++table->version;
    return true;
}

void wire_host_lists_note_warning(struct wire_host_lists *table, uint64_t host, uint64_t rank)
{
    struct place *place = &table->places[index_of(table, host)];
    TORC_ASSERT(has_host(place, host) && rank > place->record.warned_rank);
    place->record.warned_rank = rank;
    place->version = ++table->version;
}

/* ---- Messages ---- */

void wire_host_lists_write(struct wire_host_lists *table, uint64_t known,
                           Torc__Wire__HostLists *message)
{
    table->written.size = 0;
    for (size_t i = 0; known < table->version && i < WIRE_HOST_LISTS_MAX; i++) {
        if (table->places[i].version <= known)
            continue;
        const struct wire_host_list *record = &table->places[i].record;
        uint8_t *at = base_builder_grow(&table->written, WIRE_HOST_LIST_SIZE);
        base_put_le64(at, record->host);
        base_put_le64(at + 8, record->fetched_us);
        base_put_le64(at + 16, record->list.hash);
        base_put_le64(at + 24, record->list.count);
        base_put_le64(at + 32, record->list.highest_rank);
        base_put_le64(at + 40, record->warned_rank);
    }
    torc__wire__host_lists__init(message);
    message->version = table->version;
    message->records =
        (ProtobufCBinaryData){.len = table->written.size, .data = table->written.data};
}

bool wire_host_lists_fit(const Torc__Wire__HostLists *message)
{
    return message == NULL || (message->records.len % WIRE_HOST_LIST_SIZE == 0 &&
                               message->records.len / WIRE_HOST_LIST_SIZE <= WIRE_HOST_LISTS_MAX);
}

/* All tables must break a tie alike, or two of them would send each other their records for ever. */
static bool is_later(const struct wire_host_list *one, const struct wire_host_list *other)
{
    if (one->fetched_us != other->fetched_us)
        return one->fetched_us > other->fetched_us;
    if (one->list.highest_rank != other->list.highest_rank)
        return one->list.highest_rank > other->list.highest_rank;
    return one->list.hash > other->list.hash;
}

static void merge_record(struct wire_host_lists *table, struct wire_host_list theirs)
{
    struct place *place = &table->places[index_of(table, theirs.host)];
    struct wire_host_list *ours = &place->record;
    bool is_known = has_host(place, theirs.host), wins = is_later(&theirs, ours);
    /* If their list differs and loses, the sender lacks a repeated fetch, which this table has not sent. */
    if (wins ||
        (is_known && (!is_same(theirs.list, ours->list) || theirs.warned_rank > ours->warned_rank)))
        place->version = ++table->version;
    if (is_known && ours->warned_rank > theirs.warned_rank)
        theirs.warned_rank = ours->warned_rank;
    if (wins)
        *ours = theirs;
    else if (is_known)
        ours->warned_rank = theirs.warned_rank;
}

void wire_host_lists_merge(struct wire_host_lists *table, const Torc__Wire__HostLists *message)
{
    TORC_ASSERT(wire_host_lists_fit(message));
    for (size_t offset = 0; offset < message->records.len; offset += WIRE_HOST_LIST_SIZE) {
        const uint8_t *at = message->records.data + offset;
        const struct wire_host_list record = {.host = base_get_le64(at),
                                              .fetched_us = base_get_le64(at + 8),
                                              .list.hash = base_get_le64(at + 16),
                                              .list.count = base_get_le64(at + 24),
                                              .list.highest_rank = base_get_le64(at + 32),
                                              .warned_rank = base_get_le64(at + 40)};
        merge_record(table, record);
    }
}
