/*
 * The changes of the map that `grow`, `shrink` and `replace` send.
 */
#include "admin/change/grow/run.h"
#include "admin/change/rebalance/order.h"

int admin_resize_send(struct admin_resize *run, Torc__Wire__ChangeOrder *change)
{
    Torc__Wire__Place place = ADMIN_PLACE(CHANGE_ORDER, change_order, change);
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
