#include "router/tls/probe.h"

#include <criterion/criterion.h>
#include <netinet/in.h>
#include <pthread.h>
#include <signal.h>
#include <unistd.h>

#include "tests/unit/router/tls/rig.h"

static struct rig_files files;
static int listen_fd;
static char text[TLS_TEXT_SIZE];

/* Echoes one record. Its socket blocks, so one call runs the whole handshake. */
static void *serve(void *context)
{
    uint8_t input[256], plain[sizeof(input) + TLS_RECORD_SIZE_MAX];
    struct base_builder out = base_builder_empty(base_allocator_system());
    size_t size;
    int fd = accept(listen_fd, NULL, NULL);
    struct tls_stream *stream = tls_stream_new(context, fd);
    if (tls_stream_handshake(stream) == TLS_DONE) {
        ssize_t count = read(fd, input, sizeof(input));
        (void)tls_stream_decrypt(stream, base_bytes_of(input, (size_t)count), plain, &size);
        (void)tls_stream_encrypt(stream, base_bytes_of(plain, size), &out);
        (void)!write(fd, out.data, out.size);
    }
    tls_stream_free(stream);
    base_builder_fini(&out);
    close(fd);
    return NULL;
}

static enum tls_probe_result probe_with(const char *ca_cert_file, bool serves)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof(address);
    struct tls_context *context = rig_context(&files);
    pthread_t thread;
    listen_fd = socket(AF_INET, SOCK_STREAM, 0);
    cr_assert(bind(listen_fd, (struct sockaddr *)&address, size) == 0 && listen(listen_fd, 1) == 0);
    cr_assert_eq(getsockname(listen_fd, (struct sockaddr *)&address, &size), 0);
    if (serves)
        cr_assert_eq(pthread_create(&thread, NULL, serve, context), 0);
    struct tls_probe probe = {ntohs(address.sin_port), ca_cert_file, "hello", serves ? 30000 : 20};
    enum tls_probe_result result = tls_probe(&probe, text);
    if (serves)
        pthread_join(thread, NULL);
    close(listen_fd);
    tls_context_free(context);
    return result;
}

Test(tls_probe, tells_an_answer_from_a_refusal_and_from_silence)
{
    (void)signal(SIGPIPE, SIG_IGN);
    rig_files_make(&files);
    cr_assert_eq(probe_with(files.ca_cert, true), TLS_PROBE_ANSWERED);
    cr_assert_str_eq(text, "hello");
    cr_assert_eq(probe_with(files.ca_cert, false), TLS_PROBE_SILENT);
    cr_assert_eq(probe_with("/dev/null", true), TLS_PROBE_REFUSED);
    cr_assert_str_eq(text, "certificate verify failed");
    files.config.auth_clients = TLS_AUTH_CLIENTS_YES;
    cr_assert_eq(probe_with(files.ca_cert, true), TLS_PROBE_REFUSED);
    cr_assert_not_null(strstr(text, "certificate required"), "%s", text);
    scratch_remove(files.dir);
}
