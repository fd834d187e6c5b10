#include "admin/data/points/lineage.h"

#include <string.h>

#include "ring/cluster/map.h"

#define REWIND 10000 /* Operators type the sum, so its parts are decimal. */
_Static_assert(CLUSTER_RECOVERIES_MAX < REWIND, "no number of recoveries looks like a rewind");

uint64_t admin_history_lineage(uint32_t recoveries, uint64_t rewinds)
{
    return recoveries + rewinds * REWIND;
}

uint32_t admin_history_recoveries(uint64_t lineage)
{
    return (uint32_t)(lineage % REWIND);
}

uint64_t admin_history_rewinds(uint64_t lineage)
{
    return lineage / REWIND;
}

enum { NOTICE_FIELDS = 3, HEX_SIZE = 16 };

static const char digits[] = "0123456789abcdef";
static const char *const labels[NOTICE_FIELDS] = {"A standby was promoted. Its source had history ",
                                                  ". The standby has the tag ",
                                                  ". The source has closed at version "};

void admin_history_notice_write(const struct admin_history_notice *notice, struct base_builder *out)
{
    const uint64_t fields[NOTICE_FIELDS] = {notice->history, notice->standby,
                                            notice->closed_version};
    for (size_t i = 0; i < NOTICE_FIELDS && fields[i] != 0; i++) {
        base_builder_text(out, labels[i]);
        for (int shift = 60; shift >= 0; shift -= 4)
            *base_builder_grow(out, 1) = (uint8_t)digits[fields[i] >> shift & 15];
    }
}

/* Returns 0 unless the bytes from *at on have the label and a number. */
static uint64_t field_read(struct base_bytes bytes, size_t *at, const char *label)
{
    size_t size = strlen(label);
    uint64_t field = 0;
    if (bytes.size - *at < size + HEX_SIZE || memcmp(bytes.data + *at, label, size) != 0)
        return 0;
    for (size_t i = 0; i < HEX_SIZE; i++) {
        const char *digit = memchr(digits, bytes.data[*at + size + i], HEX_SIZE);
        if (digit == NULL)
            return 0;
        field = field << 4 | (uint64_t)(digit - digits);
    }
    *at += size + HEX_SIZE;
    return field;
}

struct admin_history_notice admin_history_notice_read(struct base_bytes bytes)
{
    uint64_t fields[NOTICE_FIELDS] = {0};
    for (size_t i = 0, at = 0; i < NOTICE_FIELDS && (i == 0 || fields[i - 1] != 0); i++)
        fields[i] = field_read(bytes, &at, labels[i]);
    return (struct admin_history_notice){fields[0], fields[1], fields[2]};
}
