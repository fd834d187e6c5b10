#include "shard/node/pubsub/sequencer.h"

#include "lib/base/assert.h"
#include "lib/base/deadline.h"
#include "lib/base/mutant.h"
#include "lib/wire/owed.h"
#include "lib/wire/publisher.h"
#include "shard/node/pubsub/relay_int.h"

static uint64_t stream_end(const struct shard_sequencer *sequencer)
{
    return sequencer->first + sequencer->stream.size;
}

void shard_sequencer_clear(struct shard_sequencer *sequencer)
{
    const struct base_allocator *allocator = sequencer->relay->allocator;
    base_array_free(allocator, sequencer->sessions, &sequencer->capacity,
                    sizeof(*sequencer->sessions));
    sequencer->sessions = NULL;
    sequencer->count = sequencer->absence_count = sequencer->keyspace_events = 0;
    sequencer->stream.allocator = sequencer->tickets.granted.allocator = allocator;
    shard_tickets_fini(&sequencer->tickets);
    base_builder_fini(&sequencer->stream);
    sequencer->call.id = sequencer->doubt_until_ms = 0;
    sequencer->due_ms = BASE_NEVER;
}

static void answer_send(const struct shard_sequencer *sequencer, struct shard_publisher_address to,
                        Torc__Wire__Sequenced *answer, struct base_bytes payload)
{
    Torc__Wire__Relay body = TORC__WIRE__RELAY__INIT;
    body.step = TORC__WIRE__RELAY__STEP__SEQUENCED;
    body.sequenced = answer;
    sequencer->send(sequencer->context, to, &body, payload);
}

static Torc__Wire__Sequenced answer_to(uint64_t attempt, uint64_t asked_us)
{
    Torc__Wire__Sequenced answer = TORC__WIRE__SEQUENCED__INIT;
    answer.attempt = attempt;
    answer.asked_us = asked_us;
    return answer;
}

void shard_sequencer_redirect(const struct shard_sequencer *sequencer,
                              struct shard_publisher_address to, const Torc__Wire__Submit *submit,
                              uint32_t leader)
{
    Torc__Wire__Sequenced answer = answer_to(submit->attempt, submit->asked_us);
    answer.elsewhere = true;
    answer.leader = leader;
    answer_send(sequencer, to, &answer, base_bytes_of(NULL, 0));
}

/* ---- Sessions ---- */

/* Moves the last session into its place. Only routers publish anything but keyspace notifications. */
static void session_end(struct shard_sequencer *sequencer, struct shard_session *session,
                        uint64_t now_ms)
{
    const struct wire_published loss = session->state.is_router
                                           ? (struct wire_published){.kind = WIRE_LOST_ALL}
                                           : wire_lost_events();
    bool owes = shard_tickets_remove(&sequencer->tickets, session->state.id, 0 /* all */) ||
                session->state.is_bound;
    if (owes && !TORC_MUTANT(TICKET_LOSS_UNTOLD))
        wire_published_append(&sequencer->stream, &loss);
    if (owes && session->state.node == 0)
        shard_sequencer_doubt(sequencer, now_ms);
    const struct shard_session ended = *session;
    *session = sequencer->sessions[--sequencer->count];
    shard_absence_begin(sequencer, &ended);
}

static bool holds_others_up(const struct shard_sequencer *sequencer,
                            const struct shard_session *session)
{
    for (size_t i = 0; i < sequencer->tickets.count; i++) {
        if (sequencer->tickets.list[i].session == session->state.id)
            return true;
    }
    return false;
}

/* Returns when the next session may have been silent for too long. */
static uint64_t sessions_expire(struct shard_sequencer *sequencer, uint64_t now_ms)
{
    uint64_t at_ms = BASE_NEVER;
    for (size_t i = sequencer->count; i-- > 0;) {
        struct shard_session *session = &sequencer->sessions[i];
        uint64_t end_ms = session->heard_ms + WIRE_TICKET_SILENT_MS;
        if (end_ms <= now_ms && !holds_others_up(sequencer, session))
            end_ms = session->heard_ms + WIRE_SESSION_SILENT_MS;
        if (end_ms <= now_ms ||
            (session->state.receives &&
             stream_end(sequencer) - session->state.confirmed > SHARD_RELAY_UNREAD_MAX))
            session_end(sequencer, session, now_ms);
        else
            at_ms = base_earlier(at_ms, end_ms);
    }
    return at_ms;
}

static struct shard_session *session_begin(struct shard_sequencer *sequencer,
                                           const Torc__Wire__Relay *body)
{
    if (sequencer->count == SHARD_SESSIONS_MAX)
        return NULL;
    sequencer->sessions =
        base_array_reserve(sequencer->relay->allocator, sequencer->sessions, &sequencer->capacity,
                           sequencer->count + 1, sizeof(*sequencer->sessions));
    struct shard_session *session = &sequencer->sessions[sequencer->count++];
    *session = (struct shard_session){.state = TORC__WIRE__SEQUENCER_STATE__SESSION__INIT};
    session->state.publisher_high = body->publisher_high;
    session->state.publisher_low = body->publisher_low;
    session->state.id = base_prng_next(&sequencer->prng) | 1;
    session->state.attempt = body->submit->attempt;
    session->state.origin = session->state.confirmed = stream_end(sequencer);
    session->state.receives = session->state.is_router = body->submit->receives;
    return session;
}

static struct shard_session *session_find(const struct shard_sequencer *sequencer, uint64_t high,
                                          uint64_t low)
{
    for (size_t i = 0; i < sequencer->count; i++) {
        struct shard_session *session = &sequencer->sessions[i];
        if (session->state.publisher_high == high && session->state.publisher_low == low)
            return session;
    }
    return NULL;
}

/* Finds or begins the session of a SUBMIT. NULL: it has ended, or there is no room. */
static struct shard_session *session_of(struct shard_sequencer *sequencer,
                                        const Torc__Wire__Relay *body, uint64_t now_ms)
{
    const Torc__Wire__Submit *submit = body->submit;
    struct shard_session *session =
        session_find(sequencer, body->publisher_high, body->publisher_low);
    if (session != NULL && session->state.attempt >= submit->attempt)
        return session->state.attempt == submit->attempt &&
                       (submit->session == 0 || submit->session == session->state.id)
                   ? session
                   : NULL;
    if (session != NULL)
        session_end(sequencer, session, now_ms);
    return submit->session == 0 ? session_begin(sequencer, body) : NULL;
}

/* ---- Leases ---- */

/* NULL: the relay has no topics of that router. */
static struct shard_relay_listener *listener_of(const struct shard_sequencer *sequencer,
                                                struct shard_session *session)
{
    const struct shard_relay *relay = sequencer->relay;
    for (size_t i = 0; session->state.receives && i < relay->count; i++) {
        size_t at = (session->listener_at + i) % relay->count;
        if (relay->listeners[at].id_high == session->state.publisher_high &&
            relay->listeners[at].id_low == session->state.publisher_low) {
            session->listener_at = at;
            return &relay->listeners[at];
        }
    }
    return NULL;
}

/* Whether the relay's sums have all confirmed subscriptions, and will keep them for the time of a lease. */
static bool sums_are_whole(const struct shard_sequencer *sequencer, uint64_t now_ms)
{
    for (size_t i = 0; i < sequencer->count; i++) {
        struct shard_session *session = &sequencer->sessions[i];
        const struct shard_relay_listener *listener = listener_of(sequencer, session);
        if (session->state.receives &&
            (listener == NULL || listener->copy.is_cut ||
             listener->spread < session->state.spread ||
             now_ms + SHARD_SESSION_LEASE_MS >= listener->heard_ms + SHARD_RELAY_COUNTED_MS))
            return false;
    }
    return true;
}

static void lease_renew(struct shard_sequencer *sequencer, struct shard_session *session,
                        uint64_t now_ms, uint64_t until_ms)
{
    enum {
        STEP_MS = SHARD_SESSION_LEASE_MS / 10
    }; /* A busy publisher needs no check for each batch. */
    struct shard_relay_listener *listener = listener_of(sequencer, session);
    until_ms = base_earlier(until_ms, now_ms + SHARD_SESSION_LEASE_MS);
    if (listener != NULL && listener->lease_until_ms + STEP_MS <= until_ms &&
        shard_relay_counts_are_current(sequencer->relay, listener, now_ms) &&
        sums_are_whole(sequencer, now_ms))
        listener->lease_until_ms = sequencer->relay->leases_until_ms = until_ms;
}

/* Returns until when routers may have a lease of the sequencer before this one. */
static uint64_t old_leases_end_ms(const struct shard_sequencer *sequencer)
{
    uint64_t end_ms = 0;
    for (size_t i = 0; i < sequencer->count; i++) {
        const struct shard_session *session = &sequencer->sessions[i];
        if (!session->is_known && session->state.receives &&
            session->heard_ms + SHARD_SESSION_LEASE_MS > end_ms)
            end_ms = session->heard_ms + SHARD_SESSION_LEASE_MS;
    }
    return end_ms;
}

/* ---- Batches ---- */

/* Publishers wait for a router that is far behind, unless it has stalled. */
static bool is_busy(const struct shard_sequencer *sequencer, uint64_t now_ms)
{
    for (size_t i = 0; sequencer->stream.size > SHARD_RELAY_UNREAD_PAUSE && i < sequencer->count;
         i++) {
        const struct shard_session *session = &sequencer->sessions[i];
        if (session->state.receives && now_ms - session->progress_ms < SHARD_RELAY_STALL_MS &&
            stream_end(sequencer) - session->state.confirmed > SHARD_RELAY_UNREAD_PAUSE)
            return true;
    }
    return false;
}

/* While the session that granted a commit's ticket lasts, its publisher either has the ticket or has published the messages,
 * unless it has given the commit up. In all other cases the loss may have been reported before the commit took effect. */
static void commits_take(struct shard_sequencer *sequencer, struct base_bytes commits)
{
    uint16_t lost = 0;
    for (size_t i = 0; i + WIRE_OWED_COMMIT_SIZE <= commits.size; i += WIRE_OWED_COMMIT_SIZE) {
        const uint8_t *at = commits.data + i;
        const struct shard_session *sender =
            session_find(sequencer, base_get_le64(at), base_get_le64(at + 8));
        uint64_t number = base_get_le64(at + 16);
        /* A delayed first SUBMIT can begin an ended session again, but that never takes a batch. */
        if (sender == NULL || sender->state.number == 0 ||
            wire_owed_count(number) <= sender->state.doubted ||
            (wire_owed_tag(number) & WIRE_OWED_SESSION) != wire_owed_session(sender->state.attempt))
            lost |= wire_owed_tag(number);
    }
    const struct wire_published loss = (lost & WIRE_OWES_ANY_MESSAGE) != 0
                                           ? (struct wire_published){.kind = WIRE_LOST_ALL}
                                           : wire_lost_events();
    if (lost != 0 && !TORC_MUTANT(LATE_COMMIT_UNTOLD))
        wire_published_append(&sequencer->stream, &loss);
}

/* False: there is no room for one of its tickets. */
static bool batch_take(struct shard_sequencer *sequencer, struct shard_session *session,
                       struct base_bytes batch, uint64_t now_ms)
{
    bool fits = true;
    for (struct wire_published item; wire_published_next(&batch, &item);) {
        uint64_t number =
            item.channel.size == sizeof(number) ? base_get_le64(item.channel.data) : 0;
        if (item.kind < WIRE_TICKET_ASKED)
            wire_published_append(&sequencer->stream, &item);
        else if (item.kind == WIRE_TICKET_ASKED)
            fits &= shard_tickets_add(&sequencer->tickets, session->state.id, number, item.text);
        else if (item.kind == WIRE_LEADER_REPLACED)
            shard_absence_report(sequencer, (uint32_t)number, now_ms);
        else if (item.kind == WIRE_COMMITS_APPLIED)
            commits_take(sequencer, item.text);
        else if (item.kind == WIRE_ROLL_CALL_ANSWERED)
            shard_roll_call_take(sequencer, session, number, item.text);
        else if (number != 0)
            (void)shard_tickets_remove(&sequencer->tickets, session->state.id, number);
    }
    return fits;
}

static void position_take(const struct shard_sequencer *sequencer, struct shard_session *session,
                          const Torc__Wire__Submit *submit, uint64_t now_ms)
{
    uint64_t position = session->state.origin + submit->position;
    if (position > session->state.confirmed && position <= stream_end(sequencer)) {
        session->state.confirmed = position;
        session->progress_ms = now_ms;
    }
    if (submit->wants_repeat || !session->is_known || session->sent < session->state.confirmed)
        session->sent = session->seen = session->state.confirmed;
    if (session->state.confirmed == session->sent)
        session->progress_ms = now_ms;
}

void shard_sequencer_submit(struct shard_sequencer *sequencer, struct shard_publisher_address from,
                            const Torc__Wire__Relay *body, struct base_bytes batch, uint64_t now_ms,
                            uint64_t until_ms)
{
    const Torc__Wire__Submit *submit = body->submit;
    TORC_ASSERT(now_ms < until_ms);
    /* After a stall of this node, the publisher may have given up on its batch. */
    if (sequencer->due_ms != 0 && sequencer->due_ms <= now_ms)
        (void)sessions_expire(sequencer, now_ms);
    sequencer->due_ms = 0;
    struct shard_session *session = session_of(sequencer, body, now_ms);
    if (session == NULL && submit->session != 0) {
        Torc__Wire__Sequenced ended = answer_to(submit->attempt, submit->asked_us);
        answer_send(sequencer, from, &ended, base_bytes_of(NULL, 0));
    }
    if (session == NULL || submit->asked_us <= session->state.asked_us)
        return;
    position_take(sequencer, session, submit, now_ms);
    /* A first SUBMIT names only commits of earlier sessions, whose ends have caused a doubt. */
    if (submit->doubted > session->state.doubted && session->state.asked_us != 0)
        shard_sequencer_doubt(sequencer, now_ms);
    session->state.asked_us = submit->asked_us;
    session->state.receives &= submit->receives;
    session->state.is_bound = submit->is_bound;
    session->state.doubted = submit->doubted;
    session->state.node = from.node;
    session->roll_call.wanted_us = submit->roll_call_us;
    session->tickets.wanted_us = submit->tickets_us;
    session->address = from;
    session->heard_ms = now_ms;
    shard_absence_end(sequencer, session, submit);
    session->is_known = session->has_news = true;
    lease_renew(sequencer, session, now_ms, until_ms);
    if (submit->number != session->state.number + 1)
        return;
    if (is_busy(sequencer,
                now_ms)) { /* A roll call must not give up on a node that is kept waiting. */
        if (session->state.node != 0 && session->answered_call != sequencer->call.id)
            sequencer->call.began_ms = now_ms;
        return;
    }
    session->state.number++;
    if (!batch_take(sequencer, session, batch, now_ms))
        session_end(sequencer, session, now_ms);
}

/* ---- The turn ---- */

static void ticket_granted(void *context, uint64_t id)
{
    const struct shard_sequencer *sequencer = context;
    for (size_t i = 0; i < sequencer->count; i++)
        sequencer->sessions[i].has_news |= sequencer->sessions[i].state.id == id;
}

/* A commit can be read before its messages are published. So a router that catches up waits for the granted tickets. */
static void tickets_await(const struct shard_sequencer *sequencer, struct shard_session *session)
{
    struct shard_catch_up *wait = &session->tickets;
    while (wait->served_us < wait->wanted_us) {
        if (wait->begun_us == wait->served_us) {
            wait->begun_us = wait->wanted_us;
            session->grant_count = sequencer->tickets.grant_count;
        }
        if (shard_tickets_have_older(&sequencer->tickets, session->grant_count))
            return;
        wait->served_us = wait->begun_us;
        session->has_news = true;
    }
}

/* Returns the wanted messages that the router was not sent yet. It gets all while the relay may lack some of its topics. */
static struct base_bytes messages_for(struct shard_sequencer *sequencer,
                                      struct shard_session *session,
                                      const struct shard_relay_listener *listener, size_t *work)
{
    size_t size = session->state.receives ? stream_end(sequencer) - session->seen : 0;
    if (size == 0)
        return base_bytes_of(NULL, 0);
    struct base_bytes unseen =
        base_bytes_of(sequencer->stream.data + sequencer->stream.size - size, size);
    session->seen = stream_end(sequencer);
    return listener != NULL && listener->copy.whole >= session->state.spread
               ? shard_relay_filter(sequencer->relay, listener, unseen, work)
               : unseen;
}

static void session_answer(struct shard_sequencer *sequencer, struct shard_session *session,
                           const struct shard_relay_listener *listener, struct base_bytes messages)
{
    const struct base_allocator *allocator = sequencer->relay->allocator;
    Torc__Wire__Sequenced answer = answer_to(session->state.attempt, session->state.asked_us);
    size_t capacity = 0;
    answer.session = session->state.id;
    answer.number = session->state.number;
    answer.after = session->sent - session->state.origin;
    answer.position = session->seen - session->state.origin;
    answer.spread = session->state.spread;
    answer.roll_call_us = session->roll_call.served_us;
    answer.tickets_us = session->tickets.served_us;
    if (sequencer->doubt_until_ms != 0)
        answer.tickets_us = base_earlier(answer.tickets_us, answer.roll_call_us);
    if (listener != NULL && listener->lease_until_ms > session->heard_ms)
        answer.lease_ms = (uint32_t)(listener->lease_until_ms - session->heard_ms);
    for (size_t i = 0; i < sequencer->tickets.count; i++) {
        const struct shard_ticket *ticket = &sequencer->tickets.list[i];
        if (ticket->session != session->state.id || !ticket->is_granted)
            continue;
        answer.tickets = base_array_reserve(allocator, answer.tickets, &capacity,
                                            answer.n_tickets + 1, sizeof(*answer.tickets));
        answer.tickets[answer.n_tickets++] = ticket->id;
    }
    answer_send(sequencer, session->address, &answer, messages);
    base_array_free(allocator, answer.tickets, &capacity, sizeof(*answer.tickets));
    session->sent = session->seen;
    session->has_news = false;
}

/* Dropping the first bytes moves all others, so it waits until it frees half of them. */
static void stream_trim(struct shard_sequencer *sequencer)
{
    uint64_t first = stream_end(sequencer);
    for (size_t i = 0; i < sequencer->count; i++) {
        if (sequencer->sessions[i].state.receives)
            first = base_earlier(first, sequencer->sessions[i].state.confirmed);
    }
    TORC_ASSERT(first >= sequencer->first);
    if (2 * (first - sequencer->first) < sequencer->stream.size)
        return;
    base_builder_consume(&sequencer->stream, first - sequencer->first);
    sequencer->first = first;
}

void shard_sequencer_turn(struct shard_sequencer *sequencer, uint64_t now_ms)
{
    size_t work = SHARD_RELAY_FILTER_WORK;
    sequencer->due_ms = sessions_expire(sequencer, now_ms);
    sequencer->due_ms = base_earlier(sequencer->due_ms, shard_roll_call_turn(sequencer, now_ms));
    shard_tickets_grant(&sequencer->tickets, ticket_granted, sequencer);
    uint64_t old_end_ms = old_leases_end_ms(sequencer);
    for (size_t i = 0; i < sequencer->count; i++) {
        struct shard_session *session = &sequencer->sessions[i];
        const struct shard_relay_listener *listener = listener_of(sequencer, session);
        if (!session->is_known)
            continue;
        /* The sums lack some topics of a router whose table is cut. */
        if (listener != NULL && listener->spread > session->state.spread && now_ms >= old_end_ms &&
            (!listener->copy.is_cut || now_ms >= sequencer->relay->leases_until_ms)) {
            session->state.spread = listener->spread;
            session->has_news = true;
        }
        tickets_await(sequencer, session);
        struct base_bytes messages = messages_for(sequencer, session, listener, &work);
        if (session->has_news || messages.size > 0 ||
            session->seen - session->sent >= WIRE_SESSION_CONFIRM_SIZE)
            session_answer(sequencer, session, listener, messages);
    }
    stream_trim(sequencer);
    if (old_end_ms > now_ms)
        sequencer->due_ms = base_earlier(sequencer->due_ms, old_end_ms);
}
