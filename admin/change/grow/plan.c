#include "admin/change/grow/plan.h"

#include <string.h>

#include "admin/change/grow/choice.h"
#include "admin/change/grow/plan_int.h"

static enum cluster_measure measure_of(const struct admin_resize_request *request)
{
    if (admin_resize_chooses_measure(request))
        return request->load_has_ended ? CLUSTER_BY_SIZE
                                       : admin_choose_measure(&request->view->map, request->usage);
    return request->has_by ? request->by : request->view->map.balancing.by;
}

int admin_resize_plan_make(const struct admin_resize_request *request,
                           struct admin_resize_plan *plan)
{
    admin_resize_plan_free(plan);
    plan->cause = request->joiners != NULL ? CLUSTER_CAUSE_GROW : CLUSTER_CAUSE_SHRINK;
    plan->by = measure_of(request);
    int code = admin_resize_plan_nodes(request, plan);
    if (code == 0)
        code = admin_resize_plan_shards(request, plan);
    if (code == 0)
        code = admin_resize_plan_replicas(request, plan);
    plan->is_finished = code == 0 && admin_resize_is_finished(request, plan);
    return code;
}

void admin_resize_plan_free(struct admin_resize_plan *plan)
{
    if (plan->later.map.allocator != NULL)
        cluster_map_fini(&plan->later.map);
    admin_plan_free(&plan->vnodes);
    memset(plan, 0, sizeof(*plan));
}
