#include "admin/cli/frame.h"
#include "admin/install/init/renew.h"

#include <arpa/inet.h>
#include <criterion/criterion.h>
#include <getopt.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "admin/cli/report.h"
#include "admin/client/target.h"
#include "admin/install/init/init.h"
#include "lib/base/log.h"
#include "lib/base/settings.h"
#include "lib/base/version.h"
#include "shard/driver/config.h"
#include "shard/driver/format.h"
#include "shard/driver/host.h"
#include "shard/store/driver/directory.h"
#include "tests/lib/scratch.h"
#include "tests/lib/test_body.h"

/* The node of a one-node cluster runs in a child process. tests/cluster/shard/birth tests several nodes,
 * data, and a killed `init`. */

#define CLUSTER "00112233445566778899aabbccddeeff"

enum { WAIT_MS = 20000, TEXT_SIZE = 8192 };

static char scratch[SCRATCH_PATH_SIZE], dir[SCRATCH_PATH_SIZE + 8];
static struct base_builder reason;
static struct admin_map_spec spec;
static pid_t child;
static int child_log;

/* Finds a free port. The node listens there each time it starts. */
static void address_find(void)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof(address);
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    cr_assert_eq(bind(fd, (const struct sockaddr *)&address, size), 0);
    cr_assert_eq(getsockname(fd, (struct sockaddr *)&address, &size), 0);
    close(fd);
    snprintf(spec.nodes[0].address, sizeof(spec.nodes[0].address), "tcp://127.0.0.1:%u",
             ntohs(address.sin_port));
}

static void run(int log)
{
    struct shard_driver_config config = {0};
    struct base_settings_error error;
    struct base_settings *settings = shard_driver_settings(&config);
    char dir_set[sizeof(dir) + 8], listen_set[CLUSTER_ADDRESS_SIZE + 8];
    snprintf(dir_set, sizeof(dir_set), "dir=%s", dir);
    snprintf(listen_set, sizeof(listen_set), "listen=%s", spec.nodes[0].address);
    bool good = base_settings_set(settings, "cluster=" CLUSTER, &error) == TORC_OK &&
                base_settings_set(settings, "node=1", &error) == TORC_OK &&
                base_settings_set(settings, dir_set, &error) == TORC_OK &&
                base_settings_set(settings, listen_set, &error) == TORC_OK;
    base_log_open(BASE_LOG_INFO, log);
    signal(SIGPIPE, SIG_IGN);
    _exit(good ? shard_host_run(&config) : 9);
}

static void set_up(void)
{
    static char node[] = "1", size[] = "20971520", cluster[] = CLUSTER;
    const struct store_directory_expectation any = {.feature_level_max = TORC_LEVEL_MAX};
    struct store_superblock superblock;
    char text[TEXT_SIZE] = "";
    int ends[2];
    scratch_make(scratch);
    snprintf(dir, sizeof(dir), "%s/data", scratch);
    char *argv[] = {"format", "--dir",          dir, "--cluster", cluster, "--node",
                    node,     "--segment-size", size};
    optind = 1; /* Lets getopt start again. */
    /* Formatting starts RocksDB's threads. A node that this process forked afterwards would wait for them in vain. */
    int status;
    pid_t formatter = fork();
    if (formatter == 0)
        _exit(shard_driver_format(sizeof(argv) / sizeof(argv[0]), argv));
    cr_assert_eq(waitpid(formatter, &status, 0), formatter);
    cr_assert_eq(status, 0);
    cr_assert_eq(store_directory_inspect(dir, &any, &superblock, text, sizeof(text)), TORC_OK);
    spec = (struct admin_map_spec){.node_count = 1,
                                   .shard_count = 1,
                                   .replica_count = 1,
                                   .vnode_count = 16,
                                   .just_formatted = true};
    spec.nodes[0].id = 1;
    memcpy(spec.cluster.bytes, superblock.cluster_id, WIRE_ID_SIZE);
    memcpy(spec.nodes[0].storage.bytes, superblock.storage_id, WIRE_ID_SIZE);
    address_find();
    cr_assert_eq(pipe(ends), 0);
    child = fork();
    if (child == 0)
        run(ends[1]);
    close(ends[1]);
    child_log = ends[0];
    text[0] = '\0';
    for (size_t used = 0; strstr(text, "listen=") == NULL;) {
        ssize_t got = read(child_log, text + used, sizeof(text) - 1 - used);
        cr_assert_gt(got, 0, "%s", text);
        used += (size_t)got;
        text[used] = '\0';
    }
}

static void tear_down(void)
{
    int status;
    kill(child, SIGTERM);
    waitpid(child, &status, 0);
    close(child_log);
    scratch_remove(scratch);
}

static enum admin_renew_outcome renew(void)
{
    admin_has_yes = true;
    const struct admin_renew_options options = {.deadline_ms = admin_now_ms() + WAIT_MS};
    reason.allocator = base_allocator_system();
    reason.size = 0;
    return admin_renew(&spec, &options, &reason);
}

static int init(void)
{
    reason.allocator = base_allocator_system();
    return admin_init_send(&spec, &(struct admin_sending){.deadline_ms = admin_now_ms() + WAIT_MS},
                           &reason);
}

/* A node without a map has nothing to give up. After a node has given its map up, it is as if just
 * formatted. */
TEST_BODY(renew, a_node_gives_its_map_up, set_up, tear_down)
{
    cr_assert_eq(renew(), ADMIN_RENEW_UNFIT);
    cr_assert_str_eq(admin_long_text(&reason), "");
    cr_assert_eq(init(), 0, "%s", admin_long_text(&reason));
    spec.shard_count = 2;
    cr_assert_eq(init(), 1);
    cr_assert_eq(renew(), ADMIN_RENEW_DONE, "%s", admin_long_text(&reason));
    cr_assert_neq(spec.made_ms, 0);
    cr_assert_eq(renew(), ADMIN_RENEW_UNFIT);
    cr_assert_eq(init(), 0, "%s", admin_long_text(&reason));
}

/* A node with another storage id than the given one keeps its map. */
TEST_BODY(renew, another_storage_is_left_alone, set_up, tear_down)
{
    cr_assert_eq(init(), 0, "%s", admin_long_text(&reason));
    spec.nodes[0].storage.bytes[3] ^= 1;
    cr_assert_eq(renew(), ADMIN_RENEW_UNFIT);
    spec.nodes[0].storage.bytes[3] ^= 1;
    cr_assert_eq(init(), 0, "%s", admin_long_text(&reason));
}
