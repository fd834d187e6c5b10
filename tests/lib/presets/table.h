/*
 * tests/lib/presets/table -- reads the defaults from a list of settings (lib/base/settings_list.h).
 */
#ifndef TORC_TESTS_LIB_PRESETS_TABLE_H
#define TORC_TESTS_LIB_PRESETS_TABLE_H

#include "lib/base/settings.h"

/* Writes each default into `target`. A size that is "auto" gets its minimum, because 0 would switch a feature off.
 * No item may be a string or a list. */
void presets_table_read(const struct base_settings_item *items, size_t count, void *target);

#endif /* TORC_TESTS_LIB_PRESETS_TABLE_H */
