/*
 * admin/client/key_sizes -- lists the keys of a shard or a vnode page by page, with their types and sizes. It reads no values.
 */
#ifndef TORC_ADMIN_CLIENT_KEY_SIZES_H
#define TORC_ADMIN_CLIENT_KEY_SIZES_H

#include "admin/client/call.h"
#include "admin/client/status.h"
#include "lib/base/type.h"

enum { ADMIN_KEY_PAGE_MAX = 500 };
#define ADMIN_ALL_VNODES UINT32_MAX

struct admin_sized_key {
    struct base_bytes key; /* With its database (lib/base/key.h). */
    enum base_type type;   /* BASE_TYPE_NONE: the key has gone since it was listed. */
    uint32_t vnode;
    uint64_t size; /* The bytes of its value, or of all its elements. */
};

struct admin_key_page {
    uint32_t shard,
        vnode; /* The caller sets these, and leaves the others zero. `vnode` may be ADMIN_ALL_VNODES. */
    struct admin_sized_key *keys;
    uint16_t count;
    bool is_last;
    uint64_t token; /* Where the next page begins. */
};

/* Replaces the page by the next one. Returns NULL, or why that has failed. The page is then empty, and may be asked for again. */
const char *admin_key_page_next(struct admin_key_page *page, struct admin_caller *caller,
                                const struct admin_status *status);
void admin_key_page_free(struct admin_key_page *page);

#endif /* TORC_ADMIN_CLIENT_KEY_SIZES_H */
