/*
 * admin/client/key_sizes -- lists the keys of a vnode page by page, with their types and sizes. It reads no values.
 */
#ifndef TORC_ADMIN_CLIENT_KEY_SIZES_H
#define TORC_ADMIN_CLIENT_KEY_SIZES_H

#include "admin/client/call.h"
#include "admin/client/status.h"
#include "lib/base/type.h"

enum { ADMIN_KEY_PAGE_MAX = 500 };

struct admin_sized_key {
    struct base_bytes key; /* With its database (lib/base/key.h). */
    enum base_type type;   /* BASE_TYPE_NONE: the key has gone since it was listed. */
    uint64_t size;         /* Of its value, or of all its elements. */
};

struct admin_key_page {
    struct admin_sized_key keys[ADMIN_KEY_PAGE_MAX];
    uint16_t count;
    bool is_last;

    struct admin_caller *caller;
    const char *address;
    uint32_t shard, vnode, vnode_bits;
    uint64_t token;  /* Where the next page begins. */
    uint8_t *memory; /* Has the keys. */
};

/* Returns a page without keys, which stands before the vnode's first one. It borrows from `status`. */
struct admin_key_page *admin_key_page_new(struct admin_caller *caller,
                                          const struct admin_status *status, uint32_t shard,
                                          uint32_t vnode);
void admin_key_page_free(struct admin_key_page *page);

/* Replaces the page by the next one, of `wanted` keys at most. Returns NULL, or why that has failed. */
const char *admin_key_page_next(struct admin_key_page *page, uint64_t wanted);

#endif /* TORC_ADMIN_CLIENT_KEY_SIZES_H */
