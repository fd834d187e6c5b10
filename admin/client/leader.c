#include "admin/client/leader.h"

#include "lib/base/assert.h"

uint32_t admin_leader_next(const uint32_t *nodes, size_t count, uint32_t asked, uint32_t named)
{
    TORC_ASSERT(count > 0);
    if (named != 0 && named != asked)
        return named;
    size_t at = 0;
    while (at < count && nodes[at] != asked)
        at++;
    return nodes[(at + 1) % count];
}
