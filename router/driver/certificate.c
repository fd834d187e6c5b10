#include "router/driver/certificate.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "lib/base/clock.h"
#include "lib/base/log.h"

enum { LOOK_MS = 1000, FILE_COUNT = 3 };

/* Changes when a file is written or replaced, also behind a symbolic link. Zeros: it is missing. */
struct stamp {
    struct {
        uint64_t device, inode, size, changed_ns;
    } files[FILE_COUNT];
};

/* One look at the files. It belongs to the pool's thread while `is_looking`. */
struct look {
    uv_work_t work;
    bool forced;         /* Load the files even if they seem unchanged. */
    struct stamp seen;   /* At the last look. */
    struct stamp loaded; /* The files in force. After a failure it matches none. */
    bool tried;
    struct tls_context *context; /* If it has tried. NULL: `text` says what is wrong. */
    char text[TLS_TEXT_SIZE];
};

struct router_certificate {
    struct tls_context_config files;
    struct tls_context *context;
    char failure[TLS_TEXT_SIZE]; /* Why the last load has failed. Empty: it has not. */
    uv_timer_t timer;
    uv_poll_t hangups;
    int hangup_fd;
    bool hangup_waits, is_looking, is_closing;
    unsigned handles_open;
    struct look look;
};

static int64_t unix_s(void)
{
    return (int64_t)base_clock_read(CLOCK_REALTIME, 1);
}

static struct stamp stamp_of(const struct tls_context_config *files)
{
    const char *paths[FILE_COUNT] = {files->cert_file, files->key_file, files->ca_cert_file};
    struct stamp stamp = {0};
    for (size_t i = 0; i < FILE_COUNT; i++) {
        struct stat status;
        if (paths[i] == NULL || stat(paths[i], &status) != 0)
            continue;
        stamp.files[i].device = status.st_dev;
        stamp.files[i].inode = status.st_ino;
        stamp.files[i].size = (uint64_t)status.st_size;
        stamp.files[i].changed_ns =
            (uint64_t)status.st_ctim.tv_sec * 1000000000 + (uint64_t)status.st_ctim.tv_nsec;
    }
    return stamp;
}

static bool stamps_equal(const struct stamp *a, const struct stamp *b)
{
    return memcmp(a, b, sizeof(*a)) == 0;
}

/* Runs in the pool. Changed files are loaded once two looks have found them the same, since whoever
 * renews a certificate writes one file after the other. */
static void look_at_files(uv_work_t *work)
{
    struct router_certificate *certificate = work->data;
    struct look *look = &certificate->look;
    struct stamp stamp = stamp_of(&certificate->files);
    look->tried =
        look->forced || (stamps_equal(&stamp, &look->seen) && !stamps_equal(&stamp, &look->loaded));
    look->seen = stamp;
    look->context = NULL;
    if (!look->tried)
        return;
    if (tls_context_load(&certificate->files, look->text, &look->context) == TORC_OK &&
        !tls_context_is_usable(look->context, unix_s(), look->text)) {
        tls_context_free(look->context);
        look->context = NULL;
    }
    tls_thread_release(); /* libuv ends its pool only after OpenSSL's exit handler has run. */
    look->loaded = stamp;
    if (look->context == NULL)
        memset(&look->loaded, 0xff, sizeof(look->loaded));
}

static void log_loaded(const struct router_certificate *certificate)
{
    char date[TLS_DATE_SIZE], text[TLS_TEXT_SIZE];
    tls_context_expiry_date(certificate->context, date);
    if (tls_context_is_usable(certificate->context, unix_s(), text))
        base_log(BASE_LOG_INFO, "tls_loaded", "expires=%s", date);
    else
        base_log(BASE_LOG_WARN, "tls_loaded", "expires=%s why=\"%s\"", date, text);
}

static void take_result(struct router_certificate *certificate)
{
    const struct look *look = &certificate->look;
    char quoted[2 * TLS_TEXT_SIZE];
    if (look->context != NULL) {
        tls_context_free(certificate->context);
        certificate->context = look->context;
        certificate->failure[0] = '\0';
        log_loaded(certificate);
    } else if (look->forced || strcmp(look->text, certificate->failure) != 0) {
        memcpy(certificate->failure, look->text, sizeof(certificate->failure));
        base_log(BASE_LOG_ERROR, "tls_reload_failed",
                 "why=%s remedy=\"correct the files; the old ones stay in force\"",
                 base_log_quote(quoted, sizeof(quoted), look->text, strlen(look->text)));
    }
}

static void free_if_unused(struct router_certificate *certificate)
{
    if (certificate->handles_open > 0 || certificate->is_looking)
        return;
    tls_context_free(certificate->context);
    free(certificate);
}

static void look_begin(struct router_certificate *certificate);

static void on_looked(uv_work_t *work, int status)
{
    struct router_certificate *certificate = work->data;
    TORC_ASSERT(status == 0);
    certificate->is_looking = false;
    if (certificate->look.tried)
        take_result(certificate);
    if (certificate->is_closing)
        free_if_unused(certificate);
    else if (certificate->hangup_waits)
        look_begin(certificate);
}

static void look_begin(struct router_certificate *certificate)
{
    if (certificate->is_looking)
        return;
    certificate->is_looking = true;
    certificate->look.forced = certificate->hangup_waits;
    certificate->hangup_waits = false;
    int failed =
        uv_queue_work(certificate->timer.loop, &certificate->look.work, look_at_files, on_looked);
    TORC_ASSERT(failed == 0);
}

static void on_timer(uv_timer_t *timer)
{
    look_begin(timer->data);
}

static void on_hangup(uv_poll_t *poll, int status, int events)
{
    struct router_certificate *certificate = poll->data;
    struct signalfd_siginfo info;
    (void)status;
    (void)events;
    if (read(certificate->hangup_fd, &info, sizeof(info)) <= 0)
        return;
    certificate->hangup_waits = true;
    look_begin(certificate);
}

static void watch(struct router_certificate *certificate, uv_loop_t *loop)
{
    sigset_t hangup;
    sigemptyset(&hangup);
    sigaddset(&hangup, SIGHUP);
    certificate->hangup_fd = signalfd(-1, &hangup, SFD_NONBLOCK | SFD_CLOEXEC);
    int failed = uv_poll_init(loop, &certificate->hangups, certificate->hangup_fd);
    TORC_ASSERT(failed == 0);
    uv_timer_init(loop, &certificate->timer);
    certificate->timer.data = certificate->hangups.data = certificate->look.work.data = certificate;
    certificate->handles_open = 2;
    uv_poll_start(&certificate->hangups, UV_READABLE, on_hangup);
    uv_timer_start(&certificate->timer, on_timer, LOOK_MS, LOOK_MS);
}

/* A certificate that has expired does not prevent the start: there is no older one to keep, and
 * the plain port may be needed. */
enum torc_status router_certificate_new(uv_loop_t *loop, const struct tls_context_config *files,
                                        char text[TLS_TEXT_SIZE],
                                        struct router_certificate **ret_certificate)
{
    struct stamp stamp = stamp_of(files);
    struct tls_context *context;
    enum torc_status status = tls_context_load(files, text, &context);
    if (status != TORC_OK)
        return status;
    struct router_certificate *certificate = calloc(1, sizeof(*certificate));
    TORC_ASSERT(certificate != NULL);
    certificate->files = *files;
    certificate->context = context;
    certificate->look.seen = certificate->look.loaded = stamp;
    watch(certificate, loop);
    log_loaded(certificate);
    *ret_certificate = certificate;
    return TORC_OK;
}

const struct tls_context *router_certificate_context(const struct router_certificate *certificate)
{
    return certificate->context;
}

bool router_certificate_is_fresh(const struct router_certificate *certificate)
{
    return certificate->failure[0] == '\0';
}

static void on_closed(uv_handle_t *handle)
{
    struct router_certificate *certificate = handle->data;
    certificate->handles_open--;
    free_if_unused(certificate);
}

void router_certificate_close(struct router_certificate *certificate)
{
    certificate->is_closing = true;
    uv_close((uv_handle_t *)&certificate->timer, on_closed);
    uv_close((uv_handle_t *)&certificate->hangups, on_closed);
    close(certificate->hangup_fd);
}
