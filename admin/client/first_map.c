#include "admin/client/first_map.h"

#include "admin/client/messages.h"
#include "lib/base/assert.h"
#include "ring/cluster/codec.h"

enum { SEND_MS = 2000, RENEWAL_MS = 1000 };

Torc__Wire__Map *admin_map_message(const struct cluster_map *map)
{
    struct base_bytes bytes;
    cluster_map_encode(map, map->allocator, &bytes);
    Torc__Wire__Map *message = torc__wire__map__unpack(NULL, bytes.size, bytes.data);
    TORC_ASSERT(message != NULL);
    base_free(map->allocator, (void *)(uintptr_t)bytes.data, bytes.size);
    return message;
}

void admin_first_map_encode(const struct cluster_map *map, uint64_t made_ms,
                            struct base_builder *out)
{
    const Torc__Wire__Init init =
        ADMIN_MESSAGE(Init, init, .map = admin_map_message(map), .made_ms = made_ms);
    torc__wire__init__pack(&init,
                           base_builder_resize(out, torc__wire__init__get_packed_size(&init)));
    torc__wire__map__free_unpacked(init.map, NULL);
}

struct cluster_map *admin_first_map_decode(struct base_bytes first)
{
    Torc__Wire__Init *init = torc__wire__init__unpack(NULL, first.size, first.data);
    struct cluster_map *map = init != NULL ? admin_map_read(init->map) : NULL;
    torc__wire__init__free_unpacked(init, NULL);
    return map;
}

static enum torc_status ask(struct admin_caller *caller, const char *address,
                            const Torc__Wire__Init *init, unsigned timeout_ms,
                            struct wire_envelope *ret_answer)
{
    const struct admin_question question = {
        .address = address, .type = WIRE_TYPE_INIT, .body = &init->base, .timeout_ms = timeout_ms};
    return admin_caller_ask(caller, &question, ret_answer);
}

const char *admin_first_map_send(struct admin_caller *caller, const char *address,
                                 struct base_bytes first, bool *ret_final)
{
    Torc__Wire__Init *init = torc__wire__init__unpack(NULL, first.size, first.data);
    TORC_ASSERT(init != NULL);
    enum torc_status status = ask(caller, address, init, SEND_MS, NULL);
    torc__wire__init__free_unpacked(init, NULL);
    *ret_final = false;
    if (status != TORC_OK)
        return admin_caller_failure(caller, status);
    const Torc__Wire__Result *result = admin_caller_result(caller);
    if (result->status == TORC_OK)
        return NULL;
    *ret_final = result->status != TORC_BUSY && result->status != TORC_TIMEOUT;
    return result->text[0] != '\0' ? result->text : torc_status_text(result->status);
}

struct admin_renewal_answer admin_renewal_ask(struct admin_caller *caller, const char *address,
                                              struct admin_renewal_question question)
{
    struct wire_envelope envelope;
    Torc__Wire__Renewal wanted =
        ADMIN_MESSAGE(Renewal, renewal, .step = (Torc__Wire__RenewalStep)question.step,
                      .token = question.token, .birth = question.birth);
    enum torc_status status =
        ask(caller, address, &ADMIN_MESSAGE(Init, init, .renewal = &wanted), RENEWAL_MS, &envelope);
    if (status != TORC_OK)
        return (struct admin_renewal_answer){.status = status};
    const Torc__Wire__Result *result = admin_caller_result(caller);
    const Torc__Wire__Renewal *said = result->renewal;
    if (said == NULL)
        return (struct admin_renewal_answer){.status = TORC_INVALID}; /* A damaged node. */
    struct admin_renewal_answer answer = {.node = envelope.node,
                                          .storage = envelope.storage,
                                          .finding = (enum torc_status)result->status,
                                          .group = said->group,
                                          .state = (enum admin_renewal_state)said->state,
                                          .token = said->token,
                                          .birth = said->birth,
                                          .made_ms = said->made_ms};
    answer.why = admin_worded(WIRE_REASON_GET(result, text));
    if (question.wants_map && said->map.len > 0) {
        Torc__Wire__Map *message = torc__wire__map__unpack(NULL, said->map.len, said->map.data);
        answer.map = admin_map_read(message);
        torc__wire__map__free_unpacked(message, NULL);
    }
    return answer;
}
