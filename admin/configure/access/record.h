/* PREVIOUS: include admin/client/access.h instead. */
#ifndef TORC_ADMIN_CONFIGURE_ACCESS_RECORD_H
#define TORC_ADMIN_CONFIGURE_ACCESS_RECORD_H

#include "admin/client/access.h"

#endif /* TORC_ADMIN_CONFIGURE_ACCESS_RECORD_H */
