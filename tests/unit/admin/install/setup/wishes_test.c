#include "admin/install/setup/wishes.h"

#include "tests/unit/admin/install/setup/fixture.h"

Test(admin_setup_wishes, an_option_keeps_its_last_value)
{
    struct base_builder text = base_builder_empty(base_allocator_system());
    fixture_begin("");
    struct admin_setup_wishes next = wishes;
    wishes.nodes = 2;
    wishes.zone = "rack-1";
    wishes.metrics = "on";
    wishes.data = (struct admin_texts){{"a disk//node/"}, 1};
    cr_assert_eq(admin_setup_wishes_complete(&wishes, &earlier, &invite), 0);
    admin_setup_wishes_write(&wishes, &text);
    base_builder_append(&text, base_bytes_of("", 1));
    scratch_write(dir, ".setup/options", (const char *)text.data);
    base_builder_fini(&text);
    cr_assert_eq(admin_setup_wishes_read(".setup/options", &earlier), 0);
    next.routers = 3;
    cr_assert_eq(admin_setup_wishes_complete(&next, &earlier, &invite), 0);
    cr_assert(next.nodes == 2 && next.routers == 3 && next.memory == ADMIN_SETUP_UNSET);
    cr_assert_str_eq(next.zone, "rack-1");
    cr_assert_str_eq(next.metrics, "on");
    cr_assert_str_eq(next.listen, "127.0.0.1");
    char real[PATH_MAX];
    cr_assert_str_eq(next.data.items[0], admin_text("%s/a disk/node", realpath(dir, real)).text);
}

Test(admin_setup_wishes, wrong_ones_are_refused)
{
    fixture_begin("");
    struct admin_setup_wishes wrong[8];
    for (size_t i = 0; i < 8; i++)
        wrong[i] = wishes;
    wrong[0].nodes = wrong[0].routers = 0;
    wrong[1].memory = 511 << 20;
    wrong[2].zone = "a'b";
    wrong[3].host = "a:7401";
    wrong[4].listen = "localhost";
    wrong[5].resp_port = 22401;
    wrong[6].data = (struct admin_texts){{"a", "b"}, 2};
    wrong[7].data = (struct admin_texts){{"a\nb"}, 1};
    for (size_t i = 0; i < 8; i++)
        cr_assert_eq(admin_setup_wishes_complete(&wrong[i], &earlier, &invite), 2, "%zu", i);
    invite.files[ADMIN_INVITE_CLUSTER_KEY].size = 0;
    cr_assert(admin_setup_wishes_complete(&wishes, &earlier, &invite) == 0 && wishes.nodes == 0);
    wishes.nodes = 1;
    cr_assert_eq(admin_setup_wishes_complete(&wishes, &earlier, &invite), 2);
}

/* A cluster client must reach one certain router, so routers do not share that port. */
Test(admin_setup_wishes, each_router_gets_a_cluster_port_of_its_own)
{
    struct admin_setup_process second = {.kind = ADMIN_SETUP_ROUTER, .number = 2};
    struct base_builder text = base_builder_empty(base_allocator_system());
    fixture_begin("");
    struct admin_setup_wishes next = wishes;
    wishes.routers = 2;
    wishes.cluster_port = 7378;
    cr_assert_eq(admin_setup_wishes_complete(&wishes, &earlier, &invite), 2);
    wishes.cluster_port = 7380;
    cr_assert_eq(admin_setup_wishes_complete(&wishes, &earlier, &invite), 0);
    admin_setup_settings(&machine, &wishes, &second, &text);
    base_builder_append(&text, base_bytes_of("", 1));
    cr_assert_not_null(
        strstr((const char *)text.data,
               "resp.cluster_listen: '127.0.0.1:7381'\nresp.cluster_advertise: '127.0.0.1:7381'\n"
               "resp.moved: always\n"));
    base_builder_fini(&text);
    next.cluster_port = 0;
    cr_assert_eq(admin_setup_wishes_complete(&next, &wishes, &invite), 0);
    cr_assert_eq(admin_setup_cluster_port(&next, &second), 0);
}
