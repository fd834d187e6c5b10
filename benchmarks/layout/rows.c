/*
 * The layout that torc does not use: a head row with the count, and a row for each element. A member of a
 * sorted set has one row by its name, and one by its score. A queue numbers its rows, so a pop needs no
 * iterator and meets no tombstones.
 */
#include <string.h>

#include "lib/base/assert.h"
#include "benchmarks/layout/layout.h"
#include "lib/collection/words.h"

/* They take the place of the token in a row's key, where a real layout would have the collection's id. */
enum { HEAD, BY_NAME, BY_SCORE, BY_POSITION };

struct head {
    uint64_t first, count;
};

static struct base_bytes head_key(struct state *state)
{
    return state_row_key(state, HEAD, base_bytes_text("collection"));
}

static struct base_bytes name_key(struct state *state, const struct layout_element *element)
{
    return state_row_key(state, BY_NAME, base_bytes_of(element->name, sizeof(element->name)));
}

static struct base_bytes score_key(struct state *state, const uint8_t *score,
                                   const struct layout_element *element)
{
    uint8_t both[COLLECTION_SCORE_SIZE + sizeof(element->name)];
    memcpy(both, score, COLLECTION_SCORE_SIZE);
    memcpy(both + COLLECTION_SCORE_SIZE, element->name, sizeof(element->name));
    return state_row_key(state, BY_SCORE, base_bytes_of(both, sizeof(both)));
}

static struct base_bytes position_key(struct state *state, uint64_t position)
{
    uint8_t bytes[sizeof(position)];
    base_put_be64(bytes, position);
    return state_row_key(state, BY_POSITION, base_bytes_of(bytes, sizeof(bytes)));
}

static bool member_add(struct state *state, const struct layout_element *element)
{
    uint8_t score[COLLECTION_SCORE_SIZE];
    collection_score_write(score, element->score);
    state_put(state, score_key(state, score, element), base_bytes_text(""));
    return !state_put(state, name_key(state, element), base_bytes_of(score, sizeof(score)));
}

static uint64_t member_rank(struct state *state, const struct layout_element *element)
{
    struct base_bytes score = state_get(state, name_key(state, element)), key, value;
    TORC_ASSERT(score.size == COLLECTION_SCORE_SIZE);
    struct base_bytes end = score_key(state, score.data, element);
    struct base_bytes first = {end.data, end.size - score.size - sizeof(element->name)};
    struct store_iterator *iterator = store_kv_iterate(state->kv, NULL, first, end);
    uint64_t rank = 0;
    while (store_iterator_next(iterator, &key, &value) == TORC_OK)
        rank++;
    store_iterator_free(iterator);
    return rank;
}

uint64_t layout_rows_run(struct state *state, enum collection_command_id command,
                         const struct layout_element *element)
{
    struct base_bytes value = base_bytes_of(element->value, sizeof(element->value));
    struct base_bytes stored = state_get(state, head_key(state));
    struct head head = {0};
    uint64_t reply;
    if (stored.data != NULL)
        memcpy(&head, stored.data, sizeof(head));
    switch (command) {
    case COLLECTION_HSET:
        reply = !state_put(state, name_key(state, element), value);
        head.count += reply;
        break;
    case COLLECTION_ZADD:
        reply = member_add(state, element);
        head.count += reply;
        break;
    case COLLECTION_LPUSH:
        state_put(state, position_key(state, head.first + head.count), value);
        reply = ++head.count;
        break;
    case COLLECTION_RPOP:
        reply = state_get(state, position_key(state, head.first)).size;
        state_delete(state, position_key(state, head.first++));
        head.count--;
        break;
    default:
        TORC_ASSERT(command == COLLECTION_ZRANK);
        return member_rank(state, element);
    }
    state_put(state, head_key(state), base_bytes_of(&head, sizeof(head)));
    return reply;
}
