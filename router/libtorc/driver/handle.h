/*
 * router/libtorc/driver/handle -- the handle of router/torc.h: calls from any thread, the library's
 * thread, and completions.
 */
#ifndef TORC_ROUTER_LIBTORC_DRIVER_HANDLE_H
#define TORC_ROUTER_LIBTORC_DRIVER_HANDLE_H

#include "router/libtorc/call.h"

/* Sends a call, waits for its reply, and frees the call. The caller frees the reply. */
struct torc_reply *libtorc_handle_wait(struct torc *torc, struct libtorc_call *call);
/* Like torc_submit. Frees the call if it is not accepted. */
enum torc_status libtorc_handle_submit(struct torc *torc, struct libtorc_call *call, torc_done done,
                                       void *context) TORC_MUST_CHECK;
/* Counts a call that was not accepted, and returns `status`. */
enum torc_status libtorc_handle_refuse(struct torc *torc, enum torc_status status);
void libtorc_handle_order(struct torc *torc, enum libtorc_order order, uint64_t tag);
/* Converts the timeout of a call. 0: the timeout of the handle. False: it is too long. */
bool libtorc_handle_timeout(const struct torc *torc, uint32_t timeout_ms, uint64_t *ret_timeout_us);

#endif /* TORC_ROUTER_LIBTORC_DRIVER_HANDLE_H */
