#include "admin/cli/frame.h"
#include "admin/install/setup/size.h"

#include <fcntl.h>

#include "shard/store/driver/directory.h"
#include "tests/unit/admin/install/setup/fixture.h"

static struct admin_setup_wishes sized;

/* The number of routers does not depend on the disk of the machine that runs this test. */
static void begin(void)
{
    fixture_begin("");
    wishes.cpus = 32;
    wishes.memory = UINT64_C(64) << 30;
    invite.auto_hosts = 3;
}

TestSuite(admin_setup_size, .init = begin);

static int size(void)
{
    sized = wishes;
    return admin_setup_size(&machine, &writer, &invite, &earlier, &sized);
}

static bool is_sized(void)
{
    cr_assert_eq(size(), 0);
    return sized.routers != ADMIN_SETUP_UNSET;
}

static void expect_dir(size_t number, const char *name)
{
    char here[PATH_MAX];
    cr_assert_leq(number, sized.data.count);
    cr_assert_not_null(realpath(".", here));
    cr_assert_str_eq(sized.data.items[number - 1], admin_path(here, name).text);
}

static void format(const char *path)
{
    const struct store_directory_format_options options = {
        .feature_level = 1, .block_size = 512, .segment_size = 20 << 20};
    struct store_superblock superblock;
    char text[STORE_DIRECTORY_TEXT_SIZE];
    cr_assert_eq(admin_setup_make_dir(path, NULL /* owner */), 0);
    cr_assert_eq(store_directory_format(path, &options, &superblock, text, sizeof(text)), TORC_OK);
}

Test(admin_setup_size, the_option_wins_over_the_invite_and_nothing_else_sizes_a_script)
{
    cr_assert(is_sized() && sized.routers == 8);
    wishes.size = "one";
    cr_assert_eq(size(), 2);
    wishes.cpus = 0;
    cr_assert_not(is_sized());
    wishes.size = NULL;
    cr_assert(is_sized());
    invite.auto_hosts = 0;
    cr_assert_not(is_sized());
    wishes.size = "auto";
    cr_assert(is_sized());
    wishes.size = "big";
    cr_assert_eq(size(), 2);
}

/* Two disks make room for two nodes on any machine. */
Test(admin_setup_size, without_a_choice_only_a_yes_on_a_terminal_sizes_the_machine)
{
    wishes.cpus = invite.auto_hosts = 0;
    wishes.data = (struct admin_texts){{"x", "y"}, 2};
    invite.cluster = (struct net_cluster_file){.seeds = {"tcp://a:1", "tcp://b:1", "tcp://c:1"},
                                               .seed_count = 3};
    cr_assert_not(is_sized());
    int ours = posix_openpt(O_RDWR | O_NOCTTY);
    cr_assert(ours >= 0 && unlockpt(ours) == 0);
    int theirs = open(ptsname(ours), O_RDWR | O_NOCTTY | O_CLOEXEC);
    cr_assert(dup2(theirs, STDIN_FILENO) >= 0 && dup2(theirs, STDERR_FILENO) >= 0);
    cr_assert_eq(write(ours, "no\nyes\n", 7), 7);
    cr_assert_not(is_sized());
    admin_has_yes = true;
    cr_assert_not(is_sized());
    admin_has_yes = false;
    cr_assert(is_sized() && sized.nodes >= 2);
}

Test(admin_setup_size, a_machine_that_is_set_up_stays_but_a_run_that_was_cut_off_continues)
{
    scratch_write(dir, "node-1.yaml", "");
    cr_assert_not(is_sized());
    scratch_write(dir, ".setup/invite-made", "");
    cr_assert(is_sized());
    scratch_write(dir, ".setup/options", "");
    cr_assert_not(is_sized());
}

Test(admin_setup_size, an_invite_for_routers_gets_no_nodes)
{
    invite.files[ADMIN_INVITE_CLUSTER_KEY].size = 0;
    cr_assert(is_sized() && sized.nodes == 0 && sized.routers == 16);
}

Test(admin_setup_size, nodes_take_the_disks_in_turn_also_in_later_runs)
{
    wishes.data = (struct admin_texts){{"x", "y/"}, 2};
    wishes.nodes = 4;
    cr_assert(is_sized());
    expect_dir(3, "x/torc-node-3");
    struct base_builder text = base_builder_empty(base_allocator_system());
    admin_setup_wishes_write(&sized, &text);
    scratch_write(dir, ".setup/options",
                  admin_text("%.*s", (int)text.size, (const char *)text.data).text);
    base_builder_fini(&text);
    cr_assert_eq(admin_setup_wishes_read(".setup/options", &earlier), 0);
    wishes.nodes = ADMIN_SETUP_UNSET;
    cr_assert_not(is_sized());
    expect_dir(4, "y/torc-node-4");
    wishes.data.count = 0;
    wishes.nodes = 6;
    cr_assert_not(is_sized());
    expect_dir(6, "y/torc-node-6");
}

Test(admin_setup_size, a_reinstalled_machine_gets_the_nodes_that_its_disks_have)
{
    format("x/torc-node-11");
    wishes.data = (struct admin_texts){{"x"}, 1};
    cr_assert(is_sized() && sized.nodes == 11);
    cr_assert_eq(rename("x/torc-node-11", "node-10"), 0);
    wishes.data.items[0] = "node-10";
    cr_assert(is_sized() && sized.nodes == 1);
    expect_dir(1, "node-10");
    wishes.data.count = 0;
    cr_assert(is_sized() && sized.nodes == 10);
}

Test(admin_setup_size, the_plan_names_all_ports)
{
    char text[512] = "";
    wishes.nodes = wishes.routers = 8;
    wishes.port = 7401;
    wishes.resp_port = 7379;
    wishes.cluster_port = 7380;
    FILE *out = fmemopen(text, sizeof(text), "w");
    admin_setup_size_print(&wishes, out);
    fclose(out);
    cr_assert_str_eq(text, "plan: 8 nodes and 8 routers\n"
                           "  nodes: 5.0 GiB of memory each; open ports 7401-7408 to the cluster's "
                           "machines and torc-admin; /metrics on ports 9401-9408\n"
                           "  routers: 3.0 GiB of memory each; open port 7379 to clients, and "
                           "ports 7380-7387 to cluster clients; /metrics on ports 9379-9386\n");
}
