/*
 * The changes of the map that the commands send.
 */
#include "admin/change/grow/run.h"

int admin_resize_send(struct admin_resize *run, const struct cluster_order *wish)
{
    if (!run->is_local &&
        admin_order_place(&run->command, wish != NULL ? admin_change_give_order(wish)
                                                      : admin_change_end_order(run->order.number,
                                                                               run->force)) != 0)
        return 1;
    return cluster_order_has_one_step(&run->order) && run->order.kind != CLUSTER_ORDER_LEADERS
               ? admin_resize_await(run, true /* until_step */)
               : 0;
}

int admin_resize_set_moves(struct admin_resize *run, bool paused)
{
    const uint64_t bytes_max =
        run->throttle != NULL ? run->bytes_max : run->command.view.map.moves.bytes_max;
    return admin_order_place(&run->command, admin_change_moves(paused, bytes_max));
}

int admin_resize_set_throttle(struct admin_resize *run)
{
    const struct cluster_map *map = &run->command.view.map;
    if (run->throttle == NULL || run->bytes_max == map->moves.bytes_max)
        return 0;
    /* The change also says whether moves are paused. */
    if (admin_order_refresh(&run->command) != 0 ||
        admin_resize_set_moves(run, map->moves.paused) != 0)
        return 1;
    return run->command.view.status.map != NULL ? 0 : admin_order_refresh(&run->command);
}
