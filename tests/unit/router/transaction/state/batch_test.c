#include "router/transaction/state/batch.h"

#include <criterion/criterion.h>
#include <string.h>

#include "tests/unit/router/small_router.h"

static struct counting counting;
static struct router *router;
static struct router_batch *batch;

/* Begins the batch of these commands. No node answers its reads. */
static void begin(const char *commands)
{
    struct router_config config = small_config();
    bool closed = false;
    router = router_new(counting_init(&counting), &config, 1);
    small_send(router, small_open(router), commands);
    (void)small_end_turn(router, &closed);
    batch = router_transactions_of(router)->first->batch;
}

static void end(void)
{
    router_free(router);
    counting_fini(&counting);
}

Test(batch, is_ready_after_its_last_outcome_and_keeps_the_first_failure)
{
    begin("RENAME a b\r\n");
    const struct router_batch_list *ready = &router_transactions_of(router)->ready;
    cr_assert_eq(batch->pending, 2);
    router_batch_settle(batch, &(struct router_outcome){.type = ROUTER_NOTHING_DONE});
    cr_assert_null(ready->first);
    router_batch_settle(batch, &(struct router_outcome){.type = ROUTER_REFUSED});
    cr_assert_eq(ready->first, batch);
    cr_assert_eq(batch->failure.type, ROUTER_NOTHING_DONE);
    end();
}

Test(batch, does_not_send_a_request_that_is_too_large)
{
    begin("RENAME a b\r\n");
    struct base_builder *ops = &router_transactions_of(router)->ops;
    router_ops_append(ops, &(struct wire_op){.type = WIRE_OP_GET, .key = base_bytes_text("c")});
    batch->limits.request_size_max = (uint32_t)(WIRE_REQUEST_HEADER_SIZE + ops->size - 1);
    router_batch_send(batch, 1 /* operation */, 0 /* part */);
    cr_assert(batch->overflows && batch->pending == 2 && ops->size == 0);
    end();
}

Test(batch, overflows_with_too_many_keys)
{
    begin("RENAME a b\r\n");
    for (uint32_t i = 0; batch->space.count <= ROUTER_TRANSACTION_KEYS_MAX; i++) {
        cr_assert_not(router_batch_overflows(batch));
        (void)router_batch_row(batch, 0, base_bytes_of(&i, sizeof(i)), ROUTER_DEPTH_NONE);
    }
    cr_assert(router_batch_overflows(batch));
    end();
}
