#include "admin/services/follow/site.h"

#include <criterion/criterion.h>

#include "tests/unit/admin/mock.h"

/* The follower's view still has the mark that `--finish` has ended. */
Test(site, a_follower_never_closes_an_open_cluster_again)
{
    static struct mock mock;
    static struct admin_view view;
    static struct admin_follow_site site = {.view = &view};
    mock_start(&mock, &(struct mock_options){.shards = 1});
    cr_assert_eq(admin_view_open(&view, &(struct admin_target_options){mock.address, NULL}), 0);
    view.map.settings.mark = WIRE_MARK_FOLLOWS;
    view.map.version--;
    cr_assert_eq(admin_follow_site_take(&site), ADMIN_FOLLOW_OPEN);
    admin_view_close(&view);
    mock_stop(&mock);
    cr_assert_eq(mock.settings, 0);
}
