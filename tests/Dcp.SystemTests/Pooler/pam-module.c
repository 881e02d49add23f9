// A PAM module that accepts the password "sesame", and misbehaves for some user names.
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { SUCCESS = 0, AUTH_ERR = 7, AUTHINFO_UNAVAIL = 9, AUTHTOK = 6 };

int pam_get_user(void *handle, const char **user, const char *prompt);
int pam_get_authtok(void *handle, int item, const char **password, const char *prompt);
int pam_fail_delay(void *handle, unsigned microseconds);

static void destroy(void *value) {}

static void sleep_in_child(void) {
    if (fork() != 0)
        return;
    setsid();
    sleep(300);
    _exit(0);
}

int pam_sm_authenticate(void *handle, int flags, int argc, const char **argv) {
    const char *user, *password;
    if (pam_get_user(handle, &user, NULL) != SUCCESS || pam_get_authtok(handle, AUTHTOK, &password, NULL) != SUCCESS)
        return AUTH_ERR;
    if (strcmp(user, "crash") == 0)
        raise(SIGKILL);
    if (strcmp(user, "signaled") == 0 && (raise(SIGHUP) || raise(SIGUSR1) || raise(SIGUSR2)))
        return AUTH_ERR;
    if (strcmp(user, "delayed") == 0)
        pam_fail_delay(handle, 600 * 1000 * 1000);
    if (strcmp(user, "offline") == 0)
        return AUTHINFO_UNAVAIL;
    if (strcmp(user, "wait-for-child") == 0)
        sleep_in_child();
    if (strncmp(user, "wait", 4) == 0)
        sleep(300);
    if (strcmp(user, "stdio") == 0) {
        puts("a line");
        fflush(stdout);
        getchar();
    }
    // Like SSSD 2.8: the thread's exit calls a function of the module, which has been unloaded by then.
    if (strcmp(user, "destructor") == 0) {
        pthread_key_t key;
        pthread_key_create(&key, destroy);
        pthread_setspecific(key, "");
    }
    return strcmp(password, "sesame") == 0 ? SUCCESS : AUTH_ERR;
}

int pam_sm_acct_mgmt(void *handle, int flags, int argc, const char **argv) {
    const char *user;
    return pam_get_user(handle, &user, NULL) == SUCCESS && strcmp(user, "expired") != 0 ? SUCCESS : AUTH_ERR;
}
