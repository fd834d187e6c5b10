#include "admin/data/objects/s3_http.h"

#include <arpa/inet.h>
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* A request counts as sent only once a connection has taken it. */
Test(s3_http, sends_are_counted)
{
    static const struct admin_objects owner;
    static const struct admin_s3_profile profile = {.credentials = {"id", "secret", ""},
                                                    .region = "test"};
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof(address);
    char url[64];
    int server = socket(AF_INET, SOCK_STREAM, 0);
    clearenv(); /* It may name a proxy. */
    cr_assert(bind(server, (struct sockaddr *)&address, size) == 0 &&
              getsockname(server, (struct sockaddr *)&address, &size) == 0);
    snprintf(url, sizeof(url), "http://127.0.0.1:%d/bucket/a", ntohs(address.sin_port));
    struct base_builder answer = base_builder_empty(base_allocator_system());
    const struct admin_s3_request request = {
        .method = ADMIN_S3_DELETE, .url = url, .answer = &answer, .stall_ms = 2000};
    struct admin_s3_http *http = admin_s3_http_new();
    struct admin_s3_result result;
    admin_s3_http_send(http, &owner, &profile, &request, &result);
    cr_assert(result.ending == ADMIN_S3_BROKEN && result.send_count == 0);
    cr_assert(listen(server, 1) == 0);
    admin_s3_http_send(http, &owner, &profile, &request, &result);
    cr_assert(result.ending == ADMIN_S3_BROKEN && result.send_count == 1);
    cr_assert_str_eq(result.reason.text, "the transfer has stalled");
    admin_s3_http_free(http);
    close(server);
}
