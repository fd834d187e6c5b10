#include "admin/install/setup/trial.h"

#include <unistd.h>

#include "admin/cli/text.h"
#include "admin/client/target.h"
#include "admin/install/cluster/review.h"
#include "admin/install/setup/lines.h"
#include "admin/install/setup/run.h"
#include "lib/net/tcp.h"

/* The process may hold its port, so the trial lets the system choose another. */
static bool can_listen(struct base_bytes values, const char *name, struct admin_text *text)
{
    const struct admin_text value = admin_setup_lines_value(values, name);
    struct net_tcp_listener listener;
    enum torc_status status = net_tcp_listen(admin_address(value.text, 0 /* port */).text,
                                             1 /* backlog */, admin_why, &listener);
    if (status == TORC_OK)
        close(listener.fd);
    if (status == TORC_IO)
        *text = admin_text("%s is %s, which must be an IP address of this machine: %s", name,
                           value.text, admin_why);
    return status != TORC_IO;
}

/* Servers run in the root directory. */
static struct admin_text file_of(struct base_bytes values, const char *name)
{
    const struct admin_text value = admin_setup_lines_value(values, name);
    return value.text[0] == '/' ? value : admin_path("", value.text);
}

static bool has_usable_certificate(struct base_bytes values, struct admin_text *text)
{
    static_assert((int)ADMIN_TEXT_SIZE >= (int)TLS_TEXT_SIZE, "the text fits");
    if (admin_setup_lines_value(values, "resp.tls_listen").text[0] == '\0')
        return true;
    struct tls_context *context = admin_review_load_files(
        file_of(values, "tls-cert-file").text, file_of(values, "tls-key-file").text, text->text);
    bool is_usable = context != NULL && admin_review_is_usable(context, text->text);
    tls_context_free(context);
    return is_usable;
}

bool admin_setup_trial(const struct admin_setup_machine *machine,
                       const struct admin_setup_process *process, const char *settings,
                       struct admin_text *text)
{
    static const char *const addresses[] = {"listen", "resp.listen", "resp.tls_listen",
                                            "resp.cluster_listen", "http.listen"};
    const char *const words[] = {admin_setup_program(machine, process), "--config", settings,
                                 "--check-config", NULL};
    struct base_builder said = base_builder_empty(base_allocator_system());
    bool is_good = admin_setup_call_for(words, &machine->users[process->kind].owner, &said);
    while (!is_good && said.size > 0 && said.data[said.size - 1] == '\n')
        said.size--;
    if (!is_good && said.size == 0)
        base_builder_format(&said, "`%s --check-config` has failed without a message", words[0]);
    if (!is_good)
        *text = admin_text("%.*s", (int)said.size, (const char *)said.data);
    for (size_t i = 0; is_good && i < sizeof(addresses) / sizeof(addresses[0]); i++)
        is_good = can_listen(base_builder_bytes(&said), addresses[i], text);
    is_good = is_good && has_usable_certificate(base_builder_bytes(&said), text);
    base_builder_fini(&said);
    return is_good;
}
