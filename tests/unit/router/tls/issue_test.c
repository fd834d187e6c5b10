#include "router/tls/issue.h"

#include <criterion/criterion.h>
#include <errno.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "tests/unit/router/tls/rig.h"

static struct rig_files files;
static bool directories_fail;

/* Replaces the C library's function. */
int fsync(int fd)
{
    struct stat file;
    if (!directories_fail || fstat(fd, &file) != 0 || !S_ISDIR(file.st_mode))
        return (int)syscall(SYS_fsync, fd);
    errno = EIO;
    return -1;
}

static void begin(void)
{
    umask(0);
    rig_files_make(&files);
}

static void end(void)
{
    scratch_remove(files.dir);
}

TestSuite(tls_issue, .init = begin, .fini = end);

static bool is_trusted_as(const char *host)
{
    struct tls_context *context = rig_context(&files);
    SSL_CTX *clients = rig_clients(&files, TLS1_3_VERSION);
    struct rig_pair pair;
    rig_pair_open(&pair, context, clients);
    cr_assert(SSL_set1_host(pair.client, host));
    bool trusted = rig_pair_shake(&pair) == TLS_DONE;
    rig_pair_close(&pair);
    SSL_CTX_free(clients);
    tls_context_free(context);
    return trusted;
}

Test(tls_issue, a_strict_client_trusts_the_certificate_for_its_hosts_only)
{
    cr_assert(is_trusted_as("localhost") && is_trusted_as("127.0.0.1") && is_trusted_as("::1"));
    cr_assert_not(is_trusted_as("elsewhere") || is_trusted_as("127.0.0.2"));
}

Test(tls_issue, only_the_owner_can_read_keys)
{
    struct stat status;
    cr_assert(stat(files.key, &status) == 0 && (status.st_mode & 0777) == 0600);
    cr_assert(stat(files.ca_key, &status) == 0 && (status.st_mode & 0777) == 0600);
    cr_assert(stat(files.ca_cert, &status) == 0 && (status.st_mode & 0777) == 0644);
}

Test(tls_issue, wrong_input_leaves_the_old_files)
{
    static const char *const good[] = {"a", NULL}, *const bad[] = {"a", "b,IP:10.0.0.1", NULL};
    struct tls_issue_files mixed = {files.ca_cert, files.key},
                           nowhere = {"/dev/null/a", "/dev/null/b"};
    char text[TLS_TEXT_SIZE];
    cr_assert_eq(tls_issue_server(&files.server, &files.authority, bad, 1, text), TORC_INVALID);
    cr_assert_not_null(strstr(text, "\"b,IP:10.0.0.1\" is no host"), "%s", text);
    cr_assert_eq(tls_issue_server(&files.server, &mixed, good, 1, text), TORC_INVALID);
    cr_assert_eq(tls_issue_server(&nowhere, &files.authority, good, 1, text), TORC_IO);
    cr_assert_eq(tls_issue_authority(&files.authority, "", 1, text), TORC_INVALID);
    cr_assert(is_trusted_as("localhost"));
}

/* The new key has its name by then, so the certificate must follow it. */
Test(tls_issue, key_and_certificate_fit_after_a_failed_sync_of_their_directory)
{
    static const char *const hosts[] = {"a", NULL};
    char text[TLS_TEXT_SIZE];
    directories_fail = true;
    cr_assert_eq(tls_issue_server(&files.server, &files.authority, hosts, 1, text), TORC_IO);
    cr_assert(is_trusted_as("a"));
    cr_assert_not_null(strstr(text, "cannot be synced"), "%s", text);
}
