#include "admin/cli/wait.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "admin/cli/interrupt.h"
#include "admin/cli/report.h"
#include "lib/base/assert.h"
#include "lib/base/hash.h"

/* A signal wakes only one thread, and may come just before that thread sleeps. So a pause sleeps in slices. */
enum { SLICE_MS = 50 };

static uint64_t time_after(uint64_t ms)
{
    uint64_t now_ms = admin_now_ms();
    return ms < BASE_NEVER - now_ms ? now_ms + ms : BASE_NEVER;
}

struct admin_wait admin_wait_until(uint64_t deadline_ms, uint64_t pause_ms)
{
    return (struct admin_wait){
        .deadline_ms = deadline_ms, .pause_ms = pause_ms, .began_ms = admin_now_ms(), .tries = 1};
}

struct admin_wait admin_wait_for(uint64_t timeout_ms, uint64_t pause_ms)
{
    return admin_wait_until(time_after(timeout_ms), pause_ms);
}

struct admin_wait admin_wait_tries(uint64_t tries_max, uint64_t pause_ms)
{
    TORC_ASSERT(tries_max > 0);
    struct admin_wait wait = admin_wait_until(BASE_NEVER, pause_ms);
    wait.tries_max = tries_max;
    return wait;
}

static bool is_stopped(const struct admin_wait *wait)
{
    return (wait->is_interruptible && admin_is_interrupted()) ||
           (wait->is_cancelled != NULL && wait->is_cancelled(wait->context));
}

bool admin_wait_is_over(const struct admin_wait *wait)
{
    TORC_ASSERT(wait->tries > 0); /* The wait has begun. */
    return admin_now_ms() >= wait->deadline_ms ||
           (wait->tries_max != 0 && wait->tries >= wait->tries_max) || is_stopped(wait);
}

bool admin_wait_next(struct admin_wait *wait)
{
    if (admin_wait_is_over(wait))
        return false;
    const uint64_t end_ms = base_earlier(time_after(wait->pause_ms), wait->deadline_ms);
    for (uint64_t now_ms = admin_now_ms(); now_ms < end_ms; now_ms = admin_now_ms()) {
        const uint64_t slice_ms = base_earlier(end_ms - now_ms, SLICE_MS);
        nanosleep(&(struct timespec){.tv_nsec = (long)slice_ms * 1000000}, NULL);
        if (is_stopped(wait))
            return false;
    }
    if (wait->pause_ms < wait->pause_max_ms)
        wait->pause_ms = base_earlier(2 * wait->pause_ms, wait->pause_max_ms);
    wait->tries++;
    return true;
}

void admin_wait_say(struct admin_wait *wait, const char *format, ...)
{
    struct admin_text line;
    ADMIN_FORMAT(line.text, format);
    const uint64_t now_ms = admin_now_ms(), hash = base_hash(base_bytes_text(line.text));
    bool reminds = wait->reminder_ms != 0 && now_ms - wait->said_ms >= wait->reminder_ms;
    if (now_ms - wait->began_ms < wait->quiet_ms || (hash == wait->said_hash && !reminds))
        return;
    fprintf(stderr, "%s\n", line.text);
    wait->said_ms = now_ms;
    wait->said_hash = hash;
}

bool admin_wait_delay(uint64_t ms)
{
    struct admin_wait wait = admin_wait_until(BASE_NEVER, ms);
    wait.is_interruptible = true;
    return admin_wait_next(&wait);
}
