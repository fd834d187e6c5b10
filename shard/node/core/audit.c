/*
 * Gathers what the driver logs about callers: each change that a tool asks for, with its outcome, and
 * messages that a caller's role may not send.
 *
 * The outcome of a change is the answer that the node sends, often some turns later. So a change stays open
 * until node_send sees that answer.
 */
#include <stdio.h>
#include <string.h>

#include "shard/node/core/core.h"

enum {
    OPEN_MAX = 2 * SHARD_PLACEMENT_PENDING_MAX,
    DENIALS_MAX = 16, /* In one turn. The log takes fewer. */
};

static struct shard_audit audit_of(const struct node_core *node, const struct access_caller *caller,
                                   const char *what)
{
    const struct access_key *key = caller->proof == ACCESS_PROOF_KEY
                                       ? access_record_find_key(&node->access.record, caller->key)
                                       : NULL;
    struct shard_audit audit = {.proof = caller->proof,
                                .role = access_caller_role(caller, &node->access.record)};
    snprintf(audit.key_name, sizeof(audit.key_name), "%s", key == NULL ? "" : key->name);
    snprintf(audit.address, sizeof(audit.address), "%s",
             caller->address == NULL ? "" : caller->address);
    snprintf(audit.what, sizeof(audit.what), "%s", what);
    return audit;
}

static void add_done(struct node_core *node, const struct shard_audit *audit)
{
    struct node_audits *audits = &node->audits;
    audits->done = base_array_reserve(node->allocator, audits->done, &audits->done_capacity,
                                      audits->done_count + 1, sizeof(*audits->done));
    audits->done[audits->done_count++] = *audit;
}

static void remove_open(struct node_audits *audits, size_t at)
{
    audits->open_count--;
    memmove(&audits->open[at], &audits->open[at + 1],
            (audits->open_count - at) * sizeof(*audits->open));
}

static size_t find_open(const struct node_audits *audits, uint64_t route, uint64_t id)
{
    size_t at = 0;
    while (at < audits->open_count &&
           (audits->open[at].route != route || audits->open[at].id != id))
        at++;
    return at;
}

void node_audit_begin(struct node_core *node, uint64_t route, uint64_t id,
                      const struct access_caller *caller, const char *what)
{
    struct node_audits *audits = &node->audits;
    if (audits->open_count == OPEN_MAX) {
        audits->open[0].audit.status = TORC_UNKNOWN;
        add_done(node, &audits->open[0].audit);
        remove_open(audits, 0);
    }
    audits->open = base_array_reserve(node->allocator, audits->open, &audits->open_capacity,
                                      audits->open_count + 1, sizeof(*audits->open));
    audits->open[audits->open_count++] =
        (struct node_open_audit){.route = route, .id = id, .audit = audit_of(node, caller, what)};
}

void node_audit_answer(struct node_core *node, uint64_t route, const Torc__Wire__Result *result)
{
    struct node_audits *audits = &node->audits;
    size_t at = find_open(audits, route, result->id);
    if (at == audits->open_count)
        return;
    struct shard_audit *audit = &audits->open[at].audit;
    audit->status = (enum torc_status)result->status;
    snprintf(audit->text, sizeof(audit->text), "%s", result->status == TORC_OK ? "" : result->text);
    /* After these two nothing was done, and the tool asks again. */
    if (result->status != TORC_NOT_LEADER && result->status != TORC_BUSY)
        add_done(node, audit);
    remove_open(audits, at);
}

BASE_COUNTER(shard_node_counters, denied, "messages_denied", TOTAL, "messages",
             "Messages that the role of the sender's key may not send, or that a router has sent "
             "which ignores the stored users.");

void node_audit_denial(struct node_core *node, const struct access_caller *caller, const char *what)
{
    node->counters.denied++;
    if (node->audits.denial_count == DENIALS_MAX)
        return;
    struct shard_audit audit = audit_of(node, caller, what);
    audit.status = TORC_DENIED;
    node->audits.denial_count++;
    add_done(node, &audit);
}

size_t node_finish_audits(struct node_core *node)
{
    size_t count = node->audits.done_count;
    node->audits.done_count = node->audits.denial_count = 0;
    return count;
}

void node_free_audits(struct node_core *node)
{
    struct node_audits *audits = &node->audits;
    base_array_free(node->allocator, audits->open, &audits->open_capacity, sizeof(*audits->open));
    base_array_free(node->allocator, audits->done, &audits->done_capacity, sizeof(*audits->done));
}
