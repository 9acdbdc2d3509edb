#include <cpuid.h>
#include <stdio.h>

#define RUN(type, code) { \
    type result = a; \
    __asm__(code : "+&r"(result) : "c"((type)b) : "cc"); \
    printf("%s: %lx\n", code, (unsigned long)result); \
  }
#define WIDE(code) RUN(unsigned short, code) RUN(int, code) RUN(long, code)
#define ALL(code) RUN(unsigned char, code) WIDE(code)
#define IF(condition) WIDE("cmp %1, %0; cmov" condition " %1, %0") RUN(char, "test %1, %0; set" condition " %0")

static void compute(unsigned long a, unsigned long b) {
  ALL("add %1, %0; not %0") ALL("sub %1, %0; neg %0") ALL("and $-3, %0; or %1, %0") ALL("xor %0, %0; xor %1, %0")
  ALL("shl %%cl, %0") ALL("shr %b1, %0") ALL("sar %%cl, %0") ALL("rol %%cl, %0") ALL("ror $3, %0")
  RUN(int, "bswapl %0") RUN(long, ".p2align 4; bswap %0") RUN(long, "movl %k1, %k0")
  WIDE("or $4, %0; bsf %0, %0") WIDE("or $4, %0; bsr %0, %0")
  IF("a") IF("ae") IF("b") IF("be") IF("l") IF("le") IF("g") IF("nge") IF("e") IF("nz")
  __asm__("mulq %3" : "=a"(a), "=d"(b) : "0"(a), "rm"(b));
  __asm__("xchg %0, %1" : "+r"(a), "+r"(b));
  printf("%lx %lx %d %d\n", a, b, __builtin_clrsb(a), __builtin_clrsbl(b));
}

int main(void) {
  static const unsigned long values[] = {0, 1, 33, -1, 0x8000000080008080, 0x0123456789abcdef};
  for (int i = 0; i < 36; i++) compute(values[i / 6], values[i % 6]);

  unsigned a, b, c, d, state = 3;
  if (!__get_cpuid(1, &a, &b, &c, &d)) return 1;
  if (c & bit_OSXSAVE) __asm__("xgetbv" : "=a"(state) : "c"(0) : "edx");
  __builtin_cpu_init();
  printf("%x %u %d\n", d & (bit_SSE2 | bit_CMOV), state & 3, !__builtin_cpu_supports("sse2"));

  __asm__("# Two dialects\n\t{subl %1, %0|sub %0, %1}" : "+r"(a) : "r"(a - 7));
  printf("%u\n", a);

  unsigned short control;
  __asm__ volatile("fnstcw %0" : "=m"(control));
  __asm__ volatile("fldcw %0" : : "m"(control));
  printf("%x\n", control);

  const char *text = "first";
  __asm__("cmp %1, %2; cmova %3, %0" : "+r"(text) : "r"(0), "r"(state), "r"("second"));
  puts(__builtin_assume_aligned(text, 1));
}
