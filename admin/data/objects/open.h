/*
 * admin/data/objects/open -- opens the store that an operator has named: a directory, or s3://BUCKET/PREFIX.
 */
#ifndef TORC_ADMIN_DATA_OBJECTS_OPEN_H
#define TORC_ADMIN_DATA_OBJECTS_OPEN_H

#include "admin/data/objects/objects.h"

/* Whether the location is a URL, and so no path. */
bool admin_objects_is_remote(const char *location);

/* `may_create` makes a missing directory, but never a bucket. Sends no request. NULL: `failure` says why. */
struct admin_objects *admin_objects_open(const char *location, bool may_create,
                                         struct admin_error *failure);

/* The same for a store that may be missing: it makes none, and does not tell why it fails. */
struct admin_objects *admin_objects_try(const char *location);

/* For a dry run: whether the directory takes files, or could be made. A URL always passes. False: `errno` says why. */
bool admin_objects_could_write(const char *location);

#endif /* TORC_ADMIN_DATA_OBJECTS_OPEN_H */
