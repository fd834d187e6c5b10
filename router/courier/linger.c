/*
 * router/courier/linger -- lets a few reads wait for more, so that they share their messages.
 *
 * A router that has processor time to spare ends a turn after a few commands, and each turn costs every node
 * a message. As in Nagle's algorithm, reads wait only while earlier ones are unanswered. So the nodes have
 * work meanwhile, and a lone client never waits.
 */
#include "router/courier/courier_int.h"

enum {
    UNDER_WAY_MIN = 8, /* With fewer requests under way, messages are not what limits the rate. */
    WAITING_MAX = 32,  /* So many reads fill their messages well enough. */
};

/* A write could miss its leader's next entry, and a whole request may belong to a transaction that holds locks. */
static bool is_plain_read(const struct router_request *request)
{
    return !request->writes && !request->whole;
}

static bool only_plain_reads_wait(const struct router_courier *courier)
{
    for (size_t i = 0; i < courier->group_count; i++) {
        const struct router_request *at = courier->groups[i]->waiting.first;
        while (at != NULL && is_plain_read(at))
            at = at->next;
        if (at != NULL)
            return false;
    }
    return true;
}

bool router_linger(struct router_courier *courier)
{
    size_t waiting = 0, under_way = 0;
    uint64_t read_sent_us = 0;
    if (courier->config.read_linger_us == 0 || courier->request_count <= UNDER_WAY_MIN)
        return false;
    for (size_t i = 0; i < courier->group_count; i++) {
        const struct router_group *group = courier->groups[i];
        const struct router_request *newest = group->sent.last;
        waiting += group->waiting.count;
        if (newest == NULL || !is_plain_read(newest))
            continue;
        under_way += group->sent.count;
        if (newest->sent_at_us > read_sent_us)
            read_sent_us = newest->sent_at_us;
    }
    uint64_t until_us = read_sent_us + courier->config.read_linger_us;
    if (waiting == 0 || waiting >= WAITING_MAX || waiting >= under_way ||
        under_way < UNDER_WAY_MIN || courier->now_us >= until_us || !only_plain_reads_wait(courier))
        return false;
    router_courier_wake(courier, until_us);
    return true;
}
