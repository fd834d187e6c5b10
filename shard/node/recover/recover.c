/*
 * Checks that the node obeys the run that asks for a step, and hands the step on.
 */
#include "shard/node/recover/recover.h"

#include "shard/node/recover/recover_int.h"

static void answer(struct node_core *node, uint64_t route, const Torc__Wire__Recover *request,
                   struct node_outcome outcome)
{
    if (outcome.status == TORC_OK)
        node_send_look(node, route, request);
    else
        node_send_recover_status(node, route, request, outcome.status, outcome.text);
}

void node_handle_recover(struct node_core *node, struct node_lifecycle *lifecycle, uint64_t route,
                         const Torc__Wire__Recover *request)
{
    Torc__Wire__Recover__Step step = request->step;
    bool obeys = node_holds(node) && node_serves(node) &&
                 request->number == node->fence.note.number && request->run == node->fence.note.run;
    if (node->fatal != NULL)
        return; /* The node may be lost, and its next turn ends it. */
    if (step == TORC__WIRE__RECOVER__STEP__LOOK)
        node_send_look(node, route, request);
    else if (step == TORC__WIRE__RECOVER__STEP__FENCE)
        answer(node, route, request, node_fence(node, request));
    else if (!obeys)
        node_send_recover_status(
            node, route, request, TORC_STALE,
            "it obeys another run of `torc-admin recover`, or this run has ended");
    else if (step == TORC__WIRE__RECOVER__STEP__FORCE)
        answer(node, route, request, node_force(node, lifecycle, request));
    else if (step == TORC__WIRE__RECOVER__STEP__REPORT || step == TORC__WIRE__RECOVER__STEP__SETTLE)
        node_settle_receive(node, route, request);
    else
        node_send_recover_status(node, route, request, TORC_UNSUPPORTED,
                                 "it does not know this step");
}
