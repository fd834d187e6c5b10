#include "admin/data/backup/swaps.h"

#include "admin/cli/wait.h"
#include "lib/base/hlc.h"
#include "lib/base/key.h"

enum { TRIES_MAX = 20, RETRY_PAUSE_MS = 500, TIMEOUT_MS = 3000 };

/* Each swap writes the table of databases in every vnode, and the version of a row is the time of its write.
 * No operation of a client may read a table. But in its vnode it has the lowest token, so the first rows have it. */
static bool ask(const struct admin_view *view, struct admin_caller *caller, uint64_t *ret_unix_ms)
{
    Torc__Wire__VnodeRowsRequest rows = TORC__WIRE__VNODE_ROWS_REQUEST__INIT;
    Torc__Wire__StatusRequest request = TORC__WIRE__STATUS_REQUEST__INIT;
    Torc__Wire__StatusReply *reply;
    rows.group = view->map.owners[0];
    request.vnode_rows = &rows;
    const char *address = admin_status_leader(&view->status, rows.group).address;
    if (address == NULL || admin_caller_ask_status(caller, address, 0 /* any node */, &request,
                                                   TIMEOUT_MS, NULL, &reply) != TORC_OK)
        return false;
    bool has_rows = reply->vnode_rows != NULL;
    if (has_rows)
        *ret_unix_ms = 0;
    for (size_t i = 0; has_rows && i < reply->vnode_rows->n_rows; i++) {
        const Torc__Wire__VnodeRow *row = reply->vnode_rows->rows[i];
        if (base_key_read(base_bytes_of(row->key.data, row->key.len)).kind == BASE_KEY_TABLE)
            *ret_unix_ms = base_hlc_to_ms(row->version);
    }
    torc__wire__status_reply__free_unpacked(reply, NULL);
    return has_rows;
}

bool admin_last_swap(struct admin_view *view, uint64_t *ret_unix_ms)
{
    struct admin_caller *caller = admin_caller_new(&view->map.cluster);
    bool is_known = ask(view, caller, ret_unix_ms);
    struct admin_wait wait = admin_wait_tries(TRIES_MAX, RETRY_PAUSE_MS);
    while (!is_known && admin_wait_next(&wait)) {
        admin_view_refresh(view);
        is_known = ask(view, caller, ret_unix_ms);
    }
    admin_caller_free(caller);
    return is_known;
}
