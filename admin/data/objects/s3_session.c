#include "admin/data/objects/s3_session.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "lib/base/log.h"
#include "lib/base/thread.h"

enum { POLL_MS = 10, QUIET_MS = 2000 };

static struct {
    pthread_mutex_t mutex;
    struct admin_s3_grant grant; /* Its expiry is 0 while there are no credentials. */
    uint64_t renewal_ms;         /* Unix time. */
    bool is_renewing;            /* A thread asks the issuer, without the mutex. */
    /* These belong to early renewals. */
    pthread_t thread;
    bool has_thread;                 /* The thread still has to be joined. */
    struct admin_s3_profile profile; /* A copy, since the handle may be closed meanwhile. */
    atomic_bool is_exiting;
} session = {.mutex = PTHREAD_MUTEX_INITIALIZER};

/* The caller has set is_renewing, and holds the mutex. Returns whether the issuer has given credentials. */
static bool renew(const struct admin_objects *owner, const struct admin_s3_profile *profile,
                  struct admin_s3_result *result)
{
    struct admin_s3_grant fresh;
    pthread_mutex_unlock(&session.mutex);
    bool is_granted = admin_s3_issuer_ask(owner, profile, &fresh, result);
    pthread_mutex_lock(&session.mutex);
    session.is_renewing = false;
    if (is_granted)
        session.grant = fresh;
    explicit_bzero(&fresh, sizeof(fresh));
    session.renewal_ms = admin_s3_session_renewal(session.grant.expiry_ms, admin_unix_ms());
    return is_granted;
}

/* ---- While the old credentials hold, a thread renews them ---- */

static bool is_exiting(void *)
{
    return session.is_exiting;
}

static void *renew_early(void *context)
{
    enum { QUOTED_SIZE = 512 };
    static const struct admin_objects owner = {.is_cancelled = is_exiting};
    struct admin_s3_result result;
    pthread_mutex_lock(&session.mutex);
    bool is_granted = renew(&owner, &session.profile, &result);
    explicit_bzero(&session.profile, sizeof(session.profile));
    pthread_mutex_unlock(&session.mutex);
    if (!is_granted && result.ending != ADMIN_S3_CANCELLED)
        base_log(BASE_LOG_WARN, "credentials_not_renewed", "text=%s",
                 admin_quoted(base_bytes_text(result.reason.text), QUOTED_SIZE).text);
    return context;
}

/* Later handlers of exit shut down OpenSSL, which the thread may be using. */
static void end_thread(void)
{
    pthread_mutex_lock(&session.mutex);
    session.is_exiting = true;
    const bool has_thread = session.has_thread;
    pthread_mutex_unlock(&session.mutex);
    if (has_thread)
        pthread_join(session.thread, NULL);
}

static void end_thread_at_exit(void)
{
    (void)atexit(end_thread);
}

/* The caller holds the mutex. If the system has no thread to spare, the next request tries again. */
static void start_early_renewal(const struct admin_s3_profile *profile)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    if (session.is_exiting)
        return;
    pthread_once(&once, end_thread_at_exit);
    if (session.has_thread)
        pthread_detach(session.thread); /* It has left the issuer, and at most logs. */
    session.profile = *profile;
    session.is_renewing = session.has_thread =
        base_thread_start(&session.thread, renew_early, NULL);
}

/* ---- Without valid credentials, a request waits ---- */

struct waiter {
    const struct admin_objects *owner;
    const char *issuer;
    struct admin_wait wait;
};

/* Every wait for an issuer polls this function, so it also says what the request waits for. */
static bool on_wait(void *context)
{
    struct waiter *waiter = context;
    const struct admin_objects *owner = waiter->owner;
    admin_wait_say(&waiter->wait, "waiting for credentials from %s", waiter->issuer);
    return owner->is_cancelled != NULL && owner->is_cancelled(owner->cancel_context);
}

/* The caller holds the mutex. */
static bool await_credentials(const struct admin_objects *owner,
                              const struct admin_s3_profile *profile,
                              struct admin_s3_result *result)
{
    struct waiter waiter = {owner,
                            profile->issuer.command[0] != '\0' ? "credential_process" : "STS",
                            admin_wait_for(BASE_NEVER, POLL_MS)};
    const struct admin_objects talker = {.is_cancelled = on_wait, .cancel_context = &waiter};
    waiter.wait.quiet_ms = QUIET_MS;
    while (session.is_renewing) {
        pthread_mutex_unlock(&session.mutex);
        bool goes_on = admin_s3_http_pause(&talker, POLL_MS);
        pthread_mutex_lock(&session.mutex);
        if (!goes_on) {
            *result =
                (struct admin_s3_result){.ending = ADMIN_S3_CANCELLED, .reason.text = "cancelled"};
            return false;
        }
        if (admin_unix_ms() < session.grant.expiry_ms)
            return true;
    }
    session.is_renewing = true;
    /* Credentials that seem to have expired already are used once, since this machine's clock may be wrong. */
    return renew(&talker, profile, result);
}

bool admin_s3_session_get(const struct admin_objects *owner, struct admin_s3_profile *profile,
                          struct admin_s3_result *result)
{
    pthread_mutex_lock(&session.mutex);
    const uint64_t now_ms = admin_unix_ms();
    bool good = true;
    if (now_ms >= session.grant.expiry_ms)
        good = await_credentials(owner, profile, result);
    else if (now_ms >= session.renewal_ms && !session.is_renewing)
        start_early_renewal(profile);
    if (good)
        profile->credentials = session.grant.credentials;
    pthread_mutex_unlock(&session.mutex);
    return good;
}

bool admin_s3_session_drop(const struct admin_s3_credentials *refused,
                           const struct admin_s3_error *error)
{
    if (strstr(error->code, "Token") == NULL && strcmp(error->code, "InvalidAccessKeyId") != 0)
        return false;
    pthread_mutex_lock(&session.mutex);
    if (memcmp(refused, &session.grant.credentials, sizeof(*refused)) == 0)
        session.grant.expiry_ms = session.renewal_ms = 0;
    pthread_mutex_unlock(&session.mutex);
    return true;
}
