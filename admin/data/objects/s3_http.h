/*
 * admin/data/objects/s3_http -- sends one signed request with libcurl, and waits for its answer. It follows no redirect,
 * so credentials and data go only to the endpoint. The connection stays open for the next request.
 */
#ifndef TORC_ADMIN_DATA_OBJECTS_S3_HTTP_H
#define TORC_ADMIN_DATA_OBJECTS_S3_HTTP_H

#include "admin/data/objects/s3_profile.h"

/* A POST sends a form to STS, and is not signed. */
enum admin_s3_method { ADMIN_S3_GET, ADMIN_S3_PUT, ADMIN_S3_DELETE, ADMIN_S3_POST };

struct admin_s3_request {
    enum admin_s3_method method;
    const char *url;
    struct base_bytes body;
    bool must_be_new;
    size_t front_size;           /* A GET asks for so many bytes. 0: for all. */
    struct base_builder *answer; /* Gets the body of the answer, also of an error. */
    size_t answer_size_max;
    uint32_t stall_ms; /* The request ends if less than 4 KiB move in such a time. */
};

enum admin_s3_ending {
    ADMIN_S3_ANSWERED,
    ADMIN_S3_BROKEN,   /* The network or the server has failed. Another try may work. */
    ADMIN_S3_HOPELESS, /* A certificate is bad, for example. */
    ADMIN_S3_CANCELLED,
};

struct admin_s3_result {
    enum admin_s3_ending ending;
    /* How often the request may have been sent. libcurl itself sends it again if an old connection was closed. */
    uint32_t send_count;
    struct admin_error reason;         /* Unless ANSWERED. */
    long status;                       /* The others only if ANSWERED. */
    char region[ADMIN_S3_REGION_SIZE]; /* The bucket's region, if the answer names it. */
    int64_t clock_lead_s;              /* This machine's clock less the server's. 0: unknown. */
};

struct admin_s3_http;

struct admin_s3_http *admin_s3_http_new(void);
void admin_s3_http_free(struct admin_s3_http *http);

/* These two functions use only the is_cancelled of `owner`. */
void admin_s3_http_send(struct admin_s3_http *http, const struct admin_objects *owner,
                        const struct admin_s3_profile *profile,
                        const struct admin_s3_request *request, struct admin_s3_result *ret_result);
/* False: cancelled. */
bool admin_s3_http_pause(const struct admin_objects *owner, uint64_t ms);

#endif /* TORC_ADMIN_DATA_OBJECTS_S3_HTTP_H */
