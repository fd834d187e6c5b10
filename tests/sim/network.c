#include "tests/sim/network.h"

#include <string.h>

#include "lib/base/assert.h"
#include "tests/sim/checks.h"
#include "tests/sim/faults.h"
#include "tests/sim/recording.h"
#include "tests/sim/sim.h"
#include "lib/wire/bundle.h"

enum {
    /* Per mille of messages between leaders about vnodes, while a fault slows them down. */
    NETWORK_MOVES_LATE = 500,
    NETWORK_MOVE_US_MAX = 2000000,
    NETWORK_STRAGGLER_FACTOR = 50,
    NETWORK_MAPS_FACTOR = 8,
    NETWORK_LATE_US_MAX = 8000000,
    NETWORK_BURST_SIZE = 16 << 10,
    NETWORK_BREAK_PER_MILLE = 50, /* Answers into a partition that end the connection. */
};

uint64_t sim_route(uint32_t place, uint32_t life)
{
    return (uint64_t)(place + 1) << 32 | life;
}

void network_unref(struct sim *sim, struct sim_packet *packet)
{
    if (--packet->copies == 0)
        base_free(sim->allocator, packet, sizeof(*packet) + packet->size);
}

/* Between a guarded node and its witness, messages always arrive, unchanged. */
static bool is_guarded(const struct sim *sim, const struct sim_head *head)
{
    uint32_t host = sim->guard.host, witness = sim->guard.witness;
    return sim->now_us < sim->guard.until_us && ((head->from == host && head->to == witness) ||
                                                 (head->from == witness && head->to == host));
}

static bool is_calm(const struct sim *sim)
{
    return sim->healed || !sim->born || sim->now_us < sim->quiet_until_us;
}

/* While the cluster is born, no message is lost. Unless the run has the fault `birth`, none is late
 * either. */
static bool is_prompt(const struct sim *sim)
{
    return is_calm(sim) && (sim->born || !sim_has(sim, SIM_FAULT_birth));
}

/* Decides whether a message is held up by itself. Maps are rare, so they are held up more often: an
 * old map should sometimes arrive after a newer one. */
static bool straggles(struct sim *sim, uint8_t type)
{
    if (is_prompt(sim) || !sim_has(sim, SIM_FAULT_stragglers))
        return false;
    uint32_t chance = sim->options.stragglers;
    return sim_chance(sim, type == WIRE_TYPE_MAP ? NETWORK_MAPS_FACTOR * chance : chance);
}

/* Returns when a message arrives. Links keep the order of their messages, apart from those that a
 * fault holds up. */
static uint64_t arrival_us(struct sim *sim, const struct sim_packet *packet, uint8_t type)
{
    const struct sim_head *head = &packet->head;
    const struct sim_options *options = &sim->options;
    struct sim_link *link = &sim->links[head->from][head->to];
    uint64_t delay = sim_draw(sim, options->delay_us_min, options->delay_us_max) + link->slow_us;
    bool calm = is_calm(sim);
    if (is_guarded(sim, head))
        return packet->left_us + sim_draw(sim, options->delay_us_min, options->delay_us_max);
    if (sim->next_delay_us > 0) {
        delay += sim->next_delay_us;
        sim->next_delay_us = 0;
        return packet->left_us + delay;
    }
    if (type == WIRE_TYPE_MOVE && sim_has(sim, SIM_FAULT_handovers) && !calm &&
        sim_chance(sim, sim->now_us < sim->moves.slow_until_us ? NETWORK_MOVES_LATE
                                                               : NETWORK_MOVES_LATE / 5)) {
        uint64_t held_us = sim_draw(sim, 0, NETWORK_MOVE_US_MAX);
        check_clock_held(sim, held_us);
        return packet->left_us + delay + held_us;
    }
    if (straggles(sim, type)) {
        /* A few arrive only after their sender has given up. */
        sim_happened(sim, SIM_FAULT_stragglers);
        return packet->left_us + sim_draw(sim, delay,
                                          sim_chance(sim, 50) ? NETWORK_LATE_US_MAX
                                                              : delay * NETWORK_STRAGGLER_FACTOR);
    }
    uint64_t at_us = packet->left_us + delay;
    if (type == WIRE_TYPE_BEACON)
        return at_us;
    if (at_us >= link->last_us)
        return link->last_us = at_us;
    if (calm || !sim_has(sim, SIM_FAULT_reorder))
        return link->last_us;
    sim_happened(sim, SIM_FAULT_reorder);
    return at_us;
}

/* When a packet that is sent now has passed the queue that all links share. TCP fills that queue at once with
 * a window of a large message, and keeps it full until the message ends. */
static uint64_t switch_passed_us(const struct sim *sim)
{
    uint64_t at_us =
        base_earlier(sim->bandwidth.switch_until_us, sim->now_us + sim->options.switch_us);
    return at_us > sim->now_us ? at_us : sim->now_us;
}

/* Puts the message into the queue of its link. False: the queue is full. */
static bool enqueue(struct sim *sim, struct sim_packet *packet, uint8_t type)
{
    uint64_t *until_us = &sim->queued_until_us[packet->head.from][packet->head.to];
    packet->left_us = switch_passed_us(sim);
    if (packet->head.from < SIM_NODES_MAX && packet->head.to < SIM_NODES_MAX)
        check_clock_held(sim, packet->left_us - sim->now_us);
    if (sim->options.link_rate == 0 || type == WIRE_TYPE_BEACON)
        return true;
    if (*until_us > sim->now_us + NETWORK_QUEUE_US_MAX)
        return false;
    *until_us = (*until_us > sim->now_us ? *until_us : sim->now_us) +
                packet->size * 1000000 / sim->options.link_rate;
    if (*until_us > packet->left_us)
        packet->left_us = *until_us;
    if (packet->size >= NETWORK_BURST_SIZE && *until_us > sim->bandwidth.switch_until_us)
        sim->bandwidth.switch_until_us = *until_us;
    return true;
}

static bool is_lost(struct sim *sim, const struct sim_head *head)
{
    const struct sim_link *link = &sim->links[head->from][head->to];
    if (sim_chance(sim, link->loss)) {
        sim_happened(sim, SIM_FAULT_lossy_links);
        return true;
    }
    if (!sim_has(sim, SIM_FAULT_loss) || !sim_chance(sim, sim->options.loss))
        return false;
    sim_happened(sim, SIM_FAULT_loss);
    return true;
}

/* Damages, loses or doubles a message. Sets the number of copies that arrive. */
static void mistreat(struct sim *sim, struct sim_packet *packet)
{
    if (packet->size > 0 && sim_has(sim, SIM_FAULT_damage) && sim_chance(sim, 5)) {
        packet->head.damaged = true;
        packet->bytes[sim_draw(sim, 0, packet->size - 1)] ^= (uint8_t)(1u << sim_draw(sim, 0, 7));
        sim_happened(sim, SIM_FAULT_damage);
    }
    if (is_lost(sim, &packet->head)) {
        packet->copies = 0;
    } else if (sim_has(sim, SIM_FAULT_duplicates) && sim_chance(sim, sim->options.duplicates)) {
        packet->copies = 2;
        sim_happened(sim, SIM_FAULT_duplicates);
    }
}

void network_send(struct sim *sim, struct sim_head head, struct base_bytes bytes)
{
    sim->coverage->messages++;
    check_codec(sim, bytes);
    sim_note(sim, base_hash_seeded(bytes, sim->now_us ^ (uint64_t)head.from << 48 ^
                                              (uint64_t)head.to << 56));
    struct sim_packet *packet = base_alloc(sim->allocator, sizeof(*packet) + bytes.size);
    packet->head = head;
    packet->size = bytes.size;
    packet->taken = 0;
    packet->is_dropped = false;
    memcpy(packet->bytes, bytes.data, bytes.size);
    packet->copies =
        enqueue(sim, packet, bytes.data[5]) && partial_fault_carries(sim, packet, bytes.data[5]);
    if (packet->copies > 0 && !is_calm(sim) && !is_guarded(sim, &head))
        mistreat(sim, packet);
    sim_trace(sim, packet->copies == 0 ? "lost" : "send", head.from, head.to, bytes.data[5],
              bytes.size);
    sim_trace_message(sim, &head, bytes);
    sim->coverage->messages_lost += packet->copies == 0;
    if (packet->copies == 0) {
        sim->next_delay_us = 0;
        base_free(sim->allocator, packet, sizeof(*packet) + packet->size);
        return;
    }
    for (uint32_t i = 0, count = packet->copies; i < count; i++)
        sim_push(sim, (struct sim_event){.at_us = arrival_us(sim, packet, bytes.data[5]) +
                                                  messages_delay_us(sim, &head, bytes),
                                         .type = SIM_PACKET,
                                         .place = head.to,
                                         .packet = packet});
}

static void count_delivered(struct sim *sim, const struct sim_head *head,
                            const struct wire_envelope *envelope)
{
    if (bandwidth_is_calm(&sim->options))
        check_bandwidth_arrived(sim, head, envelope);
    bool carries = wire_type_has_requests(envelope->type) ||
                   wire_type_has_replies(envelope->type) || envelope->type == WIRE_TYPE_CONSENSUS;
    sim->coverage->messages_delivered++;
    sim->coverage->messages_with_operations += carries && envelope->payload.size > 0;
}

static void give_to_node(struct sim *sim, struct sim_packet *packet,
                         const struct wire_envelope *envelope)
{
    struct sim_host *host = &sim->hosts[packet->head.to];
    uint64_t route = packet->head.to_route;
    if (host->node == NULL || (route != 0 && route != sim_route(packet->head.to, host->life)))
        return;
    count_delivered(sim, &packet->head, envelope);
    if (host_receive(sim, host, &packet->head, envelope))
        check_delivery(sim, packet, envelope, host->life, host->superblock.incarnation);
}

static void give_to_router(struct sim *sim, struct sim_packet *packet,
                           const struct wire_envelope *envelope)
{
    struct sim_router *router = &sim->routers[packet->head.to - SIM_NODES_MAX];
    if (packet->head.to_route != sim_route(packet->head.to, router->life))
        return;
    count_delivered(sim, &packet->head, envelope);
    if (sim_router_receive(sim, router, &packet->head, envelope))
        check_delivery(sim, packet, envelope, router->life, router->life);
}

void network_deliver(struct sim *sim, struct sim_packet *packet)
{
    if ((sim->cut[packet->head.from][packet->head.to] && !is_guarded(sim, &packet->head)) ||
        packet->is_dropped || recover_drops(sim, &packet->head) ||
        messages_drop(sim, &packet->head, packet->bytes[5]) ||
        fault_delays_handshake(sim, &packet->head, packet->bytes[5])) {
        sim->coverage->messages_lost++;
        sim_trace(sim, "cut", packet->head.to, packet->head.from, packet->bytes[5], packet->size);
        return;
    }
    struct wire_envelope envelope;
    enum torc_status status =
        wire_envelope_read(base_bytes_of(packet->bytes, packet->size), &envelope);
    if ((status != TORC_OK) != packet->head.damaged)
        sim_fail(sim, "codec", "place %u sent a message that is %s and reads as: %s",
                 packet->head.from, packet->head.damaged ? "damaged" : "whole",
                 torc_status_text(status));
    if (packet->head.damaged)
        return;
    if (packet->head.to < SIM_NODES_MAX)
        give_to_node(sim, packet, &envelope);
    else if (packet->head.to != SIM_TOOL)
        give_to_router(sim, packet, &envelope);
    else if (sim->options.narrowing.partial)
        partial_verdict_receive(sim, &envelope);
    else if (recording_has_route(packet->head.to_route))
        recording_receive(sim, &packet->head, &envelope);
    else
        tool_receive(sim, &packet->head, &envelope);
}

/* The node forgets which messages of a closed route it has seen. That is safe because a new connection repeats no message
 * of the old one. Messages that the node has not read yet may still arrive, unless `drops_all`. */
static void end_connection(struct sim *sim, const struct sim_head *answer, bool drops_all)
{
    for (size_t i = 0; i < sim->heap_count; i++) {
        struct sim_packet *packet = sim->heap[i].type == SIM_PACKET ? sim->heap[i].packet : NULL;
        if (packet == NULL)
            continue;
        const struct sim_head *head = &packet->head;
        bool asks = !head->on_dealer && head->to == answer->from && head->route == answer->to_route;
        bool answers = head->from == answer->from && head->to_route == answer->to_route;
        packet->is_dropped |= drops_all ? asks || answers : asks && packet->taken != 0;
    }
}

bool network_route_has_ended(struct sim *sim, const struct sim_head *answer)
{
    uint32_t to = answer->to;
    if (to >= SIM_TOOL)
        return false;
    bool is_router = to >= SIM_NODES_MAX;
    uint32_t life = is_router ? sim->routers[to - SIM_NODES_MAX].life : sim->hosts[to].life;
    bool has_exited =
        answer->to_route != sim_route(to, life) || (!is_router && sim->hosts[to].node == NULL);
    /* Across a cut link the node learns nothing of an exit, but its connection times out sooner or later. */
    bool is_cut = sim->cut[answer->from][to] || sim->cut[to][answer->from];
    if (is_cut ? !is_router || !sim_driver_chance(sim, NETWORK_BREAK_PER_MILLE) : !has_exited)
        return false;
    end_connection(sim, answer, is_cut /* drops_all */);
    sim->coverage->routes_closed += has_exited;
    sim->coverage->routes_broken += !has_exited;
    sim_trace(sim, "route closed", answer->from, to, (uint32_t)answer->to_route, 0);
    return true;
}

void network_drop_queues(struct sim *sim, uint32_t place)
{
    for (size_t i = 0; i < sim->heap_count; i++) {
        struct sim_packet *packet = sim->heap[i].type == SIM_PACKET ? sim->heap[i].packet : NULL;
        if (packet == NULL || packet->left_us <= sim->now_us ||
            (packet->head.from != place && packet->head.to != place))
            continue;
        packet->is_dropped = true;
        sim->queued_until_us[packet->head.from][packet->head.to] = 0;
        sim->links[packet->head.from][packet->head.to].last_us = 0;
    }
}

/* Also forgets when the last messages of slow links arrive, so that they hold up nothing after
 * them. This is what new connections do. */
void network_heal(struct sim *sim)
{
    /* No connection breaks in a calm run. A heartbeat that passed a queued entry would prove that entry lost. */
    if (bandwidth_is_calm(&sim->options))
        return;
    memset(sim->cut, 0, sizeof(sim->cut));
    memset(sim->links, 0, sizeof(sim->links));
}
