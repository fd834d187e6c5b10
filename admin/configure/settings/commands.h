/*
 * admin/configure/settings/commands -- `limits`, `index` and `loading end`, and the loading mark of `restore` and `import`.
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
int admin_loading_end_main(int argc, char **argv);

/* Sets or ends the loading mark of this source, as admin_settings_send does. */
int admin_loading_set(struct admin_view *view, const char *source, bool begins);

/* Says that the mark of this source is in the way, so that nothing was `undone`, such as "restored". */
int admin_loading_refuse(const char *source, const char *undone);

/* Has the placement group make the change, and waits until every shard has applied it. The view then has the new map.
 * Prints nothing. */
struct admin_outcome admin_settings_send(struct admin_view *view, struct admin_change change);
/* PREVIOUS { */
static inline int admin_settings_change(struct admin_view *view, Torc__Wire__Place *place)
{
    place->id = 1;
    return admin_outcome_check(admin_settings_send(view, admin_change_of(place)));
}
static inline bool admin_settings_try(struct admin_view *view, Torc__Wire__Place *place,
                                      char ret_text[ADMIN_PLACE_TEXT_SIZE])
{
    place->id = 1;
    const struct admin_outcome outcome = admin_settings_send(view, admin_change_of(place));
    memcpy(ret_text, outcome.text, ADMIN_PLACE_TEXT_SIZE);
    return outcome.status == TORC_OK;
}
/* } PREVIOUS */

#endif /* TORC_ADMIN_CONFIGURE_SETTINGS_COMMANDS_H */
