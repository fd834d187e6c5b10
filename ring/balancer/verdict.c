#include "ring/balancer/verdict.h"

#include <stdio.h>

#include "lib/base/assert.h"
#include "lib/base/units.h"
#include "ring/cluster/decision.h"

enum { PHRASE_SIZE = 128 };

const char *balancer_state_name(enum balancer_state state)
{
    static const char *const names[] = {
#define STATE_NAME(name, text) text,
        BALANCER_STATE_LIST(STATE_NAME)
#undef STATE_NAME
    };
    TORC_ASSERT((uint32_t)state < BALANCER_STATE_COUNT);
    return names[state];
}

static const char *measure_of(const struct cluster_decision *decision)
{
    if (decision->by == CLUSTER_BY_VNODES)
        return decision->moves == CLUSTER_MOVES_VNODES ? "vnodes" : "replicas";
    return decision->by == CLUSTER_BY_SIZE ? "data" : "load";
}

static const char *imbalance_of(const struct cluster_decision *decision, char phrase[PHRASE_SIZE])
{
    unsigned hundredths = decision->before_per_mille / 10 + (decision->before_per_mille % 10 >= 5);
    snprintf(phrase, PHRASE_SIZE, "%s %u has %u.%02u times its share of the %s",
             decision->moves == CLUSTER_MOVES_VNODES ? "shard" : "node", decision->subject,
             hundredths / 100, hundredths % 100, measure_of(decision));
    return phrase;
}

/* Writes the states that are about shares. Returns false for any other. */
static bool format_balance(const struct balancer_verdict *verdict, char *text)
{
    const struct cluster_decision *decision = &verdict->decision;
    const size_t size = BALANCER_TEXT_SIZE;
    char phrase[PHRASE_SIZE], left[BASE_UNITS_SIZE], lasted[BASE_UNITS_SIZE];
    char plan[CLUSTER_DECISION_TEXT_SIZE];
    imbalance_of(decision, phrase);
    base_format_duration(verdict->left_ms, left);
    base_format_duration(decision->lasted_ms, lasted);
    if (verdict->state == BALANCER_ORDERS)
        snprintf(text, size, "%s", cluster_format_decision(decision, plan));
    else if (verdict->state == BALANCER_RECOMMENDS)
        snprintf(text, size, "the advice is to %s", cluster_format_recommendation(decision, plan));
    else if (verdict->state == BALANCER_BALANCED && decision->subject == 0)
        snprintf(text, size, "the cluster has too %s %s to balance",
                 decision->by == CLUSTER_BY_VNODES ? "few" : "little", measure_of(decision));
    else if (verdict->state == BALANCER_BALANCED)
        snprintf(text, size, "the cluster is balanced: %s, and no shard has more", phrase);
    else if (verdict->state == BALANCER_WATCHING)
        snprintf(text, size, "%s; the imbalance has lasted %s, and must last %s more", phrase,
                 lasted, left);
    else if (verdict->state == BALANCER_LEARNING)
        snprintf(text, size, "the leader of shard 0 needs %s more of reports to know the mean %s",
                 left, decision->by == CLUSTER_BY_LOAD ? "load" : "sizes");
    else if (verdict->state == BALANCER_NO_BETTER)
        snprintf(text, size,
                 "%s, but no move would help enough: a vnode or shard is too large to share, or "
                 "disks or zones leave no place for it",
                 phrase);
    else if (verdict->state == BALANCER_WINDOW)
        snprintf(text, size, "%s; the daily window opens in %s", phrase, left);
    else if (verdict->state == BALANCER_WEEKLY)
        snprintf(text, size,
                 "%s, but moves on these days of the week had to be made again every week; nothing "
                 "moves for %s more",
                 phrase, left);
    else if (verdict->state == BALANCER_THROTTLE)
        snprintf(text, size, "%s; the throttle allows the next copy of a replica in %s", phrase,
                 left);
    else
        return false;
    return true;
}

/* Writes the states that name a shard or node. Returns false for any other. */
static bool format_subject(const struct balancer_verdict *verdict, char *text)
{
    static const struct {
        const char *holder, *predicate;
    } sentences[BALANCER_STATE_COUNT] = {
        [BALANCER_RESHAPING] = {"shard", "is being emptied or removed"},
        [BALANCER_DRAINING] = {"node", "is being drained or removed"},
        [BALANCER_UNCHOSEN] = {"shard", "has fewer vnodes than others, and the cluster does not "
                                        "remember why"},
        [BALANCER_DEGRADED] = {"node",
                               "is unreachable or has a problem, so the cluster is degraded"},
        [BALANCER_UPGRADING] = {"node",
                                "runs another version, or the feature level has yet to be raised"},
        [BALANCER_NO_REPORT] = {"shard", "has not reported its size and load lately"},
    };
    if (sentences[verdict->state].holder == NULL)
        return false;
    snprintf(text, BALANCER_TEXT_SIZE, "%s %u %s", sentences[verdict->state].holder,
             verdict->subject, sentences[verdict->state].predicate);
    return true;
}

/* Writes the states that are about earlier orders. Returns false for any other. */
static bool format_moves(const struct balancer_verdict *verdict, char *text)
{
    const size_t size = BALANCER_TEXT_SIZE;
    char number[BASE_UNITS_SIZE], left[BASE_UNITS_SIZE];
    base_format_count(verdict->count, number);
    base_format_duration(verdict->left_ms, left);
    if (verdict->state == BALANCER_MOVING || verdict->state == BALANCER_OTHER_MOVES)
        snprintf(text, size, "%s is being carried out; %s still to move: %s",
                 verdict->state == BALANCER_MOVING ? "an automatic decision"
                                                   : "an operator's order or a repair",
                 cluster_moved_name(verdict->decision.moves), number);
    else if (verdict->state == BALANCER_YIELDING)
        snprintf(text, size,
                 "an operator or a repair may not have finished changing the cluster; nothing "
                 "moves for %s more",
                 left);
    else if (verdict->state == BALANCER_CANCELLED)
        snprintf(text, size,
                 "an operator has cancelled moves; nothing moves for %s more, or until the "
                 "operator's next order",
                 left);
    else
        return false;
    return true;
}

struct wire_reason balancer_format_verdict(const struct balancer_verdict *verdict,
                                           char text[BALANCER_TEXT_SIZE])
{
    static const char *const plain[BALANCER_STATE_COUNT] = {
        [BALANCER_OFF] = "automatic balancing is off",
        [BALANCER_RESIZING] = "a grow, shrink or replace is under way",
        [BALANCER_PAUSED] = "moves are paused",
        [BALANCER_RESTORING] = "a restore or an import has not ended",
        [BALANCER_RECOVERING] = "a recovery from a lost majority has not ended",
    };
    static const enum wire_trouble advice[BALANCER_STATE_COUNT] = {
        [BALANCER_RESHAPING] = WIRE_TROUBLE_SHRINK_LEFT_OVER,
        [BALANCER_DRAINING] = WIRE_TROUBLE_SHRINK_LEFT_OVER,
        [BALANCER_UNCHOSEN] = WIRE_TROUBLE_NO_MEASURE,
        [BALANCER_WEEKLY] = WIRE_TROUBLE_WEEKLY_MOVES,
        [BALANCER_PAUSED] = WIRE_TROUBLE_MOVES_PAUSED,
    };
    TORC_ASSERT((uint32_t)verdict->state < BALANCER_STATE_COUNT);
    if (!format_balance(verdict, text) && !format_subject(verdict, text) &&
        !format_moves(verdict, text)) {
        TORC_ASSERT(plain[verdict->state] != NULL);
        snprintf(text, BALANCER_TEXT_SIZE, "%s", plain[verdict->state]);
    }
    return wire_trouble_append(text, BALANCER_TEXT_SIZE, advice[verdict->state], 0);
}
