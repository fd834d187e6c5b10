#include "lib/wire/changes.h"

#include "lib/base/assert.h"

enum { HEAD_SIZE = 4, NUMBERS_SIZE = 16 };

static bool has_numbers(enum wire_change_kind kind)
{
    return kind == WIRE_CHANGE_VNODE || kind == WIRE_CHANGE_ORIGIN;
}

static void change_append(struct base_builder *changes, const struct wire_change *change)
{
    TORC_ASSERT(change->name.size <= UINT16_MAX);
    bool is_numbers = has_numbers(change->kind);
    uint8_t *at = base_builder_grow(changes, HEAD_SIZE + (is_numbers ? NUMBERS_SIZE : 0));
    at[0] = (uint8_t)change->kind;
    at[1] = change->database;
    base_put_le16(at + 2, is_numbers ? NUMBERS_SIZE : (uint16_t)change->name.size);
    if (is_numbers) {
        base_put_le64(at + HEAD_SIZE, change->a);
        base_put_le64(at + HEAD_SIZE + 8, change->b);
    } else {
        base_builder_append(changes, change->name);
    }
}

void wire_change_append(struct base_builder *changes, const struct wire_change *change)
{
    if (change->kind <= WIRE_CHANGE_ORIGIN) {
        change_append(changes, change);
        return;
    }
    change_append(changes, &(struct wire_change){.kind = WIRE_CHANGE_ORIGIN,
                                                 .b = 0 - (uint64_t)change->kind});
    change_append(changes, &(struct wire_change){.kind = WIRE_CHANGE_WRITTEN,
                                                 .database = change->database,
                                                 .name = change->name});
}

/* Returns the size of the change at the beginning of `bytes`. 0: there is none. */
static size_t change_read(struct base_bytes bytes, struct wire_change *ret_change)
{
    if (bytes.size < HEAD_SIZE || bytes.data[0] < WIRE_CHANGE_WRITTEN ||
        bytes.data[0] > WIRE_CHANGE_ORIGIN)
        return 0;
    struct wire_change change = {.kind = (enum wire_change_kind)bytes.data[0]};
    struct base_bytes body = base_bytes_of(bytes.data + HEAD_SIZE, base_get_le16(bytes.data + 2));
    if (body.size > bytes.size - HEAD_SIZE ||
        (has_numbers(change.kind) ? body.size != NUMBERS_SIZE
                                  : (body.size == 0) != (change.kind == WIRE_CHANGE_ALL)))
        return 0;
    if (has_numbers(change.kind)) {
        change.a = base_get_le64(body.data);
        change.b = base_get_le64(body.data + 8);
    } else {
        change.database = bytes.data[1];
        change.name = body;
    }
    *ret_change = change;
    return HEAD_SIZE + body.size;
}

/* If `change` is the ORIGIN with which an expiry of fields begins, makes it that expiry. Returns the size of its
 * rest in `bytes`. */
static size_t fields_read(struct base_bytes bytes, struct wire_change *change)
{
    uint64_t kind = 0 - change->b;
    struct wire_change written;
    if (kind != WIRE_CHANGE_FIELDS_EXPIRED && kind != WIRE_CHANGE_ALL_FIELDS_EXPIRED)
        return 0;
    size_t size = change_read(bytes, &written);
    if (size == 0 || written.kind != WIRE_CHANGE_WRITTEN)
        return 0;
    *change = written;
    change->kind = (enum wire_change_kind)kind;
    return size;
}

bool wire_change_next(struct base_bytes *rest, struct wire_change *ret_change)
{
    if (rest->size == 0)
        return false;
    size_t size = change_read(*rest, ret_change);
    if (size == 0) {
        *ret_change = (struct wire_change){.kind = WIRE_CHANGE_ALL};
        size = rest->size;
    } else if (ret_change->kind == WIRE_CHANGE_ORIGIN && ret_change->a == 0) {
        size += fields_read(base_bytes_of(rest->data + size, rest->size - size), ret_change);
    }
    *rest = base_bytes_of(rest->data + size, rest->size - size);
    return true;
}

void wire_report_write(const struct wire_report *report, uint64_t number, struct base_builder *out)
{
    const struct wire_result result = {.kind = WIRE_RESULT_BYTES,
                                       .number = report->after,
                                       .version = report->last,
                                       .bytes = report->changes};
    size_t size = WIRE_ANSWER_HEADER_SIZE + wire_result_size(&result);
    out->size = 0;
    uint8_t *answer = base_builder_grow(out, size);
    size_t at =
        wire_answer_begin(answer, size, WIRE_DONE, number, report->clock, report->leadership);
    at += wire_result_write(answer + at, size - at, &result);
    wire_answer_end(answer, at, 1 /* result */);
}

bool wire_report_read(const struct wire_answer *answer, struct wire_report *ret_report)
{
    struct wire_result result;
    if (answer->status != WIRE_DONE || answer->result_count != 1 || answer->detail == 0 ||
        !wire_result_next(answer, &(size_t){0}, &result) || result.kind != WIRE_RESULT_BYTES ||
        result.number > result.version)
        return false;
    *ret_report = (struct wire_report){.leadership = answer->detail,
                                       .after = result.number,
                                       .last = result.version,
                                       .changes = result.bytes,
                                       .clock = answer->clock};
    return true;
}
