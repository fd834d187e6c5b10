#include "admin/data/objects/s3_verdict.h"

#include <inttypes.h>
#include <string.h>

enum { QUOTE_SIZE = 8, CLOCK_LEAD_MAX_S = 600 /* Amazon allows 15 minutes. */ };

static const struct {
    const char *code, *advice;
} advice[] = {
    {"NoSuchBucket", "Create the bucket first"},
    {"AccessDenied", "docs/run/backups.md lists the permissions"},
    {"InvalidAccessKeyId", "Check the access key, and AWS_ENDPOINT_URL"},
    {"SignatureDoesNotMatch", "Check the secret key"},
    {"ExpiredToken", "Renew the credentials"},
    {"PermanentRedirect", "Check AWS_REGION and AWS_ENDPOINT_URL"},
    {"AuthorizationHeaderMalformed", "Check AWS_REGION"},
};

/* These come with status 400 or 409. A conflict is a conditional PUT that has met another write of its key. */
static const char *const passing_codes[] = {
    "ConditionalRequestConflict",
    "OperationAborted",
    "RequestTimeout",
    "IncompleteBody",
    "BadDigest",
    "XAmzContentSHA256Mismatch",
};

enum admin_s3_verdict admin_s3_verdict(const struct admin_s3_result *result,
                                       const struct admin_s3_error *error)
{
    long status = result->status;
    if (result->ending != ADMIN_S3_ANSWERED)
        return result->ending == ADMIN_S3_BROKEN ? ADMIN_S3_TRY_LATER : ADMIN_S3_REFUSED;
    if (status == 200 || status == 204 || status == 206)
        return ADMIN_S3_DONE;
    /* Another 404 may be that of a missing bucket, or of a proxy. */
    if (status == 404 && strcmp(error->code, "NoSuchKey") == 0)
        return ADMIN_S3_NO_SUCH_KEY;
    if (status == 412)
        return ADMIN_S3_CONDITION_FAILED;
    bool passes =
        status == 307 || status == 408 || status == 429 || (status >= 500 && status != 501);
    for (size_t i = 0; i < sizeof(passing_codes) / sizeof(passing_codes[0]); i++)
        passes = passes || strcmp(error->code, passing_codes[i]) == 0;
    return passes ? ADMIN_S3_TRY_LATER : ADMIN_S3_REFUSED;
}

bool admin_s3_leaves_doubt(const struct admin_s3_result *result)
{
    bool is_clear_no = result->ending == ADMIN_S3_ANSWERED && result->status >= 300 &&
                       (result->status < 500 || result->status == 501);
    return result->send_count > (is_clear_no ? 1U : 0U);
}

/* Looks for each piece of the secret, since the text may be cut or escaped. */
static bool quotes(const char *text, const char *secret)
{
    size_t size = strlen(secret), piece_size = size < QUOTE_SIZE ? size : QUOTE_SIZE;
    for (size_t at = 0; size > 0 && at + piece_size <= size; at++) {
        if (memmem(text, strlen(text), secret + at, piece_size) != NULL)
            return true;
    }
    return false;
}

static bool may_show(const char *text, const struct admin_s3_credentials *credentials)
{
    return text[0] != '\0' && !quotes(text, credentials->key_id) &&
           !quotes(text, credentials->secret) && !quotes(text, credentials->token);
}

static bool is_in_quotes(const char *value)
{
    return value[0] == '"' || value[0] == '\'';
}

struct admin_text admin_s3_explain(const struct admin_s3_result *result,
                                   const struct admin_s3_error *error,
                                   const struct admin_s3_credentials *credentials)
{
    if (result->ending != ADMIN_S3_ANSWERED)
        return admin_text("%s", result->reason.text);
    struct admin_text reason = admin_text("HTTP %ld", result->status);
    if (may_show(error->code, credentials))
        admin_text_add(&reason, " %s", error->code);
    if (may_show(error->message, credentials))
        admin_text_add(&reason, " (%s)", error->message);
    int64_t lead_s = result->clock_lead_s;
    if (result->status / 100 == 4 && imaxabs(lead_s) > CLOCK_LEAD_MAX_S) {
        admin_text_add(&reason, ". This machine's clock is %jd minutes %s the store's; set it",
                       (imaxabs(lead_s) + 30) / 60, lead_s > 0 ? "ahead of" : "behind");
        return reason;
    }
    if (result->status >= 400 && result->status <= 403 &&
        (is_in_quotes(credentials->key_id) || is_in_quotes(credentials->secret) ||
         is_in_quotes(credentials->token))) {
        admin_text_add(&reason,
                       ". The credentials are in quotes, which count as part of the key; remove "
                       "the quotes");
        return reason;
    }
    for (size_t i = 0; i < sizeof(advice) / sizeof(advice[0]); i++) {
        if (strcmp(error->code, advice[i].code) == 0)
            admin_text_add(&reason, ". %s", advice[i].advice);
    }
    return reason;
}
