// SPDX-License-Identifier: Apache-2.0
#include "observe.h"
#include <netdb.h>

static struct addrinfo hints = {.ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_STREAM}, *list;

static void see_list(int error) {
  see(error);
  if (error) return;
  see(list->ai_family), see(list->ai_addrlen), see(!list->ai_canonname), see(!list->ai_next);
  CALL(freeaddrinfo, list);
}

static void cases(void) {
  CASE see_list(CALL(getaddrinfo, "no number", "80", &hints, &list)), see(!list);
  CASE see_list(CALL(getaddrinfo, "127.0.0.1", "80", &hints, &list));
  CASE hints.ai_family = AF_INET6, see_list(CALL(getaddrinfo, "::1", "80", &hints, &list));
}
