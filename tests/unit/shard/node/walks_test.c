/* Long walks over the keys of a group, beside other requests. */
#include <criterion/criterion.h>
#include <stdio.h>

#include "tests/lib/trio.h"

enum { GROUP = 1, KEYS = 5000, BURST = 20, KEY_SIZE = 8 };

/* Returns the number of the last request. */
static uint64_t fill(struct trio *trio, uint32_t leader)
{
    char keys[BURST][KEY_SIZE];
    struct wire_op ops[BURST];
    for (unsigned first = 0; first < KEYS; first += BURST) {
        for (unsigned i = 0; i < BURST; i++) {
            snprintf(keys[i], KEY_SIZE, "k%u", first + i);
            ops[i] = (struct wire_op){.type = WIRE_OP_PUT, .key = base_bytes_text(keys[i])};
        }
        trio_request_burst(trio, leader, GROUP, first + 1, ops, BURST);
        trio_run(trio, 10);
    }
    cr_assert_eq(trio_done(trio), KEYS);
    return KEYS;
}

/* A leader runs one long walk in a turn. A GET behind many of them is answered with the first, and
 * the others follow without a pause. */
Test(node_walks, long_walks_take_a_turn_each_and_let_other_reads_pass)
{
    struct trio *trio = trio_new(1 /* group */);
    trio_run(trio, 50);
    trio_init(trio);
    cr_assert(trio_run_until_serving(trio, 5000));
    trio_run(trio, 400);
    uint32_t leader = trio_leader(trio, GROUP);
    uint64_t written = fill(trio, leader);

    struct wire_op ops[BURST];
    for (unsigned i = 0; i < BURST - 1; i++)
        ops[i] = (struct wire_op){.type = WIRE_OP_COUNT, .b = KEYS};
    ops[BURST - 1] = (struct wire_op){.type = WIRE_OP_GET, .key = base_bytes_text("k0")};
    trio_request_burst(trio, leader, GROUP, written + 1, ops, BURST);
    for (unsigned ms = 0; ms < 20 && trio_done(trio) == written; ms++)
        trio_run(trio, 1);
    for (unsigned done = 2; done <= BURST; done++) {
        cr_assert_eq(trio_done(trio) - written, done);
        trio_run(trio, 1);
    }
    trio_free(trio);
}
