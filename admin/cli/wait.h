/*
 * admin/cli/wait -- paces every poll and retry of the tools: the pauses, the deadline, Ctrl-C, and the line that
 * tells the operator why the command waits.
 *
 *     struct admin_wait wait = admin_wait_for(timeout_ms, PAUSE_MS);
 *     while ((reason = look()) != NULL) {
 *         admin_wait_say(&wait, "waiting: %s", reason);
 *         if (!admin_wait_next(&wait))
 *             return admin_fail("%s", reason);
 *     }
 *
 * A wait owns no memory, and belongs to one thread.
 */
#ifndef TORC_ADMIN_CLI_WAIT_H
#define TORC_ADMIN_CLI_WAIT_H

#include <stdint.h>

#include "lib/base/deadline.h"

struct admin_wait {
    /* The caller may change these at any time. */
    uint64_t deadline_ms;  /* As admin_now_ms, or BASE_NEVER. */
    uint64_t pause_ms;     /* The next pause. */
    uint64_t pause_max_ms; /* A shorter pause doubles after each try, up to this length. */
    uint64_t tries_max;    /* 0: no limit. */
    uint64_t quiet_ms;     /* admin_wait_say prints nothing for so long after the start. */
    uint64_t reminder_ms;  /* admin_wait_say repeats a line after so long. 0: never. */
    /* A caught Ctrl-C ends the wait (admin/cli/interrupt.h). This is off at first, since a command that cleans
     * up after Ctrl-C still needs its retries. */
    bool is_interruptible;
    bool (*is_cancelled)(void *context); /* Another reason to end the wait. May be NULL. */
    void *context;

    /* Only wait.c writes these. */
    uint64_t began_ms, tries, said_ms, said_hash;
};

/* These begin a wait. The timeout and the deadline may be BASE_NEVER. */
struct admin_wait admin_wait_for(uint64_t timeout_ms, uint64_t pause_ms);
struct admin_wait admin_wait_until(uint64_t deadline_ms, uint64_t pause_ms);
struct admin_wait admin_wait_tries(uint64_t tries_max, uint64_t pause_ms);

/*
 * Pauses after a try, and returns true if the caller should try again. No pause lasts beyond the deadline, and
 * one last try follows the pause that reaches the deadline. Ctrl-C and a cancellation end a pause within 50 ms.
 */
bool admin_wait_next(struct admin_wait *wait);
/* Whether admin_wait_next would return false without a pause. */
bool admin_wait_is_over(const struct admin_wait *wait);

/* Prints a line to standard error, unless the last line was the same. */
void admin_wait_say(struct admin_wait *wait, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Lets a fixed time pass, to measure or limit a rate. Returns false as soon as Ctrl-C has been caught. */
bool admin_wait_delay(uint64_t ms);

#endif /* TORC_ADMIN_CLI_WAIT_H */
