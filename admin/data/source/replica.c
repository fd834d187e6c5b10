#include "admin/data/source/replica.h"

#include <errno.h>
#include <inttypes.h>
#include <sys/eventfd.h>
#include <time.h>
#include <unistd.h>

#include "admin/data/source/replica_int.h"
#include "lib/base/assert.h"
#include "lib/base/clock.h"
#include "lib/base/thread.h"

/* Redis takes no larger command by default. No cluster takes one so large, but its key may be excluded. */
enum { COMMAND_SIZE_MAX = 1 << 30 };

struct admin_source_replica {
    struct admin_source_shared shared;
    pthread_t thread;
    bool has_thread;
    struct admin_source_stream stream;
    uint64_t read_offset; /* The stream has got the bytes before it. */
    bool has_sought;
};

enum torc_status admin_source_replica_open(const struct admin_source_replica_config *config,
                                           struct admin_error *error,
                                           struct admin_source_replica **ret_replica)
{
    struct admin_source_spool *spool = NULL;
    enum torc_status status =
        admin_source_spool_open(config->dir, config->spool_size_max, error, &spool);
    if (status != TORC_OK)
        return status;
    struct admin_source_replica *replica =
        base_alloc_zero(base_allocator_system(), sizeof(*replica));
    struct admin_source_shared *shared = &replica->shared;
    shared->source = config->source;
    shared->spool = spool;
    shared->cancel_fd = -1;
    memcpy(shared->state.host, config->source->host, sizeof(shared->state.host));
    shared->state.port = config->source->port;
    pthread_mutex_init(&shared->mutex, NULL);
    pthread_cond_init(&shared->changed, NULL);
    admin_source_stream_init(&replica->stream, base_allocator_system(), 0, COMMAND_SIZE_MAX);
    *ret_replica = replica;
    return TORC_OK;
}

void admin_source_replica_start(struct admin_source_replica *replica)
{
    struct admin_source_shared *shared = &replica->shared;
    TORC_ASSERT(shared->cancel_fd < 0);
    shared->cancel_fd = eventfd(0, EFD_CLOEXEC);
    if (shared->cancel_fd >= 0)
        shared->watcher =
            admin_source_watcher_start(shared->source, admin_source_receiver_on_info, shared);
    replica->has_thread = shared->watcher != NULL &&
                          base_thread_start(&replica->thread, admin_source_receiver_run, shared);
    if (replica->has_thread)
        return;
    const char *reason = strerror(errno);
    pthread_mutex_lock(&shared->mutex);
    shared->state.has_failed = true;
    ADMIN_TROUBLE_INTO(&shared->state.trouble, NO_THREAD, reason);
    pthread_mutex_unlock(&shared->mutex);
}

static void threads_stop(struct admin_source_replica *replica)
{
    struct admin_source_shared *shared = &replica->shared;
    if (replica->has_thread) { /* The receiver needs this order. */
        bool is_told = eventfd_write(shared->cancel_fd, 1) == 0 &&
                       eventfd_write(admin_source_watcher_detach_fd(shared->watcher), 1) == 0;
        TORC_ASSERT(is_told);
        pthread_join(replica->thread, NULL);
    }
    admin_source_watcher_stop(shared->watcher);
    if (shared->cancel_fd >= 0)
        close(shared->cancel_fd);
    replica->has_thread = false;
    shared->watcher = NULL;
    shared->cancel_fd = -1;
}

void admin_source_replica_reset(struct admin_source_replica *replica,
                                const struct admin_source_peer *server, bool removes)
{
    struct admin_source_shared *shared = &replica->shared;
    threads_stop(replica);
    if (removes)
        admin_source_spool_clear(shared->spool);
    replica->has_sought &= !removes;
    pthread_mutex_lock(&shared->mutex);
    shared->state = (struct admin_source_state){.port = server->port};
    memcpy(shared->state.host, server->host, sizeof(shared->state.host));
    shared->peer_count = 0;
    pthread_mutex_unlock(&shared->mutex);
}

void admin_source_replica_close(struct admin_source_replica *replica, bool removes)
{
    if (replica == NULL)
        return;
    struct admin_source_shared *shared = &replica->shared;
    threads_stop(replica);
    admin_source_spool_close(shared->spool, removes);
    admin_source_stream_fini(&replica->stream);
    pthread_cond_destroy(&shared->changed);
    pthread_mutex_destroy(&shared->mutex);
    base_free(base_allocator_system(), replica, sizeof(*replica));
}

void admin_source_replica_state(struct admin_source_replica *replica,
                                struct admin_source_state *ret_state)
{
    struct admin_source_shared *shared = &replica->shared;
    pthread_mutex_lock(&shared->mutex);
    struct admin_source_spool_facts facts = admin_source_spool_facts(shared->spool);
    *ret_state = shared->state;
    pthread_mutex_unlock(&shared->mutex);
    ret_state->spool_size = facts.size;
    if (facts.id == 0)
        return;
    ret_state->phase = ADMIN_SOURCE_STREAMING;
    ret_state->snapshot_received = ret_state->snapshot_size = facts.snapshot_size;
    ret_state->spool_id = facts.id;
    ret_state->snapshot_offset = facts.snapshot_offset;
    ret_state->snapshot_database = facts.snapshot_database;
    ret_state->has_snapshot = facts.has_snapshot;
    ret_state->first_offset = facts.first_offset;
    ret_state->synced_offset = facts.synced.offset;
    if (ret_state->source_offset < facts.synced.offset)
        ret_state->source_offset = facts.synced.offset;
    memcpy(ret_state->replication_id, facts.synced.id, sizeof(facts.synced.id));
}

const char *admin_source_replica_snapshot_path(const struct admin_source_replica *replica)
{
    return admin_source_spool_snapshot_path(replica->shared.spool);
}

void admin_source_replica_drop_snapshot(struct admin_source_replica *replica)
{
    admin_source_spool_drop_snapshot(replica->shared.spool);
}

void admin_source_replica_release(struct admin_source_replica *replica, uint64_t offset)
{
    admin_source_spool_release(replica->shared.spool, offset);
}

/* ---- Reading ---- */

/* Gives the stream the next bytes of the spool, if there are any. */
static enum torc_status piece_read(struct admin_source_replica *replica, struct admin_error *error)
{
    struct base_bytes piece;
    enum torc_status status =
        admin_source_spool_read(replica->shared.spool, replica->read_offset, error, &piece);
    if (status == TORC_OK) {
        admin_source_stream_add(&replica->stream, piece);
        replica->read_offset += piece.size;
    }
    return status;
}

enum torc_status admin_source_replica_seek(struct admin_source_replica *replica, uint64_t offset,
                                           struct admin_error *error)
{
    admin_source_stream_fini(&replica->stream);
    admin_source_stream_init(&replica->stream, base_allocator_system(), offset, COMMAND_SIZE_MAX);
    replica->read_offset = offset;
    enum torc_status status = piece_read(replica, error);
    replica->has_sought = status == TORC_OK;
    return status;
}

/* Waits until the spool has bytes that the stream lacks. */
static enum torc_status bytes_await(struct admin_source_replica *replica,
                                    const struct timespec *deadline, struct admin_error *error)
{
    struct admin_source_shared *shared = &replica->shared;
    enum torc_status status = TORC_OK;
    pthread_mutex_lock(&shared->mutex);
    while (status == TORC_OK &&
           admin_source_spool_facts(shared->spool).synced.offset == replica->read_offset) {
        if (shared->state.has_failed) {
            *error = shared->state.trouble;
            status = TORC_CLOSED;
        } else if (pthread_cond_clockwait(&shared->changed, &shared->mutex, CLOCK_MONOTONIC,
                                          deadline) != 0) {
            status = TORC_TIMEOUT;
        }
    }
    pthread_mutex_unlock(&shared->mutex);
    return status;
}

enum torc_status admin_source_replica_read(struct admin_source_replica *replica,
                                           uint64_t timeout_ms, struct admin_error *error,
                                           struct admin_source_command *ret_command)
{
    TORC_ASSERT(replica->has_sought);
    enum router_token_result parsed = admin_source_stream_next(&replica->stream, ret_command);
    if (parsed == ROUTER_TOKEN_WHOLE)
        return TORC_OK;
    const struct timespec deadline = base_clock_after(timeout_ms);
    while (parsed == ROUTER_TOKEN_PARTIAL) {
        enum torc_status status = bytes_await(replica, &deadline, error);
        if (status == TORC_OK)
            status = piece_read(replica, error);
        if (status != TORC_OK)
            return status;
        parsed = admin_source_stream_next(&replica->stream, ret_command);
    }
    if (parsed == ROUTER_TOKEN_WHOLE)
        return TORC_OK;
    return ADMIN_TROUBLE_AS(TORC_MALFORMED, error, WRITE_MALFORMED, replica->stream.offset,
                            COMMAND_SIZE_MAX >> 20,
                            admin_source_show(base_bytes_text(replica->stream.flaw)).text);
}
