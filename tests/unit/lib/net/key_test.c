#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/net/keys.h"

#define ID   "00112233445566778899aabbccddeeff"
#define HALF ID "FFEEDDCCBBAA99887766554433221100"

static char error[NET_KEY_ERROR_SIZE];

static const char *path_of(const char *name, char path[PATH_MAX])
{
    snprintf(path, PATH_MAX, "%s/%d-%s", getenv("TEST_TMPDIR"), (int)getpid(), name);
    return path;
}

/* A key file reads back, is never replaced, and is refused once others have access. */
Test(net_key, a_file_is_private_and_stays)
{
    char path[PATH_MAX];
    struct net_key_pair pair = net_key_pair_new(), other = net_key_pair_new(), read;
    cr_assert_eq(net_key_file_read(path_of("key", path), error, &read), TORC_NOT_FOUND);
    cr_assert_eq(net_key_file_write(path, &pair, error), TORC_OK, "%s", error);
    cr_assert_eq(net_key_file_write(path, &other, error), TORC_EXISTS);
    cr_assert_eq(net_key_file_read(path, error, &read), TORC_OK, "%s", error);
    cr_assert_arr_eq(&read, &pair, sizeof(pair));
    for (mode_t bit = 1; bit <= S_IRGRP; bit <<= 1) {
        chmod(path, S_IRUSR | bit);
        cr_assert_eq(net_key_file_read(path, error, &read), TORC_INVALID);
    }
    cr_assert_eq(mkfifo(path_of("pipe", path), S_IRUSR), 0);
    cr_assert_eq(net_key_file_read(path, error, &read), TORC_INVALID);
}

/* A damaged key file is refused, and the error shows nothing of it. */
Test(net_key, errors_quote_no_secret)
{
    static const char *const texts[] = {"",
                                        HALF,
                                        "secret: " HALF,
                                        "secret " HALF,
                                        HALF ": 1",
                                        "secret: " HALF "0",
                                        "secret: " HALF "\npublic: " HALF};
    struct net_key_pair pair;
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        cr_assert_not(net_key_pair_parse(base_bytes_text(texts[i]), error, &pair), "%s", texts[i]);
        cr_assert_null(strstr(error, "0011"), "%s", error);
    }
}
