#include <criterion/criterion.h>
#include <string.h>

#include "admin/install/kubernetes/plan.h"

/* One letter for each kind of pod, in the order of enum admin_kube_pod. */
static const char letters[] = "sbMElf";
enum { KINDS = sizeof(letters) - 1 };

/* A cluster that serves, with one letter for each pod of the StatefulSet. */
static struct admin_kube_facts facts_of(uint32_t wanted, const char *pods)
{
    struct admin_kube_facts facts = {.wanted = wanted,
                                     .replicas = (uint32_t)strlen(pods),
                                     .is_made = true,
                                     .is_recorded = true,
                                     .has_leader = true};
    for (uint32_t i = 0; i < facts.replicas; i++)
        facts.pods[i] = (enum admin_kube_pod)(strchr(letters, pods[i]) - letters);
    return facts;
}

/* `marked` has an x for each pod of the step. */
static void expect(struct admin_kube_facts facts, enum admin_kube_action action, uint32_t replicas,
                   const char *marked)
{
    const struct admin_kube_step step = admin_kube_plan(&facts);
    cr_assert_eq(step.action, action);
    cr_assert_eq(step.replicas, replicas);
    for (size_t i = 0; i < ADMIN_KUBE_PODS_MAX; i++)
        cr_assert_eq(step.pods[i], i < strlen(marked) && marked[i] == 'x', "pod %zu", i);
}

/* A cluster from before access keys counts as not made, and must not get an `init`. */
Test(admin_kube_plan, an_old_cluster_waits_for_its_upgrade)
{
    struct admin_kube_facts facts = facts_of(3, "MMM");
    facts.is_old = true;
    facts.is_made = facts.is_recorded = facts.has_leader = false;
    expect(facts, ADMIN_KUBE_WAIT, 3, "");
    cr_assert_not_null(strstr(admin_kube_plan(&facts).reason, "`torc-admin upgrade`"));
}

/* A first install scales, waits for all pods, and creates the cluster. A later one never creates it again. */
Test(admin_kube_plan, a_cluster_is_made_once)
{
    struct admin_kube_facts facts = facts_of(3, "bsb");
    facts.is_made = facts.is_recorded = false;
    expect(facts, ADMIN_KUBE_WAIT, 3, ".x.");
    facts.pods[1] = ADMIN_KUBE_BLANK;
    expect(facts, ADMIN_KUBE_INIT, 3, "xxx");
    facts.is_recorded = true;
    expect(facts, ADMIN_KUBE_WAIT, 3, "");
    facts = facts_of(3, "MMM");
    facts.is_recorded = false;
    expect(facts, ADMIN_KUBE_RECORD, 3, "");
}

/* All new pods join in one order, together with a node that an interrupted grow has left without replicas. */
Test(admin_kube_plan, a_cluster_grows)
{
    expect(facts_of(5, "MMM"), ADMIN_KUBE_SCALE, 5, "");
    expect(facts_of(5, "MMMbs"), ADMIN_KUBE_WAIT, 5, "....x");
    expect(facts_of(5, "MMMEb"), ADMIN_KUBE_GROW, 5, "...xx");
    expect(facts_of(5, "MMMfb"), ADMIN_KUBE_WAIT, 5, "...x.");
    expect(facts_of(5, "MMMMM"), ADMIN_KUBE_DONE, 5, "");
}

/* The data moves first. A gap is filled before, since the shrink may need that node. */
Test(admin_kube_plan, a_cluster_shrinks)
{
    expect(facts_of(3, "MMMMM"), ADMIN_KUBE_SHRINK, 5, "...xx");
    expect(facts_of(3, "MMMll"), ADMIN_KUBE_RELEASE, 3, "...xx");
    expect(facts_of(3, "MMMsf"), ADMIN_KUBE_SCALE, 3, "");
    expect(facts_of(3, "MlMM"), ADMIN_KUBE_RELEASE, 4, ".x..");
    expect(facts_of(3, "MbMM"), ADMIN_KUBE_GROW, 4, ".x..");
}

/* After a reinstall or a `kubectl scale`, the map has members whose pods do not exist. */
Test(admin_kube_plan, members_get_their_pods_back_even_without_a_leader)
{
    struct admin_kube_facts facts = facts_of(3, "MMMMMMM");
    facts.replicas = 3;
    facts.has_leader = false;
    expect(facts, ADMIN_KUBE_SCALE, 7, "");
}

static void check_safety(const struct admin_kube_facts *facts)
{
    const struct admin_kube_step step = admin_kube_plan(facts);
    const bool scales = step.action == ADMIN_KUBE_SCALE || step.action == ADMIN_KUBE_RELEASE;
    const bool is_sure = facts->is_made && facts->has_leader && !facts->has_order;
    bool is_safe = !scales || step.replicas >= facts->replicas || (is_sure && !facts->has_outsider);
    for (uint32_t i = 0; i < facts->replicas; i++) {
        const enum admin_kube_pod pod = facts->pods[i];
        const bool is_member = pod == ADMIN_KUBE_MEMBER || pod == ADMIN_KUBE_EMPTY;
        is_safe &= !(scales && is_member && i >= step.replicas);
        is_safe &= !(step.action == ADMIN_KUBE_RELEASE && step.pods[i]) ||
                   (is_sure && pod == ADMIN_KUBE_LEFT);
        is_safe &= step.action != ADMIN_KUBE_DONE || is_member == (i < facts->wanted);
    }
    is_safe &= step.action != ADMIN_KUBE_INIT || (!facts->is_made && !facts->is_recorded);
    if (!is_safe)
        cr_assert_fail("action %d is not safe", step.action);
}

/* In every state of four pods: no member's pod stops, and only a node that has left loses its volume. */
Test(admin_kube_plan, no_step_drops_data)
{
    for (unsigned state = 0; state < KINDS * KINDS * KINDS * KINDS * 32 * 3; state++) {
        struct admin_kube_facts facts = {.replicas = 4,
                                         .is_made = state & 1,
                                         .is_recorded = state & 2,
                                         .has_leader = state & 4,
                                         .has_order = state & 8,
                                         .has_outsider = state & 16};
        unsigned rest = state / 32;
        for (size_t i = 0; i < 4; i++, rest /= KINDS)
            facts.pods[i] = (enum admin_kube_pod)(rest % KINDS);
        facts.wanted = 3 + rest;
        check_safety(&facts);
    }
}
