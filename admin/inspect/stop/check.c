#include "admin/inspect/stop/check.h"

#include <unistd.h>

#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "lib/base/prng.h"

enum {
    LAG_MS = 500, /* A replica may be so far behind its leader. */
    REMINDER_MS = 30000,
    BACK_OFF_MS_MAX = 2000,
};

struct check {
    struct admin_view *view;
    const struct admin_stop_subject *subject;
    struct admin_stop_marks marks;
    struct admin_stop_verdict *verdict;
    bool was_reserved[CLUSTER_MAP_NODES_MAX]; /* In the order of the subject's nodes. */
};

static void judge(struct check *check)
{
    struct admin_routers routers;
    admin_view_refresh(check->view);
    admin_routers_join(&check->view->status, &routers);
    admin_stop_judge(check->view, &routers, &check->marks, check->subject, check->verdict);
    admin_routers_free(&routers);
}

/* ---- Reservations ---- */

struct notice {
    const struct check *check;
    bool withdraws;
};

/* The next look at the cluster shows whether the node has taken the notice. */
static void notify(struct admin_caller *caller, size_t index, void *context)
{
    const struct notice *notice = context;
    const struct check *check = notice->check;
    const struct cluster_map_node *node =
        cluster_map_find_node(&check->view->map, check->subject->nodes[index]);
    if (node != NULL && cluster_node_has_address(node) &&
        !(notice->withdraws && check->was_reserved[index]))
        admin_caller_reserve_stop(caller, node,
                                  notice->withdraws ? 0 : ADMIN_STOP_RESERVED_S * 1000);
}

static void notify_all(const struct check *check, bool withdraws)
{
    admin_ask_each(&check->view->map.cluster, check->subject->node_count, notify,
                   &(struct notice){check, withdraws});
}

/* Returns a node that should hold the reservation and does not, or 0. */
static uint32_t find_unreserved(const struct check *check)
{
    for (size_t i = 0; i < check->subject->node_count; i++) {
        const struct admin_node_report *report =
            admin_view_node(check->view, check->subject->nodes[i]);
        if (report != NULL && !report->stop_reserved)
            return report->node;
    }
    return 0;
}

/*
 * Tells the subject's nodes first, and looks at the others afterwards. So of two checks that run at once, at
 * least one sees the other's reservation. Returns false if this one has withdrawn its own.
 */
static bool reserve(struct check *check)
{
    struct admin_stop_verdict *verdict = check->verdict;
    for (size_t i = 0; i < check->subject->node_count; i++) {
        const struct admin_node_report *report =
            admin_view_node(check->view, check->subject->nodes[i]);
        check->was_reserved[i] = report != NULL && report->stop_reserved;
    }
    notify_all(check, false /* withdraws */);
    judge(check);
    uint32_t unreserved = find_unreserved(check);
    if (verdict->answer == ADMIN_STOP_YES && unreserved != 0)
        *verdict = (struct admin_stop_verdict){
            ADMIN_STOP_NOT_NOW, "not_reserved",
            .why = admin_text("node %u has not taken the reservation", unreserved)};
    if (verdict->answer != ADMIN_STOP_YES)
        notify_all(check, true /* withdraws */);
    return verdict->answer == ADMIN_STOP_YES;
}

/* ---- Waiting ---- */

void admin_stop_check(struct admin_view *view, const struct admin_stop_subject *subject,
                      struct admin_stop_manner manner, struct admin_stop_verdict *ret_verdict)
{
    static struct check check;
    struct admin_wait wait = admin_wait_for(manner.wait_ms, 0 /* pause_ms */);
    wait.reminder_ms = REMINDER_MS;
    /* Pods that are deleted together may have the same pid and the same time. */
    struct base_prng prng =
        base_prng_seeded((admin_unix_ms() << 16) ^ ((uint64_t)getpid() << 8) ^ subject->nodes[0]);
    check.view = view;
    check.subject = subject;
    check.verdict = ret_verdict;
    for (;;) {
        admin_stop_mark(view, &check.marks);
        admin_wait_delay(LAG_MS);
        judge(&check);
        bool collides =
            ret_verdict->answer == ADMIN_STOP_YES && manner.reserves && !reserve(&check);
        if (ret_verdict->answer != ADMIN_STOP_NOT_NOW || !admin_wait_next(&wait))
            return;
        admin_wait_say(&wait, "waiting: %s", ret_verdict->why.text);
        if (collides) { /* Both checks may have withdrawn, and must not try again in step. */
            admin_wait_delay(base_prng_range(&prng, 0, BACK_OFF_MS_MAX));
            admin_view_refresh(view);
        }
    }
}
