/* Usage: put CLUSTER_FILE KEY_FILE TIMEOUT_MS. Stores a key through libtorc, and prints the status and its text. */
#include <stdio.h>
#include <stdlib.h>

#include "router/torc.h"

int main(int argc, char **argv)
{
    if (argc != 4)
        return 2;
    const struct torc_options options = {.struct_size = sizeof(options),
                                         .cluster_file = argv[1],
                                         .key_file = argv[2],
                                         .timeout_ms = (uint32_t)strtoul(argv[3], NULL, 10)};
    char text[TORC_TEXT_SIZE];
    struct torc *torc;
    enum torc_status status = torc_open(&options, text, &torc);
    if (status != TORC_OK) {
        printf("%s %s\n", torc_status_name(status), text);
        return 1;
    }
    struct torc_reply *reply =
        torc_put(torc, torc_bytes("from", 4), torc_bytes("libtorc", 7), NULL, NULL);
    status = torc_reply_status(reply);
    printf("%s %s\n", torc_status_name(status), torc_reply_text(reply));
    torc_reply_free(reply);
    torc_close(torc);
    return status != TORC_OK;
}
