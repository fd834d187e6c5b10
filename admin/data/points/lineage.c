#include "admin/data/points/lineage.h"

#include <inttypes.h>

#include "lib/base/hex.h"
#include "lib/base/slice.h"
#include "ring/cluster/map.h"

#define REWIND 10000 /* Operators type the sum, so its parts are decimal. */
static_assert(CLUSTER_RECOVERIES_MAX < REWIND, "no number of recoveries looks like a rewind");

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

static const char *const labels[NOTICE_FIELDS] = {"A standby was promoted. Its source had history ",
                                                  ". The standby has the tag ",
                                                  ". The source has closed at version "};

void admin_history_notice_write(const struct admin_history_notice *notice, struct base_builder *out)
{
    const uint64_t fields[NOTICE_FIELDS] = {notice->history, notice->standby,
                                            notice->closed_version};
    for (size_t i = 0; i < NOTICE_FIELDS && fields[i] != 0; i++)
        base_builder_format(out, "%s%016" PRIx64, labels[i], fields[i]);
}

/* Returns 0 unless the bytes begin with the label and a number. Takes those off. */
static uint64_t field_read(struct base_bytes *rest, const char *label)
{
    uint64_t field;
    if (!base_slice_skip(rest, label) || rest->size < HEX_SIZE)
        return 0;
    struct base_bytes digits = base_slice_take(rest, HEX_SIZE);
    return base_hex_is_lower(digits, HEX_SIZE) && base_hex_read_u64(digits, &field) ? field : 0;
}

struct admin_history_notice admin_history_notice_read(struct base_bytes bytes)
{
    uint64_t fields[NOTICE_FIELDS] = {0};
    for (size_t i = 0; i < NOTICE_FIELDS && (i == 0 || fields[i - 1] != 0); i++)
        fields[i] = field_read(&bytes, labels[i]);
    return (struct admin_history_notice){fields[0], fields[1], fields[2]};
}
