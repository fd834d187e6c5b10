/*
 * The thread that reads the primary's INFO, on a connection of its own. It learns the primary's offset and replicas.
 * It also ends the two waits in which a primary would keep its writers paused for the tool: FAILOVER and SHUTDOWN.
 */
#include <sys/eventfd.h>

#include "admin/cli/report.h"
#include "admin/source/link.h"
#include "admin/source/replica_int.h"

enum { LOOK_MS = 200, PEERS_KEEP_MS = 3000 };

struct watcher {
    struct admin_source_shared *shared;
    struct admin_source server;
    struct admin_source_link *link;
    uint64_t attachments;
    bool leaves_failover; /* The present FAILOVER has had a real replica, or cannot be aborted. */
};

static void info_note(struct admin_source_shared *shared, struct base_bytes info)
{
    uint64_t offset = admin_source_info_number(info, "master_repl_offset", 0);
    pthread_mutex_lock(&shared->mutex);
    struct admin_source_spool_facts facts = admin_source_spool_facts(shared->spool);
    if (facts.id != 0 && !admin_source_is_replica(info) &&
        admin_source_text_is(admin_source_info_text(info, "master_replid"), facts.synced.id)) {
        struct admin_source_peer peers[ADMIN_SOURCE_PEERS_MAX];
        size_t count = admin_source_replicas_find(info, peers, ADMIN_SOURCE_PEERS_MAX);
        /* A replica leaves the list just when it is promoted, so an empty list replaces the last one only later. A
         * replica that was detached for another purpose must not pass for a new primary for ever. */
        if (count > 0 || admin_now_ms() - shared->peers_ms > PEERS_KEEP_MS) {
            memcpy(shared->peers, peers, count * sizeof(*peers));
            shared->peer_count = count;
            shared->peers_ms = admin_now_ms();
        }
        shared->state.source_offset = offset;
        if (offset <= facts.synced.offset)
            shared->current_ms = admin_now_ms();
    }
    pthread_mutex_unlock(&shared->mutex);
}

/* A server that shuts down takes no more writes, so its offset is final. */
bool admin_source_must_detach(const struct admin_source_shared *shared, struct base_bytes info)
{
    struct admin_source_spool_facts facts = admin_source_spool_facts(shared->spool);
    return admin_source_info_text(info, "shutdown_in_milliseconds").size > 0 &&
           (facts.id == 0 ||
            admin_source_info_number(info, "master_repl_offset", 0) <= facts.synced.offset);
}

/* A server without replicas refuses FAILOVER. With only the tool, it accepts the command and then waits for ever. */
static void failover_end(struct watcher *watcher, struct base_bytes info)
{
    struct admin_source_shared *shared = watcher->shared;
    struct admin_source_peer replica;
    struct admin_source_reply reply;
    bool waits = admin_source_text_is(admin_source_info_text(info, "master_failover_state"),
                                      "waiting-for-sync");
    watcher->leaves_failover =
        waits && (watcher->leaves_failover || admin_source_replicas_find(info, &replica, 1) > 0);
    if (!waits || watcher->leaves_failover)
        return;
    enum torc_status status = admin_source_ask(watcher->link, &reply, "FAILOVER ABORT");
    watcher->leaves_failover = status == TORC_DENIED;
    if (status != TORC_OK && status != TORC_DENIED)
        return;
    pthread_mutex_lock(&shared->mutex);
    shared->state.warning =
        status == TORC_OK
            ? "the source got FAILOVER, but has no replica that could take over. This command has "
              "aborted the failover, so the source's writers go on"
            : "the source got FAILOVER, but has no replica that could take over, so its writers "
              "wait. Send the source FAILOVER ABORT: this command's user lacks the right +failover";
    shared->state.warning_count++;
    pthread_mutex_unlock(&shared->mutex);
}

/* False: the link is of no more use. */
static bool look(struct watcher *watcher)
{
    struct admin_source_shared *shared = watcher->shared;
    struct admin_source_reply info;
    char error[ADMIN_SOURCE_ERROR_SIZE]; /* The receiver reports the same troubles. */
    pthread_mutex_lock(&shared->mutex);
    const struct admin_source_peer peer = shared->attached;
    bool is_stale = watcher->link != NULL && watcher->attachments != shared->attachments;
    watcher->attachments = shared->attachments;
    pthread_mutex_unlock(&shared->mutex);
    if (is_stale || !admin_source_move(&watcher->server, peer.host, peer.port) ||
        (watcher->link == NULL && admin_source_link_open(&watcher->server, shared->cancel_fd, error,
                                                         &watcher->link) != TORC_OK) ||
        admin_source_ask(watcher->link, &info, "INFO") != TORC_OK)
        return false;
    info_note(shared, info.text);
    if (admin_source_must_detach(shared, info.text))
        (void)eventfd_write(shared->detach_fd, 1);
    failover_end(watcher, info.text); /* Last, since its command overwrites the reply. */
    return true;
}

void *admin_source_watcher_run(void *context)
{
    struct admin_source_shared *shared = context;
    struct watcher watcher = {.shared = shared, .server = *shared->source};
    while (admin_source_pause(shared, LOOK_MS)) {
        if (!look(&watcher)) {
            admin_source_link_close(watcher.link);
            watcher.link = NULL;
        }
    }
    admin_source_link_close(watcher.link);
    explicit_bzero(&watcher.server, sizeof(watcher.server));
    return NULL;
}
