/*
 * lib/base/status -- the outcomes that functions return.
 *
 * A status tells the caller what it can do next. Drivers and tools add texts with details, such as
 * the file and the byte. The compiler warns if a caller ignores a status.
 */
#ifndef TORC_LIB_BASE_STATUS_H
#define TORC_LIB_BASE_STATUS_H

#include "lib/base/status_list.h"

enum torc_status {
#define TORC_STATUS_ENUM(name, text) name,
    TORC_STATUS_LIST(TORC_STATUS_ENUM)
#undef TORC_STATUS_ENUM
};

#define TORC_MUST_CHECK __attribute__((warn_unused_result))

/* The text for a status. Also valid for a number that is not a status. Static memory. */
const char *torc_status_text(enum torc_status status);
/* The name, such as "TORC_STALE", for logs and golden files. Static memory. */
const char *torc_status_name(enum torc_status status);

#endif /* TORC_LIB_BASE_STATUS_H */
