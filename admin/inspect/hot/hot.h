/* PREVIOUS: include admin/client/hot.h instead. */
#ifndef TORC_ADMIN_INSPECT_HOT_HOT_H
#define TORC_ADMIN_INSPECT_HOT_HOT_H

#include "admin/client/hot.h"

#endif /* TORC_ADMIN_INSPECT_HOT_HOT_H */
