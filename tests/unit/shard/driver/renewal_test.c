#include "shard/driver/renewal.h"

#include <criterion/criterion.h>
#include <getopt.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/version.h"
#include "shard/driver/format.h"
#include "shard/driver/refusal.h"
#include "shard/store/driver/renewal.h"
#include "tests/lib/scratch.h"
#include "tests/lib/test_body.h"

/* tests/cluster/shard/birth has the tests with `torc-admin init`. */

static char scratch[SCRATCH_PATH_SIZE], dir[SCRATCH_PATH_SIZE + 8];
static struct shard_driver_config config;

static void set_up(void)
{
    static char cluster[] = "00112233445566778899aabbccddeeff", node[] = "2", size[] = "20971520";
    scratch_make(scratch);
    snprintf(dir, sizeof(dir), "%s/data", scratch);
    char *argv[] = {"format", "--dir",          dir, "--cluster", cluster, "--node",
                    node,     "--segment-size", size};
    optind = 1; /* getopt starts anew. */
    cr_assert_eq(shard_driver_format(sizeof(argv) / sizeof(argv[0]), argv), 0);
    config = (struct shard_driver_config){.node = 2, .dir = dir};
    for (int i = 0; i < 16; i++)
        config.cluster[i] = (uint8_t)(i * 17);
}

static void tear_down(void)
{
    scratch_remove(scratch);
}

static uint32_t incarnation(void)
{
    const struct store_directory_expectation any = {.feature_level_max = TORC_LEVEL_MAX};
    struct store_superblock superblock;
    char text[STORE_DIRECTORY_TEXT_SIZE];
    cr_assert_eq(store_directory_inspect(dir, &any, &superblock, text, sizeof(text)), TORC_OK);
    return superblock.incarnation;
}

/* A node that has given up its map does not run, and keeps its data, until it is reset. */
TEST_BODY(shard_driver_renewal, a_reset_is_finished_by_a_start, set_up, tear_down)
{
    const struct shard_renewal given_up = {.token = 5, .birth = 7, .map = base_bytes_of("map", 3)};
    struct store_renewal note;
    uint32_t before = incarnation();
    cr_assert(shard_renewal_finish(&config));
    cr_assert_not(shard_refusal_is_due(&config));
    cr_assert(shard_renewal_note(&config, &given_up));
    cr_assert(shard_renewal_finish(&config));
    cr_assert(shard_refusal_is_due(&config));
    cr_assert_eq(incarnation(), before);
    cr_assert_eq(store_renewal_read(dir, &note), TORC_OK);
    note.stage = STORE_RENEWAL_RESETTING;
    cr_assert(store_renewal_write(dir, &note));
    store_renewal_free(&note);
    cr_assert(shard_renewal_finish(&config));
    cr_assert_not(shard_refusal_is_due(&config));
    cr_assert_gt(incarnation(), before);
}

/* With a damaged note it is unknown whether the cluster got another map, so the node refuses to
 * start. */
TEST_BODY(shard_driver_renewal, a_damaged_note_keeps_a_node_from_starting, set_up, tear_down)
{
    scratch_write(dir, "renewal", "rubbish");
    cr_assert_not(shard_renewal_finish(&config));
}
