/* router/courier/overdue -- how long a router waits for an answer before it asks the same leader again. */
#ifndef TORC_ROUTER_COURIER_OVERDUE_H
#define TORC_ROUTER_COURIER_OVERDUE_H

#include "router/courier/courier_int.h"

/* When the answer to the request's last copy is overdue. The time in queues does not count. */
uint64_t router_overdue_at_us(const struct router_group *group,
                              const struct router_request *request);

#endif /* TORC_ROUTER_COURIER_OVERDUE_H */
