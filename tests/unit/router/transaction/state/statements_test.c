#include <criterion/criterion.h>

#include "router/transaction/state/statements.h"
#include "router/dispatch/commands.h"

/* Commands come back with their words, empty ones too, and with their databases. */
Test(statements, come_back)
{
    struct base_builder bytes = base_builder_empty(base_allocator_system());
    const struct base_bytes args[] = {base_bytes_text("del"), base_bytes_text(""),
                                      base_bytes_text("key")};
    const struct router_command *del = router_command_find(&router_commands, args[0]);
    for (uint8_t i = 0; i < 100; i++)
        router_statement_append(
            &router_commands, &bytes,
            &(struct router_statement){
                .command = del, .args = args, .arg_count = 2 + i % 2U, .database = i});
    struct router_statements all = router_statements_take(&router_commands, &bytes);
    cr_assert(all.count == 100 && bytes.size == 0);
    for (size_t i = 0; i < all.count; i++) {
        cr_assert(all.list[i].command == del && all.list[i].database == i &&
                  all.list[i].arg_count == 2 + i % 2);
        cr_assert(base_bytes_equal(all.list[i].args[1 + i % 2], args[1 + i % 2]));
    }
    router_statements_fini(&all);
}
