/*
 * admin/install/setup/lines -- finds and replaces single settings in the text of a settings file, and leaves every other
 * byte alone. It knows only names at the start of a line, as torc-setup and --check-config write them. So
 * whoever changes a text has the server check the result. Lines end with LF (lib/base/text.h).
 */
#ifndef TORC_ADMIN_INSTALL_SETUP_LINES_H
#define TORC_ADMIN_INSTALL_SETUP_LINES_H

#include "admin/cli/text.h"
#include "lib/base/builder.h"

/* Returns the setting's line with the lines that continue it, or no bytes. */
struct base_bytes admin_setup_lines_find(struct base_bytes text, const char *name);
/* Returns the value without quotes and comments. Empty: the text lacks the setting. */
struct admin_text admin_setup_lines_value(struct base_bytes text, const char *name);
/* Whether both texts give the setting the same value, or none. */
bool admin_setup_lines_agree(struct base_bytes one, struct base_bytes other, const char *name);

/* Gives the setting the lines that it has in `source`. If `source` lacks it, removes it. */
void admin_setup_lines_copy(struct base_builder *text, struct base_bytes source, const char *name);

#endif /* TORC_ADMIN_INSTALL_SETUP_LINES_H */
