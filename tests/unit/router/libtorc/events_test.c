/* tests/cluster/router/libtorc/commands_test.c compares the events with a router's. */
#include "router/libtorc/events.h"

#include <criterion/criterion.h>

#include "router/libtorc/request.h"

enum { USUAL = WIRE_KEYSPACE_BY_KEY | WIRE_KEYSPACE_STRING | WIRE_KEYSPACE_GENERIC };

/* The call has a GET, a PUT, an EXPIRE and a CHECK. */
static struct libtorc_call *call_new(void)
{
    const struct torc_write later = {sizeof(later), .expiry = TORC_EXPIRY_RELATIVE, .expiry_ms = 9},
                            present = {sizeof(present), .condition = TORC_IF_PRESENT};
    struct torc_request *request = torc_request_new();
    torc_request_get(request, torc_text("a"));
    torc_request_put(request, torc_text("a"), torc_text("1"), NULL);
    torc_request_expire(request, torc_text("a"), &later);
    torc_request_check(request, torc_text("b"), &present);
    struct libtorc_call *call =
        libtorc_call_new(base_builder_bytes(&request->ops), request->op_count);
    torc_request_free(request);
    return call;
}

static unsigned sent_count(struct libtorc_call *call, uint32_t classes, uint32_t size_max)
{
    const struct router_map map = {.keyspace_events = classes, .limits.request_size_max = size_max};
    struct base_builder ops = base_builder_empty(base_allocator_system());
    struct router_courier_request request = {.op_count = call->op_count};
    libtorc_events_probe(&map, call, &ops, &request);
    base_builder_fini(&ops);
    return request.op_count;
}

/* Probes never make a request too large that would fit without them. */
Test(libtorc_events, only_some_writes_get_probes)
{
    struct libtorc_call *call = call_new();
    cr_assert_eq(sent_count(call, USUAL, (uint32_t)call->ops_size + WIRE_REQUEST_HEADER_SIZE), 4);
    cr_assert_eq(call->probes, 0);
    cr_assert_eq(sent_count(call, USUAL, 1000), 6);
    cr_assert_eq(sent_count(call, USUAL | WIRE_KEYSPACE_NEW, 1000), 7);
    libtorc_call_free(call);
}

/* The program gets the index of its own check, and not that among the probes. */
Test(libtorc_events, a_failed_check_keeps_its_index)
{
    struct libtorc_call *call = call_new();
    const struct wire_answer answer = {.status = WIRE_CHECK_FAILED,
                                       .detail =
                                           sent_count(call, USUAL | WIRE_KEYSPACE_NEW, 1000) - 1};
    call->reply = libtorc_events_reply(
        base_allocator_system(), NULL /* map */, call,
        &(struct router_outcome){.type = ROUTER_ANSWERED, .answer = &answer}, NULL /* relay */);
    cr_assert(torc_reply_status(call->reply) == TORC_CONDITION &&
              torc_reply_failed_check(call->reply) == 3);
    libtorc_call_free(call);
}
