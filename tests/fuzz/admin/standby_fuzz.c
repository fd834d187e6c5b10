/* Gives any bytes to a standby's shard as the items of a LOAD, and reads them as a position and as a spool. The shard
 * must go on, and afterwards still serve clients and open its state. */
#include "admin/services/standby/spool.h"
#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "lib/base/hlc.h"
#include "lib/base/version.h"
#include "shard/machine/state/settings.h"
#include "tests/lib/machine_fixture.h"
#include "tests/lib/memory_objects.h"
#include "tests/unit/lib/collection/on_machine.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { INPUT_SIZE_MAX = 4096 };

static void apply(struct fixture *fixture, const uint8_t *request, size_t size)
{
    fixture_request_encoded(fixture, base_bytes_of(request, size));
    fixture_apply(fixture);
    fixture_write(fixture);
}

static void mark(struct fixture *fixture, uint64_t version, enum wire_mark kind)
{
    uint8_t request[SHARD_SETTINGS_REQUEST_SIZE];
    const struct shard_settings settings = {.version = version,
                                            .limits = fixture->config.limits,
                                            .is_loading = kind == WIRE_MARK_STANDBY,
                                            .mark = kind};
    apply(fixture, request, shard_settings_request_write(request, &settings));
}

static void load(struct base_bytes items)
{
    static struct fixture fixture;
    static uint8_t request[WIRE_REQUEST_HEADER_SIZE + WIRE_OP_HEADER_SIZE + INPUT_SIZE_MAX];
    on_machine_init(&fixture, 128 /* page size */);
    fixture.level = TORC_LEVEL_MAX;
    mark(&fixture, 1, WIRE_MARK_STANDBY);
    for (uint64_t number = 1; number <= 3; number++) {
        const struct wire_op op = {.type = WIRE_OP_LOAD, .a = 1, .b = 1, .value = items};
        size_t size = wire_request_begin(request, sizeof(request),
                                         (struct wire_client_id){WIRE_LOADER_HIGH, 1}, number,
                                         fixture.stamp + base_hlc_from_ms(1000), 0 /* flags */);
        size += wire_op_write(request + size, sizeof(request) - size, &op);
        wire_request_end(request, size, 1 /* operation */);
        apply(&fixture, request, size);
        struct wire_answer answer = fixture_answer(&fixture, number);
        size_t done = fixture_result(&answer, 0).number;
        TORC_ASSERT(done <= items.size);
        if (done < items.size)
            items = base_bytes_of(items.data + done, items.size - done);
    }
    mark(&fixture, 2, WIRE_MARK_RESTORE);
    fixture_reopen(&fixture);
    (void)fixture_do_op(&fixture, op_walk(WIRE_OP_CLEAR, 0, 100));
    for (int i = 0; i < 4 && on_machine_add_removal(&fixture); i++) {
        fixture_apply(&fixture);
        fixture_write(&fixture);
    }
    shard_machine_check(fixture.machine);
    fixture_fini(&fixture);
}

static void position_read(struct base_bytes bytes)
{
    struct base_builder again = base_builder_empty(base_allocator_system());
    struct admin_position position;
    if (admin_position_read(bytes, &position) != TORC_OK)
        return;
    admin_position_write(&position, &again);
    TORC_ASSERT(base_bytes_equal(base_builder_bytes(&again), bytes));
    base_builder_fini(&again);
}

/* With the right checksum, the bytes reach the checks behind it. */
static void spool_read(struct base_bytes bytes)
{
    struct base_builder target = base_builder_empty(base_allocator_system());
    struct admin_objects *objects = admin_objects_memory();
    struct admin_standby_spool spool;
    struct admin_position position;
    base_builder_append(&target, bytes);
    base_put_le64(base_builder_grow(&target, 8), base_hash_seeded(bytes, 0));
    TORC_ASSERT(admin_objects_put(objects, "target", base_builder_bytes(&target)) ==
                ADMIN_OBJECTS_OK);
    admin_standby_spool_init(&spool, target.allocator, objects, 0 /* id */);
    if (admin_standby_spool_open(&spool, &position))
        TORC_ASSERT(admin_standby_spool_read(&spool, spool.part_count, &bytes));
    admin_standby_spool_fini(&spool);
    admin_objects_close(objects);
    base_builder_fini(&target);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct base_bytes bytes = base_bytes_of(data, size < INPUT_SIZE_MAX ? size : INPUT_SIZE_MAX);
    position_read(bytes);
    spool_read(bytes);
    load(bytes);
    return 0;
}
