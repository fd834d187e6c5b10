#include "admin/services/follow/command.h"

#include <string.h>

#include <criterion/criterion.h>

#include "tests/unit/admin/mock.h"

static struct mock mock;
static char text[4096];

Test(command, a_refusal_never_repeats_a_password)
{
    mock_start(&mock, &(struct mock_options){.shards = 1});
    cr_assert_eq(mock_run(&mock, admin_import_main, text, sizeof(text), "a.rdb",
                          "redis://u:sesame@127.0.0.1:1", NULL),
                 2);
    cr_assert(strstr(text, "one address") != NULL && strstr(text, "sesame") == NULL, "%s", text);
    mock_stop(&mock);
}
