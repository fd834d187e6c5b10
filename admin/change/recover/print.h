/*
 * admin/change/recover/print -- tells the operator what a recovery will do, and what it may have lost.
 */
#ifndef TORC_ADMIN_CHANGE_RECOVER_PRINT_H
#define TORC_ADMIN_CHANGE_RECOVER_PRINT_H

#include <jansson.h>
#include <stdio.h>

#include "admin/client/recovery/plan.h"
#include "lib/access/record.h"

/* Returns "1,2,3", as an option takes it. */
struct admin_text admin_recover_list(const uint32_t *ids, size_t count);

void admin_recover_plan_print(const struct admin_recover_plan *plan, FILE *out);
json_t *admin_recover_plan_json(const struct admin_recover_plan *plan);

/* A recovery must have ended in the map. */
void admin_recover_report_print(const struct cluster_map *map, FILE *out);
json_t *admin_recover_report_json(const struct cluster_map *map);
/* Prints what the operator has to do after a recovery.  */
void admin_recover_advice_print(const struct cluster_map *map,
                                const struct admin_recover_plan *plan,
                                const struct access_record *access, FILE *out);

#endif /* TORC_ADMIN_CHANGE_RECOVER_PRINT_H */
