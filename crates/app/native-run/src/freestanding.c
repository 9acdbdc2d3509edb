// SPDX-License-Identifier: Apache-2.0
// A minimal runtime for bare-metal programs under qemu-user, and for hosts without a 32-bit C
// library: start-up, exit, memory and arithmetic helpers.
// All definitions are weak, so those of the program or of its counterexample come first.

typedef __SIZE_TYPE__ size_t;
typedef unsigned long long u64;
typedef long long s64;

#define WEAK __attribute__((weak))

// The entry passes the stack pointer to `begin`, and `leave` is the system call exit.
__attribute__((noreturn)) void __cpa_leave(int code);
#if defined __i386__
__asm__(".text\n.globl _start\n_start: mov %esp, %eax\n and $-16, %esp\n sub $12, %esp\n push %eax\n call begin\n"
        "__cpa_leave: mov 4(%esp), %ebx\n mov $1, %eax\n int $0x80\n");
#elif defined __arm__
__attribute__((naked)) void _start(void) { __asm__("mov r0, sp\n bl begin"); }
__attribute__((naked)) void __cpa_leave(int code) { __asm__("mov r7, #1\n svc #0"); }
#elif defined __aarch64__
__asm__(".text\n.globl _start\n_start: mov x0, sp\n bl begin\n__cpa_leave: mov x8, #93\n svc #0\n");
#elif defined __riscv
__asm__(".text\n.globl _start\n_start:\n.option push\n.option norelax\n la gp, __global_pointer$\n.option pop\n"
        " mv a0, sp\n call begin\n__cpa_leave: li a7, 93\n ecall\n");
#else
#error "there is no start-up code for this processor"
#endif

WEAK void _exit(int code) { __cpa_leave(code); }
WEAK void exit(int code) { _exit(code); }
WEAK void _Exit(int code) { _exit(code); }
WEAK void abort(void) { _exit(134); }
WEAK void __assert_fail() { abort(); }
WEAK void __assert_func() { abort(); }
WEAK void __stack_chk_fail(void) { abort(); }

extern int main();
__attribute__((used)) static void begin(long *stack) {
  int count = stack[0];
  char **arguments = (char **)(stack + 1);
  _exit(main(count, arguments, arguments + count + 1));
}

WEAK void *memset(void *to, int value, size_t count) {
  for (size_t i = 0; i < count; i++) ((volatile unsigned char *)to)[i] = value;
  return to;
}
WEAK void *memmove(void *to, const void *from, size_t count) {
  volatile unsigned char *a = to;
  const unsigned char *b = from;
  if (a < b) for (size_t i = 0; i < count; i++) a[i] = b[i];
  else for (size_t i = count; i > 0; i--) a[i - 1] = b[i - 1];
  return to;
}
WEAK void *memcpy(void *to, const void *from, size_t count) { return memmove(to, from, count); }

// A bump allocator of zeroed memory. Each block is preceded by its size.
static char heap[1 << 28] __attribute__((aligned(16)));
static size_t used;
WEAK void *malloc(size_t size) {
  if (size > (size_t)-1 / 2) return 0;
  size_t room = (size + 31) & ~(size_t)15;
  if (room > sizeof heap - used) abort();
  char *block = heap + used + 16;
  ((size_t *)block)[-1] = size;
  used += room;
  return block;
}
WEAK void free(void *block) { }
WEAK void *calloc(size_t count, size_t size) { return __builtin_mul_overflow(count, size, &size) ? 0 : malloc(size); }
WEAK void *realloc(void *old, size_t size) {
  void *block = old != 0 && size == 0 ? 0 : malloc(size);
  if (old != 0 && block != 0) memmove(block, old, ((size_t *)old)[-1] < size ? ((size_t *)old)[-1] : size);
  return block;
}

// Output goes nowhere.
WEAK int printf() { return 0; }
WEAK int fprintf() { return 0; }
WEAK int puts() { return 0; }
WEAK int putchar(int c) { return c; }
WEAK int fflush() { return 0; }
WEAK void perror() { }
WEAK void *stdin = &stdin, *stdout = &stdout, *stderr = &stderr;
WEAK int *__errno_location(void) {
  static int value;
  return &value;
}

// Elsewhere libgcc has these.
#ifdef __i386__
static u64 divide(u64 a, u64 b, u64 *rest) {
  u64 quotient = 0, r = 0;
  for (int i = 63; i >= 0; i--) {
    int carry = r >> 63;
    r = r << 1 | (a >> i & 1);
    if (carry || r >= b) {
      r -= b;
      quotient |= 1ull << i;
    }
  }
  if (rest) *rest = r;
  return quotient;
}
static u64 magnitude(s64 a) { return a < 0 ? -(u64)a : (u64)a; }
WEAK u64 __udivdi3(u64 a, u64 b) { return divide(a, b, 0); }
WEAK u64 __umoddi3(u64 a, u64 b) {
  u64 rest;
  divide(a, b, &rest);
  return rest;
}
WEAK s64 __divdi3(s64 a, s64 b) {
  u64 quotient = divide(magnitude(a), magnitude(b), 0);
  return (a < 0) != (b < 0) ? -quotient : quotient;
}
WEAK s64 __moddi3(s64 a, s64 b) {
  u64 rest;
  divide(magnitude(a), magnitude(b), &rest);
  return a < 0 ? -rest : rest;
}
WEAK u64 __udivmoddi4(u64 a, u64 b, u64 *rest) { return divide(a, b, rest); }
WEAK s64 __divmoddi4(s64 a, s64 b, s64 *rest) {
  *rest = __moddi3(a, b);
  return __divdi3(a, b);
}
WEAK u64 __fixunsdfdi(double value) {
  return value < 9223372036854775808.0 ? (u64)(s64)value : (u64)(s64)(value - 9223372036854775808.0) + (1ull << 63);
}
WEAK u64 __fixunssfdi(float value) { return __fixunsdfdi(value); }
#endif
