/*
 * Tells routers where the time of their slow requests went (lib/wire/waits.h).
 */
#include "shard/node/core/core.h"

enum {
    /* A shorter period may be only a tick of the clock. */
    LONG_TURN_MS_MIN = 2,
    EXPLANATION_SIZE_MAX = 16 << 10, /* For one shard in one reply. Further runs get none. */
};

void node_note_busy(struct node_core *node, uint64_t busy_ms, uint64_t now_ms)
{
    if (busy_ms >= LONG_TURN_MS_MIN && busy_ms <= now_ms)
        base_long_turns_note(&node->long_turns, now_ms - busy_ms, now_ms);
    if (busy_ms > node->busy_ms)
        node->busy_ms = busy_ms;
}

/* For how long a message that was read at `came_ms` may have waited for the loop: during the turn that
 * has read it, and the one before. */
static uint64_t unread_ms(const struct base_long_turns *turns, uint64_t came_ms)
{
    uint64_t since_ms = came_ms;
    for (uint32_t age = 0, count = 0; age < BASE_LONG_TURNS_MAX && count < 2; age++) {
        const struct base_long_turn *turn = base_long_turn_at(turns, age);
        if (turn->until + 1 < since_ms)
            break;
        if (turn->from >= since_ms)
            continue;
        since_ms = turn->from;
        count++;
    }
    return came_ms - since_ms;
}

/* The answers of a long turn leave at its end. */
static uint64_t leave_ms(const struct node_core *node)
{
    uint64_t busy_until_ms = base_long_turn_at(&node->long_turns, 0)->until;
    return busy_until_ms > node->now_ms ? busy_until_ms : node->now_ms;
}

ProtobufCBinaryData node_explain_reply(struct node_core *node, const struct shard_reply *reply,
                                       const struct shard_history *history)
{
    struct base_builder *out = &node->explanations;
    const struct node_requester *requester = NULL;
    uint64_t until_ms = leave_ms(node);
    out->size = 0;
    for (size_t i = 0; i < reply->runs.count && out->size < EXPLANATION_SIZE_MAX; i++) {
        struct shard_wait wait = reply->runs.list[i].wait;
        if (wait.came_ms == 0)
            wait = shard_wait_begin(WIRE_CAUSE_QUEUE, node->now_ms);
        uint64_t before_ms = unread_ms(&node->long_turns, wait.came_ms);
        uint64_t took_ms = until_ms - wait.came_ms + before_ms;
        if (took_ms == 0)
            continue;
        if (requester == NULL)
            requester = node_find_requester(node, reply->route);
        if (requester == NULL || requester->explain_ms == 0)
            break;
        if (took_ms < requester->explain_ms)
            continue;
        struct wire_run run = {.first = i == 0 ? 0 : (uint32_t)reply->runs.list[i - 1].end,
                               .end = (uint32_t)reply->runs.list[i].end,
                               .unread_ms =
                                   (uint16_t)(before_ms < UINT16_MAX ? before_ms : UINT16_MAX)};
        uint8_t bytes[WIRE_RUN_SIZE_MAX];
        shard_wait_explain(&wait, history, &node->long_turns, until_ms, run.ms);
        base_builder_append(out, base_bytes_of(bytes, wire_run_write(&run, bytes)));
    }
    return (ProtobufCBinaryData){out->size, out->data};
}
