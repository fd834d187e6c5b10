#include "lib/net/probe.h"

#include <string.h>

#include <zmq.h>

#include "lib/base/assert.h"
#include "lib/wire/torc.pb-c.h"

enum { PROBE_BODY_SIZE_MAX = 16 };

void net_probe_send(void *socket)
{
    uint8_t body[PROBE_BODY_SIZE_MAX], message[WIRE_ENVELOPE_SIZE + PROBE_BODY_SIZE_MAX];
    Torc__Wire__MapRequest request = TORC__WIRE__MAP_REQUEST__INIT;
    request.known_version = UINT64_MAX; /* Leaves the map out of the answer. */
    TORC_ASSERT(torc__wire__map_request__get_packed_size(&request) <= sizeof(body));
    const struct wire_envelope envelope = {
        .type = WIRE_TYPE_MAP_REQUEST,
        .incarnation = 1,
        .number = 1,
        .body = base_bytes_of(body, torc__wire__map_request__pack(&request, body))};
    wire_envelope_write(&envelope, message);
    zmq_send(socket, message, wire_envelope_size(&envelope), ZMQ_DONTWAIT);
}

bool net_probe_is(const struct wire_envelope *request)
{
    return request->type == WIRE_TYPE_MAP_REQUEST && request->incarnation == 1 &&
           request->number == 1;
}

bool net_probe_is_from(const struct wire_envelope *envelope, const struct wire_id *cluster,
                       uint32_t node)
{
    return (node == 0 || envelope->node == node) &&
           memcmp(&envelope->cluster, cluster, sizeof(*cluster)) == 0;
}
