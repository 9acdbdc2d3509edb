// SPDX-License-Identifier: Apache-2.0
// Models of <sys/socket.h>, with the constants of Linux.

// An address of AF_INET, which is 2, has 16 bytes, and one of AF_INET6, which is 10, has 28. The types
// SOCK_DGRAM and SOCK_RAW are 2 and 3; flags lie above the fourth bit. Only SOCK_STREAM (1) has no messages.
int socket(int domain, int type, int protocol) {
  if (__status()) return -1;
  unsigned entry = !__is_glibc() ? 4 : domain == 2 ? 16 : domain == 10 ? 28 : 4;
  int file = __descriptor((type & 15) == 1 ? entry : entry + 128);
  __set_socket_state(file, (type & 15) == 2 || (type & 15) == 3 ? 2 : 1);
  return file;
}

int socketpair(int domain, int type, int protocol, int *ends) { return pipe(ends); }

// Rejects a counterexample if the program has opened a descriptor by a path, which gives no socket.
void __expect_socket(int file) {
  unsigned entry = __descriptor_entry(file);
  if (entry >= 1 && entry <= 3) __over_approximate("whether an opened file is a socket");
}

// The result of a call on a socket that returns 0 unless it fails.
int __status_of_socket(int file) {
  if (__status_of(file)) return -1;
  __expect_socket(file);
  return 0;
}

int bind(int file, const void *address, uint32_t size) {
  __touch(address, size);
  return __status_of_socket(file);
}

int connect(int file, const void *address, uint32_t size) {
  __touch(address, size);
  if (__status_of_socket(file)) return -1;
  if (__socket_state(file) == 3) __over_approximate("whether a socket that listens can connect");
  __set_socket_state(file, 0);
  return 0;
}

int listen(int file, int backlog) {
  if (__status_of_socket(file)) return -1;
  unsigned state = __socket_state(file);
  if (__descriptor_entry(file) && state != 1 && state != 3) __over_approximate("whether a socket can listen");
  __set_socket_state(file, 3);
  return 0;
}

int shutdown(int file, int how) {
  if (__status_of_socket(file)) return -1;
  if (__socket_state(file) != 3) __expect_peer(file);
  return 0;
}

int setsockopt(int file, int level, int name, const void *value, uint32_t size) { return __status_of_socket(file); }

// In a counterexample, an address starts with the family of its socket.
void __store_family(char *address, uint16_t family) {
  if (*__descriptors_changed() && __is_unusual()) {
    __over_approximate("whether an address has the family of its socket");
    return;
  }
  address[0] = ((char *)&family)[0];
  address[1] = ((char *)&family)[1];
}

// Stores the beginning of an address, and its whole size. No address is longer than 128 bytes.
// The size is `known` if that exceeds 4.
void __store_address(char *address, uint32_t *size, unsigned known) {
  if (!address) return;
  uint32_t room = *size, length = __VERIFIER_nondet_uchar();
  if (length > 128) length = 128;
  if (known > 4 && (length == known || !*__descriptors_changed())) length = known;
  else if (known > 4) __over_approximate("which descriptors are open");
  for (uint32_t i = 0; i < length && i < room; i++) address[i] = __VERIFIER_nondet_char();
  // The family says how much of the address the program may use.
  if (known > 4 && length >= 2 && room >= 2) __store_family(address, known == 16 ? 2 : 10);
  *size = length;
}

// An inherited socket may listen from the start.
int accept(int file, void *address, uint32_t *size) {
  if (__status_of(file)) return -1;
  unsigned known = __descriptor_entry(file);
  if (known && __socket_state(file) != 3) __over_approximate("whether a socket listens");
  __store_address(address, size, known);
  unsigned mark = __mark_of_messages(file);
  return __descriptor((known > 4 ? known : 4) + mark);
}

int accept4(int file, void *address, uint32_t *size, int flags) { return accept(file, address, size); }

int getsockname(int file, void *address, uint32_t *size) {
  if (__status_of_socket(file)) return -1;
  __store_address(address, size, __descriptor_entry(file));
  IF_USED(bind) if (__descriptor_entry(file)) __over_approximate("whether a socket has the address that the program has given it");
  return 0;
}

int getpeername(int file, void *address, uint32_t *size) {
  if (__status_of_socket(file)) return -1;
  __store_address(address, size, __descriptor_entry(file));
  __expect_peer(file);
  IF_USED(connect) if (__descriptor_entry(file)) __over_approximate("whether a socket has the peer that the program has given it");
  return 0;
}

// Whether an option may yield the length that it needs, even if that exceeds the room. At SOL_SOCKET
// these are SO_GET_FILTER, SO_PEERSEC and SO_PEERGROUPS.
_Bool __may_need_room(int level, int name) { return level != 1 || name == 26 || name == 31 || name == 59; }

// Only the pending error, SO_ERROR (4) at SOL_SOCKET (1), is an input. Other options follow from the
// system's defaults and from what the program has set.
int getsockopt(int file, int level, int name, void *value, uint32_t *size) {
  if (__may_need_room(level, name) && __is_unusual()) {
    __over_approximate("result of 'getsockopt' in its length");
    for (uint32_t i = 0, room = *size; i < room; i++) ((char *)value)[i] = __VERIFIER_nondet_char();
    *size = __VERIFIER_nondet_u32();
    return __status();
  }
  if (__status_of_socket(file)) return -1;
  uint32_t room = *size, length = __VERIFIER_nondet_u32();
  if (length == 0 || length > room) length = room;
  if (length > 0 && __VERIFIER_nondet_bool()) {
    __over_approximate("whether the value of a socket option is empty");
    length = 0;
  } else if (room > 4 || length != room) {
    // Most options are an `int`, which is cut to fit.
    __over_approximate("result of 'getsockopt' in its length");
  }
  if (level == 1 && name == 4 && length == sizeof(int)) {
    int error = __VERIFIER_nondet_int();
    if (error < 0 || error > 133) __over_approximate("result of 'getsockopt' that is no error number");
    for (uint32_t i = 0; i < sizeof error; i++) ((char *)value)[i] = ((char *)&error)[i];
  } else if (length > 0) {
    __over_approximate("result of 'getsockopt' in the value of the option");
    for (uint32_t i = 0; i < length; i++) ((char *)value)[i] = __VERIFIER_nondet_char();
  }
  *size = length;
  return 0;
}

// With MSG_TRUNC the result is the length of the whole datagram. MSG_PEEK is 2.
ssize_t recv(int file, void *buffer, size_t count, int flags) {
  // Under MSG_TRUNC, TCP discards the bytes and needs no buffer. Other sockets fail without one.
  if (flags & 0x20 && !buffer && count > 0) {
    __over_approximate("result of 'recv' without a buffer");
    count = 0;
  }
  ssize_t length = __receive(file, buffer, count);
  if (length >= 0) __expect_socket(file);
  if (length > 0 && flags & 2) *__has_peeked() = 1;
  IF_USED(fdopen stdin getchar scanf) __expect_new_bytes();
  if (!(flags & 0x20) || length < 0 || length < count) return length;
  size_t whole = __VERIFIER_nondet_size_t() & ~0u >> 1;
  __expect_length(file, whole);
  return whole > count ? whole : count;
}

ssize_t recvfrom(int file, void *buffer, size_t count, int flags, void *address, uint32_t *size) {
  ssize_t length = recv(file, buffer, count, flags);
  if (length < 0) return length;
  unsigned known = __descriptor_entry(file);
  if (address && known > 4 && __VERIFIER_nondet_bool()) {
    __over_approximate("whether 'recvfrom' stores the address of the sender");
    known = 0;
  }
  __store_address(address, size, known);
  return length;
}

ssize_t send(int file, const void *buffer, size_t count, int flags) { return sendto(file, buffer, count, flags, 0, 0); }

ssize_t sendto(int file, const void *buffer, size_t count, int flags, const void *address, uint32_t size) {
  ssize_t length = __transmit(file, buffer, count, address);
  if (length >= 0) __expect_socket(file);
  return length;
}
