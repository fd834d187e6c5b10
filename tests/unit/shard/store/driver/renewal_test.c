#include "shard/store/driver/renewal.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "shard/store/log/log.h"
#include "tests/lib/scratch.h"
#include "tests/lib/test_body.h"

static char scratch[SCRATCH_PATH_SIZE], path[SCRATCH_PATH_SIZE + 16],
    text[STORE_DIRECTORY_TEXT_SIZE];

static void set_up(void)
{
    scratch_make(scratch);
    snprintf(path, sizeof(path), "%s/node", scratch);
}

static void tear_down(void)
{
    scratch_remove(scratch);
}

/* The newest file is read, complete, until it is removed. */
TEST_BODY(store_driver, a_renewal_is_remembered, set_up, tear_down)
{
    struct store_renewal renewal = {.stage = STORE_RENEWAL_RETIRED,
                                    .token = 5,
                                    .birth = 7,
                                    .made_ms = 8,
                                    .map = base_bytes_of("map", 3)};
    struct store_renewal read;
    cr_assert_eq(store_renewal_read(scratch, &read), TORC_NOT_FOUND);
    cr_assert(store_renewal_write(scratch, &renewal));
    renewal.stage = STORE_RENEWAL_RESETTING;
    renewal.token = 6;
    cr_assert(store_renewal_write(scratch, &renewal));
    cr_assert_eq(store_renewal_read(scratch, &read), TORC_OK);
    cr_assert(read.stage == STORE_RENEWAL_RESETTING && read.token == 6 && read.birth == 7 &&
              read.made_ms == 8);
    cr_assert(read.map.size == 3 && memcmp(read.map.data, "map", 3) == 0);
    store_renewal_free(&read);
    cr_assert(store_renewal_remove(scratch));
    cr_assert(store_renewal_remove(scratch));
    cr_assert_eq(store_renewal_read(scratch, &read), TORC_NOT_FOUND);
}

/* A truncated or changed file is refused. */
TEST_BODY(store_driver, a_damaged_renewal_is_refused, set_up, tear_down)
{
    struct store_renewal renewal = {.stage = STORE_RENEWAL_RETIRED, .token = 5}, read;
    char name[sizeof(path)];
    snprintf(name, sizeof(name), "%s/renewal", scratch);
    scratch_write(scratch, "renewal", "short");
    cr_assert_eq(store_renewal_read(scratch, &read), TORC_DAMAGED);
    cr_assert(store_renewal_write(scratch, &renewal));
    FILE *file = fopen(name, "r+");
    cr_assert_eq(fseek(file, 24, SEEK_SET), 0);
    cr_assert_eq(fputc(6, file), 6);
    cr_assert_eq(fclose(file), 0);
    cr_assert_eq(store_renewal_read(scratch, &read), TORC_DAMAGED);
}

static enum torc_status make_state(void *context, const char *state_path)
{
    scratch_write(state_path, "CURRENT", "new");
    return *(enum torc_status *)context;
}

static struct store_directory *open_directory(void)
{
    struct store_directory *directory;
    struct store_directory_expectation any = {.feature_level_max = 1};
    cr_assert_eq(
        store_directory_open(path, &any, base_allocator_system(), &directory, text, sizeof(text)),
        TORC_OK, "%s", text);
    return directory;
}

static void ignore_record(void *context, const struct store_record *record)
{
    (void)context;
    (void)record;
    cr_assert_fail("the log has a record");
}

/* Opens the log like a node, and returns the number of its last batch. */
static void log_is_new(struct store_directory *directory)
{
    struct store_log_config config = {
        .batch_size_max = 1 << 16, .spare_segments = 1, .slack_segments = 1};
    struct store_log_visitor visitor = {.record = ignore_record};
    struct store_log_damage damage;
    struct store_log_stats stats;
    struct store_log *log;
    cr_assert_eq(store_log_open(&config, store_directory_device(directory), base_allocator_system(),
                                store_directory_superblock(directory), &visitor, &damage, &log),
                 TORC_OK);
    store_log_stats(log, &stats);
    cr_assert_eq(stats.position.batch, 0);
    store_log_close(log);
}

/* The reset keeps the node's identity. If it stopped half-way, it is repeated from the start. */
TEST_BODY(store_driver, a_reset_keeps_the_identity_only, set_up, tear_down)
{
    enum torc_status status = TORC_OK;
    struct store_directory_format_options options = {.node = 3,
                                                     .feature_level = 1,
                                                     .block_size = 512,
                                                     .segment_size = 1 << 20,
                                                     .make_state = make_state,
                                                     .context = &status};
    struct store_superblock made;
    char state[sizeof(path) + 8], old[sizeof(state) + 16];
    cr_assert_eq(store_directory_format(path, &options, &made, text, sizeof(text)), TORC_OK);
    snprintf(state, sizeof(state), "%s/state", path);
    snprintf(old, sizeof(old), "%s/000007.sst", state);
    scratch_write(state, "000007.sst", "rows");
    char found[sizeof(old)];
    snprintf(found, sizeof(found), "%s/lost+found", state); /* The state has its own volume. */
    cr_assert_eq(mkdir(found, 0700), 0);
    struct store_directory *directory = open_directory();
    log_is_new(directory); /* Makes the first segment. */
    status = TORC_IO;
    cr_assert_eq(store_renewal_reset(directory, make_state, &status), TORC_IO);
    store_directory_close(directory);
    status = TORC_OK;
    directory = open_directory();
    cr_assert_eq(store_renewal_reset(directory, make_state, &status), TORC_OK);
    store_directory_close(directory);
    cr_assert_neq(access(old, F_OK), 0);
    directory = open_directory();
    const struct store_device *device = store_directory_device(directory);
    uint64_t segment, size;
    cr_assert_eq(device->next(device->context, 0, &segment, &size), TORC_NOT_FOUND);
    const struct store_superblock *superblock = store_directory_superblock(directory);
    cr_assert_eq(memcmp(superblock->storage_id, made.storage_id, STORE_ID_SIZE), 0);
    cr_assert(superblock->node == 3 && superblock->incarnation > made.incarnation);
    log_is_new(directory);
    store_directory_close(directory);
}
