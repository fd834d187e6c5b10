/* The test plays the sequencer, which is node 2 of three. */
#include "lib/wire/publisher.h"

#include <criterion/criterion.h>

#include "lib/base/deadline.h"
#include "lib/wire/owed.h"
#include "tests/lib/counting.h"

enum { SEQUENCER = 2, SESSION = 77 };

static struct counting counting;
static const struct base_allocator *allocator;
static struct wire_publisher *publisher;
static struct wire_submission sent;
static uint64_t now_us = 1000;

static void begin(void)
{
    allocator = counting_init(&counting);
    publisher = wire_publisher_new(allocator, (struct wire_client_id){1, 2});
}

static void end(void)
{
    wire_publisher_free(publisher);
    counting_fini(&counting);
}

TestSuite(wire_publisher, .init = begin, .fini = end);

/* Lets time pass until the publisher sends something. */
static void await_submission(void)
{
    static const uint32_t nodes[] = {1, 2, 3};
    do {
        uint64_t at_us = wire_publisher_wake_at_us(publisher);
        cr_assert_neq(at_us, BASE_NEVER);
        now_us = at_us > now_us ? at_us : now_us;
    } while (!wire_publisher_turn(publisher, nodes, 3, now_us, &sent));
}

static Torc__Wire__Sequenced answer_of(uint64_t session, uint64_t number)
{
    Torc__Wire__Sequenced answer = TORC__WIRE__SEQUENCED__INIT;
    answer.attempt = sent.submit.attempt;
    answer.asked_us = sent.submit.asked_us;
    answer.session = session;
    answer.number = number;
    return answer;
}

static void answer(uint64_t session, uint64_t number)
{
    const Torc__Wire__Sequenced body = answer_of(session, number);
    (void)wire_publisher_take(publisher, SEQUENCER, &body, now_us);
}

/* Answers until a batch comes. Returns its kinds as digits. */
static const char *await_batch(uint64_t session, uint64_t taken)
{
    static char kinds[16];
    size_t count = 0;
    for (await_submission(); sent.payload.size == 0; await_submission())
        answer(session, taken);
    for (struct wire_published item; wire_published_next(&sent.payload, &item);)
        kinds[count++] = (char)('0' + item.kind);
    kinds[count] = '\0';
    return kinds;
}

static uint64_t publish(void)
{
    return wire_publisher_add(publisher, (struct wire_published){.channel = base_bytes_text("c")});
}

static uint64_t ask(void)
{
    struct base_builder keys = base_builder_empty(allocator);
    wire_ticket_add_key(&keys, base_bytes_text("k"));
    return wire_publisher_ask(publisher, &keys);
}

/* A batch keeps its number until it is taken, and a publisher without work sends nothing. */
Test(wire_publisher, a_batch_is_repeated_until_it_is_taken)
{
    cr_assert_eq(wire_publisher_wake_at_us(publisher), BASE_NEVER);
    uint64_t mark = publish();
    cr_assert_str_eq(await_batch(SESSION, 0), "0");
    uint64_t later = publish();
    cr_assert_str_eq(await_batch(SESSION, 0), "0");
    cr_assert(sent.submit.number == 1 && sent.node == SEQUENCER);
    answer(SESSION, 1);
    cr_assert(wire_publisher_has_ended(publisher, mark) &&
              !wire_publisher_has_failed(publisher, mark));
    cr_assert_not(wire_publisher_has_ended(publisher, later));
    cr_assert_str_eq(await_batch(SESSION, 1), "0");
    answer(SESSION, 2);
    cr_assert(wire_publisher_is_drained(publisher));
    cr_assert_eq(wire_publisher_wake_at_us(publisher), BASE_NEVER);
}

/* The batch under way may have been delivered, so it must not be delivered again. The next message is still good. */
Test(wire_publisher, the_end_of_a_session_loses_only_what_is_in_doubt)
{
    uint64_t first = publish();
    (void)await_batch(SESSION, 0);
    uint64_t second = publish();
    answer(0 /* session */, 0);
    cr_assert(wire_publisher_has_failed(publisher, first));
    cr_assert_str_eq(await_batch(SESSION + 1, 0), "10");
    answer(SESSION + 1, 1);
    cr_assert(wire_publisher_has_ended(publisher, second) &&
              !wire_publisher_has_failed(publisher, second));
}

/* A granted ticket is lost with its session, and one that waits is asked for again. */
Test(wire_publisher, tickets_do_not_outlive_their_session)
{
    uint64_t granted = ask(), waiting = ask();
    cr_assert_str_eq(await_batch(SESSION, 0), "33");
    Torc__Wire__Sequenced grant = answer_of(SESSION, 1);
    grant.tickets = &granted;
    grant.n_tickets = 1;
    (void)wire_publisher_take(publisher, SEQUENCER, &grant, now_us);
    cr_assert(wire_publisher_may_commit(publisher, granted) &&
              !wire_publisher_has_lost(publisher, granted));
    await_submission();
    answer(0 /* session */, 0);
    cr_assert(wire_publisher_has_lost(publisher, granted));
    cr_assert_not(wire_publisher_may_commit(publisher, waiting));
    cr_assert_str_eq(await_batch(SESSION + 1, 0), "3");
}

/* Writes must not depend on shard 0 for ever. The next sequencer learns of all that was lost meanwhile. */
Test(wire_publisher, it_gives_up_without_a_sequencer)
{
    uint64_t ticket = ask(), began_us = now_us;
    while (!wire_publisher_may_commit(publisher, ticket))
        await_submission();
    cr_assert_eq((now_us - began_us) / 1000, WIRE_SESSION_SILENT_MS);
    cr_assert(wire_publisher_has_lost(publisher, ticket));
    cr_assert(wire_publisher_has_failed(publisher, publish()));
    wire_publisher_give_back(publisher, ticket);
    cr_assert_str_eq(await_batch(SESSION, 0), "1");
}

/* A router takes no messages behind a gap, and asks for them again. */
Test(wire_publisher, a_gap_is_filled)
{
    wire_publisher_receive_messages(publisher, true);
    await_submission();
    Torc__Wire__Sequenced body = answer_of(SESSION, 0);
    body.position = 10;
    cr_assert(wire_publisher_take(publisher, SEQUENCER, &body, now_us));
    cr_assert_not(wire_publisher_take(publisher, SEQUENCER, &body, now_us));
    body.after = 20;
    body.position = 30;
    cr_assert_not(wire_publisher_take(publisher, SEQUENCER, &body, now_us));
    await_submission();
    cr_assert(sent.submit.wants_repeat && sent.submit.position == 10);
}

/* A key that may only read must get its refusal at once, and must not fill the node's log. */
Test(wire_publisher, a_denial_ends_the_questions)
{
    uint64_t ticket = ask();
    await_submission();
    Torc__Wire__Sequenced denial = answer_of(0, 0);
    denial.denied = true;
    (void)wire_publisher_take(publisher, 1, &denial, now_us);
    cr_assert(wire_publisher_may_commit(publisher, ticket));
    wire_publisher_give_back(publisher, ticket);
    cr_assert_eq(wire_publisher_wake_at_us(publisher), BASE_NEVER);
}

/* A hundred clients publish large messages in one turn. They wait, and no subscriber is closed. */
Test(wire_publisher, a_burst_loses_nothing)
{
    static const uint8_t text[1 << 20];
    const struct wire_published message = {.channel = base_bytes_text("c"),
                                           .text = base_bytes_of(text, sizeof(text))};
    for (int i = 0; i < 100; i++)
        cr_assert_not(wire_publisher_has_failed(publisher, wire_publisher_add(publisher, message)));
    cr_assert_not(wire_publisher_has_room(publisher));
    cr_assert_eq(wire_publisher_session(publisher)->lost_count, 0);
}

Test(wire_publisher, a_tag_names_the_session_only_while_that_has_the_ticket)
{
    uint64_t ticket = ask();
    (void)await_batch(SESSION, 0);
    Torc__Wire__Sequenced granted = answer_of(SESSION, 1);
    granted.tickets = &ticket;
    granted.n_tickets = 1;
    (void)wire_publisher_take(publisher, SEQUENCER, &granted, now_us);
    cr_assert_eq(wire_publisher_tag(publisher, ticket, false /* has_publish */),
                 WIRE_OWES_EVENTS | wire_owed_session(sent.submit.attempt));
    answer(0 /* session */, 0);
    cr_assert_eq(wire_publisher_tag(publisher, ticket, true /* has_publish */),
                 WIRE_OWES_EVENTS | WIRE_OWES_ANY_MESSAGE);
}
