#include "tests/sim/owned_model.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"

enum { OWNED_DECIMAL_DIGITS_MAX = 7 };

static const char letters[] = OWNED_LETTERS;

/* ---- Numbers ---- */

static size_t digits_at(const char *text, size_t at)
{
    size_t count = 0;
    while (text[at + count] >= '0' && text[at + count] <= '9')
        count++;
    return count;
}

/* Tells whether a value is a number, and which one in hundredths. OWNED_UNSURE: it may be one, but
 * it is not written as these keys' numbers are. */
enum owned_number owned_number_of(const struct sim_owned *owned, int64_t *ret_integer,
                                  int64_t *ret_hundredths)
{
    char text[OWNED_DECIMAL_SIZE_MAX] = "";
    for (size_t i = 0; i < owned->size; i++) {
        if (memchr(letters, owned->value[i], sizeof(letters) - 1) != NULL)
            return OWNED_NO_NUMBER;
    }
    if (owned->size == 0 || owned->size >= sizeof(text) ||
        memchr(owned->value, 0, owned->size) != NULL)
        return OWNED_UNSURE;
    memcpy(text, owned->value, owned->size);
    bool negative = text[0] == '-';
    size_t first = negative, whole = digits_at(text, first), end = first + whole;
    if (whole == 0 || whole > 18 || (text[first] == '0' && (whole > 1 || negative)))
        return OWNED_UNSURE;
    *ret_integer = strtoll(text, NULL, 10);
    *ret_hundredths = *ret_integer * 100;
    if (end == owned->size)
        return whole <= OWNED_DECIMAL_DIGITS_MAX ? OWNED_INTEGER : OWNED_UNSURE;
    size_t part = text[end] == '.' ? digits_at(text, end + 1) : 0;
    if (part == 0 || part > 2 || end + 1 + part != owned->size || whole > OWNED_DECIMAL_DIGITS_MAX)
        return OWNED_UNSURE;
    int64_t fraction = strtoll(text + end + 1, NULL, 10) * (part == 1 ? 10 : 1);
    *ret_hundredths += negative ? -fraction : fraction;
    return OWNED_DECIMAL;
}

size_t owned_write_hundredths(int64_t hundredths, char *text, size_t room)
{
    int64_t size = hundredths < 0 ? -hundredths : hundredths;
    int length = snprintf(text, room, "%s%" PRId64 ".%02" PRId64, hundredths < 0 ? "-" : "",
                          size / 100, size % 100);
    while (text[length - 1] == '0')
        length--;
    length -= text[length - 1] == '.';
    return (size_t)length;
}

/* ---- Content and answers ---- */

static void clear(struct sim_owned *owned)
{
    owned->present = false;
    owned->size = 0;
    owned->expiry_ms = 0;
}

void owned_expire(struct sim_owned *owned, uint64_t now_ms)
{
    if (owned->present && owned->expiry_ms != 0 && owned->expiry_ms <= now_ms)
        clear(owned);
}

static void answer_value(const struct sim_owned *owned, struct owned_answer *answer)
{
    answer->kind = owned->present ? WIRE_RESULT_BYTES : WIRE_RESULT_NIL;
    answer->number = (int64_t)owned->expiry_ms;
    answer->size = owned->size;
    memcpy(answer->bytes, owned->value, owned->size);
}

static void answer_number(struct owned_answer *answer, int64_t number)
{
    answer->kind = WIRE_RESULT_INTEGER;
    answer->number = number;
}

static void answer_error(struct owned_answer *answer, enum wire_error error)
{
    answer->kind = WIRE_RESULT_ERROR;
    answer->error = error;
}

static void write_value(struct sim_owned *owned, struct owned_answer *answer, const void *bytes,
                        size_t size)
{
    TORC_ASSERT(size <= sizeof(owned->value));
    memmove(owned->value, bytes, size);
    owned->size = size;
    owned->expiry_ms = owned->present ? owned->expiry_ms : 0;
    owned->present = true;
    answer->wrote = true;
}

/* ---- Operations ---- */

bool owned_condition_holds(const struct sim_owned *owned, const struct wire_op *op)
{
    size_t compared = op->type == WIRE_OP_PUT ? (size_t)op->a : op->value.size;
    switch (op->condition) {
    case WIRE_IF_ABSENT:
        return !owned->present;
    case WIRE_IF_PRESENT:
        return owned->present;
    case WIRE_IF_VERSION:
        return owned->present && owned->version == op->a;
    case WIRE_IF_VALUE:
        return owned->present && owned->size == compared &&
               memcmp(owned->value, op->value.data, compared) == 0;
    default:
        return true;
    }
}

static void put(struct sim_owned *owned, const struct wire_op *op, uint64_t now_ms,
                struct owned_answer *answer)
{
    bool done = owned_condition_holds(owned, op);
    answer->kind = done ? WIRE_RESULT_OK : WIRE_RESULT_NIL;
    if ((op->flags & WIRE_OP_RETURN_OLD) != 0)
        answer_value(owned, answer);
    if (!done)
        return;
    uint64_t kept_ms = owned->present ? owned->expiry_ms : 0;
    size_t skip = op->condition == WIRE_IF_VALUE ? (size_t)op->a : 0;
    write_value(owned, answer, op->value.data + skip, op->value.size - skip);
    owned->expiry_ms = op->expiry_mode == WIRE_EXPIRY_KEEP ? kept_ms : 0;
    if (op->expiry_mode == WIRE_EXPIRY_RELATIVE)
        owned->expiry_ms = now_ms + op->b;
    owned_expire(owned, now_ms);
}

static void erase(struct sim_owned *owned, const struct wire_op *op, struct owned_answer *answer)
{
    bool done = owned_condition_holds(owned, op);
    answer->kind = done ? WIRE_RESULT_INTEGER : WIRE_RESULT_NIL;
    answer->number = done && owned->present;
    if ((op->flags & WIRE_OP_RETURN_OLD) != 0)
        answer_value(owned, answer);
    answer->wrote = done && owned->present;
    if (done)
        clear(owned);
}

static void add(struct sim_owned *owned, const struct wire_op *op, struct owned_answer *answer)
{
    int64_t integer = 0, hundredths = 0;
    if (owned->present && owned_number_of(owned, &integer, &hundredths) != OWNED_INTEGER) {
        answer_error(answer, WIRE_ERROR_NOT_INTEGER);
        return;
    }
    char text[OWNED_DECIMAL_SIZE_MAX];
    answer_number(answer, integer + (int64_t)op->a);
    int size = snprintf(text, sizeof(text), "%" PRId64, answer->number);
    write_value(owned, answer, text, (size_t)size);
}

static void add_decimal(struct sim_owned *owned, const struct wire_op *op,
                        struct owned_answer *answer)
{
    char text[OWNED_DECIMAL_SIZE_MAX] = "";
    memcpy(text, op->value.data, op->value.size);
    int64_t integer = 0, hundredths = 0, more = llround(strtod(text, NULL) * 100);
    if (owned->present && owned_number_of(owned, &integer, &hundredths) == OWNED_NO_NUMBER) {
        answer_error(answer, WIRE_ERROR_NOT_DECIMAL);
        return;
    }
    size_t size = owned_write_hundredths(hundredths + more, text, sizeof(text));
    write_value(owned, answer, text, size);
    answer_value(owned, answer);
}

/* Writes bytes at an offset. Fills a gap before them with zeros. */
static void write_at(struct sim_owned *owned, struct owned_answer *answer, size_t offset,
                     struct base_bytes part, size_t size_max)
{
    if (offset + part.size > size_max) {
        answer_error(answer, WIRE_ERROR_TOO_LARGE);
        return;
    }
    uint8_t after[SIM_OWNED_SIZE_MAX] = {0};
    size_t end = offset + part.size, size = end > owned->size ? end : owned->size;
    memcpy(after, owned->value, owned->size);
    if (part.size > 0)
        memcpy(after + offset, part.data, part.size);
    write_value(owned, answer, after, size);
    answer_number(answer, (int64_t)size);
}

static void set_bit(struct sim_owned *owned, const struct wire_op *op, struct owned_answer *answer,
                    size_t size_max)
{
    size_t at = (size_t)op->a / 8;
    uint8_t was = at < owned->size ? owned->value[at] : 0, bit = (uint8_t)(1u << (7 - op->a % 8));
    uint8_t byte = op->b == 1 ? was | bit : (uint8_t)(was & ~bit);
    write_at(owned, answer, at, base_bytes_of(&byte, 1), size_max);
    if (answer->wrote)
        answer_number(answer, (was & bit) != 0);
}

static bool expiry_condition_holds(const struct sim_owned *owned, const struct wire_op *op,
                                   uint64_t expiry_ms)
{
    bool ends = owned->expiry_ms != 0;
    switch (op->condition) {
    case WIRE_IF_NO_EXPIRY:
        return !ends;
    case WIRE_IF_EXPIRY:
        return ends;
    case WIRE_IF_LATER:
        return ends && expiry_ms > owned->expiry_ms;
    case WIRE_IF_EARLIER:
        return !ends || expiry_ms < owned->expiry_ms;
    case WIRE_IF_EXPIRY_EARLIER:
        return ends && expiry_ms < owned->expiry_ms;
    default:
        return true;
    }
}

static void change_expiry(struct sim_owned *owned, const struct wire_op *op, uint64_t now_ms,
                          struct owned_answer *answer)
{
    bool persists = op->type == WIRE_OP_PERSIST;
    uint64_t expiry_ms = persists ? 0 : now_ms + op->b;
    bool done = owned->present &&
                (persists ? owned->expiry_ms != 0 : expiry_condition_holds(owned, op, expiry_ms));
    answer_number(answer, done);
    if ((op->flags & WIRE_OP_RETURN_OLD) != 0)
        answer_value(owned, answer);
    if (!done)
        return;
    owned->expiry_ms = expiry_ms;
    answer->wrote = true;
    owned_expire(owned, now_ms);
}

/* ---- Ranges. `last` is below `first` if the range is empty ---- */

struct range {
    int64_t first, last;
};

static struct range byte_range_of(const struct wire_op *op, int64_t size)
{
    struct range range = {(int64_t)op->a, (int64_t)op->b};
    bool crossed = range.first < 0 && range.last < 0 && range.first > range.last;
    if ((op->flags & WIRE_OP_NO_END) != 0)
        range.last = -1;
    range.first += range.first < 0 ? size : 0;
    range.last += range.last < 0 ? size : 0;
    range.first = range.first < 0 ? 0 : range.first;
    range.last = range.last < 0 ? 0 : range.last;
    range.last = range.last >= size ? size - 1 : range.last;
    if (crossed && op->type != WIRE_OP_BIT_POSITION)
        range.last = range.first - 1;
    return range;
}

static void get_range(const struct sim_owned *owned, const struct wire_op *op,
                      struct owned_answer *answer)
{
    struct range range = byte_range_of(op, (int64_t)owned->size);
    answer_value(owned, answer);
    answer->size = 0;
    for (int64_t i = range.first; i <= range.last; i++)
        answer->bytes[answer->size++] = owned->value[i];
}

static struct range bit_range_of(const struct sim_owned *owned, const struct wire_op *op)
{
    bool bits = (op->flags & WIRE_OP_BITS) != 0;
    struct range range = byte_range_of(op, (int64_t)owned->size * (bits ? 8 : 1));
    return bits ? range : (struct range){range.first * 8, range.last * 8 + 7};
}

static bool bit_at(const struct sim_owned *owned, int64_t at)
{
    return (owned->value[at / 8] >> (7 - at % 8) & 1) != 0;
}

static void bit_count(const struct sim_owned *owned, const struct wire_op *op,
                      struct owned_answer *answer)
{
    struct range range = bit_range_of(owned, op);
    answer_number(answer, 0);
    for (int64_t i = range.first; i <= range.last; i++)
        answer->number += bit_at(owned, i);
}

static void bit_position(const struct sim_owned *owned, const struct wire_op *op,
                         struct owned_answer *answer)
{
    bool wanted = (op->flags & WIRE_OP_ONE) != 0;
    struct range range = bit_range_of(owned, op);
    answer_number(answer, owned->present || wanted ? -1 : 0);
    for (int64_t i = range.first; i <= range.last; i++) {
        if (bit_at(owned, i) != wanted)
            continue;
        answer->number = i;
        return;
    }
    if (owned->present && !wanted && (op->flags & WIRE_OP_NO_END) != 0 && range.first <= range.last)
        answer->number = (int64_t)owned->size * 8;
}

static void answer_stat(const struct sim_owned *owned, struct owned_answer *answer)
{
    answer_value(owned, answer);
    answer->kind = owned->present ? WIRE_RESULT_STAT : WIRE_RESULT_NIL;
    answer->size = owned->present ? 8 : 0;
    for (size_t i = 0; i < 8; i++)
        answer->bytes[i] = (uint8_t)(owned->size >> 8 * i);
}

void owned_apply(struct sim_owned *owned, const struct wire_op *op, uint64_t now_ms,
                 size_t size_max, struct owned_answer *answer)
{
    owned_expire(owned, now_ms);
    switch (op->type) {
    case WIRE_OP_PUT:
        put(owned, op, now_ms, answer);
        return;
    case WIRE_OP_DELETE:
        erase(owned, op, answer);
        return;
    case WIRE_OP_ADD:
        add(owned, op, answer);
        return;
    case WIRE_OP_ADD_DECIMAL:
        add_decimal(owned, op, answer);
        return;
    case WIRE_OP_APPEND:
        write_at(owned, answer, owned->size, op->value, size_max);
        return;
    case WIRE_OP_SET_RANGE:
        answer_number(answer, (int64_t)owned->size);
        if (op->value.size > 0) /* An empty value changes nothing, even behind the end. */
            write_at(owned, answer, (size_t)op->a, op->value, size_max);
        return;
    case WIRE_OP_SET_BIT:
        set_bit(owned, op, answer, size_max);
        return;
    case WIRE_OP_EXPIRE:
    case WIRE_OP_PERSIST:
        change_expiry(owned, op, now_ms, answer);
        return;
    case WIRE_OP_GET_RANGE:
        get_range(owned, op, answer);
        return;
    case WIRE_OP_BIT_COUNT:
        bit_count(owned, op, answer);
        return;
    case WIRE_OP_BIT_POSITION:
        bit_position(owned, op, answer);
        return;
    case WIRE_OP_STAT:
        answer_stat(owned, answer);
        return;
    case WIRE_OP_CHECK:
        answer->kind = owned_condition_holds(owned, op) ? WIRE_RESULT_OK : WIRE_RESULT_NIL;
        return;
    default:
        answer_value(owned, answer);
        return;
    }
}
