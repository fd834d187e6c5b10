/*
 * admin/change/recover/print -- tells the operator what a recovery will do, and what it may have lost.
 */
#ifndef TORC_ADMIN_CHANGE_RECOVER_PRINT_H
#define TORC_ADMIN_CHANGE_RECOVER_PRINT_H

#include <jansson.h>
#include <stdio.h>

#include "admin/client/recovery/plan.h"
#include "lib/access/record.h"

enum { ADMIN_RECOVER_LIST_SIZE = CLUSTER_GROUPS_MAX * sizeof("4294967295, ") };
/* Writes at most CLUSTER_GROUPS_MAX ids with the separator, which has at most two bytes. Returns `text`. */
const char *admin_recover_list(const uint32_t *ids, size_t count, const char *separator,
                               char text[ADMIN_RECOVER_LIST_SIZE]);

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
