#include "admin/data/backup/swaps.h"

#include "admin/cli/wait.h"
#include "admin/client/vnode_rows.h"
#include "lib/base/hlc.h"
#include "lib/base/key.h"

enum { TRIES_MAX = 20, RETRY_PAUSE_MS = 500 };

/* Each swap writes the table of databases in every vnode, and the version of a row is the time of its write.
 * No operation of a client may read a table. But in its vnode it has the lowest token, so the first rows have it. */
static bool ask(const struct admin_view *view, struct admin_caller *caller, uint64_t *ret_unix_ms)
{
    struct admin_vnode_page page = {.caller = caller,
                                    .address =
                                        admin_view_shard(view, view->map.owners[0]).leader_address,
                                    .shard = view->map.owners[0],
                                    .vnode_bits = view->map.vnode_bits};
    if (page.address == NULL || admin_vnode_page_next(&page) != NULL)
        return false;
    *ret_unix_ms = 0;
    for (size_t i = 0; i < page.count; i++) {
        if (base_key_read(page.rows[i].key).kind == BASE_KEY_TABLE)
            *ret_unix_ms = base_hlc_to_ms(page.rows[i].version);
    }
    admin_vnode_page_free(&page);
    return true;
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
