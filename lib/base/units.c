#include "lib/base/units.h"

#include <inttypes.h>
#include <stdio.h>

#include "lib/base/assert.h"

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
