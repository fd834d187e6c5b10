#include "admin/services/follow/position.h"

#include <string.h>

#include "lib/base/assert.h"

enum { FORMAT = 1, HEAD_SIZE = 53 };

static void text_write(const char *text, struct base_builder *out)
{
    base_builder_append(out, base_bytes_of(text, strlen(text) + 1));
}

void admin_follow_position_write(const struct admin_follow_position *position,
                                 struct base_builder *out)
{
    TORC_ASSERT(position->stage != ADMIN_FOLLOW_NO_ROW);
    uint8_t *at = base_builder_grow(out, HEAD_SIZE);
    at[0] = FORMAT;
    at[1] = (uint8_t)position->stage;
    at[2] = position->has_tls;
    base_put_le16(at + 3, position->port);
    base_put_le32(at + 5, position->database);
    base_put_le64(at + 9, position->spool_id);
    base_put_le64(at + 17, position->offset);
    base_put_le64(at + 25, position->swaps);
    base_put_le64(at + 33, position->other_rows);
    base_put_le64(at + 41, position->unix_ms);
    base_put_le32(at + 49, position->recovery);
    text_write(position->replication_id, out);
    text_write(position->host, out);
    text_write(position->user, out);
}

static bool text_read(struct base_bytes *rest, char *text, size_t size_max)
{
    const uint8_t *end = memchr(rest->data, '\0', rest->size < size_max ? rest->size : size_max);
    if (end == NULL)
        return false;
    size_t size = (size_t)(end - rest->data) + 1;
    memcpy(text, rest->data, size);
    *rest = base_bytes_of(rest->data + size, rest->size - size);
    return true;
}

bool admin_follow_position_read(struct base_bytes bytes, struct admin_follow_position *ret_position)
{
    const uint8_t *at = bytes.data;
    if (bytes.size < HEAD_SIZE || at[0] != FORMAT || at[1] < ADMIN_FOLLOW_CLAIMED ||
        at[1] > ADMIN_FOLLOW_APPLYING || at[2] > 1)
        return false;
    struct admin_follow_position position = {.stage = (enum admin_follow_stage)at[1],
                                             .has_tls = at[2] != 0,
                                             .port = base_get_le16(at + 3),
                                             .database = base_get_le32(at + 5),
                                             .spool_id = base_get_le64(at + 9),
                                             .offset = base_get_le64(at + 17),
                                             .swaps = base_get_le64(at + 25),
                                             .other_rows = base_get_le64(at + 33),
                                             .unix_ms = base_get_le64(at + 41),
                                             .recovery = base_get_le32(at + 49)};
    struct base_bytes rest = base_bytes_of(at + HEAD_SIZE, bytes.size - HEAD_SIZE);
    if (!text_read(&rest, position.replication_id, sizeof(position.replication_id)) ||
        !text_read(&rest, position.host, sizeof(position.host)) ||
        !text_read(&rest, position.user, sizeof(position.user)) || rest.size != 0)
        return false;
    *ret_position = position;
    return true;
}
