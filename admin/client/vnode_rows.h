/*
 * admin/client/vnode_rows -- reads the rows that a shard has of a vnode, page by page, even if it does not own the vnode.
 */
#ifndef TORC_ADMIN_CLIENT_VNODE_ROWS_H
#define TORC_ADMIN_CLIENT_VNODE_ROWS_H

#include "admin/client/call.h"

struct admin_vnode_row { /* VnodeRow */
    struct base_bytes key;
    uint64_t version, expiry_ms, hash;
};

struct admin_vnode_page {
    /* The caller sets these, and leaves the others zero. */
    struct admin_caller *caller;
    const char *address;
    uint32_t shard, vnode, vnode_bits;

    struct admin_vnode_row *rows;
    size_t count;
    bool is_last;
    bool has_answer; /* The node has answered the last question, even if without rows. */
    struct Torc__Wire__StatusReply *message; /* Has the keys. */
};

/* Replaces the page by the next one. Returns NULL, or why the page has stayed, such as "it does not answer". */
const char *admin_vnode_page_next(struct admin_vnode_page *page);
void admin_vnode_page_free(struct admin_vnode_page *page);

/* Compares two rows by their order in the store: by token, then by key. */
int admin_vnode_row_compare(const struct admin_vnode_row *a, const struct admin_vnode_row *b,
                            unsigned vnode_bits);

#endif /* TORC_ADMIN_CLIENT_VNODE_ROWS_H */
