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

struct admin_history_notice admin_history_notice_of(uint64_t history)
{
    struct admin_history_notice notice = {"A standby was promoted. Its source had history "};
    char *at = notice.text + strlen(notice.text);
    for (int shift = 60; shift >= 0; shift -= 4)
        *at++ = "0123456789abcdef"[history >> shift & 15];
    return notice;
}
