/*
 * router/courier/withdraw -- keeps back the writes that their callers no longer want (sink.is_unwanted), and
 * those that must not go to a silent leader (sink.needs_outcome).
 */
#ifndef TORC_ROUTER_COURIER_WITHDRAW_H
#define TORC_ROUTER_COURIER_WITHDRAW_H

#include "router/courier/courier_int.h"

/* Looks at the requests that the group's leader would get in this turn. Call it right before they are sent. */
void router_requests_withdraw(struct router_courier *courier, struct router_group *group);

#endif /* TORC_ROUTER_COURIER_WITHDRAW_H */
