/* A replica of a mock server, whose snapshot is at offset 100. */
#ifndef TORC_TESTS_UNIT_ADMIN_SERVICES_FOLLOW_SPOOLED_H
#define TORC_TESTS_UNIT_ADMIN_SERVICES_FOLLOW_SPOOLED_H

#include <string.h>

#include <criterion/criterion.h>

#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/data/source/replica.h"
#include "tests/lib/scratch.h"
#include "tests/unit/admin/data/source/mock.h"

enum { SNAPSHOT_OFFSET = 100 };

static char spool_dir[SCRATCH_PATH_SIZE];
static struct admin_source_replica *replica;

/* Returns when the spool has all of the stream. */
static inline void spool(const char *stream)
{
    static struct admin_error error;
    static char reply[4096];
    static struct admin_source_state state;
    struct mock *mock = mock_start();
    snprintf(reply, sizeof(reply), "+FULLRESYNC " ID_A " 100\r\n$5\r\nREDIS%s", stream);
    mock_on_text(mock, "INFO", "role:master\nmaster_replid:" ID_A "\n");
    mock_on(mock, "PSYNC ?", MOCK_WHOLE, reply);
    const struct admin_source_replica_config config = {mock_source(mock), scratch_make(spool_dir),
                                                       0};
    cr_assert_eq(admin_source_replica_open(&config, &error, &replica), TORC_OK, "%s", error.text);
    admin_source_replica_start(replica);
    for (uint64_t end_ms = admin_now_ms() + 30000;
         state.synced_offset < SNAPSHOT_OFFSET + strlen(stream); admin_wait_delay(2)) {
        cr_assert_lt(admin_now_ms(), end_ms, "%s", state.trouble.text);
        admin_source_replica_state(replica, &state);
    }
}

static inline void spool_remove(void)
{
    admin_source_replica_close(replica, true /* removes */);
    scratch_remove(spool_dir);
}

#endif /* TORC_TESTS_UNIT_ADMIN_SERVICES_FOLLOW_SPOOLED_H */
