#include "lib/base/units.h"

#include <stdckdint.h>
#include <inttypes.h>
#include <stdio.h>

#include "lib/base/assert.h"
#include "lib/base/bytes.h"

enum { UNIT_NAMES_MAX = 5, US_PER_MS = 1000 };

/* A table has its largest stored unit first, and ends with a factor of 0. */
struct unit {
    uint64_t factor; /* Microseconds or bytes. */
    bool is_stored;  /* Every release reads the first name. Never set this for another unit. */
    char names[UNIT_NAMES_MAX][sizeof("minutes")];
};

static const struct unit duration_units[] = {
    {BASE_HOUR_MS * US_PER_MS, true, {"h", "hour", "hours"}},
    {BASE_MINUTE_MS * US_PER_MS, true, {"m", "min", "mins", "minute", "minutes"}},
    {BASE_SECOND_MS * US_PER_MS, true, {"s", "sec", "secs", "second", "seconds"}},
    {US_PER_MS, true, {"ms"}},
    {1, false, {"us"}},
    {BASE_DAY_MS * US_PER_MS, false, {"d", "day", "days"}},
    {BASE_DAY_MS * US_PER_MS * 7, false, {"w", "week", "weeks"}},
    {0},
};

static const struct unit size_units[] = {
    {UINT64_C(1) << 40, true, {"TiB"}},
    {UINT64_C(1) << 30, true, {"GiB"}},
    {UINT64_C(1) << 20, true, {"MiB"}},
    {UINT64_C(1) << 10, true, {"KiB"}},
    {1, true, {"B"}},
    {UINT64_C(1000), false, {"kB"}},
    {UINT64_C(1000000), false, {"MB"}},
    {UINT64_C(1000000000), false, {"GB"}},
    {UINT64_C(1000000000000), false, {"TB"}},
    {0},
};

static const struct unit no_units[] = {{0}};

/* ---- Reading ---- */

static const char too_large[] = "is too large", too_fine[] = "has too fine a fraction";

/* A number with its unit, such as "1.5 GiB". Each part may be empty. */
struct term {
    struct base_bytes whole, fraction, unit;
};

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

static bool is_letter(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

static bool is_space(char c)
{
    return c == ' ';
}

static struct base_bytes take_while(const char **at, bool (*belongs)(char c))
{
    const char *begin = *at;
    while (belongs(**at))
        ++*at;
    return base_bytes_of(begin, (size_t)(*at - begin));
}

static struct term term_take(const char **at)
{
    struct term term = {.whole = take_while(at, is_digit)};
    *at += **at == '.';
    term.fraction = take_while(at, is_digit);
    take_while(at, is_space);
    term.unit = take_while(at, is_letter);
    take_while(at, is_space);
    return term;
}

static bool is_name(struct base_bytes letters, const char *name)
{
    enum { LOWER_CASE_BIT = 'a' - 'A' };
    size_t i = 0;
    while (i < letters.size && (letters.data[i] | LOWER_CASE_BIT) == (name[i] | LOWER_CASE_BIT))
        i++;
    return i == letters.size && name[i] == '\0';
}

/* Returns 0 if the table has no such unit. */
static uint64_t factor_of(const struct unit *unit, struct base_bytes letters)
{
    TORC_ASSERT(letters.size > 0);
    for (; unit->factor != 0; unit++) {
        for (size_t i = 0; i < UNIT_NAMES_MAX; i++) {
            if (is_name(letters, unit->names[i]))
                return unit->factor;
        }
    }
    return 0;
}

/* Adds the term to *sum. Returns NULL, or what is wrong. */
static const char *term_add(const struct term *term, const struct unit *units, uint64_t bare,
                            uint64_t *sum)
{
    if (term->whole.size + term->fraction.size == 0)
        return "does not begin with a digit";
    const uint64_t factor = term->unit.size == 0 ? bare : factor_of(units, term->unit);
    if (factor == 0)
        return term->unit.size == 0 ? "lacks a unit" : "has an unknown unit";
    TORC_ASSERT(factor <= UINT64_MAX / 10);

    /* Long multiplication from the last digit: `part` stays below the factor, however many digits there are. */
    uint64_t whole = 0, part = 0;
    bool is_exact = true;
    for (size_t i = term->fraction.size; i > 0; i--) {
        part += factor * (uint64_t)(term->fraction.data[i - 1] - '0');
        is_exact = is_exact && part % 10 == 0;
        part /= 10;
    }
    for (size_t i = 0; i < term->whole.size; i++) {
        if (ckd_mul(&whole, whole, 10) ||
            ckd_add(&whole, whole, factor * (uint64_t)(term->whole.data[i] - '0')))
            return too_large;
    }
    if (ckd_add(sum, *sum, whole) || ckd_add(sum, *sum, part))
        return too_large;
    /* "0.1GiB" has to be rounded. But "1.5" bytes has lost its unit, and 0 often means "no limit". */
    bool may_round = units == size_units && factor > 1 && *sum > 0;
    return is_exact || may_round ? NULL : too_fine;
}

static const char *duration_take(struct base_units_form form, const char **at, uint64_t *value)
{
    const uint64_t step_us = form.quantity == BASE_MILLISECONDS ? US_PER_MS : 1;
    uint64_t us = 0, bare_us = form.bare * step_us;
    struct term term;
    do {
        term = term_take(at);
        if (form.refuses_months && term.unit.size == 1 && term.unit.data[0] == 'M')
            return "could mean minutes or months";
        const char *flaw = term_add(&term, duration_units, bare_us, &us);
        if (flaw != NULL)
            return flaw;
        bare_us = 0; /* "1h30" does not mean 30 seconds. */
    } while (term.unit.size > 0 && is_digit(**at));
    *value = us / step_us;
    return us % step_us == 0 ? NULL : too_fine;
}

static const char *size_or_rate_take(struct base_units_form form, const char **at, uint64_t *value)
{
    const struct term term = term_take(at);
    if (form.quantity != BASE_BYTES && (*at)[0] == '/' && ((*at)[1] == 's' || (*at)[1] == 'S'))
        *at += 2;
    take_while(at, is_space);
    return term_add(&term, form.quantity == BASE_COUNT_PER_SECOND ? no_units : size_units,
                    form.bare, value);
}

const char *base_units_take(struct base_units_form form, const char **at, uint64_t *ret_value)
{
    TORC_ASSERT(form.bare < UINT64_C(1) << 40);
    const char *rest = *at;
    uint64_t value = 0;
    const char *flaw = form.quantity == BASE_MILLISECONDS || form.quantity == BASE_MICROSECONDS
                           ? duration_take(form, &rest, &value)
                           : size_or_rate_take(form, &rest, &value);
    if (flaw != NULL)
        return flaw;
    *at = rest;
    *ret_value = value;
    return NULL;
}

const char *base_units_read(struct base_units_form form, const char *text, uint64_t *ret_value)
{
    uint64_t value;
    const char *flaw = base_units_take(form, &text, &value);
    if (flaw != NULL)
        return flaw;
    if (*text != '\0')
        return "has extra characters";
    *ret_value = value;
    return NULL;
}

/* ---- Writing exactly ---- */

/* Uses the largest stored unit that divides the value. The value counts units with the factor `step`. */
static const char *spell(uint64_t value, const struct unit *unit, uint64_t step,
                         char buffer[BASE_UNITS_SIZE])
{
    while (unit->factor > step && (value == 0 || value % (unit->factor / step) != 0))
        unit++;
    TORC_ASSERT(unit->is_stored);
    snprintf(buffer, BASE_UNITS_SIZE, "%" PRIu64 "%s", value / (unit->factor / step),
             unit->names[0]);
    return buffer;
}

const char *base_spell_size(uint64_t bytes, char buffer[BASE_UNITS_SIZE])
{
    return spell(bytes, size_units, 1, buffer);
}

const char *base_spell_duration(uint64_t ms, char buffer[BASE_UNITS_SIZE])
{
    return spell(ms, duration_units, US_PER_MS, buffer);
}

/* ---- Writing for people ---- */

const char *base_format_count(uint64_t count, char buffer[BASE_UNITS_SIZE])
{
    char digits[24];
    int size = snprintf(digits, sizeof(digits), "%" PRIu64, count);
    TORC_ASSERT(size > 0);
    char *to = buffer;
    for (int i = 0; i < size; i++) {
        if (i > 0 && (size - i) % 3 == 0)
            *to++ = ',';
        *to++ = digits[i];
    }
    *to = '\0';
    return buffer;
}

/* Returns the size in tenths of 2^shift bytes. Halves go to the even neighbour, as with printf. */
static unsigned tenths_of(uint64_t bytes, unsigned shift)
{
    uint64_t mask = (UINT64_C(1) << shift) - 1, rest = (bytes & mask) * 10;
    uint64_t tenths = (bytes >> shift) * 10 + (rest >> shift);
    tenths += (rest & mask) + tenths % 2 > (mask + 1) / 2;
    return tenths < UINT32_MAX ? (unsigned)tenths : UINT32_MAX;
}

const char *base_format_bytes(uint64_t bytes, char buffer[BASE_UNITS_SIZE])
{
    if (bytes < 1024) {
        snprintf(buffer, BASE_UNITS_SIZE, "%" PRIu64 " B", bytes);
        return buffer;
    }
    unsigned power = 1;
    while (tenths_of(bytes, 10 * power) >= 10240)
        power++;
    unsigned tenths = tenths_of(bytes, 10 * power);
    snprintf(buffer, BASE_UNITS_SIZE, "%u.%u %ciB", tenths / 10, tenths % 10, "KMGTPE"[power - 1]);
    return buffer;
}

const char *base_format_duration(uint64_t ms, char buffer[BASE_UNITS_SIZE])
{
    uint64_t seconds = ms / 1000;
    if (seconds >= 3600)
        snprintf(buffer, BASE_UNITS_SIZE, "%" PRIu64 " h %" PRIu64 " min", seconds / 3600,
                 seconds / 60 % 60);
    else if (seconds >= 60)
        snprintf(buffer, BASE_UNITS_SIZE, "%" PRIu64 " min %" PRIu64 " s", seconds / 60,
                 seconds % 60);
    else if (seconds >= 10)
        snprintf(buffer, BASE_UNITS_SIZE, "%" PRIu64 " s", seconds);
    else
        snprintf(buffer, BASE_UNITS_SIZE, "%" PRIu64 ".%" PRIu64 " s", seconds, ms % 1000 / 100);
    return buffer;
}
