#include "admin/install/cluster/source.h"

#include <stdlib.h>
#include <string.h>

#include "admin/cli/report.h"
#include "admin/configure/trust/sites.h"
#include "admin/install/cluster/files.h"
#include "lib/base/assert.h"
#include "router/tls/inspect.h"
#include "router/tls/issue.h"

static const char *const shared_names[ADMIN_SHARED_FILES] = {"ca.key", "ca.crt", "password",
                                                             "passwords"};

static int check_read(enum torc_status status, bool is_needed, struct net_small_file *file)
{
    if (status == TORC_NOT_FOUND && !is_needed)
        file->size = 0;
    else if (status != TORC_OK)
        return admin_refuse("%s; --standby-of must be the profile of the source", admin_why);
    return 0;
}

static int text_read(const char *dir, const char *name, bool is_needed,
                     struct net_small_file *ret_file)
{
    return check_read(net_small_file_read_text(admin_path(dir, name).text, admin_why, ret_file),
                      is_needed, ret_file);
}

int admin_source_profile_read(const char *dir, struct admin_source_profile *ret_source)
{
    ret_source->dir = dir;
    enum torc_status status = net_cluster_file_read(admin_path(dir, "cluster.yaml").text, admin_why,
                                                    &ret_source->cluster);
    if (check_read(status, true /* is_needed */, NULL) != 0)
        return 2;
    /* These are copied to the byte, since blanks count in a password. */
    for (enum admin_shared_file i = 0; i < ADMIN_SHARED_FILES; i++) {
        struct net_small_file *file = &ret_source->shared[i];
        status = net_small_file_read(admin_path(dir, shared_names[i]).text, admin_why, file);
        if (check_read(status, i == ADMIN_SHARED_CA_CERT, file) != 0)
            return 2;
    }
    if (text_read(dir, "names", false /* is_needed */, &ret_source->names) != 0 ||
        text_read(dir, "tls.crt", true /* is_needed */, &ret_source->cert) != 0 ||
        text_read(dir, "tls.key", true /* is_needed */, &ret_source->key) != 0)
        return 2;
    ret_source->can_issue =
        ret_source->shared[ADMIN_SHARED_CA_KEY].size > 0 &&
        tls_issue_has_made(admin_path(dir, "tls.crt").text, admin_path(dir, "ca.crt").text);
    return 0;
}

int admin_source_profile_copy(const struct admin_source_profile *source, const char *dir,
                              struct admin_batch *batch)
{
    static struct net_small_file found;
    struct net_file_owner owner;
    int code = 0;
    for (enum admin_shared_file i = 0; i < ADMIN_SHARED_FILES && code == 0; i++) {
        const struct base_bytes content = admin_file_bytes(&source->shared[i]);
        struct admin_text path = admin_path(dir, shared_names[i]);
        enum torc_status status = net_small_file_read(path.text, admin_why, &found);
        if (content.size == 0 ||
            (status == TORC_OK && base_bytes_equal(content, admin_file_bytes(&found))))
            continue;
        const struct admin_batch_file file = {
            .path = path.text,
            .content = content,
            .mode = i == ADMIN_SHARED_CA_CERT ? ADMIN_BATCH_PUBLIC : ADMIN_BATCH_SECRET,
            .owner = admin_cluster_files_owner(dir, &owner),
            .keeps_old = status != TORC_NOT_FOUND};
        code = admin_batch_add(batch, &file);
    }
    explicit_bzero(&found, sizeof(found));
    return code;
}

static void site_add(const char *dir, const uint8_t id[NET_CLUSTER_ID_SIZE])
{
    struct net_file_owner owner;
    if (!admin_sites_add(dir, id, admin_cluster_files_owner(dir, &owner)))
        fprintf(stderr, "warning: %s, so `cluster rotate` will not remind you of the other site\n",
                admin_why);
}

void admin_source_profile_link(const struct admin_source_profile *source, const char *dir,
                               const uint8_t id[NET_CLUSTER_ID_SIZE])
{
    site_add(dir, source->cluster.cluster);
    site_add(source->dir, id);
}

void admin_source_profile_check_names(const struct admin_source_profile *source, const char *names)
{
    struct admin_text lacking = {""};
    const struct tls_context_config labels = {.cert_file = "tls.crt", .key_file = "tls.key"};
    const struct tls_context_texts texts = {admin_file_bytes(&source->cert),
                                            admin_file_bytes(&source->key)};
    struct tls_context *context;
    if (names == NULL || !source->can_issue ||
        tls_context_parse(&labels, &texts, admin_why, &context) != TORC_OK)
        return;
    char *copy = strdup(names);
    TORC_ASSERT(copy != NULL);
    for (char *rest = copy, *name; (name = strsep(&rest, ", \t\r\n")) != NULL;) {
        if (name[0] != '\0' && !tls_inspect_has_name(context, name))
            admin_text_add(&lacking, "%s%s", lacking.text[0] != '\0' ? "," : "", name);
    }
    free(copy);
    tls_context_free(context);
    if (lacking.text[0] == '\0')
        return;
    printf("note: the source's certificate lacks %s. For one address at both sites, run\n"
           "  torc-admin cluster cert --profile %s --names %s\n",
           lacking.text, admin_word(source->dir).text, admin_word(lacking.text).text);
}
