/*
 * router/driver/unix_socket -- the file of a listening Unix socket. Unlike a port, that file outlives a process that crashes.
 */
#ifndef TORC_ROUTER_DRIVER_UNIX_SOCKET_H
#define TORC_ROUTER_DRIVER_UNIX_SOCKET_H

#include <sys/stat.h>
#include <sys/un.h>

#include "lib/base/status.h"
#include "lib/net/tcp.h"

struct router_unix_socket {
    struct sockaddr_un address;
    struct stat file;
};

/* Whether the text is an absolute path that fits into an address, and into a line of CLIENT LIST. */
bool router_unix_socket_path_fits(const char *path);

/* Listens on such a path, whose file gets this mode. Replaces a socket on which no process listens, and no other file.
 * TORC_LOCKED: a process listens there. TORC_IO: any other failure. `text` then says what is wrong. */
enum torc_status router_unix_socket_listen(const char *path, mode_t mode, int backlog,
                                           char text[NET_TCP_TEXT_SIZE],
                                           struct router_unix_socket *ret_socket,
                                           int *ret_fd) TORC_MUST_CHECK;

/* Removes the file, unless another one has taken its place. Call it before the socket is closed. */
void router_unix_socket_remove(const struct router_unix_socket *own);

#endif /* TORC_ROUTER_DRIVER_UNIX_SOCKET_H */
