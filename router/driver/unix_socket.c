#include "router/driver/unix_socket.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/base/assert.h"

enum { LOCK_TRIES_MAX = 100, LOCK_PAUSE_US = 10000 };

bool router_unix_socket_path_fits(const char *path)
{
    size_t size = 0;
    while ((unsigned char)path[size] > ' ')
        size++;
    return path[0] == '/' && path[size] == '\0' && path[size - 1] != '/' &&
           size < sizeof(((struct sockaddr_un *)NULL)->sun_path);
}

/* A socket between bind and listen looks stale. So routers that start together take turns, or one would remove the file of
 * the other. Any user may lock a shared directory, so the wait has an end. Returns the descriptor of the lock, or -1. */
static int directory_lock(struct sockaddr_un address)
{
    int fd = open(dirname(address.sun_path), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    for (int i = 0; fd >= 0 && i < LOCK_TRIES_MAX && flock(fd, LOCK_EX | LOCK_NB) != 0; i++)
        usleep(LOCK_PAUSE_US);
    return fd;
}

/* Returns 0 or an errno. ENOTSOCK: the path has another kind of file. EADDRINUSE: a process listens there. */
static int stale_file_remove(const struct sockaddr_un *address)
{
    struct stat file;
    if (lstat(address->sun_path, &file) != 0)
        return errno == ENOENT ? 0 : errno;
    if (!S_ISSOCK(file.st_mode))
        return ENOTSOCK;
    int probe = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (probe < 0)
        return errno;
    int error = connect(probe, (const struct sockaddr *)address, sizeof(*address)) == 0 ? 0 : errno;
    close(probe);
    if (error == ECONNREFUSED)
        return unlink(address->sun_path) == 0 ? 0 : errno;
    return error == 0 || error == EAGAIN ? EADDRINUSE : error; /* EAGAIN: its queue is full. */
}

/* The file has its mode from its first moment. Returns 0 or an errno. */
static int file_create(struct router_unix_socket *own, int fd, mode_t mode, int backlog)
{
    mode_t old_mask = umask(~mode & 0777);
    bool is_bound = bind(fd, (const struct sockaddr *)&own->address, sizeof(own->address)) == 0;
    umask(old_mask);
    return is_bound && listen(fd, backlog) == 0 && lstat(own->address.sun_path, &own->file) == 0
               ? 0
               : errno;
}

enum torc_status router_unix_socket_listen(const char *path, mode_t mode, int backlog,
                                           char text[NET_TCP_TEXT_SIZE],
                                           struct router_unix_socket *ret_socket, int *ret_fd)
{
    struct router_unix_socket own = {.address.sun_family = AF_UNIX};
    TORC_ASSERT(router_unix_socket_path_fits(path));
    memcpy(own.address.sun_path, path, strlen(path));
    int lock = directory_lock(own.address);
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    int error = fd < 0 ? errno : stale_file_remove(&own.address);
    if (error == 0)
        error = file_create(&own, fd, mode, backlog);
    if (lock >= 0)
        close(lock);
    if (error == 0) {
        *ret_socket = own;
        *ret_fd = fd;
        return TORC_OK;
    }
    if (fd >= 0)
        close(fd);
    snprintf(text, NET_TCP_TEXT_SIZE, "cannot listen on %s: %s", path,
             error == EADDRINUSE ? "another process listens there"
             : error == ENOTSOCK ? "a file that is no socket has this path"
             : error == ENOENT   ? "its directory does not exist"
                                 : strerror(error));
    return error == EADDRINUSE ? TORC_LOCKED : TORC_IO;
}

void router_unix_socket_remove(const struct router_unix_socket *own)
{
    struct stat file;
    if (lstat(own->address.sun_path, &file) == 0 && file.st_dev == own->file.st_dev &&
        file.st_ino == own->file.st_ino)
        (void)unlink(own->address.sun_path);
}
