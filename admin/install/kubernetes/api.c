#include "admin/install/kubernetes/api.h"

#include <curl/curl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "lib/base/assert.h"
#include "lib/base/builder.h"
#include "lib/net/small_file.h"

enum {
    TIMEOUT_MS = 20000,
    ANSWER_SIZE_MAX = 4 << 20, /* Kubernetes limits an object to about 1 MiB. */
    TEXT_SIZE = sizeof(((struct net_small_file *)NULL)->bytes) + 1,
    URL_SIZE = 1024,
    NOT_FOUND = 404,
    CONFLICT = 409,
};

static const struct {
    const char *name, *group, *resource, *subresource;
} kinds[] = {
    [ADMIN_KUBE_SECRET] = {"Secret", "api/v1", "secrets", ""},
    [ADMIN_KUBE_CONFIG_MAP] = {"ConfigMap", "api/v1", "configmaps", ""},
    [ADMIN_KUBE_CLAIM] = {"PersistentVolumeClaim", "api/v1", "persistentvolumeclaims", ""},
    [ADMIN_KUBE_POD] = {"Pod", "api/v1", "pods", ""},
    [ADMIN_KUBE_SCALE_OF_SET] = {"StatefulSet", "apis/apps/v1", "statefulsets", "/scale"},
};

static struct {
    const char *host, *port;
    char ca_file[PATH_MAX], token[TEXT_SIZE], space[TEXT_SIZE];
    CURL *easy; /* Keeps the connection from one request to the next. */
} server;

struct admin_kube_object admin_kube_object(enum admin_kube_kind kind, const char *format, ...)
{
    struct admin_kube_object object = {.kind = kind};
    struct admin_text name;
    ADMIN_FORMAT(name.text, format);
    TORC_ASSERT(name.text[0] != '\0' && strlen(name.text) < ADMIN_KUBE_NAME_SIZE);
    ADMIN_STORE(object.name, "%s", name.text);
    return object;
}

const char *admin_kube_kind_name(enum admin_kube_kind kind)
{
    return kinds[kind].name;
}

/* ---- The account ---- */

static int read_line(const char *dir, const char *name, char ret_line[TEXT_SIZE])
{
    static struct net_small_file file;
    if (net_small_file_read(admin_text("%s/%s", dir, name).text, admin_why, &file) != TORC_OK)
        return admin_refuse("%s; the pod needs the token of a ServiceAccount", admin_why);
    admin_store(ret_line, TEXT_SIZE, "%.*s", (int)file.size, (const char *)file.bytes);
    ret_line[strcspn(ret_line, "\r\n")] = '\0';
    return 0;
}

int admin_kube_open(const char *account_dir)
{
    server.host = getenv("KUBERNETES_SERVICE_HOST");
    server.port = getenv("KUBERNETES_SERVICE_PORT");
    if (server.host == NULL || server.port == NULL)
        return admin_refuse("KUBERNETES_SERVICE_HOST or KUBERNETES_SERVICE_PORT is not set. This "
                            "command runs only in a pod, where the Helm chart starts it; see "
                            "docs/run/kubernetes.md");
    ADMIN_STORE(server.ca_file, "%s/ca.crt", account_dir);
    int code = read_line(account_dir, "token", server.token);
    return code != 0 ? code : read_line(account_dir, "namespace", server.space);
}

/* ---- One request ---- */

struct request {
    const char *method;
    const char *verb; /* An error names the request by this word. */
    struct admin_kube_object object;
    json_t *body;   /* May be NULL. */
    long tolerated; /* A status that is no failure, or 0. */
};

static size_t on_write(char *bytes, size_t size, size_t count, void *context)
{
    struct base_builder *answer = context;
    if (answer->size + size * count > ANSWER_SIZE_MAX)
        return 0;
    base_builder_append(answer, base_bytes_of(bytes, size * count));
    return size * count;
}

static bool make_url(const struct request *request, char ret_url[URL_SIZE])
{
    const bool is_ipv6 = strchr(server.host, ':') != NULL;
    const bool is_named = strcmp(request->method, "POST") != 0;
    const enum admin_kube_kind kind = request->object.kind;
    return snprintf(ret_url, URL_SIZE, "https://%s%s%s:%s/%s/namespaces/%s/%s%s%s%s",
                    is_ipv6 ? "[" : "", server.host, is_ipv6 ? "]" : "", server.port,
                    kinds[kind].group, server.space, kinds[kind].resource, is_named ? "/" : "",
                    is_named ? request->object.name : "", kinds[kind].subresource) < URL_SIZE;
}

static CURLcode transfer(const struct request *request, struct base_builder *answer,
                         char ret_error[CURL_ERROR_SIZE], long *ret_status)
{
    char url[URL_SIZE];
    if (!make_url(request, url))
        return CURLE_URL_MALFORMAT;
    if (server.easy == NULL)
        server.easy = curl_easy_init();
    CURL *easy = server.easy;
    char *body = request->body != NULL ? json_dumps(request->body, JSON_COMPACT) : NULL;
    struct curl_slist *headers = curl_slist_append(
        NULL, strcmp(request->method, "PATCH") == 0 ? "Content-Type: application/merge-patch+json"
                                                    : "Content-Type: application/json");
    TORC_ASSERT(easy != NULL && headers != NULL && (body != NULL) == (request->body != NULL));
    curl_easy_setopt(easy, CURLOPT_URL, url);
    /* A proxy that is meant for the internet would not reach the address of a Service. */
    curl_easy_setopt(easy, CURLOPT_PROXY, "");
    curl_easy_setopt(easy, CURLOPT_CAINFO, server.ca_file);
    curl_easy_setopt(easy, CURLOPT_CAPATH, NULL);
    curl_easy_setopt(easy, CURLOPT_HTTPAUTH, CURLAUTH_BEARER);
    curl_easy_setopt(easy, CURLOPT_XOAUTH2_BEARER, server.token);
    curl_easy_setopt(easy, CURLOPT_USERAGENT, "torc-admin");
    curl_easy_setopt(easy, CURLOPT_HTTPHEADER, headers);
    if (body != NULL)
        curl_easy_setopt(easy, CURLOPT_POSTFIELDS, body);
    curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, request->method);
    curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, (long)TIMEOUT_MS);
    curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, ret_error);
    curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, on_write);
    curl_easy_setopt(easy, CURLOPT_WRITEDATA, answer);
    CURLcode code = curl_easy_perform(easy);
    curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, ret_status);
    curl_easy_reset(easy);
    curl_slist_free_all(headers);
    free(body);
    return code;
}

/* Takes the reference to the request's body. `ret_answer` may be NULL, and gets NULL for the tolerated status. */
static int ask(struct request request, json_t **ret_answer)
{
    char error[CURL_ERROR_SIZE] = "";
    long status = 0;
    struct base_builder text = base_builder_empty(base_allocator_system());
    const CURLcode result = transfer(&request, &text, error, &status);
    json_t *answer = json_loadb((const char *)text.data, text.size, 0 /* flags */, NULL);
    base_builder_fini(&text);
    json_decref(request.body);

    const char *kind = kinds[request.object.kind].name;
    const char *message = admin_json_get_text(answer, "message");
    int code = 0;
    if (result != CURLE_OK)
        code = admin_fail("cannot %s the %s %s, because the API server does not answer: %s",
                          request.verb, kind, request.object.name,
                          error[0] != '\0' ? error : curl_easy_strerror(result));
    else if (!json_is_object(answer) || (status / 100 != 2 && status != request.tolerated))
        code = admin_fail("cannot %s the %s %s: the API server answers %ld, %s", request.verb, kind,
                          request.object.name, status,
                          message != NULL ? message : "with a text that is no object");
    if (code == 0 && ret_answer != NULL)
        *ret_answer = status == request.tolerated ? NULL : json_incref(answer);
    json_decref(answer);
    return code;
}

int admin_kube_get(struct admin_kube_object object, json_t **ret_body)
{
    return ask((struct request){"GET", "read", object, NULL, NOT_FOUND}, ret_body);
}

int admin_kube_create(struct admin_kube_object object, const char *label, json_t *body)
{
    ADMIN_JSON_SET(
        body, "apiVersion", "v1", "kind", kinds[object.kind].name, "metadata",
        ADMIN_JSON("name", object.name, "labels", ADMIN_JSON("app.kubernetes.io/name", label)));
    return ask((struct request){"POST", "create", object, body, CONFLICT}, NULL);
}

int admin_kube_patch(struct admin_kube_object object, json_t *changes)
{
    return ask((struct request){"PATCH", "change", object, changes, 0}, NULL);
}

int admin_kube_delete(struct admin_kube_object object)
{
    return ask((struct request){"DELETE", "delete", object, NULL, NOT_FOUND}, NULL);
}
