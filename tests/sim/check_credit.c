/*
 * Checks that a router sends a leader no more requests than the leader takes
 * (docs/understand/messages.md, "Credit"). Otherwise a busy leader's memory grows without a limit.
 * router/courier/send.c keeps this rule.
 *
 * Credits are totals, counted per group and per life of the leader.
 */
#include <string.h>

#include "tests/sim/checks.h"
#include "tests/sim/sim.h"
#include "lib/wire/bundle.h"

static struct sim_credit *credit_of(struct sim *sim, struct sim_router *router, uint32_t node,
                                    uint32_t incarnation, uint32_t group)
{
    if (node == 0 || node > sim->options.nodes || group > sim->group_last)
        sim_fail(sim, "credit", "router %u gets credit from an unknown node %u or group %u",
                 router->index + 1, node, group);
    struct sim_credit *credit = &router->credits[node - 1][group];
    if (credit->incarnation < incarnation)
        *credit = (struct sim_credit){.incarnation = incarnation};
    return credit;
}

static void note_credit(struct sim *sim, struct sim_router *router,
                        const struct wire_envelope *envelope, uint32_t group, uint64_t most)
{
    struct sim_credit *credit =
        credit_of(sim, router, envelope->node, envelope->incarnation, group);
    if (credit->incarnation == envelope->incarnation && most > credit->most)
        credit->most = most;
}

void check_credit_heard(struct sim *sim, struct sim_router *router,
                        const struct wire_envelope *envelope)
{
    const ProtobufCMessage *body;
    if (envelope->type == WIRE_TYPE_WELCOME &&
        wire_body_read(sim->arena, envelope, &body) == TORC_OK) {
        const Torc__Wire__Welcome *welcome = (const Torc__Wire__Welcome *)body;
        note_credit(sim, router, envelope, welcome->group, welcome->credit);
    }
    if (!wire_type_has_replies(envelope->type))
        return;
    struct wire_bundle bundle = check_codec_bundle(sim, envelope);
    struct base_bytes answers;
    const Torc__Wire__Reply *reply;
    while ((reply = wire_bundle_next_reply(&bundle, &answers)) != NULL)
        note_credit(sim, router, envelope, reply->group, reply->credit);
}

void check_credit_used(struct sim *sim, struct sim_router *router,
                       const struct wire_envelope *envelope)
{
    struct wire_bundle bundle = check_codec_bundle(sim, envelope);
    struct base_bytes requests;
    const Torc__Wire__Request *request;
    while ((request = wire_bundle_next_request(&bundle, &requests)) != NULL) {
        const struct sim_credit *credit =
            credit_of(sim, router, envelope->to_node, envelope->to_incarnation, request->group);
        uint64_t last = request->sequence + request->request_count - 1;
        if (credit->incarnation == envelope->to_incarnation && last > credit->most)
            sim_fail(
                sim, "credit",
                "router %u sends request number %llu to node %u, which takes numbers up to %llu",
                router->index + 1, (unsigned long long)last, envelope->to_node,
                (unsigned long long)credit->most);
    }
}
