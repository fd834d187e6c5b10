/*
 * admin/cli/array -- arrays whose length only the run knows.
 */
#ifndef TORC_ADMIN_CLI_ARRAY_H
#define TORC_ADMIN_CLI_ARRAY_H

#include <stdlib.h>

#include "lib/base/assert.h"

/* Returns so many items of zeros, and never NULL, also for no items. The caller frees them. */
static inline void *admin_array(size_t count, size_t item_size)
{
    void *array = calloc(count > 0 ? count : 1, item_size);
    TORC_ASSERT(array != NULL);
    return array;
}

#endif /* TORC_ADMIN_CLI_ARRAY_H */
