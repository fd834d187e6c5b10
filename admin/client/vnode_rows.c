#include "admin/client/vnode_rows.h"

#include <stdlib.h>

#include "admin/cli/array.h"
#include "admin/client/messages.h"
#include "ring/token.h"

enum { TIMEOUT_MS = 5000 };

int admin_vnode_row_compare(const struct admin_vnode_row *a, const struct admin_vnode_row *b,
                            unsigned vnode_bits)
{
    uint64_t x = ring_token(a->key, vnode_bits), y = ring_token(b->key, vnode_bits);
    return x != y ? (x < y ? -1 : 1) : base_bytes_compare(a->key, b->key);
}

/* Returns NULL if the rows are in order, and follow `last`. Else reading might never end. */
static const char *rows_read(struct admin_vnode_page *page, const struct admin_vnode_row *last)
{
    const Torc__Wire__VnodeRows *from = page->message->vnode_rows;
    if (from == NULL)
        return "it cannot read the vnode now, or runs a version that does not tell its rows";
    page->rows = admin_array(from->n_rows + 1, sizeof(*page->rows));
    for (page->count = 0; page->count < from->n_rows; last = &page->rows[page->count++]) {
        const Torc__Wire__VnodeRow *row = from->rows[page->count];
        page->rows[page->count] = (struct admin_vnode_row){
            base_bytes_of(row->key.data, row->key.len), row->version, row->expiry_ms, row->hash};
        if (last != NULL &&
            admin_vnode_row_compare(last, &page->rows[page->count], page->vnode_bits) >= 0)
            return "it tells the rows in a wrong order";
    }
    page->is_last = !from->more;
    return from->more && from->n_rows == 0 ? "it tells no rows although there are more" : NULL;
}

const char *admin_vnode_page_next(struct admin_vnode_page *page)
{
    const struct admin_vnode_row *last = page->count == 0 ? NULL : &page->rows[page->count - 1];
    Torc__Wire__VnodeRowsRequest rows = ADMIN_MESSAGE(VnodeRowsRequest, vnode_rows_request,
                                                      .group = page->shard, .vnode = page->vnode);
    if (last != NULL)
        rows.after = (ProtobufCBinaryData){last->key.size, (uint8_t *)last->key.data};
    Torc__Wire__StatusReply *reply;
    page->has_answer =
        admin_caller_ask_status(page->caller, page->address, 0 /* node */,
                                &ADMIN_MESSAGE(StatusRequest, status_request, .vnode_rows = &rows),
                                TIMEOUT_MS, NULL, &reply) == TORC_OK;
    if (!page->has_answer)
        return "it does not answer";
    struct admin_vnode_page next = *page;
    next.message = reply;
    next.rows = NULL;
    const char *flaw = rows_read(&next, last);
    admin_vnode_page_free(flaw == NULL ? page : &next);
    if (flaw == NULL)
        *page = next;
    return flaw;
}

void admin_vnode_page_free(struct admin_vnode_page *page)
{
    torc__wire__status_reply__free_unpacked(page->message, NULL);
    free(page->rows);
}
