#include "admin/install/kubernetes/plan.h"

#include "lib/base/assert.h"

enum {
    SILENT = 1 << ADMIN_KUBE_SILENT,
    BLANK = 1 << ADMIN_KUBE_BLANK,
    EMPTY = 1 << ADMIN_KUBE_EMPTY,
    MEMBERS = 1 << ADMIN_KUBE_MEMBER | EMPTY,
    LEFT = 1 << ADMIN_KUBE_LEFT,
    FOREIGN = 1 << ADMIN_KUBE_FOREIGN,
    ANY = SILENT | BLANK | MEMBERS | LEFT | FOREIGN,
};

#define NO_ANSWER "these pods do not answer yet"

/* Marks the pods of these kinds from `first` to before `end`, and no others. Returns whether there is one. */
static bool mark(const struct admin_kube_facts *facts, unsigned kinds, uint32_t first, uint32_t end,
                 struct admin_kube_step *step)
{
    bool has_any = false;
    for (uint32_t i = 0; i < ADMIN_KUBE_PODS_MAX; i++) {
        step->pods[i] = i >= first && i < end && (kinds >> facts->pods[i] & 1) != 0;
        has_any |= step->pods[i];
    }
    return has_any;
}

/* A StatefulSet has no gaps, so it needs all pods up to that of the last member. */
static uint32_t replicas_needed(const struct admin_kube_facts *facts)
{
    uint32_t needed = facts->wanted;
    for (uint32_t i = needed; i < ADMIN_KUBE_PODS_MAX; i++) {
        if ((MEMBERS >> facts->pods[i] & 1) != 0)
            needed = i + 1;
    }
    /* The outsider may be one of the pods, under another name. */
    return facts->has_outsider && facts->replicas > needed ? facts->replicas : needed;
}

static enum admin_kube_action wait_for(struct admin_kube_step *step, const char *reason)
{
    step->reason = reason;
    return ADMIN_KUBE_WAIT;
}

static enum admin_kube_action make(const struct admin_kube_facts *facts,
                                   struct admin_kube_step *step)
{
    if (mark(facts, SILENT, 0, facts->wanted, step))
        return wait_for(step, NO_ANSWER);
    /* An empty cluster in the place of a lost one would tell clients that their keys do not exist. */
    if (facts->is_recorded)
        return wait_for(step, "this cluster has existed before, but no volume has its data. Bring "
                              "the volumes back. Or, to begin again with an empty cluster, delete "
                              "the ConfigMap whose name ends in -first-map");
    (void)mark(facts, ANY, 0, facts->wanted, step);
    return ADMIN_KUBE_INIT;
}

/* New nodes come before old ones go, since the old ones' replicas may need them. */
static enum admin_kube_action resize(const struct admin_kube_facts *facts,
                                     struct admin_kube_step *step)
{
    if (mark(facts, LEFT, 0, facts->replicas, step))
        return ADMIN_KUBE_RELEASE;
    if (facts->replicas > step->replicas)
        return ADMIN_KUBE_SCALE;
    if (mark(facts, FOREIGN, 0, facts->wanted, step))
        return wait_for(step, "these pods cannot join, because their volumes have other data. If "
                              "nobody needs that data, delete their claims and then the pods");
    if (mark(facts, SILENT, 0, facts->wanted, step))
        return wait_for(step, NO_ANSWER);
    if (mark(facts, BLANK | EMPTY, 0, facts->wanted, step))
        return ADMIN_KUBE_GROW;
    if (mark(facts, MEMBERS, facts->wanted, ADMIN_KUBE_PODS_MAX, step))
        return ADMIN_KUBE_SHRINK;
    if (facts->replicas > facts->wanted)
        return wait_for(step, "the cluster has a node whose address belongs to no pod, so no pod "
                              "is stopped; `torc-admin node list` shows the addresses");
    return ADMIN_KUBE_DONE;
}

static enum admin_kube_action choose(const struct admin_kube_facts *facts,
                                     struct admin_kube_step *step)
{
    if (facts->replicas < step->replicas)
        return ADMIN_KUBE_SCALE;
    if (facts->is_old)
        return wait_for(step, "the cluster's feature level is too old for this version. Once all "
                              "pods run it, `torc-admin upgrade` raises the level");
    if (!facts->is_made)
        return make(facts, step);
    if (!facts->is_recorded)
        return ADMIN_KUBE_RECORD;
    if (!facts->has_leader)
        return wait_for(step, "shard 0 has no leader");
    return facts->has_order ? ADMIN_KUBE_WATCH : resize(facts, step);
}

struct admin_kube_step admin_kube_plan(const struct admin_kube_facts *facts)
{
    TORC_ASSERT(facts->wanted > 0 && facts->wanted <= ADMIN_KUBE_PODS_MAX);
    struct admin_kube_step step = {.replicas = replicas_needed(facts)};
    step.action = choose(facts, &step);
    return step;
}
