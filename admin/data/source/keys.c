#include "admin/data/source/keys.h"

#include <inttypes.h>
#include <string.h>

#include "lib/base/builder.h"

enum torc_status admin_source_keys_walk(struct admin_source_link *link,
                                        admin_source_key_taker *take, void *context)
{
    struct admin_text cursor = {"0"};
    struct base_builder page = base_builder_empty(base_allocator_system());
    enum torc_status status;
    do {
        struct admin_source_reply reply, next, names, name;
        const struct base_bytes words[] = {base_bytes_text("SCAN"), base_bytes_text(cursor.text),
                                           base_bytes_text("COUNT"), base_bytes_text("1000")};
        if ((status = admin_source_call(link, words, 4, &reply)) != TORC_OK)
            break;
        if (!admin_source_reply_next(&reply, &next) || !admin_source_reply_next(&reply, &names)) {
            status = ADMIN_FAIL_AS(TORC_MALFORMED, admin_source_link_failure(link),
                                   "answers SCAN without a cursor and keys");
            break;
        }
        cursor = admin_source_show(next.text);
        page.size = 0; /* The link's next call overwrites the reply. */
        base_builder_append(&page, names.items);
        names.items = base_builder_bytes(&page);
        while (status == TORC_OK && admin_source_reply_next(&names, &name))
            status = take(context, name.text);
    } while (status == TORC_OK && strcmp(cursor.text, "0") != 0);
    base_builder_fini(&page);
    return status;
}

enum torc_status admin_source_select(struct admin_source_link *link, uint32_t database,
                                     uint32_t *selected)
{
    struct admin_source_reply reply;
    enum torc_status status = database == *selected
                                  ? TORC_OK
                                  : admin_source_ask(link, &reply, "SELECT %" PRIu32, database);
    if (status == TORC_OK)
        *selected = database;
    return status;
}
