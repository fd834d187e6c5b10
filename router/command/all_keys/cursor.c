#include "router/command/all_keys/cursor.h"

#include "lib/base/assert.h"
#include "lib/base/number.h"

enum { TOKEN_BITS = 32, MARK_BITS = 21 };

static_assert(TOKEN_BITS + MARK_BITS == 53, "a cursor is below 2^53");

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

/* MARK is odd, so a scan of all keys never passes for that of a share. */
static uint64_t mark_of_share(uint64_t hash)
{
    return hash << 1 & MARK_MASK;
}

uint64_t router_cursor_of_share(uint64_t token, uint64_t hash)
{
    return token == 0 ? 0 : (router_cursor_of(token) & ~MARK_MASK) | mark_of_share(hash);
}

bool router_cursor_read_share(struct base_bytes word, uint64_t hash, uint64_t *ret_token,
                              bool *ret_is_same)
{
    uint64_t cursor;
    if (!base_number_read_unsigned(word, &cursor) || !router_cursor_read(word, ret_token))
        return false;
    if (cursor >> (TOKEN_BITS + MARK_BITS) == 0)
        *ret_token = cursor >> MARK_BITS << (64 - TOKEN_BITS);
    *ret_is_same = cursor == 0 || (cursor & MARK_MASK) == mark_of_share(hash);
    return true;
}
