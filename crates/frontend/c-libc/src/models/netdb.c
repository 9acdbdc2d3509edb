// SPDX-License-Identifier: Apache-2.0
// Models of `getaddrinfo` and `freeaddrinfo`. They give the shape of the list of results. Its length and
// the addresses are not modelled, so no counterexample passes a call.

void __fill_socket_type(struct addrinfo *result) {
  result->ai_flags = __unmodelled_int();
  result->ai_socktype = __unmodelled_int();
  result->ai_protocol = __unmodelled_int();
}

// A result with an address of the wanted `family`. glibc puts both into one block, so the address ends
// with the result even if the program changes `ai_addr`. A pointer after the result remembers it for that.
struct addrinfo *__new_address(int family, struct addrinfo *next) {
  if (family != 2 && family != 10) family = __unmodelled_bool() ? 2 : 10;
  size_t length = family == 2 ? 16 : 28;
  struct addrinfo *result = __new_block(sizeof *result + sizeof(void *), sizeof(void *));
  char *address = __new_storage(length, sizeof(void *));
  *(char **)(result + 1) = address;
  __fill_socket_type(result);
  result->ai_family = family;
  result->ai_addrlen = length;
  result->ai_addr = address;
  result->ai_canonname = 0;
  result->ai_next = (char *)next;
  return result;
}

// The families are AF_UNSPEC (0), AF_INET (2) and AF_INET6 (10). The flag AI_CANONNAME is 2.
int getaddrinfo(const char *host, const char *service, const struct addrinfo *hints, struct addrinfo **list) {
  __over_approximate("result of 'getaddrinfo'");
  __clobber_errno();
  int error = __unmodelled_int();
  if (error) return error;
  int family = hints ? hints->ai_family : 0;
  struct addrinfo *rest = 0;
  while (__unmodelled_bool()) rest = __new_address(family, rest);
  struct addrinfo *first = __new_address(family, rest);
  if (hints && hints->ai_flags & 2 && __unmodelled_bool()) first->ai_canonname = __allocated_name();
  *list = first;
  return 0;
}

void __free_address(struct addrinfo *result) {
  __end_block(result->ai_canonname);
  __end_storage(*(char **)(result + 1));
  __end_block(result);
}

// The first result comes apart from the loop, which lets proofs see that only the list owns the others.
void freeaddrinfo(struct addrinfo *list) {
  if (!list) return;
  __over_approximate("result of 'getaddrinfo'");
  for (struct addrinfo *next; (next = (void *)list->ai_next);) {
    list->ai_next = next->ai_next;
    __free_address(next);
  }
  __free_address(list);
}
