#include "admin/data/source/link.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "admin/cli/report.h"
#include "lib/base/assert.h"
#include "lib/base/slice.h"
#include "lib/base/word.h"
#include "router/resp/reply.h"
#include "router/tls/client.h"

enum {
    CONNECT_MS = 5000,
    PIECE_SIZE = 256 << 10,
    INPUT_KEEP_MAX = 4 << 20,
    ASKED_SIZE_MAX = 512,
    ASKED_WORDS_MAX = 16,
};

struct admin_source_link {
    struct admin_source source;
    int fd, cancel_fd;
    struct tls_client *tls;
    bool is_encrypting;                  /* The handshake has ended. */
    bool has_heard;                      /* The server has sent a byte of Redis's protocol. */
    struct base_builder queued, records; /* Commands; and with TLS, the bytes for the socket. */
    struct base_builder input;
    size_t consumed;
    char command[ADMIN_SOURCE_SHOWN_SIZE]; /* The name of the last one, for errors. */
    struct admin_error error;
    uint8_t piece[PIECE_SIZE];
};

struct admin_error *admin_source_link_failure(struct admin_source_link *link)
{
    return &link->error;
}

struct admin_text admin_source_link_error(const struct admin_source_link *link)
{
    const char *words = link->error.text;
    return words[0] == '\0' ? admin_text("") : admin_text("%s %s", link->source.name, words);
}

/* Explains a server that breaks off before its first reply. */
static const char *first_contact_advice(const struct admin_source_link *link)
{
    if (link->has_heard)
        return "";
    if (link->tls == NULL)
        return ". If the server expects TLS, begin the address with rediss://";
    return link->is_encrypting
               ? ". If the server wants a client certificate, give --source-cert and --source-key"
               : ". If the server has no TLS on this port, begin the address with redis://";
}

static enum torc_status lost(struct admin_source_link *link, int number)
{
    return ADMIN_FAIL_AS(TORC_IO, &link->error, "has closed the connection%s%s%s",
                         number != 0 ? ": " : "", number != 0 ? strerror(number) : "",
                         first_contact_advice(link));
}

static enum torc_status await(struct admin_source_link *link, short event, uint64_t timeout_ms)
{
    struct pollfd fds[] = {{link->fd, event, 0}, {link->cancel_fd, POLLIN, 0}};
    uint64_t now_ms = admin_now_ms(), deadline_ms = now_ms + timeout_ms;
    TORC_ASSERT(timeout_ms <= INT32_MAX);
    do {
        if (poll(fds, 2, (int)(deadline_ms - now_ms)) > 0)
            return fds[1].revents == 0
                       ? TORC_OK
                       : ADMIN_FAIL_AS(TORC_CLOSED, &link->error, "is shutting down");
        now_ms = admin_now_ms();
    } while (now_ms < deadline_ms);
    return ADMIN_FAIL_AS(TORC_TIMEOUT, &link->error, "has not answered for %s%s",
                         admin_duration(timeout_ms).text, first_contact_advice(link));
}

/* ---- Bytes ---- */

static enum torc_status bytes_send(struct admin_source_link *link, struct base_builder *bytes)
{
    enum torc_status status = TORC_OK;
    for (size_t at = 0; at < bytes->size && status == TORC_OK;) {
        ssize_t count = send(link->fd, bytes->data + at, bytes->size - at, MSG_NOSIGNAL);
        if (count >= 0)
            at += (size_t)count;
        else if (errno == EAGAIN || errno == EINTR)
            status = await(link, POLLOUT, ADMIN_SOURCE_SILENCE_MS);
        else
            status = lost(link, errno);
    }
    base_builder_clear(bytes);
    return status;
}

enum torc_status admin_source_link_flush(struct admin_source_link *link)
{
    if (link->tls == NULL)
        return bytes_send(link, &link->queued);
    if (!tls_client_encrypt(link->tls, base_builder_bytes(&link->queued), &link->records))
        return lost(link, 0);
    base_builder_clear(&link->queued);
    return bytes_send(link, &link->records);
}

static enum torc_status decrypt(struct admin_source_link *link, struct base_bytes bytes)
{
    size_t size = link->input.size;
    enum tls_client_step step = tls_client_take(link->tls, bytes, &link->input, &link->records);
    const char *reason = tls_client_failure(link->tls);
    link->is_encrypting |= step == TLS_CLIENT_READY;
    if (step == TLS_CLIENT_HANDSHAKING || step == TLS_CLIENT_READY)
        return TORC_OK;
    if (step ==
        TLS_CLIENT_CLOSED) /* Bytes before the end count. The next read finds the end again. */
        return link->is_encrypting && link->input.size > size ? TORC_OK : lost(link, 0);
    if (step == TLS_CLIENT_UNTRUSTED)
        return ADMIN_FAIL_AS(TORC_DENIED, &link->error,
                             "has a certificate that cannot be trusted: %s. Give the "
                             "certificate of its CA with --source-ca",
                             reason);
    if (step == TLS_CLIENT_REFUSED && !link->has_heard)
        return ADMIN_FAIL_AS(TORC_DENIED, &link->error,
                             "refuses the TLS connection: %s. If it wants a client "
                             "certificate, give a valid one with --source-cert and "
                             "--source-key",
                             reason);
    return ADMIN_FAIL_AS(TORC_IO, &link->error, "breaks the rules of TLS: %s%s", reason,
                         first_contact_advice(link));
}

enum torc_status admin_source_link_fill(struct admin_source_link *link, uint64_t timeout_ms)
{
    if (link->consumed == link->input.size)
        base_builder_trim(&link->input, INPUT_KEEP_MAX);
    else if (link->consumed > 0)
        base_builder_consume(&link->input, link->consumed);
    link->consumed = 0;
    enum torc_status status = await(link, POLLIN, timeout_ms);
    if (status != TORC_OK)
        return status;
    ssize_t count = recv(link->fd, link->piece, sizeof(link->piece), 0);
    if (count < 0 && (errno == EAGAIN || errno == EINTR))
        return TORC_OK;
    if (count <= 0)
        return lost(link, count == 0 ? 0 : errno);
    if (link->tls != NULL)
        return decrypt(link, base_bytes_of(link->piece, (size_t)count));
    base_builder_append(&link->input, base_bytes_of(link->piece, (size_t)count));
    return TORC_OK;
}

struct base_bytes admin_source_link_input(const struct admin_source_link *link)
{
    size_t size = link->input.size - link->consumed;
    return size == 0 ? base_bytes_text("") : base_bytes_of(link->input.data + link->consumed, size);
}

void admin_source_link_consume(struct admin_source_link *link, size_t size)
{
    TORC_ASSERT(size <= link->input.size - link->consumed);
    link->consumed += size;
    link->has_heard = true;
}

/* ---- Commands ---- */

enum torc_status admin_source_link_refusal(struct admin_source_link *link, const char *command,
                                           struct base_bytes text)
{
    struct base_bytes rest = text, code = base_slice_split(&rest, ' ');
    const enum admin_source_error error = admin_source_error_of(text);
    if (base_slice_is(code, "NOAUTH"))
        return ADMIN_FAIL_AS(TORC_DENIED, &link->error,
                             "wants a password. Give it by --source-password-file, "
                             "--source-ask-password or " ADMIN_SOURCE_PASSWORD_VARIABLE);
    if (base_slice_is(code, "DENIED"))
        return ADMIN_FAIL_AS(TORC_DENIED, &link->error,
                             "is in protected mode, and takes only connections from its "
                             "own machine. Run the tool there, or give the server a password");
    /* The user is not named: `redis://WORD@host` gives a password to some other tools. */
    if (base_slice_is(code, "NOPERM"))
        return ADMIN_FAIL_AS(
            TORC_DENIED, &link->error,
            "does not allow the user to run %s. Grant the right there: ACL SETUSER <user> +%s%s",
            command, command,
            strstr(command, "subscribe") != NULL ? " allchannels"
            : error == ADMIN_SOURCE_KEYS_DENIED  ? " %R~*"
            : strcmp(command, "psync") == 0      ? " +replconf"
            : strcmp(command, "replconf") == 0   ? " +psync"
                                                 : "");
    if (error == ADMIN_SOURCE_NO_COMMAND)
        return ADMIN_FAIL_AS(TORC_UNSUPPORTED, &link->error,
                             "has no command %s: it is renamed or disabled", command);
    return ADMIN_FAIL_AS(TORC_CONDITION, &link->error, "answers %s with an error: %s", command,
                         admin_source_show(text).text);
}

/* Notes the command as ACL rules name it. It has no argument, so no key and no password. */
static void command_note(struct admin_source_link *link, const struct base_bytes *words,
                         size_t count)
{
    static const char *const containers[] = {"client", "cluster", "command", "config", "object"};
    ADMIN_STORE(link->command, "%s", admin_source_show(words[0]).text);
    for (size_t i = 0; count > 1 && i < sizeof(containers) / sizeof(containers[0]); i++) {
        if (base_word_is(words[0], containers[i]))
            ADMIN_APPEND(link->command, "|%s", admin_source_show(words[1]).text);
    }
    for (char *at = link->command; *at != '\0'; at++)
        *at = (char)(*at >= 'A' && *at <= 'Z' ? *at - 'A' + 'a' : *at);
}

void admin_source_send(struct admin_source_link *link, const struct base_bytes *words, size_t count)
{
    TORC_ASSERT(count > 0);
    command_note(link, words, count);
    router_reply_array(&link->queued, count);
    for (size_t i = 0; i < count; i++)
        router_reply_bulk(&link->queued, words[i]);
}

enum torc_status admin_source_receive(struct admin_source_link *link,
                                      struct admin_source_reply *ret_reply)
{
    struct admin_source_scan scan = {0, 0};
    enum torc_status status = admin_source_link_flush(link);
    while (status == TORC_OK) {
        struct base_bytes input = admin_source_link_input(link);
        size_t used = 0;
        enum router_token_result parsed = admin_source_reply_read(&scan, input, ret_reply, &used);
        if (parsed == ROUTER_TOKEN_WHOLE) {
            admin_source_link_consume(link, used);
            return ret_reply->type != ADMIN_SOURCE_ERROR
                       ? TORC_OK
                       : admin_source_link_refusal(link, link->command, ret_reply->text);
        }
        if (parsed == ROUTER_TOKEN_MALFORMED)
            return ADMIN_FAIL_AS(TORC_MALFORMED, &link->error,
                                 "does not answer in Redis's protocol; check the port%s",
                                 link->tls == NULL ? first_contact_advice(link) : "");
        if (input.size > ADMIN_SOURCE_REPLY_SIZE_MAX)
            return ADMIN_FAIL_AS(TORC_TOO_LARGE, &link->error, "answers %s with more than %d MiB",
                                 link->command, ADMIN_SOURCE_REPLY_SIZE_MAX >> 20);
        status = admin_source_link_fill(link, ADMIN_SOURCE_SILENCE_MS);
    }
    return status;
}

enum torc_status admin_source_call(struct admin_source_link *link, const struct base_bytes *words,
                                   size_t count, struct admin_source_reply *ret_reply)
{
    admin_source_send(link, words, count);
    return admin_source_receive(link, ret_reply);
}

enum torc_status admin_source_ask(struct admin_source_link *link,
                                  struct admin_source_reply *ret_reply, const char *format, ...)
{
    struct admin_text line;
    struct base_bytes words[ASKED_WORDS_MAX];
    size_t count = 0;
    ADMIN_FORMAT(line.text, format);
    TORC_ASSERT(line.text[0] != '\0' && strlen(line.text) < ASKED_SIZE_MAX);
    for (struct base_bytes rest = base_bytes_text(line.text); rest.size > 0;) {
        TORC_ASSERT(count < ASKED_WORDS_MAX);
        words[count++] = base_slice_split(&rest, ' ');
    }
    return admin_source_call(link, words, count, ret_reply);
}

/* ---- Connecting ---- */

static enum torc_status dial_one(struct admin_source_link *link, const struct addrinfo *address)
{
    int number = 0, on = 1;
    socklen_t size = sizeof(number);
    link->fd = socket(address->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (link->fd < 0 ||
        (connect(link->fd, address->ai_addr, address->ai_addrlen) != 0 && errno != EINPROGRESS)) {
        number = errno;
    } else {
        enum torc_status status = await(link, POLLOUT, CONNECT_MS);
        if (status == TORC_CLOSED)
            return status;
        if (status != TORC_OK || getsockopt(link->fd, SOL_SOCKET, SO_ERROR, &number, &size) != 0)
            number = ETIMEDOUT;
    }
    if (number == 0) {
        (void)setsockopt(link->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
        return TORC_OK;
    }
    if (link->fd >= 0)
        close(link->fd);
    link->fd = -1;
    return ADMIN_FAIL_AS(TORC_IO, &link->error, "cannot be reached: %s", strerror(number));
}

static enum torc_status dial(struct admin_source_link *link)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV};
    struct addrinfo *all = NULL;
    struct admin_text port = admin_text("%u", link->source.port);
    int result = getaddrinfo(link->source.host, port.text, &hints, &all);
    if (result != 0)
        return ADMIN_FAIL_AS(TORC_IO, &link->error, "cannot be reached: %s", gai_strerror(result));
    enum torc_status status = TORC_IO;
    for (const struct addrinfo *one = all; one != NULL && status == TORC_IO; one = one->ai_next)
        status = dial_one(link, one);
    freeaddrinfo(all);
    return status;
}

/* The name is checked before the first command, so no other server gets the password. */
static enum torc_status handshake(struct admin_source_link *link)
{
    const struct admin_source *source = &link->source;
    link->tls = tls_client_new(source->tls, source->tls_name);
    enum torc_status status = decrypt(link, base_bytes_text(""));
    while (status == TORC_OK && !link->is_encrypting) {
        status = bytes_send(link, &link->records);
        if (status == TORC_OK)
            status = admin_source_link_fill(link, CONNECT_MS);
    }
    if (status != TORC_OK)
        return status;
    if (!tls_client_has_name(link->tls, source->tls_name) &&
        !(source->has_moved && tls_client_has_name(link->tls, source->host)))
        return ADMIN_FAIL_AS(TORC_DENIED, &link->error,
                             "has a certificate that is not for %s. Use a name of the "
                             "certificate in the address, or give it with --source-tls-name",
                             source->tls_name);
    return bytes_send(link, &link->records);
}

/* No message repeats the server's error, because that may quote the command with its password. */
static enum torc_status log_in(struct admin_source_link *link)
{
    const struct admin_source *source = &link->source;
    struct base_bytes words[3] = {base_bytes_text("AUTH")};
    struct admin_source_reply reply = {.type = ADMIN_SOURCE_NULL};
    size_t count = 1;
    if (source->user[0] != '\0')
        words[count++] = base_bytes_text(source->user);
    words[count++] = base_bytes_text(source->password);
    enum torc_status status = admin_source_call(link, words, count, &reply);
    if (status != TORC_CONDITION && status != TORC_UNSUPPORTED)
        return status;
    if (admin_source_error_of(reply.text) == ADMIN_SOURCE_CLIENTS_FULL)
        return ADMIN_FAIL_AS(TORC_BUSY, &link->error, "has reached its limit of clients");
    if (admin_source_error_of(reply.text) == ADMIN_SOURCE_NO_PASSWORD)
        return ADMIN_FAIL_AS(TORC_DENIED, &link->error,
                             "has no password for its default user. Give none, or name a "
                             "user in the address: redis://USER@HOST");
    if (source->password[0] == '\0')
        return admin_source_link_refusal(link, "auth", base_bytes_text("NOAUTH"));
    return ADMIN_FAIL_AS(TORC_DENIED, &link->error, "refuses the password%s",
                         source->user[0] != '\0'
                             ? ", or the user is unknown or disabled"
                             : " for its default user. Another user stands in the "
                               "address: redis://USER@HOST");
}

enum torc_status admin_source_link_open(const struct admin_source *source, int cancel_fd,
                                        struct admin_error *error,
                                        struct admin_source_link **ret_link)
{
    const struct base_allocator *allocator = base_allocator_system();
    struct admin_source_link *link = base_alloc_zero(allocator, sizeof(*link));
    link->source = *source;
    link->fd = -1;
    link->cancel_fd = cancel_fd;
    link->queued = link->records = link->input = base_builder_empty(allocator);
    enum torc_status status = dial(link);
    if (status == TORC_OK && source->tls != NULL)
        status = handshake(link);
    if (status == TORC_OK && (source->user[0] != '\0' || source->password[0] != '\0'))
        status = log_in(link);
    if (status == TORC_OK) {
        *ret_link = link;
        return TORC_OK;
    }
    ADMIN_FAIL_INTO(error, "%s", admin_source_link_error(link).text);
    admin_source_link_close(link);
    return status;
}

void admin_source_link_close(struct admin_source_link *link)
{
    if (link == NULL)
        return;
    if (link->fd >= 0)
        close(link->fd);
    tls_client_free(link->tls);
    base_builder_fini(&link->queued);
    base_builder_fini(&link->records);
    base_builder_fini(&link->input);
    explicit_bzero(&link->source, sizeof(link->source));
    base_free(base_allocator_system(), link, sizeof(*link));
}
