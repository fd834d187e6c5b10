/* PREVIOUS: include admin/client/txns.h instead. */
#ifndef TORC_ADMIN_INSPECT_TXN_ASK_H
#define TORC_ADMIN_INSPECT_TXN_ASK_H

#include "admin/client/txns.h"

#endif /* TORC_ADMIN_INSPECT_TXN_ASK_H */
