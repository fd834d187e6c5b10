/*
 * admin/data/objects/s3_address -- reads s3://BUCKET/PREFIX, and makes the URLs of requests. Does no I/O.
 *
 * libcurl 7.88 signs a URL as it is given. So these URLs are already in the signature's canonical form: all
 * bytes but letters, digits and "-._~" are escaped, and the parameters are sorted.
 */
#ifndef TORC_ADMIN_DATA_OBJECTS_S3_ADDRESS_H
#define TORC_ADMIN_DATA_OBJECTS_S3_ADDRESS_H

#include "admin/data/objects/s3_profile.h"

enum {
    ADMIN_S3_KEY_MAX = 1024,  /* Amazon's limit, in bytes. */
    ADMIN_S3_PAGE_MAX = 1000, /* The same for the names in one answer. */
    ADMIN_S3_PREFIX_SIZE = ADMIN_S3_KEY_MAX - ADMIN_OBJECT_NAME_SIZE,
};

struct admin_s3_address {
    char bucket[64];
    char prefix[ADMIN_S3_PREFIX_SIZE]; /* Empty, or ends with a slash. */
};

/* Returns NULL, or what is wrong. That text does not quote the location, which may have a password. */
const char *admin_s3_address_read(const char *location, struct admin_s3_address *ret_address);

/* Appends the text, and escapes its slashes too. */
void admin_s3_escape(struct base_builder *url, struct base_bytes text);

/* These two replace the contents of `url`, and end it with a zero. `token` continues a list, or is "". A list may
 * have names that the query does not ask for, also behind those of the prefix. */
void admin_s3_object_url(const struct admin_s3_profile *profile,
                         const struct admin_s3_address *address, const char *name,
                         struct base_builder *url);
void admin_s3_list_url(const struct admin_s3_profile *profile,
                       const struct admin_s3_address *address,
                       const struct admin_objects_query *query, const char *token,
                       struct base_builder *url);

#endif /* TORC_ADMIN_DATA_OBJECTS_S3_ADDRESS_H */
