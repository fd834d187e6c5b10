/*
 * router/courier/leader -- finds the leader of a group with HELLO and WELCOME, and notices when it is lost.
 */
#include "router/courier/courier_int.h"

#include "lib/base/assert.h"
#include "lib/base/version.h"
#include "router/courier/claims.h"
#include "router/courier/outbox.h"
#include "router/courier/state.h"
#include "router/courier/waits.h"

enum {
    PROBE_ROUNDS_PER_STEP = 8, /* After so many rounds the pause between them grows by probe_ms. */
    HINT_PAUSE_US = 10 * 1000, /* Between two HELLOs to a node that other nodes name as leader. */
    DELAY_MS_MIN = 25,         /* A shorter delay is no sign of a queue. */
};

void router_leader_give_up_copies(struct router_courier *courier, struct router_group *group,
                                  uint64_t sent_until_us)
{
    struct router_request *request = NULL;
    for (struct router_request *at = group->sent.first;
         at != NULL && at->sent_at_us <= sent_until_us; at = at->next)
        request = at;
    while (request != NULL) { /* The newest first, so that the oldest ends up in front. */
        struct router_request *earlier = request->previous;
        router_request_enter(courier, request, ROUTER_REQUEST_WAITING, group);
        router_request_list_put_first(&group->waiting, request);
        request->in_doubt = true;
        request->reason = "the leader did not answer";
        request = earlier;
    }
}

static void leader_answered(struct router_courier *courier, struct router_group *group)
{
    group->silent_since_us = group->answered_us = courier->now_us;
    group->given_up_us = group->asked_us = 0;
    group->is_refused = false;
}

static void leader_set(struct router_courier *courier, struct router_group *group, uint32_t leader)
{
    router_leader_give_up_copies(courier, group, UINT64_MAX);
    if (leader != ROUTER_NO_LEADER)
        courier->counters.leader_changes++;
    group->leader = leader;
    group->led_us = courier->now_us;
    group->asked_us = 0;
    group->probe_rounds = 0;
    group->is_handed_over = false;
    group->probe_at_us = group->probed_us == 0 ? 0 : group->probed_us + HINT_PAUSE_US;
    router_lanes_change_leader(group);
    group->delay = (struct base_delay){0};
    group->resend_us = (uint64_t)courier->config.resend_ms * 1000;
    group->silent_since_us = courier->now_us;
}

/* A successor needs only a few syncs, and no timeout. So after a handover the first pauses are short. */
static uint64_t probe_pause_ms(const struct router_courier *courier,
                               const struct router_group *group)
{
    uint64_t steps = 1 + group->probe_rounds / PROBE_ROUNDS_PER_STEP;
    uint64_t pause_ms =
        base_earlier(courier->config.probe_ms * steps, courier->config.probe_max_ms);
    return group->is_handed_over && steps == 1 ? base_earlier(pause_ms, HINT_PAUSE_US / 1000)
                                               : pause_ms;
}

/* Asks a node that another node named as leader. Gives it one pause to answer before all replicas
 * are asked. */
static void follow_hint(struct router_courier *courier, struct router_group *group, uint32_t node)
{
    uint32_t index = router_group_replica(group, node);
    if (index == ROUTER_NO_LEADER || index == group->leader)
        return;
    struct router_replica *replica = &group->replicas[index];
    if (replica->hello_at_us != 0 && courier->now_us - replica->hello_at_us < HINT_PAUSE_US)
        return;
    replica->hello_wanted = true;
    if (group->leader == ROUTER_NO_LEADER && group->probe_at_us <= courier->now_us)
        group->probe_at_us =
            courier->now_us +
            base_earlier(probe_pause_ms(courier, group), courier->config.probe_ms) * 1000;
}

/* Notes the incarnation of a message's sender. A higher one means that the node has restarted, and
 * lost the requests that were sent to it. False: the message is from before a restart. */
static bool incarnation_note(struct router_courier *courier, struct router_group *group,
                             uint32_t index, uint32_t incarnation)
{
    struct router_replica *replica = &group->replicas[index];
    if (incarnation < replica->incarnation)
        return false;
    if (incarnation > replica->incarnation) {
        replica->incarnation = incarnation;
        replica->incarnation_us = courier->now_us;
        replica->sequence = 0;
        replica->credit = replica->write_credit = 0;
        replica->echo_us = 0;
        if (group->leader == index)
            leader_set(courier, group, ROUTER_NO_LEADER);
    }
    return true;
}

void router_group_update(struct router_courier *courier, struct router_group *group,
                         const struct router_map_group *row)
{
    struct router_group old = *group;
    group->replica_count = row->replica_count;
    group->voter_count = row->voter_count;
    group->claimed_voters = 0;
    group->leader = ROUTER_NO_LEADER;
    for (uint32_t i = 0; i < row->replica_count; i++) {
        uint32_t before = router_group_replica(&old, row->nodes[i]);
        struct router_replica replica = {0};
        if (before != ROUTER_NO_LEADER && before < old.replica_count)
            replica = old.replicas[before];
        replica.node = row->nodes[i];
        replica.peer =
            router_courier_node_peer(courier, router_map_node_find(courier->map, replica.node));
        group->replicas[i] = replica;
        if (before != ROUTER_NO_LEADER && before == old.leader)
            group->leader = i;
    }
    if (old.leader != ROUTER_NO_LEADER && group->leader == ROUTER_NO_LEADER)
        leader_set(courier, group, ROUTER_NO_LEADER);
}

void router_group_retire(struct router_courier *courier, struct router_group *group)
{
    router_claims_drop(courier, group);
    leader_set(courier, group, ROUTER_NO_LEADER);
}

/* ---- Messages of replicas ---- */

uint32_t router_group_sender(struct router_courier *courier, struct router_group *group,
                             const struct wire_envelope *envelope)
{
    uint32_t index = router_group_replica(group, envelope->node);
    if (index == ROUTER_NO_LEADER ||
        !incarnation_note(courier, group, index, envelope->incarnation)) {
        courier->counters.messages_rejected++;
        return ROUTER_NO_LEADER;
    }
    return index;
}

/* The role of the key may send no requests, so waiting for a leader is in vain. A write whose earlier copy
 * may have run is left to its deadline. */
static void deny_waiting(struct router_courier *courier, struct router_group *group)
{
    const struct router_outcome outcome = {
        .type = ROUTER_REFUSED, .status = TORC_DENIED, .group = group->id};
    router_lanes_flush(courier, group);
    while (group->waiting.first != NULL && !group->waiting.first->in_doubt) {
        courier->counters.refused++;
        router_request_finish(courier, group->waiting.first, &outcome, NULL);
    }
}

/* A HELLO waits behind the requests before it, and its WELCOME behind their answers. So the round trip
 * measures both queues. */
static void echo_take(const struct router_courier *courier, struct router_group *group,
                      uint32_t index, const Torc__Wire__Welcome *welcome)
{
    struct router_replica *replica = &group->replicas[index];
    if (welcome->echo_us <= replica->echo_us || welcome->echo_us > courier->now_us)
        return;
    replica->echo_us = welcome->echo_us;
    uint64_t delay_ms = (courier->now_us - welcome->echo_us) / 1000 + welcome->delay_ms;
    if (index == group->leader && delay_ms >= DELAY_MS_MIN)
        base_delay_note(&group->delay, courier->now_us / 1000, delay_ms);
}

/* A process that answers a HELLO from after the first message of another is the newer one, whatever its number. The
 * other has run on a copy of the node's directory, whose starts count too (docs/understand/node.md#older-copies-of-a-disk). */
static void copy_forget(struct router_group *group, const struct wire_envelope *envelope,
                        const Torc__Wire__Welcome *welcome)
{
    uint32_t index = router_group_replica(group, envelope->node);
    if (index != ROUTER_NO_LEADER && envelope->incarnation < group->replicas[index].incarnation &&
        welcome->echo_us > group->replicas[index].incarnation_us)
        group->replicas[index].incarnation = 0;
}

void router_group_welcome(struct router_courier *courier, struct router_group *group,
                          const struct wire_envelope *envelope, const Torc__Wire__Welcome *welcome)
{
    copy_forget(group, envelope, welcome);
    uint32_t index = router_group_sender(courier, group, envelope);
    if (index == ROUTER_NO_LEADER)
        return;
    struct router_replica *replica = &group->replicas[index];
    router_replica_take_credit(replica, welcome->credit);
    echo_take(courier, group, index, welcome);
    router_waits_welcome(courier, group, replica, welcome->waits);
    group->is_refused |= welcome->status == TORC_FULL;
    if (welcome->status == TORC_DENIED)
        deny_waiting(courier, group);
    if (welcome->status == TORC_UNSUPPORTED) /* Its MAP tells that it has an access record. */
        courier->map_ask_node = envelope->node;
    /* A new leader that does not serve yet sends no stamp. Without any stamp no request can get its
     * last time. */
    bool knows_time = welcome->stamp != 0 || group->stamp != 0;
    if (welcome->leader_node != envelope->node || !knows_time) {
        if (group->leader == index)
            leader_set(courier, group, ROUTER_NO_LEADER);
        router_group_note_clock(courier, group, welcome->clock, 0);
        follow_hint(courier, group, welcome->leader_node);
        return;
    }
    group->request_time_max_ms = welcome->request_time_max_ms;
    /* A leader that was replaced without noticing has an older clock than the newest answer. */
    if (group->leader != index && welcome->clock >= group->clock)
        leader_set(courier, group, index);
    if (group->leader == index)
        leader_answered(courier, group);
    router_group_note_clock(courier, group, welcome->clock,
                            group->leader == index ? welcome->stamp : 0);
}

void router_leader_replied(struct router_courier *courier, struct router_group *group,
                           const Torc__Wire__Reply *reply)
{
    TORC_ASSERT(group->leader != ROUTER_NO_LEADER);
    if (reply->leader_node != group->replicas[group->leader].node) {
        leader_set(courier, group, ROUTER_NO_LEADER);
        group->is_handed_over = true;
        follow_hint(courier, group, reply->leader_node);
        return;
    }
    leader_answered(courier, group);
    group->probe_rounds = 0;
    group->resend_us = (uint64_t)courier->config.resend_ms * 1000;
}

/* ---- Asking ---- */

BASE_COUNTER(router_courier_counters, probes, "hellos", TOTAL, "messages",
             "Messages that ask a replica which node leads its shard.");

void router_hello_send(struct router_courier *courier, struct router_group *group,
                       struct router_replica *replica)
{
    Torc__Wire__Hello hello = TORC__WIRE__HELLO__INIT;
    hello.group = group->id;
    hello.level_min = TORC_LEVEL_SERVED;
    hello.level_max = TORC_LEVEL_MAX;
    hello.map_version = courier->map->version;
    hello.sequence = replica->sequence;
    hello.sent_us = courier->now_us;
    hello.explain_ms = courier->waits.explain_ms;
    hello.sends_reports = courier->config.sends_reports;
    hello.key = router_courier_public_key(&courier->config);
    hello.knows_access = router_courier_knows_access(courier);
    replica->hello_wanted = false;
    replica->hello_at_us = courier->now_us;
    if (group->asked_us == 0 && group->leader != ROUTER_NO_LEADER &&
        replica == &group->replicas[group->leader])
        group->asked_us = courier->now_us;
    courier->counters.probes++;
    router_outbox_flush(courier, replica->peer); /* Overtaken requests would count as lost. */
    router_courier_send(courier, replica->peer, replica->node, WIRE_TYPE_HELLO, &hello.base);
}

/* The pause after a round. It grows with the number of rounds, up to probe_max_ms. A random part of
 * up to a fourth is added, so that routers do not all ask at the same time. */
static uint64_t probe_pause_us(struct router_courier *courier, const struct router_group *group)
{
    uint64_t pause_ms = probe_pause_ms(courier, group);
    return pause_ms * 1000 + base_prng_range(&courier->prng, 0, pause_ms * 250);
}

void router_leader_probe(struct router_courier *courier, struct router_group *group)
{
    if (courier->now_us >= group->probe_at_us) {
        for (uint32_t i = 0; i < group->replica_count; i++)
            group->replicas[i].hello_wanted = true;
        group->probed_us = courier->now_us;
        group->probe_at_us = courier->now_us + probe_pause_us(courier, group);
        group->probe_rounds++;
    }
    router_courier_wake(courier, group->probe_at_us);
}
