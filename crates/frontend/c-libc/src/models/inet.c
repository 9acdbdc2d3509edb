// SPDX-License-Identifier: Apache-2.0
// Models of <arpa/inet.h>.

uint32_t htonl(uint32_t x) { return __is_big_endian() ? x : __builtin_bswap32(x); }

uint32_t ntohl(uint32_t x) { return __is_big_endian() ? x : __builtin_bswap32(x); }

uint16_t htons(uint16_t x) { return __is_big_endian() ? x : __builtin_bswap16(x); }

uint16_t ntohs(uint16_t x) { return __is_big_endian() ? x : __builtin_bswap16(x); }

// Parses up to four numbers in C's notation, separated by dots, of which the last fills the remaining
// bytes. Returns the address in the host's byte order, or -1. glibc leaves `errno` as it is.
int64_t __internet_address(const char *text) {
  uint32_t address = 0;
  for (int part = 0; part < 4; part++) {
    if (!isdigit((unsigned char)*text)) return -1;
    unsigned base = *text == '0' ? 8 : 10;
    if (base == 8 && (text[1] | 32) == 'x' && __digit(text[2]) < 16) base = 16;
    if (base == 8 && (text[1] | 32) == 'b' && __digit(text[2]) < 2 && __accepts_binary_prefix()) base = 2;
    const char *end = base == 16 || base == 2 ? text + 2 : text;
    unsigned long long number = 0;
    for (; *end && __digit(*end) < base; end++) {
      if (number <= 0xffffffff) number = number * base + __digit(*end);
    }
    if (!__is_glibc() && number > 0xffffffff) __clobber_errno();
    if (*end != '.') {
      _Bool is_valid = (!*end || *end == ' ' || (*end >= '\t' && *end <= '\r')) && number <= 0xffffffff >> 8 * part;
      return is_valid ? (int64_t)(address | number) : -1;
    }
    if (number > 255) return -1;
    address |= number << (24 - 8 * part);
    text = end + 1;
  }
  return -1;
}

uint32_t inet_addr(const char *text) { return htonl(__internet_address(text)); }

int inet_aton(const char *text, void *result) {
  int64_t address = __internet_address(text);
  if (address >= 0 && result) *(uint32_t *)result = htonl(address);
  return address >= 0;
}

// AF_INET is 2. Addresses of AF_INET6, which is 10, are over-approximated.
int inet_pton(int family, const char *text, void *result) {
  unsigned char *bytes = result;
  if (family == 10) {
    if (!strlen(text) || __unmodelled_bool()) return 0;
    for (int i = 0; i < 16; i++) bytes[i] = __unmodelled_uchar();
    return 1;
  }
  if (family != 2) {
    __set_errno(97); // EAFNOSUPPORT
    return -1;
  }
  uint32_t address = 0;
  for (int part = 0; part < 4; part++) {
    unsigned number = 0, digits = 0;
    for (; digits < 3 && *text >= '0' && *text <= '9'; digits++) {
      if (digits > 0 && number == 0) return 0;
      number = 10 * number + (*text - '0');
      text++;
    }
    if (digits == 0 || number > 255 || *text != (part < 3 ? '.' : 0)) return 0;
    if (part < 3) text++;
    address = address << 8 | number;
  }
  for (int i = 0; i < 4; i++) bytes[i] = address >> (24 - 8 * i);
  return 1;
}

// Writes an address of AF_INET into 16 bytes, and returns the length.
size_t __print_address(char *text, const unsigned char *bytes) {
  size_t at = 0;
  for (int i = 0; i < 4; i++) {
    if (i > 0) text[at++] = '.';
    if (bytes[i] >= 100) text[at++] = '0' + bytes[i] / 100;
    if (bytes[i] >= 10) text[at++] = '0' + bytes[i] / 10 % 10;
    text[at++] = '0' + bytes[i] % 10;
  }
  text[at] = 0;
  return at;
}

const char *inet_ntop(int family, const void *address, char *text, uint32_t size) {
  if (family != 2 && family != 10) {
    __set_errno(97); // EAFNOSUPPORT
    return 0;
  }
  char whole[46];
  size_t length = 0;
  if (family == 2) {
    length = __print_address(whole, address);
  } else {
    __check_read(address, 16);
    do whole[length++] = __unmodelled_char();
    while (length < 45 && __unmodelled_bool());
  }
  if (length >= size) {
    __set_errno(28); // ENOSPC
    return 0;
  }
  for (size_t i = 0; i < length; i++) text[i] = whole[i];
  text[length] = 0;
  return text;
}

// glibc has a buffer for each thread.
char *inet_ntoa(struct in_addr address) {
  static _Thread_local char text[16];
  uint32_t bytes = address.s_addr;
  __print_address(text, (const unsigned char *)&bytes);
  return text;
}
