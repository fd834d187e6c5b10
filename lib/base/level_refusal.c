#include "lib/base/level_refusal.h"

#include <stdio.h>

#include "lib/base/assert.h"

struct base_level_refusal base_level_refusal(uint32_t level, uint32_t needed, const char *purpose)
{
    TORC_ASSERT(level < needed);
    struct base_level_refusal refusal;
    snprintf(refusal.text, sizeof(refusal.text),
             "the cluster has feature level %u, and needs level %u for %s", level, needed, purpose);
    return refusal;
}
