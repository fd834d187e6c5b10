#include "lib/wire/forward.h"

#include <criterion/criterion.h>

static const struct wire_envelope request = {.type = WIRE_TYPE_REQUEST,
                                             .storage = {{5}},
                                             .node = 5,
                                             .incarnation = 6,
                                             .to_node = 7,
                                             .to_incarnation = 8,
                                             .number = 9,
                                             .body = {(const uint8_t *)"body", 4}};
static struct wire_arena *arena;
static struct wire_forwarded got;

static void set_up(void)
{
    arena = wire_arena_new(base_allocator_system(), WIRE_FORWARD_ARENA_SIZE);
}

static void tear_down(void)
{
    wire_arena_free(arena);
}

TestSuite(forward, .init = set_up, .fini = tear_down);

static enum torc_status read_from(uint32_t node, const Torc__Wire__Forward *body)
{
    uint8_t packed[256];
    const struct wire_envelope outer = {
        .type = WIRE_TYPE_FORWARD,
        .node = node,
        .number = 100,
        .durable_batch = 200,
        .body = base_bytes_of(packed, torc__wire__forward__pack(body, packed)),
        .payload = base_bytes_text("payload")};
    return wire_forward_read(arena, &outer, &got);
}

Test(forward, the_target_gets_the_message_of_the_origin)
{
    const Torc__Wire__Forward body = wire_forward_wrap(WIRE_LEG_TO_TARGET, &request);
    cr_assert_eq(read_from(2, &body), TORC_OK);
    const struct wire_envelope *inner = &got.inner;
    cr_assert(inner->type == request.type && inner->proxy == 2 && inner->durable_batch == 0);
    cr_assert(inner->node == 5 && inner->storage.bytes[0] == 5 && inner->incarnation == 6);
    cr_assert(inner->to_node == 7 && inner->to_incarnation == 8 && inner->number == 9);
    cr_assert(base_bytes_equal(inner->body, request.body));
    cr_assert(base_bytes_equal(inner->payload, base_bytes_text("payload")));
}

Test(forward, only_a_proxy_names_another_sender)
{
    Torc__Wire__Forward body = wire_forward_wrap(WIRE_LEG_TO_TARGET, &request);
    cr_assert_eq(read_from(0, &body), TORC_MALFORMED);
    body.leg = WIRE_LEG_FROM_ORIGIN;
    cr_assert_eq(read_from(0, &body), TORC_OK);
    cr_assert(got.inner.node == 0 && got.inner.number == 100 && got.inner.proxy == 0);
}

Test(forward, wrong_types_legs_and_ids_are_refused)
{
    static const uint32_t types[] = {
        WIRE_TYPE_FORWARD,      WIRE_TYPE_CONSENSUS, WIRE_TYPE_BEACON, WIRE_TYPE_WELCOME, 0,
        256 + WIRE_TYPE_REQUEST};
    const Torc__Wire__Forward good = wire_forward_wrap(WIRE_LEG_TO_TARGET, &request);
    Torc__Wire__Forward body = good;
    for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++) {
        body.type = types[i];
        cr_assert_eq(read_from(2, &body), TORC_MALFORMED);
    }
    for (body = good, body.leg = 0; body.leg < 6; body.leg++)
        cr_assert_eq(read_from(2, &body) == TORC_OK,
                     body.leg == WIRE_LEG_FROM_ORIGIN || body.leg == WIRE_LEG_TO_TARGET);
    body = good;
    body.storage.len--;
    cr_assert_eq(read_from(2, &body), TORC_MALFORMED);
}
