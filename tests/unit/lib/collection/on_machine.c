#include "tests/unit/lib/collection/on_machine.h"

#include "lib/base/assert.h"

enum { LEVEL = 11 };

static void tick(struct fixture *fixture)
{
    uint8_t request[128];
    fixture_request_encoded(fixture,
                            base_bytes_of(request, shard_tick_write(request, sizeof(request))));
    fixture_apply(fixture);
    fixture_write(fixture);
}

void on_machine_init(struct fixture *fixture, uint32_t page_size)
{
    fixture_init(fixture);
    fixture->level = LEVEL;
    fixture->config.limits.value_size_max = 64 << 10;
    fixture->config.records_bytes_max = 256 << 20;
    fixture->config.work_max = (uint64_t)SHARD_WORK_MAX / COLLECTION_PAGE_SIZE * page_size;
    fixture_reopen(fixture);
    tick(fixture);
    fixture_count_rows(fixture);
}

const char *on_machine_call(struct fixture *fixture, const char *text)
{
    struct wire_op op = line_call(text);
    struct wire_answer answer = fixture_do(fixture, &op, 1);
    if (answer.status != WIRE_DONE)
        return "refused";
    struct wire_result result = fixture_result(&answer, 0);
    if (result.kind == WIRE_RESULT_ERROR)
        return result.error == WIRE_ERROR_TOO_LARGE ? "too large" : "damaged";
    return line_of_reply(result.bytes);
}

bool on_machine_add_removal(struct fixture *fixture)
{
    uint8_t request[4096];
    size_t size;
    fixture_sleep(fixture, 2);
    tick(fixture);
    enum torc_status status =
        shard_removal_write(fixture->machine, 16, request, sizeof(request), &size);
    if (status == TORC_OK && size == 0)
        status = shard_garbage_write(fixture->machine, 1, request, sizeof(request), &size);
    TORC_ASSERT(status == TORC_OK);
    if (size > 0)
        fixture_request_encoded(fixture, base_bytes_of(request, size));
    return size > 0;
}

unsigned on_machine_free_garbage(struct fixture *fixture)
{
    unsigned count = 0;
    for (; on_machine_add_removal(fixture); count++) {
        fixture_apply(fixture);
        fixture_write(fixture);
    }
    return count;
}
