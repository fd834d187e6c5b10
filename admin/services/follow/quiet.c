#include "admin/services/follow/quiet.h"

#include <string.h>

#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/data/source/topology.h"
#include "admin/services/follow/audit.h"
#include "lib/base/alloc.h"
#include "lib/base/hash.h"

enum { QUIET_MS = 1000, POLL_MS = 20, CATCH_UP_MS = 10000, HOPS_MAX = 8 };

struct quiet_primary {
    struct admin_source source;
    struct admin_source_topology topology;
    struct admin_audit audit;
};

struct look {
    struct admin_audit_look counts;
    struct admin_source_peer primary; /* Port 0: the server is a primary itself. */
    struct admin_source_position position;
    bool is_writable;
};

/* Each look connects anew, since a server closes a connection that is idle for its `timeout`. */
static bool look_take(struct admin_quiet *quiet, const struct admin_source *server,
                      struct look *look)
{
    struct admin_source_link *link;
    struct admin_source_reply reply;
    if (admin_source_link_open(server, -1 /* cancel_fd */, &quiet->error, &link) != TORC_OK)
        return false;
    const bool has_info = admin_source_ask(link, &reply, "INFO all") == TORC_OK ||
                          ADMIN_FAIL_INTO(&quiet->error, "%s", admin_source_link_error(link).text);
    if (has_info) {
        const struct base_bytes info = reply.text;
        *look = (struct look){
            .counts = admin_audit_look_of(info),
            .position.offset = admin_source_info_number(info, "master_repl_offset", 0),
            .is_writable = admin_source_info_number(info, "slave_read_only", 1) == 0};
        (void)admin_source_id_read(admin_source_info_text(info, "master_replid"),
                                   look->position.id);
        if (admin_source_is_replica(info))
            (void)admin_source_primary_find(info, &look->primary);
        /* A server's first replica changes its replication id, and the import may be that replica. */
        look->counts.server = base_hash(admin_source_info_text(info, "run_id"));
    }
    admin_source_link_close(link);
    return has_info;
}

static bool replica_await(struct admin_quiet *quiet, const struct admin_source *replica,
                          const struct admin_source *primary,
                          const struct admin_source_position *goal)
{
    struct look look;
    struct admin_wait wait = admin_wait_for(CATCH_UP_MS, POLL_MS);
    do {
        if (!look_take(quiet, replica, &look))
            return false;
        if (look.is_writable)
            return ADMIN_FAIL_INTO(
                &quiet->error,
                "the replica %s takes writes. Send it CONFIG SET replica-read-only yes",
                replica->name);
        if (strcmp(look.position.id, goal->id) == 0 && look.position.offset >= goal->offset)
            return true;
    } while (admin_wait_next(&wait));
    return ADMIN_FAIL_INTO(
        &quiet->error, "the replica %s lacks writes of its primary %s. Name that server instead",
        replica->name, primary->name);
}

static bool primary_begin(struct admin_quiet *quiet, const struct admin_source *source,
                          size_t index)
{
    struct quiet_primary *primary = &quiet->primaries[index];
    struct look look = {.primary = quiet->layout.primaries[index]};
    unsigned hops = 0;
    primary->source = *source;
    primary->topology.source = &primary->source;
    for (; look.primary.port != 0; hops++) {
        if (hops == HOPS_MAX ||
            !admin_source_move(&primary->source, look.primary.host, look.primary.port))
            return ADMIN_FAIL_INTO(&quiet->error, "%s leads to no valid primary", source->name);
        if (look_take(quiet, &primary->source, &look))
            continue;
        if (hops > 0)
            ADMIN_APPEND(quiet->error.text,
                         ". That is the primary of %s, and only a primary can confirm that no "
                         "write is missing",
                         source->name);
        return false;
    }
    primary->audit.look = look.counts;
    if (hops > 1 && quiet->layout.is_cluster)
        return ADMIN_FAIL_INTO(
            &quiet->error, "the Redis Cluster is failing over. Run this command again afterwards");
    return (hops == 1 || replica_await(quiet, source, &primary->source, &look.position)) &&
           (admin_source_topology_check(&primary->topology) ||
            ADMIN_FAIL_INTO(&quiet->error, "%s", primary->topology.error.text));
}

bool admin_quiet_begin(struct admin_quiet *quiet, const struct admin_source *source)
{
    const struct admin_source_peer given = admin_source_peer_of(source);
    if (admin_source_layout_get(source, &given, &quiet->error, &quiet->layout) != TORC_OK)
        return false;
    if (quiet->layout.is_sentinel) /* The fetch refuses it. */
        return true;
    quiet->count = quiet->layout.count;
    quiet->primaries =
        base_alloc_zero(base_allocator_system(), quiet->count * sizeof(*quiet->primaries));
    for (size_t i = 0; i < quiet->count; i++) {
        if (!primary_begin(quiet, source, i))
            return false;
    }
    quiet->began_ms = admin_now_ms();
    return true;
}

void admin_quiet_close(struct admin_quiet *quiet)
{
    const size_t size = quiet->count * sizeof(*quiet->primaries);
    if (quiet->primaries == NULL)
        return;
    explicit_bzero(quiet->primaries, size);
    base_free(base_allocator_system(), quiet->primaries, size);
}

bool admin_quiet_holds(struct admin_quiet *quiet)
{
    for (size_t i = 0; i < quiet->count; i++) {
        struct quiet_primary *primary = &quiet->primaries[i];
        struct look look;
        if (!look_take(quiet, &primary->source, &look))
            return false;
        quiet->is_written = true;
        if (look.primary.port != 0 || look.counts.server != primary->audit.look.server)
            return ADMIN_FAIL_INTO(&quiet->error,
                                   "%s has restarted or failed over since the snapshot",
                                   primary->source.name);
        if (admin_audit_judge(&primary->audit, &look.counts).has_changed)
            return ADMIN_FAIL_INTO(&quiet->error,
                                   "%s is still being written, so the snapshot lacks writes",
                                   primary->source.name);
        quiet->is_written = false;
    }
    return true;
}

bool admin_quiet_confirm(struct admin_quiet *quiet)
{
    for (size_t i = 0; i < quiet->count; i++) {
        struct quiet_primary *primary = &quiet->primaries[i];
        primary->topology.has_asked_sentinel = false; /* Its answer may be hours old. */
        if (!admin_source_topology_check(&primary->topology))
            return ADMIN_FAIL_INTO(&quiet->error, "%s", primary->topology.error.text);
        if (!quiet->layout.is_cluster)
            continue;
        if (admin_source_layout_get(&primary->source, &quiet->layout.primaries[i], &quiet->error,
                                    &quiet->seen) != TORC_OK)
            return false;
        if (!admin_source_layout_equal(&quiet->seen, &quiet->layout))
            return ADMIN_FAIL_INTO(&quiet->error,
                                   "slots of the Redis Cluster have moved since the snapshots");
    }
    const uint64_t passed_ms = admin_now_ms() - quiet->began_ms;
    if (passed_ms < QUIET_MS)
        admin_wait_delay(QUIET_MS - passed_ms);
    return admin_quiet_holds(quiet);
}
