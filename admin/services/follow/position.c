#include "admin/services/follow/position.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/slice.h"

enum { FORMAT_OF_ONE = 1, FORMAT = 2 };
enum { HAS_TLS = 1, HAS_EXCLUDED_KEYS = 2, LACKS_SUSPECTS = 4, FLAGS_MAX = 7 };

size_t admin_follow_position_count(const struct admin_follow_position *position,
                                   enum admin_follow_stage stage)
{
    size_t count = 0;
    for (size_t i = 0; i < position->count; i++)
        count += position->streams[i].stage == stage;
    return count;
}

bool admin_follow_stream_equal(const struct admin_follow_stream *a,
                               const struct admin_follow_stream *b)
{
    return a->stage == b->stage && a->spool_id == b->spool_id && a->offset == b->offset &&
           a->database == b->database && strcmp(a->replication_id, b->replication_id) == 0 &&
           admin_source_peer_equal(&a->server, &b->server);
}

/* ---- An import without PSYNC ---- */

/* No replication id begins so, since those are hexadecimal. */
#define COPY_PREFIX "scan-"

static const char *const copy_states[] = {COPY_PREFIX "stale-", COPY_PREFIX "partial-",
                                          COPY_PREFIX "whole-"};

static bool id_begins(const struct admin_follow_stream *stream, const char *prefix)
{
    return base_starts_with(stream->replication_id, prefix);
}

bool admin_follow_position_is_copied(const struct admin_follow_position *position)
{
    return position->count > 0 && id_begins(&position->streams[0], COPY_PREFIX);
}

enum admin_follow_copy_state admin_follow_copy_state_of(const struct admin_follow_stream *stream)
{
    return id_begins(stream, copy_states[ADMIN_COPY_IS_WHOLE])     ? ADMIN_COPY_IS_WHOLE
           : id_begins(stream, copy_states[ADMIN_COPY_IS_PARTIAL]) ? ADMIN_COPY_IS_PARTIAL
                                                                   : ADMIN_COPY_IS_STALE;
}

void admin_follow_copy_state_set(struct admin_follow_stream *stream,
                                 enum admin_follow_copy_state state, uint64_t stamp)
{
    stream->stage = ADMIN_FOLLOW_APPLYING;
    snprintf(stream->replication_id, sizeof(stream->replication_id), "%s%016" PRIx64,
             copy_states[state], stamp);
}

bool admin_follow_copy_has_stamp(const struct admin_follow_stream *stream, uint64_t stamp)
{
    const enum admin_follow_copy_state state = admin_follow_copy_state_of(stream);
    struct admin_follow_stream stamped = *stream;
    admin_follow_copy_state_set(&stamped, state, stamp);
    return state != ADMIN_COPY_IS_STALE && admin_follow_stream_equal(stream, &stamped);
}

/* ---- Writing ---- */

static void number_write(uint64_t number, struct base_builder *out, size_t size)
{
    uint8_t bytes[sizeof(number)];
    base_put_le64(bytes, number);
    base_builder_append(out, base_bytes_of(bytes, size));
}

static void text_write(const char *text, struct base_builder *out)
{
    base_builder_append(out, base_bytes_of(text, strlen(text) + 1));
}

static void sized_write(struct base_bytes bytes, struct base_builder *out)
{
    number_write(bytes.size, out, 2);
    base_builder_append(out, bytes);
}

void admin_follow_position_write(const struct admin_follow_position *position,
                                 struct base_builder *out)
{
    TORC_ASSERT(position->count > 0);
    TORC_ASSERT(position->count <= ADMIN_FOLLOW_PRIMARIES_MAX);
    number_write(FORMAT, out, 1);
    number_write((position->has_tls ? HAS_TLS : 0U) |
                     (position->has_excluded_keys ? HAS_EXCLUDED_KEYS : 0U) |
                     (position->lacks_suspects ? LACKS_SUSPECTS : 0U),
                 out, 1);
    number_write(position->count, out, 1);
    number_write(position->suspects.cut, out, 1);
    number_write(position->recovery, out, 4);
    number_write(position->layout_checksum, out, 8);
    number_write(position->swaps, out, 8);
    number_write(position->other_rows, out, 8);
    number_write(position->kept_keys, out, 8);
    number_write(position->unix_ms, out, 8);
    text_write(position->host, out);
    text_write(position->user, out);
    sized_write(base_bytes_of(position->exclusions.rules, position->exclusions.size), out);
    sized_write(base_bytes_of(position->suspects.entries, position->suspects.size), out);
    for (size_t i = 0; i < position->count; i++) {
        const struct admin_follow_stream *stream = &position->streams[i];
        number_write(stream->stage, out, 1);
        number_write(stream->server.port, out, 2);
        number_write(stream->database, out, 4);
        number_write(stream->spool_id, out, 8);
        number_write(stream->offset, out, 8);
        text_write(stream->replication_id, out);
        text_write(stream->server.host, out);
    }
}

/* ---- Reading ---- */

/* After a flaw, all reads give zeros and empty texts. */
struct reader {
    struct base_bytes rest;
    bool has_flaw;
};

static struct base_bytes bytes_read(struct reader *reader, size_t size)
{
    reader->has_flaw |= size > reader->rest.size;
    if (reader->has_flaw)
        return base_bytes_text("");
    reader->rest = base_bytes_of(reader->rest.data + size, reader->rest.size - size);
    return base_bytes_of(reader->rest.data - size, size);
}

static uint64_t number_read(struct reader *reader, size_t size)
{
    uint8_t number[sizeof(uint64_t)] = {0};
    const struct base_bytes bytes = bytes_read(reader, size);
    memcpy(number, bytes.data, bytes.size);
    return base_get_le64(number);
}

static void text_read(struct reader *reader, char *text, size_t size_max)
{
    const size_t size = strnlen((const char *)reader->rest.data, reader->rest.size) + 1;
    reader->has_flaw |= size > size_max;
    const struct base_bytes bytes = bytes_read(reader, size);
    memcpy(text, bytes.data, bytes.size);
}

static enum admin_follow_stage stage_read(struct reader *reader)
{
    const uint64_t stage = number_read(reader, 1);
    reader->has_flaw |= stage < ADMIN_FOLLOW_CLAIMED || stage > ADMIN_FOLLOW_APPLYING;
    return reader->has_flaw ? ADMIN_FOLLOW_CLAIMED : (enum admin_follow_stage)stage;
}

static void stream_numbers_read(struct reader *reader, struct admin_follow_stream *stream)
{
    stream->server.port = (uint16_t)number_read(reader, 2);
    stream->database = (uint32_t)number_read(reader, 4);
    stream->spool_id = number_read(reader, 8);
    stream->offset = number_read(reader, 8);
}

static void stream_texts_read(struct reader *reader, struct admin_follow_stream *stream)
{
    text_read(reader, stream->replication_id, sizeof(stream->replication_id));
    text_read(reader, stream->server.host, sizeof(stream->server.host));
}

static void format_of_one_read(struct reader *reader, struct admin_follow_position *position)
{
    struct admin_follow_stream *stream = &position->streams[position->count++];
    stream->stage = stage_read(reader);
    position->has_tls = number_read(reader, 1) != 0;
    stream_numbers_read(reader, stream);
    position->swaps = number_read(reader, 8);
    position->other_rows = number_read(reader, 8);
    position->unix_ms = number_read(reader, 8);
    position->recovery = (uint32_t)number_read(reader, 4);
    stream_texts_read(reader, stream);
    text_read(reader, position->user, sizeof(position->user));
    memcpy(position->host, stream->server.host, sizeof(position->host));
    position->lacks_suspects = stream->stage == ADMIN_FOLLOW_APPLYING;
}

static void format_read(struct reader *reader, struct admin_follow_position *position)
{
    const uint64_t flags = number_read(reader, 1);
    position->has_tls = (flags & HAS_TLS) != 0;
    position->has_excluded_keys = (flags & HAS_EXCLUDED_KEYS) != 0;
    position->lacks_suspects = (flags & LACKS_SUSPECTS) != 0;
    position->count = number_read(reader, 1);
    const uint8_t cut = (uint8_t)number_read(reader, 1);
    position->recovery = (uint32_t)number_read(reader, 4);
    position->layout_checksum = number_read(reader, 8);
    position->swaps = number_read(reader, 8);
    position->other_rows = number_read(reader, 8);
    position->kept_keys = number_read(reader, 8);
    position->unix_ms = number_read(reader, 8);
    text_read(reader, position->host, sizeof(position->host));
    text_read(reader, position->user, sizeof(position->user));
    const struct base_bytes rules = bytes_read(reader, number_read(reader, 2));
    const struct base_bytes entries = bytes_read(reader, number_read(reader, 2));
    reader->has_flaw |= flags > FLAGS_MAX || position->count > ADMIN_FOLLOW_PRIMARIES_MAX ||
                        !admin_exclusions_read(rules, &position->exclusions) ||
                        !admin_suspects_read(cut, entries, &position->suspects);
    for (size_t i = 0; i < position->count && !reader->has_flaw; i++) {
        position->streams[i].stage = stage_read(reader);
        stream_numbers_read(reader, &position->streams[i]);
        stream_texts_read(reader, &position->streams[i]);
    }
}

bool admin_follow_position_read(struct base_bytes bytes, struct admin_follow_position *ret_position)
{
    struct reader reader = {.rest = bytes};
    struct admin_follow_position position = {.count = 0};
    const uint64_t format = number_read(&reader, 1);
    if (format == FORMAT_OF_ONE)
        format_of_one_read(&reader, &position);
    else if (format == FORMAT)
        format_read(&reader, &position);
    if (position.count == 0 || reader.has_flaw || reader.rest.size != 0)
        return false;
    *ret_position = position;
    return true;
}
