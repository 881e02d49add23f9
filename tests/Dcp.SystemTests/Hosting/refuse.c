// refuse CALL PROGRAM [ARGUMENT...]: runs a program in which one system call fails, as it may in a sandbox.
#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#define CALL(name) {#name, SYS_##name}
#define COUNT(array) (sizeof(array) / sizeof(*array))

static const struct {
    const char *name;
    unsigned number;
} calls[] = {
    CALL(io_uring_setup), CALL(io_uring_register), CALL(io_uring_enter), CALL(io_setup),
    CALL(io_submit),      CALL(io_getevents),      CALL(io_destroy),     CALL(setsockopt),
};

static int refuse(unsigned number)
{
    struct sock_filter filter[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, number, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    struct sock_fprog program = {COUNT(filter), filter};
    return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) || prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program);
}

int main(int count, char **arguments)
{
    errno = EINVAL;
    for (size_t i = 0; count > 2 && i < COUNT(calls); i++) {
        if (strcmp(arguments[1], calls[i].name) == 0 && refuse(calls[i].number) == 0)
            execv(arguments[2], arguments + 2);
    }
    perror("refuse");
    return 1;
}
