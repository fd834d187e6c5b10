/*
 * admin/data/objects/s3 -- the store in a bucket of S3, or of a compatible server. README.md says what it retries.
 */
#ifndef TORC_ADMIN_DATA_OBJECTS_S3_H
#define TORC_ADMIN_DATA_OBJECTS_S3_H

#include "admin/data/objects/objects.h"

struct admin_s3_times {
    uint32_t pause_first_ms, pause_max_ms; /* The pause between tries doubles. */
    uint32_t patience_ms;                  /* No try begins so long after the first has failed. */
    uint32_t stall_ms;                     /* See s3_http.h. */
    uint32_t stall_first_ms; /* The same for a first try. It doubles up to `stall_ms`. */
};

#define ADMIN_S3_TIMES ((struct admin_s3_times){100, 10000, 120000, 30000, 3000})

/* Reads the profile, and sends no request. NULL: `failure` says why. */
struct admin_objects *admin_objects_s3(const char *location, struct admin_s3_times times,
                                       struct admin_error *failure);

#endif /* TORC_ADMIN_DATA_OBJECTS_S3_H */
