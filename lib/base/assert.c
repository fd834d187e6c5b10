#include "lib/base/assert.h"

#include <stdio.h>
#include <stdlib.h>

void torc_assert_fail(const char *expression, const char *file, int line)
{
    fprintf(stderr, TORC_ASSERT_EVENT " at=%s:%d condition=\"%s\"\n", file, line, expression);
    fflush(stderr);
    abort();
}
