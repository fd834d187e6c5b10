/*
 * Gives the state machine CALLs, FETCHes and STOREs whose values the input has changed. A STORE has the
 * head and the pages that a FETCH has brought, so later operations meet damaged trees. No entry may stop
 * the group or work without limit, and all garbage must go in the end.
 */
#include "lib/base/assert.h"
#include "lib/collection/bundle.h"
#include "lib/collection/commands/call.h"
#include "tests/fuzz/input.h"
#include "tests/unit/lib/collection/on_machine.h"

enum { SIZE = 60, OPS_MAX = 12, WORK_MAX = 4 << 20 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

struct client {
    struct fixture fixture;
    struct input input;
    struct base_prng prng;
    char type;
    struct base_builder value, fetched;
    uint64_t version, attempts;
};

static void value_change(struct client *client)
{
    struct input *input = &client->input;
    struct base_builder *value = &client->value;
    for (int i = take(input) % 8 - 4; i > 0 && value->size > 0; i--) {
        size_t at = (size_t)take_many(input, 2) % value->size;
        if (take(input) % 16 == 0)
            value->size = at;
        else
            value->data[at] = (uint8_t)take_near(input, value->data[at] ^ 1U);
    }
}

/* Has the pages of the last FETCH. Some get other numbers or are deleted, and a page's children may become
 * garbage although they stay in the tree. */
static void bundle_make(struct client *client)
{
    struct base_builder garbage = base_builder_empty(client->fixture.allocator);
    struct collection_bundle bundle;
    struct base_bytes page;
    uint64_t number;
    if (!collection_bundle_read(base_builder_bytes(&client->fetched), &bundle))
        return;
    for (size_t at = 0; collection_bundle_next(&bundle, &at, &number, &page);) {
        if (take(&client->input) % 8 == 1)
            collection_children_append(page, &garbage);
    }
    collection_bundle_begin(&client->value, bundle.head, base_builder_bytes(&garbage));
    for (size_t at = 0; collection_bundle_next(&bundle, &at, &number, &page);)
        collection_bundle_add(&client->value, take_near(&client->input, number) % 64,
                              take(&client->input) % 32 == 1 ? base_bytes_of(NULL, 0) : page);
    base_builder_fini(&garbage);
}

static struct wire_op op_make(struct client *client)
{
    struct input *input = &client->input;
    struct wire_op call, op = {.type = WIRE_OP_FETCH};
    uint8_t choice = take(input) % 8, numbers[4 * sizeof(uint64_t)];
    do
        call = line_call(line_random(&client->prng, client->type, SIZE));
    while (!collection_command_is(
        collection_command(call.a),
        choice < 3 && (call.flags & WIRE_OP_RANGE) == 0 ? COLLECTION_BOUNDED : COLLECTION_ONE_KEY));
    client->value.size = 0;
    if (choice < 3) {
        op = (struct wire_op){.type = call.type,
                              .flags = call.flags & WIRE_OP_RANGE,
                              .a = take_near(input, call.a),
                              .b = take_near(input, call.b) % (WIRE_CALL_WEIGHT_MAX + 1)};
        base_builder_append(&client->value, call.value);
    } else if (choice < 5) {
        for (size_t at = 0; at < sizeof(numbers); at += sizeof(uint64_t))
            base_put_le64(numbers + at, take_near(input, 1 + take(input) % 16U));
        const struct collection_fetch fetch = {
            base_bytes_of(numbers, take(input) % sizeof(numbers)), {call.a, call.value, .seed = 1}};
        collection_fetch_write(&fetch, &client->value);
    } else {
        op = (struct wire_op){.type = WIRE_OP_STORE, .expiry_mode = WIRE_EXPIRY_KEEP};
        if (choice < 7) {
            op.condition = WIRE_IF_VERSION;
            op.a = client->version;
        }
        bundle_make(client);
    }
    value_change(client);
    op.key = base_bytes_text("k");
    op.value = base_builder_bytes(&client->value);
    return op;
}

static void op_run(struct client *client, struct wire_op op)
{
    struct fixture *fixture = &client->fixture;
    if (op.type != WIRE_OP_FETCH && take(&client->input) % 4 == 1) {
        const struct txn_attempt attempt = {9, {3, 1, 1}, ++client->attempts};
        const struct wire_op twice[] = {op, op};
        fixture_prepare(fixture, &attempt, twice, 2);
        fixture_commit(fixture, &attempt);
        op = op_stat("k");
    }
    struct wire_result result = fixture_do_op(fixture, op);
    client->version = result.version;
    if (result.kind == WIRE_RESULT_COLLECTION) {
        client->fetched.size = 0;
        base_builder_append(&client->fetched, result.bytes);
    }
    TORC_ASSERT(shard_machine_take_work(fixture->machine) < WORK_MAX);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char *const fillings[] = {"HSET k 0..60:#,x*9", "RPUSH k 0..60:#x*20",
                                           "SADD k 0..60:# x", "ZADD k 0..60:#,#",
                                           "XADD k 1-* f x*50"};
    struct client client = {.input = {data, size}};
    size_t type = take(&client.input) % 5;
    client.type = "hlszx"[type];
    client.prng = base_prng_seeded(take_many(&client.input, 4) + size);
    on_machine_init(&client.fixture, 128);
    client.value = client.fetched = base_builder_empty(client.fixture.allocator);
    for (int i = client.type == 'x' ? 12 : 1; i > 0; i--)
        (void)on_machine_call(&client.fixture, fillings[type]);
    op_run(&client, (struct wire_op){.type = WIRE_OP_FETCH, .key = base_bytes_text("k")});
    for (int i = 0; i < OPS_MAX && client.input.size > 0; i++)
        op_run(&client, op_make(&client));
    fixture_do_op(&client.fixture, op_delete("k"));
    (void)on_machine_free_garbage(&client.fixture);
    TORC_ASSERT(fixture_space_count(&client.fixture, 'e') == 0);
    shard_machine_check(client.fixture.machine);
    base_builder_fini(&client.value);
    base_builder_fini(&client.fetched);
    fixture_fini(&client.fixture);
    return 0;
}
