/*
 * router/resp/version -- which replies go with a reported version of Redis (docs/understand/clients.md#the-reported-version).
 */
#ifndef TORC_ROUTER_RESP_VERSION_H
#define TORC_ROUTER_RESP_VERSION_H

/* `version` is three numbers, such as "7.0.15". True: it is below 7.2.0. */
static inline bool router_version_is_early(const char *version)
{
    unsigned parts[2] = {0};
    for (unsigned i = 0; i < 2; i++, version++) {
        for (; *version != '.'; version++)
            parts[i] = parts[i] * 10 + (unsigned)(*version - '0');
    }
    return parts[0] < 7 || (parts[0] == 7 && parts[1] < 2);
}

#endif /* TORC_ROUTER_RESP_VERSION_H */
