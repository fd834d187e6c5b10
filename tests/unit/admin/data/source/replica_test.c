#include "admin/data/source/replica.h"

#include <criterion/criterion.h>

#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "tests/lib/scratch.h"
#include "tests/unit/admin/data/source/mock.h"

#define PING    "*1\r\n$4\r\nPING\r\n"                                /* 14 bytes. */
#define GETACK  "*3\r\n$8\r\nREPLCONF\r\n$6\r\nGETACK\r\n$1\r\n*\r\n" /* 37 bytes. */
#define PRIMARY "role:master\nmaster_replid:" ID_A "\n"
#define PROMOTED                                                                                   \
    "role:master\nmaster_replid:" ID_B "\nmaster_replid2:" ID_A "\nsecond_repl_offset:%d\n"
#define FULL "+FULLRESYNC " ID_A " 100\r\n"

static char dir[SCRATCH_PATH_SIZE];
static struct admin_error error;
static struct admin_source_replica *replica;
static struct admin_source_state state;
static struct mock *mock;

#define AWAIT(condition)                                                                           \
    for (uint64_t deadline_ms = admin_now_ms() + 30000;                                            \
         admin_source_replica_state(replica, &state), !(condition); admin_wait_delay(2))           \
    cr_assert_lt(admin_now_ms(), deadline_ms, "%s", state.trouble.text)

static void setup(void)
{
    scratch_make(dir);
    mock = mock_start();
    mock_on_text(mock, "INFO", PRIMARY);
    mock_on(mock, "PSYNC ?", MOCK_WHOLE, FULL "$5\r\nREDIS" PING);
}

static void teardown(void)
{
    admin_source_replica_close(replica, true);
    scratch_remove(dir);
}

TestSuite(replica, .init = setup, .fini = teardown);

static void start(struct mock *server, uint64_t size_max)
{
    const struct admin_source_replica_config config = {mock_source(server), dir, size_max};
    admin_source_replica_close(replica, false);
    cr_assert_eq(admin_source_replica_open(&config, &error, &replica), TORC_OK);
    admin_source_replica_start(replica);
}

static void expect_command(uint64_t end_offset)
{
    struct admin_source_command command;
    cr_assert_eq(admin_source_replica_read(replica, 30000, &error, &command), TORC_OK, "%s",
                 error.text);
    cr_assert_eq(command.end_offset, end_offset);
}

static void expect_failure(const char *advice)
{
    struct admin_source_command command;
    enum torc_status status = admin_source_replica_read(replica, 30000, &error, &command);
    cr_assert(status != TORC_OK && status != TORC_TIMEOUT && strstr(error.text, advice) != NULL,
              "%s", error.text);
}

/* Leaves the reader at offset 114. */
static void follow(uint64_t size_max)
{
    start(mock, size_max);
    AWAIT(state.phase == ADMIN_SOURCE_STREAMING);
    cr_assert_eq(admin_source_replica_seek(replica, state.snapshot_offset, &error), TORC_OK);
    expect_command(114);
}

/* The connection breaks in the middle of a command, and then the tool restarts. One snapshot is enough. */
Test(replica, it_continues_at_the_very_byte)
{
    struct admin_source_command command;
    follow(0);
    uint64_t id = state.spool_id;
    cr_assert_eq(admin_source_replica_read(replica, 0, &error, &command), TORC_TIMEOUT);
    mock_on(mock, "PSYNC " ID_A " 119\n", MOCK_WHOLE, "+CONTINUE\r\n$4\r\nPING\r\n");
    mock_on(mock, "PSYNC " ID_A " 129\n", MOCK_WHOLE, "+CONTINUE\r\n" PING);
    mock_stream(mock, "*1\r\n");
    mock_hang_up(mock);
    expect_command(128);
    AWAIT(state.reconnects == 1);
    start(mock, 0);
    cr_assert_eq(admin_source_replica_seek(replica, 114, &error), TORC_OK);
    expect_command(128);
    expect_command(142);
    AWAIT(state.spool_id == id && state.has_snapshot);
    cr_assert_eq(mock_count(mock, "PSYNC ?"), 1);
}

/* WAIT gets an offset behind its write. FAILOVER never gets the exact one. */
Test(replica, acknowledgements_stay_one_byte_behind)
{
    follow(0);
    while (mock_count(mock, "REPLCONF ACK 113\n") < 2)
        admin_wait_delay(10);
    mock_stream(mock, GETACK);
    while (mock_count(mock, "REPLCONF ACK 150\n") < 3)
        admin_wait_delay(10);
    cr_assert_eq(mock_count(mock, "REPLCONF ACK 114") + mock_count(mock, "REPLCONF ACK 151"), 0);
}

static void looks_await(void)
{
    for (size_t count = mock_count(mock, "INFO") + 3; mock_count(mock, "INFO") < count;)
        admin_wait_delay(10);
}

Test(replica, it_leaves_a_server_that_shuts_down_only_with_all_writes)
{
    follow(0);
    mock_on_text(mock, "INFO", PRIMARY "shutdown_in_milliseconds:9000\nmaster_repl_offset:128\n");
    looks_await();
    AWAIT(state.is_connected);
    mock_stream(mock, PING);
    AWAIT(!state.is_connected && strstr(state.trouble.text, "is shutting down") != NULL);
    looks_await();
    cr_assert(state.synced_offset == 128 && mock_count(mock, "PSYNC") == 1);
}

/* The old primary names the new one, whose id is then stored. */
Test(replica, it_follows_a_demoted_primary)
{
    struct mock *next = mock_start();
    follow(0);
    mock_on_text(next, "INFO", PROMOTED, 115);
    mock_on(next, "PSYNC " ID_A " 115\n", MOCK_WHOLE, "+CONTINUE " ID_B "\r\n" PING);
    mock_on_text(mock, "INFO", "role:slave\nmaster_host:127.0.0.1\nmaster_port:%u\n",
                 mock_source(next)->port);
    mock_hang_up(mock);
    expect_command(128);
    AWAIT(state.port == mock_source(next)->port && strcmp(state.replication_id, ID_B) == 0);
    start(next, 0);
    mock_await(next, "PSYNC " ID_B " 129\n");
}

/* The old primary comes back empty, but one of its replicas has taken over. */
Test(replica, it_finds_a_promoted_replica)
{
    struct mock *next = mock_start();
    mock_on_text(mock, "INFO", PRIMARY "slave0:ip=127.0.0.1,port=%u\nmaster_repl_offset:999\n",
                 mock_source(next)->port);
    follow(0);
    AWAIT(state.source_offset == 999);
    mock_on_text(next, "INFO", PROMOTED, 200);
    mock_on(next, "PSYNC " ID_A " 115\n", MOCK_WHOLE, "+CONTINUE " ID_B "\r\n" PING);
    mock_on_text(mock, "INFO", "role:master\nmaster_replid:" ID_B "\n");
    mock_hang_up(mock);
    expect_command(128);
    cr_assert_eq(mock_count(mock, "PSYNC"), 1);
}

/* Otherwise a short outage of the primary would look like a failover that has lost writes. */
Test(replica, a_detached_replica_is_reported_but_not_followed)
{
    struct mock *detached = mock_start();
    mock_on_text(detached, "INFO", PROMOTED, 50);
    mock_on_text(mock, "INFO", PRIMARY "slave0:ip=127.0.0.1,port=%u\nmaster_repl_offset:999\n",
                 mock_source(detached)->port);
    follow(0);
    AWAIT(state.source_offset == 999);
    mock_on_text(mock, "INFO", PRIMARY);
    size_t looks = mock_count(mock, "INFO") + 20; /* They take four seconds. */
    AWAIT(mock_count(mock, "INFO") > looks);
    mock_on(mock, "INFO", MOCK_HANGS_UP, "");
    mock_hang_up(mock);
    AWAIT(mock_count(mock, "INFO") > looks + 5 || state.has_failed);
    cr_assert(!state.has_failed && mock_count(detached, "PSYNC") == 0);
    cr_assert_eq(state.promoted.port, mock_source(detached)->port);
}

/* Such a source gets no PSYNC, which would make it fork. The spool stays usable. */
Test(replica, a_source_that_cannot_continue_is_left_alone)
{
    follow(0);
    mock_on_text(mock, "INFO", PRIMARY "repl_backlog_first_byte_offset:116\n");
    mock_hang_up(mock);
    expect_failure("repl-backlog-size");
    mock_on_text(mock, "INFO", PROMOTED, 114);
    start(mock, 0);
    AWAIT(state.has_failed && strstr(state.trouble.text, "without the last bytes") != NULL);
    cr_assert_eq(mock_count(mock, "PSYNC"), 1);
    mock_on_text(mock, "INFO", PRIMARY);
    mock_on(mock, "PSYNC", MOCK_WHOLE, FULL "$5\r\nOTHER");
    start(mock, 0);
    AWAIT(state.has_failed && strstr(state.trouble.text, "only a new snapshot") != NULL);
    cr_assert_eq(admin_source_replica_seek(replica, 100, &error), TORC_OK);
    expect_command(114);
}

/* Each try forks the source. */
Test(replica, a_snapshot_is_tried_three_times)
{
    mock_on(mock, "PSYNC", MOCK_HANGS_UP, FULL "$5\r\nRED");
    start(mock, 0);
    AWAIT(state.has_failed);
    cr_assert(state.spool_id == 0 &&
              strstr(state.trouble.text, "client-output-buffer-limit") != NULL);
    cr_assert_eq(mock_count(mock, "PSYNC"), 3);
}

/* Bytes that the spool could not take are not acknowledged. */
Test(replica, a_full_spool_stops_it)
{
    follow(50);
    mock_stream(mock, GETACK);
    expect_failure("--spool-size-max");
    cr_assert_eq(mock_count(mock, "REPLCONF ACK 15"), 0);
}

/* The message has the place. */
Test(replica, a_malformed_stream_stops_the_reader)
{
    follow(0);
    mock_stream(mock, "*1\r\n$99999999999\r\n");
    expect_failure("offset 114");
}
