// SPDX-License-Identifier: Apache-2.0
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <unistd.h>

#define SHOW(call) do { errno = 0; long it = (long)(call); printf("%s = %ld, %d\n", #call, it, it < 0 ? errno : 0); } while (0)

static char image[1 << 20];

static int unread(int descriptor) {
  int count;
  return ioctl(descriptor, FIONREAD, &count) ? -1 : count;
}

static int get(int descriptor, int level, int name) {
  int value;
  return getsockopt(descriptor, level, name, &value, &(socklen_t){sizeof value}) ? -1 : value;
}

static int set(int descriptor, int level, int name, int value) {
  return setsockopt(descriptor, level, name, &value, sizeof value) ? -1 : get(descriptor, level, name);
}

static void messages(int type) {
  int pair[2];
  socketpair(AF_UNIX, type, 0, pair);
  SHOW(send(pair[0], "", 0, 0));
  SHOW(write(pair[0], "status", 6) + write(pair[0], "stop", 4));
  SHOW(recv(pair[1], image, 9, 0));
  SHOW(unread(pair[1]));
  SHOW(set(pair[0], SOL_SOCKET, SO_SNDBUF, 4096));
  SHOW(send(pair[0], image, 8161, 0));
  SHOW(send(pair[0], image, 8160, 0));
  SHOW(send(pair[0], image, 1, MSG_OOB));
  SHOW(accept(pair[0], 0, 0));
  shutdown(pair[0], SHUT_WR);
  SHOW(send(pair[0], image, 1, MSG_NOSIGNAL));
}

static void options(void) {
  int stream = socket(AF_INET, SOCK_STREAM, 0), datagrams = socket(AF_INET, SOCK_DGRAM, 0);
  SHOW(set(stream, SOL_SOCKET, 9999, 1));
  SHOW(set(stream, IPPROTO_TCP, -1, 1));
  SHOW(get(stream, IPPROTO_IP, 9999));
  SHOW(set(stream, SOL_SOCKET, SO_TYPE, 1));
  SHOW(get(stream, SOL_SOCKET, SO_PROTOCOL));
  SHOW(set(stream, SOL_SOCKET, SO_OOBINLINE, 7));
  SHOW(set(stream, SOL_SOCKET, SO_RCVBUF, 1));
  SHOW(set(stream, SOL_SOCKET, SO_SNDBUF, 1));
  SHOW(set(stream, IPPROTO_TCP, TCP_KEEPCNT, 0));
  SHOW(set(stream, IPPROTO_TCP, TCP_KEEPIDLE, 30));
  SHOW(set(stream, IPPROTO_IP, IP_TOS, 0x13));
  SHOW(set(datagrams, IPPROTO_IP, IP_TTL, 256));
  SHOW(set(datagrams, IPPROTO_IP, IP_MULTICAST_TTL, -1));
  SHOW(get(datagrams, IPPROTO_IP, IP_MULTICAST_LOOP));
  SHOW(set(datagrams, IPPROTO_TCP, TCP_NODELAY, 1));
  SHOW(send(socket(AF_UNIX, SOCK_DGRAM, 0), "x", 1, 0));
}

static void reset(int reads_first) {
  struct sockaddr_in name = {AF_INET, 0, {htonl(INADDR_LOOPBACK)}};
  socklen_t size = sizeof name;
  int listener = socket(AF_INET, SOCK_STREAM, 0), client = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
  bind(listener, &name, size);
  getsockname(listener, &name, &size);
  listen(listener, 1);
  SHOW(unread(listener));
  SHOW(accept4(listener, 0, 0, 1));
  SHOW(connect(client, &name, size));
  int server = accept(listener, 0, 0);
  poll(&(struct pollfd){client, POLLOUT}, 1, -1);
  SHOW(connect(client, &name, size));
  SHOW(connect(client, &name, size));
  setsockopt(server, SOL_SOCKET, SO_LINGER, &(struct linger){5, 0}, sizeof(struct linger));
  close(server);
  poll(&(struct pollfd){client, POLLIN}, 1, -1);
  if (reads_first) SHOW(read(client, image, 1));
  SHOW(send(client, "x", 1, MSG_NOSIGNAL));
  SHOW(send(client, "x", 1, MSG_NOSIGNAL));
  SHOW(read(client, image, 1));
}

static void ignore(int number) {}

static void interruptions(void) {
  int pair[2];
  socketpair(AF_UNIX, SOCK_STREAM, 0, pair);
  setsockopt(pair[0], SOL_SOCKET, SO_SNDTIMEO, &(struct timeval){0, 1000}, sizeof(struct timeval));
  long sent = write(pair[0], image, sizeof image);
  SHOW(0 < sent && sent < sizeof image && sent == unread(pair[1]));
  SHOW(write(pair[0], image, 9));
  SHOW(sent == unread(pair[1]));

  pipe(pair);
  sigaction(SIGALRM, &(struct sigaction){.sa_handler = ignore, .sa_flags = SA_RESTART}, 0);
  ualarm(2000, 2000);
  sent = write(pair[1], image, sizeof image);
  SHOW(0 < sent && sent < sizeof image && sent == unread(pair[0]));
  fcntl(pair[1], F_SETFL, O_NONBLOCK);
  while (write(pair[1], image, 4096) > 0) continue;
  fcntl(pair[1], F_SETFL, 0);
  siginterrupt(SIGALRM, 1);
  SHOW(write(pair[1], image, 9));
  SHOW(write(pair[1], image, sizeof image));
  mkfifo("line", 0600);
  SHOW(open("line", O_RDONLY));
  alarm(0);
}

// What is left of a pair once a side is closed, with or without unread data, or is shut down.
static void ends(int type) {
  signal(SIGPIPE, SIG_IGN);
  for (int end = 0; end < 5; end++) {
    int pair[2];
    socketpair(AF_UNIX, type | SOCK_NONBLOCK, 0, pair);
    if (end == 1) write(pair[0], "a", 1);
    if (end <= 1) close(pair[1]);
    else shutdown(pair[end != 3], end == 2 ? SHUT_WR : SHUT_RD);
    for (int i = 0; i < 2; i++) SHOW(write(pair[0], "a", 1));
    for (int i = 0; i < 2; i++) SHOW(read(pair[0], image, 4));
    close(pair[0]);
    if (end > 1) close(pair[1]);
  }
}

int main(void) {
  messages(SOCK_DGRAM);
  messages(SOCK_SEQPACKET);
  options();
  reset(0);
  reset(1);
  interruptions();
  ends(SOCK_STREAM);
  ends(SOCK_SEQPACKET);
  ends(SOCK_DGRAM);
}
