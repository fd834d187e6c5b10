/*
 * admin/data/objects/s3_profile -- reads credentials, region and endpoint from the environment variables and the two
 * files that Amazon's tools use. It asks no metadata service, and leaves temporary credentials to s3_session.
 * A setting that it does not follow, and that would change the signer or the host, is an error.
 */
#ifndef TORC_ADMIN_DATA_OBJECTS_S3_PROFILE_H
#define TORC_ADMIN_DATA_OBJECTS_S3_PROFILE_H

#include <limits.h>

#include "admin/cli/text.h"
#include "admin/data/objects/objects.h"
#include "lib/base/slice.h"

enum { ADMIN_S3_REGION_SIZE = 64, ADMIN_S3_ENDPOINT_SIZE = 512, ADMIN_S3_TRIES_DEFAULT = 10 };
enum { ADMIN_S3_TEXT_SIZE = 16 << 10 }; /* Limits a session token, and each text of an answer. */

struct admin_s3_credentials { /* Visible ASCII. The token may be empty. */
    char key_id[256], secret[256], token[ADMIN_S3_TEXT_SIZE];
};

enum admin_s3_style { ADMIN_S3_STYLE_AUTO, ADMIN_S3_STYLE_PATH, ADMIN_S3_STYLE_VIRTUAL };

/* Says where temporary credentials come from. With fixed keys, all texts are empty. */
struct admin_s3_issuer {
    char command[PATH_MAX];    /* credential_process. Otherwise the next four count. */
    char token_file[PATH_MAX]; /* Has the web identity token. */
    char role[2048], session_name[65];
    char endpoint[ADMIN_S3_ENDPOINT_SIZE]; /* That of STS. */
};

struct admin_s3_profile {
    struct admin_s3_credentials credentials;
    struct admin_s3_issuer issuer;
    char region[ADMIN_S3_REGION_SIZE];
    char
        endpoint[ADMIN_S3_ENDPOINT_SIZE]; /* "": Amazon's. Otherwise a URL without a final slash. */
    char ca_bundle[PATH_MAX];             /* "": the system's. */
    enum admin_s3_style style;
    uint32_t tries_max;
};

/* False: `failure` says why. It never quotes a value, since a secret may stand in the wrong place. */
bool admin_s3_profile_read(struct admin_s3_profile *profile, struct admin_error *failure);
/* Reads the credentials again, and returns whether they have changed. Keeps the old ones if a file is unusable. */
bool admin_s3_credentials_renew(struct admin_s3_credentials *credentials);

/* Takes a key's id, its secret and its token. False: one of them is of no use in a header, or a key is missing. */
bool admin_s3_credentials_set(struct admin_s3_credentials *credentials,
                              const char *const values[3]);

static inline bool admin_s3_has_issuer(const struct admin_s3_profile *profile)
{
    return profile->issuer.command[0] != '\0' || profile->issuer.token_file[0] != '\0';
}

bool admin_s3_region_is_valid(const char *region);

/* Returns the endpoint of one of Amazon's own services. */
static inline struct admin_text admin_s3_amazon(const char *service, const char *region)
{
    return admin_text("https://%s.%s.amazonaws.com%s", service, region,
                      base_starts_with(region, "cn-") ? ".cn" : "");
}

#endif /* TORC_ADMIN_DATA_OBJECTS_S3_PROFILE_H */
