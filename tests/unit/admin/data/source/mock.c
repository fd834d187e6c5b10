#include "tests/unit/admin/data/source/mock.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdarg.h>
#include <sys/socket.h>
#include <unistd.h>

#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/data/source/stream.h"
#include "lib/base/assert.h"
#include "lib/base/thread.h"

enum { MOCKS_MAX = 16, RULES_MAX = 64, TEXT_SIZE = 8192, LOG_SIZE = 1 << 16 };

struct rule {
    char prefix[128], reply[TEXT_SIZE];
    enum mock_manner manner;
};

struct mock {
    struct admin_source source;
    int listener, replica_fd;
    pthread_mutex_t mutex;
    struct rule rules[RULES_MAX];
    size_t rule_count;
    char log[LOG_SIZE];
};

static void bytes_send(int fd, const char *bytes, enum mock_manner manner)
{
    size_t size = strlen(bytes), step = manner == MOCK_TRICKLES ? 1 : size;
    for (size_t at = 0; at < size; at += step) {
        (void)send(fd, bytes + at, step, MSG_NOSIGNAL);
        if (manner == MOCK_TRICKLES)
            admin_wait_delay(1);
    }
    if (manner == MOCK_HANGS_UP)
        shutdown(fd, SHUT_WR);
}

static void answer(struct mock *mock, int fd, const struct admin_source_command *command)
{
    char line[TEXT_SIZE] = "";
    for (size_t i = 0; i < command->count; i++)
        admin_append(line, sizeof(line), "%.*s%c", (int)command->words[i].size,
                     command->words[i].data, i + 1 < command->count ? ' ' : '\n');
    pthread_mutex_lock(&mock->mutex);
    admin_append(mock->log, sizeof(mock->log), "%s", line);
    if (strncmp(line, "PSYNC", 5) == 0)
        mock->replica_fd = fd;
    const struct rule *rule = &mock->rules[mock->rule_count - 1];
    while (strncmp(line, rule->prefix, strlen(rule->prefix)) != 0)
        rule--;
    bytes_send(fd, rule->reply, rule->manner);
    pthread_mutex_unlock(&mock->mutex);
}

/* Serves one connection, and leaves the next one to a new thread. Its descriptor stays open, so that
 * `replica_fd` never names another connection. */
static void *serve(void *context)
{
    struct mock *mock = context;
    struct admin_source_stream stream;
    struct admin_source_command command;
    uint8_t piece[4096];
    pthread_t next;
    int fd = accept(mock->listener, NULL, NULL), on = 1;
    bool has_started = base_thread_start(&next, serve, mock);
    TORC_ASSERT(fd >= 0 && has_started);
    pthread_detach(next);
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    admin_source_stream_init(&stream, base_allocator_system(), 0, TEXT_SIZE);
    for (ssize_t size; (size = recv(fd, piece, sizeof(piece), 0)) > 0;) {
        admin_source_stream_add(&stream, base_bytes_of(piece, (size_t)size));
        while (admin_source_stream_next(&stream, &command) == ROUTER_TOKEN_WHOLE)
            answer(mock, fd, &command);
    }
    admin_source_stream_fini(&stream);
    return NULL;
}

struct mock *mock_start(void)
{
    static struct mock mocks[MOCKS_MAX];
    static size_t count;
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof(address);
    pthread_t thread;
    TORC_ASSERT(count < MOCKS_MAX);
    struct mock *mock = &mocks[count++];
    pthread_mutex_init(&mock->mutex, NULL);
    mock->log[0] = '\n';
    mock->replica_fd = -1;
    mock_on(mock, "", MOCK_WHOLE, "-ERR unknown command 'x'\r\n");
    mock_on(mock, "REPLCONF", MOCK_WHOLE, "+OK\r\n");
    mock_on(mock, "REPLCONF ACK", MOCK_WHOLE, "");
    mock->listener = socket(AF_INET, SOCK_STREAM, 0);
    bool listens = bind(mock->listener, (struct sockaddr *)&address, size) == 0 &&
                   listen(mock->listener, 16) == 0 &&
                   getsockname(mock->listener, (struct sockaddr *)&address, &size) == 0 &&
                   admin_source_move(&mock->source, "127.0.0.1", ntohs(address.sin_port)) &&
                   base_thread_start(&thread, serve, mock);
    TORC_ASSERT(listens);
    pthread_detach(thread);
    return mock;
}

struct admin_source *mock_source(struct mock *mock)
{
    return &mock->source;
}

struct admin_source_link *mock_link(struct mock *mock)
{
    struct admin_error error;
    struct admin_source_link *link = NULL;
    enum torc_status status = admin_source_link_open(&mock->source, -1, &error, &link);
    TORC_ASSERT(status == TORC_OK);
    return link;
}

void mock_on(struct mock *mock, const char *prefix, enum mock_manner manner, const char *reply)
{
    pthread_mutex_lock(&mock->mutex);
    TORC_ASSERT(mock->rule_count < RULES_MAX);
    struct rule *rule = &mock->rules[mock->rule_count++];
    snprintf(rule->prefix, sizeof(rule->prefix), "%s", prefix);
    snprintf(rule->reply, sizeof(rule->reply), "%s", reply);
    rule->manner = manner;
    pthread_mutex_unlock(&mock->mutex);
}

void mock_on_text(struct mock *mock, const char *prefix, const char *format, ...)
{
    char text[TEXT_SIZE - 32], reply[TEXT_SIZE];
    va_list arguments;
    va_start(arguments, format);
    int size = vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    snprintf(reply, sizeof(reply), "$%d\r\n%s\r\n", size, text);
    mock_on(mock, prefix, MOCK_WHOLE, reply);
}

void mock_stream(struct mock *mock, const char *bytes)
{
    pthread_mutex_lock(&mock->mutex);
    bytes_send(mock->replica_fd, bytes, MOCK_WHOLE);
    pthread_mutex_unlock(&mock->mutex);
}

void mock_hang_up(struct mock *mock)
{
    pthread_mutex_lock(&mock->mutex);
    bytes_send(mock->replica_fd, "", MOCK_HANGS_UP);
    pthread_mutex_unlock(&mock->mutex);
}

size_t mock_count(struct mock *mock, const char *prefix)
{
    char wanted[TEXT_SIZE];
    size_t count = 0;
    snprintf(wanted, sizeof(wanted), "\n%s", prefix);
    pthread_mutex_lock(&mock->mutex);
    for (const char *at = mock->log; (at = strstr(at, wanted)) != NULL; at++)
        count++;
    pthread_mutex_unlock(&mock->mutex);
    return count;
}

void mock_await(struct mock *mock, const char *prefix)
{
    uint64_t deadline_ms = admin_now_ms() + 30000;
    while (mock_count(mock, prefix) == 0) {
        TORC_ASSERT(admin_now_ms() < deadline_ms);
        admin_wait_delay(2);
    }
}
