/*
 * tests/unit/admin/install/cluster/fixture -- a profile `prod` in a scratch directory, which is also the working
 * directory.
 */
#ifndef TORC_TESTS_UNIT_ADMIN_INSTALL_CLUSTER_FIXTURE_H
#define TORC_TESTS_UNIT_ADMIN_INSTALL_CLUSTER_FIXTURE_H

#include <criterion/criterion.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

#include "admin/cli/report.h"
#include "admin/install/cluster/commands.h"
#include "admin/install/cluster/invite.h"
#include "lib/base/hash.h"
#include "tests/lib/scratch.h"

/* Runs a command with the words of the line, and without a terminal. */
static inline int command(int (*function)(int, char **), const char *line)
{
    static char text[256];
    char *words[16], *rest = text;
    int count = 0;
    snprintf(text, sizeof(text), "command %s", line);
    while ((words[count] = strtok_r(count == 0 ? text : NULL, " ", &rest)) != NULL)
        count++;
    cr_assert_not_null(freopen("/dev/null", "r", stdin));
    return function(count, words);
}

static inline void profile_begin(void)
{
    char dir[SCRATCH_PATH_SIZE];
    cr_assert_eq(chdir(scratch_make(dir)), 0);
    cr_assert_eq(command(admin_cluster_new_main, "prod --hosts a,b,c"), 0);
    setenv("TORC_PROFILE", "prod", 1);
}

/* 0: the file is missing. */
static inline uint64_t hash_of(const char *path)
{
    static struct net_small_file file;
    char error[NET_KEY_ERROR_SIZE];
    return net_small_file_read(path, error, &file) == TORC_OK
               ? base_hash(base_bytes_of(file.bytes, file.size))
               : 0;
}

static inline void invite_load(const char *path, struct admin_invite *ret_invite)
{
    FILE *in = fopen(path, "re");
    cr_assert(in != NULL && admin_invite_read(in, NULL /* error */, ret_invite));
    fclose(in);
}

/* Writes beyond this size of a file fail, as on a full disk. */
static inline void files_limit(rlim_t size)
{
    struct rlimit limit;
    signal(SIGXFSZ, SIG_IGN);
    cr_assert_eq(getrlimit(RLIMIT_FSIZE, &limit), 0);
    limit.rlim_cur = size < limit.rlim_max ? size : limit.rlim_max;
    cr_assert_eq(setrlimit(RLIMIT_FSIZE, &limit), 0);
}

static inline bool has_said(const char *text)
{
    return strstr(admin_said(), text) != NULL;
}

#endif /* TORC_TESTS_UNIT_ADMIN_INSTALL_CLUSTER_FIXTURE_H */
