#include "shard/driver/refusal.h"

#include <criterion/criterion.h>
#include <getopt.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/base/log.h"
#include "shard/driver/format.h"
#include "shard/store/driver/damage.h"
#include "tests/lib/scratch.h"
#include "tests/lib/test_body.h"

/* tests/cluster/shard/health has the tests of how damage is found, and of what other nodes see then. */

static char scratch[SCRATCH_PATH_SIZE], dir[SCRATCH_PATH_SIZE + 8];

static void set_up(void)
{
    static char cluster[] = "00112233445566778899aabbccddeeff", node[] = "2", size[] = "20971520";
    scratch_make(scratch);
    snprintf(dir, sizeof(dir), "%s/data", scratch);
    char *argv[] = {"format", "--dir",          dir, "--cluster", cluster, "--node",
                    node,     "--segment-size", size};
    optind = 1; /* getopt starts anew. */
    cr_assert_eq(shard_driver_format(sizeof(argv) / sizeof(argv[0]), argv), 0);
}

static void tear_down(void)
{
    scratch_remove(scratch);
}

/* With a note of damage the process runs without the node, logs why, and ends with 0 on a signal.
 */
TEST_BODY(shard_driver_refusal, a_note_of_damage_replaces_the_node, set_up, tear_down)
{
    static char listen[] = "tcp://127.0.0.1:*";
    struct shard_driver_config config = {.node = 2, .dir = dir, .listen = listen};
    for (int i = 0; i < 16; i++)
        config.cluster[i] = (uint8_t)(i * 17);
    cr_assert_not(shard_refusal_is_due(&config));
    cr_assert(store_damage_note(dir, "Corruption: in 000012.sst"));
    cr_assert(shard_refusal_is_due(&config));
    int ends[2], status;
    char text[8192] = "";
    cr_assert_eq(pipe(ends), 0);
    pid_t child = fork();
    if (child == 0) {
        base_log_open(BASE_LOG_INFO, ends[1]);
        _exit(shard_refusal_run(&config));
    }
    close(ends[1]);
    for (size_t size = 0; strstr(text, "event=started") == NULL;) {
        ssize_t got = read(ends[0], text + size, sizeof(text) - 1 - size);
        cr_assert_gt(got, 0, "%s", text);
        size += (size_t)got;
    }
    cr_assert_not_null(strstr(text, "Corruption: in 000012.sst"), "%s", text);
    cr_assert_not_null(strstr(text, "/data/damaged and start the node again"), "%s", text);
    cr_assert_eq(kill(child, SIGTERM), 0);
    cr_assert_eq(waitpid(child, &status, 0), child);
    cr_assert(WIFEXITED(status) && WEXITSTATUS(status) == 0);
    close(ends[0]);
}
