/*
 * router/connection/pause -- CLIENT PAUSE holds back the commands of all clients for some time.
 */
#include "router/connection/connection.h"

void router_pause(struct router *router, enum router_pause pause, uint64_t until_us)
{
    if (pause > router->pause)
        router->pause = pause;
    if (until_us > router->pause_until_us)
        router->pause_until_us = until_us;
    if (router->pause_until_us <= router->now_us)
        router_pause_end(router);
}

void router_pause_end(struct router *router)
{
    router->pause = ROUTER_PAUSE_NOTHING;
    router->pause_until_us = 0;
    while (router->paused.first != NULL) {
        struct router_connection *connection = router->paused.first->item;
        router_list_remove(&router->paused, &connection->in_paused);
        connection->wait = ROUTER_WAIT_NOTHING;
        router_connection_touch(router, connection);
    }
}
