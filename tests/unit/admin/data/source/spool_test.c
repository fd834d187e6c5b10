#include "admin/data/source/spool.h"

#include <criterion/criterion.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "tests/lib/scratch.h"
#include "tests/unit/admin/data/source/mock.h"

enum { START = 1000, SIZE_MAX_SMALL = 16 * 200 };

static char dir[SCRATCH_PATH_SIZE];
static struct admin_error error;
static struct admin_source_spool *spool;

static void setup(void)
{
    scratch_make(dir);
}

static void teardown(void)
{
    if (spool != NULL)
        admin_source_spool_close(spool, false);
    scratch_remove(dir);
}

TestSuite(spool, .init = setup, .fini = teardown);

static enum torc_status reopen(void)
{
    if (spool != NULL)
        admin_source_spool_close(spool, false);
    spool = NULL;
    return admin_source_spool_open(dir, SIZE_MAX_SMALL, &error, &spool);
}

static bool snapshot_write(void)
{
    const struct admin_source_position position = {ID_A, START};
    return admin_source_spool_begin(spool, &error) &&
           admin_source_spool_add_snapshot(spool, base_bytes_text("REDIS"), &error) &&
           admin_source_spool_commit(spool, &position, 3, &error);
}

static uint64_t end(void)
{
    return admin_source_spool_facts(spool).synced.offset;
}

/* Each byte of the stream follows from its offset. */
static bool append(size_t size)
{
    uint8_t bytes[256];
    for (size_t i = 0; i < size; i++)
        bytes[i] = (uint8_t)((end() + i) % 251);
    return admin_source_spool_append(spool, base_bytes_of(bytes, size), &error);
}

static enum torc_status read_from(uint64_t offset)
{
    struct base_bytes piece;
    enum torc_status status;
    while ((status = admin_source_spool_read(spool, offset, &error, &piece)) == TORC_OK &&
           piece.size > 0) {
        for (size_t i = 0; i < piece.size; i++)
            cr_assert_eq(piece.data[i], offset++ % 251);
    }
    cr_assert(status != TORC_OK || offset == end());
    return status;
}

static int file_open(const char *name)
{
    char path[2 * SCRATCH_PATH_SIZE];
    snprintf(path, sizeof(path), "%s/%s", dir, name);
    return open(path, O_RDWR);
}

static void byte_change(const char *name, off_t at)
{
    int fd = file_open(name);
    cr_assert_eq(pwrite(fd, "\xff", 1, at), 1);
    close(fd);
}

/* All facts survive, and reading may begin at any byte. */
Test(spool, it_continues_after_a_restart)
{
    cr_assert(reopen() == TORC_OK && snapshot_write());
    for (size_t i = 1; i < 30; i++)
        cr_assert(append(i));
    cr_assert(admin_source_spool_set_id(spool, ID_B, &error));
    struct admin_source_spool_facts before = admin_source_spool_facts(spool);
    cr_assert_eq(reopen(), TORC_OK);
    struct admin_source_spool_facts after = admin_source_spool_facts(spool);
    cr_assert(after.id == before.id && after.size == before.size && after.has_snapshot);
    cr_assert(after.snapshot_offset == START && after.snapshot_database == 3 &&
              end() == START + 435);
    cr_assert_str_eq(after.synced.id, ID_B);
    cr_assert(append(9));
    for (uint64_t offset = START; offset <= end(); offset++)
        cr_assert_eq(read_from(offset), TORC_OK);
    cr_assert(read_from(START - 1) == TORC_NOT_FOUND && read_from(end() + 1) == TORC_NOT_FOUND);
}

/* The limit holds, and releasing makes room for any amount. */
Test(spool, it_is_bounded)
{
    cr_assert(reopen() == TORC_OK && snapshot_write());
    while (append(250))
        cr_assert_leq(admin_source_spool_facts(spool).size, SIZE_MAX_SMALL);
    cr_assert(strstr(error.text, "--spool-size-max") != NULL);
    cr_assert(reopen() == TORC_OK && read_from(START) == TORC_OK);
    admin_source_spool_drop_snapshot(spool);
    for (int i = 0; i < 30; i++) {
        admin_source_spool_release(spool, end() - 300);
        cr_assert(read_from(end() - 300) == TORC_OK && append(250));
    }
    cr_assert(reopen() == TORC_OK && !admin_source_spool_facts(spool).has_snapshot);
    cr_assert_eq(read_from(START), TORC_NOT_FOUND);
}

/* A power failure may leave any part of the last record. */
Test(spool, a_torn_record_is_cut_off)
{
    cr_assert(reopen() == TORC_OK && snapshot_write() && append(10));
    for (off_t kept = 0; kept < 12 + 5; kept++) {
        cr_assert(append(5));
        int fd = file_open("spool-stream-00000000000000001000");
        cr_assert_eq(ftruncate(fd, 12 + 10 + kept), 0);
        close(fd);
        cr_assert(reopen() == TORC_OK && end() == START + 10 && read_from(START) == TORC_OK);
    }
}

/* Changed bytes never reach the cluster. */
Test(spool, damage_is_found)
{
    cr_assert(reopen() == TORC_OK && snapshot_write() && append(250) && append(250));
    byte_change("spool-stream-00000000000000001000", 100);
    cr_assert(read_from(START) == TORC_DAMAGED && read_from(START + 250) == TORC_OK);
    byte_change("spool-head", 17);
    cr_assert(reopen() == TORC_DAMAGED && strstr(error.text, "spool-head") != NULL);
}

/* A snapshot without a head is of no use. Files of others stay. */
Test(spool, it_is_locked_and_removes_only_its_own_files)
{
    struct admin_source_spool *second = NULL;
    scratch_write(dir, "other", "x");
    scratch_write(dir, "spool-snapshot.rdb", "half");
    cr_assert(reopen() == TORC_OK && admin_source_spool_facts(spool).id == 0);
    cr_assert_eq(file_open("spool-snapshot.rdb"), -1);
    cr_assert_eq(admin_source_spool_open(dir, 0, &error, &second), TORC_LOCKED);
    cr_assert(snapshot_write() && append(1));
    admin_source_spool_close(spool, true);
    spool = NULL;
    cr_assert_eq(file_open("spool-stream-00000000000000001000"), -1);
    cr_assert(reopen() == TORC_OK && admin_source_spool_facts(spool).id == 0);
    cr_assert_eq(close(file_open("other")), 0);
}

static void write_for_ever(int report_fd)
{
    bool works =
        reopen() == TORC_OK && (admin_source_spool_facts(spool).id != 0 || snapshot_write());
    for (size_t i = 0; works; i++) {
        admin_source_spool_release(spool, end() - 300);
        works = append(1 + i * 37 % 250) &&
                admin_source_spool_set_id(spool, i % 8 < 4 ? ID_A : ID_B, &error);
        uint64_t synced = end();
        works = works && write(report_fd, &synced, sizeof(synced)) == sizeof(synced);
    }
    _exit(1);
}

/* Whenever the writer dies, the spool has all that it had called synced, and nothing wrong. */
Test(spool, it_survives_kills)
{
    for (unsigned round = 0; round < 24; round++) {
        int fds[2], status;
        uint64_t synced = 0;
        cr_assert_eq(pipe(fds), 0);
        pid_t child = fork();
        if (child == 0)
            write_for_ever(fds[1]);
        close(fds[1]);
        if (round >= 8) /* The first rounds die during the snapshot or the recovery. */
            cr_assert_eq(read(fds[0], &synced, sizeof(synced)), sizeof(synced));
        admin_wait_delay(round % 8);
        kill(child, SIGKILL);
        cr_assert(waitpid(child, &status, 0) == child && WIFSIGNALED(status));
        while (read(fds[0], &synced, sizeof(synced)) > 0)
            continue;
        close(fds[0]);
        cr_assert(reopen() == TORC_OK && end() >= synced, "%s", error.text);
        struct admin_source_spool_facts facts = admin_source_spool_facts(spool);
        cr_assert(facts.id == 0 || read_from(facts.first_offset) == TORC_OK);
        admin_source_spool_close(spool, false);
        spool = NULL;
    }
}
