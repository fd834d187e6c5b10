/*
 * admin/inspect/status/verdict -- the last lines of `status`: the health in a word, then problems, notes and warnings.
 * Scripts read these lines, so the summary and --verbose give them the same form.
 */
#ifndef TORC_ADMIN_INSPECT_STATUS_VERDICT_H
#define TORC_ADMIN_INSPECT_STATUS_VERDICT_H

#include <jansson.h>

#include "admin/cli/text.h"
#include "admin/inspect/status/causes.h"
#include "admin/inspect/status/health.h"
#include "admin/inspect/status/screen.h"

struct admin_verdict { /* It is large: keep it in static memory. */
    const struct admin_status *status;
    struct admin_health health;
    struct admin_machines machines;
    struct admin_causes causes;
    json_t *warnings; /* Dangers in the way that the cluster is set up. */
    json_t *places;   /* From admin_places_judge. */
};

/* Returns the cluster's id for the first line, or the empty text if it is unknown. */
struct admin_text admin_cluster_text(const struct admin_status *status);

/* Borrows `status`. May ask a node for the users (admin/inspect/status/logins.h). */
void admin_verdict_init(struct admin_verdict *verdict, const struct admin_status *status);
void admin_verdict_fini(struct admin_verdict *verdict);

/* Both print the title of each cause, and its problems below it. This one prints each problem in full. */
void admin_verdict_print_all(const struct admin_verdict *verdict, FILE *out);
/* Folds like problems into one. Shortens or leaves out the later causes, so that the
 * screen has at most `rows_max` rows afterwards. */
void admin_verdict_print(const struct admin_verdict *verdict, size_t rows_max,
                         struct admin_screen *screen);

#endif /* TORC_ADMIN_INSPECT_STATUS_VERDICT_H */
