#include "lib/wire/publisher.h"

#include "lib/base/assert.h"
#include "lib/base/deadline.h"
#include "lib/base/hash.h"
#include "lib/base/key.h"
#include "lib/base/minmax.h"
#include "lib/base/mutant.h"
#include "lib/base/search.h"
#include "lib/wire/owed.h"

enum {
    QUEUE_SIZE_PAUSE = 1 << 20,
    /* Commands wait for their messages, so their own memory limits bound the queue long before this. */
    QUEUE_SIZE_MAX = 1 << 30,
    ASKED_MAX = 1024, /* Further tickets wait here, so that the sequencer's list stays short. */
    KEYS_SIZE_MAX = 1 << 20, /* A larger ticket is for all keys. */

    RENEW_US = WIRE_RELAY_RENEW_MS * 1000,
    /* A batch that goes into a session which has ended is lost. So after a longer pause the publisher first asks. */
    FRESH_US = 2 * RENEW_US,
    /* The publisher asks another node after this time, plus the time that its bytes may take. */
    ANSWER_US = 250 * 1000,
    BYTES_PER_US = 8,
    BUSY_US = 10 * 1000,
    FOLLOW_US = 2 * 1000,  /* The pause before it turns to the leader that a node has named, */
    SEARCH_US = 20 * 1000, /* and before it tries again if there is none. */
    /* By then the sequencer has either taken the last batch, or ended the session. */
    GIVE_UP_US = WIRE_SESSION_SILENT_MS * 1000,
    SETTLE_US = 2 * ANSWER_US, /* Another publisher may first have asked the dead sequencer. */
    TICKET_US = WIRE_TICKET_SILENT_MS * 900, /* The clocks may differ in their rates. */
};

struct ticket {
    uint64_t id;
    enum { WANTED, ASKED, GRANTED, LOST } state;
    struct base_builder keys;
};

struct wire_publisher {
    const struct base_allocator *allocator;
    struct wire_client_id id;
    bool receives, is_bound;
    bool may_be_bound; /* The sequencer may think so. */
    uint32_t keyspace_events;

    struct wire_session session;
    uint64_t attempt, session_id;
    uint64_t position, told_position;
    bool wants_repeat;
    uint64_t repeat_asked_us;

    uint32_t target; /* 0: the next of the nodes. */
    size_t next_node;
    uint64_t asked_us;      /* The last message. It is 0 while that no longer says the truth. */
    uint64_t last_us;       /* The same, but it only rises. */
    uint64_t unanswered_us; /* Since when no sequencer has answered. BASE_NEVER: none has to. */
    uint64_t answered_us;
    uint64_t due_us, timeout_us;

    struct base_builder batch; /* It waits for its answer. */
    struct base_builder queue;
    uint64_t number;
    uint64_t batch_asked_us;       /* When the batch was last sent. BASE_NEVER: it is to be sent. */
    uint64_t added, taken, failed; /* Marks. They count the bytes that have entered the queue. */
    uint64_t lost_events_mark;     /* The last notice of lost keyspace notifications. */
    bool has_overflowed;           /* The queue has the notice that all messages are lost. */

    struct ticket *tickets; /* Ascending by id. */
    size_t ticket_count, ticket_capacity;
    uint64_t last_ticket;
    size_t wanted_count;

    uint64_t doubted;
    uint64_t roll_call_us, tickets_us; /* As in Submit. */
};

struct wire_publisher *wire_publisher_new(const struct base_allocator *allocator,
                                          struct wire_client_id id)
{
    struct wire_publisher *publisher = base_alloc(allocator, sizeof(*publisher));
    *publisher = (struct wire_publisher){.allocator = allocator,
                                         .id = id,
                                         .attempt = 1,
                                         .unanswered_us = BASE_NEVER,
                                         .timeout_us = BASE_NEVER,
                                         .batch = base_builder_empty(allocator),
                                         .queue = base_builder_empty(allocator)};
    return publisher;
}

void wire_publisher_free(struct wire_publisher *publisher)
{
    const struct base_allocator *allocator = publisher->allocator;
    for (size_t i = 0; i < publisher->ticket_count; i++)
        base_builder_fini(&publisher->tickets[i].keys);
    base_array_free(allocator, publisher->tickets, &publisher->ticket_capacity,
                    sizeof(*publisher->tickets));
    base_builder_fini(&publisher->batch);
    base_builder_fini(&publisher->queue);
    base_free(allocator, publisher, sizeof(*publisher));
}

void wire_publisher_receive_messages(struct wire_publisher *publisher, bool receives)
{
    TORC_ASSERT(!receives || publisher->last_us == 0);
    publisher->receives = receives;
    publisher->due_us = 0;
}

void wire_publisher_set_incarnation(struct wire_publisher *publisher, uint32_t incarnation)
{
    TORC_ASSERT(publisher->last_us == 0);
    publisher->attempt += (uint64_t)incarnation << 32;
}

void wire_publisher_bind(struct wire_publisher *publisher, uint32_t keyspace_events, bool is_bound)
{
    if (is_bound != publisher->is_bound || keyspace_events != publisher->keyspace_events)
        publisher->due_us = publisher->asked_us = 0;
    publisher->keyspace_events = keyspace_events;
    publisher->is_bound = is_bound;
}

const struct wire_session *wire_publisher_session(const struct wire_publisher *publisher)
{
    return &publisher->session;
}

uint64_t wire_publisher_catch_up(struct wire_publisher *publisher, enum wire_catch_up kind)
{
    publisher->tickets_us = publisher->last_us + 1;
    if (kind == WIRE_WITH_EVENTS)
        publisher->roll_call_us = publisher->tickets_us;
    publisher->due_us = 0;
    return publisher->tickets_us;
}

/* ---- Messages ---- */

static void enqueue(struct wire_publisher *publisher, const struct wire_published *item)
{
    wire_published_append(&publisher->queue, item);
    publisher->added += wire_published_size(item);
}

uint64_t wire_publisher_add(struct wire_publisher *publisher, struct wire_published message)
{
    bool is_down = publisher->session.is_down;
    if (is_down && message.kind == WIRE_MESSAGE)
        message.kind = WIRE_LOST_MESSAGE;
    if (message.kind == WIRE_LOST_MESSAGE)
        message.text.size = 0;
    bool fits = publisher->queue.size < (is_down ? QUEUE_SIZE_PAUSE : QUEUE_SIZE_MAX);
    if (fits)
        enqueue(publisher, &message);
    else if (!publisher->has_overflowed)
        enqueue(publisher, &(struct wire_published){.kind = WIRE_LOST_ALL});
    publisher->has_overflowed = !fits;
    publisher->session.lost_count += !fits || message.kind != WIRE_MESSAGE;
    if (is_down || !fits)
        publisher->failed = publisher->added;
    return publisher->added;
}

void wire_publisher_lose_events(struct wire_publisher *publisher)
{
    if (publisher->queue.size == 0 || publisher->lost_events_mark != publisher->added)
        publisher->lost_events_mark = wire_publisher_add(publisher, wire_lost_events());
}

bool wire_publisher_is_taken(const struct wire_publisher *publisher, uint64_t mark)
{
    return mark <= publisher->taken;
}

bool wire_publisher_has_ended(const struct wire_publisher *publisher, uint64_t mark)
{
    return mark <= publisher->taken || mark <= publisher->failed;
}

bool wire_publisher_has_failed(const struct wire_publisher *publisher, uint64_t mark)
{
    return mark <= publisher->failed;
}

bool wire_publisher_has_room(const struct wire_publisher *publisher)
{
    return publisher->queue.size < QUEUE_SIZE_PAUSE || publisher->session.is_down;
}

bool wire_publisher_is_drained(const struct wire_publisher *publisher)
{
    return publisher->session.is_down ||
           (publisher->taken == publisher->added && !publisher->may_be_bound);
}

/* ---- Tickets ---- */

void wire_ticket_add_key(struct base_builder *keys, struct base_bytes key)
{
    base_put_le32(base_builder_grow(keys, WIRE_TICKET_KEY_SIZE),
                  (uint32_t)base_hash(base_key_read(key).name));
}

static struct ticket *ticket_find(const struct wire_publisher *publisher, uint64_t id)
{
    size_t at = BASE_LOWER_BOUND(i, publisher->ticket_count, publisher->tickets[i].id < id);
    return at < publisher->ticket_count && publisher->tickets[at].id == id ? &publisher->tickets[at]
                                                                           : NULL;
}

static void ticket_enqueue(struct wire_publisher *publisher, enum wire_item_kind kind, uint64_t id,
                           struct base_bytes keys)
{
    uint8_t name[sizeof(id)];
    base_put_le64(name, id);
    enqueue(publisher, &(struct wire_published){.kind = kind,
                                                .channel = base_bytes_of(name, sizeof(name)),
                                                .text = keys});
}

static uint64_t ticket_add(struct wire_publisher *publisher, struct base_builder *keys,
                           uint64_t bits)
{
    uint64_t id = 4 * ++publisher->last_ticket | bits;
    TORC_ASSERT(keys->size > 0);
    if (keys->size > KEYS_SIZE_MAX)
        base_builder_fini(keys);
    publisher->tickets =
        base_array_reserve(publisher->allocator, publisher->tickets, &publisher->ticket_capacity,
                           publisher->ticket_count + 1, sizeof(*publisher->tickets));
    publisher->tickets[publisher->ticket_count++] =
        (struct ticket){id, publisher->session.is_down ? LOST : WANTED, *keys};
    publisher->wanted_count += !publisher->session.is_down;
    *keys = base_builder_empty(keys->allocator);
    return id;
}

uint64_t wire_publisher_ask(struct wire_publisher *publisher, struct base_builder *keys)
{
    return ticket_add(publisher, keys, 0 /* bits */);
}

uint64_t wire_publisher_ask_to_pass(struct wire_publisher *publisher, struct base_builder *keys)
{
    return ticket_add(publisher, keys, WIRE_TICKET_PASSES);
}

uint64_t wire_publisher_ask_to_lead(struct wire_publisher *publisher, uint32_t group)
{
    struct base_builder keys = base_builder_empty(publisher->allocator);
    base_put_le32(base_builder_grow(&keys, WIRE_TICKET_KEY_SIZE), group);
    return ticket_add(publisher, &keys, WIRE_TICKET_OF_LEADER);
}

bool wire_publisher_may_commit(const struct wire_publisher *publisher, uint64_t ticket)
{
    return ticket_find(publisher, ticket)->state >= GRANTED || TORC_MUTANT(TICKET_NOT_AWAITED);
}

bool wire_publisher_has_lost(const struct wire_publisher *publisher, uint64_t ticket)
{
    return ticket != 0 && ticket_find(publisher, ticket)->state == LOST;
}

void wire_publisher_give_back(struct wire_publisher *publisher, uint64_t ticket)
{
    if (ticket == 0)
        return;
    struct ticket *found = ticket_find(publisher, ticket);
    TORC_ASSERT(found != NULL);
    if (found->state == ASKED || found->state == GRANTED)
        ticket_enqueue(publisher, WIRE_TICKET_RETURNED, ticket, base_bytes_of(NULL, 0));
    publisher->wanted_count -= found->state == WANTED;
    base_builder_fini(&found->keys);
    publisher->ticket_count--;
    memmove(found, found + 1,
            (publisher->ticket_count - (size_t)(found - publisher->tickets)) * sizeof(*found));
}

static bool may_ask(const struct wire_publisher *publisher)
{
    return publisher->wanted_count > 0 && publisher->session.is_open &&
           publisher->ticket_count - publisher->wanted_count < ASKED_MAX;
}

static void tickets_ask(struct wire_publisher *publisher)
{
    for (struct ticket *at = publisher->tickets; may_ask(publisher); at++) {
        if (at->state != WANTED)
            continue;
        ticket_enqueue(publisher, WIRE_TICKET_ASKED, at->id, base_builder_bytes(&at->keys));
        at->state = ASKED;
        publisher->wanted_count--;
    }
}

/* ---- Late commits ---- */

uint16_t wire_publisher_tag(const struct wire_publisher *publisher, uint64_t ticket,
                            bool has_publish)
{
    if (ticket == 0)
        return 0;
    uint16_t session =
        wire_publisher_has_lost(publisher, ticket) ? 0 : wire_owed_session(publisher->attempt);
    return WIRE_OWES_EVENTS | (has_publish ? WIRE_OWES_ANY_MESSAGE : 0) | session;
}

void wire_publisher_doubt(struct wire_publisher *publisher, uint64_t count)
{
    publisher->doubted = count;
}

/* ---- The end of a session ---- */

static bool returns_ticket(struct base_bytes items)
{
    struct wire_published item;
    while (wire_published_next(&items, &item)) {
        if (item.kind == WIRE_TICKET_RETURNED)
            return true;
    }
    return false;
}

/* Turns the first `size` bytes of the queue into notices of their loss. The items keep their sizes, as the marks need.
 * The next session must not ask for a ticket here, since nobody would give that back. */
static void queue_lose(struct wire_publisher *publisher, size_t size)
{
    struct base_bytes rest = base_builder_bytes(&publisher->queue);
    struct wire_published item;
    for (size_t at = 0; wire_published_next(&rest, &item); at += wire_published_size(&item)) {
        if (item.kind == WIRE_TICKET_ASKED) {
            wire_published_set_kind(publisher->queue.data + at, WIRE_TICKET_RETURNED);
        } else if (item.kind == WIRE_MESSAGE && at < size) {
            wire_published_set_kind(publisher->queue.data + at, WIRE_LOST_MESSAGE);
            publisher->session.lost_count++;
        }
    }
    if (size > 0 && publisher->taken + size > publisher->failed)
        publisher->failed = publisher->taken + size;
}

/* The batch may have been delivered, and the messages of commits may have been overtaken. Only other messages go on. */
static void session_end(struct wire_publisher *publisher, bool is_down)
{
    size_t batch_size = publisher->batch.size;
    bool loses_all = is_down || returns_ticket(base_builder_bytes(&publisher->queue));
    base_builder_append(&publisher->batch, base_builder_bytes(&publisher->queue));
    base_builder_fini(&publisher->queue);
    publisher->queue = publisher->batch;
    publisher->batch = base_builder_empty(publisher->allocator);
    queue_lose(publisher, loses_all ? publisher->queue.size : batch_size);
    publisher->wanted_count = 0;
    for (size_t i = 0; i < publisher->ticket_count; i++) {
        struct ticket *ticket = &publisher->tickets[i];
        ticket->state = is_down || ticket->state >= GRANTED ? LOST : WANTED;
        publisher->wanted_count += ticket->state == WANTED;
    }
    publisher->session =
        (struct wire_session){.is_down = is_down, .lost_count = publisher->session.lost_count};
    publisher->attempt++;
    publisher->session_id = publisher->number = publisher->due_us = 0;
    publisher->position = publisher->told_position = 0;
    publisher->roll_call_us = publisher->tickets_us = 0;
    publisher->wants_repeat = false;
}

/* ---- Sending ---- */

static bool has_work(const struct wire_publisher *publisher)
{
    return publisher->receives || publisher->keyspace_events != 0 || publisher->may_be_bound ||
           publisher->ticket_count > 0 || publisher->taken < publisher->added ||
           publisher->unanswered_us != BASE_NEVER;
}

static bool may_begin_batch(const struct wire_publisher *publisher)
{
    return publisher->batch.size == 0 && publisher->queue.size > 0 && publisher->session.node != 0;
}

static void submission_make(struct wire_publisher *publisher, uint64_t now_us,
                            struct wire_submission *out)
{
    bool has_batch = publisher->batch.size > 0 && publisher->batch_asked_us == BASE_NEVER &&
                     publisher->session.node != 0;
    publisher->last_us = now_us > publisher->last_us ? now_us : publisher->last_us + 1;
    publisher->asked_us = publisher->last_us;
    *out = (struct wire_submission){
        .node = publisher->target,
        .body = TORC__WIRE__RELAY__INIT,
        .submit = TORC__WIRE__SUBMIT__INIT,
        .payload = base_bytes_of(publisher->batch.data, has_batch ? publisher->batch.size : 0)};
    out->body.step = TORC__WIRE__RELAY__STEP__SUBMIT;
    out->body.publisher_high = publisher->id.high;
    out->body.publisher_low = publisher->id.low;
    out->body.submit = &out->submit;
    out->submit.attempt = publisher->attempt;
    out->submit.session = publisher->session_id;
    out->submit.asked_us = publisher->asked_us;
    out->submit.number = has_batch ? publisher->number : 0;
    out->submit.position = publisher->told_position = publisher->position;
    out->submit.wants_repeat = publisher->wants_repeat;
    out->submit.receives = publisher->receives;
    out->submit.is_bound = publisher->is_bound;
    out->submit.keyspace_events = publisher->keyspace_events;
    out->submit.doubted = publisher->doubted;
    out->submit.tickets_us = publisher->tickets_us;
    out->submit.roll_call_us = publisher->roll_call_us;
    publisher->may_be_bound |= publisher->is_bound;
    if (has_batch)
        publisher->batch_asked_us = publisher->asked_us;
    if (publisher->wants_repeat)
        publisher->repeat_asked_us = publisher->asked_us;
    publisher->wants_repeat = false;
}

bool wire_publisher_turn(struct wire_publisher *publisher, const uint32_t *nodes, size_t node_count,
                         uint64_t now_us, struct wire_submission *ret_submission)
{
    TORC_ASSERT(node_count > 0);
    if (wire_publisher_wake_at_us(publisher) > now_us)
        return false;
    if (!publisher->session.is_down && publisher->unanswered_us != BASE_NEVER &&
        now_us >= publisher->unanswered_us + GIVE_UP_US)
        session_end(publisher, true /* is_down */);
    tickets_ask(publisher);
    if (now_us >= publisher->timeout_us)
        publisher->target = publisher->session.node = 0;
    if (may_begin_batch(publisher) && now_us - publisher->answered_us >= FRESH_US)
        publisher->session.node = 0;
    if (may_begin_batch(publisher)) {
        wire_batch_take(&publisher->queue, &publisher->batch);
        publisher->number++;
        publisher->batch_asked_us = BASE_NEVER;
        publisher->has_overflowed = false;
        publisher->due_us = 0;
    }
    if (now_us < base_earlier(publisher->due_us, publisher->timeout_us))
        return false;
    if (publisher->target == 0)
        publisher->target = nodes[publisher->next_node++ % node_count];
    submission_make(publisher, now_us, ret_submission);
    publisher->unanswered_us = base_earlier(publisher->unanswered_us, now_us);
    publisher->timeout_us = now_us + ANSWER_US + ret_submission->payload.size / BYTES_PER_US;
    publisher->due_us = BASE_NEVER;
    return true;
}

uint64_t wire_publisher_wake_at_us(const struct wire_publisher *publisher)
{
    if (may_begin_batch(publisher) || may_ask(publisher))
        return 0;
    return has_work(publisher) ? base_earlier(publisher->due_us, publisher->timeout_us)
                               : BASE_NEVER;
}

/* ---- Answers ---- */

static void redirection_take(struct wire_publisher *publisher, uint32_t node, uint32_t leader,
                             uint64_t now_us)
{
    if (node != publisher->target)
        return;
    publisher->target = leader;
    publisher->session.node = 0;
    publisher->session.lease_until_us = 0;
    publisher->timeout_us = BASE_NEVER;
    publisher->due_us = now_us + (publisher->session.is_down      ? ANSWER_US
                                  : leader != 0 && leader != node ? FOLLOW_US
                                                                  : SEARCH_US);
}

static void timers_take(struct wire_publisher *publisher, const Torc__Wire__Sequenced *answer,
                        uint64_t now_us)
{
    if (publisher->unanswered_us == BASE_NEVER || answer->asked_us < publisher->unanswered_us)
        return;
    publisher->answered_us = now_us;
    publisher->unanswered_us = answer->asked_us + 1;
    if (answer->asked_us != publisher->asked_us)
        return;
    publisher->unanswered_us = publisher->timeout_us = BASE_NEVER;
    publisher->due_us = base_earlier(publisher->due_us, now_us + RENEW_US);
    publisher->may_be_bound = publisher->is_bound;
}

static void batch_answered(struct wire_publisher *publisher, const Torc__Wire__Sequenced *answer,
                           uint64_t now_us)
{
    if (answer->number == publisher->number) {
        publisher->taken += publisher->batch.size;
        base_builder_clear(&publisher->batch);
    } else if (publisher->batch_asked_us == BASE_NEVER ||
               answer->asked_us >= publisher->batch_asked_us) {
        publisher->batch_asked_us = BASE_NEVER;
        publisher->due_us = base_earlier(publisher->due_us, now_us + BUSY_US);
    }
}

/* The answers that were under way behind a lost one do not fit either. One request repeats them all. */
static bool messages_take(struct wire_publisher *publisher, const Torc__Wire__Sequenced *answer)
{
    if (!publisher->receives || answer->position <= publisher->position)
        return false;
    if (answer->after != publisher->position && !TORC_MUTANT(MESSAGE_GAP_IGNORED)) {
        if (answer->asked_us >= publisher->repeat_asked_us) {
            publisher->wants_repeat = true;
            publisher->due_us = 0;
        }
        return false;
    }
    publisher->position = answer->position;
    if (publisher->position - publisher->told_position >= WIRE_SESSION_CONFIRM_SIZE)
        publisher->due_us = 0;
    return true;
}

bool wire_publisher_take(struct wire_publisher *publisher, uint32_t node,
                         const Torc__Wire__Sequenced *answer, uint64_t now_us)
{
    struct wire_session *session = &publisher->session;
    if (answer->attempt != publisher->attempt || answer->asked_us > publisher->last_us)
        return false;
    if (answer->denied) { /* Its writes go on without tickets, and the shards refuse them. */
        session_end(publisher, true /* is_down */);
        publisher->unanswered_us = publisher->timeout_us = BASE_NEVER;
        publisher->due_us = now_us + RENEW_US;
        return false;
    }
    if (answer->elsewhere) {
        redirection_take(publisher, node, answer->leader, now_us);
        return false;
    }
    timers_take(publisher, answer, now_us);
    if (answer->session == 0 || (session->is_open && answer->session != publisher->session_id)) {
        session_end(publisher, false /* is_down */);
        return false;
    }
    if (node != publisher->target)
        session->lease_until_us = 0;
    if (!session->is_open && publisher->attempt > 1)
        session->settled_us = now_us + SETTLE_US;
    publisher->session_id = answer->session;
    publisher->target = session->node = node;
    session->is_open = true;
    session->is_down = false;
    session->tickets_until_us = base_max(session->tickets_until_us, answer->asked_us + TICKET_US);
    if (answer->spread > session->spread)
        session->spread = answer->spread;
    if (answer->asked_us ==
        publisher->last_us) /* A later question may have gone to the next sequencer. */
        session->lease_until_us = answer->asked_us + (uint64_t)answer->lease_ms * 1000;
    if (publisher->batch.size > 0)
        batch_answered(publisher, answer, now_us);
    for (size_t i = 0; i < answer->n_tickets; i++) {
        struct ticket *ticket = ticket_find(publisher, answer->tickets[i]);
        if (ticket != NULL && ticket->state == ASKED)
            ticket->state = GRANTED;
    }
    bool continues = messages_take(publisher, answer);
    if (answer->position <= publisher->position) {
        uint64_t *marks = session->caught_up;
        marks[WIRE_WITHOUT_EVENTS] = base_max(marks[WIRE_WITHOUT_EVENTS], answer->tickets_us);
        marks[WIRE_WITH_EVENTS] =
            base_max(marks[WIRE_WITH_EVENTS], base_min(answer->tickets_us, answer->roll_call_us));
    }
    return continues;
}
