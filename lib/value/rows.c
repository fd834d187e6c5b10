#include "lib/value/rows.h"

#include "lib/base/assert.h"

void value_patch(const struct value_change *change, uint8_t *at, size_t old_size)
{
    TORC_ASSERT(change->kind != VALUE_CHANGE_WHOLE && old_size <= change->size);
    if (change->patch_at > old_size)
        memset(at + old_size, 0, change->patch_at - old_size);
    if (change->patch.size > 0)
        memcpy(at + change->patch_at, change->patch.data, change->patch.size);
}
