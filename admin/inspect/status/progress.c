#include "admin/inspect/status/progress.h"

#include "admin/cli/json.h"
#include "admin/cli/text.h"

enum { CELLS = 20 };

static bool percent_of(const struct admin_status *status, uint32_t *ret_percent)
{
    const struct admin_node_report *leader = admin_status_judge(status);
    if (status->map == NULL || !cluster_order_is_under_way(&status->map->order) || leader == NULL)
        return false;
    const struct admin_order_status *told = leader->order;
    if (told == NULL || told->number != status->map->order.number || told->left_percent == 0 ||
        told->left_percent > 100)
        return false;
    *ret_percent = 100 - told->left_percent;
    return true;
}

struct admin_text admin_status_progress_bar(const struct admin_status *status)
{
    struct admin_text bar = {"["};
    uint32_t percent;
    if (!percent_of(status, &percent))
        return admin_text("");
    for (uint32_t i = 0; i < CELLS; i++)
        admin_text_add(&bar, i < percent * CELLS / 100 ? "#" : "-");
    return admin_text("%s] %u %%", bar.text, percent);
}

void admin_status_progress_show(const struct admin_status *status, struct admin_screen *screen)
{
    struct admin_text bar = admin_status_progress_bar(status);
    if (bar.text[0] != '\0')
        admin_screen_row(screen, "progress: %s", bar.text);
}

void admin_status_progress_redraw(const struct admin_status *status,
                                  const struct admin_order_progress *progress,
                                  char line[ADMIN_ORDER_LINE_SIZE])
{
    const struct admin_text bar = admin_status_progress_bar(status);
    if ((progress->wait != ORDER_WAIT_VNODES && progress->wait != ORDER_WAIT_REPLICAS) ||
        progress->lacks_room || bar.text[0] == '\0')
        return;
    admin_store(line, ADMIN_ORDER_LINE_SIZE, "%s", bar.text);
    if (progress->bytes_left > 0)
        admin_append(line, ADMIN_ORDER_LINE_SIZE, "; %s left",
                     admin_bytes(progress->bytes_left).text);
    if (progress->left_ms > 0)
        admin_append(line, ADMIN_ORDER_LINE_SIZE, ", about %s",
                     admin_duration(progress->left_ms).text);
}

void admin_status_progress_json_add(json_t *order, const struct admin_status *status)
{
    uint32_t percent = 0;
    const bool is_known = percent_of(status, &percent);
    if (json_is_object(order))
        ADMIN_JSON_SET(order, "percent", admin_json_number(is_known, percent));
}
