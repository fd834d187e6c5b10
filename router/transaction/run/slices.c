#include "router/transaction/run/slices.h"

#include "lib/base/assert.h"
#include "router/script/fiber.h"

enum {
    SLOW_FROM_SLICES = 32, /* A command that pauses more often leaves its batch. */
    /* A command with more work than SMALL_WORK_MAX counts in its batch as one for each COMMAND_WORK. */
    SMALL_WORK_MAX = 100000,
    COMMAND_WORK = 4000,
    SMALL_SIZE_MAX = 2 << 20, /* A command with so little memory never waits for more. */
};

struct router_slices {
    struct collection_pace pace; /* First, so that a pause finds the rest. */
    struct base_allocator allocator;
    const struct base_allocator *heap;
    struct router_transactions *all;
    struct router_fiber *fiber; /* NULL: the system gave no stack, so the command cannot pause. */

    void (*command)(const struct router_execution *execution); /* NULL: it has ended. */
    struct router_execution execution;
    struct router_statement statement; /* A script has its statement on the stack. */
    uint64_t pauses;
    size_t size; /* Bytes that the command has from `allocator`. */
};

static void slice_end(struct collection_pace *pace)
{
    struct router_slices *slices = (struct router_slices *)pace;
    pace->work = 0;
    if (slices->fiber != NULL)
        router_fiber_leave(slices->fiber);
}

/* ---- Memory ---- */

/* Commands share half of transaction_size_max. One at a time may take more. That one waits for nothing,
 * so the others get their turn. */
static void room_await(struct router_slices *slices, size_t size)
{
    struct router_transactions *all = slices->all;
    size_t shared_max = slices->execution.batch->router->config.transaction_size_max / 2;
    while (all->largest_slices != slices && slices->fiber != NULL && !slices->pace.is_stopped) {
        const struct router_slices *largest = all->largest_slices;
        if (all->slices_size - (largest != NULL ? largest->size : 0) + size <= shared_max)
            return;
        if (largest == NULL)
            all->largest_slices = slices;
        else
            slice_end(&slices->pace);
    }
}

static void *resize(void *context, void *old, size_t old_size, size_t size)
{
    struct router_slices *slices = context;
    if (size > old_size && slices->size - old_size + size > SMALL_SIZE_MAX)
        room_await(slices, size - old_size);
    slices->size = slices->size - old_size + size;
    slices->all->slices_size = slices->all->slices_size - old_size + size;
    if (old_size <= COLLECTION_PIECE_SIZE || size <= old_size)
        return slices->heap->resize(slices->heap->context, old, old_size, size);
    uint8_t *larger = base_alloc(slices->heap, size); /* The heap would copy in one piece. */
    collection_pace_copy(&slices->pace, larger, base_bytes_of(old, old_size));
    base_free(slices->heap, old, old_size);
    return larger;
}

struct collection_pace *router_slices_pace(const struct router_batch *batch)
{
    return &batch->slices->pace;
}

const struct base_allocator *router_slices_allocator(const struct router_batch *batch)
{
    return &batch->slices->allocator;
}

size_t router_slices_size(const struct router_batch *batch)
{
    return batch->slices != NULL ? batch->slices->size : 0;
}

/* ---- Fibers ---- */

static void command_run(struct router_slices *slices)
{
    slices->command(&slices->execution);
    slices->command = NULL;
}

static void commands_serve(void *context)
{
    struct router_slices *slices = context;
    for (;;) {
        command_run(slices);
        router_fiber_leave(slices->fiber);
    }
}

/* Nearly all commands end in their first slice, so one spare fiber serves them all. */
static struct router_slices *slices_take(const struct router *router)
{
    struct router_transactions *all = router_transactions_of(router);
    struct router_slices *slices = all->spare_slices;
    all->spare_slices = NULL;
    if (slices != NULL)
        return slices;
    slices = base_alloc(router->allocator, sizeof(*slices));
    *slices = (struct router_slices){
        .allocator = {.resize = resize, .context = slices},
        .heap = router->allocator,
        .all = all,
        .fiber = router_fiber_new(router->allocator, commands_serve, slices)};
    return slices;
}

void router_slices_free(struct router_slices *slices)
{
    if (slices == NULL)
        return;
    if (slices->fiber != NULL)
        router_fiber_free(slices->fiber);
    base_free(slices->heap, slices, sizeof(*slices));
}

static void slices_give_back(struct router_batch *batch)
{
    struct router_slices *slices = batch->slices;
    struct router_transactions *all = slices->all;
    TORC_ASSERT(slices->command == NULL);
    TORC_ASSERT(slices->size == 0);
    batch->slices = NULL;
    if (all->largest_slices == slices)
        all->largest_slices = NULL;
    if (all->spare_slices == NULL && slices->fiber != NULL)
        all->spare_slices = slices;
    else
        router_slices_free(slices);
}

/* ---- Commands ---- */

enum router_progress router_slices_resume(struct router_batch *batch)
{
    struct router_slices *slices = batch->slices;
    if (slices->fiber != NULL)
        router_fiber_enter(slices->fiber);
    else
        command_run(slices);
    if (slices->command != NULL)
        return ++slices->pauses > SLOW_FROM_SLICES && !router_batch_go_alone(batch) ? ROUTER_LEAVES
                                                                                    : ROUTER_YIELDS;
    if (slices->pace.work > SMALL_WORK_MAX)
        batch->work += slices->pace.work / COMMAND_WORK;
    if (slices->pauses > 0) /* Its last slice may have passed a limit. */
        (void)router_batch_overflows(batch);
    slices_give_back(batch);
    return batch->space.wanted == NULL && !batch->overflows ? ROUTER_DONE : ROUTER_WAITS;
}

enum router_progress router_slices_begin(const struct router_execution *execution,
                                         void (*command)(const struct router_execution *execution))
{
    struct router_batch *batch = execution->batch;
    TORC_ASSERT(batch->slices == NULL);
    struct router_slices *slices = batch->slices = slices_take(batch->router);
    slices->pace = (struct collection_pace){.work_max = ROUTER_SLICE_WORK, .pause = slice_end};
    slices->command = command;
    slices->statement = *execution->statement;
    slices->execution = *execution;
    slices->execution.statement = &slices->statement;
    slices->pauses = 0;
    return router_slices_resume(batch);
}

void router_slices_stop(struct router_batch *batch)
{
    if (batch->slices == NULL)
        return;
    batch->slices->pace.is_stopped = true;
    router_fiber_enter(batch->slices->fiber);
    slices_give_back(batch);
}
