#include "lib/net/process_id.h"

#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <criterion/criterion.h>
#include <zmq.h>

/* Runs `body` in a child, and returns the child's status as waitpid gives it. */
static int status_of_child(int (*body)(void))
{
    int status = 0;
    pid_t child = fork();
    cr_assert_geq(child, 0);
    if (child == 0)
        syscall(SYS_exit_group, body()); /* The sanitizers' _exit would ask for the id. */
    cr_assert_eq(waitpid(child, &status, 0), child);
    return status;
}

static int compare_with_kernel(void)
{
    return getpid() == syscall(SYS_getpid) ? 0 : 1;
}

Test(process_id, a_child_has_its_own)
{
    cr_assert_eq(compare_with_kernel(), 0);
    net_process_id_remember();
    cr_assert_eq(compare_with_kernel(), 0);
    cr_assert_eq(status_of_child(compare_with_kernel), 0);
}

static bool die_at_getpid(void)
{
    struct sock_filter steps[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_getpid, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_KILL_PROCESS),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    struct sock_fprog program = {.len = sizeof(steps) / sizeof(steps[0]), .filter = steps};
    return prctl(PR_SET_DUMPABLE, 0) == 0 && prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
           prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0;
}

static int pass_a_message(void)
{
    char byte;
    void *context = zmq_ctx_new();
    void *from = zmq_socket(context, ZMQ_PAIR), *to = zmq_socket(context, ZMQ_PAIR);
    if (zmq_bind(to, "inproc://pair") != 0 || zmq_connect(from, "inproc://pair") != 0 ||
        !die_at_getpid())
        return 2;
    return zmq_send(from, "x", 1, 0) == 1 && zmq_recv(to, &byte, 1, 0) == 1 ? 0 : 1;
}

static int remember_and_pass_a_message(void)
{
    net_process_id_remember();
    return pass_a_message();
}

/* If the first child lives, libzmq has stopped calling getpid, and the module can go. */
Test(process_id, libzmq_does_not_ask_the_kernel)
{
    int status = status_of_child(pass_a_message);
    cr_assert(WIFSIGNALED(status) && WTERMSIG(status) == SIGSYS, "status %d", status);
    cr_assert_eq(status_of_child(remember_and_pass_a_message), 0);
}
