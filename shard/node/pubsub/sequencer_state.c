/*
 * shard/node/pubsub/sequencer_state -- hands the sessions, the tickets and the stream to the next sequencer.
 */
#include "shard/node/pubsub/sequencer.h"

#include "lib/base/deadline.h"
#include "lib/base/minmax.h"

void shard_sequencer_send_state(struct shard_sequencer *sequencer, uint32_t node,
                                Torc__Wire__Confirm confirm, uint64_t now_ms)
{
    const struct base_allocator *allocator = sequencer->relay->allocator;
    const struct shard_tickets *tickets = &sequencer->tickets;
    Torc__Wire__SequencerState state = TORC__WIRE__SEQUENCER_STATE__INIT;
    Torc__Wire__Relay body = TORC__WIRE__RELAY__INIT;
    size_t sessions_size = (sequencer->count + 1) * sizeof(void *);
    size_t pointers_size = (tickets->count + 1) * sizeof(void *);
    size_t list_size = (tickets->count + 1) * sizeof(Torc__Wire__SequencerState__Ticket);
    Torc__Wire__SequencerState__Ticket *list = base_alloc(allocator, list_size);
    state.sessions = (Torc__Wire__SequencerState__Session **)base_alloc(allocator, sessions_size);
    state.tickets = (Torc__Wire__SequencerState__Ticket **)base_alloc(allocator, pointers_size);
    for (; state.n_sessions < sequencer->count; state.n_sessions++) {
        struct shard_session *session = &sequencer->sessions[state.n_sessions];
        session->state.silent_ms = now_ms - session->heard_ms;
        state.sessions[state.n_sessions] = &session->state;
    }
    for (size_t i = 0; i < tickets->count; i++) {
        list[i] = (Torc__Wire__SequencerState__Ticket)TORC__WIRE__SEQUENCER_STATE__TICKET__INIT;
        list[i].session = tickets->list[i].session;
        list[i].id = tickets->list[i].id;
        list[i].is_granted = tickets->list[i].is_granted;
        list[i].keys =
            (ProtobufCBinaryData){tickets->list[i].keys.size, tickets->list[i].keys.data};
        state.tickets[state.n_tickets++] = &list[i];
    }
    Torc__Wire__SequencerState__Absence absences[CLUSTER_MAP_NODES_MAX],
        *pointers[CLUSTER_MAP_NODES_MAX];
    for (size_t i = 0; i < sequencer->absence_count; i++) {
        const struct shard_absence *absence = &sequencer->absences[i];
        absences[i] =
            (Torc__Wire__SequencerState__Absence)TORC__WIRE__SEQUENCER_STATE__ABSENCE__INIT;
        absences[i].node = absence->node;
        absences[i].excused_incarnation = absence->excused_incarnation;
        absences[i].grace_ms =
            (uint32_t)(absence->grace_until_ms - base_earlier(absence->grace_until_ms, now_ms));
        pointers[state.n_absences++] = &absences[i];
    }
    state.absences = pointers;
    state.keyspace_events = sequencer->keyspace_events;
    if (sequencer->doubt_until_ms != 0)
        state.doubt_ms = base_max(sequencer->doubt_until_ms, now_ms + 1) - now_ms;
    state.first = sequencer->first;
    confirm.state = &state;
    body.step = TORC__WIRE__RELAY__STEP__CONFIRMED;
    body.confirm = &confirm;
    sequencer->send(sequencer->context, (struct shard_publisher_address){.node = node}, &body,
                    base_builder_bytes(&sequencer->stream));
    base_free(allocator, (void *)state.sessions, sessions_size);
    base_free(allocator, (void *)state.tickets, pointers_size);
    base_free(allocator, list, list_size);
}

bool shard_sequencer_take_state(struct shard_sequencer *sequencer,
                                const Torc__Wire__SequencerState *state, struct base_bytes stream,
                                uint64_t now_ms)
{
    bool is_valid = state->n_sessions <= SHARD_SESSIONS_MAX && state->first < UINT64_MAX / 2 &&
                    state->n_absences <= CLUSTER_MAP_NODES_MAX && wire_published_are_whole(stream);
    shard_sequencer_clear(sequencer);
    sequencer->sessions =
        base_array_reserve(sequencer->relay->allocator, sequencer->sessions, &sequencer->capacity,
                           state->n_sessions + 1, sizeof(*sequencer->sessions));
    for (size_t i = 0; is_valid && i < state->n_sessions; i++) {
        const Torc__Wire__SequencerState__Session *given = state->sessions[i];
        struct shard_session *session = &sequencer->sessions[sequencer->count++];
        *session =
            (struct shard_session){.state = *given,
                                   .heard_ms = now_ms - base_earlier(given->silent_ms, now_ms),
                                   .progress_ms = now_ms};
        /* Unknown fields lie in the memory of the message. */
        session->state.base = (ProtobufCMessage)PROTOBUF_C_MESSAGE_INIT(given->base.descriptor);
        is_valid = !given->receives || given->confirmed - state->first <= stream.size;
    }
    for (size_t i = 0; is_valid && i < state->n_tickets; i++) {
        const Torc__Wire__SequencerState__Ticket *ticket = state->tickets[i];
        is_valid = shard_tickets_add(&sequencer->tickets, ticket->session, ticket->id,
                                     base_bytes_of(ticket->keys.data, ticket->keys.len));
        if (is_valid && ticket->is_granted)
            shard_tickets_restore(&sequencer->tickets);
    }
    if (!is_valid) {
        shard_sequencer_clear(sequencer);
        return false;
    }
    for (size_t i = 0; i < state->n_absences; i++) {
        const Torc__Wire__SequencerState__Absence *given = state->absences[i];
        sequencer->absences[sequencer->absence_count++] = (struct shard_absence){
            given->node, given->excused_incarnation, now_ms + given->grace_ms};
    }
    sequencer->keyspace_events = state->keyspace_events;
    if (state->doubt_ms != 0)
        sequencer->doubt_until_ms = now_ms + base_min(state->doubt_ms, UINT32_MAX);
    base_builder_append(&sequencer->stream, stream);
    sequencer->first = state->first;
    shard_sequencer_turn(sequencer, now_ms);
    return true;
}
