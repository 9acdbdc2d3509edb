// SPDX-License-Identifier: Apache-2.0
// Models of <arpa/inet.h>.

uint32_t htonl(uint32_t x) { return __is_big_endian() ? x : __builtin_bswap32(x); }

uint32_t ntohl(uint32_t x) { return __is_big_endian() ? x : __builtin_bswap32(x); }

uint16_t htons(uint16_t x) { return __is_big_endian() ? x : __builtin_bswap16(x); }

uint16_t ntohs(uint16_t x) { return __is_big_endian() ? x : __builtin_bswap16(x); }
