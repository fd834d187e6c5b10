#include "shard/driver/answer.h"

#include <string.h>

#include "lib/base/clock.h"
#include "lib/base/log_recent.h"
#include "lib/net/caller.h"
#include "lib/wire/torc.pb-c.h"

void shard_answer_send(const struct shard_answer *answer, enum wire_type type,
                       const ProtobufCMessage *body)
{
    size_t body_size = protobuf_c_message_get_packed_size(body);
    uint8_t *message = base_alloc(base_allocator_system(), WIRE_ENVELOPE_SIZE + body_size);
    struct wire_envelope envelope = {.type = type,
                                     .node = answer->superblock->node,
                                     .incarnation = answer->superblock->incarnation,
                                     .number = answer->number,
                                     .wall_ms = base_clock_ms(CLOCK_REALTIME)};
    protobuf_c_message_pack(body, message + WIRE_ENVELOPE_SIZE);
    envelope.body = base_bytes_of(message + WIRE_ENVELOPE_SIZE, body_size);
    memcpy(envelope.cluster.bytes, answer->superblock->cluster_id, WIRE_ID_SIZE);
    memcpy(envelope.storage.bytes, answer->superblock->storage_id, WIRE_ID_SIZE);
    wire_envelope_write(&envelope, message);
    /* net drops and counts an answer that cannot be sent. The other side asks again. */
    const struct base_bytes bytes = base_bytes_of(message, wire_envelope_size(&envelope));
    enum torc_status status = answer->peer != NULL ? net_send(answer->net, answer->peer, bytes)
                                                   : net_answer(answer->net, answer->route, bytes);
    (void)status;
    base_free(base_allocator_system(), message, WIRE_ENVELOPE_SIZE + body_size);
}

void shard_answer_diagnostics(const struct shard_answer *answer, struct base_bytes metrics)
{
    struct base_builder events = base_builder_empty(base_allocator_system());
    base_log_recent_read(&events);
    Torc__Wire__Diagnostics reply = TORC__WIRE__DIAGNOSTICS__INIT;
    reply.events = (ProtobufCBinaryData){events.size, events.data};
    reply.metrics = (ProtobufCBinaryData){metrics.size, (uint8_t *)(uintptr_t)metrics.data};
    shard_answer_send(answer, WIRE_TYPE_DIAGNOSTICS, &reply.base);
    base_builder_fini(&events);
}

bool shard_answer_callers(const struct shard_answer *answer, struct base_bytes diagnose)
{
    Torc__Wire__Diagnose *request =
        torc__wire__diagnose__unpack(NULL, diagnose.size, diagnose.data);
    bool wants_callers = request != NULL && request->wants_callers;
    torc__wire__diagnose__free_unpacked(request, NULL);
    if (!wants_callers)
        return false;
    struct list {
        Torc__Wire__KeyedCaller items[NET_ROUTES_MAX], *pointers[NET_ROUTES_MAX];
    } *list = base_alloc(base_allocator_system(), sizeof(*list));
    Torc__Wire__Diagnostics reply = TORC__WIRE__DIAGNOSTICS__INIT;
    reply.knows_callers = net_knows_callers(answer->net);
    reply.callers = list->pointers;
    size_t cursor = 0;
    for (const struct net_caller *at; (at = net_next_caller(answer->net, &cursor)) != NULL;) {
        Torc__Wire__KeyedCaller *item = &list->items[reply.n_callers];
        list->pointers[reply.n_callers++] = item;
        torc__wire__keyed_caller__init(item);
        item->key = (ProtobufCBinaryData){NET_KEY_SIZE, (uint8_t *)(uintptr_t)&at->key};
        item->address = (char *)(uintptr_t)at->address;
        item->trusted = (ProtobufCBinaryData){at->trusted_count * NET_KEY_SIZE,
                                              (uint8_t *)(uintptr_t)at->trusted};
    }
    shard_answer_send(answer, WIRE_TYPE_DIAGNOSTICS, &reply.base);
    base_free(base_allocator_system(), list, sizeof(*list));
    return true;
}
