#include "admin/client/read.h"

#include "admin/client/messages.h"
#include "lib/base/alloc.h"
#include "lib/base/entropy.h"

enum { READ_TIMEOUT_MS = 2000 };

static const char *answer_read(const struct wire_envelope *envelope, struct wire_answer *ret_answer)
{
    if (wire_answer_read(envelope->payload, ret_answer) != TORC_OK)
        return "the leader's answer cannot be read";
    if (ret_answer->status == WIRE_NOT_LEADER || ret_answer->status == WIRE_NO_ANSWER)
        return "the leader has just changed; ask again";
    if (ret_answer->status == WIRE_MOVED)
        return "the vnode has just moved; ask again";
    if (ret_answer->status == WIRE_BUSY)
        return "the leader is overloaded; ask again";
    return ret_answer->status == WIRE_DONE ? NULL : "the leader refused the question";
}

const char *admin_read_ask(struct admin_caller *caller, const struct admin_reading *reading,
                           struct wire_answer *ret_answer)
{
    struct wire_client_id client;
    base_entropy_fill(&client, sizeof(client));
    client.high = WIRE_LOADER_HIGH; /* The operator may look at an unfinished restore. */
    size_t capacity = WIRE_REQUEST_HEADER_SIZE;
    for (uint16_t i = 0; i < reading->op_count; i++)
        capacity += wire_op_size(&reading->ops[i]);
    uint8_t *bytes = base_alloc(base_allocator_system(), capacity);
    size_t size = wire_request_begin(bytes, capacity, client, 1 /* number */,
                                     0 /* no last time: it writes nothing */, 0);
    for (uint16_t i = 0; i < reading->op_count; i++)
        size += wire_op_write(bytes + size, capacity - size, &reading->ops[i]);
    wire_request_end(bytes, size, reading->op_count);
    Torc__Wire__Request request = TORC__WIRE__REQUEST__INIT;
    request.group = reading->group;
    request.request_count = 1;
    request.knows_access = true; /* A tool serves no clients, so users do not concern it. */
    request.sequence = 1;        /* This sender sends only one request. */
    struct admin_question question = {.address = reading->address,
                                      .type = WIRE_TYPE_REQUEST,
                                      .body = &request.base,
                                      .payload = base_bytes_of(bytes, size),
                                      .timeout_ms = READ_TIMEOUT_MS};
    struct wire_envelope envelope;
    enum torc_status status = admin_caller_ask(caller, &question, &envelope);
    base_free(base_allocator_system(), bytes, capacity);
    return status == TORC_OK ? answer_read(&envelope, ret_answer) : "the leader does not answer";
}

const char *admin_read_keys(struct admin_caller *caller, const char *address, uint32_t shard,
                            uint64_t token, uint64_t count, struct wire_result *ret_page)
{
    const struct wire_op scan = {
        .type = WIRE_OP_SCAN, .flags = WIRE_OP_ALL_DATABASES, .a = token, .b = count};
    struct wire_answer answer;
    const char *problem =
        address == NULL
            ? "it has no leader"
            : admin_read_ask(caller, &(struct admin_reading){address, shard, &scan, 1}, &answer);
    if (problem == NULL &&
        (!wire_result_next(&answer, &(size_t){0}, ret_page) || ret_page->kind != WIRE_RESULT_KEYS))
        return "the leader's answer cannot be read";
    return problem;
}
