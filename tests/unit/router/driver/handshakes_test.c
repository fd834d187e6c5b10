#include "router/driver/handshakes.h"

#include <criterion/criterion.h>
#include <unistd.h>

#include "tests/lib/logged.h"
#include "tests/unit/router/tls/rig.h"

enum { CLIENTS_MAX = 200, NEVER_MS = 3600000 };

static uv_loop_t loop;
static struct rig_files files;
static struct router_certificate *certificate;
static struct router_handshakes *handshakes;
static SSL_CTX *client_context;
static SSL *clients[CLIENTS_MAX];
static size_t client_count;

static void on_done(void *context, int fd, struct tls_stream *stream, unsigned port)
{
    (void)port;
    (void)context;
    tls_stream_free(stream);
    close(fd);
}

static void begin(size_t running_max, uint64_t timeout_ms, uint64_t patience_ms)
{
    char text[TLS_TEXT_SIZE];
    logged_begin();
    uv_loop_init(&loop);
    rig_files_make(&files);
    client_context = rig_clients(&files, TLS1_3_VERSION);
    cr_assert_eq(router_certificate_new(&loop, &files.config, text, &certificate), TORC_OK);
    struct router_handshakes_config config = {certificate, running_max, timeout_ms,
                                              patience_ms, on_done,     NULL};
    handshakes = router_handshakes_new(&loop, &config);
}

static void end(void)
{
    router_handshakes_close(handshakes);
    router_certificate_close(certificate);
    uv_run(&loop, UV_RUN_DEFAULT);
    cr_assert_eq(uv_loop_close(&loop), 0);
    for (size_t i = 0; i < client_count; i++) {
        close(SSL_get_fd(clients[i]));
        SSL_free(clients[i]);
    }
    SSL_CTX_free(client_context);
    scratch_remove(files.dir);
}

TestSuite(router_handshakes, .fini = end, .timeout = 60);

/* Connects a client that has sent nothing yet. */
static SSL *add_client(void)
{
    int fds[2];
    cr_assert_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds), 0);
    SSL *client = clients[client_count++] = SSL_new(client_context);
    SSL_set_fd(client, fds[0]);
    SSL_set_connect_state(client);
    router_handshakes_add(handshakes, fds[1], 0 /* port */);
    return client;
}

static struct router_handshakes_counts counts(void)
{
    return router_handshakes_counts(handshakes);
}

static bool is_closed(const SSL *client)
{
    char bytes[4096];
    ssize_t count;
    while ((count = read(SSL_get_fd(client), bytes, sizeof(bytes))) > 0)
        continue;
    return count == 0;
}

Test(router_handshakes, a_crowd_waits_for_memory_and_none_fails)
{
    begin(4 /* running_max */, NEVER_MS, NEVER_MS);
    while (client_count < CLIENTS_MAX)
        add_client();
    while (counts().done < CLIENTS_MAX) {
        for (size_t i = 0; i < CLIENTS_MAX; i++)
            (void)SSL_do_handshake(clients[i]);
        uv_run(&loop, UV_RUN_NOWAIT);
        cr_assert(counts().running <= 4 && counts().failed == 0);
    }
}

/* No processor signs 200 times in 2 ms. */
Test(router_handshakes, a_crowd_takes_several_turns)
{
    begin(CLIENTS_MAX, NEVER_MS, NEVER_MS);
    while (client_count < CLIENTS_MAX)
        (void)SSL_do_handshake(add_client());
    while (counts().running == 0)
        uv_run(&loop, UV_RUN_NOWAIT);
    cr_assert_lt(counts().running, CLIENTS_MAX);
    while (counts().running < CLIENTS_MAX)
        uv_run(&loop, UV_RUN_NOWAIT);
}

/* A client that has sent nothing has no memory, so it is left alone. */
Test(router_handshakes, a_slow_one_gives_way)
{
    begin(1 /* running_max */, NEVER_MS, 50 /* patience_ms */);
    SSL *silent = add_client(), *slow = add_client(), *quick = add_client();
    (void)SSL_do_handshake(slow);
    while (counts().running == 0)
        uv_run(&loop, UV_RUN_NOWAIT);
    while (counts().done == 0) {
        (void)SSL_do_handshake(quick);
        uv_run(&loop, UV_RUN_NOWAIT);
    }
    cr_assert(is_closed(slow) && !is_closed(silent));
    LOGGED_EXPECT(1, "others waited for its memory");
}

Test(router_handshakes, all_end_in_time)
{
    begin(1 /* running_max */, 50 /* timeout_ms */, NEVER_MS);
    add_client();
    (void)SSL_do_handshake(add_client());
    (void)SSL_do_handshake(add_client());
    while (counts().failed < 3)
        uv_run(&loop, UV_RUN_ONCE);
    LOGGED_EXPECT(3, "has not ended in time");
    cr_assert_eq(counts().running, 0);
}

Test(router_handshakes, the_limit_closes_the_oldest)
{
    begin(1 /* running_max */, NEVER_MS, NEVER_MS);
    SSL *older = add_client(), *newer = add_client();
    router_handshakes_limit(handshakes, 1);
    cr_assert(is_closed(older) && !is_closed(newer));
}

Test(router_handshakes, a_test_of_the_port_is_not_logged)
{
    begin(1 /* running_max */, NEVER_MS, NEVER_MS);
    SSL *prober = add_client();
    cr_assert_eq(shutdown(SSL_get_fd(prober), SHUT_WR), 0);
    while (!is_closed(prober))
        uv_run(&loop, UV_RUN_NOWAIT);
    LOGGED_EXPECT(0, "tls_failed");
}
