/* rot_test.c has the damaged blocks of table files. */
#include "shard/store/driver/scrubber.h"

#include <limits.h>
#include <setjmp.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "shard/store/driver/background.h"
#include "tests/lib/test_body.h"
#include "tests/unit/shard/store/driver/rocks_rig.h"

enum { WEEK_MS = 7 * 24 * 3600 * 1000 };

static jmp_buf reported;
static char damage[PATH_MAX];

static void on_damage(void *context, const char *error)
{
    (void)context;
    snprintf(damage, sizeof(damage), "%s", error);
    longjmp(reported, 1);
}

static struct store_kv *open_store(uint64_t interval_ms)
{
    struct store_rocks_config config = store_rocks_config_default(rig_path);
    config.scrub_interval_ms = interval_ms;
    config.damaged = on_damage;
    return rig_open(&config);
}

/* One file of 2 MB. */
static void set_up(void)
{
    rig_set_up();
    struct store_kv *kv = open_store(0);
    rig_write(kv, (struct rig_rows){.end = 2000, .step = 1, .size = 1000});
    store_kv_close(kv);
}

static uint64_t wait_for_pass(struct store_kv *kv, uint64_t after_ms)
{
    for (uint64_t began_ms = store_background_now_ms(); store_rocks_check(kv).ended_ms <= after_ms;)
        rig_pause(began_ms, "a pass ends");
    return store_rocks_check(kv).ended_ms;
}

static void expect_damage(struct store_kv *kv, const char *path)
{
    if (setjmp(reported) == 0) {
        for (uint64_t began_ms = store_background_now_ms();; (void)store_rocks_check(kv))
            rig_pause(began_ms, "the damage is reported");
    }
    cr_assert_not_null(strstr(damage, path), "%s", damage);
    store_kv_close(kv);
}

/* Each process reads only a part of the file, and together they read all of it. The process after
 * them knows that no pass is due. */
TEST_BODY(store_scrubber, a_pass_is_slow_and_outlives_processes, set_up, rig_tear_down)
{
    struct store_scrub_progress progress = {.left_bytes = UINT64_MAX};
    uint64_t began_ms = store_background_now_ms();
    unsigned lives = 0;
    for (; progress.ended_ms == 0; lives++) {
        uint64_t left_bytes = progress.left_bytes;
        struct store_kv *kv = open_store(WEEK_MS);
        while ((progress = store_rocks_check(kv)).left_bytes == 0 && progress.ended_ms == 0)
            rig_pause(began_ms, "the pass goes on");
        cr_assert_lt(progress.left_bytes, left_bytes);
        store_kv_close(kv);
    }
    cr_assert_gt(lives, 2);
    struct store_kv *kv = open_store(WEEK_MS);
    cr_assert_eq(store_rocks_check(kv).ended_ms, progress.ended_ms);
    store_kv_close(kv);
}

/* Damage that comes after a pass is found by a later one. */
TEST_BODY(store_scrubber, passes_repeat, set_up, rig_tear_down)
{
    struct store_kv *kv = open_store(100);
    (void)wait_for_pass(kv, 0);
    glob_t files = rig_files("*.sst");
    rig_flip(files.gl_pathv[0], 1000000);
    expect_damage(kv, files.gl_pathv[0]);
    globfree(&files);
}

TEST_BODY(store_scrubber, the_manifest_is_read, set_up, rig_tear_down)
{
    struct store_kv *kv = open_store(100);
    glob_t files = rig_files("MANIFEST-*");
    rig_flip(files.gl_pathv[files.gl_pathc - 1], 10);
    expect_damage(kv, "MANIFEST-");
    globfree(&files);
}

/* RocksDB itself would not notice, since it has the files open. */
TEST_BODY(store_scrubber, deleted_files_are_missed_without_passes, set_up, rig_tear_down)
{
    static const char *const patterns[] = {"*.sst", "MANIFEST-*", "CURRENT"};
    char away[PATH_MAX];
    snprintf(away, sizeof(away), "%s/away", rig_path);
    for (size_t i = 0; i < 3; i++) {
        struct store_kv *kv = open_store(0);
        glob_t files = rig_files(patterns[i]);
        const char *path = files.gl_pathv[files.gl_pathc - 1];
        cr_assert_eq(rename(path, away), 0);
        expect_damage(kv, path);
        cr_assert_eq(rename(away, path), 0);
        globfree(&files);
    }
}

TEST_BODY(store_scrubber, a_replaced_manifest_is_missed, set_up, rig_tear_down)
{
    struct store_kv *kv = open_store(WEEK_MS);
    for (uint64_t began_ms = store_background_now_ms();
         store_rocks_check(kv).left_bytes == 0 && store_rocks_check(kv).ended_ms == 0;)
        rig_pause(began_ms, "the scrubber has seen the files");
    glob_t files = rig_files("MANIFEST-*");
    const char *path = files.gl_pathv[files.gl_pathc - 1];
    cr_assert_eq(unlink(path), 0);
    scratch_write(rig_path, strrchr(path, '/') + 1, "");
    expect_damage(kv, path);
    globfree(&files);
}

/* Files come and go all the time, and none of that is damage. */
TEST_BODY(store_scrubber, compactions_raise_no_alarm, set_up, rig_tear_down)
{
    struct store_kv *kv = open_store(1);
    if (setjmp(reported) != 0)
        cr_assert_fail("%s", damage);
    for (uint64_t passes = 0, ended_ms = 0; passes < 3;) {
        rig_write(kv, (struct rig_rows){.end = 2000, .step = 20, .size = 1000});
        rig_flush(kv);
        uint64_t last_ms = store_rocks_check(kv).ended_ms;
        passes += last_ms != ended_ms;
        ended_ms = last_ms;
    }
    store_kv_close(kv);
}
