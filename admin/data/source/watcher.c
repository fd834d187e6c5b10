#include "admin/data/source/watcher.h"

#include <errno.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "admin/data/source/link.h"
#include "lib/base/alloc.h"
#include "lib/base/assert.h"
#include "lib/base/slice.h"
#include "lib/base/thread.h"

enum { LOOK_MS = 200 };

#define IN_VAIN "warning: the source got FAILOVER, but has no replica that could take over"

struct admin_source_watcher {
    admin_source_on_info on_info;
    void *context;
    int stop_fd, detach_fd;
    pthread_t thread;

    pthread_mutex_t mutex;             /* For the next two fields. */
    struct admin_source_peer attached; /* Port 0: none. */
    bool is_new;                       /* The link below may be to another server. */

    /* These belong to the thread. */
    struct admin_source server;
    struct admin_source_link *link;
    bool leaves_failover; /* The present FAILOVER has had a real replica, or cannot be aborted. */
};

/* A server without replicas refuses FAILOVER. With only the tool, it accepts the command and then waits for ever. */
static void failover_end(struct admin_source_watcher *watcher, struct base_bytes info)
{
    struct admin_source_peer replica;
    struct admin_source_reply reply;
    bool waits =
        base_slice_is(admin_source_info_text(info, "master_failover_state"), "waiting-for-sync");
    watcher->leaves_failover =
        waits && (watcher->leaves_failover || admin_source_replicas_find(info, &replica, 1) > 0);
    if (!waits || watcher->leaves_failover)
        return;
    enum torc_status status = admin_source_ask(watcher->link, &reply, "FAILOVER ABORT");
    watcher->leaves_failover = status == TORC_DENIED;
    if (status == TORC_OK)
        fputs(IN_VAIN ". This command has aborted the failover, so the source's writers continue\n",
              stderr);
    else if (status == TORC_DENIED)
        fputs(IN_VAIN ", so its writers wait. Send the source FAILOVER ABORT: this command's user "
                      "lacks the right +failover\n",
              stderr);
}

/* False: the link is of no more use. */
static bool look(struct admin_source_watcher *watcher)
{
    struct admin_source_reply info;
    struct admin_error error = {0}; /* The tool's own link reports the same troubles. */
    pthread_mutex_lock(&watcher->mutex);
    const struct admin_source_peer peer = watcher->attached;
    bool is_stale = watcher->is_new && watcher->link != NULL;
    watcher->is_new = false;
    pthread_mutex_unlock(&watcher->mutex);
    if (is_stale || !admin_source_move(&watcher->server, peer.host, peer.port) ||
        (watcher->link == NULL && admin_source_link_open(&watcher->server, watcher->stop_fd, &error,
                                                         &watcher->link) != TORC_OK) ||
        admin_source_ask(watcher->link, &info, "INFO") != TORC_OK)
        return false;
    bool stays = watcher->on_info != NULL && watcher->on_info(watcher->context, info.text);
    if (!stays && admin_source_is_shutting_down(info.text))
        (void)eventfd_write(watcher->detach_fd, 1);
    failover_end(watcher, info.text); /* Last, since its command overwrites the reply. */
    return true;
}

static void *run(void *context)
{
    struct admin_source_watcher *watcher = context;
    struct pollfd stop = {watcher->stop_fd, POLLIN, 0};
    while (poll(&stop, 1, LOOK_MS) <= 0) {
        if (!look(watcher)) {
            admin_source_link_close(watcher->link);
            watcher->link = NULL;
        }
    }
    admin_source_link_close(watcher->link);
    return NULL;
}

static void watcher_free(struct admin_source_watcher *watcher)
{
    if (watcher->stop_fd >= 0)
        close(watcher->stop_fd);
    if (watcher->detach_fd >= 0)
        close(watcher->detach_fd);
    pthread_mutex_destroy(&watcher->mutex);
    explicit_bzero(&watcher->server, sizeof(watcher->server));
    base_free(base_allocator_system(), watcher, sizeof(*watcher));
}

struct admin_source_watcher *admin_source_watcher_start(const struct admin_source *source,
                                                        admin_source_on_info on_info, void *context)
{
    struct admin_source_watcher *watcher =
        base_alloc_zero(base_allocator_system(), sizeof(*watcher));
    watcher->on_info = on_info;
    watcher->context = context;
    watcher->server = *source;
    watcher->stop_fd = eventfd(0, EFD_CLOEXEC);
    watcher->detach_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    pthread_mutex_init(&watcher->mutex, NULL);
    if (watcher->stop_fd >= 0 && watcher->detach_fd >= 0 &&
        base_thread_start(&watcher->thread, run, watcher))
        return watcher;
    int number = errno;
    watcher_free(watcher);
    errno = number;
    return NULL;
}

void admin_source_watcher_stop(struct admin_source_watcher *watcher)
{
    if (watcher == NULL)
        return;
    int result = eventfd_write(watcher->stop_fd, 1);
    TORC_ASSERT(result == 0);
    pthread_join(watcher->thread, NULL);
    watcher_free(watcher);
}

void admin_source_watcher_attach(struct admin_source_watcher *watcher,
                                 const struct admin_source_peer *peer)
{
    pthread_mutex_lock(&watcher->mutex);
    watcher->attached = peer != NULL ? *peer : (struct admin_source_peer){.port = 0};
    watcher->is_new = true;
    pthread_mutex_unlock(&watcher->mutex);
}

int admin_source_watcher_detach_fd(const struct admin_source_watcher *watcher)
{
    return watcher->detach_fd;
}
