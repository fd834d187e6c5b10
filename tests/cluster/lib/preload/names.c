/*
 * A library for LD_PRELOAD that stands in for the name server. The name NAME has the address in the file
 * $TORC_TEST_NAMES/NAME. Any other name does not exist: no lookup leaves the process.
 */
#include <dlfcn.h>
#include <limits.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>

typedef int lookup(const char *node, const char *service, const struct addrinfo *hints,
                   struct addrinfo **ret_list);

int getaddrinfo(const char *node, const char *service, const struct addrinfo *hints,
                struct addrinfo **ret_list)
{
    char path[PATH_MAX], ip[64];
    struct addrinfo numeric = hints != NULL ? *hints : (struct addrinfo){0};
    numeric.ai_flags |= AI_NUMERICHOST;
    snprintf(path, sizeof(path), "%s/%s", getenv("TORC_TEST_NAMES"), node == NULL ? "-" : node);
    FILE *file = fopen(path, "re");
    if (file != NULL) {
        if (fgets(ip, sizeof(ip), file) != NULL)
            node = ip;
        fclose(file);
    }
    return ((lookup *)dlsym(RTLD_NEXT, "getaddrinfo"))(node, service, &numeric, ret_list);
}
