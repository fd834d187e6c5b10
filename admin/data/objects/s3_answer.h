/*
 * admin/data/objects/s3_answer -- reads the XML of an error, of a page of a list (ListObjectsV2) and of STS, with expat. Also
 * reads the JSON of credential_process.
 *
 * A document with a DTD is refused, so no entity can grow. Depth, texts and the number of names are limited.
 */
#ifndef TORC_ADMIN_DATA_OBJECTS_S3_ANSWER_H
#define TORC_ADMIN_DATA_OBJECTS_S3_ANSWER_H

#include "admin/data/objects/s3_address.h"

enum { ADMIN_S3_XML_SIZE_MAX = 8 << 20 };

struct admin_s3_error { /* Printable ASCII, cut if too long. */
    char code[64], message[256], region[ADMIN_S3_REGION_SIZE];
};

/* A missing field is "". */
void admin_s3_error_read(struct base_bytes xml, struct admin_s3_error *ret_error);
/* Whether a body that came with a good status is an error of S3, or the web page of a proxy. Reads it if so. */
bool admin_s3_is_error(struct base_bytes body, struct admin_s3_error *ret_error);

struct admin_s3_grant {
    struct admin_s3_credentials credentials;
    uint64_t expiry_ms; /* Unix time, or BASE_NEVER. */
};

/* Both return NULL, or what is wrong. That text quotes nothing. The first reads AssumeRoleWithWebIdentity's answer. */
const char *admin_s3_grant_read_xml(struct base_bytes xml, struct admin_s3_grant *grant);
const char *admin_s3_grant_read_json(struct base_bytes json, struct admin_s3_grant *grant);

struct admin_s3_entry {
    char *key; /* With the prefix of the location. */
    uint64_t size;
    bool is_folder;
};

/* All zero at first. */
struct admin_s3_page {
    struct admin_s3_entry *entries; /* Sorted by key. */
    size_t count, capacity;
    char token[ADMIN_S3_TEXT_SIZE]; /* "": this is the last page. */
};

/* Replaces the page. False: the document is no whole page, and the page is empty. */
bool admin_s3_page_read(struct base_bytes xml, struct admin_s3_page *page);
void admin_s3_page_fini(struct admin_s3_page *page);

#endif /* TORC_ADMIN_DATA_OBJECTS_S3_ANSWER_H */
