/*
 * admin/data/objects/s3_verdict -- says what the result of a request means, and puts a failure into words. Does no I/O.
 */
#ifndef TORC_ADMIN_DATA_OBJECTS_S3_VERDICT_H
#define TORC_ADMIN_DATA_OBJECTS_S3_VERDICT_H

#include "admin/data/objects/s3_answer.h"
#include "admin/data/objects/s3_http.h"

enum admin_s3_verdict {
    ADMIN_S3_DONE,
    ADMIN_S3_NO_SUCH_KEY,
    ADMIN_S3_CONDITION_FAILED,
    ADMIN_S3_TRY_LATER,
    ADMIN_S3_REFUSED, /* The same request would fail again. */
};

enum admin_s3_verdict admin_s3_verdict(const struct admin_s3_result *result,
                                       const struct admin_s3_error *error);
/* Whether the store may have carried out the request, although no answer says so. */
bool admin_s3_leaves_doubt(const struct admin_s3_result *result);
/* Leaves out each text of the server that quotes the credentials. */
struct admin_text admin_s3_explain(const struct admin_s3_result *result,
                                   const struct admin_s3_error *error,
                                   const struct admin_s3_credentials *credentials);

#endif /* TORC_ADMIN_DATA_OBJECTS_S3_VERDICT_H */
