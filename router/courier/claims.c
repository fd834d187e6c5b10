#include "router/courier/claims.h"

#include <string.h>

#include "lib/base/mutant.h"
#include "router/courier/voters.h"

enum { KEPT_SHARE = 4 }; /* Kept answers may have a quarter of inflight_size_max. */

/* ---- Judging ---- */

/* A voter may have elected another leader since it answered an earlier question, and before these reads began. */
static bool has_answered(const struct router_replica *replica, const struct router_confirmed *said)
{
    return replica->confirmation.question >= said->question || TORC_MUTANT(CONFIRM_EARLY_QUESTION);
}

static bool supports(const struct router_replica *replica, const struct router_confirmed *said)
{
    return has_answered(replica, said) &&
           wire_confirmation_supports(&replica->confirmation, &said->claim);
}

static bool was_asked(const struct router_replica *replica, const struct router_confirmed *said)
{
    return replica->question >= said->question && replica->node != said->node;
}

/* The map only says where to ask. The majority is one of the voters that the claim names. */
static enum router_claim_verdict judge(const struct router_group *group,
                                       const struct router_confirmed *said)
{
    uint32_t count = wire_claim_has_voter(&said->claim, said->claim.leader), awaited_count = 0;
    for (uint32_t i = 0; i < group->replica_count; i++) {
        const struct router_replica *replica = &group->replicas[i];
        count += supports(replica, said);
        awaited_count += was_asked(replica, said) && !has_answered(replica, said);
    }
    if (2 * count > said->claim.voter_count)
        return ROUTER_CLAIM_CONFIRMED;
    return 2 * (count + awaited_count) > said->claim.voter_count ? ROUTER_CLAIM_OPEN
                                                                 : ROUTER_CLAIM_FAILED;
}

/* A claim has failed. Later reads avoid the voters that it has relied on in vain. */
static void blame(const struct router_courier *courier, struct router_group *group,
                  const struct router_confirmed *said, bool is_overdue)
{
    for (uint32_t i = 0; i < group->replica_count; i++) {
        struct router_replica *replica = &group->replicas[i];
        if (was_asked(replica, said) && !supports(replica, said) &&
            (is_overdue || has_answered(replica, said)))
            router_voters_doubt(courier, replica);
    }
}

/* ---- What arrives ---- */

enum torc_status router_claim_read(const struct router_courier *courier,
                                   const struct wire_envelope *envelope,
                                   const Torc__Wire__Reply *reply,
                                   struct router_claimed *ret_claimed)
{
    *ret_claimed =
        (struct router_claimed){.said = {.group = reply->group,
                                         .node = envelope->node,
                                         .question = reply->question,
                                         .answers = envelope->payload},
                                .incarnation = envelope->incarnation,
                                .answer_count = reply->answer_count,
                                .lacks_time = reply->no_time[0] != '\0',
                                .waits = base_bytes_of(reply->waits.data, reply->waits.len),
                                .unversioned_at = reply->unversioned_at,
                                .time_ms = router_time_of_reply(reply),
                                .came_us = courier->now_us};
    if (reply->question == 0 || reply->question > courier->question)
        return TORC_MALFORMED;
    return wire_claim_read(base_bytes_of(reply->claim.data, reply->claim.len),
                           &ret_claimed->said.claim);
}

enum torc_status router_claims_confirm(struct router_courier *courier,
                                       struct router_replica *replica,
                                       const struct wire_confirmation *confirmation)
{
    if (confirmation->question > replica->question)
        return TORC_MALFORMED;
    router_voters_heard(courier, replica, confirmation->question);
    if (confirmation->question > replica->confirmation.question)
        replica->confirmation = *confirmation;
    return TORC_OK;
}

/* ---- Kept answers ---- */

static size_t size_of(const struct router_claimed *claimed)
{
    return sizeof(*claimed) + claimed->said.answers.size + claimed->waits.size;
}

/* A second try would bring the values again, so large answers wait longer. */
static uint64_t wait_us(const struct router_courier *courier, const struct router_group *group,
                        const struct router_confirmed *said)
{
    uint64_t most_us = 0;
    for (uint32_t i = 0; i < group->replica_count; i++) {
        const struct router_replica *replica = &group->replicas[i];
        if (!was_asked(replica, said) || has_answered(replica, said))
            continue;
        uint64_t own_us = router_voters_wait_us(courier, group, replica);
        most_us = own_us > most_us ? own_us : most_us;
    }
    return most_us + base_delay_of_size(said->answers.size) * 1000;
}

static void keep(struct router_courier *courier, struct router_group *group,
                 const struct router_claimed *claimed)
{
    struct base_bytes answers = claimed->said.answers;
    struct router_claimed *kept = base_alloc(courier->allocator, size_of(claimed));
    *kept = *claimed;
    if (answers.size > 0)
        memcpy(kept + 1, answers.data, answers.size);
    kept->said.answers.data = (const uint8_t *)(kept + 1);
    if (claimed->waits.size > 0)
        kept->waits.data =
            memcpy((uint8_t *)(kept + 1) + answers.size, claimed->waits.data, claimed->waits.size);
    kept->until_us = courier->now_us + wait_us(courier, group, &kept->said);
    courier->claimed_size += size_of(kept);
    struct router_claimed **end = &group->claimed;
    while (*end != NULL)
        end = &(*end)->next;
    *end = kept;
}

enum router_claim_verdict router_claims_add(struct router_courier *courier,
                                            struct router_group *group,
                                            const struct router_claimed *claimed)
{
    enum router_claim_verdict verdict = judge(group, &claimed->said);
    group->claimed_voters = claimed->said.claim.voter_count;
    if (verdict == ROUTER_CLAIM_FAILED)
        blame(courier, group, &claimed->said, false /* is_overdue */);
    if (verdict != ROUTER_CLAIM_OPEN)
        return verdict;
    if (courier->claimed_size + size_of(claimed) > courier->config.inflight_size_max / KEPT_SHARE)
        return ROUTER_CLAIM_FAILED;
    keep(courier, group, claimed);
    return ROUTER_CLAIM_OPEN;
}

struct router_claimed *router_claims_take_settled(const struct router_courier *courier,
                                                  struct router_group *group,
                                                  enum router_claim_verdict *ret_verdict)
{
    for (struct router_claimed **link = &group->claimed; *link != NULL; link = &(*link)->next) {
        struct router_claimed *claimed = *link;
        *ret_verdict = judge(group, &claimed->said);
        if (*ret_verdict == ROUTER_CLAIM_OPEN)
            continue;
        if (*ret_verdict == ROUTER_CLAIM_FAILED)
            blame(courier, group, &claimed->said, false /* is_overdue */);
        *link = claimed->next;
        return claimed;
    }
    return NULL;
}

struct router_claimed *router_claims_take_overdue(struct router_courier *courier,
                                                  struct router_group *group)
{
    for (struct router_claimed **link = &group->claimed; *link != NULL; link = &(*link)->next) {
        struct router_claimed *claimed = *link;
        if (courier->now_us >= claimed->until_us) {
            blame(courier, group, &claimed->said, true /* is_overdue */);
            *link = claimed->next;
            return claimed;
        }
        router_courier_wake(courier, claimed->until_us);
    }
    return NULL;
}

void router_claim_free(struct router_courier *courier, struct router_claimed *claimed)
{
    courier->claimed_size -= size_of(claimed);
    base_free(courier->allocator, claimed, size_of(claimed));
}

void router_claims_drop(struct router_courier *courier, struct router_group *group)
{
    while (group->claimed != NULL) {
        struct router_claimed *claimed = group->claimed;
        group->claimed = claimed->next;
        router_claim_free(courier, claimed);
    }
}
