/*
 * admin/services/record/commands -- `history record` and `history stop`, and single points for `standby switch`.
 *
 * The functions return 0, or the exit status after they have printed what is wrong.
 */
#ifndef TORC_ADMIN_SERVICES_RECORD_COMMANDS_H
#define TORC_ADMIN_SERVICES_RECORD_COMMANDS_H

#include "admin/client/view.h"
#include "admin/data/points/point.h"

int admin_history_record_main(int argc, char **argv);
int admin_history_stop_main(int argc, char **argv);

/* Records one point of a closed cluster, or finds an equal one of another recorder. It reads no images, and begins the
 * history if the cluster has none. It gives up after a minute, or when the archive has failed a few times. */
int admin_history_record_once(struct admin_view *view, const char *archive,
                              struct admin_history_head *ret_head);
/* Ends the cluster's history, if it has one, and waits until every shard has ended its journal. */
int admin_history_end(struct admin_view *view);

#endif /* TORC_ADMIN_SERVICES_RECORD_COMMANDS_H */
