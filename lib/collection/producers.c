#include "lib/collection/producers.h"

#include "lib/collection/stream_int.h"

/* Shards run XADD, so the first two are part of the format. */
enum { SWEPT_MAX = 2, PUSHED_OUT_MAX = 2, COUNTED_MAX = 128 };

struct collection_producers collection_producers_get(struct collection *stream)
{
    struct record record;
    if (!stream->head.is_extended || !record_find(stream, base_bytes_text("b"), 5, &record))
        return (struct collection_producers){.duration_s = COLLECTION_IDMP_DURATION_S,
                                             .message_count_max = COLLECTION_IDMP_COUNT};
    const uint64_t *n = record.numbers;
    return (struct collection_producers){n[0], n[1], n[2], n[3], n[4]};
}

void collection_producers_put(struct collection *stream, struct collection_producers all)
{
    const struct record record = {.key = base_bytes_text("b"),
                                  .numbers = {all.duration_s, all.message_count_max, all.added,
                                              all.duplicates, all.last_number}};
    stream->head.is_extended = true;
    record_put(stream, &record, 5);
}

/* The time of earlier messages is over. */
static uint64_t first_live_ms(const struct collection *stream,
                              const struct collection_producers *all)
{
    uint64_t now_ms = stream->config.now_ms, duration_ms = 1000 * all->duration_s;
    return now_ms > duration_ms ? now_ms - duration_ms + 1 : 0;
}

static void key_delete(struct collection *stream, struct base_bytes key)
{
    (void)collection_tree_delete(collection_second_tree(stream), key);
}

/* Puts a record, and returns true if its key is new. */
static bool record_add(struct collection *stream, const struct record *record, size_t count)
{
    uint64_t before = collection_tree_count(collection_second_tree(stream));
    record_put(stream, record, count);
    return collection_tree_count(collection_second_tree(stream)) > before;
}

/* ---- Producers ---- */

static struct base_bytes age_key(struct collection *stream,
                                 const struct collection_producer *producer)
{
    uint8_t number[NUMBER_SIZE];
    base_put_be64(number, producer->number);
    return key_make(stream, 'y', producer->last_ms, base_bytes_of(number, sizeof(number)));
}

static bool producer_find(struct collection *stream, struct base_bytes name,
                          struct collection_producer *ret_producer)
{
    struct record record;
    if (!record_find(stream, key_make(stream, 'v', 0, name), 4, &record))
        return false;
    const uint64_t *n = record.numbers;
    *ret_producer = (struct collection_producer){name, n[0], n[1], n[2], n[3]};
    return true;
}

bool collection_producer_put(struct collection *stream, const struct collection_producer *producer)
{
    record_put(stream, &(struct record){.key = age_key(stream, producer), .rest = producer->name},
               0);
    const struct record record = {
        .key = key_make(stream, 'v', 0, producer->name),
        .numbers = {producer->number, producer->last_ms, producer->last_serial, producer->count}};
    return record_add(stream, &record, 4);
}

bool collection_producer_at(struct collection *stream, uint64_t rank,
                            struct collection_producer *ret_producer)
{
    struct record record;
    if (!record_at(stream, rank, 0, &record) ||
        !is_sound(stream, record.key.size == OWNED_SIZE + NUMBER_SIZE))
        return false;
    *ret_producer = (struct collection_producer){
        .name = record.rest, .number = base_get_be64(record.key.data + OWNED_SIZE)};
    return true;
}

static struct collection_span producers_from(struct collection *stream, uint64_t first_ms)
{
    uint64_t first = owner_rank(stream, 'y', first_ms);
    return span_of(stream, first, collection_tree_count(collection_second_tree(stream)));
}

struct collection_span collection_producers_live(struct collection *stream,
                                                 const struct collection_producers *all)
{
    return stream->head.is_extended ? producers_from(stream, first_live_ms(stream, all))
                                    : (struct collection_span){0, 0};
}

void collection_producers_clear(struct collection *stream)
{
    uint64_t first = owner_rank(stream, 'v', 0);
    span_remove(stream,
                span_of(stream, first, collection_tree_count(collection_second_tree(stream))));
}

void collection_producers_sweep(struct collection *stream)
{
    const struct collection_producers all = collection_producers_get(stream);
    struct collection_producer oldest;
    if (all.last_number == 0)
        return;
    uint64_t live = collection_producers_live(stream, &all).count;
    for (int i = 0; i < SWEPT_MAX; i++) {
        struct collection_span stored = producers_from(stream, 0);
        if (stored.count <= live || !collection_producer_at(stream, stored.first, &oldest))
            return;
        if (live == 0) {
            collection_producers_clear(stream);
            return;
        }
        struct base_bytes key = key_make(stream, 'v', 0, oldest.name);
        span_remove(stream, (struct collection_span){stored.first, 1});
        key_delete(stream, key);
        span_remove(stream, owner_span(stream, 'w', oldest.number));
        span_remove(stream, owner_span(stream, 'x', oldest.number));
    }
}

/* ---- Messages ---- */

static struct base_bytes order_key(struct collection *stream, uint64_t producer, uint64_t at_ms,
                                   uint64_t serial)
{
    return id_key(stream, 'x', producer, (struct collection_id){at_ms, serial});
}

bool collection_message_append(struct collection *stream, struct collection_producer *producer,
                               struct collection_message message, uint64_t at_ms)
{
    producer->last_ms = at_ms > producer->last_ms ? at_ms : producer->last_ms;
    producer->last_serial++;
    producer->count++;
    const struct record order = {
        .key = order_key(stream, producer->number, producer->last_ms, producer->last_serial),
        .rest = message.name};
    record_put(stream, &order, 0);
    const struct record record = {
        .key = key_make(stream, 'w', producer->number, message.name),
        .numbers = {message.id.ms, message.id.sequence, producer->last_ms, producer->last_serial}};
    return record_add(stream, &record, 4);
}

static void oldest_remove(struct collection *stream, struct collection_producer *producer)
{
    struct record record;
    uint64_t rank = owner_rank(stream, 'x', producer->number);
    if (stream->trouble != TORC_OK || !record_at(stream, rank, 0, &record))
        return;
    struct base_bytes key = key_make(stream, 'w', producer->number, record.rest);
    span_remove(stream, (struct collection_span){rank, 1});
    key_delete(stream, key);
    producer->count--;
}

bool collection_message_note(struct collection *stream, struct collection_producers *all,
                             struct base_bytes producer_name, struct collection_message *message)
{
    struct collection_producer producer = {.name = producer_name};
    struct record old;
    if (!producer_find(stream, producer_name, &producer)) {
        producer.number = ++all->last_number;
    } else {
        if (record_find(stream, key_make(stream, 'w', producer.number, message->name), 4, &old)) {
            if (old.numbers[2] >= first_live_ms(stream, all)) {
                message->id = (struct collection_id){old.numbers[0], old.numbers[1]};
                return false;
            }
            key_delete(stream, order_key(stream, producer.number, old.numbers[2], old.numbers[3]));
            producer.count--;
        }
        key_delete(stream, age_key(stream, &producer));
    }
    for (int i = 0; i < PUSHED_OUT_MAX && producer.count >= all->message_count_max; i++)
        oldest_remove(stream, &producer);
    (void)collection_message_append(stream, &producer, *message, stream->config.now_ms);
    (void)collection_producer_put(stream, &producer);
    all->added++;
    return true;
}

struct collection_span collection_messages_live(struct collection *stream,
                                                const struct collection_producers *all,
                                                uint64_t producer)
{
    uint64_t first = number_rank(stream, 'x', producer, first_live_ms(stream, all));
    return span_of(stream, first, owner_rank(stream, 'x', producer + 1));
}

bool collection_message_at(struct collection *stream, uint64_t rank,
                           struct collection_message *ret_message)
{
    struct record order, record;
    if (!record_at(stream, rank, 0, &order) || !is_sound(stream, order.key.size >= OWNED_SIZE) ||
        !record_find(stream, key_make(stream, 'w', base_get_be64(order.key.data + 1), order.rest),
                     2, &record))
        return false;
    *ret_message = (struct collection_message){order.rest, {record.numbers[0], record.numbers[1]}};
    return true;
}

uint64_t collection_messages_count(struct collection *stream,
                                   const struct collection_producers *all)
{
    struct collection_span live = collection_producers_live(stream, all);
    struct collection_producer producer;
    uint64_t count = 0;
    if (live.count > COUNTED_MAX) {
        uint64_t first = owner_rank(stream, 'x', 0);
        return span_of(stream, first, owner_rank(stream, 'y', 0)).count;
    }
    for (uint64_t i = 0; i < live.count; i++) {
        if (collection_producer_at(stream, live.first + i, &producer))
            count += collection_messages_live(stream, all, producer.number).count;
    }
    return count;
}
