/*
 * Reads any bytes as a message between nodes: about consensus (first input byte below 128) or about
 * a vnode that moves. For consensus, the first byte also says which part of the input is the
 * payload, in sixteenths. An accepted message must be within its limits, and encode to the same
 * content.
 */
#include <stdint.h>
#include <string.h>

#include "lib/base/assert.h"
#include "shard/group/codec.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void fuzz_consensus(struct base_bytes bytes, struct base_bytes payload)
{
    static struct consensus_entry entries[SHARD_CODEC_ENTRIES_MAX];
    Torc__Wire__Consensus *body = torc__wire__consensus__unpack(NULL, bytes.size, bytes.data);
    if (body == NULL)
        return;
    struct base_pool pool;
    base_pool_init(&pool, base_allocator_system(), 1 << 12);
    struct shard_codec_outbox *outbox = shard_codec_outbox_new(base_allocator_system());
    /* Offset in the payload, and the part of it that belongs to accepted messages. */
    size_t payload_at = 0, taken = 0;
    for (size_t i = 0; i < body->n_messages; i++) {
        struct consensus_message message;
        if (shard_codec_message_read(body->messages[i], payload, &payload_at, &pool, entries,
                                     &message) != TORC_OK)
            break;
        TORC_ASSERT(payload_at <= payload.size);
        for (uint32_t e = 0; e < message.entry_count; e++) {
            TORC_ASSERT(message.entries[e].slot > (e == 0 ? 0 : message.entries[e - 1].slot));
            TORC_ASSERT(consensus_entry_has_value(message.entries[e].kind) ==
                        (message.entries[e].value != NULL));
        }
        taken = payload_at;
        shard_codec_outbox_add(outbox, body->messages[i]->group, &message);
        shard_codec_release(&message);
    }
    TORC_ASSERT(shard_codec_outbox_payload_size(outbox) == taken);
    shard_codec_outbox_free(outbox);
    TORC_ASSERT(pool.buffer_count == 0);
    base_pool_fini(&pool);
    torc__wire__consensus__free_unpacked(body, NULL);
}

/* An accepted message has only values that a leader can send, and encodes to the same fields. */
static void fuzz_move(struct base_bytes bytes, struct base_bytes payload)
{
    Torc__Wire__Move *body = torc__wire__move__unpack(NULL, bytes.size, bytes.data);
    struct move_message message;
    struct shard_codec_move again;
    if (body != NULL && shard_codec_move_read(body, payload, &message) == TORC_OK) {
        TORC_ASSERT(message.from != message.to && message.copy.order > 0);
        TORC_ASSERT(message.answer <= MOVE_ANSWER_REFUSED);
        TORC_ASSERT(message.obstacle <= MOVE_OBSTACLE_CLOCK);
        TORC_ASSERT(message.counting <= MOVE_COUNTING_DONE);
        shard_codec_move_init(&again, &message);
        TORC_ASSERT(again.body.counting == body->counting && again.body.rows == body->rows &&
                    again.body.sum == body->sum && again.body.vnode == body->vnode &&
                    again.body.number == body->number && again.body.chunks == body->chunks);
    }
    if (body != NULL)
        torc__wire__move__free_unpacked(body, NULL);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0)
        return 0;
    size_t body = (size - 1) * (data[0] % 16) / 16;
    if (data[0] >= 128)
        fuzz_move(base_bytes_of(data + 1, size - 1), base_bytes_of(data, data[0] % 2));
    else
        fuzz_consensus(base_bytes_of(data + 1, body),
                       base_bytes_of(data + 1 + body, size - 1 - body));
    return 0;
}
