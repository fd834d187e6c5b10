#include "admin/cli/limit_options.h"

#include "admin/cli/report.h"

const struct wire_limits admin_limits_preset = {
    .key_size_max = 4096,
    .value_size_max = WIRE_VALUE_SIZE_DEFAULT,
    .request_size_max = 9 << 20,
};

int admin_limit_options_apply(const struct admin_limit_options *given, struct wire_limits *limits)
{
    struct wire_limits wanted = *limits;
    if (given->key != 0)
        wanted.key_size_max = (uint32_t)given->key;
    if (given->value != 0)
        wanted.value_size_max = (uint32_t)given->value;
    if (given->request != 0)
        wanted.request_size_max = (uint32_t)given->request;
    else if (wanted.request_size_max < wanted.value_size_max + CLUSTER_REQUEST_ROOM)
        wanted.request_size_max = wanted.value_size_max + CLUSTER_REQUEST_ROOM;
    const char *flaw = cluster_limits_flaw(&wanted);
    if (flaw != NULL)
        return admin_refuse("%s, so nothing was changed", flaw);
    *limits = wanted;
    return 0;
}
