#include "admin/install/setup/machine.h"

#include "tests/unit/admin/install/setup/fixture.h"

#define GIB(count) ((uint64_t)(count) << 30)

/* Nodes get what a router could not use. */
Test(admin_setup_machine, the_processes_share_the_memory)
{
    wishes = (struct admin_setup_wishes){.nodes = 3, .routers = 1, .memory = GIB(4)};
    cr_assert_eq(admin_setup_memory(&wishes, ADMIN_SETUP_NODE), GIB(1));
    cr_assert_eq(admin_setup_memory(&wishes, ADMIN_SETUP_ROUTER), GIB(1));
    wishes.memory = GIB(63);
    cr_assert_eq(admin_setup_memory(&wishes, ADMIN_SETUP_NODE), GIB(20));
    cr_assert_eq(admin_setup_memory(&wishes, ADMIN_SETUP_ROUTER), GIB(3));
}

Test(admin_setup_machine, a_node_has_its_port_and_those_of_the_others)
{
    struct admin_setup_process node;
    struct base_builder text = base_builder_empty(base_allocator_system());
    fixture_begin("");
    wishes.nodes = 3;
    wishes.host = "fd00::1";
    wishes.data = (struct admin_texts){{"one", "two"}, 2};
    cr_assert_eq(admin_setup_wishes_complete(&wishes, &earlier, &invite), 0);
    admin_setup_process_of(&machine, &wishes, ADMIN_SETUP_NODE, 2, &node);
    admin_setup_settings(&machine, &wishes, &node, &text);
    cr_assert_not_null(memmem(text.data, text.size, "/two'\n", 6));
    static const char *const lines[] = {
        "listen: 'tcp://[::]:22402'", "advertise: 'tcp://[fd00::1]:22402'", "host: 'fd00__1'",
        "host_ports: [22401, 22402, 22403]", "http.listen: '127.0.0.1:24402'"};
    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++)
        cr_assert_not_null(memmem(text.data, text.size, lines[i], strlen(lines[i])), "%s",
                           lines[i]);
    base_builder_fini(&text);
}

Test(admin_setup_machine, the_longest_directory_gives_whole_settings)
{
    struct admin_setup_process router;
    struct base_builder text = base_builder_empty(base_allocator_system());
    fixture_begin("");
    cr_assert_eq(admin_setup_wishes_complete(&wishes, &earlier, &invite), 0);
    ADMIN_STORE(machine.etc, "/%0198d", 0);
    admin_setup_process_of(&machine, &wishes, ADMIN_SETUP_ROUTER, 1, &router);
    admin_setup_settings(&machine, &wishes, &router, &text);
    cr_assert_str_eq(admin_setup_lines_value(base_builder_bytes(&text), "key_file").text,
                     admin_text("%s/router.key", machine.etc).text);
    base_builder_fini(&text);
}
