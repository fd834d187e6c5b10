#include "value/op.h"

#include "base/assert.h"
#include "base/decimal.h"
#include "base/hlc.h"
#include "base/mutant.h"
#include "value/bits.h"

/* ---- Results ---- */

static void result_simple(struct value_run *run, enum wire_result_kind kind, uint64_t number,
                          uint64_t version)
{
    run->result = (struct wire_result){.kind = kind, .number = number, .version = version};
}

static void result_error(struct value_run *run, enum wire_error error, uint64_t version)
{
    run->result =
        (struct wire_result){.kind = WIRE_RESULT_ERROR, .error = error, .version = version};
}

/* Returns true if the answer has room for the row's value. */
static bool value_fits(const struct value_run *run, const struct value_row *row)
{
    return row->value.size <= run->values_left;
}

/* Adds `bytes`, a part of the row's value, or nil if the key does not exist. `version` is that of
 * the key after the operation. */
static void result_bytes(struct value_run *run, const struct value_row *row, uint64_t version,
                         struct base_bytes bytes)
{
    if (!row->live) {
        result_simple(run, WIRE_RESULT_NIL, 0, version);
        return;
    }
    TORC_ASSERT(bytes.size <= run->values_left);
    run->values_left -= bytes.size;
    run->result = (struct wire_result){
        .kind = WIRE_RESULT_BYTES,
        .number = row->expiry_ms,
        .version = version,
        .bytes = bytes,
    };
}

static void result_value(struct value_run *run, const struct value_row *row, uint64_t version)
{
    result_bytes(run, row, version, row->value);
}

/* ---- Conditions and times ---- */

/* The old value that WIRE_IF_VALUE expects. A PUT has it in front of the new value. */
static struct base_bytes op_expected(const struct wire_op *op)
{
    return op->type == WIRE_OP_PUT ? base_bytes_of(op->value.data, (size_t)op->a) : op->value;
}

/* The new value of a PUT. */
static struct base_bytes op_value(const struct wire_op *op)
{
    if (op->condition != WIRE_IF_VALUE)
        return op->value;
    return base_bytes_of(op->value.data + op->a, op->value.size - (size_t)op->a);
}

bool value_op_holds(const struct wire_op *op, const struct value_row *row)
{
    switch (op->condition) {
    case WIRE_IF_ALWAYS:
        return true;
    case WIRE_IF_ABSENT:
        return TORC_MUTANT(ABSENT_BUT_STORED) ? !row->stored : !row->live;
    case WIRE_IF_PRESENT:
        return row->live;
    case WIRE_IF_VERSION:
        return row->version == op->a;
    case WIRE_IF_VALUE:
        return row->live && base_bytes_equal(row->value, op_expected(op));
    case WIRE_IF_NO_EXPIRY:
    case WIRE_IF_EXPIRY:
    case WIRE_IF_LATER:
    case WIRE_IF_EARLIER:
    case WIRE_IF_EXPIRY_EARLIER:
        break;
    }
    TORC_ASSERT(!"a condition on the state");
    return false;
}

/* Returns true if EXPIRE may replace the key's expiry `old_ms` (0: none) with `new_ms`. As in
 * Redis, a key without expiry counts as one that expires infinitely late. */
static bool expiry_holds(const struct wire_op *op, uint64_t old_ms, int64_t new_ms)
{
    switch (op->condition) {
    case WIRE_IF_ALWAYS:
        return true;
    case WIRE_IF_NO_EXPIRY:
        return old_ms == 0;
    case WIRE_IF_EXPIRY:
        return old_ms != 0;
    case WIRE_IF_LATER:
        return old_ms != 0 && new_ms > (int64_t)old_ms;
    case WIRE_IF_EARLIER:
        return old_ms == 0 || new_ms < (int64_t)old_ms;
    case WIRE_IF_EXPIRY_EARLIER:
        return old_ms != 0 && new_ms < (int64_t)old_ms;
    case WIRE_IF_ABSENT:
    case WIRE_IF_PRESENT:
    case WIRE_IF_VERSION:
    case WIRE_IF_VALUE:
        break;
    }
    TORC_ASSERT(!"a condition on the expiry");
    return false;
}

/* Gets the operation's expiry in Unix milliseconds. Returns false if it overflows. */
static bool op_expiry(const struct value_run *run, const struct wire_op *op, int64_t *ret_ms)
{
    int64_t now_ms = (int64_t)base_hlc_to_ms(run->clock);
    int64_t given = (int64_t)op->b;
    if (op->expiry_mode == WIRE_EXPIRY_ABSOLUTE) {
        *ret_ms = given;
        return true;
    }
    TORC_ASSERT(op->expiry_mode == WIRE_EXPIRY_RELATIVE);
    if (TORC_MUTANT(TTL_TOO_LONG) && given < INT64_MAX / 2)
        given *= 2;
    if (given > INT64_MAX - now_ms)
        return false;
    *ret_ms = now_ms + given;
    return true;
}

static bool is_past(const struct value_run *run, int64_t ms)
{
    return ms <= (int64_t)base_hlc_to_ms(run->clock);
}

/* ---- Integers, in the one form that Redis accepts: no '+', no space, no leading zero ---- */

static bool decimal_read(struct base_bytes text, int64_t *ret_value)
{
    bool negative = text.size > 0 && text.data[0] == '-';
    size_t at = negative ? 1 : 0;
    if (text.size == at || text.size > VALUE_INTEGER_SIZE_MAX)
        return false;
    if (text.data[at] == '0' && text.size > 1)
        return false;
    uint64_t bound = negative ? (uint64_t)INT64_MAX + 1 : INT64_MAX;
    uint64_t value = 0;
    for (; at < text.size; at++) {
        if (text.data[at] < '0' || text.data[at] > '9')
            return false;
        uint64_t digit = (uint64_t)(text.data[at] - '0');
        if (value > (bound - digit) / 10)
            return false;
        value = value * 10 + digit;
    }
    *ret_value = negative ? (int64_t)(0 - value) : (int64_t)value;
    return true;
}

static size_t decimal_write(int64_t value, uint8_t at[VALUE_INTEGER_SIZE_MAX])
{
    uint8_t digits[VALUE_INTEGER_SIZE_MAX];
    uint64_t rest = value < 0 ? 0 - (uint64_t)value : (uint64_t)value;
    size_t count = 0;
    do {
        digits[count++] = (uint8_t)('0' + rest % 10);
        rest /= 10;
    } while (rest > 0);
    size_t size = 0;
    if (value < 0)
        at[size++] = '-';
    while (count > 0)
        at[size++] = digits[--count];
    return size;
}

static bool sum_overflows(int64_t a, int64_t b)
{
    return b > 0 ? a > INT64_MAX - b : a < INT64_MIN - b;
}

/* ---- Operations ---- */

static void row_put(struct value_run *run, uint64_t expiry_ms, size_t size)
{
    run->change = VALUE_WRITTEN;
    run->expiry_ms = expiry_ms;
    run->size = size;
}

/* Puts `bytes` at an offset of the value. If that lies behind its end, zeros fill the gap. */
static void row_patch(struct value_run *run, const struct value_row *row, uint64_t expiry_ms,
                      size_t offset, struct base_bytes bytes)
{
    size_t end = offset + bytes.size, old_size = row->value.size;
    run->change = VALUE_PATCHED;
    run->expiry_ms = expiry_ms;
    run->size = end > old_size ? end : old_size;
    run->patch_at = offset;
    run->patch = bytes;
    run->work += offset > old_size ? offset - old_size : 0;
}

void value_patch(const struct value_run *run, uint8_t *at, size_t old_size)
{
    TORC_ASSERT(run->change == VALUE_PATCHED && old_size <= run->size);
    if (run->patch_at > old_size)
        memset(at + old_size, TORC_MUTANT(GAP_NOT_ZERO) ? 1 : 0, run->patch_at - old_size);
    if (run->patch.size > 0)
        memcpy(at + run->patch_at, run->patch.data, run->patch.size);
}

static void row_set_expiry(struct value_run *run, const struct value_row *row, uint64_t expiry_ms)
{
    row_patch(run, row, expiry_ms, 0 /* offset */, base_bytes_of(NULL, 0));
}

static void get_run(struct value_run *run, const struct value_row *row)
{
    if (value_fits(run, row))
        result_value(run, row, row->version);
    else
        result_error(run, WIRE_ERROR_TOO_LARGE, row->version);
}

static void get_range_run(struct value_run *run, const struct wire_op *op,
                          const struct value_row *row)
{
    struct value_range range =
        value_range_clip((int64_t)op->a, (int64_t)op->b, row->value.size, true /* in order */);
    if (range.count > run->values_left) {
        result_error(run, WIRE_ERROR_TOO_LARGE, row->version);
        return;
    }
    struct base_bytes bytes = base_bytes_of(NULL, 0);
    if (range.count > 0)
        bytes = base_bytes_of(row->value.data + range.first, (size_t)range.count);
    result_bytes(run, row, row->version, bytes);
}

static void stat_run(struct value_run *run, const struct value_row *row)
{
    if (!row->live) {
        result_simple(run, WIRE_RESULT_NIL, 0, row->version);
        return;
    }
    base_put_le64(run->stat, row->value.size);
    run->result = (struct wire_result){
        .kind = WIRE_RESULT_STAT,
        .number = row->expiry_ms,
        .version = row->version,
        .bytes = base_bytes_of(run->stat, sizeof(run->stat)),
    };
}

/* `row` NULL: a blind write (see value_op_is_blind). */
static void put_run(struct value_run *run, const struct wire_op *op, const struct value_row *row)
{
    bool timed = op->expiry_mode == WIRE_EXPIRY_RELATIVE || op->expiry_mode == WIRE_EXPIRY_ABSOLUTE;
    bool return_old = (op->flags & WIRE_OP_RETURN_OLD) != 0;
    int64_t expiry_ms = 0;
    if (timed && !op_expiry(run, op, &expiry_ms)) {
        TORC_ASSERT(row != NULL);
        result_error(run, WIRE_ERROR_INVALID_EXPIRY, row->version);
        return;
    }
    if (return_old && !value_fits(run, row)) {
        result_error(run, WIRE_ERROR_TOO_LARGE, row->version);
        return;
    }
    bool holds = row == NULL || value_op_holds(op, row);
    uint64_t version = holds ? run->clock : row->version;
    if (return_old)
        result_value(run, row, version);
    else
        result_simple(run, holds ? WIRE_RESULT_OK : WIRE_RESULT_NIL, 0, version);
    if (!holds || (TORC_MUTANT(EXPIRING_PUT_SKIPPED) && timed && run->clock % 5 == 0))
        return;
    if (timed && is_past(run, expiry_ms)) {
        run->change = VALUE_DELETED;
        return;
    }
    if (op->expiry_mode == WIRE_EXPIRY_KEEP && row->live)
        expiry_ms = (int64_t)row->expiry_ms;
    if (TORC_MUTANT(TTL_LOST) && run->clock % 5 == 0)
        expiry_ms = 0;
    struct base_bytes value = op_value(op);
    if (TORC_MUTANT(VALUE_OF_EXPIRING_WRONG) && row != NULL && row->live && row->expiry_ms != 0 &&
        run->clock % 5 == 0)
        value = row->value;
    uint8_t *at = run->room(run->context, value.size);
    if (value.size > 0)
        memcpy(at, value.data, value.size);
    row_put(run, (uint64_t)expiry_ms, value.size);
}

bool value_op_is_blind(const struct value_run *run, const struct wire_op *op)
{
    int64_t expiry_ms;
    return op->type == WIRE_OP_PUT && op->condition == WIRE_IF_ALWAYS &&
           (op->flags & WIRE_OP_RETURN_OLD) == 0 && op->expiry_mode != WIRE_EXPIRY_KEEP &&
           (op->expiry_mode != WIRE_EXPIRY_RELATIVE || op_expiry(run, op, &expiry_ms));
}

static void delete_run(struct value_run *run, const struct wire_op *op, const struct value_row *row)
{
    bool return_old = (op->flags & WIRE_OP_RETURN_OLD) != 0;
    if (return_old && !value_fits(run, row)) {
        result_error(run, WIRE_ERROR_TOO_LARGE, row->version);
        return;
    }
    bool holds = value_op_holds(op, row);
    bool deletes = holds && row->live;
    uint64_t version = deletes ? run->clock : row->version;
    if (return_old)
        result_value(run, row, version);
    else
        result_simple(run, holds ? WIRE_RESULT_INTEGER : WIRE_RESULT_NIL, deletes, version);
    if (deletes)
        run->change = VALUE_DELETED;
}

static void add_run(struct value_run *run, const struct wire_op *op, const struct value_row *row)
{
    int64_t value = 0, delta = (int64_t)op->a;
    if (row->live && !decimal_read(row->value, &value)) {
        result_error(run, WIRE_ERROR_NOT_INTEGER, row->version);
        return;
    }
    if (sum_overflows(value, delta)) {
        result_error(run, WIRE_ERROR_OVERFLOW, row->version);
        return;
    }
    value += delta;
    result_simple(run, WIRE_RESULT_INTEGER, (uint64_t)value, run->clock);
    size_t size = decimal_write(value, run->room(run->context, VALUE_INTEGER_SIZE_MAX));
    row_put(run, row->live ? row->expiry_ms : 0, size);
}

/* Writes the sum directly into the buffer of the new value. The answer copies it from there. */
static void add_decimal_run(struct value_run *run, const struct wire_op *op,
                            const struct value_row *row)
{
    struct base_decimal value, increment, sum;
    struct base_bytes old = row->live ? row->value : base_bytes_of("0", 1);
    if (!base_decimal_read(old, &value) || !base_decimal_read(op->value, &increment)) {
        result_error(run, WIRE_ERROR_NOT_DECIMAL, row->version);
        return;
    }
    size_t size = 0;
    uint8_t *at = run->room(run->context, BASE_DECIMAL_TEXT_MAX);
    if (base_decimal_add(&value, &increment, &sum))
        size = base_decimal_write(&sum, at);
    if (size == 0) {
        result_error(run, WIRE_ERROR_INFINITE, row->version);
        return;
    }
    if (size > run->value_size_max || size > run->values_left) {
        result_error(run, WIRE_ERROR_TOO_LARGE, row->version);
        return;
    }
    run->values_left -= size;
    uint64_t expiry_ms = row->live ? row->expiry_ms : 0;
    run->result = (struct wire_result){
        .kind = WIRE_RESULT_BYTES,
        .number = expiry_ms,
        .version = run->clock,
        .bytes = base_bytes_of(at, size),
    };
    row_put(run, expiry_ms, size);
}

/* APPEND is a SET_RANGE at the value's end that also creates an empty value. */
static void set_range_run(struct value_run *run, const struct wire_op *op,
                          const struct value_row *row)
{
    size_t old_size = row->value.size;
    uint64_t offset = op->type == WIRE_OP_APPEND ? old_size : op->a;
    if (op->type == WIRE_OP_SET_RANGE && op->value.size == 0) {
        result_simple(run, WIRE_RESULT_INTEGER, old_size, row->version);
        return;
    }
    uint32_t size_max = run->value_size_max;
    if (TORC_MUTANT(APPEND_REFUSED) && run->clock % 3 == 0)
        size_max = 0;
    if (op->value.size > size_max || offset > size_max - op->value.size) {
        result_error(run, WIRE_ERROR_TOO_LARGE, row->version);
        return;
    }
    bool keeps = row->live && !TORC_MUTANT(APPEND_DROPS_TTL);
    row_patch(run, row, keeps ? row->expiry_ms : 0, (size_t)offset, op->value);
    result_simple(run, WIRE_RESULT_INTEGER, run->size, run->clock);
}

/* The range of bits that BIT_COUNT or BIT_POSITION searches. */
static struct value_range op_bits(const struct wire_op *op, const struct value_row *row)
{
    bool in_bits = (op->flags & WIRE_OP_BITS) != 0;
    int64_t last = (op->flags & WIRE_OP_NO_END) != 0 ? -1 : (int64_t)op->b;
    uint64_t size = (uint64_t)row->value.size * (in_bits ? 8 : 1);
    bool in_order = op->type == WIRE_OP_BIT_COUNT; /* Redis treats the two commands differently. */
    struct value_range range = value_range_clip((int64_t)op->a, last, size, in_order);
    if (in_bits)
        return range;
    return (struct value_range){range.first * 8, range.count * 8};
}

static void bit_count_run(struct value_run *run, const struct wire_op *op,
                          const struct value_row *row)
{
    struct value_range range = op_bits(op, row);
    uint64_t count = value_bits_count(row->value, range);
    run->work += (size_t)(range.count / 8);
    result_simple(run, WIRE_RESULT_INTEGER, count, row->version);
}

/* As in Redis, endless zeros follow a value whose range has no end, so a search for 0 may find the
 * first bit behind the value. A key that does not exist consists of endless zeros. */
static void bit_position_run(struct value_run *run, const struct wire_op *op,
                             const struct value_row *row)
{
    bool one = (op->flags & WIRE_OP_ONE) != 0;
    bool endless = (op->flags & WIRE_OP_NO_END) != 0;
    struct value_range range = op_bits(op, row);
    int64_t position = value_bits_find(row->value, range, one);
    run->work += (size_t)((position < 0 ? range.count : (uint64_t)position - range.first) / 8);
    if (position < 0 && !one && !row->live)
        position = 0;
    else if (position < 0 && !one && endless && range.count > 0)
        position = (int64_t)row->value.size * 8;
    result_simple(run, WIRE_RESULT_INTEGER, (uint64_t)position, row->version);
}

static void set_bit_run(struct value_run *run, const struct wire_op *op,
                        const struct value_row *row)
{
    if (op->a / 8 >= run->value_size_max) {
        result_error(run, WIRE_ERROR_TOO_LARGE, row->version);
        return;
    }
    size_t byte = (size_t)(op->a / 8);
    uint8_t mask = (uint8_t)(0x80 >> op->a % 8);
    uint8_t before = byte < row->value.size ? row->value.data[byte] : 0;
    result_simple(run, WIRE_RESULT_INTEGER, (before & mask) != 0, run->clock);
    run->patched_byte = (uint8_t)(op->b == 1 ? before | mask : before & ~mask);
    row_patch(run, row, row->live ? row->expiry_ms : 0, byte, base_bytes_of(&run->patched_byte, 1));
}

/* Adds the result of EXPIRE or PERSIST. Returns false if the old value does not fit into the
 * answer: then the operation must change nothing. */
static bool result_expiry(struct value_run *run, const struct wire_op *op,
                          const struct value_row *row, bool holds)
{
    bool return_old = (op->flags & WIRE_OP_RETURN_OLD) != 0;
    uint64_t version = holds ? run->clock : row->version;
    if (return_old && !value_fits(run, row)) {
        result_error(run, WIRE_ERROR_TOO_LARGE, row->version);
        return false;
    }
    if (return_old)
        result_value(run, row, version);
    else
        result_simple(run, WIRE_RESULT_INTEGER, holds, version);
    return true;
}

static void expire_run(struct value_run *run, const struct wire_op *op, const struct value_row *row)
{
    int64_t expiry_ms;
    if (!op_expiry(run, op, &expiry_ms)) {
        result_error(run, WIRE_ERROR_INVALID_EXPIRY, row->version);
        return;
    }
    bool holds = row->live && expiry_holds(op, row->expiry_ms, expiry_ms);
    if (!result_expiry(run, op, row, holds))
        return;
    if (!holds)
        return;
    if (is_past(run, expiry_ms))
        run->change = VALUE_DELETED;
    else
        row_set_expiry(run, row, (uint64_t)expiry_ms);
}

static void persist_run(struct value_run *run, const struct wire_op *op,
                        const struct value_row *row)
{
    bool holds = row->live && row->expiry_ms != 0;
    if (result_expiry(run, op, row, holds) && holds)
        row_set_expiry(run, row, 0 /* none */);
}

void value_op_run(struct value_run *run, const struct wire_op *op, const struct value_row *row)
{
    run->change = VALUE_UNCHANGED;
    run->work = op->value.size;
    switch (op->type) {
    case WIRE_OP_GET:
        get_run(run, row);
        break;
    case WIRE_OP_GET_RANGE:
        get_range_run(run, op, row);
        break;
    case WIRE_OP_BIT_COUNT:
        bit_count_run(run, op, row);
        break;
    case WIRE_OP_BIT_POSITION:
        bit_position_run(run, op, row);
        break;
    case WIRE_OP_ADD_DECIMAL:
        add_decimal_run(run, op, row);
        break;
    case WIRE_OP_SET_BIT:
        set_bit_run(run, op, row);
        break;
    case WIRE_OP_STAT:
        stat_run(run, row);
        break;
    case WIRE_OP_PUT:
        put_run(run, op, row);
        break;
    case WIRE_OP_DELETE:
        delete_run(run, op, row);
        break;
    case WIRE_OP_ADD:
        add_run(run, op, row);
        break;
    case WIRE_OP_APPEND:
    case WIRE_OP_SET_RANGE:
        set_range_run(run, op, row);
        break;
    case WIRE_OP_EXPIRE:
        expire_run(run, op, row);
        break;
    case WIRE_OP_PERSIST:
        persist_run(run, op, row);
        break;
    case WIRE_OP_CHECK:
    case WIRE_OP_RESERVE:
        result_simple(run, WIRE_RESULT_OK, 0, row->version);
        break;
    default:
        TORC_ASSERT(!"an operation on a value");
    }
    run->work += run->result.bytes.size;
}
