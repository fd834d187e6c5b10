#include "admin/data/source/psync.h"

#include <criterion/criterion.h>

#include "admin/cli/report.h"
#include "lib/base/slice.h"
#include "tests/unit/admin/data/source/mock.h"

#define FULL "\n\n+FULLRESYNC " ID_A " 77\r\n\n"

static char file[256], said[ADMIN_TEXT_SIZE];
static struct admin_source_answer answer;
static struct admin_source_request request;

static bool take(void *context, struct base_bytes piece, uint64_t size)
{
    (void)context;
    (void)size;
    admin_append(file, sizeof(file), "%.*s", (int)piece.size, piece.data);
    return true;
}

/* After a success, the stream must begin with a star. */
static enum torc_status run(struct mock *mock, enum mock_manner manner, const char *reply)
{
    struct admin_source_link *link = mock_link(mock);
    file[0] = '\0';
    mock_on(mock, "PSYNC", manner, reply);
    enum torc_status status = admin_source_psync(link, &request, &answer);
    if (status == TORC_OK && answer.has_snapshot)
        status = admin_source_psync_snapshot(link, take, NULL);
    while (status == TORC_OK && admin_source_link_input(link).size == 0)
        status = admin_source_link_fill(link, 30000);
    cr_assert(status != TORC_OK || base_slice_is(admin_source_link_input(link), "*"));
    snprintf(said, sizeof(said), "%s", admin_source_link_error(link).text);
    admin_source_link_close(link);
    return status;
}

/* The file may begin with a newline, and have most of the mark. The tool announces no port. */
Test(psync, both_forms_of_a_snapshot_arrive_in_any_pieces)
{
    struct mock *mock = mock_start();
    for (enum mock_manner manner = MOCK_WHOLE; manner <= MOCK_TRICKLES; manner++) {
        cr_assert_eq(run(mock, manner, FULL "$9\r\n\nbbbbbb\r\n*"), TORC_OK);
        cr_assert_str_eq(file, "\nbbbbbb\r\n");
        cr_assert_eq(run(mock, manner, FULL "$EOF:" ID_B "\r\n\nbbbbbb\r\n" ID_B "*"), TORC_OK);
        cr_assert_str_eq(file, "\nbbbbbb\r\n");
        cr_assert(answer.position.offset == 77 && strcmp(answer.position.id, ID_A) == 0);
    }
    cr_assert_eq(mock_count(mock, "PSYNC ? -1\n"), 4);
    cr_assert_eq(mock_count(mock, "REPLCONF"), mock_count(mock, "REPLCONF capa eof capa psync2\n"));
}

/* The request names the first missing byte, and the answer may bring a new id. */
Test(psync, a_stream_continues)
{
    struct mock *mock = mock_start();
    const struct admin_source_position from = {ID_A, 41};
    request.from = &from;
    cr_assert(run(mock, MOCK_WHOLE, "+CONTINUE\r\n*") == TORC_OK &&
              strcmp(answer.position.id, ID_A) == 0);
    cr_assert(run(mock, MOCK_WHOLE, "+CONTINUE " ID_B "\r\n*") == TORC_OK &&
              strcmp(answer.position.id, ID_B) == 0);
    cr_assert(answer.position.offset == 41 && mock_count(mock, "PSYNC " ID_A " 42\n") == 2);
}

/* Failures that may pass are told from those that will not. */
Test(psync, bad_answers_are_refused)
{
    static const char *const malformed[] = {
        "+CONTINUE\r\n", "+OK\r\n",      "+FULLRESYNC abc 1\r\n", "+FULLRESYNC " ID_A " -1\r\n",
        FULL "$0\r\n",   FULL "$-1\r\n", FULL "$EOF:short\r\n",   FULL "*1\r\n"};
    struct mock *mock = mock_start();
    for (size_t i = 0; i < sizeof(malformed) / sizeof(malformed[0]); i++)
        cr_assert_eq(run(mock, MOCK_HANGS_UP, malformed[i]), TORC_MALFORMED, "%s", malformed[i]);
    cr_assert_eq(run(mock, MOCK_HANGS_UP, FULL "$9\r\nshort"), TORC_IO);
    cr_assert_eq(run(mock, MOCK_HANGS_UP, FULL "$EOF:" ID_B "\r\nbbbb"), TORC_IO);
    cr_assert_eq(run(mock, MOCK_WHOLE, "-LOADING wait\r\n"), TORC_BUSY);
    cr_assert(run(mock, MOCK_WHOLE, "-NOMASTERLINK Can't SYNC while failing over\r\n") ==
                  TORC_BUSY &&
              strstr(said, "FAILOVER ABORT") != NULL);
    cr_assert(run(mock, MOCK_WHOLE, "-NOPERM no\r\n") == TORC_DENIED &&
              strstr(said, "+psync +replconf") != NULL);
    cr_assert(run(mock, MOCK_WHOLE, "-ERR unknown command 'PSYNC'\r\n") == TORC_UNSUPPORTED &&
              strstr(said, "hosted") != NULL);
}

/* The fact stands behind others, and its value is an encoded integer. */
Test(psync, the_snapshot_names_the_database_of_the_stream)
{
    static const char start[] = "REDIS0010\xfa\x01x\x01y\xfa\x0erepl-stream-db\xc0\x05\xfe";
    cr_assert_eq(admin_source_psync_database(base_bytes_text(start)), 5);
    for (size_t size = 0; size < strlen(start) - 1; size++)
        cr_assert_eq(admin_source_psync_database(base_bytes_of(start, size)), 0);
}
