#include "admin/client/births.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "admin/cli/report.h"
#include "admin/client/call.h"
#include "admin/client/status.h"

const char *admin_birth_text(uint64_t made_ms, uint64_t birth, char buffer[ADMIN_BIRTH_TEXT_SIZE])
{
    char date[ADMIN_NUMBER_SIZE];
    snprintf(buffer, ADMIN_BIRTH_TEXT_SIZE, "made %s, birth %016" PRIx64,
             admin_date(made_ms, "at an unknown time", date), birth);
    return buffer;
}

struct admin_birth admin_birth_ask(struct admin_caller *caller, const char *address)
{
    struct admin_birth birth = {0};
    Torc__Wire__MapReply *reply;
    if (admin_caller_ask_map(caller, address, ADMIN_WITHOUT_MAP, ADMIN_STATUS_TIMEOUT_MS, &reply) !=
        TORC_OK)
        return birth;
    birth = (struct admin_birth){.made_ms = reply->made_ms, .hash = reply->first_entry_hash};
    torc__wire__map_reply__free_unpacked(reply, NULL);
    return birth;
}

/* On a tie, the cluster that was found first counts as the older one. */
static bool is_older(const struct admin_birth *birth, const struct admin_birth *than)
{
    return birth->hash != 0 && (than->hash == 0 || birth->made_ms < than->made_ms);
}

bool admin_births_part(struct admin_status *status)
{
    struct admin_birth before = status->birth;
    for (size_t i = 0; i < status->count; i++) {
        if (status->nodes[i].reply != NULL && is_older(&status->nodes[i].birth, &status->birth))
            status->birth = status->nodes[i].birth;
    }
    for (size_t i = 0; i < status->count; i++) {
        struct admin_status_node *node = &status->nodes[i];
        if (node->reply == NULL || node->birth.hash == 0 || node->birth.hash == status->birth.hash)
            continue;
        node->id = node->reply->node;
        node->younger = true;
        node->reason = "belongs to a younger cluster with the same id";
        torc__wire__status_reply__free_unpacked(node->reply, NULL);
        node->reply = NULL;
    }
    return before.hash != 0 && before.hash != status->birth.hash;
}

static bool is_of(const struct admin_status_node *node, const struct admin_birth *birth)
{
    return (node->reply != NULL || node->younger) && node->birth.hash == birth->hash;
}

/* Writes "made ..., birth ... (node 1, node 2)", with the nodes of that cluster. */
static void cluster_text(const struct admin_status *status, const struct admin_birth *birth,
                         char *text, size_t text_size)
{
    char born[ADMIN_BIRTH_TEXT_SIZE];
    snprintf(text, text_size, "%s (", admin_birth_text(birth->made_ms, birth->hash, born));
    const char *before = "node ";
    for (size_t i = 0; i < status->count; i++) {
        if (!is_of(&status->nodes[i], birth))
            continue;
        admin_text_add(text, text_size, "%s%u", before, admin_status_node_id(&status->nodes[i]));
        before = ", node ";
    }
    admin_text_add(text, text_size, ")");
}

bool admin_births_text(const struct admin_status *status, char ret_text[ADMIN_BIRTHS_TEXT_SIZE])
{
    char older[ADMIN_BIRTHS_TEXT_SIZE / 4], younger[ADMIN_BIRTHS_TEXT_SIZE / 4];
    size_t at = 0;
    while (at < status->count && !status->nodes[at].younger)
        at++;
    if (at == status->count)
        return false;
    cluster_text(status, &status->birth, older, sizeof(older));
    cluster_text(status, &status->nodes[at].birth, younger, sizeof(younger));
    snprintf(
        ret_text, ADMIN_BIRTHS_TEXT_SIZE,
        "two clusters have the same id: the one shown here, %s, and a younger one, %s. Clients "
        "may have written to the younger one: copy what is needed from it, then stop its "
        "nodes for good, and start routers again that refuse to serve. " ADMIN_BIRTH_HELP,
        older, younger);
    return true;
}
