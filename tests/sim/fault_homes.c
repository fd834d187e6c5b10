/*
 * With --hot-keys, aims at the requests that use a reply row (docs/understand/hot-keys.md): the reads and commits of a
 * home, and the recalls of an origin. A handover lasts for milliseconds, so faults at random times would rarely meet one.
 * Each of these faults happens only in runs that have the kind of fault to which it belongs.
 */
#include "lib/base/hash.h"
#include "lib/base/key.h"
#include "router/connection/remote.h"
#include "tests/sim/faults.h"
#include "tests/sim/sim.h"

enum {
    /* An origin recalls after 0.5 s. So a pause or a delay is often longer, and sometimes too short. */
    LATE_US_MIN = 300000,
    LATE_US_MAX = 1200000,
    FAULTS_PER_MILLE = 8,
    MESSAGES_FAULTS_PER_MILLE = 120, /* Runs with --messages have far fewer handovers. */
    HOMES_PER_MILLE = 100,
};

static bool uses_reply_row(const struct wire_request *request)
{
    static const char prefix[] = "replies:";
    struct wire_op op;
    for (size_t cursor = 0; wire_op_next(request, &cursor, &op);) {
        if (base_key_is_code(op.key) && op.key.size > BASE_KEY_HEAD_SIZE + strlen(prefix) &&
            memcmp(op.key.data + BASE_KEY_HEAD_SIZE, prefix, strlen(prefix)) == 0)
            return true;
    }
    return false;
}

/* A dozen clients rarely have two conflicts in a row. So the router also hears that the other one is the home of keys that
 * it writes, without that one knowing. The two may then even hand the same key to each other. */
static void home_announce(struct sim *sim, const struct sim_router *router,
                          const struct wire_request *request)
{
    const struct router *other = sim->routers[1 - router->index].whole;
    struct base_builder words = base_builder_empty(sim->allocator);
    uint8_t word[sizeof(uint64_t)];
    struct wire_op op;
    for (size_t cursor = 0; wire_op_next(request, &cursor, &op);) {
        base_put_le64(word, base_hash(op.key));
        router_remote_word_append(&words, base_bytes_of(word, sizeof(word)));
    }
    if (other != NULL)
        router->whole->dispatcher->take(
            router->whole, &(struct router_remote){.type = ROUTER_REMOTE_HOME,
                                                   .router = other->first_id,
                                                   .value = UINT64_MAX - sim->now_us / 1000000,
                                                   .words = base_builder_bytes(&words)});
    base_builder_fini(&words);
}

void fault_homes_meet_request(struct sim *sim, struct sim_router *router,
                              const struct wire_request *request)
{
    const struct sim_options *options = &sim->options;
    if ((!options->narrowing.hot_keys && !options->has_homes) || sim->healed ||
        sim->now_us < sim->quiet_until_us)
        return;
    bool is_aimed_at = uses_reply_row(request);
    if (!is_aimed_at && wire_request_writes(request) && sim_chance(sim, HOMES_PER_MILLE))
        home_announce(sim, router, request);
    if (!is_aimed_at || messages_are_planned(sim) ||
        !sim_chance(sim, options->has_homes ? MESSAGES_FAULTS_PER_MILLE : FAULTS_PER_MILLE))
        return;
    uint64_t kind = sim_draw(sim, 0, 2);
    if (kind == 0 && sim_has(sim, SIM_FAULT_routers)) {
        uint64_t soon_us = sim_draw(sim, 1, 3 * options->delay_us_max + options->sync_us_max);
        sim_push(sim, (struct sim_event){.at_us = sim->now_us + soon_us,
                                         .type = SIM_ROUTER_DIES,
                                         .place = router->index});
        sim->coverage->routers_died_in_handovers++;
    } else if (kind == 1 && sim_has(sim, SIM_FAULT_pauses)) {
        router->pause_us = sim_draw(sim, LATE_US_MIN, LATE_US_MAX);
        sim_trace(sim, "pause", SIM_NODES_MAX + router->index, router->life, router->pause_us, 0);
        sim->coverage->routers_paused_in_handovers++;
    } else if (kind == 2 && sim_has(sim, SIM_FAULT_stragglers)) {
        sim->next_delay_us = sim_draw(sim, LATE_US_MIN, LATE_US_MAX);
    }
}
