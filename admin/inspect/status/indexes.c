#include "admin/inspect/status/indexes.h"

#include "admin/cli/text.h"

void admin_indexes_show(const struct admin_status *status, struct admin_screen *screen)
{
    struct admin_indexes indexes;
    struct admin_text text = {""};
    uint32_t ready_count = 0, least_percent = 100;
    admin_indexes_of(status, &indexes);
    if (indexes.definitions.count == 0 && !indexes.is_removing)
        return;
    for (uint32_t i = 0; i < indexes.definitions.count; i++) {
        ready_count += admin_index_is_ready(&indexes, i);
        if (admin_index_percent(&indexes, i) < least_percent)
            least_percent = admin_index_percent(&indexes, i);
    }
    if (ready_count < indexes.definitions.count)
        admin_text_add(&text, ", %u filling (%u%%)", indexes.definitions.count - ready_count,
                       least_percent);
    admin_screen_row(screen, "indexes:  %u ready%s; %s rows%s", ready_count, text.text,
                     admin_count(indexes.rows).text,
                     indexes.is_removing ? ", some of which are being deleted" : "");
}

void admin_indexes_status_json_add(json_t *json, const struct admin_status *status)
{
    struct admin_indexes indexes;
    admin_indexes_of(status, &indexes);
    admin_indexes_json_add(json, &indexes);
}
