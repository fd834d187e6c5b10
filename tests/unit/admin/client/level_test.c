#include "admin/client/level.h"

#include <criterion/criterion.h>
#include <string.h>

#include "admin/client/view.h"
#include "tests/unit/admin/mock.h"

static struct mock mock;
static char text[4096];

/* The two ways in which commands open a cluster. The mock's address follows --nodes. */
static int look_main(int argc, char **argv)
{
    static struct admin_view view;
    int code = admin_view_open_to_read(&view, &(struct admin_target_options){argv[argc - 1], NULL});
    admin_view_close(&view);
    return code;
}

static int view_main(int argc, char **argv)
{
    static struct admin_view view;
    int code = admin_view_open(&view, &(struct admin_target_options){argv[argc - 1], NULL});
    admin_view_close(&view);
    return code;
}

static void expect_code(int code)
{
    int (*const commands[])(int, char **) = {look_main, view_main};
    for (size_t i = 0; i < 2; i++) {
        cr_assert_eq(mock_run(&mock, commands[i], text, sizeof(text), NULL), code, "%s", text);
        cr_assert_eq(strstr(text, "`torc-admin upgrade") != NULL, code != 0, "%s", text);
    }
}

Test(level, an_old_cluster_opens_only_for_commands_that_accept_it, .timeout = 60)
{
    mock_start(&mock, &(struct mock_options){.shards = 1, .feature_level = TORC_LEVEL_SERVED - 1});
    expect_code(1);
    admin_level_accept_old();
    expect_code(0);
    mock_stop(&mock);
}

Test(level, the_level_of_the_previous_release_opens, .timeout = 60)
{
    mock_start(&mock, &(struct mock_options){.shards = 1, .feature_level = TORC_LEVEL_SERVED});
    expect_code(0);
    mock_stop(&mock);
}
