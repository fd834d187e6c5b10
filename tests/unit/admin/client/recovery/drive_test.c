/* The mock answers no step of a recovery. tests/cluster/change/recover has nodes that do. */
#include "admin/client/recovery/drive.h"

#include <criterion/criterion.h>

#include "admin/change/recover/commands.h"
#include "ring/cluster/codec.h"
#include "tests/unit/admin/mock.h"

static struct mock mock;
static char text[4096];

static void set_up(void)
{
    mock_start(&mock, &(struct mock_options){.shards = 1});
}

static void tear_down(void)
{
    mock_stop(&mock);
}

TestSuite(drive, .init = set_up, .fini = tear_down);

Test(drive, it_gives_up_on_a_step_that_takes_too_long)
{
    struct admin_recover_driver driver;
    struct cluster_map map;
    cluster_map_init(&map, base_allocator_system());
    cr_assert_eq(cluster_map_read(mock.map, &map), TORC_OK);
    admin_recover_driver_init(&driver, &map, &(struct admin_recover_wish){0});
    cr_assert_not(admin_recover_drive(&driver, 0 /* patience_ms */, stderr));
    cr_assert_str_eq(admin_recover_run_text(driver.run), "node 1 does not answer");
    admin_recover_driver_fini(&driver);
    cluster_map_fini(&map);
}

#define EXPECT(code, words, ...)                                                                   \
    do {                                                                                           \
        int result = mock_run(&mock, admin_recover_main, text, sizeof(text), __VA_ARGS__, NULL);   \
        cr_assert(result == (code) && strstr(text, words) != NULL, "%d: %s", result, text);        \
    } while (0)

Test(drive, the_command_refuses_before_it_drives)
{
    EXPECT(2, "say which nodes are lost", "--yes");
    EXPECT(2, "has no node, host or zone '9'", "--lost", "1,9");
    EXPECT(2, "numbers of shards", "--lost", "1", "--empty", "2,x");
    EXPECT(2, "8 hexadecimal digits", "--lost", "1", "--apply", "yes");
    EXPECT(2, "give it without --lost", "--lost", "1", "--report");
    EXPECT(3, "\"reason\":\"answers\"", "--lost", "1", "--json");
    EXPECT(1, "has had no recovery", "--report");
}
