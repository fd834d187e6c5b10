#include "lib/wire/bundle.h"

#include <criterion/criterion.h>

static struct base_builder body;
static struct wire_arena *arena;

static void start(void)
{
    body = base_builder_empty(base_allocator_system());
    arena = wire_arena_new(base_allocator_system(), 1 << 20);
}

static void end(void)
{
    base_builder_fini(&body);
    wire_arena_free(arena);
}

TestSuite(bundle, .init = start, .fini = end);

static void add_request(uint32_t group, uint32_t payload_size)
{
    Torc__Wire__Request part = TORC__WIRE__REQUEST__INIT;
    part.group = group;
    part.payload_size = payload_size;
    wire_bundle_add_part(&body, &part.base);
}

static enum torc_status read_as(enum wire_type type, const char *payload,
                                struct wire_bundle *ret_bundle)
{
    const struct wire_envelope envelope = {
        .type = type, .body = base_builder_bytes(&body), .payload = base_bytes_text(payload)};
    const ProtobufCMessage *message;
    cr_assert_eq(wire_body_read(arena, &envelope, &message), TORC_OK);
    return wire_bundle_read(&envelope, message, ret_bundle);
}

static void expect_request(struct wire_bundle *bundle, uint32_t group, const char *payload)
{
    struct base_bytes found;
    const Torc__Wire__Request *part = wire_bundle_next_request(bundle, &found);
    cr_assert(part != NULL && part->group == group);
    cr_assert(base_bytes_equal(found, base_bytes_text(payload)));
}

/* Released programs rely on these bytes. */
Test(bundle, each_part_has_its_piece_of_the_payload)
{
    static const uint8_t released[] = {0x0a, 4, 0x08, 7,    0x40, 2,    0x0a, 2,
                                       0x08, 8, 0x0a, 0x04, 0x08, 0x09, 0x40, 3};
    struct wire_bundle bundle;
    struct base_bytes none;
    add_request(7, 2);
    add_request(8, 0);
    add_request(9, 3);
    cr_assert(
        base_bytes_equal(base_builder_bytes(&body), base_bytes_of(released, sizeof(released))));
    cr_assert_eq(read_as(WIRE_TYPE_REQUESTS, "abcde", &bundle), TORC_OK);
    expect_request(&bundle, 7, "ab");
    expect_request(&bundle, 8, "");
    expect_request(&bundle, 9, "cde");
    cr_assert_null(wire_bundle_next_request(&bundle, &none));
}

Test(bundle, a_plain_message_is_one_part)
{
    Torc__Wire__Request request = TORC__WIRE__REQUEST__INIT;
    struct wire_bundle bundle;
    struct base_bytes none;
    request.group = 7;
    wire_bundle_append(&body, &request.base);
    cr_assert_eq(read_as(WIRE_TYPE_REQUEST, "abcde", &bundle), TORC_OK);
    expect_request(&bundle, 7, "abcde");
    cr_assert_null(wire_bundle_next_request(&bundle, &none));
}

/* The length of a part takes more than one byte. */
Test(bundle, a_reply_may_be_long)
{
    char text[300] = {0};
    memset(text, 'x', sizeof(text) - 1);
    Torc__Wire__Reply reply = TORC__WIRE__REPLY__INIT;
    struct wire_bundle bundle;
    struct base_bytes payload;
    reply.no_time = text;
    reply.payload_size = 1;
    wire_bundle_add_part(&body, &reply.base);
    cr_assert_eq(read_as(WIRE_TYPE_REPLIES, "a", &bundle), TORC_OK);
    cr_assert_str_eq(wire_bundle_next_reply(&bundle, &payload)->no_time, text);
    cr_assert_eq(payload.size, 1);
    cr_assert_null(wire_bundle_next_reply(&bundle, &payload));
}

Test(bundle, sizes_must_add_up)
{
    struct wire_bundle bundle;
    add_request(1, 2);
    cr_assert_eq(read_as(WIRE_TYPE_REQUESTS, "a", &bundle), TORC_MALFORMED);
    cr_assert_eq(read_as(WIRE_TYPE_REQUESTS, "abc", &bundle), TORC_MALFORMED);
    add_request(2, UINT32_MAX); /* With 32 bits, the sum would be 1. */
    cr_assert_eq(read_as(WIRE_TYPE_REQUESTS, "a", &bundle), TORC_MALFORMED);
}

Test(bundle, questions_are_limited)
{
    static uint32_t groups[WIRE_BUNDLE_PARTS_MAX];
    Torc__Wire__Requests questions = TORC__WIRE__REQUESTS__INIT;
    struct wire_bundle bundle;
    questions.asked_groups = groups;
    questions.n_asked_groups = WIRE_BUNDLE_PARTS_MAX;
    wire_bundle_append(&body, &questions.base);
    cr_assert_eq(read_as(WIRE_TYPE_REQUESTS, "", &bundle), TORC_OK);
    questions.n_asked_groups = 1;
    wire_bundle_append(&body, &questions.base);
    cr_assert_eq(read_as(WIRE_TYPE_REQUESTS, "", &bundle), TORC_MALFORMED);
}

Test(bundle, parts_are_limited)
{
    struct wire_bundle bundle;
    for (uint32_t i = 0; i < WIRE_BUNDLE_PARTS_MAX; i++)
        add_request(i, 0);
    cr_assert_eq(read_as(WIRE_TYPE_REQUESTS, "", &bundle), TORC_OK);
    add_request(1, 0);
    cr_assert_eq(read_as(WIRE_TYPE_REQUESTS, "", &bundle), TORC_MALFORMED);
}
