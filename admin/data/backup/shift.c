#include "admin/data/backup/shift.h"

#include <time.h>

#include "admin/data/backup/parts.h"
#include "lib/base/hlc.h"

uint64_t admin_manifest_taken_ms(const struct admin_manifest *manifest)
{
    struct tm date = {.tm_year = 0};
    time_t seconds =
        strptime(manifest->taken, "%Y-%m-%dT%H:%M:%SZ", &date) != NULL ? timegm(&date) : 0;
    return seconds > 0 ? (uint64_t)seconds * 1000 : 0;
}

struct admin_record admin_record_shift(const struct admin_record *record, uint64_t by_ms,
                                       struct base_builder *scratch)
{
    struct admin_record shifted = *record;
    shifted.expiry_ms = base_hlc_expiry_from_unix(record->expiry_ms, by_ms);
    if (record->is_collection)
        shifted.value = admin_part_shift(record->value, (int64_t)by_ms, scratch);
    return shifted;
}
