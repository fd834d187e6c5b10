#include "shard/group/codec.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/prng.h"
#include "tests/lib/counting.h"

enum { ENTRIES = 5 };

static const char *const values[ENTRIES] = {"one", NULL, "", "four", NULL};

static struct consensus_message message_make(struct base_pool *pool,
                                             struct consensus_entry entries[ENTRIES])
{
    for (uint32_t i = 0; i < ENTRIES; i++) {
        entries[i] =
            (struct consensus_entry){.slot = 10 + 3 * i,
                                     .generation = {.round = 4, .node = 1, .incarnation = 2},
                                     .origin = {.round = 3, .node = 2, .incarnation = 1},
                                     .kind = CONSENSUS_NOOP};
        if (values[i] == NULL)
            continue;
        entries[i].kind = CONSENSUS_VALUE;
        entries[i].value = base_buffer_copy(pool, base_bytes_text(values[i]));
    }
    return (struct consensus_message){.type = 5,
                                      .from = 1,
                                      .to = 2,
                                      .incarnation = 3,
                                      .generation = {.round = 4, .node = 1, .incarnation = 2},
                                      .first = 10,
                                      .last = 30,
                                      .decided = 7,
                                      .durable = 8,
                                      .floor = 6,
                                      .round = 100,
                                      .echo = 101,
                                      .confirmed = 102,
                                      .flags = 1,
                                      .entries = entries,
                                      .entry_count = ENTRIES};
}

struct exchange {
    struct counting counting;
    const struct base_allocator *allocator;
    struct base_pool pool;
    struct shard_codec_outbox *outbox;
    Torc__Wire__Consensus *body;
    uint8_t memory[1 << 16];
    struct base_bytes payload;
};

/* Encodes messages of groups 1 and 2 into one outbox, and unpacks its body. */
static void exchange_init(struct exchange *exchange, size_t pool_size)
{
    exchange->allocator = counting_init(&exchange->counting);
    struct base_pool sender;
    base_pool_init(&sender, exchange->allocator, 1 << 16);
    base_pool_init(&exchange->pool, exchange->allocator, pool_size);
    exchange->outbox = shard_codec_outbox_new(exchange->allocator);
    struct consensus_entry entries[ENTRIES];
    struct consensus_message message = message_make(&sender, entries);
    shard_codec_outbox_add(exchange->outbox, 1, &message);
    shard_codec_outbox_add(exchange->outbox, 2, &message);
    shard_codec_release(&message);
    struct base_bytes body = shard_codec_outbox_body(exchange->outbox);
    exchange->body = torc__wire__consensus__unpack(NULL, body.size, body.data);
    exchange->payload = shard_codec_outbox_payload_write(exchange->outbox, exchange->memory,
                                                         sizeof(exchange->memory));
    shard_codec_outbox_clear(exchange->outbox);
    base_pool_fini(&sender); /* Asserts that the outbox has released the values. */
    cr_assert_not_null(exchange->body);
    cr_assert_eq(exchange->body->n_messages, 2);
}

static void exchange_fini(struct exchange *exchange)
{
    torc__wire__consensus__free_unpacked(exchange->body, NULL);
    shard_codec_outbox_free(exchange->outbox);
    base_pool_fini(&exchange->pool);
    counting_fini(&exchange->counting);
}

/* Messages of several groups share a body and a payload. Decoding restores every field. */
Test(codec, consensus_messages_come_back)
{
    struct exchange exchange;
    exchange_init(&exchange, 1 << 16);
    size_t payload_at = 0;
    for (uint32_t group = 1; group <= 2; group++) {
        struct consensus_entry entries[ENTRIES];
        struct consensus_message read;
        cr_assert_eq(exchange.body->messages[group - 1]->group, group);
        cr_assert_eq(shard_codec_message_read(exchange.body->messages[group - 1], exchange.payload,
                                              &payload_at, &exchange.pool, entries, &read),
                     TORC_OK);
        cr_assert_eq(read.type, 5);
        cr_assert_eq(read.from, 1);
        cr_assert_eq(read.to, 2);
        cr_assert_eq(read.incarnation, 3);
        cr_assert_eq(read.generation.round, 4);
        cr_assert_eq(read.generation.incarnation, 2);
        cr_assert(base_generation_is_none(read.other));
        cr_assert_eq(read.first, 10);
        cr_assert_eq(read.last, 30);
        cr_assert_eq(read.decided, 7);
        cr_assert_eq(read.durable, 8);
        cr_assert_eq(read.floor, 6);
        cr_assert_eq(read.round, 100);
        cr_assert_eq(read.echo, 101);
        cr_assert_eq(read.confirmed, 102);
        cr_assert_eq(read.flags, 1);
        cr_assert_eq(read.entry_count, ENTRIES);
        for (uint32_t i = 0; i < ENTRIES; i++) {
            cr_assert_eq(read.entries[i].slot, 10 + 3 * i);
            cr_assert_eq(read.entries[i].origin.node, 2);
            cr_assert_eq(read.entries[i].value == NULL, values[i] == NULL);
            if (values[i] != NULL)
                cr_assert_eq(read.entries[i].value->size, strlen(values[i]));
        }
        cr_assert_arr_eq(read.entries[3].value->data, "four", 4);
        shard_codec_release(&read);
    }
    cr_assert_eq(payload_at, exchange.payload.size);
    cr_assert_eq(exchange.pool.buffer_count, 0);
    shard_codec_outbox_clear(exchange.outbox);
    cr_assert_eq(shard_codec_outbox_body(exchange.outbox).size, 0);
    exchange_fini(&exchange);
}

/* The decoder refuses slots that do not rise, unknown kinds and types, and sizes beyond the
 * payload. It keeps no buffers then. */
Test(codec, bad_messages_are_refused)
{
    struct exchange exchange;
    exchange_init(&exchange, 1 << 16);
    for (int i = 0; i < 7; i++) {
        Torc__Wire__GroupMessage message = *exchange.body->messages[0];
        Torc__Wire__Entry entry = *message.entries[3], *list[ENTRIES];
        memcpy(list, message.entries, sizeof(list));
        list[3] = &entry;
        message.entries = list;
        struct base_bytes payload = exchange.payload;
        switch (i) {
        case 0:
            entry.slot = message.entries[2]->slot;
            break;
        case 1:
            entry.kind = 9;
            break;
        case 2:
            entry.kind = CONSENSUS_NOOP; /* Must not have a value. */
            break;
        case 3:
            entry.value_size = UINT32_MAX;
            break;
        case 4:
            payload.size = 5;
            break;
        case 5:
            message.type = 0;
            break;
        default:
            message.type = 256;
        }
        struct consensus_entry entries[ENTRIES];
        struct consensus_message read;
        size_t payload_at = 0;
        cr_assert_eq(shard_codec_message_read(&message, payload, &payload_at, &exchange.pool,
                                              entries, &read),
                     TORC_MALFORMED, "case %d", i);
        cr_assert_eq(exchange.pool.buffer_count, 0);
    }
    exchange_fini(&exchange);
}

/* If the pool has no room for all values of a message, the decoder releases those it has copied. */
Test(codec, a_full_pool_drops_the_message)
{
    struct exchange exchange;
    exchange_init(&exchange, 24);
    struct consensus_entry entries[ENTRIES];
    struct consensus_message read;
    size_t payload_at = 0;
    cr_assert_eq(shard_codec_message_read(exchange.body->messages[0], exchange.payload, &payload_at,
                                          &exchange.pool, entries, &read),
                 TORC_FULL);
    cr_assert_eq(exchange.pool.buffer_count, 0);
    exchange_fini(&exchange);
}

/* An outbox reuses its memory, so a steady load allocates nothing. */
Test(codec, an_outbox_keeps_its_memory)
{
    struct counting counting;
    const struct base_allocator *allocator = counting_init(&counting);
    struct base_pool pool;
    base_pool_init(&pool, allocator, 1 << 16);
    struct shard_codec_outbox *outbox = shard_codec_outbox_new(allocator);
    struct consensus_entry entries[ENTRIES];
    struct consensus_message message = message_make(&pool, entries);
    uint64_t calls = 0;
    for (int i = 0; i < 10; i++) {
        shard_codec_outbox_clear(outbox);
        shard_codec_outbox_add(outbox, 1, &message);
        if (i > 0)
            cr_assert_eq(counting.call_count, calls);
        calls = counting.call_count;
    }
    shard_codec_release(&message);
    shard_codec_outbox_free(outbox);
    base_pool_fini(&pool);
    counting_fini(&counting);
}

/* ---- Transactions ---- */

Test(codec, votes_come_back_with_the_new_owner)
{
    struct txn_message read, vote = {
                                 .type = TXN_SAYS_VOTE,
                                 .from = 2,
                                 .to = 1,
                                 .attempt = {1, {3, 2, 1}, 4},
                                 .vote = TXN_VOTE_NO,
                                 .moved = {17, 3, 6},
                             };
    struct shard_codec_transaction transaction;
    shard_codec_transaction_init(&transaction, &vote);
    cr_assert_eq(shard_codec_transaction_read(&transaction.body, vote.payload, &read), TORC_OK);
    cr_assert_eq(read.vote, TXN_VOTE_NO);
    cr_assert(read.moved.vnode == 17 && read.moved.group == 3 && read.moved.epoch == 6);
    vote.moved.group = 0; /* The owner is unknown, or the sender runs an older version. */
    shard_codec_transaction_init(&transaction, &vote);
    cr_assert_null(transaction.body.moved);
    cr_assert_eq(shard_codec_transaction_read(&transaction.body, vote.payload, &read), TORC_OK);
    cr_assert_eq(read.moved.group, 0);
}

/* ---- Moving vnodes ---- */

/* Encodes a message and decodes it, as the receiving node does. */
static enum torc_status move_exchange(const struct move_message *message,
                                      struct move_message *ret_message)
{
    struct shard_codec_move move;
    uint8_t packed[256];
    shard_codec_move_init(&move, message);
    cr_assert_leq(torc__wire__move__get_packed_size(&move.body), sizeof(packed));
    size_t size = torc__wire__move__pack(&move.body, packed);
    Torc__Wire__Move *body = torc__wire__move__unpack(NULL, size, packed);
    cr_assert_not_null(body);
    enum torc_status status = shard_codec_move_read(body, message->entry, ret_message);
    torc__wire__move__free_unpacked(body, NULL);
    return status;
}

static const struct move_message activated = {
    .from = 4,
    .to = 1,
    .vnode = 17,
    .copy = {6, 3, {9, 2, 1}, 5},
    .is_answer = true,
    .answer = MOVE_ANSWER_ACTIVATED,
    .counting = MOVE_COUNTING_DONE,
    .tally = {1200, UINT64_C(0xfedcba9876543210)},
};

Test(codec, messages_about_moves_come_back)
{
    struct move_message read;
    cr_assert_eq(move_exchange(&activated, &read), TORC_OK);
    cr_assert_eq(read.from, 4);
    cr_assert_eq(read.to, 1);
    cr_assert_eq(read.vnode, 17);
    cr_assert(move_copy_equal(&read.copy, &activated.copy));
    cr_assert(read.is_answer);
    cr_assert_eq(read.answer, MOVE_ANSWER_ACTIVATED);
    cr_assert_eq(read.counting, MOVE_COUNTING_DONE);
    cr_assert(move_tally_equal(&read.tally, &activated.tally));
}

Test(codec, malformed_messages_about_moves_are_refused)
{
    struct move_message message = activated, read;
    message.counting = MOVE_COUNTING_DONE + 1;
    cr_assert_eq(move_exchange(&message, &read), TORC_MALFORMED);
    message = activated;
    message.answer = MOVE_ANSWER_REFUSED + 1;
    cr_assert_eq(move_exchange(&message, &read), TORC_MALFORMED);
    message = activated;
    message.to = message.from;
    cr_assert_eq(move_exchange(&message, &read), TORC_MALFORMED);
    message = activated;
    message.copy.number = 0;
    cr_assert_eq(move_exchange(&message, &read), TORC_MALFORMED);
}
