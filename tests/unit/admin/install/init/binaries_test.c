#include "admin/install/init/binaries.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/lib/scratch.h"
#include "tests/lib/test_body.h"

static char dir[SCRATCH_PATH_SIZE], shard[PATH_MAX], router[PATH_MAX];
static struct admin_binaries binaries;

static void program_make(const char *name, char ret_path[PATH_MAX])
{
    scratch_write(dir, name, "#!/bin/sh\n");
    snprintf(ret_path, PATH_MAX, "%s/%s", dir, name);
    cr_assert_eq(chmod(ret_path, 0755), 0);
}

static void set_up(void)
{
    setenv("TORC_BIN_DIR", scratch_make(dir), 1);
    program_make("torc-shard", shard);
    program_make("torc-router", router);
}

static void tear_down(void)
{
    scratch_remove(dir);
}

/* TORC_BIN_DIR names the directory of both programs. */
TEST_BODY(binaries, are_found_in_the_chosen_directory, set_up, tear_down)
{
    cr_assert_eq(admin_dev_find_binaries(&binaries), 0);
    cr_assert_str_eq(binaries.shard, shard);
    cr_assert_str_eq(binaries.router, router);
}

/* A missing program is refused. */
TEST_BODY(binaries, missing_binaries_are_refused, set_up, tear_down)
{
    cr_assert_eq(unlink(router), 0);
    cr_assert_eq(admin_dev_find_binaries(&binaries), 2);
}
