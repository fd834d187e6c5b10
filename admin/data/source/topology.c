#include "admin/data/source/topology.h"

#include <string.h>

#include "admin/cli/text.h"
#include "admin/data/source/promotions.h"
#include "lib/base/slice.h"
#include "lib/net/address.h"

enum { HELLO_WAIT_MS = 8000 };

#define RIGHTS                                                                                     \
    "ACL SETUSER <user> +pubsub|numsub +subscribe +client|list &" ADMIN_SOURCE_SENTINEL_CHANNEL

static struct admin_text peer_show(const struct admin_source_peer *peer)
{
    char address[NET_ADDRESS_TEXT_SIZE];
    return admin_source_show(base_bytes_text(net_address_join(peer->host, peer->port, address)));
}

/* ---- Servers ---- */

/* Notes the server's replicas and Sentinels. */
static void neighbours_note(struct admin_source_topology *topology,
                            const struct admin_source_visit *visit)
{
    struct admin_source_peer listed[ADMIN_SOURCE_MEMBERS_MAX];
    size_t count = admin_source_replicas_find(visit->info, listed, ADMIN_SOURCE_MEMBERS_MAX);
    for (size_t i = 0; i < count && topology->replica_count < ADMIN_SOURCE_MEMBERS_MAX; i++) {
        bool is_known = false;
        for (size_t j = 0; j < topology->replica_count; j++)
            is_known |= admin_source_peer_equal(&topology->replicas[j].address, &listed[i]);
        if (!is_known)
            topology->replicas[topology->replica_count++].address = listed[i];
    }
    enum admin_source_sentinels sentinels = admin_source_sentinels_find(visit);
    if (sentinels > topology->sentinels)
        topology->sentinels = sentinels;
}

static bool primary_check(struct admin_source_topology *topology)
{
    struct admin_source_visit visit;
    const char *name = topology->source->name;
    if (!admin_source_visit_begin(topology->source, NULL, ADMIN_SOURCE_SILENCE_MS, &visit))
        return ADMIN_FAIL_INTO(&topology->error, "%s does not answer on a new connection", name);
    /* FAILOVER pauses the writers, so the source would pass for quiet. */
    const struct base_bytes state = admin_source_info_text(visit.info, "master_failover_state");
    bool stays = !admin_source_is_replica(visit.info) &&
                 (state.size == 0 || base_slice_is(state, "no-failover"));
    ADMIN_STORE(topology->id, "%s",
                admin_source_show(admin_source_info_text(visit.info, "master_replid")).text);
    neighbours_note(topology, &visit);
    admin_source_visit_end(&visit);
    return stays || ADMIN_FAIL_INTO(&topology->error,
                                    "%s is failing over. Run this command again afterwards", name);
}

static bool replica_check(struct admin_source_topology *topology,
                          struct admin_source_member *replica)
{
    struct admin_source_visit visit;
    const struct admin_source_peer *at = &replica->address;
    bool is_related = false, is_replica = false, is_writable = false;
    replica->primary.port = 0;
    if (admin_source_visit_begin(topology->source, at, ADMIN_SOURCE_VISIT_MS, &visit)) {
        is_replica = admin_source_is_replica(visit.info);
        is_writable = admin_source_info_number(visit.info, "slave_read_only", 1) == 0;
        /* Behind NAT, the address may lead to an unrelated server. */
        is_related = base_slice_is(
            admin_source_info_text(visit.info, is_replica ? "master_replid" : "master_replid2"),
            topology->id);
        if (is_related &&
            base_slice_is(admin_source_info_text(visit.info, "master_link_status"), "up"))
            (void)admin_source_primary_find(visit.info, &replica->primary);
        if (is_related)
            neighbours_note(topology, &visit);
        admin_source_visit_end(&visit);
    }
    replica->is_skipped = !is_related;
    if (!is_related)
        fprintf(stderr,
                "warning: this command cannot check or pause the source's replica %s. Make sure "
                "that it takes no writes\n",
                peer_show(at).text);
    else if (!is_replica)
        return ADMIN_FAIL_INTO(&topology->error,
                               WIRE_PROMOTED_TEXT ": %s. Run this command again after the failover",
                               peer_show(at).text);
    else if (is_writable)
        return ADMIN_FAIL_INTO(&topology->error,
                               "the source's replica %s takes writes, and these never reach the "
                               "cluster. Send it CONFIG SET replica-read-only yes",
                               peer_show(at).text);
    return true;
}

/* ---- Sentinels ---- */

/* Any client can publish an address, so the tool does not take its password there to find out. */
static bool is_source(const struct admin_source_topology *topology,
                      const struct admin_source_peer *named)
{
    struct admin_source_visit visit;
    const struct admin_source *source = topology->source;
    bool is_same = named->port == source->port && strcmp(named->host, source->host) == 0;
    for (size_t i = 0; i < topology->replica_count; i++)
        is_same |= admin_source_peer_equal(&topology->replicas[i].primary, named);
    if (!is_same && admin_source_visit_begin(source, NULL, ADMIN_SOURCE_SILENCE_MS, &visit)) {
        is_same = admin_source_sentinel_reaches(visit.link, named);
        admin_source_visit_end(&visit);
    }
    return is_same;
}

/* After a failover, the old primary remains one for about ten seconds, or while no Sentinel reaches it. */
static bool sentinel_ask(struct admin_source_topology *topology)
{
    struct admin_source_visit visit;
    struct admin_source_peer named = {.port = 0};
    const char *name = topology->source->name;
    enum torc_status status =
        topology->sentinels == ADMIN_SOURCE_HAS_SENTINEL ? TORC_IO : TORC_DENIED;
    topology->has_asked_sentinel = true;
    if (status != TORC_DENIED &&
        admin_source_visit_begin(topology->source, NULL, HELLO_WAIT_MS, &visit)) {
        status = admin_source_sentinel_hear(visit.link, &named);
        admin_source_visit_end(&visit);
    }
    if (status == TORC_DENIED || status == TORC_UNSUPPORTED)
        fputs("warning: the source's user may not check whether a Sentinel has chosen another "
              "primary. That needs " RIGHTS "\n",
              stderr);
    else if (status != TORC_OK)
        return ADMIN_FAIL_INTO(&topology->error,
                               "no Sentinel confirms that %s is the primary, so a failover may "
                               "come. End any CLIENT PAUSE, and check the Sentinels",
                               name);
    else if (!is_source(topology, &named))
        return ADMIN_FAIL_INTO(
            &topology->error,
            "Sentinel names %s as the primary, and not %s. Run this command again "
            "after the failover. If both are one server, give this command Sentinel's "
            "address for it, or send each Sentinel SENTINEL REMOVE <name>",
            peer_show(&named).text, name);
    return true;
}

/* A pause holds back a Sentinel's PUBLISH, and its PINGs wait behind that. So the source seems to be down. */
static bool sentinels_check(struct admin_source_topology *topology)
{
    const char *name = topology->source->name;
    if (topology->sentinels == ADMIN_SOURCE_NO_SENTINEL)
        return true;
    if (topology->pauses && topology->sentinels == ADMIN_SOURCE_HAS_SENTINEL)
        return ADMIN_FAIL_INTO(
            &topology->error,
            "Sentinel monitors %s. It would take a pause for a failure, and promote a replica "
            "whose writes never reach the cluster. Stop the writers yourself and leave "
            "--pause-writers out, or first send each Sentinel SENTINEL REMOVE <name>",
            name);
    if (topology->pauses && topology->replica_count > 0)
        return ADMIN_FAIL_INTO(&topology->error,
                               "%s does not tell whether Sentinel monitors it, which would fail "
                               "over during a pause. Stop the writers yourself and leave "
                               "--pause-writers out, or send it and its replicas " RIGHTS,
                               name);
    return topology->has_asked_sentinel || sentinel_ask(topology);
}

/* ---- Interface ---- */

bool admin_source_topology_check(struct admin_source_topology *topology)
{
    if (!primary_check(topology))
        return false;
    for (size_t i = 0; i < topology->replica_count; i++) {
        if (!topology->replicas[i].is_skipped && !replica_check(topology, &topology->replicas[i]))
            return false;
    }
    return sentinels_check(topology);
}

void admin_source_topology_pause(const struct admin_source_topology *topology, uint64_t pause_ms)
{
    for (size_t i = 0; i < topology->replica_count; i++) {
        struct admin_source_visit visit;
        struct admin_source_reply reply;
        const struct admin_source_peer *at = &topology->replicas[i].address;
        enum torc_status status = TORC_IO;
        if (topology->replicas[i].is_skipped)
            continue;
        if (admin_source_visit_begin(topology->source, at, ADMIN_SOURCE_VISIT_MS, &visit)) {
            status = admin_source_ask(visit.link, &reply, "CLIENT PAUSE %llu WRITE",
                                      (unsigned long long)pause_ms);
            admin_source_visit_end(&visit);
        }
        fprintf(stderr,
                status == TORC_OK
                    ? "The replica %s is paused too. To use Redis again, also send that server "
                      "CLIENT UNPAUSE.\n"
                    : "warning: the replica %s is not paused, so it must not be promoted\n",
                peer_show(at).text);
    }
}
