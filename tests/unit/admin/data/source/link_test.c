#include "admin/data/source/link.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "lib/base/slice.h"
#include "tests/unit/admin/data/source/mock.h"

/* Replies come in order, however they are cut. */
Test(link, a_pipeline_gets_its_replies)
{
    struct mock *mock = mock_start();
    struct admin_source_link *link = mock_link(mock);
    struct admin_source_reply reply;
    const struct base_bytes words[] = {base_bytes_text("GET"), base_bytes_text("a b")};
    mock_on(mock, "GET a b\n", MOCK_TRICKLES, "$5\r\nvalue\r\n");
    mock_on(mock, "DBSIZE", MOCK_WHOLE, ":3\r\n");
    admin_source_send(link, words, 2);
    cr_assert_eq(admin_source_ask(link, &reply, "DBSIZE"), TORC_OK);
    cr_assert(base_slice_is(reply.text, "value"));
    cr_assert(admin_source_receive(link, &reply) == TORC_OK && reply.number == 3);
    admin_source_link_close(link);
}

/* Each failure has its status, and says what would help. */
Test(link, errors_name_the_remedy)
{
    static const struct {
        const char *reply;
        enum torc_status status;
        const char *advice;
    } cases[] = {
        {"-NOPERM no permissions to run it\r\n", TORC_DENIED, "ACL SETUSER <user> +config|get"},
        {"-NOAUTH Authentication required.\r\n", TORC_DENIED, "--source-password-file"},
        {"-ERR unknown command 'CONFIG'\r\n", TORC_UNSUPPORTED, "renamed"},
        {"-BUSY \033\r\n", TORC_CONDITION, "BUSY ?"},
        {"HTTP/1.1 400 Bad Request\r\n", TORC_MALFORMED, "check the port"},
        {"$5\r\nab", TORC_IO, "closed the connection"},
        {"", TORC_IO, "rediss://"},
    };
    struct mock *mock = mock_start();
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct admin_source_link *link = mock_link(mock);
        struct admin_source_reply reply;
        mock_on(mock, "CONFIG", MOCK_HANGS_UP, cases[i].reply);
        cr_assert_eq(admin_source_ask(link, &reply, "CONFIG GET x"), cases[i].status, "%zu", i);
        cr_assert(strstr(admin_source_link_error(link).text, cases[i].advice) != NULL, "%s",
                  admin_source_link_error(link).text);
        admin_source_link_close(link);
    }
}

/* Redis quotes the arguments of an unknown command. */
Test(link, no_error_has_the_password)
{
    static const char *const replies[] = {
        "-ERR unknown command 'AUTH', with args beginning with: 'secret'\r\n", "-ERR secret\r\n",
        "-WRONGPASS secret\r\n", "secret\r\n"};
    struct admin_error error;
    struct mock *mock = mock_start();
    struct admin_source_link *link = NULL;
    snprintf(mock_source(mock)->user, ADMIN_SOURCE_USER_SIZE, "mover");
    snprintf(mock_source(mock)->password, ADMIN_SOURCE_PASSWORD_SIZE, "secret");
    for (size_t i = 0; i < 4; i++) {
        mock_on(mock, "AUTH", MOCK_WHOLE, replies[i]);
        cr_assert_eq(admin_source_link_open(mock_source(mock), -1, &error, &link),
                     i < 3 ? TORC_DENIED : TORC_MALFORMED);
        cr_assert_null(strstr(error.text, "secret"), "%s", error.text);
    }
    cr_assert_eq(mock_count(mock, "AUTH mover secret\n"), 4);
}

/* A server that says nothing holds up neither a deadline nor the end of the tool. */
Test(link, waits_end)
{
    struct admin_error error;
    struct admin_source_link *link = NULL;
    int cancel_fd = eventfd(0, 0);
    cr_assert_eq(admin_source_link_open(mock_source(mock_start()), cancel_fd, &error, &link),
                 TORC_OK);
    cr_assert_eq(admin_source_link_fill(link, 10), TORC_TIMEOUT);
    cr_assert_eq(eventfd_write(cancel_fd, 1), 0);
    cr_assert_eq(admin_source_link_fill(link, 1000000), TORC_CLOSED);
    admin_source_link_close(link);
    close(cancel_fd);
}
