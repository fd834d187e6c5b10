#include "admin/services/follow/quiet.h"

#include <criterion/criterion.h>

#include "tests/unit/admin/data/source/mock.h"

#define CHANGES(count)   "rdb_changes_since_last_save:" #count "\n"
#define SAVES_SETS(a, b) "rdb_saves:" #a "\ncmdstat_set:calls=" #b "\n"

static struct mock *primary;
static struct admin_quiet quiet;

/* The first line of a name counts. */
static void primary_show(const char *lines)
{
    mock_on_text(primary, "INFO",
                 "%srole:master\nrun_id:one\npubsub_channels:0\nmaster_replid:" ID_A
                 "\nmaster_repl_offset:70\n",
                 lines);
}

static void setup(void)
{
    primary = mock_start();
    primary_show(CHANGES(5) SAVES_SETS(0, 5));
}

static void teardown(void)
{
    admin_quiet_close(&quiet);
}

TestSuite(quiet, .init = setup, .fini = teardown);

static void expect_error(const char *text)
{
    cr_assert(admin_source_text_has(base_bytes_text(quiet.error.text), text), "%s",
              quiet.error.text);
}

/* The second save leaves the count of changes as it was. */
Test(quiet, a_save_is_no_write_and_hides_none)
{
    cr_assert(admin_quiet_begin(&quiet, mock_source(primary)), "%s", quiet.error.text);
    primary_show(CHANGES(0) SAVES_SETS(1, 5) "expired_keys:9\nmaster_replid:" ID_B "\n");
    cr_assert(admin_quiet_holds(&quiet));
    primary_show(CHANGES(0) SAVES_SETS(2, 6));
    cr_assert(!admin_quiet_holds(&quiet) && quiet.is_written);
}

Test(quiet, commands_count_where_changes_are_hidden)
{
    primary_show(SAVES_SETS(0, 5));
    cr_assert(admin_quiet_begin(&quiet, mock_source(primary)) && admin_quiet_holds(&quiet));
    primary_show(SAVES_SETS(0, 6));
    cr_assert_not(admin_quiet_holds(&quiet));
}

Test(quiet, a_restart_is_noticed)
{
    cr_assert(admin_quiet_begin(&quiet, mock_source(primary)));
    primary_show(CHANGES(5) SAVES_SETS(0, 5) "run_id:two\n");
    cr_assert_not(admin_quiet_holds(&quiet));
    expect_error("has restarted");
}

/* The last write has not reached the replica. */
Test(quiet, the_primary_of_a_replica_counts)
{
    struct mock *replica = mock_start();
    mock_on_text(replica, "INFO",
                 "role:slave\nmaster_host:127.0.0.1\nmaster_port:%u\nmaster_replid:" ID_A
                 "\nmaster_repl_offset:70\n",
                 mock_source(primary)->port);
    cr_assert(admin_quiet_begin(&quiet, mock_source(replica)), "%s", quiet.error.text);
    primary_show(CHANGES(6) SAVES_SETS(0, 6));
    cr_assert_not(admin_quiet_holds(&quiet));
    expect_error("still being written");
}
