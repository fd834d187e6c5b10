/*
 * admin/cli/report -- prints messages for people, with commands that they can copy.
 */
#ifndef TORC_ADMIN_CLI_REPORT_H
#define TORC_ADMIN_CLI_REPORT_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "admin/cli/text.h"

/*
 * The format of messages has one mark: a command of torc-admin stands in back quotes, as in
 * "`torc-admin status` says more". An operator who copies it must reach the same cluster. So
 * admin_print, admin_fail and admin_refuse hand what is marked to admin_command_write, which builds
 * the command from these words and the options of this run. The words outside the mark are never read.
 *
 * The author of a message cannot build the command itself: nodes, pure cores and running services
 * write many of them, and only the run that shows one knows how its operator names the cluster.
 */

/* Stores one of these options. Borrows the texts. */
void admin_cluster_option_add(const char *name, const char *value);

/*
 * ./dev sets the variable TORC_DEV, and its users type "./dev up" instead of "torc-admin dev up". If
 * it is set and a command of torc-admin stands at the beginning of the text, returns what they type
 * for its first words, and how many bytes of the text that replaces. Otherwise returns "" and 0.
 */
const char *admin_command_begin(const char *text, size_t *ret_replaced);

/* Writes a word as a shell takes it, in quotes if it needs them. */
void admin_word_write(const char *word, FILE *out);
/* Returns the same, for a word that is short, such as a path. */
struct admin_text admin_word(const char *word);

/* Returns bytes as the value of a field in a log line, cut to less than `size_max` bytes. */
struct admin_text admin_quoted(struct base_bytes bytes, size_t size_max);

/* Writes a command of torc-admin that has `size` bytes, with the cluster options of this run that it takes and lacks. */
void admin_command_write(const char *command, size_t size, FILE *out);

/* Prints a text, and completes the commands in it as described above. */
void admin_print(FILE *out, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Returns what admin_print would print. The caller frees it. */
char *admin_shown(const char *text);

extern const char *admin_program; /* "torc-admin", unless another program sets its own name. */

/*
 * Print "torc-admin: TEXT" to standard error, and return the exit status. admin_fail returns 1:
 * something did not work. admin_refuse returns 2: the command line or a file was wrong, and nothing
 * was done.
 */
int admin_fail(const char *format, ...) __attribute__((format(printf, 1, 2)));
int admin_refuse(const char *format, ...) __attribute__((format(printf, 1, 2)));
/* Prints the same and returns false, for a function that returns whether it has worked. */
bool admin_fail_false(const char *format, ...) __attribute__((format(printf, 1, 2)));
/* Fails in that way with "PATH cannot be VERB" and the text of errno. */
bool admin_cannot_be(const char *path, const char *verb);

/* Prints "warning: TEXT" to standard error, with the priority of a warning if that is the journal. */
void admin_warn(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* Returns 0 if the cluster's feature `level` is at least `needed`. Otherwise it fails as admin_fail does, and says that
 * the cluster needs that level for `purpose`. Call it before the command changes anything. */
int admin_level_require(uint32_t level, uint32_t needed, const char *purpose);

enum { ADMIN_SAID_SIZE = 4096 };
/* Returns the TEXT of the last call of these functions, cut if it was too long, or "" before the
 * first call. */
const char *admin_said(void);

/* Return the times of CLOCK_MONOTONIC and of CLOCK_REALTIME. */
uint64_t admin_now_ms(void);
uint64_t admin_unix_ms(void);

#endif /* TORC_ADMIN_CLI_REPORT_H */
