#include "router/resp/empty_key.h"

/* This name is in stored data, so it must never change. */
static const char empty_key[] = "<torc:empty>";

static struct base_bytes empty_key_stored(void)
{
    return base_bytes_of(empty_key, sizeof(empty_key) - 1);
}

struct base_bytes router_key_stored(struct base_bytes key)
{
    return key.size == 0 ? empty_key_stored() : key;
}

struct base_bytes router_key_given(struct base_bytes stored)
{
    return base_bytes_equal(stored, empty_key_stored()) ? base_bytes_of(stored.data, 0) : stored;
}
