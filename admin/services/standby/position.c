/* The bytes: u8 format, u8 flags, the source's id, the numbers below as u64, then both texts with their NULs. */
#include "admin/services/standby/position.h"

#include <string.h>

enum { FORMAT = 1, IS_REACHED = 1, KEEPS_USERS = 2, SOURCE_AT = 2 };

#define AT(field) offsetof(struct admin_position, field)
static const size_t numbers[] = {
    AT(base.number), AT(base.time_ms), AT(target.number), AT(target.time_ms),
    AT(origin),      AT(last_image),   AT(layout),        AT(checksum),
    AT(clock),       AT(recovery),     AT(interval_ms),   AT(users),
};

enum {
    NUMBER_COUNT = sizeof(numbers) / sizeof(numbers[0]),
    NUMBERS_AT = SOURCE_AT + WIRE_ID_SIZE,
    TEXTS_AT = NUMBERS_AT + 8 * NUMBER_COUNT,
};

void admin_position_write(const struct admin_position *position, struct base_builder *out)
{
    uint8_t *at = base_builder_grow(out, TEXTS_AT);
    at[0] = FORMAT;
    at[1] = (uint8_t)((position->is_reached ? IS_REACHED : 0) |
                      (position->keeps_users ? KEEPS_USERS : 0));
    memcpy(at + SOURCE_AT, position->source.bytes, WIRE_ID_SIZE);
    for (size_t i = 0; i < NUMBER_COUNT; i++) {
        uint64_t number;
        memcpy(&number, (const uint8_t *)position + numbers[i], sizeof(number));
        base_put_le64(at + NUMBERS_AT + 8 * i, number);
    }
    base_builder_append(out, base_bytes_of(position->archive, strlen(position->archive) + 1));
    base_builder_append(out, base_bytes_of(position->spool, strlen(position->spool) + 1));
}

/* Commands print these texts, so they may have no control characters. */
static bool text_read(struct base_bytes bytes, size_t *cursor, char text[ADMIN_POSITION_TEXT_SIZE])
{
    for (size_t size = 0; size < ADMIN_POSITION_TEXT_SIZE && *cursor < bytes.size; size++) {
        uint8_t byte = bytes.data[(*cursor)++];
        text[size] = (char)byte;
        if (byte < ' ' || byte == 0x7f)
            return byte == 0;
    }
    return false;
}

enum torc_status admin_position_read(struct base_bytes bytes, struct admin_position *ret_position)
{
    if (bytes.size > 0 && bytes.data[0] > FORMAT)
        return TORC_NEWER;
    if (bytes.size < TEXTS_AT || bytes.data[0] != FORMAT ||
        bytes.data[1] > (IS_REACHED | KEEPS_USERS))
        return TORC_DAMAGED;
    struct admin_position position = {.is_reached = (bytes.data[1] & IS_REACHED) != 0,
                                      .keeps_users = (bytes.data[1] & KEEPS_USERS) != 0};
    memcpy(position.source.bytes, bytes.data + SOURCE_AT, WIRE_ID_SIZE);
    for (size_t i = 0; i < NUMBER_COUNT; i++) {
        uint64_t number = base_get_le64(bytes.data + NUMBERS_AT + 8 * i);
        memcpy((uint8_t *)&position + numbers[i], &number, sizeof(number));
    }
    size_t cursor = TEXTS_AT;
    if (!text_read(bytes, &cursor, position.archive) ||
        !text_read(bytes, &cursor, position.spool) || cursor != bytes.size ||
        position.base.number > position.target.number ||
        (position.is_reached && position.base.number != position.target.number))
        return TORC_DAMAGED;
    *ret_position = position;
    return TORC_OK;
}
