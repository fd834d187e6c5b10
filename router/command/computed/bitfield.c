#include "router/command/computed/bitfield.h"

#include <stdckdint.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/number.h"
#include "lib/base/word.h"
#include "router/command/computation.h"
#include "router/command/handlers.h"
#include "router/command/key/plan.h"
#include "router/resp/reply.h"

/* Offsets are limited as in Redis, whose largest value has 512 MiB. */
static const uint64_t value_size_max = UINT64_C(512) << 20;

enum subcommand_type { DO_GET, DO_SET, DO_ADD };
enum overflow { OVERFLOW_WRAP, OVERFLOW_SAT, OVERFLOW_FAIL };

/* One GET, SET or INCRBY. */
struct subcommand {
    enum subcommand_type type;
    enum overflow overflow;
    bool is_signed;
    unsigned bits;
    uint64_t offset; /* The position of the first bit. */
    int64_t number;  /* To set or to add. */
};

/* How far the command's words are parsed. */
struct reading {
    const struct base_bytes *args;
    size_t arg_count, at;
    enum overflow overflow;
    const char *error; /* NULL: no error so far. The end of the words is no error. */
};

static bool fail(struct reading *reading, const char *error)
{
    reading->error = error;
    return false;
}

/* Reads the type of an integer, like "i16" or "u8". */
static bool read_kind(struct reading *reading, struct base_bytes word, struct subcommand *sub)
{
    int64_t bits;
    sub->is_signed = word.size > 0 && word.data[0] == 'i';
    bool good = word.size > 1 && (sub->is_signed || word.data[0] == 'u') &&
                base_number_read(base_bytes_of(word.data + 1, word.size - 1), &bits) && bits >= 1 &&
                bits <= (sub->is_signed ? 64 : 63);
    if (!good)
        return fail(reading, "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 "
                             "is not supported but i64 is.");
    sub->bits = (unsigned)bits;
    return true;
}

/* Reads an offset in bits, like "100", or in integers of this type, like "#3". */
static bool read_offset(struct reading *reading, struct base_bytes word, struct subcommand *sub)
{
    int64_t number;
    bool counted = word.size > 0 && word.data[0] == '#';
    if (counted)
        word = base_bytes_of(word.data + 1, word.size - 1);
    bool good = base_number_read(word, &number);
    sub->offset = good ? (uint64_t)number * (counted ? sub->bits : 1) : 0;
    if (!good || sub->offset >> 3 >= value_size_max)
        return fail(reading, "ERR bit offset is not an integer or out of range");
    return true;
}

/* Reads OVERFLOW, which applies to all subcommands behind it. */
static bool read_overflow(struct reading *reading)
{
    struct base_bytes word = reading->args[reading->at + 1];
    if (base_word_is(word, "WRAP"))
        reading->overflow = OVERFLOW_WRAP;
    else if (base_word_is(word, "SAT"))
        reading->overflow = OVERFLOW_SAT;
    else if (base_word_is(word, "FAIL"))
        reading->overflow = OVERFLOW_FAIL;
    else
        return fail(reading, "ERR Invalid OVERFLOW type specified");
    reading->at += 2;
    return true;
}

/* Reads the next subcommand. False: the words have ended, or there is an error. */
static bool read_subcommand(struct reading *reading, struct subcommand *sub)
{
    const struct base_bytes *words = reading->args + reading->at;
    size_t left = reading->arg_count - reading->at;
    while (left >= 2 && base_word_is(words[0], "OVERFLOW")) {
        if (!read_overflow(reading))
            return false;
        words = reading->args + reading->at;
        left = reading->arg_count - reading->at;
    }
    if (left == 0)
        return false;
    if (left >= 3 && base_word_is(words[0], "GET"))
        sub->type = DO_GET;
    else if (left >= 4 && base_word_is(words[0], "SET"))
        sub->type = DO_SET;
    else if (left >= 4 && base_word_is(words[0], "INCRBY"))
        sub->type = DO_ADD;
    else
        return fail(reading, "ERR syntax error");
    sub->overflow = reading->overflow;
    if (!read_kind(reading, words[1], sub) || !read_offset(reading, words[2], sub))
        return false;
    if (sub->type != DO_GET && !base_number_read(words[3], &sub->number))
        return fail(reading, "ERR value is not an integer or out of range");
    reading->at += sub->type == DO_GET ? 3 : 4;
    return true;
}

static struct reading reading_of(const struct base_bytes *args, size_t arg_count)
{
    return (struct reading){.args = args, .arg_count = arg_count, .at = 2};
}

bool router_bitfield_check(const struct base_bytes *args, size_t arg_count, bool read_only,
                           struct base_builder *error)
{
    struct reading reading = reading_of(args, arg_count);
    struct subcommand sub;
    bool writes = false;
    while (read_subcommand(&reading, &sub))
        writes |= sub.type != DO_GET;
    if (reading.error == NULL && writes && read_only)
        reading.error = "ERR BITFIELD_RO only supports the GET subcommand";
    if (reading.error != NULL)
        base_builder_text(error, reading.error);
    return reading.error == NULL;
}

uint64_t router_bitfield_size(const struct base_bytes *args, size_t arg_count)
{
    struct reading reading = reading_of(args, arg_count);
    struct subcommand sub;
    uint64_t size = 0;
    while (read_subcommand(&reading, &sub)) {
        uint64_t end = (sub.offset + sub.bits + 7) / 8;
        if (sub.type != DO_GET && end > size)
            size = end;
    }
    return size;
}

/* ---- Bits ---- */

/* The first bit is the highest. Bits behind the end of the value are 0. */
static uint64_t bits_get(struct base_bytes value, const struct subcommand *sub)
{
    uint64_t bits = 0;
    for (uint64_t i = sub->offset; i < sub->offset + sub->bits; i++) {
        unsigned byte = i / 8 < value.size ? value.data[i / 8] : 0;
        bits = bits << 1 | (byte >> (7 - i % 8) & 1);
    }
    return bits;
}

static bool bits_set(struct base_builder *value, const struct subcommand *sub, uint64_t bits)
{
    bool changed = false;
    TORC_ASSERT((sub->offset + sub->bits + 7) / 8 <= value->size);
    for (unsigned left = sub->bits; left > 0; left--) {
        uint64_t at = sub->offset + sub->bits - left;
        uint8_t mask = (uint8_t)(0x80 >> at % 8), old = value->data[at / 8];
        bool bit = (bits >> (left - 1) & 1) != 0;
        value->data[at / 8] = bit ? old | mask : (uint8_t)(old & ~mask);
        changed |= value->data[at / 8] != old;
    }
    return changed;
}

/* A number without sign has at most 63 bits, so it fits. */
static int64_t bits_to_number(const struct subcommand *sub, uint64_t bits)
{
    unsigned unused = 64 - sub->bits;
    if (!sub->is_signed || unused == 0)
        return (int64_t)bits;
    return (int64_t)(bits << unused) >> unused;
}

/* Adds `delta`. *ret_sum is what the subcommand writes: with SAT the nearest number that fits.
 * False: the sum does not fit. */
static bool add(const struct subcommand *sub, int64_t number, int64_t delta, int64_t *ret_sum)
{
    int64_t max = (int64_t)(~UINT64_C(0) >> (64 - sub->bits) >> (sub->is_signed ? 1 : 0));
    int64_t min = sub->is_signed ? -max - 1 : 0;
    int64_t sum;
    bool above = ckd_add(&sum, number, delta) ? delta > 0 : sum > max;
    bool below = ckd_add(&sum, number, delta) ? delta < 0 : sum < min;
    *ret_sum = sum; /* Wraps: the caller writes its lowest bits. */
    /* Redis treats some numbers that are too small as too large, and so does this: SET of a
     * negative number to unsigned bits, and SET of a number whose distance to `max` does not fit 64
     * bits. */
    if (sub->type == DO_SET && below && (!sub->is_signed || ckd_sub(&(int64_t){0}, max, number)))
        above = true;
    if (sub->overflow == OVERFLOW_SAT && (above || below))
        *ret_sum = above ? max : min;
    return !above && !below;
}

static uint64_t number_to_bits(const struct subcommand *sub, int64_t number)
{
    return (uint64_t)number & ~UINT64_C(0) >> (64 - sub->bits);
}

/* Returns whether a byte has changed. */
static bool subcommand_run(const struct subcommand *sub, unsigned protocol,
                           struct base_builder *value, struct base_builder *reply)
{
    uint64_t old_bits = bits_get(base_builder_bytes(value), sub);
    int64_t old = bits_to_number(sub, old_bits), sum;
    if (sub->type == DO_GET) {
        router_reply_integer(reply, old);
        return false;
    }
    bool sets = sub->type == DO_SET;
    bool fits = add(sub, sets ? sub->number : old, sets ? 0 : sub->number, &sum);
    if (!fits && sub->overflow == OVERFLOW_FAIL) {
        router_reply_null(reply, protocol);
        return false;
    }
    uint64_t bits = number_to_bits(sub, sum);
    router_reply_integer(reply, sets ? old : bits_to_number(sub, bits));
    return bits_set(value, sub, bits);
}

static void reply_begin(const struct base_bytes *args, size_t arg_count, struct base_builder *reply)
{
    struct reading reading = reading_of(args, arg_count);
    struct subcommand sub;
    size_t count = 0;
    while (read_subcommand(&reading, &sub))
        count++;
    router_reply_array(reply, count);
}

bool router_bitfield_run(const struct base_bytes *args, size_t arg_count, unsigned protocol,
                         struct base_builder *value, struct base_builder *reply)
{
    struct reading reading = reading_of(args, arg_count);
    struct subcommand sub;
    bool changed = false;
    reply_begin(args, arg_count, reply);
    while (read_subcommand(&reading, &sub))
        changed |= subcommand_run(&sub, protocol, value, reply);
    return changed;
}

/* ---- Large values ---- */

bool router_bitfield_next_range(const struct base_bytes *args, size_t arg_count, size_t *cursor,
                                struct wire_positions *ret_positions)
{
    struct reading reading = reading_of(args, arg_count);
    struct subcommand sub;
    reading.at += *cursor;
    if (!read_subcommand(&reading, &sub))
        return false;
    *cursor = reading.at - 2;
    *ret_positions = (struct wire_positions){(int64_t)(sub.offset / 8),
                                             (int64_t)((sub.offset + sub.bits - 1) / 8)};
    return true;
}

bool router_bitfield_run_on(const struct base_bytes *args, size_t arg_count, unsigned protocol,
                            uint64_t size_max, const struct router_string *string,
                            struct base_builder *reply)
{
    struct reading reading = reading_of(args, arg_count);
    uint64_t size = router_bitfield_size(args, arg_count);
    uint8_t bytes[sizeof(uint64_t) + 1] = {0};
    if (size > size_max)
        return false;
    if (size > string->size) /* As in Redis, it grows even for a write that overflows and fails. */
        string->write(string->context, size - 1, base_bytes_of(bytes, 1));
    reply_begin(args, arg_count, reply);
    for (struct subcommand sub; read_subcommand(&reading, &sub);) {
        uint64_t offset = sub.offset / 8;
        sub.offset %= 8;
        struct base_builder field = {.data = bytes, .size = (sub.offset + sub.bits + 7) / 8};
        string->read(string->context, offset, field.size, bytes);
        if (subcommand_run(&sub, protocol, &field, reply))
            string->write(string->context, offset, base_builder_bytes(&field));
    }
    return true;
}

/* ---- The commands ---- */

static bool plan(struct router_planning *planning, bool read_only)
{
    if (!router_bitfield_check(planning->args, planning->arg_count, read_only, planning->error))
        return false;
    planning->plan->writes_first = router_bitfield_size(planning->args, planning->arg_count) > 0;
    return router_planning_simple(planning, WIRE_OP_GET, NULL);
}

static bool plan_bitfield(struct router_planning *planning)
{
    return plan(planning, false);
}

static bool plan_bitfield_ro(struct router_planning *planning)
{
    return plan(planning, true);
}

static enum router_computed compute(struct router_computing *computing)
{
    struct base_builder *value = &computing->value;
    uint64_t size = router_bitfield_size(computing->args, computing->arg_count);
    size_t had = value->size;
    if (size > computing->value_size_max)
        return ROUTER_COMPUTED_TOO_LARGE;
    if (size > had)
        memset(base_builder_grow(value, size - had), 0, size - had);
    bool changed = router_bitfield_run(computing->args, computing->arg_count, computing->protocol,
                                       value, &computing->reply);
    return changed || value->size != had ? ROUTER_COMPUTED_WRITE : ROUTER_COMPUTED_REPLY;
}

const struct router_computation router_bitfield = {
    .plan = plan_bitfield,
    .compute = compute,
    .next_range = router_bitfield_next_range,
    .compute_ranges = router_bitfield_run_on,
};

const struct router_computation router_bitfield_ro = {
    .plan = plan_bitfield_ro,
    .compute = compute,
    .next_range = router_bitfield_next_range,
    .compute_ranges = router_bitfield_run_on,
};

/* As in Redis, words that are no reading subcommand count as a write. */
const char *router_bitfield_key_access(const struct base_bytes *args, size_t arg_count, size_t key)
{
    (void)key;
    for (size_t i = 2; i < arg_count; i++) {
        size_t left = arg_count - i - 1;
        if (base_word_is(args[i], "GET") && left >= 2)
            i += 2;
        else if (base_word_is(args[i], "OVERFLOW") && left >= 1)
            i += 1;
        else
            return "RW access update";
    }
    return "RO access";
}
