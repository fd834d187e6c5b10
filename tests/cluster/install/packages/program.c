/* A user's program. Without arguments it prints libtorc's version. With a cluster file and a key file it
 * writes a key. */
#include <stdio.h>

#include <torc.h>

/* libtorc has a function of this name inside. It must not clash with the program's. */
int net_open(void)
{
    return 0;
}

int main(int argc, char **argv)
{
    if (argc < 3) {
        printf("%s\n", torc_library_version());
        return net_open();
    }
    char text[TORC_TEXT_SIZE];
    struct torc *torc;
    struct torc_options options = {
        .struct_size = sizeof(options), .cluster_file = argv[1], .key_file = argv[2]};
    if (torc_open(&options, text, &torc) != TORC_OK) {
        fprintf(stderr, "%s\n", text);
        return 1;
    }
    struct torc_reply *reply = torc_put(torc, torc_text("from"), torc_text("C"), NULL, NULL);
    enum torc_status status = torc_reply_status(reply);
    printf("%s\n", torc_reply_text(reply));
    torc_reply_free(reply);
    torc_close(torc);
    return status != TORC_OK;
}
