#include "router/resp/empty_key.h"

struct base_bytes router_key_stored(struct base_bytes key)
{
    return key.size == 0 ? base_bytes_text(BASE_KEY_EMPTY_NAME) : key;
}

struct base_bytes router_key_given(struct base_bytes stored)
{
    return base_bytes_equal(stored, base_bytes_text(BASE_KEY_EMPTY_NAME))
               ? base_bytes_of(stored.data, 0)
               : stored;
}
