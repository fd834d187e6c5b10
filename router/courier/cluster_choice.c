#include "router/courier/cluster_choice.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/hex.h"

enum {
    ID_TEXT_SIZE = 2 * WIRE_ID_SIZE + 1,
    BIRTH_TEXT_SIZE = 80,
    DAY_MS = 24 * 60 * 60 * 1000,
};

void router_cluster_choice_init(struct router_cluster_choice *choice, const struct wire_id *cluster)
{
    *choice = (struct router_cluster_choice){.cluster = *cluster};
    snprintf(choice->text, sizeof(choice->text), "no node has given the cluster's map");
}

static const char *id_text(const struct wire_id *id, char buffer[ID_TEXT_SIZE])
{
    return base_hex_write(id->bytes, WIRE_ID_SIZE, buffer);
}

/* The date of a day after 1970-01-01. The year is counted from March on, so that a leap day is the
 * last of its year. */
static void date_of(uint64_t day, unsigned *ret_year, unsigned *ret_month, unsigned *ret_day)
{
    uint64_t since = day + 719468; /* Since 0000-03-01. */
    uint64_t era = since / 146097, of_era = since % 146097;
    uint64_t year = (of_era - of_era / 1460 + of_era / 36524 - of_era / 146096) / 365;
    uint64_t of_year = of_era - (365 * year + year / 4 - year / 100);
    uint64_t month = (5 * of_year + 2) / 153; /* 0: March. */
    *ret_day = (unsigned)(of_year - (153 * month + 2) / 5 + 1);
    *ret_month = (unsigned)(month < 10 ? month + 3 : month - 9);
    *ret_year = (unsigned)(year + era * 400 + (*ret_month <= 2));
}

/* "made 2026-01-02T03:04:05Z, birth 0123456789abcdef" */
static const char *birth_text(const struct router_birth *birth, char buffer[BIRTH_TEXT_SIZE])
{
    unsigned year, month, day, seconds = (unsigned)(birth->made_ms % DAY_MS / 1000);
    if (birth->made_ms == 0 || birth->made_ms / DAY_MS > 2900000) { /* After the year 9000. */
        snprintf(buffer, BIRTH_TEXT_SIZE, "made at an unknown time, birth %016" PRIx64,
                 birth->hash);
        return buffer;
    }
    date_of(birth->made_ms / DAY_MS, &year, &month, &day);
    snprintf(buffer, BIRTH_TEXT_SIZE, "made %04u-%02u-%02uT%02u:%02u:%02uZ, birth %016" PRIx64,
             year, month, day, seconds / 3600, seconds / 60 % 60, seconds % 60, birth->hash);
    return buffer;
}

void router_cluster_choice_foreign(struct router_cluster_choice *choice,
                                   const struct wire_id *found)
{
    char answered[ID_TEXT_SIZE], meant[ID_TEXT_SIZE];
    if (choice->birth.hash != 0 || choice->stopped)
        return; /* Nodes of the right cluster have answered before. */
    snprintf(choice->text, sizeof(choice->text),
             "the nodes that answered belong to cluster %s, but cluster %s is wanted: its map did "
             "not come",
             id_text(found, answered), id_text(&choice->cluster, meant));
}

/* Whether to warn about this cluster now. While the last warning is unread there is no other: the
 * nodes answer every few seconds, so it comes later. */
static bool is_news(const struct router_cluster_choice *choice, uint64_t birth)
{
    if (choice->warned || choice->ignored_count == ROUTER_CLUSTER_CHOICE_IGNORED_MAX)
        return false;
    for (size_t i = 0; i < choice->ignored_count; i++) {
        if (choice->ignored[i] == birth)
            return false;
    }
    return true;
}

static void note_younger(struct router_cluster_choice *choice, const struct router_birth *found)
{
    char id[ID_TEXT_SIZE], kept[BIRTH_TEXT_SIZE], other[BIRTH_TEXT_SIZE];
    if (!is_news(choice, found->hash))
        return;
    choice->ignored[choice->ignored_count++] = found->hash;
    choice->warned = true;
    snprintf(choice->warning, sizeof(choice->warning),
             "two clusters have the id %s: this program serves one (%s) and ignores another (%s); "
             "end the nodes of the one that is not wanted, and if that is the one served here, "
             "start this program again",
             id_text(&choice->cluster, id), birth_text(&choice->birth, kept),
             birth_text(found, other));
}

static void note_older(struct router_cluster_choice *choice, const struct router_birth *found)
{
    char id[ID_TEXT_SIZE], kept[BIRTH_TEXT_SIZE], other[BIRTH_TEXT_SIZE];
    snprintf(
        choice->text, sizeof(choice->text),
        "two clusters have the id %s: this program began with one (%s) and then met an older "
        "one (%s); end the nodes of the younger one if any still run (none do after a repeated "
        "`torc-admin init`), then start this program again",
        id_text(&choice->cluster, id), birth_text(&choice->birth, kept), birth_text(found, other));
    memcpy(choice->warning, choice->text, sizeof(choice->warning));
    choice->warned = true;
}

enum router_cluster_verdict router_cluster_choice_judge(struct router_cluster_choice *choice,
                                                        const struct router_birth *found, bool used)
{
    struct router_birth served = choice->birth;
    if (choice->stopped)
        return ROUTER_CLUSTER_OTHER;
    if (found->hash == 0 || found->hash == served.hash) /* 0: the node does not know the birth. */
        return ROUTER_CLUSTER_SERVED;
    if (served.hash == 0) {
        choice->birth = *found;
        return ROUTER_CLUSTER_SERVED;
    }
    /* If both were made at the same time, the courier stays with the first one. */
    if (found->made_ms >= served.made_ms) {
        note_younger(choice, found);
        return ROUTER_CLUSTER_OTHER;
    }
    if (used) {
        choice->stopped = true;
        note_older(choice, found);
        return ROUTER_CLUSTER_OTHER;
    }
    choice->birth = *found;
    snprintf(choice->text, sizeof(choice->text),
             "an older cluster with the same id was found, and is served from now on");
    note_younger(choice, &served);
    return ROUTER_CLUSTER_OLDER;
}

const char *router_cluster_choice_text(const struct router_cluster_choice *choice)
{
    return choice->text;
}
