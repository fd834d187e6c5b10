#include "admin/data/backup/metrics.h"

#include <criterion/criterion.h>
#include <string.h>
#include <unistd.h>

#include "lib/net/small_file.h"
#include "tests/lib/scratch.h"

static bool has(const char *text)
{
    static struct net_small_file file;
    char error[NET_KEY_ERROR_SIZE];
    cr_assert_eq(net_small_file_read("a.prom", error, &file), TORC_OK);
    cr_assert_eq(file.mode, 0644);
    return memmem(file.bytes, file.size, text, strlen(text)) != NULL;
}

/* The time is 0 until a backup succeeds, and a later failure leaves it. A path cannot end its label. */
Test(admin_backup_metrics, only_a_good_backup_changes_the_time)
{
    char dir[SCRATCH_PATH_SIZE];
    cr_assert(chdir(scratch_make(dir)) == 0);
    cr_assert(admin_backup_metrics_begin("a.prom", "/a \"\\\n\xff"));
    cr_assert(has("\ntorc_backup_timestamp_seconds{directory=\"/a %22%5C%0A%FF\"} 0\n"));
    cr_assert(admin_backup_metrics_write("a.prom", "/b", 17));
    cr_assert(admin_backup_metrics_begin("a.prom", "/b"));
    cr_assert(has("{directory=\"/b\"} 17\n"));
    cr_assert_not(admin_backup_metrics_write("missing/a.prom", "/b", 17));
    scratch_remove(dir);
}
