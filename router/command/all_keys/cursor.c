#include "router/command/all_keys/cursor.h"

#include "lib/base/assert.h"
#include "lib/base/number.h"

enum { TOKEN_BITS = 32, MARK_BITS = 21 };

_Static_assert(TOKEN_BITS + MARK_BITS == 53, "a cursor is below 2^53");

#define MARK           UINT64_C(0x15b2c7)
#define MARK_MASK      ((UINT64_C(1) << MARK_BITS) - 1)
#define OLD_CURSOR_MAX (UINT64_C(1) << 63)

uint64_t router_cursor_floor(uint64_t token)
{
    return token >> (64 - TOKEN_BITS) << (64 - TOKEN_BITS);
}

uint64_t router_cursor_of(uint64_t token)
{
    TORC_ASSERT(token == router_cursor_floor(token));
    return token == 0 ? 0 : token >> (64 - TOKEN_BITS) << MARK_BITS | MARK;
}

bool router_cursor_read(struct base_bytes word, uint64_t *ret_token)
{
    uint64_t cursor;
    if (!base_number_read_unsigned(word, &cursor) || cursor > OLD_CURSOR_MAX)
        return false;
    if (cursor == 0)
        *ret_token = 0;
    else if (cursor >> (TOKEN_BITS + MARK_BITS) == 0 && (cursor & MARK_MASK) == MARK)
        *ret_token = cursor >> MARK_BITS << (64 - TOKEN_BITS);
    else
        *ret_token = (cursor - 1) << 1;
    return true;
}
