#include "shard/store/driver/directory.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <criterion/criterion.h>

#include "tests/lib/counting.h"

static struct counting counting;
static char path[2048];
static char text[STORE_DIRECTORY_TEXT_SIZE];
static struct store_directory_format_options options;
static struct store_directory_expectation expectation;
static struct store_directory *directory;
static uint8_t cluster[STORE_ID_SIZE];

static void set_up(void)
{
    const char *base = getenv("TEST_TMPDIR");
    char parent[1024];
    counting_init(&counting);
    snprintf(parent, sizeof parent, "%s/directory.XXXXXX", base != NULL ? base : "/tmp");
    cr_assert_not_null(mkdtemp(parent));
    snprintf(path, sizeof path, "%s/data", parent);
    memset(cluster, 0xc1, sizeof cluster);
    options = (struct store_directory_format_options){
        .node = 3, .feature_level = 1, .block_size = 512, .segment_size = 64 * 1024};
    memcpy(options.cluster_id, cluster, sizeof cluster);
    expectation = (struct store_directory_expectation){
        .node = 3, .cluster_id = cluster, .feature_level_max = 1};
}

/* A second directory beside the first. */
static void next_path(void)
{
    size_t size = strlen(path);
    snprintf(path + size, sizeof path - size, "2");
}

static void format(void)
{
    struct store_superblock superblock;
    enum torc_status status =
        store_directory_format(path, &options, &superblock, text, sizeof text);
    cr_assert_eq(status, TORC_OK, "%s", text);
}

static enum torc_status open_again(void)
{
    text[0] = '\0';
    return store_directory_open(path, &expectation, &counting.allocator, &directory, text,
                                sizeof text);
}

static void expect_refusal(enum torc_status expected, const char *words)
{
    cr_assert_eq(open_again(), expected, "%s", text);
    cr_assert_not_null(strstr(text, words), "%s", text);
    cr_assert_not_null(strstr(text, path), "%s", text);
    counting_fini(&counting);
}

static const char *part(const char *name)
{
    static char full[4096];
    snprintf(full, sizeof full, "%s/%s", path, name);
    return full;
}

/* Overwrites bytes in the middle of a file. */
static void spoil(const char *name)
{
    int fd = open(part(name), O_RDWR | O_CLOEXEC);
    cr_assert_geq(fd, 0);
    cr_assert_eq(pwrite(fd, "spoilt", 6, 100), 6);
    close(fd);
}

/* A formatted directory can be opened, and has the right ids and paths. */
Test(directory, formatted_directory_opens, .init = set_up)
{
    format();
    cr_assert_eq(open_again(), TORC_OK, "%s", text);
    const struct store_superblock *superblock = store_directory_superblock(directory);
    cr_assert_eq(superblock->node, 3);
    cr_assert_eq(superblock->incarnation, 0);
    cr_assert_str_eq(store_directory_state_path(directory), part("state"));
    cr_assert_not(store_directory_was_repaired(directory));
    store_directory_close(directory);
    counting_fini(&counting);
    const char *const parts[] = {"superblock.0", "superblock.1", "log", "state", "lock"};
    for (size_t i = 0; i < 5; i++)
        cr_assert_eq(access(part(parts[i]), F_OK), 0, "%s", parts[i]);
}

/* The root of a new volume counts as empty, both for a format and for a start. */
Test(directory, lost_and_found_does_not_count, .init = set_up)
{
    cr_assert(mkdir(path, 0700) == 0 && mkdir(part("lost+found"), 0) == 0);
    expect_refusal(TORC_NOT_FOUND, "is empty");
    format();
    cr_assert_eq(open_again(), TORC_OK, "%s", text);
    store_directory_close(directory);
}

static void expect_place(enum torc_status expected, const char *words)
{
    cr_assert_eq(store_directory_check_place(directory, path, text, sizeof text), expected);
    cr_assert(expected == TORC_OK || strstr(text, words) != NULL, "%s", text);
}

/* The open directory notices when it, or a part of it, is moved away or replaced. */
Test(directory, a_changed_place_is_noticed, .init = set_up)
{
    const char *const parts[] = {"", "superblock.0", "superblock.1", "log", "state"};
    char away[sizeof path + 8];
    snprintf(away, sizeof away, "%s.away", path);
    format();
    cr_assert_eq(open_again(), TORC_OK, "%s", text);
    for (size_t i = 0; i < 5; i++) {
        expect_place(TORC_OK, "");
        cr_assert_eq(rename(part(parts[i]), away), 0);
        expect_place(TORC_NOT_FOUND, "was deleted, renamed or unmounted");
        cr_assert_eq(mkdir(part(parts[i]), 0700), 0);
        expect_place(TORC_NOT_FOUND, "was replaced");
        cr_assert(rmdir(part(parts[i])) == 0 && rename(away, part(parts[i])) == 0);
    }
    store_directory_close(directory);
}

/* Missing parts are made only if the caller allows it, and only in the node's own directory. */
Test(directory, missing_parts_may_be_made, .init = set_up)
{
    format();
    cr_assert(rmdir(part("log")) == 0 && rmdir(part("state")) == 0);
    cr_assert_eq(open_again(), TORC_DAMAGED);
    expectation.may_lack_parts = true;
    expectation.node = 4;
    cr_assert_eq(open_again(), TORC_FOREIGN);
    cr_assert_neq(access(part("log"), F_OK), 0);
    expectation.node = 3;
    cr_assert_eq(open_again(), TORC_OK, "%s", text);
    store_directory_close(directory);
}

/* Two formats never draw the same storage id. */
Test(directory, storage_ids_differ, .init = set_up)
{
    struct store_superblock first;
    struct store_superblock second;
    cr_assert_eq(store_directory_format(path, &options, &first, text, sizeof text), TORC_OK);
    next_path();
    cr_assert_eq(store_directory_format(path, &options, &second, text, sizeof text), TORC_OK);
    cr_assert_neq(memcmp(first.storage_id, second.storage_id, STORE_ID_SIZE), 0);
}

/* A directory that contains anything is not formatted. */
Test(directory, format_refuses_a_directory_that_is_not_empty, .init = set_up)
{
    struct store_superblock superblock;
    format();
    cr_assert_eq(store_directory_format(path, &options, &superblock, text, sizeof text),
                 TORC_EXISTS);
    cr_assert_not_null(strstr(text, "not empty"), "%s", text);
    next_path();
    cr_assert_eq(mkdir(path, 0700), 0);
    close(open(part("precious"), O_CREAT | O_WRONLY | O_CLOEXEC, 0600));
    cr_assert_eq(store_directory_format(path, &options, &superblock, text, sizeof text),
                 TORC_EXISTS);
    cr_assert_not_null(strstr(text, "precious"), "%s", text);
    cr_assert_eq(access(part("log"), F_OK), -1);
}

static enum torc_status make_state(void *context, const char *state_path)
{
    cr_assert_str_eq(state_path, part("state"));
    cr_assert_eq(access(part("superblock.0"), F_OK), -1, "the superblock comes last");
    return *(enum torc_status *)context;
}

/* The state is created before the superblock. If that fails, the directory is not a data
 * directory. */
Test(directory, superblock_comes_last, .init = set_up)
{
    struct store_superblock superblock;
    enum torc_status outcome = TORC_IO;
    options.make_state = make_state;
    options.context = &outcome;
    cr_assert_eq(store_directory_format(path, &options, &superblock, text, sizeof text), TORC_IO);
    cr_assert_eq(access(part("superblock.0"), F_OK), -1);
    expect_refusal(TORC_DAMAGED, "found neither");
}

/* The error names the missing directory, which is not created. */
Test(directory, missing_directory_is_refused, .init = set_up)
{
    expect_refusal(TORC_NOT_FOUND, "does not exist");
    cr_assert_eq(access(path, F_OK), -1);
}

static enum torc_status inspect(struct store_superblock *ret_superblock)
{
    text[0] = '\0';
    return store_directory_inspect(path, &expectation, ret_superblock, text, sizeof text);
}

/* store_directory_inspect returns the same as an open, also while a process uses the directory, and
 * changes nothing. */
Test(directory, inspection_needs_no_lock, .init = set_up)
{
    struct store_superblock superblock;
    cr_assert_eq(inspect(&superblock), TORC_NOT_FOUND);
    format();
    cr_assert_eq(open_again(), TORC_OK, "%s", text);
    cr_assert_eq(inspect(&superblock), TORC_OK, "%s", text);
    cr_assert_eq(superblock.node, 3);
    cr_assert_eq(superblock.segment_size, 64 * 1024);
    store_directory_close(directory);
    expectation.node = 4;
    cr_assert_eq(inspect(&superblock), TORC_FOREIGN);
    cr_assert_not_null(strstr(text, "expected node 4, found node 3"), "%s", text);
    expectation.node = 3;
    spoil("superblock.0");
    cr_assert_eq(inspect(&superblock), TORC_OK, "%s", text);
    spoil("superblock.1");
    cr_assert_eq(inspect(&superblock), TORC_DAMAGED);
    counting_fini(&counting);
}

/* An empty directory is refused and stays empty. */
Test(directory, empty_directory_is_refused, .init = set_up)
{
    cr_assert_eq(mkdir(path, 0700), 0);
    expect_refusal(TORC_NOT_FOUND, "is empty");
    cr_assert_eq(rmdir(path), 0, "nothing was made in it");
}

/* A directory with other files is refused, and nothing is created in it. */
Test(directory, unformatted_directory_is_refused, .init = set_up)
{
    cr_assert_eq(mkdir(path, 0700), 0);
    close(open(part("photo.jpg"), O_CREAT | O_WRONLY | O_CLOEXEC, 0600));
    expect_refusal(TORC_NOT_FOUND, "photo.jpg");
    cr_assert_eq(access(part("lock"), F_OK), -1);
}

/* The error for another node's directory has both node numbers. */
Test(directory, directory_of_another_node_is_refused, .init = set_up)
{
    format();
    expectation.node = 4;
    expect_refusal(TORC_FOREIGN, "expected node 4, found node 3");
}

/* The error for another cluster's directory has both cluster ids. */
Test(directory, directory_of_another_cluster_is_refused, .init = set_up)
{
    uint8_t other[STORE_ID_SIZE] = {0};
    format();
    expectation.cluster_id = other;
    expect_refusal(TORC_FOREIGN, "expected cluster 00000000000000000000000000000000, found "
                                 "c1c1c1c1c1c1c1c1c1c1c1c1c1c1c1c1");
}

/* A directory that a newer version wrote is refused and not changed. */
Test(directory, newer_directory_is_refused, .init = set_up)
{
    options.feature_level = 9;
    format();
    expect_refusal(TORC_NEWER, "at most 1, found 9");
}

/* If another process uses the directory, the error names the process. */
Test(directory, locked_directory_is_refused, .init = set_up)
{
    char words[64];
    format();
    cr_assert_eq(open_again(), TORC_OK);
    struct store_directory *holder = directory;
    cr_assert_eq(open_again(), TORC_LOCKED);
    snprintf(words, sizeof words, "locked by process %ld", (long)getpid());
    cr_assert_not_null(strstr(text, words), "%s", text);
    store_directory_close(holder);
    cr_assert_eq(open_again(), TORC_OK, "the lock ends with its holder");
    store_directory_close(directory);
}

/* One damaged superblock copy is repaired and reported. Two are an error. */
Test(directory, bad_superblocks, .init = set_up)
{
    format();
    spoil("superblock.1");
    cr_assert_eq(open_again(), TORC_OK, "%s", text);
    cr_assert(store_directory_was_repaired(directory));
    store_directory_close(directory);
    spoil("superblock.0");
    spoil("superblock.1");
    expect_refusal(TORC_DAMAGED, "both bad");
}

/* The error names the missing part of the directory. */
Test(directory, missing_parts_are_refused, .init = set_up)
{
    format();
    cr_assert_eq(rmdir(part("state")), 0);
    expect_refusal(TORC_DAMAGED, "expected state/");
    cr_assert_eq(mkdir(part("state"), 0700), 0);
    cr_assert_eq(rmdir(part("log")), 0);
    expect_refusal(TORC_DAMAGED, "expected log/");
    cr_assert_eq(mkdir(part("log"), 0700), 0);
    cr_assert_eq(unlink(part("superblock.0")), 0);
    cr_assert_eq(unlink(part("superblock.1")), 0);
    expect_refusal(TORC_DAMAGED, "found neither");
}

static enum torc_status die_in_state(void *context, const char *state_path)
{
    (void)context;
    (void)state_path;
    close(open(part("state/CURRENT"), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
    return TORC_IO;
}

/* A format that has ended early can be repeated. A directory that a node has opened is never taken for
 * that, whatever it has lost. */
Test(directory, an_unfinished_format_counts_as_empty, .init = set_up)
{
    struct store_superblock superblock;
    options.make_state = die_in_state;
    cr_assert_eq(store_directory_format(path, &options, &superblock, text, sizeof text), TORC_IO);
    cr_assert(store_directory_is_empty(path));
    options.make_state = NULL;
    format();
    cr_assert_neq(access(part("state/CURRENT"), F_OK), 0);
    cr_assert_not(store_directory_is_empty(path));
    cr_assert_eq(open_again(), TORC_OK, "%s", text);
    store_directory_close(directory);
    cr_assert(unlink(part("superblock.0")) == 0 && unlink(part("superblock.1")) == 0);
    cr_assert_not(store_directory_is_empty(path));
    cr_assert_eq(store_directory_format(path, &options, &superblock, text, sizeof text),
                 TORC_EXISTS);
}
