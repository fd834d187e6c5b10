#include "tests/sim/partial/canaries.h"

#include <string.h>

#include "lib/base/assert.h"
#include "ring/token.h"
#include "tests/sim/jobs/jobs.h"
#include "tests/sim/resp.h"
#include "tests/sim/sim.h"

enum {
    PAUSE_US_MAX = 1000000,
    LARGE_PAUSE_US_MAX = 12000000,
    LARGE_SIZE_MIN = 2000,  /* More than a packet. */
    LARGE_SIZE_MAX = 24000, /* From 16 KiB on, nodes send beacons. */
};

static const struct {
    const char *name, *words;
    enum canary_kind source; /* A listener waits for this kind. */
} kinds[CANARY_KIND_COUNT] = {
    [CANARY_GET] = {.name = "GET", .words = "GET"},
    [CANARY_SET] = {.name = "SET", .words = "SET"},
    [CANARY_LARGE_SET] = {.name = "large SET", .words = "SET"},
    [CANARY_MSET] = {.name = "MSET", .words = "MSET"},
    [CANARY_PIPELINE] = {.name = "pipeline", .words = "SET"},
    [CANARY_PIPELINE_HEAD] = {.name = "first SET of a pipeline", .words = "SET"},
    [CANARY_PIPELINE_BACK] = {.name = "backward pipeline", .words = "SET"},
    [CANARY_SHARED_MSET] = {.name = "MSET of a shared key", .words = "MSET"},
    [CANARY_RPUSH] = {.name = "RPUSH", .words = "RPUSH"},
    [CANARY_PUBLISH] = {.name = "PUBLISH", .words = "PUBLISH"},
    [CANARY_TRACKING] = {"TRACKING", "HELLO 3\r\nCLIENT TRACKING ON BCAST PREFIX", CANARY_SET},
    [CANARY_BLPOP] = {"BLPOP", "BLPOP", CANARY_RPUSH},
    [CANARY_SUBSCRIBE] = {"SUBSCRIBE", "HELLO 3\r\nSUBSCRIBE", CANARY_PUBLISH},
};

static constexpr uint32_t NO_CONNECTION = UINT32_MAX;

static bool is_listener(const struct canary *canary)
{
    return canary->kind >= CANARY_TRACKING;
}

static bool is_pipeline(enum canary_kind kind)
{
    return kind >= CANARY_PIPELINE && kind <= CANARY_PIPELINE_BACK;
}

/* Returns the shard of the second key. */
static uint32_t second_group(const struct sim *sim, enum canary_kind kind, uint32_t group)
{
    if (kind == CANARY_PIPELINE_BACK)
        return group > 1 ? group - 1 : sim->group_last;
    return kind >= CANARY_MSET && kind <= CANARY_SHARED_MSET ? 1 + group % sim->group_last : group;
}

/* ---- Connections ---- */

static uint32_t tag_of(const struct sim *sim, uint32_t group)
{
    uint32_t bits = sim->options.vnode_bits;
    TORC_ASSERT(group <= CANARY_VNODES && sim->map.owners[group - 1] == group);
    for (uint32_t tag = 0;; tag++) {
        char key[16];
        snprintf(key, sizeof(key), "{%u}", tag);
        if (ring_vnode(ring_token(base_bytes_text(key), bits), bits) == group - 1)
            return tag;
    }
}

static void canary_connect(struct sim *sim, struct canary *canary)
{
    static const struct router_peer peer = {"127.0.0.1:1027", "127.0.0.1:7379"};
    struct sim_router *router = &sim->routers[canary->router];
    sim_router_on_event(sim, router);
    if (router_connection_opened(router->whole, &peer, &canary->connection) != TORC_OK)
        sim_fail(sim, "setup", "router %u has no place for a canary", canary->router + 1);
}

static void canary_open(struct sim *sim, enum canary_kind kind, uint32_t router, uint32_t group)
{
    struct canary *canary = &sim->canaries->list[sim->canaries->count++];
    *canary = (struct canary){
        .kind = kind,
        .router = router,
        .groups = {group, kind == CANARY_PIPELINE_HEAD ? group : second_group(sim, kind, group)},
        .waits_since_us = BASE_NEVER};
    snprintf(canary->name, sizeof(canary->name), "%s on router %u for group %u", kinds[kind].name,
             router + 1, group);
    canary_connect(sim, canary);
    for (struct canary *at = sim->canaries->list; is_listener(canary) && at < canary; at++) {
        if (at->kind == kinds[kind].source && at->router != router && at->groups[0] == group)
            at->listener = canary;
    }
}

void canaries_begin(struct sim *sim)
{
    const struct partial_plan *plan = &sim->options.partial;
    enum canary_kind last = plan->has_subscriptions ? CANARY_SUBSCRIBE
                            : plan->has_writes      ? CANARY_SHARED_MSET
                                                    : CANARY_GET;
    sim->canaries = base_alloc_zero(sim->allocator, sizeof(*sim->canaries));
    for (uint32_t group = 1; group <= sim->group_last; group++)
        sim->canaries->tags[group] = tag_of(sim, group);
    for (enum canary_kind kind = 0; kind <= last; kind++) {
        /* A channel belongs to no shard, so each router has one, under the number of group 0. */
        bool has_keys = kind != CANARY_PUBLISH && kind != CANARY_SUBSCRIBE;
        for (uint32_t i = 0; i < SIM_ROUTERS_MAX * (has_keys ? sim->group_last : 1); i++)
            canary_open(sim, kind, i % SIM_ROUTERS_MAX, has_keys ? 1 + i / SIM_ROUTERS_MAX : 0);
    }
}

void canaries_end(struct sim *sim)
{
    for (uint32_t i = 0; i < SIM_ROUTERS_MAX; i++)
        sim_router_kill(sim, &sim->routers[i]);
    base_free(sim->allocator, sim->canaries, sizeof(*sim->canaries));
    sim->canaries = NULL;
}

/* ---- Commands ---- */

static void key_write(const struct sim *sim, const struct canary *canary, uint32_t group,
                      struct base_builder *out)
{
    bool listens = is_listener(canary);
    base_builder_format(out, " " JOBS_KEY_PREFIX "{%u}canary-%u-%u-%u", sim->canaries->tags[group],
                        (unsigned)(listens ? kinds[canary->kind].source : canary->kind),
                        listens ? 1 - canary->router : canary->router, canary->groups[0]);
}

static void command_write(struct sim *sim, const struct canary *canary, struct base_builder *out)
{
    base_builder_format(out, "%s", kinds[canary->kind].words);
    if (is_pipeline(canary->kind) || canary->kind == CANARY_SHARED_MSET) {
        base_builder_format(out, " " JOBS_KEY_PREFIX "{%u}canaries 0%s",
                            sim->canaries->tags[canary->groups[0]],
                            is_pipeline(canary->kind) ? "\r\nSET" : "");
        key_write(sim, canary, second_group(sim, canary->kind, canary->groups[0]), out);
    } else {
        key_write(sim, canary, canary->groups[0], out);
    }
    if (canary->kind == CANARY_MSET) {
        base_builder_format(out, " 0");
        key_write(sim, canary, canary->groups[1], out);
    }
    if (canary->kind ==
        CANARY_GET) /* No cache knows a new key, so the node has to read its files. */
        base_builder_format(out, "-%llu", (unsigned long long)sim->now_us);
    else if (canary->kind == CANARY_LARGE_SET)
        base_builder_format(out, " %0*d", (int)sim_draw(sim, LARGE_SIZE_MIN, LARGE_SIZE_MAX), 0);
    else if (!is_listener(canary) || canary->kind == CANARY_BLPOP)
        base_builder_format(out, " 0");
    base_builder_format(out, "\r\n");
}

static bool has_key_in(const struct txn_hold *hold, struct base_bytes command)
{
    struct txn_lock_want lock;
    for (const struct txn_lock *at = NULL; txn_hold_next(hold, &at, &lock);) {
        if (memmem(command.data, command.size, lock.key.data, lock.key.size) != NULL)
            return true;
    }
    return false;
}

bool canary_is_held_up(struct sim *sim, const struct canary *canary)
{
    struct base_builder command = base_builder_empty(sim->allocator);
    bool is_held_up = false;
    if (canary->kind < CANARY_MSET || canary->kind > CANARY_SHARED_MSET)
        return false;
    for (size_t i = 0; i < 2; i++) {
        const struct sim_host *leader =
            &sim->hosts[sim->leaders[canary->groups[i]] - 1]; /* Or the last one. */
        const struct shard_machine *machine = shard_node_machine(leader->node, canary->groups[i]);
        const struct txn_prepared *at;
        for (size_t k = 0;
             machine != NULL &&
             (at = txn_participant_prepared(shard_machine_participant(machine), k)) != NULL;
             k++) {
            if (partial_fault_spares(sim, canary->router, at->attempt.group))
                continue;
            if (command.size == 0)
                command_write(sim, canary, &command);
            is_held_up |= has_key_in(&at->hold, base_builder_bytes(&command));
        }
    }
    base_builder_fini(&command);
    return is_held_up;
}

static void canary_send(struct sim *sim, struct canary *canary)
{
    struct sim_router *router = &sim->routers[canary->router];
    struct base_builder out = base_builder_empty(sim->allocator);
    if (canary->connection == NO_CONNECTION)
        canary_connect(sim, canary);
    command_write(sim, canary, &out);
    canary->next_us = BASE_NEVER;
    canary->asked_us = sim->now_us;
    canary->replies_left = is_pipeline(canary->kind) ? 2 : 0;
    canary->has_failed = false;
    if (!is_listener(canary))
        canary->waits_since_us = base_earlier(canary->waits_since_us, sim->now_us);
    if (sim->trace)
        printf("%12llu      canary sends %s\n", (unsigned long long)sim->now_us, canary->name);
    sim_router_on_event(sim, router);
    router_connection_bytes(router->whole, canary->connection, base_builder_bytes(&out));
    base_builder_fini(&out);
}

void canaries_step(struct sim *sim)
{
    for (uint32_t i = 0; i < sim->canaries->count; i++) {
        if (sim->now_us >= sim->canaries->list[i].next_us)
            canary_send(sim, &sim->canaries->list[i]);
    }
}

/* ---- Replies ---- */

uint64_t canary_wait_us(const struct sim *sim, const struct canary *canary, uint64_t from_us)
{
    uint64_t since_us = canary->waits_since_us > from_us ? canary->waits_since_us : from_us;
    return sim->now_us > since_us ? sim->now_us - since_us : 0;
}

/* A router that has lost its subscription invalidates all keys, and names none. That is safe, but no service. */
static bool names_key(const struct resp_reply *push)
{
    return push->type == '>' && memchr(push->bytes.data, '{', push->bytes.size) != NULL;
}

static void note_served(struct sim *sim, struct canary *canary)
{
    uint64_t wait_us = canary_wait_us(sim, canary, 0 /* from_us */);
    struct canary *listener = canary->listener;
    if (sim->trace)
        printf("%12llu      canary has waited %llu us: %s\n", (unsigned long long)sim->now_us,
               (unsigned long long)wait_us, canary->name);
    canary->slow_us += wait_us > CANARY_SLOW_US ? wait_us : 0;
    canary->waits_since_us = BASE_NEVER;
    canary->served_us = sim->now_us;
    if (listener != NULL && listener->served_us < canary->asked_us)
        listener->waits_since_us = base_earlier(listener->waits_since_us, sim->now_us);
}

static void note_failed(struct sim *sim, struct canary *canary, const struct resp_reply *reply)
{
    snprintf(canary->error, sizeof(canary->error), "%.*s", (int)reply->bytes.size,
             (const char *)reply->bytes.data);
    canary->failed_us = sim->now_us;
    canary->has_failed = true;
}

static void pipeline_reply_take(struct sim *sim, struct canary *canary,
                                const struct resp_reply *reply)
{
    uint32_t ignored = canary->kind == CANARY_PIPELINE_HEAD;
    canary->replies_left--;
    if (reply->type == '-' && canary->replies_left >= ignored)
        note_failed(sim, canary, reply);
    if (reply->type == '-' && canary->replies_left < 1 - ignored)
        canary->second_failed_us = sim->now_us;
    if (canary->replies_left == ignored && !canary->has_failed)
        note_served(sim, canary);
    if (canary->replies_left == 0)
        canary->next_us = sim->now_us + sim_draw(sim, 1, PAUSE_US_MAX);
}

static void reply_take(struct sim *sim, struct canary *canary, const struct resp_reply *reply)
{
    if (is_pipeline(canary->kind)) {
        pipeline_reply_take(sim, canary, reply);
    } else if (reply->type == '-') {
        note_failed(sim, canary, reply);
        canary->next_us = sim->now_us + PAUSE_US_MAX / 10;
    } else if (!is_listener(canary)) {
        note_served(sim, canary);
        canary->next_us =
            sim->now_us +
            sim_draw(sim, 1, canary->kind == CANARY_LARGE_SET ? LARGE_PAUSE_US_MAX : PAUSE_US_MAX);
    } else if (canary->kind == CANARY_BLPOP) {
        note_served(sim, canary);
        canary->next_us = sim->now_us;
    } else if (names_key(reply)) {
        note_served(sim, canary);
    }
}

bool canaries_act(struct sim *sim, struct sim_router *router, const struct router_action *action)
{
    struct canary *canary = sim->canaries->list;
    while (canary->router != router->index || canary->connection != action->connection) {
        canary++;
        TORC_ASSERT(canary < sim->canaries->list + sim->canaries->count);
    }
    /* A subscriber that may have missed a message is closed. It connects again, and its wait goes on. */
    if (action->type == ROUTER_CLOSE && canary->kind == CANARY_SUBSCRIBE) {
        canary->connection = NO_CONNECTION;
        canary->next_us = sim->now_us;
        return false;
    }
    if (action->type == ROUTER_CLOSE)
        sim_fail(sim, "resp", "the router closes the connection of %s", canary->name);
    if (action->type != ROUTER_WRITE)
        return false;
    for (struct base_bytes rest = action->bytes; rest.size > 0;) {
        struct resp_reply reply;
        size_t size;
        if (resp_read(rest, &reply, &size) != RESP_WHOLE)
            sim_fail(sim, "resp", "%s gets bytes that are no reply", canary->name);
        reply_take(sim, canary, &reply);
        rest = base_bytes_of(rest.data + size, rest.size - size);
    }
    return router_connection_written(router->whole, action->connection);
}
