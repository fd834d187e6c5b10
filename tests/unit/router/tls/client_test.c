#include "router/tls/client.h"

#include <criterion/criterion.h>
#include <sys/socket.h>
#include <unistd.h>

#include "tests/unit/router/tls/rig.h"

static char text[TLS_TEXT_SIZE];

/* Runs a handshake with the server of these files. After a success, checks the names and sends a word. */
static enum tls_client_step shake(const struct rig_files *files,
                                  const struct tls_client_config *config)
{
    uint8_t piece[8192], word[sizeof(piece) + TLS_RECORD_SIZE_MAX];
    int fds[2];
    size_t size = 0;
    struct base_builder plain = base_builder_empty(base_allocator_system()), out = plain;
    struct tls_context *server = rig_context(files);
    struct tls_client_context *context = tls_client_context_load(config, text);
    cr_assert(context != NULL && socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds) == 0);
    struct tls_stream *stream = tls_stream_new(server, fds[1]);
    struct tls_client *client = tls_client_new(context, "localhost");
    enum tls_client_step step = tls_client_take(client, base_bytes_text(""), &plain, &out);
    for (enum tls_step other = TLS_WANTS_READ;
         other == TLS_WANTS_READ && step <= TLS_CLIENT_READY;) {
        cr_assert_eq(write(fds[0], out.data, out.size), (ssize_t)out.size);
        base_builder_clear(&out);
        other = tls_stream_handshake(stream);
        ssize_t count = read(fds[0], piece, sizeof(piece));
        step = tls_client_take(client, base_bytes_of(piece, count > 0 ? (size_t)count : 0), &plain,
                               &out);
    }
    if (step == TLS_CLIENT_READY) {
        cr_assert(tls_client_has_name(client, "localhost"));
        cr_assert_not(tls_client_has_name(client, "other.test") ||
                      tls_client_has_name(client, "127.9.9.9"));
        cr_assert(tls_client_encrypt(client, base_bytes_text("PING"), &out));
        cr_assert_eq(tls_stream_decrypt(stream, base_builder_bytes(&out), word, &size), TLS_DONE);
        cr_assert(size == 4 && memcmp(word, "PING", 4) == 0);
    }
    tls_client_free(client);
    tls_stream_free(stream);
    tls_client_context_free(context);
    tls_context_free(server);
    base_builder_fini(&plain);
    base_builder_fini(&out);
    close(fds[0]);
    close(fds[1]);
    return step;
}

/* A certificate of another CA, and a server's refusal, have steps of their own. */
Test(client, it_trusts_only_the_given_ca)
{
    struct rig_files files, others;
    rig_files_make(&files);
    rig_files_make(&others);
    struct tls_client_config config = {.ca = {"ca", files.ca_cert}};
    cr_assert_eq(shake(&files, &config), TLS_CLIENT_READY);
    cr_assert_eq(shake(&others, &config), TLS_CLIENT_UNTRUSTED);
    files.config.auth_clients = TLS_AUTH_CLIENTS_YES;
    files.config.ca_cert_file = files.ca_cert;
    cr_assert_eq(shake(&files, &config), TLS_CLIENT_REFUSED);
    config.cert = (struct tls_client_file){"--cert", files.cert};
    config.key = (struct tls_client_file){"--key", others.key};
    cr_assert(tls_client_context_load(&config, text) == NULL &&
              strstr(text, "must belong to --key") != NULL);
    scratch_remove(files.dir);
    scratch_remove(others.dir);
}
