/*
 * admin/configure/settings/long_keys -- looks for stored keys above a lower key_size_max.
 *
 * Routers treat a longer name as missing without asking a shard. So GET would not find such a key, and DEL would not
 * delete it.
 */
#ifndef TORC_ADMIN_CONFIGURE_SETTINGS_LONG_KEYS_H
#define TORC_ADMIN_CONFIGURE_SETTINGS_LONG_KEYS_H

#include "admin/client/view.h"

/* Reads the names of all keys, and refreshes the view. Returns 0 if none is longer than `size_max`. Otherwise, or if it
 * cannot tell, returns the exit status after it has printed why. */
int admin_long_keys_refuse(struct admin_view *view, uint32_t size_max);

#endif /* TORC_ADMIN_CONFIGURE_SETTINGS_LONG_KEYS_H */
