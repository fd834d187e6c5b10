/*
 * One thread asks the cluster, and may wait seconds for silent nodes. The loop of the main thread serves the
 * last report meanwhile. The two share only the next texts to serve, and whether a page is open.
 */
#include "admin/services/console/console.h"

#include <stdatomic.h>
#include <stdlib.h>

#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/services/console/site.h"
#include "admin/services/console/watch.h"
#include "admin/services/frame/log.h"
#include "admin/services/frame/service.h"
#include "lib/base/assert.h"
#include "lib/base/thread.h"

enum { LOOK_MS = 1000, PAUSE_MS_MIN = 200, CONNECTION_MS = 10000 };

struct served {
    _Atomic(char *) next; /* A text that the loop has not taken yet, or NULL. */
    char *text;           /* The one that the site serves. */
};

struct console {
    struct admin_watch watch; /* Belongs to the thread that asks. */
    struct served report, usage;
    atomic_bool is_watched; /* A page has got the report since the last look. */
    struct admin_site site;
};

/* `text` may be NULL. */
static void served_offer(struct served *served, char *text)
{
    if (text != NULL)
        free(atomic_exchange(&served->next, text));
}

static void served_take(struct served *served, struct base_bytes *bytes)
{
    char *next = atomic_exchange(&served->next, NULL);
    if (next == NULL)
        return;
    free(served->text);
    served->text = next;
    *bytes = base_bytes_text(next);
}

static void look(struct console *console)
{
    bool was_lost = console->watch.timeline.lost_ms != 0;
    served_offer(&console->report, admin_watch_look(&console->watch));
    bool is_lost = console->watch.timeline.lost_ms != 0;
    TORC_ASSERT(is_lost || console->watch.state != NULL);
    if (is_lost && !was_lost)
        admin_service_log(BASE_LOG_WARN, "console_waits", "no node answers");
    else if (was_lost && !is_lost)
        admin_service_log(BASE_LOG_INFO, "console_resumed", "the cluster answers again");
}

static void *watch_run(void *context)
{
    struct console *console = context;
    for (uint64_t took_ms = 0;;) {
        admin_wait_delay(took_ms + PAUSE_MS_MIN < LOOK_MS ? LOOK_MS - took_ms : PAUSE_MS_MIN);
        uint64_t began_ms = admin_now_ms();
        look(console);
        /* The console keeps no history of the usage, so without a page the nodes need not tell it. */
        if (atomic_exchange(&console->is_watched, false))
            served_offer(&console->usage, admin_watch_usage(&console->watch));
        took_ms = admin_now_ms() - began_ms;
    }
    return NULL;
}

static struct http_response answer(void *context, const struct http_request *request)
{
    struct console *console = context;
    served_take(&console->report, &console->site.report);
    TORC_ASSERT(console->report.text != NULL); /* The first look comes before the loop runs. */
    served_take(&console->usage, &console->site.usage);
    const struct admin_site_request asked = {.path = request->path,
                                             .host = http_request_header(request, "Host"),
                                             .authorization =
                                                 http_request_header(request, "Authorization")};
    struct http_response response = admin_site_answer(&console->site, &asked);
    if (response.body.data == console->site.report.data)
        console->is_watched = true;
    return response;
}

/* Returns only if the start fails. The console has nothing to save, so it may exit at any moment. */
static int serve(struct console *console, uint64_t port)
{
    static const struct admin_service service = {.name = "console"};
    struct admin_text address = {"127.0.0.1:*"};
    if (port != 0)
        address = admin_text("127.0.0.1:%u", (unsigned)port);
    const struct http_server_config config = {.address = address.text,
                                              .timeout_ms = CONNECTION_MS,
                                              .security_policy = admin_site_policy,
                                              .answer = answer,
                                              .context = console};
    struct http_server *server;
    pthread_t thread;
    if (http_server_open(uv_default_loop(), &config, admin_why, &server) != TORC_OK)
        return admin_fail("%s; without --port, the system chooses a free one", admin_why);
    admin_site_init(&console->site);
    look(console);
    int code = admin_service_begin(&service);
    if (code == 0 && !base_thread_start(&thread, watch_run, console))
        code = admin_fail("the system has no thread to spare");
    if (code != 0)
        return admin_service_end(code);
    /* The token stays out of the log. */
    printf("the console is at http://%s/#%s\nCtrl-C stops it\n", http_server_address(server),
           console->site.token);
    fflush(stdout);
    admin_service_ready();
    uv_run(uv_default_loop(), UV_RUN_DEFAULT);
    TORC_ASSERT(false); /* The server always has an active handle. */
    return 1;
}

int admin_console_main(int argc, char **argv)
{
    static struct console console;
    uint64_t port = 0;
    struct admin_target_options where = {NULL, NULL};
    const struct admin_option options[] = {
        ADMIN_TARGET_OPTIONS(where),
        {"--port", ADMIN_OPTION_NUMBER, "P", "the port on 127.0.0.1 (a free one)", &port, 1, 65535},
    };
    static const struct admin_usage usage = {
        "torc-admin console [--nodes ADDRESSES | --dir DIR] [--port P]",
        "Serves a web page about the cluster until Ctrl-C, and prints its address: the ring, "
        "nodes,\n"
        "shards, rates, problems, transactions, hot keys, why vnodes have moved, and what has\n"
        "happened in the last hour while the console ran. The page changes nothing in the "
        "cluster.\n"
        "\n"
        "The console listens only on 127.0.0.1. Its address has a random token: whoever has that\n"
        "sees the names of hot and locked keys. From another machine, use `ssh -L "
        "P:127.0.0.1:P`.\n",
        "  torc-admin console\n"
        "  torc-admin console --nodes tcp://10.0.0.1:7380 --port 7400\n",
        0, 0};
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0)
        return code;
    code = admin_watch_open(&console.watch, &where);
    if (code == 0)
        code = serve(&console, port);
    admin_watch_close(&console.watch);
    return code;
}
