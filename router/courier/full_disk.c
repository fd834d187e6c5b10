/*
 * router/courier/full_disk -- finds out which node has a full disk, so that the error of a write can name it.
 */
#include "router/courier/courier_int.h"

#include <stdio.h>

#include "router/courier/state.h"

/* The owner of questions about disks, and of the request that waits for them. */
static const uint64_t no_owner = UINT64_MAX;

struct size_text {
    char bytes[24];
};

/* Writes a size like "1.4 GiB". */
static const char *size_write(struct size_text *text, uint64_t size)
{
    unsigned shift = size >> 30 > 0 ? 30 : 20;
    uint64_t tenths = ((size >> (shift - 10)) * 10 + 512) >> 10;
    snprintf(text->bytes, sizeof(text->bytes), "%llu.%llu %s", (unsigned long long)(tenths / 10),
             (unsigned long long)(tenths % 10), shift == 30 ? "GiB" : "MiB");
    return text->bytes;
}

void router_group_note_disks(struct router_group *group, const Torc__Wire__Reply *reply)
{
    struct size_text free, needed;
    group->read_only = reply->disk_node != 0;
    if (group->read_only)
        snprintf(group->shortage, sizeof(group->shortage),
                 "shard %u is read-only: the disk of node %u is nearly full (%s free, %s needed)",
                 (unsigned)group->id, (unsigned)reply->disk_node,
                 size_write(&free, reply->disk_free_bytes),
                 size_write(&needed, reply->disk_needed_bytes));
}

/* Asks the group of a key about its disks, with a STAT: every reply says whether a disk of the
 * group is nearly full. The question waits for `before`, if there is one. */
static struct router_request *question_new(struct router_courier *courier, struct base_bytes key,
                                           uint64_t key_hash, struct router_request *before)
{
    const struct wire_op stat = {.type = WIRE_OP_STAT, .key = key};
    struct router_request *question;
    if (before != NULL) {
        question = router_request_new_behind(courier, before);
    } else {
        uint64_t deadline_us = courier->now_us + (uint64_t)courier->config.silence_ms * 1000;
        question = router_request_new(courier, deadline_us, 0 /* flags */);
        question->keyed = question->ordered = true;
        question->owner = no_owner;
        question->key_hash = key_hash;
        router_request_insert_by_key(courier, question);
    }
    question->is_question = true;
    router_request_append(courier, question, &stat, (struct router_recipient){NULL, 0, false});
    return question;
}

/* Makes the request wait until the other groups whose keys it writes have answered a question.
 * False: there are no such groups. */
static bool ask_other_groups(struct router_courier *courier, struct router_request *request)
{
    struct wire_request ops = router_request_encoded(request);
    struct router_request *first = NULL, *last = NULL;
    struct wire_op op;
    for (size_t cursor = 0; wire_op_next(&ops, &cursor, &op);) {
        struct router_group *group =
            router_courier_group(courier, router_courier_key_group(courier, op.key));
        if (group == request->group || !wire_op_writes(op.type) ||
            group->questioned_for == request->number)
            continue;
        group->questioned_for = request->number;
        last = question_new(courier, op.key, request->number, last);
        first = first == NULL ? last : first;
    }
    if (first == NULL)
        return false;
    router_request_renumber(courier, request);
    request->has_questions = request->ordered = true;
    request->owner = last->owner;
    request->key_hash = last->key_hash;
    router_request_enter(courier, request, ROUTER_REQUEST_HELD, request->group);
    request->reason = router_request_shortage(courier, request);
    last->held = request;
    router_request_route(courier, first);
    return true;
}

bool router_request_ask_disks(struct router_courier *courier, struct router_request *request)
{
    return request->whole && request->keyed && !request->has_questions &&
           !request->group->read_only && ask_other_groups(courier, request);
}

const char *router_request_shortage(const struct router_courier *courier,
                                    const struct router_request *request)
{
    struct wire_request ops = router_request_encoded(request);
    struct wire_op op;
    if (request->group->read_only)
        return request->group->shortage;
    for (size_t cursor = 0; request->whole && request->keyed && wire_op_next(&ops, &cursor, &op);) {
        const struct router_group *group =
            router_courier_group(courier, router_courier_key_group(courier, op.key));
        if (group->read_only && wire_op_writes(op.type))
            return group->shortage;
    }
    return "a shard is read-only: the disk of one of its nodes is nearly full";
}
