#include "admin/client/look.h"

#include "admin/cli/report.h"
#include "admin/client/map.h"
#include "admin/client/name_wait.h"

static bool awaits_name(const struct admin_status *status)
{
    for (size_t i = 0; i < status->count && status->map == NULL; i++) {
        if (status->nodes[i].reply != NULL ||
            admin_name_may_cure(status->nodes[i].address, status->nodes[i].failure))
            return true;
    }
    return false;
}

int admin_look(const struct admin_target_options *where, struct admin_target *ret_target,
               struct admin_status *ret_status)
{
    struct cluster_map *map;
    struct admin_wait wait = admin_name_wait_begin();
    int code = admin_target_find(where, ret_target);
    if (code == 0)
        code = admin_target_map(ret_target, &map); /* Prints the error if no node has a map. */
    if (code != 0)
        return code;
    admin_map_free(map);
    admin_status_discover(ret_target, ret_status);
    /* A node has just given a map, but a busy machine may miss the next question. */
    while (awaits_name(ret_status) && admin_wait_next(&wait)) {
        admin_status_free(ret_status);
        admin_status_discover(ret_target, ret_status);
    }
    if (ret_status->map != NULL)
        return 0;
    admin_status_free(ret_status);
    return admin_fail(ADMIN_NO_MORE_ANSWERS);
}
