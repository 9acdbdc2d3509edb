// SPDX-License-Identifier: Apache-2.0
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/sendfile.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/timerfd.h>
#include <sys/un.h>
#include <unistd.h>

#define SHOW(call) do { errno = 0; long it = (long)(call); printf("%s = %ld, %d\n", #call, it, it < 0 ? errno : 0); } while (0)

static char text[128];

static int events(int descriptor) {
  struct pollfd entry = {descriptor, POLLIN | POLLOUT | POLLRDHUP};
  poll(&entry, 1, 0);
  return entry.revents;
}

static void connections(void) {
  struct sockaddr_un name = {AF_UNIX, "door"};
  int listener = socket(AF_UNIX, SOCK_STREAM, 0), client = socket(AF_UNIX, SOCK_STREAM, 0);
  SHOW(connect(client, &name, sizeof name));
  SHOW(bind(listener, &name, sizeof name));
  SHOW(bind(client, &name, sizeof name));
  SHOW(connect(client, &name, sizeof name));
  listen(listener, 1);
  SHOW(connect(client, &name, sizeof name));
  SHOW(events(listener));
  int server = accept4(listener, 0, 0, SOCK_NONBLOCK);
  SHOW(read(server, text, 1));
  SHOW(sendfile(client, open("docs/a.txt", O_RDONLY), 0, 100));
  SHOW(recv(server, text, 3, MSG_PEEK));
  SHOW(shutdown(client, SHUT_WR));
  SHOW(events(server));
  SHOW(read(server, text, sizeof text));
  SHOW(read(server, text, sizeof text));
  close(client);
  SHOW(events(server));
  SHOW(send(server, "x", 1, MSG_NOSIGNAL));
}

static void datagrams(void) {
  int pair[2];
  socketpair(AF_UNIX, SOCK_DGRAM, 0, pair);
  struct { struct cmsghdr header; int file; } control = {{CMSG_LEN(4), SOL_SOCKET, SCM_RIGHTS}, open("docs/a.txt", O_RDONLY)};
  struct iovec parts[] = {{text, 2}, {text + 4, 3}};
  struct msghdr message = {0, 0, parts, 2, &control, sizeof control};
  SHOW(sendmsg(pair[0], &message, 0));
  close(control.file);
  send(pair[0], "", 0, 0);
  message.msg_iovlen = 1;
  SHOW(recvmsg(pair[1], &message, 0));
  SHOW(message.msg_flags);
  SHOW(read(control.file, text, sizeof text));
  SHOW(recv(pair[1], text, 9, 0));
  SHOW(recv(pair[1], text, 9, MSG_DONTWAIT));
}

static void refusals(int type) {
  struct sockaddr_in name = {AF_INET, 0, {htonl(INADDR_LOOPBACK)}};
  socklen_t size = sizeof name;
  int gone = socket(AF_INET, type, 0), client = socket(AF_INET, type | SOCK_NONBLOCK, 0), error;
  bind(gone, &name, size);
  getsockname(gone, &name, &size);
  close(gone);
  SHOW(connect(client, &name, size));
  if (type == SOCK_DGRAM) send(client, "x", 1, 0);
  poll(&(struct pollfd){client, POLLIN}, 1, 1000);
  SHOW(events(client));
  SHOW((getsockopt(client, SOL_SOCKET, SO_ERROR, &error, &(socklen_t){4}), error));
}

static void leftovers(void) {
  mkfifo("line", 0600);
  int both = open("line", O_RDWR), pair[2];
  write(both, "old", 3);
  close(both);
  int reader = open("line", O_RDONLY | O_NONBLOCK);
  SHOW(events(reader));
  close(open("line", O_WRONLY));
  SHOW(events(reader));
  socketpair(AF_UNIX, SOCK_STREAM, 0, pair);
  SHOW(setsockopt(pair[0], SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){0, 1000000}, 16));
  setsockopt(pair[0], SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){0, 1000}, 16);
  write(pair[1], "abc", 3);
  SHOW(recv(pair[0], text, 9, MSG_WAITALL));
  close(pair[0]);
  signal(SIGPIPE, SIG_IGN);
  FILE *stream = fdopen(pair[1], "w");
  fputs("lost", stream);
  SHOW(fflush(stream));
  SHOW(fflush(stream));
  fputs("lost", stream);
  SHOW(fclose(stream));
}

static void waits(void) {
  int poller = epoll_create1(0), counter = eventfd(2, 0), timer = timerfd_create(CLOCK_MONOTONIC, 0);
  struct epoll_event event = {EPOLLIN | EPOLLET};
  SHOW(epoll_ctl(poller, EPOLL_CTL_ADD, 0, &event));
  epoll_ctl(poller, EPOLL_CTL_ADD, counter, &event);
  SHOW(epoll_wait(poller, &event, 1, 0));
  SHOW(epoll_wait(poller, &event, 1, 1));
  eventfd_write(counter, 3);
  SHOW(epoll_wait(poller, &event, 1, 0));
  SHOW((read(counter, text, 8), text[0]));
  timerfd_settime(timer, 0, &(struct itimerspec){.it_value = {0, 1000000}}, 0);
  fd_set set = {0};
  FD_SET(timer, &set);
  FD_SET(counter, &set);
  SHOW(select(FD_SETSIZE, &set, 0, 0, 0));
  SHOW(FD_ISSET(timer, &set));
  sigset_t all;
  sigfillset(&all);
  sigprocmask(SIG_BLOCK, &all, 0);
  kill(getpid(), SIGHUP);
  SHOW((read(signalfd(-1, &all, 0), text, sizeof text), text[0]));
}

static void names(void) {
  struct addrinfo *list;
  SHOW(-getaddrinfo("x", 0, &(struct addrinfo){AI_NUMERICHOST}, &list));
  SHOW(getaddrinfo("127.0x101", "80", &(struct addrinfo){0}, &list));
  for (struct addrinfo *it = list; it; it = it->ai_next) {
    getnameinfo(it->ai_addr, it->ai_addrlen, text, 64, text + 64, 64, NI_NUMERICHOST | NI_NUMERICSERV);
    printf("%s %s %d %d\n", text, text + 64, it->ai_socktype, it->ai_protocol);
  }
  freeaddrinfo(list);
}

static void memory(void) {
  char fixed[8] = "12 ab", *grown;
  size_t size;
  FILE *stream = fmemopen(fixed, 5, "r");
  SHOW(fscanf(stream, "%zu %s", &size, text));
  SHOW(feof(stream) + size);
  fclose(stream);
  stream = fmemopen(fixed, sizeof fixed, "w");
  fputs("abc", stream);
  SHOW(fflush(stream));
  puts(fixed);
  fputs("defghijk", stream);
  SHOW(fclose(stream) == EOF);
  stream = open_memstream(&grown, &size);
  fprintf(stream, "%s%9000d", fixed, 1);
  fclose(stream);
  printf("%.9s %zu\n", grown, size);
  free(grown);
}

int main(void) {
  connections();
  datagrams();
  refusals(SOCK_STREAM);
  refusals(SOCK_DGRAM);
  leftovers();
  waits();
  names();
  memory();
}
