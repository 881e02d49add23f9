/* delay LISTEN_PORT TARGET_PORT MICROSECONDS: a relay on loopback that delays each direction by that time.
 * One thread serves all connections, so that it takes little CPU from the programs that are measured. It is only for
 * small messages, because it blocks while it sends. */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

enum { MAX_SOCKETS = 4096, MAX_PACKETS = 4096, MAX_EVENTS = 256, SECOND = 1000000000 };

/* All packets have the same delay, so they are due in their order of arrival. */
static struct packet { long due; int to, length; char data[16384]; } queue[MAX_PACKETS];
static unsigned head, tail;
static int peer[MAX_SOCKETS], poller;

static long now(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * SECOND + time.tv_nsec;
}

static void watch(int socket, int other) {
    peer[socket] = other;
    setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    epoll_ctl(poller, EPOLL_CTL_ADD, socket, &(struct epoll_event){EPOLLIN, {.fd = socket}});
}

/* Returns the nanoseconds until the next packet is due. */
static long send_due(void) {
    for (; head != tail; head++) {
        struct packet *packet = &queue[head % MAX_PACKETS];
        long wait = packet->due - now();
        if (wait > 0) return wait;
        if (packet->length > 0) send(packet->to, packet->data, packet->length, 0);
        else shutdown(packet->to, SHUT_WR);
    }
    return SECOND;
}

static void receive(int socket, long delay) {
    struct packet *packet = &queue[tail++ % MAX_PACKETS];
    packet->length = recv(socket, packet->data, sizeof packet->data, 0);
    packet->to = peer[socket];
    packet->due = now() + delay;
    if (packet->length <= 0) epoll_ctl(poller, EPOLL_CTL_DEL, socket, 0);
}

int main(int count, char **arguments) {
    if (count != 4) return 2;
    signal(SIGPIPE, SIG_IGN);
    prctl(PR_SET_TIMERSLACK, 1);
    struct sockaddr_in address = {AF_INET, htons(atoi(arguments[1])), {htonl(INADDR_LOOPBACK)}, {0}};
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    if (bind(listener, (void *)&address, sizeof address) || listen(listener, MAX_SOCKETS)) return 1;
    address.sin_port = htons(atoi(arguments[2]));
    poller = epoll_create1(0);
    watch(listener, 0);
    for (long delay = atol(arguments[3]) * 1000;;) {
        struct epoll_event events[MAX_EVENTS];
        long wait = send_due();
        int ready = epoll_pwait2(poller, events, MAX_EVENTS, &(struct timespec){wait / SECOND, wait % SECOND}, 0);
        for (int i = 0; i < ready && tail - head < MAX_PACKETS; i++) {
            if (events[i].data.fd != listener) {
                receive(events[i].data.fd, delay);
                continue;
            }

            int client = accept(listener, 0, 0), server = socket(AF_INET, SOCK_STREAM, 0);
            if (server >= MAX_SOCKETS || connect(server, (void *)&address, sizeof address)) return 1;
            watch(client, server);
            watch(server, client);
        }
    }
}
