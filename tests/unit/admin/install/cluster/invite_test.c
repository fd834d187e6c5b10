#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "admin/configure/access/admission.h"
#include "admin/install/cluster/commands.h"
#include "admin/install/cluster/invite.h"
#include "tests/lib/scratch.h"
#include "router/tls/pem.h"

static struct net_small_file text;
static struct admin_invite invite, other;
static struct admin_error error;

static void profile_make(void)
{
    char dir[SCRATCH_PATH_SIZE], words[][16] = {"new", "prod/", "--hosts=a,b,c"};
    cr_assert_eq(chdir(scratch_make(dir)), 0);
    cr_assert_eq(admin_cluster_new_main(3, (char *[]){words[0], words[1], words[2]}), 0);
}

static bool parse_file(const char *path, struct admin_invite *ret_invite)
{
    cr_assert_eq(net_small_file_read(path, error.text, &text), TORC_OK);
    cr_assert_eq(text.mode, 0600);
    return admin_invite_parse(base_bytes_of(text.bytes, text.size), &error, ret_invite);
}

/* Each file arrives as the profile has it. Routers get no cluster key, and no machine the other secrets. */
Test(admin_invite, has_the_files_of_a_machine_and_no_others)
{
    static struct net_small_file file;
    profile_make();
    cr_assert(parse_file("prod/invite-router", &other) && parse_file("prod/invite", &invite));
    cr_assert(chdir("prod") == 0 && invite.cluster.seed_count == 3 && invite.made_ms > 0);
    for (enum admin_invite_file i = 0; i < ADMIN_INVITE_FILES; i++) {
        cr_assert_eq(net_small_file_read(admin_invite_names[i], error.text, &file), TORC_OK);
        cr_assert(base_bytes_equal(admin_invite_content(&invite, i),
                                   base_bytes_of(file.bytes, file.size)));
        cr_assert_eq(other.files[i].size, i == ADMIN_INVITE_CLUSTER_KEY ? 0 : file.size);
    }
    static const char *const secrets[] = {"password", "admin.key", "ca.key"};
    for (size_t i = 0; i < 3; i++) {
        cr_assert_eq(net_small_file_read(secrets[i], error.text, &file), TORC_OK);
        cr_assert_eq(file.mode, 0600);
        cr_assert_null(memmem(text.bytes, text.size, file.bytes + file.size - 60, 30));
    }
}

Test(admin_invite, survives_a_paste)
{
    struct base_builder pasted = base_builder_empty(base_allocator_system());
    profile_make();
    cr_assert(parse_file("prod/invite", &invite));
    base_builder_text(&pasted, "\xef\xbb\xbf");
    for (const uint8_t *at = memchr(text.bytes, '=', text.size); at < text.bytes + text.size; at++)
        base_builder_format(&pasted, *at == '\n' ? " \r\n\r%c" : "%c", *at);
    base_builder_text(&pasted, "$ exit");
    cr_assert(admin_invite_parse(base_builder_bytes(&pasted), &error, &other), "%s", error.text);
    for (enum admin_invite_file i = 0; i < ADMIN_INVITE_FILES; i++)
        cr_assert(
            base_bytes_equal(admin_invite_content(&invite, i), admin_invite_content(&other, i)));
    base_builder_fini(&pasted);
}

Test(admin_invite, is_refused_if_cut_or_changed)
{
    profile_make();
    cr_assert(parse_file("prod/invite", &invite));
    size_t begin = (size_t)((uint8_t *)memchr(text.bytes, '=', text.size) - text.bytes);
    for (size_t at = begin; at < text.size - 1; at += 7) {
        cr_assert_not(admin_invite_parse(base_bytes_of(text.bytes, at), &error, &other));
        text.bytes[at] ^= 1;
        cr_assert_not(admin_invite_parse(base_bytes_of(text.bytes, text.size), &error, &other));
        text.bytes[at] ^= 1;
    }
}

/* A rotation that was done by halves must not reach a machine. */
Test(admin_invite, is_not_written_with_a_cluster_key_that_is_not_listed)
{
    char word[] = "invite";
    profile_make();
    setenv("TORC_PROFILE", "prod", 1);
    cr_assert_eq(admin_cluster_invite_main(1, (char *[]){word}), 0);
    cr_assert_eq(rename("prod/admin.key", "prod/cluster.key"), 0);
    cr_assert_eq(admin_cluster_invite_main(1, (char *[]){word}), 2);
    cr_assert(parse_file("prod/invite", &invite));
}

/* Rewrites the file with a byte order mark and CRLF. */
static void save_as_windows(const char *path)
{
    cr_assert_eq(net_small_file_read(path, error.text, &text), TORC_OK, "%s", error.text);
    FILE *file = fopen(path, "we");
    fputs("\xef\xbb\xbf", file);
    for (size_t i = 0; i < text.size; i++)
        fprintf(file, "%s%c", text.bytes[i] == '\n' ? "\r" : "", text.bytes[i]);
    cr_assert_eq(fclose(file), 0);
}

Test(admin_invite, all_files_of_a_profile_may_come_from_another_system)
{
    static const char *const paths[] = {"prod/invite",       "prod/admin.key", "prod/password",
                                        "prod/cluster.yaml", "prod/tls.key",   "prod/tls.crt"};
    static struct net_cluster_file cluster;
    char before[ADMIN_PASSWORD_SIZE], after[ADMIN_PASSWORD_SIZE], why[TLS_TEXT_SIZE];
    struct net_key_pair pair;
    profile_make();
    cr_assert(admin_password_read("prod/password", before));
    for (size_t i = 0; i < sizeof(paths) / sizeof(paths[0]); i++)
        save_as_windows(paths[i]);
    cr_assert(parse_file("prod/invite", &invite), "%s", error.text);
    cr_assert_eq(net_key_file_read("prod/admin.key", error.text, &pair), TORC_OK, "%s", error.text);
    cr_assert_eq(net_cluster_file_read("prod/cluster.yaml", error.text, &cluster), TORC_OK, "%s",
                 error.text);
    cr_assert_eq(cluster.seed_count, 3);
    cr_assert(admin_password_read("prod/password", after));
    cr_assert_str_eq(after, before);
    EVP_PKEY *key = tls_pem_key("key", "prod/tls.key", why);
    STACK_OF(X509) *certificates = tls_pem_certificates("certificate", "prod/tls.crt", why);
    cr_assert(key != NULL && certificates != NULL, "%s", why);
    EVP_PKEY_free(key);
    tls_pem_certificates_free(certificates);
}

/* Earlier versions skip all lines before the first file, and write none. */
Test(admin_invite, the_tags_of_retired_secrets_are_optional)
{
    struct base_builder out = base_builder_empty(base_allocator_system());
    profile_make();
    cr_assert(parse_file("prod/invite", &invite) && invite.retired.count == 0);
    for (uint64_t tag = 1; tag <= ADMIN_RETIRED_MAX + 1; tag++)
        admin_retired_add(&invite.retired, tag);
    admin_invite_write(&invite, &out);
    cr_assert(admin_invite_parse(base_builder_bytes(&out), &error, &other));
    cr_assert(other.retired.count == ADMIN_RETIRED_MAX && other.retired.tags[0] == 2);
    const uint8_t *first = memmem(out.data, out.size, "== cluster.yaml", strlen("== cluster.yaml"));
    cr_assert(admin_invite_parse(base_bytes_of(first, out.size - (size_t)(first - out.data)),
                                 &error, &other));
    cr_assert_eq(other.retired.count, 0);
    base_builder_fini(&out);
}
