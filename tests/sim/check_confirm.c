/*
 * Checks the rules of reads that routers confirm (docs/understand/reads.md#reads-in-one-round-trip). shard/leader/service_claim.c,
 * shard/node/core/confirm.c and router/courier/claims.c keep them.
 *
 * A broken rule gives a stale read only if a leader is deposed at the right moment, which few runs bring about. So this
 * checker looks at each claim, each confirmation, and each answer that a router uses.
 */
#include "lib/base/assert.h"
#include "lib/wire/owed.h"
#include "tests/sim/checks.h"
#include "tests/sim/ledger.h"
#include "tests/sim/protocol.h"
#include "tests/sim/sim.h"

static struct base_bytes confirmations_of(struct sim *sim, const struct wire_envelope *envelope)
{
    if (envelope->type != WIRE_TYPE_REPLIES)
        return base_bytes_of(NULL, 0);
    const Torc__Wire__Replies *body =
        (const Torc__Wire__Replies *)check_codec_bundle(sim, envelope).body;
    return base_bytes_of(body->confirmations.data, body->confirmations.len);
}

/* ---- The leader ---- */

static bool names_voters(const struct wire_claim *claim, const struct consensus_members *members)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < members->count; i++) {
        if (members->list[i].voter && !wire_claim_has_voter(claim, members->list[i].replica))
            return false;
        count += members->list[i].voter;
    }
    return count == claim->voter_count;
}

bool check_confirm_claim(struct sim *sim, const struct sim_host *host,
                         const Torc__Wire__Reply *reply, struct wire_claim *ret_claim)
{
    uint32_t group = reply->group;
    struct consensus_info info;
    if (reply->claim.len == 0)
        return false;
    if (wire_claim_read(base_bytes_of(reply->claim.data, reply->claim.len), ret_claim) != TORC_OK)
        sim_fail(sim, "confirm", "group %u: the claim of node %u does not decode", group, host->id);
    if (!shard_node_replica_info(host->node, group, &info) || info.role != CONSENSUS_LEADER)
        return true; /* It stepped down in this turn. */
    if (!base_generation_equal(info.generation, ret_claim->generation) || !info.serving)
        sim_fail(sim, "confirm", "group %u: node %u claims a generation whose barrier it lacks",
                 group, host->id);
    sim->coverage->claims_amid_a_change += info.changing;
    /* It may have proposed a change later in this turn. */
    if (ledger_follows(sim, group) &&
        !names_voters(ret_claim, shard_node_members(host->node, group)) &&
        !(info.changing &&
          names_voters(ret_claim, ledger_decided_members(sim->ledger, group, info.decided))))
        sim_fail(sim, "confirm", "group %u: node %u names other voters than it counts", group,
                 host->id);
    return true;
}

/* ---- The voters ---- */

static void check_voter(struct sim *sim, const struct sim_host *host,
                        const struct wire_confirmation *said)
{
    if (host->identity != SIM_GENUINE || (host->damaged_groups >> said->group & 1) != 0)
        sim_fail(sim, "confirm", "S10: group %u: node %u, which lost part of its log, confirms",
                 said->group, host->id);
    if (!ledger_follows(sim, said->group))
        return;
    const struct ledger_replica *replica = ledger_replica(sim->ledger, said->group, host->index);
    if (replica != NULL && replica->id == said->replica &&
        sim_protocol_of(sim, said->group)->compare(said->generation, replica->promise_synced) < 0)
        sim_fail(sim, "confirm", "S5: group %u: node %u confirms a generation that it has left",
                 said->group, host->id);
}

void check_confirm_sent(struct sim *sim, const struct sim_host *host,
                        const struct wire_envelope *envelope)
{
    struct base_bytes rest = confirmations_of(sim, envelope);
    for (struct wire_confirmation said; wire_confirmation_next(&rest, &said);) {
        if (said.replica != 0)
            check_voter(sim, host, &said);
    }
}

/* ---- The router ---- */

void check_confirm_asked(struct sim *sim, struct sim_router *router,
                         const struct wire_envelope *envelope)
{
    struct sim_questions *questions = &router->questions;
    if (envelope->type != WIRE_TYPE_REQUESTS)
        return;
    uint64_t question =
        ((const Torc__Wire__Requests *)check_codec_bundle(sim, envelope).body)->question;
    if (question == 0)
        return;
    questions->earlier = check_confirm_question_before(sim, router);
    questions->last = question;
    questions->last_us = sim->now_us;
}

uint64_t check_confirm_question_before(const struct sim *sim, const struct sim_router *router)
{
    const struct sim_questions *questions = &router->questions;
    return questions->last_us < sim->now_us ? questions->last : questions->earlier;
}

void check_confirm_heard(struct sim *sim, struct sim_router *router,
                         const struct wire_envelope *envelope)
{
    struct base_bytes rest = confirmations_of(sim, envelope);
    for (struct wire_confirmation said; wire_confirmation_next(&rest, &said);) {
        TORC_ASSERT(said.group < SIM_GROUPS_MAX);
        struct wire_confirmation *kept =
            &router->questions.confirmations[envelope->node - 1][said.group];
        if (said.replica != 0 && said.question > kept->question)
            *kept = said;
    }
}

/* Counts the claim's voters that have led or followed its generation since the request was first sent. */
static uint32_t count_support(const struct sim_router *router, const struct sim_request *request,
                              const struct router_confirmed *confirmed)
{
    const struct wire_claim *claim = &confirmed->claim;
    uint32_t count = 0;
    for (const uint64_t *voter = claim->voters; voter < claim->voters + claim->voter_count;
         voter++) {
        bool supports = *voter == claim->leader;
        for (uint32_t i = 0; i < SIM_NODES_MAX; i++) {
            const struct wire_confirmation *said =
                &router->questions.confirmations[i][confirmed->group];
            supports |= said->replica == *voter && said->question > request->question_before &&
                        base_generation_equal(said->generation, claim->generation);
        }
        count += supports;
    }
    return count;
}

void check_confirm_used(void *context, struct wire_client_id client,
                        const struct router_confirmed *confirmed)
{
    struct sim *sim = context;
    const struct sim_router *router = &sim->routers[client.high - 1];
    struct base_bytes rest = confirmed->answers;
    for (struct wire_answer answer; wire_answer_read(rest, &answer) == TORC_OK;) {
        TORC_ASSERT(wire_owed_count(answer.number) < router->request_count);
        const struct sim_request *request = &router->requests[wire_owed_count(answer.number)];
        uint32_t count = count_support(router, request, confirmed);
        check_read_leader(sim, confirmed->group, confirmed->claim.generation, request->asked_us);
        if (2 * count <= confirmed->claim.voter_count)
            sim_fail(sim, "confirm",
                     "group %u: router %u uses the answer of node %u to request %llu, which %u of "
                     "%u voters have confirmed",
                     confirmed->group, router->index + 1, confirmed->node,
                     (unsigned long long)answer.number, count, confirmed->claim.voter_count);
        rest = base_bytes_of(rest.data + answer.encoded.size, rest.size - answer.encoded.size);
    }
}
