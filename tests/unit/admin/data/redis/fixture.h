/*
 * tests/unit/admin/data/redis/fixture -- a workspace whose memory is counted, and two buffers for files.
 */
#ifndef TORC_TESTS_UNIT_ADMIN_DATA_REDIS_FIXTURE_H
#define TORC_TESTS_UNIT_ADMIN_DATA_REDIS_FIXTURE_H

#include <string.h>

#include "admin/cli/report.h"
#include "tests/lib/counting.h"
#include "tests/lib/scratch.h"
#include "tests/lib/test_body.h"
#include "tests/unit/admin/data/redis/rewrite.h"

static char dir[SCRATCH_PATH_SIZE];
static struct counting counting;
static struct admin_workspace space;
static struct base_builder in, out;

static void set_up(void)
{
    space =
        (struct admin_workspace){counting_init(&counting), scratch_make(dir), REWRITE_MEMORY_SMALL};
    in = out = base_builder_empty(base_allocator_system());
}

static void tear_down(void)
{
    base_builder_fini(&in);
    base_builder_fini(&out);
    counting_fini(&counting);
    scratch_remove(dir);
}

#define TEST(suite, name) TEST_BODY(suite, name, set_up, tear_down)
#define EXPECT_SAID(text) cr_assert_not_null(strstr(admin_said(), text), "%s", admin_said())

/* Replaces `in` by a file of the fuzz corpus. */
static inline void sample_load(const char *name)
{
    char path[128];
    snprintf(path, sizeof(path), "tests/fuzz/admin/corpus/rdb/%s", name);
    FILE *file = fopen(path, "rb");
    cr_assert_not_null(file, "%s", path);
    in.size = fread(base_builder_resize(&in, 8192), 1, 8192, file);
    fclose(file);
}

#endif /* TORC_TESTS_UNIT_ADMIN_DATA_REDIS_FIXTURE_H */
