#include "admin/services/follow/primaries.h"

#include <string.h>
#include <unistd.h>

#include "admin/cli/text.h"
#include "admin/client/target.h"
#include "admin/data/source/visit.h"
#include "admin/services/frame/log.h"
#include "lib/base/assert.h"

enum torc_status admin_primaries_find(const struct admin_source *source,
                                      const struct admin_follow_position *position,
                                      struct admin_error *error, struct admin_source_layout *layout)
{
    const struct admin_source_peer given = admin_source_peer_of(source);
    enum torc_status status = admin_source_layout_get(source, &given, error, layout);
    for (size_t i = 0;
         status != TORC_OK && status != TORC_DENIED && position->count > 1 && i < position->count;
         i++) {
        const struct admin_source_peer *server = &position->streams[i].server;
        if (!admin_source_peer_equal(server, &given) &&
            admin_source_layout_get(source, server, NULL /* error */, layout) == TORC_OK &&
            layout->count > 1)
            status = TORC_OK;
    }
    if (status == TORC_OK && layout->count == 1)
        layout->primaries[0] = given;
    if (status != TORC_OK || layout->count <= ADMIN_FOLLOW_PRIMARIES_MAX)
        return status;
    return ADMIN_FAIL_AS(
        TORC_TOO_LARGE, error,
        "the Redis Cluster has %zu primaries, and --follow takes up to %d. Stop the "
        "writers, and import without --follow",
        layout->count, ADMIN_FOLLOW_PRIMARIES_MAX);
}

bool admin_primaries_keep_slots(const struct admin_source_layout *layout, uint64_t checksum,
                                struct admin_error *error)
{
    if (layout->checksum == checksum && !layout->is_migrating)
        return true;
    return admin_fail_because(error, 0 /* kind */,
                              layout->is_migrating ? WIRE_REASON(SLOT_MIGRATES)
                              : layout->is_cluster ? WIRE_REASON(SLOTS_MIGRATED)
                                                   : WIRE_REASON(SLOTS_GONE));
}

/* ---- The spools ---- */

bool admin_primaries_name(struct admin_primaries *primaries, struct admin_error *error)
{
    TORC_ASSERT(primaries->layout.count <= ADMIN_FOLLOW_PRIMARIES_MAX);
    for (size_t i = 0; i < primaries->layout.count; i++) {
        const struct admin_source_peer *peer = &primaries->layout.primaries[i];
        primaries->servers[i] = *primaries->source;
        if (!admin_source_move(&primaries->servers[i], peer->host, peer->port))
            return ADMIN_FAIL_INTO(error, "%s names a primary without a valid host",
                                   primaries->source->name);
    }
    return true;
}

/* The first spool is the directory itself, so its lock covers the other spools. */
static struct admin_text dir_of(const struct admin_primaries *primaries, size_t index)
{
    return index == 0 ? admin_text("%s", primaries->dir)
                      : admin_text("%s/primary-%zu", primaries->dir, index + 1);
}

static bool spool_open(struct admin_primaries *primaries, size_t index, struct admin_error *error)
{
    const struct admin_text dir = dir_of(primaries, index);
    const struct admin_source_replica_config config = {.source = &primaries->servers[index],
                                                       .dir = dir.text,
                                                       .spool_size_max = primaries->spool_size_max /
                                                                         primaries->layout.count};
    TORC_ASSERT(primaries->replicas[index] == NULL);
    return admin_source_replica_open(&config, error, &primaries->replicas[index]) == TORC_OK;
}

bool admin_primaries_open(struct admin_primaries *primaries, struct admin_error *error)
{
    for (size_t i = 0; i < primaries->layout.count; i++) {
        if (!spool_open(primaries, i, error))
            return false;
    }
    return true;
}

void admin_primaries_close(struct admin_primaries *primaries, bool removes)
{
    struct admin_error error = {0};
    TORC_ASSERT(!removes || primaries->replicas[0] != NULL);
    for (size_t i = ADMIN_FOLLOW_PRIMARIES_MAX; i-- > 0;) {
        if (removes && primaries->replicas[i] == NULL &&
            access(dir_of(primaries, i).text, F_OK) == 0)
            (void)spool_open(primaries, i, &error);
        admin_source_replica_close(primaries->replicas[i], removes);
        primaries->replicas[i] = NULL;
        if (removes && i > 0)
            (void)rmdir(dir_of(primaries, i).text);
    }
}

/* ---- Failovers ---- */

static bool layout_visit(const struct admin_primaries *primaries,
                         const struct admin_source_peer *server, struct admin_source_layout *layout)
{
    struct admin_source_visit visit;
    if (!admin_source_visit_begin(primaries->source, server, ADMIN_SOURCE_VISIT_MS, &visit))
        return false;
    bool has_answered = admin_source_layout_ask(visit.link, server, layout) == TORC_OK;
    admin_source_visit_end(&visit);
    return has_answered && layout->is_cluster;
}

/* News of a failover reaches the nodes one after the other, so another node's word is not enough. */
static bool owns_slots(struct admin_primaries *primaries, size_t index,
                       const struct admin_source_peer *server)
{
    struct admin_source_layout *own = &primaries->confirmation;
    return layout_visit(primaries, server, own) && own->checksum == primaries->layout.checksum &&
           admin_source_peer_equal(&own->primaries[index], server);
}

bool admin_primaries_confirm(struct admin_primaries *primaries, size_t index)
{
    return owns_slots(primaries, index, &primaries->layout.primaries[index]);
}

static void replica_restart(struct admin_primaries *primaries, size_t index, bool removes)
{
    const struct admin_source_peer *server = &primaries->layout.primaries[index];
    admin_source_replica_reset(primaries->replicas[index], server, removes);
    bool is_host = admin_source_move(&primaries->servers[index], server->host, server->port);
    TORC_ASSERT(is_host); /* admin_primaries_name or a visit has checked the host. */
    admin_source_replica_start(primaries->replicas[index]);
}

void admin_primaries_refetch(struct admin_primaries *primaries, size_t index)
{
    admin_service_log(
        BASE_LOG_WARN, "import_trouble",
        "%s cannot continue the stream, so a new snapshot replaces the keys of its slots",
        primaries->servers[index].name);
    replica_restart(primaries, index, true /* removes */);
}

static struct admin_source_peer server_of(const struct admin_source_state *state)
{
    struct admin_source_peer server = {.port = state->port};
    memcpy(server.host, state->host, sizeof(server.host));
    return server;
}

/* Takes the primaries in turn, and prefers those that are connected. */
static struct admin_source_peer informant_choose(struct admin_primaries *primaries)
{
    struct admin_source_state state = {.is_connected = false};
    for (size_t i = 0; i <= primaries->layout.count && !state.is_connected; i++)
        admin_source_replica_state(primaries->replicas[primaries->turn++ % primaries->layout.count],
                                   &state);
    return server_of(&state);
}

bool admin_primaries_watch(struct admin_primaries *primaries, struct admin_error *error)
{
    struct admin_source_layout *layout = &primaries->layout;
    const struct admin_source_peer informant = informant_choose(primaries);
    if (!layout->is_cluster || !layout_visit(primaries, &informant, &primaries->seen))
        return true;
    if (!admin_primaries_keep_slots(&primaries->seen, layout->checksum, error))
        return false;
    for (size_t i = 0; layout->count > 1 && i < layout->count; i++) {
        const struct admin_source_peer *named = &primaries->seen.primaries[i];
        if (admin_source_peer_equal(named, &layout->primaries[i]) ||
            !owns_slots(primaries, i, named))
            continue;
        admin_service_log(BASE_LOG_INFO, "import_progress", "%s has taken over the slots of %s",
                          admin_address(named->host, named->port).text, primaries->servers[i].name);
        layout->primaries[i] = *named;
        replica_restart(primaries, i, false /* removes */);
    }
    return true;
}

/* ---- Commands that torc lacks ---- */

static bool tells_one_key(struct admin_source_reply reply)
{
    enum { FLAGS = 2, FIRST_KEY, LAST_KEY, FIELD_COUNT }; /* The fields of COMMAND INFO. */
    struct admin_source_reply command, fields[FIELD_COUNT];
    if (!admin_source_reply_next(&reply, &command))
        return false;
    for (size_t i = 0; i < FIELD_COUNT; i++) {
        if (!admin_source_reply_next(&command, &fields[i]))
            return false;
    }
    return fields[FIRST_KEY].number == 1 && fields[LAST_KEY].number == 1 &&
           !admin_source_text_has(fields[FLAGS].items, "movablekeys");
}

bool admin_primaries_has_one_key(struct admin_primaries *primaries, size_t index,
                                 struct base_bytes command)
{
    const struct base_bytes words[] = {base_bytes_text("COMMAND"), base_bytes_text("INFO"),
                                       command};
    struct admin_source_state state;
    struct admin_source_visit visit;
    struct admin_source_reply reply;
    struct admin_text entry = admin_text(" %s ", admin_source_show(command).text);
    if (strstr(primaries->one_key_commands, entry.text) != NULL)
        return true;
    admin_source_replica_state(primaries->replicas[index], &state);
    const struct admin_source_peer server = server_of(&state);
    if (!admin_source_visit_begin(primaries->source, &server, ADMIN_SOURCE_SILENCE_MS, &visit))
        return false;
    bool has_one =
        admin_source_call(visit.link, words, 3, &reply) == TORC_OK && tells_one_key(reply);
    admin_source_visit_end(&visit);
    if (has_one)
        ADMIN_APPEND(primaries->one_key_commands, "%s", entry.text);
    return has_one;
}
