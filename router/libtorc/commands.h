/*
 * router/libtorc/commands -- makes a call of the words of commands. The caller's thread checks and encodes
 * them, so the library's thread gets only what it can run.
 */
#ifndef TORC_ROUTER_LIBTORC_COMMANDS_H
#define TORC_ROUTER_LIBTORC_COMMANDS_H

#include "router/libtorc/call.h"

enum {
    LIBTORC_COMMANDS_SIZE_MAX = 64 << 20
}; /* Bytes of all words of a call, as they are encoded. */

/* The call has no deadline yet. TORC_INVALID, TORC_UNSUPPORTED, TORC_TOO_LARGE: the text of the error was
 * appended to `error`. */
enum torc_status libtorc_commands_call(const struct torc_words *commands, size_t count,
                                       bool is_exec, const struct torc_command_options *options,
                                       struct base_builder *error,
                                       struct libtorc_call **ret_call) TORC_MUST_CHECK;
/* Makes the call of libtorc_exec_guarded, likewise without a deadline. */
struct libtorc_call *libtorc_commands_guarded(const struct wire_op *guard, struct base_bytes resp);

#endif /* TORC_ROUTER_LIBTORC_COMMANDS_H */
