/*
 * tests/unit/lib/http/client -- clients of a server that runs in the test's own thread.
 */
#ifndef TORC_TESTS_UNIT_LIB_HTTP_CLIENT_H
#define TORC_TESTS_UNIT_LIB_HTTP_CLIENT_H

#include <uv.h>

/* Connects to "127.0.0.1:PORT", and sends the text. Returns the socket. */
int client_open(const char *address, const char *request);
/* Runs the loop until the server closes the connection, and closes the socket. Returns all that the server
 * has sent, which is valid until the next call. */
const char *client_finish(uv_loop_t *loop, int fd);

#endif /* TORC_TESTS_UNIT_LIB_HTTP_CLIENT_H */
