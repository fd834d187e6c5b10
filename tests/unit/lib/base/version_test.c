#include "lib/base/version.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

/* Raising TORC_LEVEL_MAX without the version, or the version without the level, fails here. */
Test(version, is_zero_level_patch)
{
    char prefix[16];
    size_t size = (size_t)snprintf(prefix, sizeof(prefix), "0.%d.", TORC_LEVEL_MAX);
    cr_assert(strncmp(TORC_VERSION, prefix, size) == 0, "%s must begin with %s", TORC_VERSION,
              prefix);
    const char *patch = &TORC_VERSION[size];
    cr_assert(patch[0] != '\0' && strspn(patch, "0123456789") == strlen(patch));
}
