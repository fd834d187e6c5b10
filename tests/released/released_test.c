/*
 * Opens the data directories of a released version. A cluster below the level of the previous release must refuse
 * clients until it is raised. Then all its data must be there, and its unfinished work must end. Older versions must
 * refuse the directories from then on.
 *
 * Arguments: released.py and archives. The script unpacks an archive, and compares the router's
 * replies with the archive's manifest. The cluster uses the port in the archive, because the stored
 * map contains the nodes' addresses. Most archives have the same port. So each run of this test makes a
 * network namespace, and where it cannot, the runs take turns.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "lib/base/levels.h"
#include "lib/base/version.h"
#include "shard/store/driver/directory.h"
#include "tests/cluster/lib/cluster.h"
#include "tests/cluster/change/repair/hosts.h"
#include "tests/lib/long.h"

enum {
    OUTPUT_SIZE = 65536,
    WAIT_MS = 60000,
    TURN_MS = 3000000,
};

struct released {
    const char *script, *archive;
    struct cluster cluster;
};

static char output[OUTPUT_SIZE];

/* Runs `released.py COMMAND ARCHIVE DIRECTORY`. Its output is in `output`. */
static void script(const struct released *released, const char *command, const char *directory)
{
    const char *argv[] = {"/usr/bin/python3", released->script, command,
                          released->archive,  directory,        NULL};
    if (cluster_program(output, sizeof(output), argv) != 0)
        cluster_fail("%s %s:\n%s", command, released->archive, output);
}

/* Makes a copy of the archive. `dev up` keeps its level if that is one at which this version serves. */
static void unpack(struct released *released, const char *script_path, const char *archive)
{
    char *end;
    *released = (struct released){.script = script_path, .archive = archive};
    script(released, "port", "");
    struct cluster_options options = {
        .port = (uint16_t)strtoul(output, &end, 10), .keep_level = true, .sets = {"memory=512MiB"}};
    CLUSTER_CHECK(options.port != 0 && *end == '\n');
    cluster_prepare(&released->cluster, &options);
    script(released, "unpack", released->cluster.dir);
}

/* The logs must give the results that the archive's release had (README.md). */
static void replay(const struct released *released)
{
    const char *argv[] = {"/usr/bin/python3",
                          "tests/released/replay/replay_test.py",
                          "--unpacked",
                          released->cluster.dir,
                          "tests/released/replay/replay",
                          released->archive,
                          NULL};
    if (cluster_program(output, sizeof(output), argv) != 0)
        cluster_fail("the replay of %s:\n%s", released->archive, output);
}

static void check(const struct released *released)
{
    script(released, "check", "");
    printf("%s", output);
}

/* Returns true if a version that supports levels up to `level` would start with the data of every
 * node. */
static bool opens_at(const struct released *released, uint32_t level)
{
    const struct store_directory_expectation expectation = {.feature_level_max = level};
    uint32_t refused = 0;
    for (uint32_t i = 1; i <= released->cluster.nodes; i++) {
        char path[SCRATCH_PATH_SIZE + 8], text[STORE_DIRECTORY_TEXT_SIZE];
        struct store_superblock superblock;
        snprintf(path, sizeof(path), "%s/s%u", released->cluster.dir, i);
        enum torc_status status =
            store_directory_inspect(path, &expectation, &superblock, text, sizeof(text));
        CLUSTER_CHECK(status == TORC_OK || status == TORC_NEWER);
        refused += status == TORC_NEWER;
    }
    CLUSTER_CHECK(refused == 0 || refused == released->cluster.nodes);
    return refused == 0;
}

/* Runs `torc-admin upgrade --json` with one more option, which may be NULL. Returns its exit
 * status. */
static int upgrade(const struct released *released, const char *option)
{
    const char *words[] = {"upgrade", NULL}, *arguments[] = {"--json", option, NULL};
    return cluster_ask(&released->cluster, output, sizeof(output), words, arguments);
}

/* Returns the lowest feature level with which a version can read the data. */
static uint32_t level_of(const struct released *released)
{
    uint32_t level = TORC_LEVEL_MIN;
    while (!opens_at(released, level))
        level++;
    return level;
}

static void restart(struct released *released)
{
    cluster_kill_all(&released->cluster);
    cluster_up(&released->cluster);
}

/* Runs a command of torc-admin, which must succeed. */
static void run(const struct released *released, const char *command, const char *const *arguments)
{
    const char *words[] = {command, NULL};
    if (cluster_ask(&released->cluster, output, sizeof(output), words, arguments) != 0)
        cluster_fail("%s:\n%s", command, output);
}

/* The archive was made while vnodes moved. These moves must end, and each key must always be in
 * exactly one shard. */
static void end_moves(struct released *released)
{
    const char *none[] = {NULL}, *watch[] = {"--watch", "--throttle", "off", NULL};
    if (test_is_long()) {
        run(released, "verify", none);
        restart(released);
    }
    run(released, "rebalance", watch); /* Returns when every vnode is where it should be. */
}

/* Shards were being removed when the archive was made. All of them must go. */
static void end_removals(struct released *released)
{
    script(released, "removed", "");
    char *end, *line = output;
    while (*line != '\0') {
        uint32_t shard = (uint32_t)strtoul(line, &end, 10);
        CLUSTER_CHECK(shard != 0 && *end == '\n');
        cluster_wait_removed(&released->cluster, shard, WAIT_MS);
        line = end + 1;
    }
}

/* The cluster must have the archive's access keys, and not the one that was revoked. */
static void check_access_keys(const struct released *released)
{
    static char listed[OUTPUT_SIZE];
    const char *words[] = {"access", "list", NULL}, *none[] = {NULL};
    int code = cluster_ask(&released->cluster, listed, sizeof(listed), words, none);
    script(released, "keys", "");
    if ((code != 0 && code != 3 /* unconfirmed */) || strstr(listed, output) == NULL ||
        strstr(listed, "revoked") != NULL)
        cluster_fail("access list:\n%s\nexpected:\n%s", listed, output);
    CLUSTER_CHECK(!cluster_log_says(&released->cluster, "s1", "event=access_file_damaged"));
    (void)cluster_ask(&released->cluster, output, sizeof(output), (const char *[]){"status", NULL},
                      none);
    CLUSTER_CHECK(strstr(output, "[users_unguarded]") != NULL);
}

/* The map must have the zones that make.py has set. */
static void check_zones(const struct released *released)
{
    (void)cluster_ask(&released->cluster, output, sizeof(output), (const char *[]){"status", NULL},
                      (const char *[]){"--verbose", NULL});
    if (strstr(output, "zone-1") == NULL || strstr(output, "zone-5") == NULL ||
        strstr(output, "preferred zone for leaders: zone-4") == NULL)
        cluster_fail("status:\n%s", output);
}

/* The map must have what make.py has chosen, and the decisions of its rebalances. */
static void check_balancing(const struct released *released)
{
    run(released, "balance", (const char *[]){"--json", NULL});
    if (strstr(output, "\"mode\":\"recommend\"") == NULL ||
        strstr(output, "\"by\":\"size\"") == NULL || strstr(output, "22:00-06:00") == NULL ||
        strstr(output, "\"number\":1,") == NULL)
        cluster_fail("balance:\n%s", output);
}

/* The map must have the settings that make.py has stored. A node has scrub_interval only if it has read its own
 * copy of them when it started. */
static void check_config(const struct released *released)
{
    const char *words[] = {"config", "get", NULL}, *arguments[] = {"--json", NULL};
    if (cluster_ask(&released->cluster, output, sizeof(output), words, arguments) != 0 ||
        strstr(output, "\"routers\":{\"slowlog-max-len\":\"77\"}") == NULL ||
        strstr(output, "\"scrub_interval\":{\"value\":\"100h\",\"source\":\"cluster\"") == NULL)
        cluster_fail("config get:\n%s", output);
}

/* The archive's backup must be whole, and have the quota that make.py has removed from the cluster. */
static void check_backup(const struct released *released)
{
    char path[SCRATCH_PATH_SIZE + 8];
    snprintf(path, sizeof(path), "%s/backup", released->cluster.dir);
    run(released, "restore", (const char *[]){path, "--overwrite", "--dry-run", "--json", NULL});
    if (strstr(output, "quota set 5 7MiB") == NULL || strstr(output, "quota set 3") != NULL)
        cluster_fail("restore --dry-run:\n%s", output);
}

/* The archive has a shrink that waits for a node. The cluster must finish it by itself. */
static void end_order(const struct released *released)
{
    run(released, "shrink", (const char *[]){"--watch", NULL});
    run(released, "shrink", (const char *[]){"--watch", "--json", NULL});
    if (strstr(output, "\"kind\":\"shrink\"") == NULL ||
        strstr(output, "\"state\":\"done\"") == NULL || strstr(output, "\"dead\":[6]") == NULL ||
        strstr(output, "\"shards\":4") == NULL)
        cluster_fail("shrink --watch:\n%s", output);
}

static void check_recovery(const struct released *released)
{
    const char *words[] = {"recover", NULL}, *arguments[] = {"--report", NULL};
    if (cluster_ask(&released->cluster, output, sizeof(output), words, arguments) != 0 ||
        strstr(output, "Lost nodes: 2, 3") == NULL || strstr(output, "is kept") == NULL)
        cluster_fail("recover --report:\n%s", output);
}

static void serve_unraised(struct released *released)
{
    cluster_up(&released->cluster);
    check(released);
}

/* The data of the previous release is served at its own level first. */
static void raise_while_serving(struct released *released)
{
    serve_unraised(released);
    CLUSTER_CHECK(upgrade(released, NULL) == 1); /* Without --yes, the command changes nothing. */
    CLUSTER_CHECK(level_of(released) == TORC_LEVEL_SERVED);
    if (upgrade(released, "--yes") != 0)
        cluster_fail("upgrade --yes:\n%s", output);
}

static void raise_by_start(struct released *released)
{
    CLUSTER_CHECK(cluster_try_up(&released->cluster, output, sizeof(output)) == 1);
    CLUSTER_CHECK(strstr(output, "--keep-level") != NULL && level_of(released) < TORC_LEVEL_SERVED);
    released->cluster.options.keep_level = false;
    cluster_up(&released->cluster);
}

/* The ways in which released.py raises a cluster that it starts itself, and the way of `dev up`. */
static const char *const ways[] = {"upgrade", "upgrade-after-crash", "upgrade-with-late-node",
                                   "upgrade-at-new-addresses", "dev up"};
enum { WAY_COUNT = sizeof(ways) / sizeof(ways[0]) };

static void raise_level(struct released *released, uint32_t level, const char *way)
{
    if (level == TORC_LEVEL_MAX) {
        serve_unraised(released);
    } else if (level >= TORC_LEVEL_SERVED) {
        raise_while_serving(released);
    } else if (strcmp(way, "dev up") == 0) {
        raise_by_start(released);
    } else {
        script(released, way, released->cluster.dir); /* It ends with `kill -9`. */
        cluster_up(&released->cluster);
    }
    CLUSTER_CHECK(level_of(released) == TORC_LEVEL_MAX);
    CLUSTER_CHECK(upgrade(released, "--yes") == 0); /* A repeated command has nothing to do. */
}

static void check_map(const struct released *released, uint32_t level)
{
    if (level >= CLUSTER_LEVEL_ACCESS)
        check_access_keys(released);
    if (level >= CLUSTER_LEVEL_PLACES) {
        check_zones(released);
        check_recovery(released);
    }
    if (level >= CLUSTER_LEVEL_BALANCE)
        check_balancing(released);
    if (level >= CLUSTER_LEVEL_CONFIG)
        check_config(released);
}

/* Each archive takes one way, and `turn` moves it on to others. Returns the archive's level. */
static uint32_t open_archive(const char *script_path, const char *archive, uint32_t turn)
{
    static struct released released;
    unpack(&released, script_path, archive);
    if (turn == 0)
        replay(&released);
    uint32_t level = level_of(&released);
    /* The newest of the old archives take one way each. The last way costs least, since it starts the nodes once. */
    uint32_t first = level + WAY_COUNT >= TORC_LEVEL_SERVED ? level : WAY_COUNT - 1;
    const char *way = ways[(first + turn) % WAY_COUNT];
    printf("%s, level %u: %s\n", archive, level,
           level < TORC_LEVEL_SERVED ? way
           : level < TORC_LEVEL_MAX  ? "upgrade while serving"
                                     : "no upgrade");
    raise_level(&released, level, way);
    if (level >= CLUSTER_LEVEL_HISTORY)
        script(&released, "history", released.cluster.dir);
    if (level >= CLUSTER_LEVEL_MOVES)
        end_moves(&released);
    end_removals(&released);
    if (level >= CLUSTER_LEVEL_ORDERS)
        end_order(&released);
    check_map(&released, level);
    if (level >= CLUSTER_LEVEL_SAFE)
        check_backup(&released);
    check(&released);
    run(&released, "verify", (const char *[]){NULL});
    cluster_stop(&released.cluster);
    return level;
}

/* The lock is the name of an abstract socket, which the kernel frees when the process exits. */
static bool turn_take(void *fd)
{
    const struct sockaddr_un name = {.sun_family = AF_UNIX, .sun_path = "\0torc-released-test"};
    return bind(*(int *)fd, (const struct sockaddr *)&name, sizeof(name)) == 0;
}

int main(int argc, char **argv)
{
    CLUSTER_CHECK(argc >= 3);
    if (!hosts_isolate()) {
        int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
        CLUSTER_CHECK(fd >= 0);
        cluster_wait(turn_take, &fd, TURN_MS, "the other runs of this test have ended");
    }
    for (int i = 2; i < argc; i++) {
        bool is_old = open_archive(argv[1], argv[i], 0) < TORC_LEVEL_SERVED;
        for (uint32_t turn = 1; turn < WAY_COUNT && is_old && test_is_long(); turn++)
            (void)open_archive(argv[1], argv[i], turn);
    }
    return 0;
}
