/*
 * admin/inspect/status/titles -- writes the sentence that heads the problems of one code, such as "Machine db3 in
 * zone c is unreachable". It names zones and machines where it can, because operators repair those.
 */
#ifndef TORC_ADMIN_INSPECT_STATUS_TITLES_H
#define TORC_ADMIN_INSPECT_STATUS_TITLES_H

#include "admin/client/machines.h"
#include "admin/inspect/status/problems.h"

/* Appends the sentence about `whole`, which counts all its problems, without a capital or a full stop. */
void admin_title_add(const struct admin_problem_kind *whole, const struct admin_machines *machines,
                     struct admin_text *text);

#endif /* TORC_ADMIN_INSPECT_STATUS_TITLES_H */
