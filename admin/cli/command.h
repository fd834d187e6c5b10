/*
 * admin/cli/command -- builds the commands that messages suggest. An operator who copies one must reach the same
 * cluster, so it gets the options by which this run has named the cluster:
 *
 *     admin_fail("node %u is drained; first run %s", id, ADMIN_COMMAND("node drain %u --cancel", id));
 *
 * Nodes, services and the cores of ring/ give a reason as a code of lib/wire/troubles.def, which admin_worded words.
 */
#ifndef TORC_ADMIN_CLI_COMMAND_H
#define TORC_ADMIN_CLI_COMMAND_H

#include "admin/cli/text.h"
#include "lib/base/status.h"
#include "lib/wire/troubles.h"

/* Returns the command in back quotes. The format has the words after "torc-admin". */
struct admin_text admin_command(const char *format, ...) __attribute__((format(printf, 1, 2)));
#define ADMIN_COMMAND(...) admin_command(__VA_ARGS__).text

/* Returns the sentence with the commands of this run. Without a code, it stays as it is. */
struct admin_text admin_worded(struct wire_reason reason);
#define ADMIN_WORDED(...) admin_worded(WIRE_REASON(__VA_ARGS__)).text
/* The same for a code without arguments. */
struct admin_text admin_trouble(enum wire_trouble trouble);
struct admin_text admin_sentence(struct wire_sentence sentence);
/* Returns the error of a reply of libtorc as it is, and then the advice for its status. */
struct wire_reason admin_reply_reason(enum torc_status status, const char *error);
struct admin_text admin_reply_error(enum torc_status status, const char *error);

/* Stores an option that names the cluster. Borrows the texts. */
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

/* Writes a command of torc-admin that has `size` bytes, with the cluster options of this run that it takes and lacks. */
void admin_command_write(const char *command, size_t size, FILE *out);

#endif /* TORC_ADMIN_CLI_COMMAND_H */
