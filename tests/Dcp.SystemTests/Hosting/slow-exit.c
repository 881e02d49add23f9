/* A library for LD_PRELOAD. It delays each thread's OpenSSL destructor until the exit handlers have run, as a busy
   machine sometimes does. The process then waits for those destructors. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

typedef void (*destructor_t)(void *);

static destructor_t openssl_destructor;
static atomic_bool is_exiting;
static atomic_int started_count, finished_count;

static void destroy_late(void *state)
{
    started_count++;
    while (!is_exiting)
        usleep(1000);
    openssl_destructor(state);
    finished_count++;
}

int pthread_key_create(pthread_key_t *key, destructor_t destructor)
{
    int (*create)(pthread_key_t *, destructor_t) = dlsym(RTLD_NEXT, "pthread_key_create");
    Dl_info symbol;
    if (openssl_destructor || !dladdr(destructor, &symbol) || !strstr(symbol.dli_fname, "libcrypto"))
        return create(key, destructor);

    openssl_destructor = destructor;
    return create(key, destroy_late);
}

__attribute__((destructor)) static void wait_for_threads(void)
{
    is_exiting = 1;
    while (finished_count == 0 || finished_count < started_count)
        usleep(1000);
    fputs("the delayed threads have ended\n", stderr);
}
