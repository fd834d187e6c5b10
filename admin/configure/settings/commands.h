/*
 * admin/configure/settings/commands -- `limits`, `index`, `quota` and `loading end`, and the loading mark of `restore` and `import`.
 * They change the map, and the leader of each shard copies the change into its log.
 *
 * The functions return 0, or the exit status after they have printed what is wrong.
 */
#ifndef TORC_ADMIN_CONFIGURE_SETTINGS_COMMANDS_H
#define TORC_ADMIN_CONFIGURE_SETTINGS_COMMANDS_H

#include "admin/client/changes.h"
#include "admin/client/view.h"

int admin_limits_main(int argc, char **argv);
int admin_index_add_main(int argc, char **argv);
int admin_index_list_main(int argc, char **argv);
int admin_index_remove_main(int argc, char **argv);
int admin_usage_main(int argc, char **argv);
int admin_quota_set_main(int argc, char **argv);
int admin_loading_end_main(int argc, char **argv);

/* Sets or ends the loading mark of this source, as admin_settings_send does. */
int admin_loading_set(struct admin_view *view, const char *source, bool begins);

/* Says that the mark of this source is in the way, so that nothing was `undone`, such as "restored". */
int admin_loading_refuse(const char *source, const char *undone);

/* Has the placement group make the change, and waits until every shard has applied it. The view then has the new map.
 * Prints nothing. */
struct admin_outcome admin_settings_send(struct admin_view *view, struct admin_change change);

#endif /* TORC_ADMIN_CONFIGURE_SETTINGS_COMMANDS_H */
