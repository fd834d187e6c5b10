#include "shard/node/backup/reports.h"

#include <string.h>

/* Operators read these texts in terminals, so they must not have escape sequences. */
static char *text_copy(char *to, size_t to_size, const char *from)
{
    size_t size = 0;
    for (; size + 1 < to_size && from[size] != '\0'; size++) {
        to[size] = from[size];
        if (from[size] < ' ' || from[size] > '~')
            to[size] = '?';
    }
    to[size] = '\0';
    return to;
}

bool node_reports_keep(struct node_reports *reports, const Torc__Wire__ToolReport *report,
                       uint64_t history, uint64_t now_ms)
{
    if (report == NULL || (uint32_t)report->kind >= NODE_REPORT_KINDS)
        return false;
    struct node_report *kept = &reports->kinds[report->kind];
    *kept = (struct node_report){
        .is_set = true, .came_ms = now_ms, .history = history, .message = *report};
    /* The unknown fields are in the memory of the received message. */
    kept->message.base.n_unknown_fields = 0;
    kept->message.base.unknown_fields = NULL;
    kept->message.phase = text_copy(kept->phase, sizeof(kept->phase), report->phase);
    kept->message.trouble = text_copy(kept->trouble, sizeof(kept->trouble), report->trouble);
    /* The node does not decode the reason, since the tool may have a later version. */
    const ProtobufCBinaryData arguments = report->trouble_arguments;
    const size_t size = arguments.len <= sizeof(kept->arguments) ? arguments.len : 0;
    kept->message.trouble_arguments = (ProtobufCBinaryData){size, kept->arguments};
    if (size > 0)
        memcpy(kept->arguments, arguments.data, size);
    return true;
}

const struct node_report *node_reports_find(const struct node_reports *reports,
                                            Torc__Wire__ToolReport__Kind kind, uint64_t history)
{
    const struct node_report *kept = &reports->kinds[kind];
    bool has_ended = kind == TORC__WIRE__TOOL_REPORT__KIND__RECORDER && kept->history != history;
    return kept->is_set && !has_ended ? kept : NULL;
}

void node_reports_show(const struct node_reports *reports, uint64_t history, uint64_t now_ms,
                       struct node_reports_status *memory, Torc__Wire__StatusReply *reply)
{
    reply->tools = memory->pointers;
    reply->n_tools = 0;
    for (size_t kind = 0; kind < NODE_REPORT_KINDS; kind++) {
        const struct node_report *kept =
            node_reports_find(reports, (Torc__Wire__ToolReport__Kind)kind, history);
        if (kept == NULL)
            continue;
        memory->list[kind] = kept->message;
        memory->list[kind].age_ms = now_ms - kept->came_ms;
        memory->pointers[reply->n_tools++] = &memory->list[kind];
    }
}
