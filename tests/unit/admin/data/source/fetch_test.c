#include "admin/data/source/fetch.h"

#include <criterion/criterion.h>
#include <criterion/redirect.h>
#include <unistd.h>

#include "admin/cli/report.h"
#include "tests/lib/scratch.h"
#include "tests/unit/admin/data/source/mock.h"

TestSuite(fetch, .init = cr_redirect_stderr);

static struct admin_source_snapshot snapshots[ADMIN_SOURCE_PRIMARIES_MAX];
static size_t count;

static int fetch(struct mock *mock)
{
    char dir[SCRATCH_PATH_SIZE];
    int code = admin_source_fetch(mock_source(mock), scratch_make(dir), snapshots, &count);
    cr_assert_eq(rmdir(dir), 0); /* No file has a name. */
    return code;
}

/* The first primary has two ranges, and no host. */
static void cluster_start(struct mock *ret_mocks[2])
{
    char slots[512] = "*3\r\n";
    for (size_t i = 0; i < 2; i++) {
        ret_mocks[i] = mock_start();
        mock_on_text(ret_mocks[i], "INFO", "cluster_enabled:1\n");
        mock_on_text(ret_mocks[i], "CLUSTER NODES", "id myself,master 0-5\n");
        mock_on(ret_mocks[i], "PSYNC ? -1", MOCK_HANGS_UP,
                i == 0 ? "+FULLRESYNC " ID_A " 0\r\n$1\r\na"
                       : "+FULLRESYNC " ID_A " 0\r\n$2\r\nbb");
    }
    for (size_t i = 0; i < 3; i++)
        admin_append(slots, sizeof(slots), "*3\r\n:%zu\r\n:%zu\r\n*2\r\n%s\r\n:%u\r\n", i, i,
                     i == 1 ? "$9\r\n127.0.0.1" : "$-1", mock_source(ret_mocks[i % 2])->port);
    mock_on(ret_mocks[0], "CLUSTER SLOTS", MOCK_WHOLE, slots);
}

/* No primary buffers writes for the tool. */
Test(fetch, each_primary_gives_one_file)
{
    struct mock *mocks[2];
    cluster_start(mocks);
    cr_assert(fetch(mocks[0]) == 0 && count == 2, "%s", admin_said());
    for (size_t i = 0; i < 2; i++) {
        char bytes[4] = "";
        cr_assert_eq(pread(snapshots[i].fd, bytes, 3, 0), (ssize_t)snapshots[i].size);
        cr_assert_str_eq(bytes, i == 0 ? "a" : "bb");
        cr_assert_str_eq(snapshots[i].name, mock_source(mocks[i])->name);
        cr_assert_eq(mock_count(mocks[i], "REPLCONF rdb-only 1\n"), 1);
    }
}

/* No caller gets a part of the data. */
Test(fetch, migrations_broken_transfers_and_sentinels_fail)
{
    struct mock *mocks[2];
    cluster_start(mocks);
    mock_on(mocks[1], "PSYNC", MOCK_HANGS_UP, "+FULLRESYNC " ID_A " 0\r\n$2\r\nb");
    cr_assert(fetch(mocks[0]) == 1 && count == 0 && strstr(admin_said(), "closed") != NULL);
    mock_on_text(mocks[1], "CLUSTER NODES", "id myself,master 1 [1->-other]\n");
    cr_assert(fetch(mocks[0]) == 1 && strstr(admin_said(), "migrating") != NULL);
    cr_assert_eq(mock_count(mocks[0], "PSYNC"), 1);
    mock_on_text(mocks[0], "INFO", "redis_mode:sentinel\n");
    cr_assert(fetch(mocks[0]) == 2 && strstr(admin_said(), "Sentinel") != NULL);
}
