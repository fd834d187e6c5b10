/*
 * The changes of the map that `grow`, `shrink` and `replace` send.
 */
#include "admin/change/grow/run.h"
#include "admin/change/rebalance/order.h"
#include "ring/cluster/order_change.h"
#include "ring/order/step.h"

int admin_resize_send(struct admin_resize *run, Torc__Wire__ChangeOrder *change)
{
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    place.change_case = TORC__WIRE__PLACE__CHANGE_CHANGE_ORDER;
    place.change_order = change;
    return admin_order_place(&run->command, &place);
}

int admin_resize_set_throttle(struct admin_resize *run)
{
    const struct admin_view *view = &run->command.view;
    if (run->throttle == NULL || run->bytes_max == view->map.moves.bytes_max)
        return 0;
    int code =
        admin_order_refresh(&run->command); /* The change also says whether moves are paused. */
    if (code == 0)
        code = admin_order_settings(view->status.map, view->map.moves.paused, run->bytes_max);
    return code != 0 ? code : admin_order_refresh(&run->command);
}

void admin_resize_step(struct admin_resize *run, struct order_verdict *ret_verdict)
{
    char text[ADMIN_PLACE_TEXT_SIZE];
    struct order_changes *changes = order_step(admin_resize_facts(run), ret_verdict);
    const Torc__Wire__Place *next;
    enum torc_status status = TORC_OK;
    while (status == TORC_OK && changes != NULL &&
           (next = order_changes_next(changes, &run->order)) != NULL) {
        Torc__Wire__Place place = *next;
        place.order_step =
            NULL; /* The map lacks this order, even if an upgrade has raised the level meanwhile. */
        if (place.change_case != TORC__WIRE__PLACE__CHANGE_CHANGE_ORDER)
            status = admin_order_try_place(&run->command, &place, text);
        if (status == TORC_OK)
            cluster_order_advance(&run->order, next);
    }
    order_changes_free(changes);
    if (status == TORC_OK)
        return;
    ret_verdict->wait = ORDER_WAIT_NO_PLAN;
    snprintf(ret_verdict->text, sizeof(ret_verdict->text), "%s", text);
}
