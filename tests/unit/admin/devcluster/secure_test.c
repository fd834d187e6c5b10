#include "admin/devcluster/secure.h"

#include <criterion/criterion.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/lib/scratch.h"

/* tests/cluster/router/tls/dev_secure.py starts such clusters. */

static ino_t inode_of(const struct admin_dev *dev, const char *name)
{
    struct stat status;
    cr_assert_eq(stat(admin_dev_file_path(dev, name).text, &status), 0, "%s", name);
    return status.st_ino;
}

/* Clients keep ca.crt, and the nodes' data knows the router's key. */
Test(secure, a_later_start_renews_only_the_certificate)
{
    struct admin_dev dev = {.secure = true, .node_count = 3, .port = 7379};
    memset(dev.cluster, 'a', ADMIN_ID_TEXT_SIZE - 1);
    scratch_make(dev.dir);
    cr_assert_eq(admin_secure_make_files(&dev), 0);
    ino_t authority = inode_of(&dev, ADMIN_SECURE_CA_CERT),
          key = inode_of(&dev, ADMIN_SECURE_ROUTER_KEY),
          certificate = inode_of(&dev, ADMIN_SECURE_TLS_CERT);
    cr_assert_eq(admin_secure_make_files(&dev), 0);
    cr_assert_eq(inode_of(&dev, ADMIN_SECURE_CA_CERT), authority);
    cr_assert_eq(inode_of(&dev, ADMIN_SECURE_ROUTER_KEY), key);
    cr_assert_neq(inode_of(&dev, ADMIN_SECURE_TLS_CERT), certificate);
    scratch_write(dev.dir, ADMIN_SECURE_CA_CERT, "nonsense");
    cr_assert_eq(admin_secure_make_files(&dev), 1);
    scratch_remove(dev.dir);
}

Test(secure, a_shell_reads_each_path_as_one_word)
{
    struct admin_dev dev = {.secure = true, .dir = "/it's here", .port = 1234};
    char *text;
    size_t size;
    FILE *out = open_memstream(&text, &size);
    admin_secure_print_client(&dev, out);
    cr_assert_eq(fclose(out), 0);
    cr_assert_str_eq(text,
                     "REDISCLI_AUTH=$(cat '/it'\\''s here/password') redis-cli --tls --cacert "
                     "'/it'\\''s here/ca.crt' -p 1234");
    free(text);
}
