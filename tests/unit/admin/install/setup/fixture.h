/*
 * tests/unit/admin/install/setup/fixture -- a machine in a scratch directory, which is also the working directory. A
 * script stands in for both servers.
 */
#ifndef TORC_TESTS_UNIT_ADMIN_INSTALL_SETUP_FIXTURE_H
#define TORC_TESTS_UNIT_ADMIN_INSTALL_SETUP_FIXTURE_H

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "admin/install/setup/files.h"
#include "tests/lib/scratch.h"
#include "tests/unit/router/tls/craft.h"

static char dir[SCRATCH_PATH_SIZE];
static struct admin_setup_machine machine;
static struct admin_setup_writer writer = {.notes = machine.notes};
static struct admin_setup_wishes wishes, earlier;
static struct admin_invite invite = {
    .cluster = {.seeds = {"tcp://127.0.0.1:22401"}, .seed_count = 1}};

/* Gives the invite a new certificate from the CA in ca.crt. */
static inline void fixture_certificate(struct craft wish)
{
    char error[NET_KEY_ERROR_SIZE];
    wish.name = "invited";
    wish.issuer = "ca";
    if (wish.hosts == NULL)
        wish.hosts = "IP:127.0.0.1";
    craft(wish);
    cr_assert_eq(net_small_file_read("invited.crt", error, &invite.files[ADMIN_INVITE_TLS_CERT]),
                 TORC_OK);
    cr_assert_eq(net_small_file_read("invited.key", error, &invite.files[ADMIN_INVITE_TLS_KEY]),
                 TORC_OK);
}

/* `script` is what both servers do. */
static inline void fixture_begin(const char *script)
{
    struct admin_option options[ADMIN_SETUP_OPTIONS];
    cr_assert_eq(chdir(scratch_make(dir)), 0);
    scratch_write(dir, "torc-shard", script);
    cr_assert(chmod("torc-shard", S_IRWXU) == 0 && link("torc-shard", "torc-router") == 0);
    setenv("TORC_BIN_DIR", dir, 1);
    cr_assert_eq(admin_setup_machine_find(dir, &machine), 0);
    cr_assert_eq(mkdir(writer.notes, S_IRWXU), 0);
    admin_setup_wishes_init(&wishes, options);
    earlier = wishes;
    for (size_t i = 0; i < ADMIN_INVITE_FILES; i++)
        invite.files[i] = (struct net_small_file){.bytes = "x\n", .size = 2};
    craft((struct craft){.name = "ca"});
    fixture_certificate((struct craft){0});
    cr_assert_not_null(freopen("/dev/null", "r", stdin));
}

static inline bool file_is(const char *path, const char *text)
{
    static struct net_small_file file;
    char error[NET_KEY_ERROR_SIZE];
    return net_small_file_read(path, error, &file) == TORC_OK &&
           base_bytes_equal(base_bytes_of(file.bytes, file.size), base_bytes_text(text));
}

#endif /* TORC_TESTS_UNIT_ADMIN_INSTALL_SETUP_FIXTURE_H */
