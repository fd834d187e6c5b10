#include "lib/collection/reply.h"

#include "lib/collection/words.h"

enum form { FORM_UNKNOWN, FORM_EMPTY, FORM_INTEGER, FORM_SCORE, FORM_TEXT, FORM_COUNT };

static enum form form_of(enum collection_part_kind kind)
{
    switch (kind) {
    case COLLECTION_INTEGER:
        return FORM_INTEGER;
    case COLLECTION_SCORE:
    case COLLECTION_SCORE_TEXT:
    case COLLECTION_DEGREES:
    case COLLECTION_DISTANCE:
        return FORM_SCORE;
    case COLLECTION_BULK:
    case COLLECTION_STATUS:
    case COLLECTION_ERROR:
        return FORM_TEXT;
    case COLLECTION_ARRAY:
    case COLLECTION_SET:
    case COLLECTION_MAP:
    case COLLECTION_PAIRS:
    case COLLECTION_STREAMS:
        return FORM_COUNT;
    case COLLECTION_NULL:
    case COLLECTION_NULL_ARRAY:
    case COLLECTION_PAIR:
    case COLLECTION_STREAM:
        return FORM_EMPTY;
    }
    return FORM_UNKNOWN;
}

void collection_part_append(struct base_builder *reply, struct collection_part part)
{
    enum form form = form_of(part.kind);
    *base_builder_grow(reply, 1) = (uint8_t)part.kind;
    if (form == FORM_INTEGER)
        base_put_le64(base_builder_grow(reply, sizeof(uint64_t)), (uint64_t)part.number);
    else if (form == FORM_SCORE)
        collection_score_write(base_builder_grow(reply, COLLECTION_SCORE_SIZE), part.score);
    else if (form == FORM_TEXT)
        collection_word_append(reply, part.text);
    else if (form == FORM_COUNT)
        base_put_le32(base_builder_grow(reply, sizeof(uint32_t)), (uint32_t)part.number);
}

bool collection_part_next(struct base_bytes reply, size_t *cursor, struct collection_part *ret_part)
{
    if (*cursor == reply.size)
        return false;
    struct collection_part part = {.kind = (enum collection_part_kind)reply.data[*cursor]};
    enum form form = form_of(part.kind);
    size_t at = *cursor + 1;
    size_t size = form == FORM_INTEGER || form == FORM_SCORE ? sizeof(uint64_t)
                  : form == FORM_COUNT                       ? sizeof(uint32_t)
                                                             : 0;
    if (form == FORM_UNKNOWN || reply.size - at < size ||
        (form == FORM_TEXT && !collection_word_next(reply, &at, &part.text)))
        return false;
    if (form == FORM_INTEGER)
        part.number = (int64_t)base_get_le64(reply.data + at);
    else if (form == FORM_SCORE)
        part.score = collection_score_read(reply.data + at);
    else if (form == FORM_COUNT)
        part.number = base_get_le32(reply.data + at);
    *cursor = at + size;
    *ret_part = part;
    return true;
}

void collection_part_recount(struct base_builder *reply, size_t at, uint64_t count)
{
    base_put_le32(reply->data + at + 1, (uint32_t)count);
}
