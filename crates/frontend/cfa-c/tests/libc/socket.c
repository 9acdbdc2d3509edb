// SPDX-License-Identifier: Apache-2.0
#include "observe.h"
#include <arpa/inet.h>
#include <string.h>
#include <sys/socket.h>

static const char *const texts[] = {"",          "1",       "1.2.3.4",   "1.2.3",    "010.0x10.1.255", "1.2.3.256",
                                    "1.2.3.4.5", "1..2",    "1.2.3.4 x", "1.2.3.4x", "4294967296",     "1.16777215",
                                    "01.2.3.4",  "1.2.3.", "0.0.0.0",   "1.2.3.1000", "255.255.255.255"};
static char buffer[20] = "####";
static int ends[2], one = 1;
static struct sockaddr address;
static socklen_t size = 1;

#define WITH_PAIR see(socketpair(AF_UNIX, SOCK_DGRAM, 0, ends)),
static void see_sign(long value) { see(value < 0); }

static void cases(void) {
  CASE SEE(socket, -1, 0, 0), SEE_AS(see_sign, socket, AF_UNIX, SOCK_STREAM, 0), SEE(socketpair, -1, 0, 0, ends);
  CASE SEE(bind, -1, &address, 2), SEE(connect, 99, &address, 2), SEE(listen, 99, 1), SEE(shutdown, -1, 0);
  CASE SEE(accept, 99, &address, &size), SEE(accept4, -1, 0, 0, 0), see(size);
  CASE WITH_PAIR SEE(setsockopt, ends[0], SOL_SOCKET, SO_REUSEADDR, &one, sizeof one), SEE(shutdown, ends[0], 2);
  CASE WITH_PAIR SEE(getsockopt, ends[0], SOL_SOCKET, SO_TYPE, buffer, &size), see(size), see_bytes(buffer, 2);
  CASE WITH_PAIR SEE(getsockname, ends[0], &address, &size), see(size), see_bytes(&address, 2);
  CASE WITH_PAIR SEE(getpeername, ends[0], &address, &size), see(size), see_bytes(&address, 2);
  CASE WITH_PAIR SEE(send, ends[0], "ab", 2, 0), SEE(recv, ends[1], buffer, 4, 0), see_bytes(buffer, 3);
  CASE WITH_PAIR SEE(send, ends[0], "abc", 3, 0), SEE(recv, ends[1], buffer, 1, MSG_TRUNC), see_bytes(buffer, 2);
  CASE WITH_PAIR SEE(sendto, ends[0], "a", 1, 0, 0, 0), SEE(recvfrom, ends[1], buffer, 4, 0, &address, &size), see(size);
  CASE WITH_PAIR SEE(recv, ends[1], buffer, 4, MSG_DONTWAIT), SEE(send, -1, buffer, 1, 0);
  CASE EACH(i, texts) SEE(inet_addr, texts[i]), SEE(inet_aton, texts[i], (void *)buffer), see_bytes(buffer, 4);
  CASE EACH(i, texts) SEE(inet_pton, AF_INET, texts[i], buffer), see_bytes(buffer, 5);
  CASE SEE(inet_pton, 99, "1", buffer), SEE(inet_pton, AF_INET6, "x", buffer);
  CASE for (int n = 10; n < 14; n++) SEE_IN(buffer, inet_ntop, AF_INET, "\1\0\12\377", buffer, n), see_bytes(buffer, 12);
  CASE SEE_IN(buffer, inet_ntop, 99, buffer, buffer, 9), SEE_IN(buffer, inet_ntop, AF_INET6, &address, buffer, 9);
  struct in_addr host = {0x0164ff00};
  CASE see_bytes(inet_ntoa(host), 12);
}
