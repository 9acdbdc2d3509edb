// SPDX-License-Identifier: Apache-2.0
// Models of GCC's bit-manipulation builtins.

uint16_t __builtin_bswap16(uint16_t x) { return x << 8 | x >> 8; }

uint32_t __builtin_bswap32(uint32_t x) {
  return x << 24 | (x & 0xff00) << 8 | (x >> 8 & 0xff00) | x >> 24;
}

uint64_t __builtin_bswap64(uint64_t x) {
  return (uint64_t)__builtin_bswap32(x) << 32 | __builtin_bswap32(x >> 32);
}

__uint128_t __builtin_bswap128(__uint128_t x) {
  return (__uint128_t)__builtin_bswap64(x) << 64 | __builtin_bswap64(x >> 64);
}

int __builtin_popcountll(unsigned long long x) {
  x = x - (x >> 1 & 0x5555555555555555);
  x = (x & 0x3333333333333333) + (x >> 2 & 0x3333333333333333);
  x = (x + (x >> 4)) & 0x0f0f0f0f0f0f0f0f;
  return x * 0x0101010101010101 >> 56;
}

int __builtin_popcountl(unsigned long x) { return __builtin_popcountll(x); }

int __builtin_popcount(unsigned x) { return __builtin_popcountll(x); }

int __builtin_parityll(unsigned long long x) { return __builtin_popcountll(x) & 1; }

int __builtin_parityl(unsigned long x) { return __builtin_popcountll(x) & 1; }

int __builtin_parity(unsigned x) { return __builtin_popcountll(x) & 1; }

int __builtin_ffsll(long long x) { return x ? __builtin_popcountll((x & -(unsigned long long)x) - 1) + 1 : 0; }

int __builtin_ffsl(long x) { return __builtin_ffsll(x); }

int __builtin_ffs(int x) { return __builtin_ffsll(x); }

int __builtin_ctzll(unsigned long long x) { return __bits(x, x ? __builtin_popcountll((x & -x) - 1) : 64, 64); }

int __builtin_ctzl(unsigned long x) { return __builtin_ctzll(x); }

int __builtin_ctz(unsigned x) { return __builtin_ctzll(x); }

int __builtin_clzll(unsigned long long x) {
  unsigned long long y = x;
  y |= y >> 1;
  y |= y >> 2;
  y |= y >> 4;
  y |= y >> 8;
  y |= y >> 16;
  y |= y >> 32;
  return __bits(x, 64 - __builtin_popcountll(y), 64);
}

int __builtin_clzl(unsigned long x) { return __builtin_clzll(x) - (64 - 8 * (int)sizeof(long)); }

int __builtin_clz(unsigned x) { return __builtin_clzll(x) - (64 - 8 * (int)sizeof(int)); }

int __builtin_clrsbll(long long x) { return x == 0 || x == -1 ? 63 : __builtin_clzll(x < 0 ? ~x : x) - 1; }

int __builtin_clrsbl(long x) { return __builtin_clrsbll(x) - (64 - 8 * (int)sizeof(long)); }

int __builtin_clrsb(int x) { return __builtin_clrsbll(x) - (64 - 8 * (int)sizeof(int)); }

// The number of leading or trailing zeros of 0 is undefined, and so is the shift.
static int __bits(unsigned long long x, int count, int width) { return x ? count : 1 << (width + count); }

// Identifies the thread as the owner of a lock. It changes in the child of `fork`.
int *__thread_number(void) {
  static _Thread_local int number = 1;
  return &number;
}

// No other thread will release the lock.
void __wait_forever(void) {
  __deadlock();
  for (;;) continue;
}
