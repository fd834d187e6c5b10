#include "admin/data/objects/s3_http.h"

#include <curl/curl.h>
#include <openssl/evp.h>
#include <pthread.h>
#include <string.h>

#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "lib/base/assert.h"
#include "lib/base/hex.h"

enum { POLL_MS = 100, CONNECT_MS = 10000, STALL_SIZE = 4096 };

struct admin_s3_http {
    CURLM *multi; /* Unlike curl_easy_perform, it returns often enough to notice a cancellation. */
    CURL *easy;
};

struct transfer {
    const struct admin_s3_request *request;
    struct admin_s3_result *result;
    size_t sent_size;
    bool is_too_large;
    char error[CURL_ERROR_SIZE];
};

static void start_library(void)
{
    CURLcode code = curl_global_init(CURL_GLOBAL_DEFAULT);
    TORC_ASSERT(code == CURLE_OK);
}

struct admin_s3_http *admin_s3_http_new(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, start_library);
    struct admin_s3_http *http = base_alloc(base_allocator_system(), sizeof(*http));
    *http = (struct admin_s3_http){curl_multi_init(), curl_easy_init()};
    TORC_ASSERT(http->multi != NULL && http->easy != NULL);
    return http;
}

void admin_s3_http_free(struct admin_s3_http *http)
{
    curl_easy_cleanup(http->easy);
    curl_multi_cleanup(http->multi);
    base_free(base_allocator_system(), http, sizeof(*http));
}

/* ---- Callbacks of libcurl ---- */

static size_t on_read(char *to, size_t item_size, size_t count, void *context)
{
    struct transfer *transfer = context;
    struct base_bytes body = transfer->request->body;
    size_t size = body.size - transfer->sent_size;
    size = size < item_size * count ? size : item_size * count;
    if (size > 0)
        memcpy(to, body.data + transfer->sent_size, size);
    transfer->sent_size += size;
    return size;
}

static int on_seek(void *context, curl_off_t offset, int origin)
{
    struct transfer *transfer = context;
    if (origin != SEEK_SET || (uint64_t)offset > transfer->request->body.size)
        return CURL_SEEKFUNC_FAIL;
    transfer->sent_size = (size_t)offset;
    return CURL_SEEKFUNC_OK;
}

static size_t on_write(char *from, size_t item_size, size_t count, void *context)
{
    struct transfer *transfer = context;
    struct base_builder *answer = transfer->request->answer;
    size_t size = item_size * count, at = answer->size;
    transfer->is_too_large = size > transfer->request->answer_size_max - at;
    if (transfer->is_too_large || size == 0)
        return 0;
    memcpy(base_builder_resize(answer, at + size) + at, from, size);
    return size;
}

static int on_connected(void *context, char *, char *, int, int)
{
    ((struct transfer *)context)->result->send_count++;
    return CURL_PREREQFUNC_OK;
}

/* ---- The request ---- */

static void add_header(struct curl_slist **headers, const char *name, const char *value)
{
    struct base_builder line = base_builder_empty(base_allocator_system());
    base_builder_format(&line, "%s: %s", name, value);
    *base_builder_grow(&line, 1) = '\0';
    *headers = curl_slist_append(*headers, (const char *)line.data);
    TORC_ASSERT(*headers != NULL);
    base_builder_fini(&line);
}

/* libcurl signs all of these. Some stores check only the MD5, and a bucket with Object Lock demands it. */
static struct curl_slist *headers_of(const struct admin_s3_request *request, const char *token)
{
    struct curl_slist *headers = NULL;
    struct base_bytes body = request->body;
    uint8_t digest[EVP_MAX_MD_SIZE];
    char text[2 * EVP_MAX_MD_SIZE + 1];
    unsigned size;
    int is_hashed = EVP_Digest(body.data, body.size, digest, &size, EVP_sha256(), NULL);
    TORC_ASSERT(is_hashed == 1);
    add_header(&headers, "x-amz-content-sha256", base_hex_write(digest, size, text));
    /* OpenSSL has no MD5 in FIPS mode. */
    if (request->method == ADMIN_S3_PUT &&
        EVP_Digest(body.data, body.size, digest, &size, EVP_md5(), NULL) == 1) {
        EVP_EncodeBlock((uint8_t *)text, digest, (int)size);
        add_header(&headers, "content-md5", text);
    }
    if (request->must_be_new)
        add_header(&headers, "if-none-match", "*");
    if (token[0] != '\0')
        add_header(&headers, "x-amz-security-token", token);
    return headers;
}

static void set_options(CURL *easy, const struct admin_s3_profile *profile,
                        struct transfer *transfer)
{
    const struct admin_s3_request *request = transfer->request;
    curl_easy_setopt(easy, CURLOPT_URL, request->url);
    curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https");
    curl_easy_setopt(easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    curl_easy_setopt(easy, CURLOPT_USERAGENT, "torc-admin");
    if (request->method == ADMIN_S3_POST) {
        curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)request->body.size);
        curl_easy_setopt(easy, CURLOPT_POSTFIELDS, request->body.data);
    } else {
        curl_easy_setopt(easy, CURLOPT_AWS_SIGV4,
                         admin_text("aws:amz:%s:s3", profile->region).text);
        curl_easy_setopt(easy, CURLOPT_USERNAME, profile->credentials.key_id);
        curl_easy_setopt(easy, CURLOPT_PASSWORD, profile->credentials.secret);
    }
    if (profile->ca_bundle[0] != '\0') {
        curl_easy_setopt(easy, CURLOPT_CAINFO, profile->ca_bundle);
        curl_easy_setopt(easy, CURLOPT_CAPATH, NULL);
    }
    curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(easy, CURLOPT_CONNECTTIMEOUT_MS, (long)CONNECT_MS);
    curl_easy_setopt(easy, CURLOPT_BUFFERSIZE, 256L << 10);
    curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, transfer->error);
    curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, on_write);
    curl_easy_setopt(easy, CURLOPT_WRITEDATA, transfer);
    curl_easy_setopt(easy, CURLOPT_PREREQFUNCTION, on_connected);
    curl_easy_setopt(easy, CURLOPT_PREREQDATA, transfer);
    if (request->front_size > 0)
        curl_easy_setopt(easy, CURLOPT_RANGE, admin_text("0-%zu", request->front_size - 1).text);
    if (request->method == ADMIN_S3_DELETE)
        curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, "DELETE");
    if (request->method != ADMIN_S3_PUT)
        return;
    curl_easy_setopt(easy, CURLOPT_UPLOAD, 1L);
    curl_easy_setopt(easy, CURLOPT_INFILESIZE_LARGE, (curl_off_t)request->body.size);
    curl_easy_setopt(easy, CURLOPT_READFUNCTION, on_read);
    curl_easy_setopt(easy, CURLOPT_READDATA, transfer);
    curl_easy_setopt(easy, CURLOPT_SEEKFUNCTION, on_seek);
    curl_easy_setopt(easy, CURLOPT_SEEKDATA, transfer);
}

/* ---- The answer ---- */

static bool is_cancelled(const struct admin_objects *owner)
{
    return owner->is_cancelled != NULL && owner->is_cancelled(owner->cancel_context);
}

static void end(struct admin_s3_result *result, enum admin_s3_ending ending, const char *reason)
{
    result->ending = ending;
    ADMIN_FAIL_INTO(&result->reason, "%s", reason);
}

static void read_head(CURL *easy, struct admin_s3_result *result)
{
    struct curl_header *header;
    curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &result->status);
    if (curl_easy_header(easy, "x-amz-bucket-region", 0, CURLH_HEADER, -1, &header) == CURLHE_OK)
        ADMIN_STORE(result->region, "%s", header->value);
    if (curl_easy_header(easy, "date", 0, CURLH_HEADER, -1, &header) == CURLHE_OK) {
        time_t server_s = curl_getdate(header->value, NULL);
        result->clock_lead_s = server_s > 0 ? (int64_t)(admin_unix_ms() / 1000) - server_s : 0;
    }
}

static void finish(CURL *easy, CURLcode code, struct transfer *transfer)
{
    struct admin_s3_result *result = transfer->result;
    const char *reason = transfer->error[0] != '\0' ? transfer->error : curl_easy_strerror(code);
    if (code == CURLE_OK)
        read_head(easy, result);
    else if (transfer->is_too_large)
        end(result, ADMIN_S3_HOPELESS, "the answer is too large");
    else if (code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE) {
        result->ending = ADMIN_S3_HOPELESS;
        ADMIN_FAIL_INTO(&result->reason, "%.180s. AWS_CA_BUNDLE names the file of a private CA",
                        reason);
    } else
        end(result, code == CURLE_URL_MALFORMAT ? ADMIN_S3_HOPELESS : ADMIN_S3_BROKEN, reason);
}

static void await_answer(struct admin_s3_http *http, const struct admin_objects *owner,
                         struct transfer *transfer)
{
    uint64_t moved_ms = admin_now_ms(), moved_size = 0;
    for (;;) {
        int count;
        CURLMcode code = curl_multi_perform(http->multi, &count);
        const CURLMsg *message = curl_multi_info_read(http->multi, &count);
        uint64_t now_ms = admin_now_ms();
        uint64_t size = transfer->sent_size + transfer->request->answer->size;
        if (size >= moved_size + STALL_SIZE || size < moved_size) {
            moved_ms = now_ms;
            moved_size = size;
        }
        if (message != NULL)
            finish(http->easy, message->data.result, transfer);
        else if (is_cancelled(owner))
            end(transfer->result, ADMIN_S3_CANCELLED, "cancelled");
        else if (now_ms - moved_ms > transfer->request->stall_ms)
            end(transfer->result, ADMIN_S3_BROKEN, "the transfer has stalled");
        else if (code != CURLM_OK ||
                 (code = curl_multi_poll(http->multi, NULL, 0, POLL_MS, NULL)) != CURLM_OK)
            end(transfer->result, ADMIN_S3_BROKEN, curl_multi_strerror(code));
        else
            continue;
        return;
    }
}

void admin_s3_http_send(struct admin_s3_http *http, const struct admin_objects *owner,
                        const struct admin_s3_profile *profile,
                        const struct admin_s3_request *request, struct admin_s3_result *ret_result)
{
    struct transfer transfer = {.request = request, .result = ret_result};
    *ret_result = (struct admin_s3_result){.ending = ADMIN_S3_ANSWERED};
    request->answer->size = 0;
    if (is_cancelled(owner)) {
        end(ret_result, ADMIN_S3_CANCELLED, "cancelled");
        return;
    }
    struct curl_slist *headers =
        request->method == ADMIN_S3_POST ? NULL : headers_of(request, profile->credentials.token);
    set_options(http->easy, profile, &transfer);
    curl_easy_setopt(http->easy, CURLOPT_HTTPHEADER, headers);
    CURLMcode code = curl_multi_add_handle(http->multi, http->easy);
    TORC_ASSERT(code == CURLM_OK);
    await_answer(http, owner, &transfer);
    curl_multi_remove_handle(http->multi, http->easy);
    curl_easy_reset(http->easy);
    curl_slist_free_all(headers);
}

bool admin_s3_http_pause(const struct admin_objects *owner, uint64_t ms)
{
    struct admin_wait wait = admin_wait_for(BASE_NEVER, ms);
    wait.is_cancelled = owner->is_cancelled;
    wait.context = owner->cancel_context;
    return admin_wait_next(&wait);
}
