/* Prints docs/reference/commands.md. */
#include <stdio.h>

#include "router/dispatch/commands.h"

int main(void)
{
    struct base_builder out = base_builder_empty(base_allocator_system());
    router_command_document(&router_commands, &out);
    fwrite(out.data, 1, out.size, stdout);
    base_builder_fini(&out);
    return 0;
}
