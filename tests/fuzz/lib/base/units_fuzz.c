/* Reads any bytes as each kind of amount. An accepted amount must agree with floating-point arithmetic, is 0 only
 * if all its digits are, and keeps its value when it is written and read again. */
#include "lib/base/units.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { TEXT_SIZE = 128 };

/* Takes only the factors of the units from the parser. 1,000 of any unit are a whole amount. */
static long double estimate(struct base_units_form form, const char *text)
{
    long double sum = 0;
    while (*text != '\0') {
        char *unit, thousand[2 * TEXT_SIZE];
        long double number = strtold(text, &unit);
        size_t size = strcspn(unit, "0123456789");
        uint64_t value = 0;
        snprintf(thousand, sizeof(thousand), "1000%.*s", (int)size, unit);
        const char *flaw = base_units_read(form, thousand, &value);
        TORC_ASSERT(flaw == NULL);
        sum += number * (long double)value / 1000;
        text = unit + size;
    }
    return sum;
}

static void check(struct base_units_form form, const char *text)
{
    char spelled[BASE_UNITS_SIZE];
    uint64_t value, again = 0;
    if (base_units_read(form, text, &value) != NULL)
        return;
    TORC_ASSERT((value == 0) == (strpbrk(text, "123456789") == NULL));
    long double error = estimate(form, text) - (long double)value,
                slack = (long double)value * 1e-15L;
    TORC_ASSERT(error >= -slack && error <= 1 + slack);
    if (form.quantity == BASE_MICROSECONDS || form.quantity == BASE_COUNT_PER_SECOND)
        return;
    const char *flaw =
        base_units_read(form,
                        form.quantity == BASE_MILLISECONDS ? base_spell_duration(value, spelled)
                                                           : base_spell_size(value, spelled),
                        &again);
    TORC_ASSERT(flaw == NULL && again == value);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const uint64_t bare_values[] = {0, 1, 1000, 1 << 20};
    char text[TEXT_SIZE] = "";
    if (size > 0)
        memcpy(text, data, size < TEXT_SIZE ? size : TEXT_SIZE - 1);
    for (enum base_quantity quantity = 0; quantity <= BASE_COUNT_PER_SECOND; quantity++) {
        for (size_t i = 0; i < sizeof(bare_values) / sizeof(bare_values[0]); i++)
            check((struct base_units_form){.quantity = quantity, .bare = bare_values[i]}, text);
    }
    return 0;
}
