/*
 * The thread that fills the spool. README.md says how it finds the primary, and what it acknowledges.
 */
#include <inttypes.h>
#include <poll.h>
#include <sys/eventfd.h>

#include "admin/cli/report.h"
#include "admin/data/source/psync.h"
#include "admin/data/source/replica_int.h"
#include "lib/base/slice.h"

enum {
    BACKOFF_MIN_MS = 50,
    BACKOFF_MAX_MS = 2000,
    SNAPSHOT_TRIES_MAX = 3, /* Each try makes the source fork. */
    SNAPSHOT_START_SIZE = 4096,
    HEARTBEAT_MS = 1000,
    PEERS_KEEP_MS = 3000,
    /* Bytes wait for so long, or until they are so many, so that one sync serves many writes. */
    GATHER_MS = 5,
    GATHER_SIZE = 1 << 20,
    CANDIDATES_MAX = 2 * (ADMIN_SOURCE_PEERS_MAX + 2),
};

static const char getack[] = "*3\r\n$8\r\nREPLCONF\r\n$6\r\nGETACK\r\n$1\r\n*\r\n";

enum outcome {
    UNAVAILABLE, /* The server cannot be used now. */
    INTERRUPTED, /* It was used, and the connection is lost. */
    UNFIT,       /* It will never be of use, but another server may be the primary. */
    DEAD_END,    /* It has the stream's beginning, and cannot continue it. */
    FATAL,
};

struct receiver {
    struct admin_source_shared *shared;
    struct admin_source server;
    struct admin_source_link *link;
    /* The servers to try in this round. The first one is the last primary. */
    struct admin_source_peer candidates[CANDIDATES_MAX];
    size_t candidate_count;
    size_t trusted_count; /* The last primary, and the servers that it names as its own primary. */
    bool has_connected;
    bool needs_snapshot; /* The last server that was tried cannot continue the stream. */
    unsigned snapshot_tries;
    uint8_t snapshot_start[SNAPSHOT_START_SIZE];
    uint64_t snapshot_received;
    struct admin_error error;
};

/* False: the thread shall end. */
static bool pause_for(const struct admin_source_shared *shared, int ms)
{
    struct pollfd cancel = {shared->cancel_fd, POLLIN, 0};
    return poll(&cancel, 1, ms) <= 0;
}

/* A server that shuts down takes no more writes. Its last ones are worth waiting for, and a snapshot is not. */
static bool lacks_writes(const struct admin_source_shared *shared, struct base_bytes info)
{
    struct admin_source_spool_facts facts = admin_source_spool_facts(shared->spool);
    return facts.id != 0 &&
           admin_source_info_number(info, "master_repl_offset", 0) > facts.synced.offset;
}

static enum outcome link_failure(struct receiver *receiver, enum torc_status status)
{
    if (receiver->link != NULL)
        ADMIN_FAIL_INTO(&receiver->error, "%s", admin_source_link_error(receiver->link).text);
    return status == TORC_DENIED || status == TORC_UNSUPPORTED || status == TORC_MALFORMED
               ? UNFIT
               : UNAVAILABLE;
}

/* ---- The snapshot ---- */

static bool snapshot_take(void *context, struct base_bytes piece, uint64_t size)
{
    struct receiver *receiver = context;
    struct admin_source_shared *shared = receiver->shared;
    if (receiver->snapshot_received < SNAPSHOT_START_SIZE) {
        size_t room = SNAPSHOT_START_SIZE - (size_t)receiver->snapshot_received;
        memcpy(receiver->snapshot_start + receiver->snapshot_received, piece.data,
               piece.size < room ? piece.size : room);
    }
    receiver->snapshot_received += piece.size;
    pthread_mutex_lock(&shared->mutex);
    shared->state.phase = ADMIN_SOURCE_SNAPSHOT;
    shared->state.snapshot_received = receiver->snapshot_received;
    shared->state.snapshot_size = size;
    pthread_mutex_unlock(&shared->mutex);
    return admin_source_spool_add_snapshot(shared->spool, piece, &receiver->error);
}

/* Counts a snapshot that the source has begun, and that has not arrived. */
static enum outcome snapshot_failure(struct receiver *receiver, enum torc_status status)
{
    if (status == TORC_FULL || link_failure(receiver, status) == UNFIT)
        return FATAL;
    if (++receiver->snapshot_tries < SNAPSHOT_TRIES_MAX)
        return INTERRUPTED;
    return ADMIN_TROUBLE_AS(FATAL, &receiver->error, SNAPSHOT_FAILS, receiver->error.text,
                            SNAPSHOT_TRIES_MAX);
}

/* TORC_FULL: the spool has failed, and the receiver has the error. */
static enum torc_status snapshot_receive(struct receiver *receiver,
                                         const struct admin_source_position *position)
{
    struct admin_source_spool *spool = receiver->shared->spool;
    receiver->snapshot_received = 0;
    memset(receiver->snapshot_start, 0, SNAPSHOT_START_SIZE);
    if (!admin_source_spool_begin(spool, &receiver->error))
        return TORC_FULL;
    enum torc_status status = admin_source_psync_snapshot(receiver->link, snapshot_take, receiver);
    if (status != TORC_OK)
        return status;
    uint64_t database =
        admin_source_psync_database(base_bytes_of(receiver->snapshot_start, SNAPSHOT_START_SIZE));
    return admin_source_spool_commit(spool, position, database, &receiver->error) ? TORC_OK
                                                                                  : TORC_FULL;
}

/* ---- The stream ---- */

static bool ends_with_getack(struct base_bytes bytes)
{
    size_t size = sizeof(getack) - 1;
    return bytes.size >= size && memcmp(bytes.data + bytes.size - size, getack, size) == 0;
}

/* Waits for bytes, and then a little for more. It does not keep a client waiting that has sent WAIT. */
static enum torc_status gather(struct admin_source_link *link)
{
    enum torc_status status = TORC_OK;
    if (admin_source_link_input(link).size == 0)
        status = admin_source_link_fill(link, HEARTBEAT_MS);
    uint64_t now_ms = admin_now_ms(), deadline_ms = now_ms + GATHER_MS;
    for (; status == TORC_OK && now_ms < deadline_ms; now_ms = admin_now_ms()) {
        struct base_bytes input = admin_source_link_input(link);
        if (input.size >= GATHER_SIZE || ends_with_getack(input))
            break;
        status = admin_source_link_fill(link, deadline_ms - now_ms);
    }
    return status == TORC_TIMEOUT ? TORC_OK : status;
}

/* A paused source sends no PING. So silence means a lost connection only if the watcher cannot explain it. */
static bool is_lost(struct admin_source_shared *shared, uint64_t heard_ms)
{
    pthread_mutex_lock(&shared->mutex);
    uint64_t known_ms = shared->current_ms > heard_ms ? shared->current_ms : heard_ms;
    pthread_mutex_unlock(&shared->mutex);
    return admin_now_ms() - known_ms > ADMIN_SOURCE_SILENCE_MS;
}

static enum outcome stream_receive(struct receiver *receiver, uint64_t offset)
{
    struct admin_source_shared *shared = receiver->shared;
    struct admin_source_link *link = receiver->link;
    uint64_t heard_ms = admin_now_ms();
    enum torc_status status = TORC_OK;
    while (status == TORC_OK) {
        status = admin_source_psync_ack(link, offset);
        if (status == TORC_OK)
            status = gather(link);
        struct base_bytes input = admin_source_link_input(link);
        if (input.size == 0) {
            if (status == TORC_OK && is_lost(shared, heard_ms))
                status = ADMIN_FAIL_AS(TORC_TIMEOUT, admin_source_link_failure(link),
                                       "has sent nothing for %d s", ADMIN_SOURCE_SILENCE_MS / 1000);
            continue;
        }
        if (!admin_source_spool_append(shared->spool, input, &receiver->error))
            return FATAL;
        offset += input.size;
        heard_ms = admin_now_ms();
        admin_source_link_consume(link, input.size);
        pthread_mutex_lock(&shared->mutex);
        pthread_cond_broadcast(&shared->changed);
        pthread_mutex_unlock(&shared->mutex);
    }
    (void)link_failure(receiver, status);
    return INTERRUPTED;
}

/* ---- One server ---- */

static enum outcome cannot_continue(struct receiver *receiver, enum admin_source_verdict verdict)
{
    static const enum wire_trouble codes[] = {
        [ADMIN_SOURCE_CONTINUES] = WIRE_TROUBLE_STREAM_UNOFFERED,
        [ADMIN_SOURCE_UNRELATED] = WIRE_TROUBLE_STREAM_UNRELATED,
        [ADMIN_SOURCE_DIVERGED] = WIRE_TROUBLE_STREAM_DIVERGED,
        [ADMIN_SOURCE_OUTRUN] = WIRE_TROUBLE_STREAM_OUTRUN};
    const uint64_t offset = admin_source_spool_facts(receiver->shared->spool).synced.offset;
    admin_fail_because(
        &receiver->error, 0 /* kind */,
        wire_reason_of(codes[verdict], "%s %" PRIu64, receiver->server.name, offset));
    receiver->needs_snapshot = true;
    return verdict == ADMIN_SOURCE_UNRELATED ? UNFIT : DEAD_END;
}

static void connection_note(struct receiver *receiver)
{
    struct admin_source_shared *shared = receiver->shared;
    pthread_mutex_lock(&shared->mutex);
    memcpy(shared->state.host, receiver->server.host, sizeof(shared->state.host));
    shared->state.port = receiver->server.port;
    shared->state.is_connected = true;
    shared->state.reconnects += receiver->has_connected;
    shared->state.source_offset = 0; /* An earlier primary may have been further. */
    shared->state.trouble.text[0] = '\0';
    pthread_mutex_unlock(&shared->mutex);
    receiver->has_connected = true;
}

static enum outcome primary_follow(struct receiver *receiver, struct base_bytes info)
{
    struct admin_source_spool *spool = receiver->shared->spool;
    struct admin_source_spool_facts facts = admin_source_spool_facts(spool);
    const struct admin_source_request request = {.info = info,
                                                 .from = facts.id != 0 ? &facts.synced : NULL};
    struct admin_source_answer answer;
    enum admin_source_verdict verdict =
        facts.id != 0 ? admin_source_position_judge(&facts.synced, info) : ADMIN_SOURCE_CONTINUES;
    if (verdict != ADMIN_SOURCE_CONTINUES)
        return cannot_continue(receiver, verdict);
    enum torc_status status = admin_source_psync(receiver->link, &request, &answer);
    if (status != TORC_OK)
        return facts.id == 0 ? snapshot_failure(receiver, status) : link_failure(receiver, status);
    if (facts.id != 0 && answer.has_snapshot)
        return cannot_continue(receiver, verdict);
    if (facts.id != 0 && !admin_source_spool_set_id(spool, answer.position.id, &receiver->error))
        return FATAL;
    connection_note(receiver);
    status = facts.id == 0 ? snapshot_receive(receiver, &answer.position) : TORC_OK;
    return status == TORC_OK ? stream_receive(receiver, answer.position.offset)
                             : snapshot_failure(receiver, status);
}

/* Puts the server at this index, unless it stands before there already. Returns whether it did. */
static bool candidate_insert(struct receiver *receiver, size_t index,
                             const struct admin_source_peer *peer)
{
    struct admin_source_peer *all = receiver->candidates;
    for (size_t i = 0; i < index; i++) {
        if (all[i].port == peer->port && strcmp(all[i].host, peer->host) == 0)
            return false;
    }
    if (receiver->candidate_count == CANDIDATES_MAX)
        return false;
    memmove(all + index + 1, all + index, (receiver->candidate_count++ - index) * sizeof(*all));
    all[index] = *peer;
    return true;
}

static enum outcome candidate_try(struct receiver *receiver, size_t index)
{
    struct admin_source_peer peer = receiver->candidates[index];
    struct admin_source_reply info;
    receiver->server = *receiver->shared->source;
    if (!admin_source_move(&receiver->server, peer.host, peer.port))
        return UNAVAILABLE;
    /* A request to detach was for the last link. The thread's end makes such a request too, so look for it after. */
    int detach_fd = admin_source_watcher_detach_fd(receiver->shared->watcher);
    (void)eventfd_read(detach_fd, &(eventfd_t){0});
    if (!pause_for(receiver->shared, 0))
        return UNAVAILABLE;
    enum torc_status status =
        admin_source_link_open(&receiver->server, detach_fd, &receiver->error, &receiver->link);
    if (status == TORC_OK)
        status = admin_source_ask(receiver->link, &info, "INFO");
    if (status != TORC_OK)
        return link_failure(receiver, status);
    if (admin_source_info_number(info.text, "loading", 0) != 0)
        return link_failure(receiver,
                            ADMIN_FAIL_AS(TORC_BUSY, admin_source_link_failure(receiver->link),
                                          "is loading its data"));
    if (admin_source_is_shutting_down(info.text) && !lacks_writes(receiver->shared, info.text))
        return link_failure(receiver,
                            ADMIN_FAIL_AS(TORC_BUSY, admin_source_link_failure(receiver->link),
                                          "is shutting down"));
    if (!admin_source_is_replica(info.text)) {
        admin_source_watcher_attach(receiver->shared->watcher, &peer);
        return primary_follow(receiver, info.text);
    }
    if (admin_source_primary_find(info.text, &peer) &&
        candidate_insert(receiver, index + 1, &peer) && index < receiver->trusted_count)
        receiver->trusted_count++;
    return link_failure(receiver,
                        ADMIN_FAIL_AS(TORC_BUSY, admin_source_link_failure(receiver->link),
                                      "is a replica now, and its primary is not available"));
}

/* ---- All servers ---- */

static void candidates_list(struct receiver *receiver)
{
    struct admin_source_shared *shared = receiver->shared;
    struct admin_source_peer given = {.port = shared->source->port};
    memcpy(given.host, shared->source->host, sizeof(given.host));
    receiver->candidate_count = receiver->trusted_count = 1;
    pthread_mutex_lock(&shared->mutex);
    memcpy(receiver->candidates[0].host, shared->state.host, sizeof(shared->state.host));
    receiver->candidates[0].port = shared->state.port;
    /* Only the replication id shows that another server has the right data, and the snapshot brings that id. */
    if (admin_source_spool_facts(shared->spool).id != 0) {
        (void)candidate_insert(receiver, receiver->candidate_count, &given);
        for (size_t i = 0; i < shared->peer_count; i++)
            (void)candidate_insert(receiver, receiver->candidate_count, &shared->peers[i]);
    }
    pthread_mutex_unlock(&shared->mutex);
}

/* Tries each server, until one has served. Returns UNAVAILABLE, INTERRUPTED or FATAL, with the reason. */
static enum outcome round_run(struct receiver *receiver, struct admin_error *trouble)
{
    enum outcome result = UNAVAILABLE;
    bool needs_snapshot = false;
    candidates_list(receiver);
    for (size_t i = 0; i < receiver->candidate_count && pause_for(receiver->shared, 0); i++) {
        receiver->needs_snapshot = false;
        enum outcome outcome = candidate_try(receiver, i);
        admin_source_link_close(receiver->link);
        receiver->link = NULL;
        admin_source_watcher_attach(receiver->shared->watcher, NULL);
        bool has_served = outcome == INTERRUPTED || outcome == FATAL;
        bool is_trusted = i < receiver->trusted_count;
        bool is_final = outcome == DEAD_END || (outcome == UNFIT && is_trusted);
        if (has_served || is_final || (is_trusted && result != FATAL))
            *trouble = receiver->error;
        if (has_served)
            return outcome;
        needs_snapshot |= is_final && receiver->needs_snapshot;
        if (is_final)
            result = FATAL; /* Unless a later server can continue. */
    }
    receiver->needs_snapshot = needs_snapshot;
    return result;
}

void *admin_source_receiver_run(void *context)
{
    struct admin_source_shared *shared = context;
    struct receiver receiver = {.shared = shared};
    struct admin_error trouble = {};
    int backoff_ms = 0;
    while (pause_for(shared, backoff_ms)) {
        uint64_t start_ms = admin_now_ms();
        enum outcome outcome = round_run(&receiver, &trouble);
        pthread_mutex_lock(&shared->mutex);
        shared->state.phase = ADMIN_SOURCE_WAITING;
        shared->state.is_connected = false;
        shared->state.has_failed = outcome == FATAL;
        shared->state.needs_snapshot = outcome == FATAL && receiver.needs_snapshot;
        shared->state.trouble = trouble;
        pthread_cond_broadcast(&shared->changed);
        pthread_mutex_unlock(&shared->mutex);
        if (outcome == FATAL)
            break;
        if (backoff_ms == 0 ||
            (outcome == INTERRUPTED && admin_now_ms() - start_ms > HEARTBEAT_MS / 2))
            backoff_ms = BACKOFF_MIN_MS;
        else
            backoff_ms = 2 * backoff_ms < BACKOFF_MAX_MS ? 2 * backoff_ms : BACKOFF_MAX_MS;
    }
    explicit_bzero(&receiver.server, sizeof(receiver.server));
    return NULL;
}

/* ---- The watcher's news ---- */

bool admin_source_receiver_on_info(void *context, struct base_bytes info)
{
    struct admin_source_shared *shared = context;
    uint64_t offset = admin_source_info_number(info, "master_repl_offset", 0);
    pthread_mutex_lock(&shared->mutex);
    struct admin_source_spool_facts facts = admin_source_spool_facts(shared->spool);
    if (facts.id != 0 && !admin_source_is_replica(info) &&
        base_slice_is(admin_source_info_text(info, "master_replid"), facts.synced.id)) {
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

    const struct admin_source_peer *promoted =
        admin_source_promotions_look(&shared->promotions, shared->source, info, admin_now_ms());
    pthread_mutex_lock(&shared->mutex);
    shared->state.promoted = promoted != NULL ? *promoted : (struct admin_source_peer){.port = 0};
    pthread_mutex_unlock(&shared->mutex);
    return lacks_writes(shared, info);
}
