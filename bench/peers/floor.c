// The least work that a transaction pooler on plain sockets can do: one receive for each packet, and one system call
// for all sends of a turn. It is a yardstick for pgbench -S on loopback, without TLS, and accepts every client.
// It parses nothing, and relies on each request and each response arriving as one small packet.
#include <arpa/inet.h>
#include <err.h>
#include <linux/aio_abi.h>
#include <netinet/tcp.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/syscall.h>
#include <unistd.h>

// libpq only logs in. These declarations spare its development package: link with -l:libpq.so.5.
struct pg_conn *PQconnectdb(const char *parameters);
int PQstatus(const struct pg_conn *connection);
int PQsocket(const struct pg_conn *connection);
char *PQerrorMessage(const struct pg_conn *connection);

#define AUTHENTICATION_OK "R\0\0\0\10\0\0\0\0"
#define SERVER_VERSION "S\0\0\0\30server_version\0" "15.0\0"
#define READY_FOR_QUERY "Z\0\0\0\5I"

enum { MAX_SOCKETS = 1024, ENCRYPTION_REQUEST_LENGTH = 8 };

enum role { NEW_CLIENT, CLIENT, SERVER };

// By descriptor.
static struct connection {
    enum role role;
    int peer, length;
    char packet[2048];
} connections[MAX_SOCKETS];

// The start of the kernel's ring of results. An AIO context is its address.
struct aio_ring {
    unsigned id, size, head, tail;
};

static int poller;
static int idle_servers[MAX_SOCKETS], idle_count;
static int waiting_clients[MAX_SOCKETS];
static unsigned waiting_head, waiting_tail;
static aio_context_t aio;
static struct iocb sends[MAX_SOCKETS], *send_pointers[MAX_SOCKETS];
static int send_count;

static void watch(int fd) {
    if (fd >= MAX_SOCKETS) errx(1, "too many connections");
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    epoll_ctl(poller, EPOLL_CTL_ADD, fd, &(struct epoll_event){EPOLLIN | EPOLLET, {.fd = fd}});
}

static bool receive(int fd) {
    connections[fd].length = recv(fd, connections[fd].packet, sizeof connections[fd].packet, MSG_DONTWAIT);
    return connections[fd].length > 0;
}

static bool is_ready(int server) {
    int size = sizeof READY_FOR_QUERY - 1, offset = connections[server].length - size;
    return offset >= 0 && memcmp(connections[server].packet + offset, READY_FOR_QUERY, size) == 0;
}

static void forward(int fd) {
    sends[send_count] = (struct iocb){
        .aio_lio_opcode = IOCB_CMD_PWRITE,
        .aio_fildes = connections[fd].peer,
        .aio_buf = (size_t)connections[fd].packet,
        .aio_nbytes = connections[fd].length,
    };
    send_pointers[send_count] = &sends[send_count];
    send_count++;
}

static void flush(void) {
    if (send_count == 1) {
        send(sends[0].aio_fildes, (void *)sends[0].aio_buf, sends[0].aio_nbytes, MSG_NOSIGNAL);
    } else if (send_count > 1) {
        if (syscall(SYS_io_submit, aio, send_count, send_pointers) != send_count) err(1, "io_submit");
        // Sockets complete their writes within that call, so dropping the results needs no second one.
        volatile struct aio_ring *ring = (void *)aio;
        ring->head = ring->tail;
    }
    send_count = 0;
}

static void open_server(const char *parameters) {
    struct pg_conn *login = PQconnectdb(parameters);
    if (PQstatus(login) != 0) errx(1, "%s", PQerrorMessage(login));
    int fd = PQsocket(login);
    watch(fd);
    connections[fd].role = SERVER;
    idle_servers[idle_count++] = fd;
}

static void on_listener(int listener) {
    for (int fd; (fd = accept(listener, NULL, NULL)) >= 0;) {
        watch(fd);
        connections[fd].role = NEW_CLIENT;
    }
}

static void on_client(int fd) {
    static const char welcome[] = AUTHENTICATION_OK SERVER_VERSION READY_FOR_QUERY;
    struct connection *client = &connections[fd];
    if (!receive(fd) || client->packet[0] == 'X') {
        close(fd);
    } else if (client->role == CLIENT) {
        waiting_clients[waiting_tail++ % MAX_SOCKETS] = fd;
    } else if (client->length == ENCRYPTION_REQUEST_LENGTH) {
        send(fd, "N", 1, MSG_NOSIGNAL);
    } else {
        send(fd, welcome, sizeof welcome - 1, MSG_NOSIGNAL);
        client->role = CLIENT;
    }
}

static void on_server(int fd) {
    if (!receive(fd)) errx(1, "the database has closed a connection");
    forward(fd);
    if (is_ready(fd)) idle_servers[idle_count++] = fd;
}

static void assign_servers(void) {
    while (idle_count > 0 && waiting_head != waiting_tail) {
        int client = waiting_clients[waiting_head++ % MAX_SOCKETS], server = idle_servers[--idle_count];
        connections[client].peer = server;
        connections[server].peer = client;
        forward(client);
    }
}

int main(int argc, char **argv) {
    if (argc != 4) errx(2, "usage: pooler-floor PORT POOL_SIZE CONNECTION_STRING");
    poller = epoll_create1(0);
    if (syscall(SYS_io_setup, MAX_SOCKETS, &aio)) err(1, "io_setup");
    while (idle_count < atoi(argv[2])) open_server(argv[3]);

    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(atoi(argv[1]))};
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    int listener = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    if (bind(listener, (void *)&address, sizeof address) || listen(listener, MAX_SOCKETS)) err(1, "cannot listen");
    watch(listener);

    for (;;) {
        struct epoll_event events[MAX_SOCKETS];
        int count = epoll_wait(poller, events, MAX_SOCKETS, -1);
        for (int i = 0; i < count; i++) {
            int fd = events[i].data.fd;
            if (fd == listener) on_listener(fd);
            else if (connections[fd].role == SERVER) on_server(fd);
            else on_client(fd);
        }
        assign_servers();
        flush();
    }
}
