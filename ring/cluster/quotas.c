#include "ring/cluster/quotas.h"

enum cluster_quota_state cluster_quota_state_of(uint64_t quota, uint64_t used)
{
    return quota == 0 || used < quota   ? CLUSTER_QUOTA_HAS_ROOM
           : used - quota <= quota / 10 ? CLUSTER_QUOTA_REACHED
                                        : CLUSTER_QUOTA_EXCEEDED;
}

void cluster_quotas_set(struct cluster_quotas *quotas, uint8_t database, uint64_t bytes,
                        enum cluster_quota_state state)
{
    quotas->bytes[database] = bytes;
    quotas->states[database] = (uint8_t)(bytes != 0 ? state : CLUSTER_QUOTA_HAS_ROOM);
    quotas->count = 0;
    quotas->is_reached = false;
    for (size_t i = 0; i < BASE_DATABASES_MAX; i++) {
        quotas->count = quotas->bytes[i] != 0 ? (uint16_t)(i + 1) : quotas->count;
        quotas->is_reached |= quotas->states[i] != CLUSTER_QUOTA_HAS_ROOM;
    }
}

Torc__Wire__Quotas cluster_quotas_message(const struct cluster_quotas *quotas)
{
    Torc__Wire__Quotas message = TORC__WIRE__QUOTAS__INIT;
    message.n_bytes = quotas->count;
    message.bytes = (uint64_t *)(uintptr_t)quotas->bytes;
    message.states = (ProtobufCBinaryData){quotas->count, (uint8_t *)(uintptr_t)quotas->states};
    return message;
}

bool cluster_quotas_read(const Torc__Wire__Quotas *message, struct cluster_quotas *ret_quotas)
{
    *ret_quotas = (struct cluster_quotas){0};
    if (message == NULL)
        return true;
    if (message->n_bytes > BASE_DATABASES_MAX || message->states.len != message->n_bytes)
        return false;
    for (size_t i = 0; i < message->n_bytes; i++) {
        if (message->states.data[i] > CLUSTER_QUOTA_EXCEEDED)
            return false;
        cluster_quotas_set(ret_quotas, (uint8_t)i, message->bytes[i], message->states.data[i]);
    }
    return true;
}
