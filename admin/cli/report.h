/*
 * admin/cli/report -- prints messages for people.
 */
#ifndef TORC_ADMIN_CLI_REPORT_H
#define TORC_ADMIN_CLI_REPORT_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "admin/cli/command.h"
#include "admin/cli/error.h"

/* Returns bytes as the value of a field in a log line, cut to less than `size_max` bytes. */
struct admin_text admin_quoted(struct base_bytes bytes, size_t size_max);

extern const char *admin_program; /* "torc-admin", unless another program sets its own name. */

/*
 * Print "torc-admin: TEXT" to standard error, and return the exit status. admin_fail returns 1:
 * something did not work. admin_refuse returns 2: the command line or a file was wrong, and nothing
 * was done.
 */
int admin_fail(const char *format, ...) __attribute__((format(printf, 1, 2)));
int admin_refuse(const char *format, ...) __attribute__((format(printf, 1, 2)));
/* Fails as admin_fail does, with the sentence of the reason. */
int admin_fail_for(struct wire_reason reason);
/* Prints the same and returns false, for a function that returns whether it has worked. */
bool admin_fail_false(const char *format, ...) __attribute__((format(printf, 1, 2)));
/* Fails in that way with "PATH cannot be VERB" and the text of errno. */
bool admin_cannot_be(const char *path, const char *verb);

/* Prints "warning: TEXT" to standard error, with the priority of a warning if that is the journal. */
void admin_warn(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* Returns 0 if the cluster's feature `level` is at least `needed`. Otherwise it fails as admin_fail does, and says that
 * the cluster needs that level for `purpose`. Call it before the command changes anything. */
int admin_level_require(uint32_t level, uint32_t needed, const char *purpose);

/* Returns the TEXT of the last call of these functions, cut if it was too long, or "" before the
 * first call. */
const char *admin_said(void);
/* The same with the code that admin_fail_for has got, for a service that sends its trouble on. */
const struct admin_error *admin_said_error(void);

/* Return the times of CLOCK_MONOTONIC and of CLOCK_REALTIME. */
uint64_t admin_now_ms(void);
uint64_t admin_unix_ms(void);

#endif /* TORC_ADMIN_CLI_REPORT_H */
