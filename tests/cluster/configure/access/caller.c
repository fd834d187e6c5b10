/* Usage: caller CLUSTER_FILE KEY_FILE. Keeps a libtorc handle open. For each line "get MS" or "put MS", it makes
 * that call with this timeout, and prints the status. */
#include <stdio.h>
#include <stdlib.h>

#include "router/torc.h"

int main(int argc, char **argv)
{
    if (argc != 3)
        return 2;
    const struct torc_options options = {
        .struct_size = sizeof(options), .cluster_file = argv[1], .key_file = argv[2]};
    char text[TORC_TEXT_SIZE];
    struct torc *torc;
    if (torc_open(&options, text, &torc) != TORC_OK) {
        puts(text);
        return 1;
    }
    while (fgets(text, sizeof(text), stdin) != NULL) {
        const struct torc_call_options call = {.struct_size = sizeof(call),
                                               .timeout_ms = (uint32_t)strtoul(text + 3, NULL, 10)};
        const struct torc_bytes key = torc_bytes("key1", 4);
        struct torc_reply *reply =
            text[0] == 'g' ? torc_get(torc, key, &call) : torc_put(torc, key, key, NULL, &call);
        puts(torc_status_name(torc_reply_status(reply)));
        fflush(stdout);
        torc_reply_free(reply);
    }
    torc_close(torc);
    return 0;
}
