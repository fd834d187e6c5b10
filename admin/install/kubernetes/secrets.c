/*
 * Keeps the files of a profile in Secrets, so that each kind of pod mounts only its own keys.
 *
 * Kubernetes cannot create several objects at once, and the files of two profiles do not fit together. So a new profile
 * first goes into one Secret, the draft. The parts are made of the draft, which is deleted last. No part is ever overwritten.
 */
#include <errno.h>
#include <openssl/evp.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "admin/cli/directory.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/install/init/saved.h"
#include "admin/install/kubernetes/api.h"
#include "admin/install/kubernetes/round.h"
#include "lib/base/whole_file.h"
#include "lib/net/small_file.h"

enum { FILES_MAX = 2, FILE_SIZE_MAX = 96 << 10, CODED_SIZE_MAX = FILE_SIZE_MAX / 3 * 4 };

/* An operator who brings a profile needs only the required parts. The ConfigMap comes last, since every pod waits for it. */
static const struct part {
    const char *suffix;
    const char *files[FILES_MAX];
    enum admin_kube_kind kind;
    bool is_required;
} parts[] = {
    {"tls", {"tls.crt", "tls.key"}, ADMIN_KUBE_SECRET, false},
    {"ca", {"ca.key"}, ADMIN_KUBE_SECRET, false},
    {"client", {"ca.crt", "password"}, ADMIN_KUBE_SECRET, false},
    {"admin", {"admin.key"}, ADMIN_KUBE_SECRET, true},
    {"router", {"router.key"}, ADMIN_KUBE_SECRET, true},
    {"node", {"cluster.key"}, ADMIN_KUBE_SECRET, true},
    {"cluster", {"cluster.yaml"}, ADMIN_KUBE_CONFIG_MAP, true},
};
enum { TLS_PART = 0, PART_COUNT = sizeof(parts) / sizeof(parts[0]) };

static struct admin_kube_object object_of(const struct admin_kube_round *round,
                                          const struct part *part)
{
    return admin_kube_object(part->kind, "%s-%s", round->name, part->suffix);
}

static struct admin_kube_object draft_of(const struct admin_kube_round *round)
{
    return admin_kube_object(ADMIN_KUBE_SECRET, "%s-draft", round->name);
}

/* ---- Files and base64 ---- */

static uint8_t plain[FILE_SIZE_MAX + 1];

/* Adds the file to `data`, in base64. */
static int add_file(json_t *data, const char *dir, const char *name)
{
    static uint8_t coded[CODED_SIZE_MAX + 1];
    size_t size;
    struct admin_text path = admin_path(dir, name);
    if (!base_whole_file_read(path.text, plain, sizeof(plain), &size))
        return admin_fail("cannot read %s: %s", path.text, strerror(errno));
    if (size > FILE_SIZE_MAX)
        return admin_fail("%s has more than %d bytes", path.text, FILE_SIZE_MAX);
    EVP_EncodeBlock(coded, plain, (int)size);
    ADMIN_JSON_SET(data, name, (const char *)coded);
    return 0;
}

static int add_part(json_t *data, const char *dir, const struct part *part)
{
    int code = 0;
    for (size_t i = 0; i < FILES_MAX && part->files[i] != NULL && code == 0; i++)
        code = add_file(data, dir, part->files[i]);
    return code;
}

/* The bytes are valid until the next call. They are empty if the value is no base64, or too long. */
static struct base_bytes decode(const json_t *value)
{
    const char *text = json_string_value(value);
    size_t length = json_string_length(value);
    int size = length == 0 || length > CODED_SIZE_MAX
                   ? 0
                   : EVP_DecodeBlock(plain, (const uint8_t *)text, (int)length);
    /* OpenSSL counts the padding as bytes. */
    for (size_t i = length; size > 0 && i > 0 && text[i - 1] == '='; i--)
        size--;
    return base_bytes_of(plain, size > 0 ? (size_t)size : 0);
}

/* ---- From the draft to the parts ---- */

static int create_part(const struct admin_kube_round *round, const struct part *part,
                       const json_t *draft)
{
    json_t *data = json_object();
    for (size_t i = 0; i < FILES_MAX && part->files[i] != NULL; i++) {
        json_t *coded = json_object_get(json_object_get(draft, "data"), part->files[i]);
        const struct base_bytes text = decode(coded);
        ADMIN_JSON_SET(data, part->files[i],
                       part->kind == ADMIN_KUBE_SECRET
                           ? json_incref(coded)
                           : json_stringn((const char *)text.data, text.size));
    }
    return admin_kube_create(object_of(round, part), round->name, ADMIN_JSON("data", data));
}

/* Does nothing if there is no draft. */
static int deal_draft(const struct admin_kube_round *round)
{
    json_t *draft = NULL;
    int code = admin_kube_get(draft_of(round), &draft);
    if (draft == NULL)
        return code;
    for (size_t i = 0; i < PART_COUNT && code == 0; i++)
        code = create_part(round, &parts[i], draft);
    json_decref(draft);
    return code != 0 ? code : admin_kube_delete(draft_of(round));
}

static int create_draft(const struct admin_kube_round *round)
{
    json_t *data = json_object();
    int code = 0;
    for (size_t i = 0; i < PART_COUNT && code == 0; i++)
        code = add_part(data, round->new_profile, &parts[i]);
    if (code == 0)
        code =
            admin_kube_create(draft_of(round), round->name, ADMIN_JSON("data", json_incref(data)));
    json_decref(data);
    return code;
}

/* ---- From the parts to the profile ---- */

static int write_part(const struct admin_kube_round *round, const struct part *part, json_t *body)
{
    const char *name;
    json_t *value;
    json_object_foreach(json_object_get(body, "data"), name, value)
    {
        if (strchr(name, '/') != NULL || !json_is_string(value))
            continue;
        const struct base_bytes content = part->kind == ADMIN_KUBE_SECRET
                                              ? decode(value)
                                              : base_bytes_text(json_string_value(value));
        if (net_small_file_replace(admin_path(round->profile, name).text, content,
                                   S_IRUSR | S_IWUSR, NULL /* owner */, admin_why) != TORC_OK)
            return admin_fail("%s", admin_why);
    }
    return 0;
}

/* *ret_lacking: the first required part that is missing, or NULL. */
static int fetch_parts(const struct admin_kube_round *round, size_t *ret_count,
                       const struct part **ret_lacking)
{
    *ret_count = 0;
    *ret_lacking = NULL;
    int code = deal_draft(round);
    for (size_t i = 0; i < PART_COUNT && code == 0; i++) {
        json_t *body = NULL;
        code = admin_kube_get(object_of(round, &parts[i]), &body);
        if (code == 0)
            code = write_part(round, &parts[i], body);
        /* The operator may have brought only a certificate. */
        *ret_count += body != NULL && i != TLS_PART;
        if (body == NULL && parts[i].is_required && *ret_lacking == NULL)
            *ret_lacking = &parts[i];
        json_decref(body);
    }
    return code;
}

int admin_kube_secrets_fetch(const struct admin_kube_round *round, bool *ret_are_missing)
{
    size_t count;
    const struct part *lacking;
    int code = fetch_parts(round, &count, &lacking);
    *ret_are_missing = code == 0 && count == 0 && access(round->new_profile, F_OK) != 0;
    if (code != 0 || *ret_are_missing)
        return code;
    if (count == 0) {
        code = create_draft(round);
        code = code != 0 ? code : fetch_parts(round, &count, &lacking);
    }
    if (code != 0 || lacking == NULL)
        return code;
    return admin_fail("the %s %s is missing, but other Secrets of this cluster exist, and new keys "
                      "would not fit them. Put it back from your copy; it has the file %s",
                      admin_kube_kind_name(lacking->kind), object_of(round, lacking).name,
                      lacking->files[0]);
}

int admin_kube_secrets_store_certificate(const struct admin_kube_round *round)
{
    json_t *data = json_object();
    int code = add_part(data, round->profile, &parts[TLS_PART]);
    if (code == 0)
        code = admin_kube_patch(object_of(round, &parts[TLS_PART]),
                                ADMIN_JSON("data", json_incref(data)));
    json_decref(data);
    return code;
}

/* ---- The note that the cluster was made ---- */

static struct admin_kube_object record_of(const struct admin_kube_round *round)
{
    return admin_kube_object(ADMIN_KUBE_CONFIG_MAP, "%s-" ADMIN_SAVED_FILE, round->name);
}

int admin_kube_secrets_is_recorded(const struct admin_kube_round *round, bool *ret_is_recorded)
{
    json_t *body = NULL;
    int code = admin_kube_get(record_of(round), &body);
    *ret_is_recorded = body != NULL;
    json_decref(body);
    return code;
}

/* The ConfigMap stays empty if another pod has run `init`, since only that pod had the file. */
int admin_kube_secrets_record(const struct admin_kube_round *round)
{
    json_t *data = json_object();
    const bool has_file = admin_has_file(round->profile, ADMIN_SAVED_FILE);
    int code = has_file ? add_file(data, round->profile, ADMIN_SAVED_FILE) : 0;
    if (code == 0)
        code = admin_kube_create(record_of(round), round->name,
                                 ADMIN_JSON("binaryData", json_incref(data)));
    json_decref(data);
    /* The operator deletes the ConfigMap to allow a new cluster, which this copy would then prevent. */
    return code != 0 || !has_file ? code : admin_saved_remove(round->profile);
}
