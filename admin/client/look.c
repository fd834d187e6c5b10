#include "admin/client/look.h"

#include "admin/cli/report.h"

int admin_look(const struct admin_target_options *where, struct admin_target *ret_target,
               struct admin_status *ret_status)
{
    Torc__Wire__Map *map;
    int code = admin_target_find(where, ret_target);
    if (code == 0)
        code = admin_target_map(ret_target, &map); /* Prints the error if no node has a map. */
    if (code != 0)
        return code;
    torc__wire__map__free_unpacked(map, NULL);
    admin_status_discover(ret_target, ret_status);
    if (ret_status->map != NULL)
        return 0;
    admin_status_free(ret_status);
    return admin_fail("the nodes do not answer any more; `torc-admin status` may say more");
}
