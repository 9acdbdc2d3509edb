// expect: TRUE
#define _GNU_SOURCE
#include <netinet/in.h>
#include <poll.h>
#include <sys/select.h>
#include <sys/socket.h>
int main(void) {
  int file = socket(AF_INET, SOCK_DGRAM, 0);
  if (file < 0 || file >= FD_SETSIZE) return 1;
  for (;;) {
    fd_set set;
    struct timeval timeout = {1, 0};
    struct pollfd polled = {file, POLLIN};
    struct sockaddr_in peer;
    socklen_t size = sizeof peer;
    char packet[64];
    FD_ZERO(&set);
    FD_SET(file, &set);
    if (select(file + 1, &set, 0, 0, &timeout) <= 0 || poll(&polled, 1, 0) < 0) continue;
    ssize_t length = recvfrom(file, packet, sizeof packet, 0, (struct sockaddr *)&peer, &size);
    if (length > 0) sendto(file, packet, length, 0, (struct sockaddr *)&peer, sizeof peer);
  }
}
