#include "lib/net/caller.h"

#include <errno.h>
#include <string.h>

#include <zmq.h>

static_assert(sizeof(struct net_key) == NET_KEY_SIZE, "an array of keys is sent as it is");

void net_caller_tell(void *dealer, const struct net_cluster_file *file, bool *tells)
{
    *tells |= file->key_count > 1;
    if (!*tells || zmq_send(dealer, "", 0, ZMQ_DONTWAIT | ZMQ_SNDMORE) < 0)
        return;
    /* Without its second part, the notice would swallow the next message. */
    while (zmq_send(dealer, file->keys, file->key_count * NET_KEY_SIZE, ZMQ_DONTWAIT) < 0 &&
           errno == EINTR)
        ;
}

bool net_caller_take_notice(struct net_caller *caller, struct base_bytes keys)
{
    if (keys.size == 0 || keys.size % NET_KEY_SIZE != 0 || keys.size > sizeof(caller->trusted))
        return false;
    memcpy(caller->trusted, keys.data, keys.size);
    caller->trusted_count = keys.size / NET_KEY_SIZE;
    return true;
}
