#include "admin/install/init/send.h"

#include <criterion/criterion.h>

#include "admin/cli/report.h"

static bool always(void *context)
{
    (*(unsigned *)context)++;
    return true;
}

/* Without an answer, `init` gives up at the deadline and names the node. A request to stop ends it
 * earlier. */
Test(send, no_answer_is_an_error_that_names_the_node)
{
    static struct admin_map_spec spec = {
        .node_count = 1, .shard_count = 1, .replica_count = 1, .vnode_count = 16};
    unsigned asked = 0;
    struct base_builder reason = base_builder_empty(base_allocator_system());
    spec.nodes[0] =
        (struct cluster_map_node){.id = 7, .storage = {{7}}, .address = "tcp://127.0.0.1:1"};
    cr_assert_eq(
        (admin_init_send(&spec, &(struct admin_sending){.deadline_ms = admin_now_ms()}, &reason)),
        1);
    cr_assert_str_eq(admin_long_text(&reason), "node 7 at tcp://127.0.0.1:1: does not answer");
    uint64_t deadline_ms = admin_now_ms() + 60000;
    cr_assert_eq(
        (admin_init_send(
            &spec,
            &(struct admin_sending){.deadline_ms = deadline_ms, .stop = always, .context = &asked},
            &reason)),
        1);
    cr_assert_eq(asked, 1);
    base_builder_fini(&reason);
}
