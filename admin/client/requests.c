#include "admin/client/requests.h"

#include "lib/base/assert.h"

bool admin_request_report(admin_sender *send, void *context, const struct cluster_map_node *node,
                          uint64_t id, const struct admin_tool_report *report)
{
    TORC_ASSERT(report->phase != NULL);
    Torc__Wire__ToolReport told = TORC__WIRE__TOOL_REPORT__INIT;
    told.kind = (Torc__Wire__ToolReport__Kind)report->kind;
    told.promotion = (Torc__Wire__ToolReport__Promotion)report->promotion;
    told.phase = (char *)report->phase;
    WIRE_REASON_SET(&told, trouble, &report->reason);
    told.interval_ms = report->interval_ms;
    told.point = report->point;
    told.point_ms = report->point_ms;
    told.oldest_ms = report->oldest_ms;
    told.lag_bytes = report->lag_bytes;
    told.lag_ms = report->lag_ms;
    told.promotion_wait_ms = report->promotion_wait_ms;
    told.source = report->source;
    told.verified_age_ms = report->verified_age_ms;
    told.damaged_objects = report->damaged_objects;
    told.keep_ms = report->keep_ms;
    told.vnodes_missing = report->vnodes_missing;
    told.catches_up = report->catches_up;
    told.is_superseded = report->is_superseded;
    told.is_damaged = report->is_damaged;
    told.is_unreadable = report->is_unreadable;
    Torc__Wire__Backup step = TORC__WIRE__BACKUP__INIT;
    step.id = id;
    step.step = TORC__WIRE__BACKUP__STEP__REPORT;
    step.report = &told;
    return send(context, node, ADMIN_BARE(WIRE_TYPE_BACKUP, step));
}

bool admin_request_map_version(admin_sender *send, void *context,
                               const struct cluster_map_node *node)
{
    Torc__Wire__MapRequest question = TORC__WIRE__MAP_REQUEST__INIT;
    question.known_version = UINT64_MAX;
    return send(context, node, ADMIN_BARE(WIRE_TYPE_MAP_REQUEST, question));
}

bool admin_request_shard(admin_sender *send, void *context, const struct cluster_map_node *node,
                         uint32_t group, uint64_t sequence, struct base_bytes request)
{
    Torc__Wire__Request body = TORC__WIRE__REQUEST__INIT;
    body.group = group;
    body.request_count = 1;
    body.sequence = sequence;
    body.knows_access = true; /* A tool serves no clients, so users do not concern it. */
    return send(context, node, (struct admin_message){WIRE_TYPE_REQUEST, &body.base, request});
}

struct admin_answer admin_answer_of(const struct wire_envelope *envelope, const void *body)
{
    const Torc__Wire__Result *result = body;
    const Torc__Wire__Reply *reply = body;
    switch (envelope->type) {
    case WIRE_TYPE_RESULT:
    case WIRE_TYPE_BACKUP_REPLY:
    case WIRE_TYPE_DENIED:
        return (struct admin_answer){
            .id = result->id, .status = (enum torc_status)result->status, .text = result->text};
    case WIRE_TYPE_REPLY:
        return (struct admin_answer){.group = reply->group,
                                     .leader_node = reply->leader_node,
                                     .answer_count = reply->answer_count};
    case WIRE_TYPE_MAP:
        return (struct admin_answer){.map_version = ((const Torc__Wire__MapReply *)body)->version};
    default:
        return (struct admin_answer){0};
    }
}
