/*
 * tests/cluster/change/repair/shell -- runs command lines as an operator types them, and prints them with their output.
 */
#ifndef TORC_TESTS_CLUSTER_CHANGE_REPAIR_SHELL_H
#define TORC_TESTS_CLUSTER_CHANGE_REPAIR_SHELL_H

#include "tests/cluster/lib/cluster.h"

enum { SHELL_ANY = -1 }; /* Accepts every exit status, and prints nothing. */

/* Fails the test unless the exit status is `code`. Returns the output, until the next call. */
const char *shell(int code, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Sets the option with which the functions below find the cluster: --dir or --nodes. Borrows both. */
void shell_aim(const char *option, const char *value);
/* As `shell`, for the arguments of torc-admin. */
const char *shell_admin(int code, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Repeats a command of torc-admin until its output has the text. */
void shell_await(const char *command, const char *text);
/* Repeats `status --json` until the node has a problem with this code; or until it has none. */
void shell_await_problem(const char *code, int node, bool is_listed);

#define SHELL_SAYS(output, text) CLUSTER_CHECK(strstr(output, text) != NULL)

#endif /* TORC_TESTS_CLUSTER_CHANGE_REPAIR_SHELL_H */
