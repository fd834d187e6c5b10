#include "shard/node/core/link.h"

#include <criterion/criterion.h>

#include "lib/base/deadline.h"
#include "lib/base/delay.h"

enum { INTERVAL_MS = 50, START_MS = 1000, LARGE_SIZE = 1 << 20 };

static struct shard_link sender, receiver;
static uint32_t sender_delay_ms, receiver_delay_ms;

static void begin(void)
{
    sender = receiver = (struct shard_link){.interval_ms = INTERVAL_MS};
}

TestSuite(link, .init = begin);

/* Exchanges the beacons that are due in these times. Returns how many the sender has sent. */
static uint32_t run(uint64_t from_ms, uint64_t to_ms)
{
    uint32_t count = 0;
    for (uint64_t now_ms = from_ms; now_ms <= to_ms; now_ms++) {
        if (shard_link_beacon_at(&sender, now_ms) > now_ms)
            continue;
        Torc__Wire__Beacon beacon = shard_link_beacon(&sender, now_ms);
        receiver_delay_ms = shard_link_heard(&receiver, 1, &beacon, now_ms);
        cr_assert_eq(shard_link_beacon_at(&receiver, now_ms), now_ms);
        beacon = shard_link_beacon(&receiver, now_ms);
        sender_delay_ms = shard_link_heard(&sender, 1, &beacon, now_ms);
        count++;
    }
    return count;
}

/* Heartbeats and small writes cost no beacons, however long they go on. */
Test(link, small_messages_need_no_beacons)
{
    for (uint64_t i = 1; i < 1000; i++) {
        shard_link_sent(&sender, i, 1000, START_MS + 10 * i);
        cr_assert_eq(shard_link_beacon_at(&sender, START_MS + 10 * i), BASE_NEVER);
    }
}

/* On a fast link a few beacons follow a large message, and show no delay. */
Test(link, a_fast_link_has_no_delay)
{
    shard_link_sent(&sender, 1, LARGE_SIZE, START_MS);
    cr_assert_eq(run(START_MS, START_MS), 1);
    shard_link_taken(&receiver, 1, 1);
    cr_assert_leq(run(START_MS + 1, START_MS + 5000), 3);
    cr_assert_eq(sender_delay_ms + receiver_delay_ms, 0);
}

/* Both sides learn for how long the message is under way, and the beacons end soon after it has arrived. */
Test(link, both_sides_learn_the_delay)
{
    shard_link_sent(&sender, 1, LARGE_SIZE, START_MS);
    for (uint64_t i = 0; i <= 20; i++) {
        shard_link_sent(&sender, 2 + i, 100, START_MS + i * INTERVAL_MS);
        cr_assert_eq(run(START_MS + i * INTERVAL_MS, START_MS + i * INTERVAL_MS), 1);
        cr_assert_eq(receiver_delay_ms, (i + 1) * INTERVAL_MS);
        cr_assert_eq(sender_delay_ms, receiver_delay_ms);
    }
    shard_link_taken(&receiver, 1, 22);
    cr_assert_not(shard_link_is_behind(&receiver));
    cr_assert_leq(run(START_MS + 1001, START_MS + 5000), 3);
    cr_assert_eq(sender_delay_ms + receiver_delay_ms, 0);
}

/* The sender's probes wait in that queue. If only the receiver knew of the queue, the sender would take a proxy. */
Test(link, the_sender_knows_of_its_own_queue)
{
    shard_link_sent(&sender, 1, LARGE_SIZE, START_MS);
    run(START_MS, START_MS + 1000);
    cr_assert(shard_link_has_queue(&sender) && shard_link_has_queue(&receiver));
    shard_link_taken(&receiver, 1, 1);
    run(START_MS + 1001, START_MS + 2000);
    cr_assert_not(shard_link_has_queue(&sender) || shard_link_has_queue(&receiver));
}

/* TCP repeats a lost packet ever more rarely, while the beacons pass. A proxy helps then. */
Test(link, a_connection_that_delivers_nothing_is_not_full)
{
    for (uint64_t i = 1; i <= 100; i++)
        shard_link_sent(&sender, i, 2000, START_MS);
    for (uint64_t i = 1; i <= 10; i++) {
        shard_link_taken(&receiver, 1, i);
        run(START_MS + 100 * i, START_MS + 100 * i + 99);
        cr_assert(shard_link_has_queue(&sender) && shard_link_has_queue(&receiver));
    }
    run(START_MS + 1100, START_MS + 1300);
    cr_assert_not(shard_link_has_queue(&sender) || shard_link_has_queue(&receiver));
}

/* Otherwise a first connection that is stuck would keep off elections for ever. */
Test(link, beacons_end_if_the_message_never_arrives)
{
    shard_link_sent(&sender, 1, LARGE_SIZE, START_MS);
    run(START_MS, START_MS + BASE_DELAY_MS_MAX);
    cr_assert_eq(shard_link_beacon_at(&sender, START_MS + BASE_DELAY_MS_MAX), BASE_NEVER);
}

/* Only a message that is stuck on its way to a peer that answers costs padding, once per second. */
Test(link, beacons_become_large_while_nothing_arrives)
{
    uint64_t now_ms = START_MS, number = 1;
    for (; number < 20; number++, now_ms += 100) {
        shard_link_sent(&sender, number, LARGE_SIZE, now_ms);
        shard_link_taken(&receiver, 1, number - 1);
        run(now_ms, now_ms);
        cr_assert_eq(shard_link_padding(&sender, now_ms), 0);
    }
    for (uint64_t stuck_ms = 100; stuck_ms < 3000; stuck_ms += 100, now_ms += 100) {
        shard_link_sent(&sender, number++, LARGE_SIZE, now_ms);
        run(now_ms, now_ms);
        cr_assert_eq(shard_link_padding(&sender, now_ms),
                     stuck_ms % 1000 == 500 ? SHARD_LINK_PADDING_SIZE : 0);
    }
    cr_assert_eq(shard_link_padding(&sender, now_ms + 2000), 0);
}

/* A message may be too large for the link and yet no bulk. Answers to beacons keep a leader in office too. */
Test(link, answers_become_large_too)
{
    shard_link_sent(&sender, 1, LARGE_SIZE, START_MS);
    shard_link_sent(&receiver, 1, 2000, START_MS);
    run(START_MS, START_MS + 500);
    cr_assert_eq(shard_link_padding(&receiver, START_MS + 500), SHARD_LINK_PADDING_SIZE);
}

/* If the link is cut in one direction, beacons in the other one must not go on reporting a queue. */
Test(link, an_old_measurement_is_not_reported)
{
    shard_link_sent(&sender, 1, LARGE_SIZE, START_MS);
    run(START_MS, START_MS + 500);
    cr_assert_eq(shard_link_beacon(&receiver, START_MS + 500).delay_ms, 500);
    cr_assert_eq(shard_link_beacon(&receiver, START_MS + 500 + 3 * INTERVAL_MS).delay_ms, 0);
}

/* The messages of the peer's earlier life never arrive. */
Test(link, a_restart_forgets_what_was_announced)
{
    shard_link_sent(&sender, 900, LARGE_SIZE, START_MS);
    run(START_MS, START_MS + 500);
    shard_link_taken(&receiver, 2, 1);
    cr_assert_not(shard_link_is_behind(&receiver));
}

/* Small messages fill a link that is too narrow, and that must not look like a large write. */
Test(link, only_large_messages_count_as_much)
{
    struct shard_link link = {.interval_ms = 50};
    shard_link_sent(&link, 1, 32 << 10, 1000);
    cr_assert_not(shard_link_has_sent_much(&link, 1000));
    shard_link_sent(&link, 2, 8 << 20, 2000);
    cr_assert(shard_link_has_sent_much(&link, 5000));
    cr_assert_not(shard_link_has_sent_much(&link, 20000));
}

/* The peer's clock has its own origin. Its pulses leave every 80 ms. */
static uint32_t pulse(uint64_t index, uint64_t travel_ms)
{
    Torc__Wire__Pulse sent = TORC__WIRE__PULSE__INIT;
    sent.sent_ms = 777000 + 80 * index;
    sent.echo_ms = START_MS + 80 * index; /* The other direction takes no time. */
    return shard_link_pulse_heard(&receiver, &sent, START_MS + 80 * index + travel_ms);
}

Test(link, late_pulses_show_a_queue_that_comes_and_goes)
{
    cr_assert_eq(pulse(0, 40) + pulse(1, 40), 0);
    cr_assert_eq(pulse(2, 440), 390);
    cr_assert_eq(pulse(3, 440), 380);
    cr_assert_eq(pulse(4, 360), 290);
    cr_assert_eq(pulse(9, 40), 0);
}

/* Otherwise a follower would wait longer for its leader from then on. */
Test(link, a_longer_route_is_soon_no_queue)
{
    pulse(0, 1);
    for (uint64_t i = 1; i < 20; i++)
        cr_assert_gt(pulse(i, 201), 0);
    cr_assert_eq(pulse(20, 201), 0);
}

/* The peer's machine was frozen for five seconds, and its clock with it. An election would otherwise wait
 * for the peer's answers three times as long. */
Test(link, a_clock_that_has_stood_still_is_no_queue)
{
    pulse(0, 1);
    Torc__Wire__Pulse sent = TORC__WIRE__PULSE__INIT;
    sent.sent_ms = 777000 + 80;
    sent.echo_ms = START_MS + 5080;
    cr_assert_leq(shard_link_pulse_heard(&receiver, &sent, START_MS + 5082), 2);
}

/* The clock of a new life may begin anywhere. */
Test(link, pulses_of_two_lives_are_not_compared)
{
    pulse(0, 1);
    shard_link_taken(&receiver, 2, 1);
    cr_assert_eq(pulse(1, 5000), 0);
}

/* A repeat is of use again when the payload has arrived or is lost, or when beacons tell neither. */
Test(link, a_payload_is_carried_until_the_peer_confirms_it)
{
    enum { HASH = 77 };
    shard_link_sent(&sender, 1, LARGE_SIZE, START_MS);
    shard_link_loaded(&sender, HASH, START_MS);
    run(START_MS, START_MS + 500);
    cr_assert(shard_link_carries(&sender, HASH, START_MS + 500));
    cr_assert_not(shard_link_carries(&sender, HASH + 1, START_MS + 500));
    cr_assert_not(shard_link_carries(&sender, HASH, START_MS + BASE_DELAY_MS_MAX));
    shard_link_taken(&receiver, 1, 2);
    shard_link_sent(&sender, 2, 100, START_MS + 500);
    run(START_MS + 501, START_MS + 600);
    /* The link is slow, so the peer gets time to replicate the payload. */
    cr_assert(shard_link_carries(&sender, HASH, START_MS + 2000));
    cr_assert_not(shard_link_carries(&sender, HASH, START_MS + 2100));
}

/* A new leader on that node may need the payload again at once. */
Test(link, a_fast_link_holds_no_repeat_back)
{
    enum { HASH = 77 };
    shard_link_sent(&sender, 1, LARGE_SIZE, START_MS);
    shard_link_loaded(&sender, HASH, START_MS);
    run(START_MS, START_MS);
    shard_link_taken(&receiver, 1, 1);
    run(START_MS + 1, START_MS + INTERVAL_MS);
    cr_assert_not(shard_link_carries(&sender, HASH, START_MS + INTERVAL_MS));
}

/* A switch holds the beacons back for 400 ms. The heartbeats behind the second entry have waited since the start. */
Test(link, the_first_of_two_large_entries_does_not_shorten_the_delay)
{
    shard_link_taken(&receiver, 1, 1);
    pulse(0, 0);
    shard_link_sent(&sender, 2, LARGE_SIZE, START_MS);
    shard_link_sent(&sender, 3, LARGE_SIZE, START_MS);
    run(START_MS + 400, START_MS + 800);
    shard_link_taken(&receiver, 1, 2);
    cr_assert_eq(shard_link_stuck_ms(&receiver, START_MS + 900), 900);
    shard_link_taken(&receiver, 1, 3);
    cr_assert_eq(shard_link_stuck_ms(&receiver, START_MS + 1600), 0);
}

/* The wall clock in such a message may be seconds old, although no beacon has overtaken it. */
Test(link, a_message_behind_a_later_one_came_late)
{
    struct shard_link reordered = {0};
    shard_link_taken(&reordered, 1 /* incarnation */, 7 /* number */);
    cr_assert_not(shard_link_came_late(&reordered));
    shard_link_taken(&reordered, 1 /* incarnation */, 5 /* number */);
    cr_assert(shard_link_came_late(&reordered));
    shard_link_taken(&reordered, 2 /* incarnation */, 1 /* number */);
    cr_assert_not(shard_link_came_late(&reordered));
}
