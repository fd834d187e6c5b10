#include "admin/install/setup/install.h"

#include "lib/net/tcp.h"
#include "shard/store/driver/directory.h"
#include "tests/unit/admin/install/setup/fixture.h"

/* A dry run, without nodes unless the test wants some. */
static int install(struct admin_setup_wishes given)
{
    writer.dry_run = true;
    given.nodes = given.nodes == ADMIN_SETUP_UNSET ? 0 : given.nodes;
    return admin_setup_install(&machine, &writer, &given, &invite);
}

static int port_take(void)
{
    struct net_tcp_listener listener;
    char text[NET_TCP_TEXT_SIZE];
    cr_assert_eq(net_tcp_listen_shared("127.0.0.1:*", 1, text, &listener), TORC_OK);
    wishes.listen = "127.0.0.1";
    wishes.resp_port = strtoul(strchr(listener.address, ':') + 1, NULL, 10);
    return listener.fd;
}

Test(admin_setup_install, a_port_that_another_router_shares_is_refused)
{
    fixture_begin("");
    int fd = port_take();
    cr_assert_eq(install(wishes), 2);
    close(fd);
    cr_assert(install(wishes) == 0 && access("router-1.yaml", F_OK) != 0);
}

Test(admin_setup_install, an_older_invite_and_fewer_processes_are_refused)
{
    fixture_begin("");
    close(port_take());
    scratch_write(dir, ".setup/invite-made", "5\n");
    invite.made_ms = 4;
    cr_assert_eq(install(wishes), 2);
    invite.made_ms = 5;
    cr_assert_eq(install(wishes), 0);
    scratch_write(dir, "router-2.yaml", "");
    cr_assert_eq(install(wishes), 2);
}

/* The node would come back as a new one, and the cluster would have lost its replicas. */
Test(admin_setup_install, a_node_does_not_leave_its_data_behind)
{
    fixture_begin("");
    scratch_write(dir, "node-1.yaml", "");
    scratch_write(dir, ".setup/options", "--nodes=1\n--routers=0\n--data=old\n");
    wishes.nodes = 1;
    wishes.data = (struct admin_texts){{"new"}, 1};
    cr_assert_eq(mkdir("old", S_IRWXU), 0);
    cr_assert_eq(install(wishes), 0);
    scratch_write(dir, "old/superblock.0", "");
    cr_assert_eq(install(wishes), 2);
}

/* --force would put the default directory back into the file. */
Test(admin_setup_install, force_does_not_leave_data_behind_that_was_moved_by_hand)
{
    fixture_begin("");
    scratch_write(dir, "node-1.yaml", admin_text("dir: %s/moved\n", dir).text);
    wishes.nodes = 1;
    wishes.routers = 0;
    cr_assert_eq(mkdir("moved", S_IRWXU), 0);
    scratch_write(dir, "moved/superblock.0", "");
    cr_assert_eq(install(wishes), 0);
    writer.force = true;
    cr_assert_eq(install(wishes), 2);
}

/* An operator who means --resp-port would lose one node after the other at the next rolling restart. */
Test(admin_setup_install, a_node_does_not_leave_its_port_by_mistake)
{
    const struct store_directory_format_options options = {
        .feature_level = 1, .block_size = 512, .segment_size = 20 << 20};
    struct store_superblock superblock;
    char text[STORE_DIRECTORY_TEXT_SIZE];
    fixture_begin("");
    close(port_take());
    wishes.port = wishes.resp_port;
    wishes.nodes = 1;
    wishes.routers = 0;
    scratch_write(dir, "node-1.yaml", "listen: 'tcp://127.0.0.1:22401'\n");
    cr_assert_eq(install(wishes), 0, "a node without data is in no cluster");
    cr_assert_eq(mkdir("node-1", S_IRWXU), 0);
    cr_assert_eq(store_directory_format("node-1", &options, &superblock, text, sizeof(text)),
                 TORC_OK);
    cr_assert_eq(install(wishes), 2);
    writer.force = true;
    cr_assert_eq(install(wishes), 0);
    writer.force = false;
    snprintf(invite.cluster.seeds[0], sizeof(invite.cluster.seeds[0]), "tcp://127.0.0.1:%u",
             (unsigned)wishes.port);
    cr_assert_eq(install(wishes), 0, "the invite has the new port");
}

Test(admin_setup_install, nodes_do_not_hide_on_loopback_from_other_machines)
{
    fixture_begin("");
    close(port_take());
    snprintf(invite.cluster.seeds[invite.cluster.seed_count++], sizeof(invite.cluster.seeds[0]),
             "tcp://192.0.2.1:22401");
    cr_assert_eq(install(wishes), 0, "a router may serve only its own machine");
    wishes.port = wishes.resp_port;
    wishes.nodes = 1;
    wishes.routers = 0;
    cr_assert_eq(install(wishes), 2);
    writer.force = true;
    cr_assert_eq(install(wishes), 0);
}
