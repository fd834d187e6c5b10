#include "admin/data/objects/s3_issuer.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "admin/cli/wait.h"
#include "admin/data/objects/s3_verdict.h"

enum {
    TEXT_SIZE_MAX = 64 << 10, /* Limits a token, and an answer. */
    PROCESS_MS = 60000,
    POLL_MS = 10,
    STALL_MS = 10000,
};

/* The functions here return ADMIN_S3_ANSWERED if they have worked. Otherwise admin_why has the reason. */

static void wipe(struct base_builder *bytes)
{
    if (bytes->size > 0)
        explicit_bzero(bytes->data, bytes->size);
    base_builder_fini(bytes);
}

/* Adds what a descriptor has at present. False: the text has passed its limit. */
static bool text_read(int fd, struct base_builder *text)
{
    for (ssize_t count = 1; count > 0 && text->size <= TEXT_SIZE_MAX;) {
        const size_t size = text->size;
        count =
            read(fd, base_builder_resize(text, TEXT_SIZE_MAX + 1) + size, TEXT_SIZE_MAX + 1 - size);
        text->size = size + (count > 0 ? (size_t)count : 0);
    }
    return text->size <= TEXT_SIZE_MAX;
}

/* ---- credential_process ---- */

/* The caller's thread may block or ignore signals, which the command must not inherit. The shell joins the
 * process group `group`, or with 0 leads a new one. `fd` becomes its standard input or output, as `role` says.
 * Returns 0 or an errno. */
static int shell_start(const char *command, pid_t group, int fd, int role, pid_t *ret_pid)
{
    char *const words[] = {(char *)"sh", (char *)"-c", (char *)command, NULL};
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    sigset_t none, all;
    sigemptyset(&none);
    sigfillset(&all);
    posix_spawnattr_init(&attributes);
    posix_spawnattr_setsigmask(&attributes, &none);
    posix_spawnattr_setsigdefault(&attributes, &all);
    posix_spawnattr_setpgroup(&attributes, group);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF |
                                              POSIX_SPAWN_SETPGROUP);
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, fd, role);
    posix_spawn_file_actions_addopen(&actions, role == STDIN_FILENO ? STDOUT_FILENO : STDIN_FILENO,
                                     "/dev/null", O_RDWR, 0);
    int error = posix_spawn(ret_pid, "/bin/sh", &actions, &attributes, words, environ);
    posix_spawn_file_actions_destroy(&actions);
    posix_spawnattr_destroy(&attributes);
    return error;
}

/* The command runs in a process group of its own, so that a kill reaches its children. But then Ctrl-C does not reach
 * them. So a guard leads the group. It reads a pipe that closes when this process ends in any way, and kills the group. */
struct guard {
    pid_t pid;
    int fd;
};

/* Returns 0 or an errno. */
static int guard_start(struct guard *guard)
{
    int fds[2];
    if (pipe2(fds, O_CLOEXEC) != 0)
        return errno;
    int error = shell_start("read line; kill -s KILL 0", 0, fds[0], STDIN_FILENO, &guard->pid);
    close(fds[0]);
    guard->fd = fds[1];
    if (error != 0)
        close(guard->fd);
    return error;
}

/* Spares the rest of the group, since a command may leave an agent behind on purpose. */
static void guard_end(const struct guard *guard)
{
    kill(guard->pid, SIGKILL);
    waitpid(guard->pid, NULL, 0);
    close(guard->fd);
}

/* Waits for the exit and not for the end of the output, which a child of the command may keep open. */
static enum admin_s3_ending command_await(const struct admin_objects *owner, pid_t group, pid_t pid,
                                          int fd, struct base_builder *output,
                                          struct admin_error *why)
{
    struct admin_wait wait = admin_wait_for(PROCESS_MS, POLL_MS);
    wait.is_cancelled = owner->is_cancelled;
    wait.context = owner->cancel_context;
    int status = 0;
    bool has_exited, fits;
    do {
        has_exited = waitpid(pid, &status, WNOHANG) != 0;
        fits = text_read(fd, output);
    } while (!has_exited && fits && admin_wait_next(&wait));
    if (!has_exited) {
        kill(-group, SIGKILL);
        kill(-pid, SIGKILL); /* A command such as `timeout` makes a group of its own. */
        waitpid(pid, NULL, 0);
    }
    if (!fits)
        return ADMIN_FAIL_AS(ADMIN_S3_HOPELESS, why, "credential_process prints more than 64 KiB");
    if (!has_exited && owner->is_cancelled != NULL && owner->is_cancelled(owner->cancel_context))
        return ADMIN_FAIL_AS(ADMIN_S3_CANCELLED, why, "cancelled");
    if (!has_exited)
        return ADMIN_FAIL_AS(ADMIN_S3_BROKEN, why,
                             "credential_process has not exited within a minute");
    if (status == 0)
        return ADMIN_S3_ANSWERED;
    return ADMIN_FAIL_AS(ADMIN_S3_BROKEN, why, "credential_process has %s %d",
                         WIFEXITED(status) ? "exited with status" : "died of signal",
                         WIFEXITED(status) ? WEXITSTATUS(status) : WTERMSIG(status));
}

static enum admin_s3_ending command_run(const struct admin_objects *owner, const char *command,
                                        pid_t group, struct admin_s3_grant *grant,
                                        struct admin_error *why)
{
    int fds[2];
    pid_t pid;
    if (pipe2(fds, O_CLOEXEC) != 0)
        return ADMIN_FAIL_AS(ADMIN_S3_BROKEN, why, "credential_process gets no pipe: %s",
                             strerror(errno));
    struct base_builder output = base_builder_empty(base_allocator_system());
    int error = fcntl(fds[0], F_SETFL, O_NONBLOCK) != 0
                    ? errno
                    : shell_start(command, group, fds[1], STDOUT_FILENO, &pid);
    close(fds[1]);
    enum admin_s3_ending ending = ADMIN_S3_BROKEN;
    if (error == 0)
        ending = command_await(owner, group, pid, fds[0], &output, why);
    else
        ADMIN_FAIL_INTO(why, "credential_process does not start: %s", strerror(error));
    close(fds[0]);
    const char *flaw = ending == ADMIN_S3_ANSWERED
                           ? admin_s3_grant_read_json(base_builder_bytes(&output), grant)
                           : NULL;
    wipe(&output);
    if (flaw != NULL)
        return ADMIN_FAIL_AS(ADMIN_S3_HOPELESS, why, "the output of credential_process %s", flaw);
    return ending;
}

static enum admin_s3_ending command_ask(const struct admin_objects *owner, const char *command,
                                        struct admin_s3_grant *grant, struct admin_error *why)
{
    struct guard guard = {0};
    int error = guard_start(&guard);
    if (error != 0)
        return ADMIN_FAIL_AS(ADMIN_S3_BROKEN, why, "credential_process does not start: %s",
                             strerror(error));
    const enum admin_s3_ending ending = command_run(owner, command, guard.pid, grant, why);
    guard_end(&guard);
    return ending;
}

/* ---- A web identity ---- */

/* The kubelet replaces the file before its token expires, so each try reads it. */
static enum admin_s3_ending token_read(const char *path, struct base_builder *token,
                                       struct admin_error *why)
{
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0)
        return ADMIN_FAIL_AS(ADMIN_S3_BROKEN, why, "AWS_WEB_IDENTITY_TOKEN_FILE cannot be read: %s",
                             strerror(errno));
    bool fits = text_read(fd, token);
    close(fd);
    while (token->size > 0 && token->data[token->size - 1] <= ' ')
        token->size--;
    if (fits && token->size > 0)
        return ADMIN_S3_ANSWERED;
    return ADMIN_FAIL_AS(ADMIN_S3_BROKEN, why,
                         "AWS_WEB_IDENTITY_TOKEN_FILE has no token, or more than 64 KiB");
}

/* STS's message may quote the token, so only the code is shown, and only if it is a word. */
static enum admin_s3_ending answer_judge(struct admin_s3_result sent, struct base_bytes answer,
                                         struct admin_s3_grant *grant, struct admin_error *why)
{
    static const char letters[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
    struct admin_s3_error error;
    if (sent.ending != ADMIN_S3_ANSWERED)
        return ADMIN_FAIL_AS(sent.ending, why, "STS gives no credentials: %.220s",
                             sent.reason.text);
    if (sent.status == 200) {
        const char *flaw = admin_s3_grant_read_xml(answer, grant);
        return flaw == NULL ? ADMIN_S3_ANSWERED
                            : ADMIN_FAIL_AS(ADMIN_S3_BROKEN, why, "the answer of STS %s", flaw);
    }
    admin_s3_error_read(answer, &error);
    /* STS may fail to reach the token's provider, and then calls the token invalid. */
    bool passes = admin_s3_verdict(&sent, &error) == ADMIN_S3_TRY_LATER ||
                  strcmp(error.code, "IDPCommunicationError") == 0 ||
                  strcmp(error.code, "InvalidIdentityToken") == 0 ||
                  strcmp(error.code, "Throttling") == 0;
    return ADMIN_FAIL_AS(
        passes ? ADMIN_S3_BROKEN : ADMIN_S3_HOPELESS, why,
        "STS refuses the web identity token: HTTP %ld %s. Check AWS_ROLE_ARN, and that "
        "the role trusts the token's issuer",
        sent.status, error.code[strspn(error.code, letters)] == '\0' ? error.code : "");
}

static enum admin_s3_ending identity_ask(const struct admin_objects *owner,
                                         const struct admin_s3_profile *profile,
                                         struct admin_s3_grant *grant, struct admin_error *why)
{
    const struct admin_s3_issuer *issuer = &profile->issuer;
    struct base_builder token = base_builder_empty(base_allocator_system()), form = token,
                        answer = token;
    enum admin_s3_ending ending = token_read(issuer->token_file, &token, why);
    if (ending == ADMIN_S3_ANSWERED) {
        base_builder_text(&form, "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn=");
        admin_s3_escape(&form, base_bytes_text(issuer->role));
        base_builder_text(&form, "&RoleSessionName=");
        admin_s3_escape(&form, base_bytes_text(issuer->session_name));
        base_builder_text(&form, "&WebIdentityToken=");
        admin_s3_escape(&form, base_builder_bytes(&token));
        const struct admin_s3_request request = {.method = ADMIN_S3_POST,
                                                 .url = issuer->endpoint,
                                                 .body = base_builder_bytes(&form),
                                                 .answer = &answer,
                                                 .answer_size_max = TEXT_SIZE_MAX,
                                                 .stall_ms = STALL_MS};
        struct admin_s3_http *http = admin_s3_http_new();
        struct admin_s3_result sent;
        admin_s3_http_send(http, owner, profile, &request, &sent);
        admin_s3_http_free(http);
        ending = answer_judge(sent, base_builder_bytes(&answer), grant, why);
    }
    wipe(&token);
    wipe(&form);
    wipe(&answer);
    return ending;
}

bool admin_s3_issuer_ask(const struct admin_objects *owner, const struct admin_s3_profile *profile,
                         struct admin_s3_grant *grant, struct admin_s3_result *result)
{
    struct admin_error why = {};
    const enum admin_s3_ending ending =
        profile->issuer.command[0] != '\0'
            ? command_ask(owner, profile->issuer.command, grant, &why)
            : identity_ask(owner, profile, grant, &why);
    if (ending != ADMIN_S3_ANSWERED)
        *result = (struct admin_s3_result){.ending = ending, .reason = why};
    return ending == ADMIN_S3_ANSWERED;
}
