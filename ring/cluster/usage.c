#include "ring/cluster/usage.h"

static bool column_is_valid(const uint64_t *numbers, size_t count, size_t vnode_count)
{
    if (count != 0 && count != vnode_count)
        return false;
    for (size_t i = 0; i < count; i++) {
        if (numbers[i] > RING_USAGE_MAX)
            return false;
    }
    return true;
}

bool cluster_usage_is_valid(const Torc__Wire__GroupUsage *message, uint32_t vnode_count)
{
    size_t count = message->n_vnode_steps;
    uint64_t vnode = 0;
    for (size_t i = 0; i < count; i++) {
        vnode += message->vnode_steps[i];
        if (vnode >= vnode_count || (i > 0 && message->vnode_steps[i] == 0))
            return false;
    }
    return message->group != 0 && column_is_valid(message->bytes, message->n_bytes, count) &&
           column_is_valid(message->keys, message->n_keys, count) &&
           column_is_valid(message->reads, message->n_reads, count) &&
           column_is_valid(message->writes, message->n_writes, count) &&
           column_is_valid(message->read_bytes, message->n_read_bytes, count) &&
           column_is_valid(message->written_bytes, message->n_written_bytes, count) &&
           column_is_valid(message->load_spans_ms, message->n_load_spans_ms, count);
}

static uint64_t cell(const uint64_t *numbers, size_t count, size_t index)
{
    return count == 0 ? 0 : numbers[index];
}

bool cluster_usage_next(const Torc__Wire__GroupUsage *message, struct cluster_usage_cursor *cursor,
                        struct cluster_vnode_usage *ret_vnode)
{
    if (cursor->index == message->n_vnode_steps)
        return false;
    size_t i = cursor->index++;
    cursor->vnode += message->vnode_steps[i];
    uint64_t span_ms = cell(message->load_spans_ms, message->n_load_spans_ms, i);
    struct ring_traffic traffic = {
        .reads = cell(message->reads, message->n_reads, i),
        .writes = cell(message->writes, message->n_writes, i),
        .read_bytes = cell(message->read_bytes, message->n_read_bytes, i),
        .written_bytes = cell(message->written_bytes, message->n_written_bytes, i)};
    *ret_vnode = (struct cluster_vnode_usage){
        .usage = {.bytes = message->knows_bytes ? cell(message->bytes, message->n_bytes, i) : 0,
                  .keys = cell(message->keys, message->n_keys, i),
                  .traffic = traffic},
        .group = message->group,
        .knows_bytes = message->knows_bytes,
        .load_span_ms = span_ms < UINT32_MAX ? (uint32_t)span_ms : UINT32_MAX};
    return true;
}
