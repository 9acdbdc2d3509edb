/* SPDX-License-Identifier: Apache-2.0 */
/* <cpa.h>: the vocabulary of proof harnesses. `cpa-verify --print-header` prints it. */
#ifndef CPA_H
#define CPA_H

#include <stdlib.h>

/* Discards the executions in which the condition is false. Outside a harness, prefer cpa_assert.
   A normal build only evaluates the condition, unless it is linked with a counterexample. */
#if defined __CPA_VERIFY__
void __VERIFIER_assume(int);
#define cpa_assume(condition) __VERIFIER_assume(!!(condition))
#elif defined CPA_FUZZ
#include <setjmp.h>
__attribute__((__weak__)) jmp_buf cpa_discarded_;
#define cpa_assume(condition) ((condition) ? (void)0 : longjmp(cpa_discarded_, 1))
#elif defined __GNUC__ && defined __ELF__
void __VERIFIER_assume(int) __attribute__((__weak__));
#define cpa_assume(condition) ((condition) || !__VERIFIER_assume ? (void)0 : __VERIFIER_assume(0))
#else
#define cpa_assume(condition) ((void)(condition))
#endif

/* A check that NDEBUG does not disable. */
#if defined __CPA_VERIFY__ || defined __GLIBC__
void __assert_fail(const char *, const char *, unsigned, const char *) __attribute__((__noreturn__));
#define cpa_assert(condition) \
  ((condition) ? (void)0 : __assert_fail(#condition, __FILE__, __LINE__, __func__))
#else
#define cpa_assert(condition) ((condition) ? (void)0 : abort())
#endif

/* The bytes from a pointer to the end of its object. A normal build does not know them and takes
   the greatest size, so use this only as an upper bound: cpa_assert(n <= cpa_bytes_left(p)). */
#ifdef __CPA_VERIFY__
#define cpa_bytes_left(pointer) (__CPROVER_OBJECT_SIZE(pointer) - __CPROVER_POINTER_OFFSET(pointer))
#else
#define cpa_bytes_left(pointer) ((void)(pointer), (size_t)-1)
#endif

/* Coverage goals and contracts. Any other compiler sees nothing of them. */
#ifdef __CPA_VERIFY__
#define cpa_cover(condition) __CPROVER_cover(!!(condition))
#define cpa_requires(...) __CPROVER_requires(__VA_ARGS__)
#define cpa_ensures(...) __CPROVER_ensures(__VA_ARGS__)
#define cpa_assigns(...) __CPROVER_assigns(__VA_ARGS__)
#define cpa_frees(...) __CPROVER_frees(__VA_ARGS__)
#define cpa_invariant(...) __CPROVER_loop_invariant(__VA_ARGS__)
#define cpa_decreases(...) __CPROVER_decreases(__VA_ARGS__)
#define cpa_result __CPROVER_return_value
#define cpa_old(value) __CPROVER_old(value)
#define cpa_loop_entry(value) __CPROVER_loop_entry(value)
#define cpa_is_fresh(pointer, size) __CPROVER_is_fresh(pointer, size)
#define cpa_bytes(pointer, size) __CPROVER_object_upto(pointer, size)
#define cpa_object(pointer) __CPROVER_object_whole(pointer)
#define cpa_is_allocated(pointer, size) \
  (__CPROVER_rw_ok(pointer, size) && __CPROVER_DYNAMIC_OBJECT(pointer) && __CPROVER_POINTER_OFFSET(pointer) == 0)
#define cpa_type_invariant(type, name, ...) cpa_numbered_(__COUNTER__, type *name, __VA_ARGS__)
#define cpa_global_invariant(...) cpa_numbered_(__COUNTER__, void, __VA_ARGS__)
#define cpa_numbered_(number, ...) cpa_declare_invariant_(number, __VA_ARGS__)
#define cpa_declare_invariant_(number, parameter, ...) \
  void __CPROVER_type_invariant_##number(parameter) __CPROVER_requires(__VA_ARGS__);
#define cpa_is_kept(pointer) __CPROVER_is_kept(pointer)
#define cpa_protocol(...) cpa_numbered_protocol_(__COUNTER__, __VA_ARGS__)
#define cpa_numbered_protocol_(number, ...) cpa_declare_protocol_(number, #__VA_ARGS__)
#define cpa_declare_protocol_(number, text) static const char __CPROVER_protocol_##number[] = text;
#define cpa_from_(from) ((from) < 0 ? (__cpa_unsupported("quantifier with a negative index"), (size_t)0) : (size_t)(from))
#define cpa_to_(to) ((to) < 0 ? (size_t)0 : (size_t)(to))
#define cpa_forall(i, from, to, holds) __CPROVER_forall { size_t i; (cpa_from_(from) <= i && i < cpa_to_(to)) ==> (holds) }
#define cpa_exists(i, from, to, holds) __CPROVER_exists { size_t i; cpa_from_(from) <= i && i < cpa_to_(to) && (holds) }
#else
#define cpa_cover(condition) ((void)0)
#define cpa_requires(...)
#define cpa_ensures(...)
#define cpa_assigns(...)
#define cpa_frees(...)
#define cpa_invariant(...)
#define cpa_decreases(...)
#define cpa_type_invariant(...)
#define cpa_global_invariant(...)
#define cpa_protocol(...)
#endif

/* CPA_STATIC(list_c, grow) names the static function grow of list.c. Declare it before use. */
#define CPA_STATIC(file, name) __CPROVER_file_local_##file##_##name

/* Each call returns any value of its type. */
_Bool __VERIFIER_nondet_bool(void);
#define cpa_nondet_bool() __VERIFIER_nondet_bool()
char __VERIFIER_nondet_char(void);
#define cpa_nondet_char() __VERIFIER_nondet_char()
unsigned char __VERIFIER_nondet_uchar(void);
#define cpa_nondet_uchar() __VERIFIER_nondet_uchar()
short __VERIFIER_nondet_short(void);
#define cpa_nondet_short() __VERIFIER_nondet_short()
unsigned short __VERIFIER_nondet_ushort(void);
#define cpa_nondet_ushort() __VERIFIER_nondet_ushort()
int __VERIFIER_nondet_int(void);
#define cpa_nondet_int() __VERIFIER_nondet_int()
unsigned int __VERIFIER_nondet_uint(void);
#define cpa_nondet_uint() __VERIFIER_nondet_uint()
long __VERIFIER_nondet_long(void);
#define cpa_nondet_long() __VERIFIER_nondet_long()
unsigned long __VERIFIER_nondet_ulong(void);
#define cpa_nondet_ulong() __VERIFIER_nondet_ulong()
long long __VERIFIER_nondet_longlong(void);
#define cpa_nondet_longlong() __VERIFIER_nondet_longlong()
unsigned long long __VERIFIER_nondet_ulonglong(void);
#define cpa_nondet_ulonglong() __VERIFIER_nondet_ulonglong()
size_t __VERIFIER_nondet_size_t(void);
#define cpa_nondet_size_t() __VERIFIER_nondet_size_t()
float __VERIFIER_nondet_float(void);
#define cpa_nondet_float() __VERIFIER_nondet_float()
double __VERIFIER_nondet_double(void);
#define cpa_nondet_double() __VERIFIER_nondet_double()

/* Gives the bytes of an object any values. */
static __inline__ void cpa_make_symbolic(void *object, size_t size) {
  size_t i;
  for (i = 0; i < size; i++) ((unsigned char *)object)[i] = cpa_nondet_uchar();
}

/* A heap object of exactly `size` bytes with any values; never null. */
static __inline__ void *cpa_nondet_buffer(size_t size) {
  void *buffer = malloc(size);
  cpa_assume(buffer);
  cpa_make_symbolic(buffer, size);
  return buffer;
}

/* Any string of at most `max_length` characters, in a heap object that ends with its terminator. */
static __inline__ char *cpa_nondet_string(size_t max_length) {
  size_t i, length = cpa_nondet_size_t();
  char *string;
  cpa_assume(length <= max_length && length < (size_t)__PTRDIFF_MAX__);
  string = (char *)malloc(length + 1);
  cpa_assume(string);
  for (i = 0; i < length; i++) {
    char character = cpa_nondet_char();
    cpa_assume(character);
    string[i] = character;
  }
  string[length] = 0;
  return string;
}

/* With -DCPA_FUZZ, a harness or driver with `int main(void)` is a fuzz target for libFuzzer or AFL++.
   The choices are taken from the fuzzer's input, and are 0 after its end. */
#if defined CPA_FUZZ && !defined __CPA_VERIFY__
__attribute__((__weak__)) const unsigned char *cpa_next_, *cpa_end_;
static unsigned char cpa_byte_(void) { return cpa_next_ < cpa_end_ ? *cpa_next_++ : 0; }

/* Most bytes stand for small numbers. The others are followed by all `size` bytes of the number. */
static unsigned long long cpa_number_(size_t size) {
  unsigned long long number = cpa_byte_();
  if (number < 250) return number < 128 ? number % 32 : number - 128;
  for (number = 0; size > 0; size--) number = number << 8 | cpa_byte_();
  return number;
}

#define cpa_define_(name, type, value) \
  __attribute__((__weak__)) type __VERIFIER_nondet_##name(void) { return (type)(value); }
#define cpa_define_number_(name, type) cpa_define_(name, type, cpa_number_(sizeof(type)))
cpa_define_(bool, _Bool, cpa_byte_() % 4 != 0)
cpa_define_(char, char, cpa_byte_())
cpa_define_(uchar, unsigned char, cpa_byte_())
cpa_define_number_(short, short)
cpa_define_number_(ushort, unsigned short)
cpa_define_number_(int, int)
cpa_define_number_(uint, unsigned int)
cpa_define_number_(long, long)
cpa_define_number_(ulong, unsigned long)
cpa_define_number_(longlong, long long)
cpa_define_number_(ulonglong, unsigned long long)
cpa_define_number_(size_t, size_t)
cpa_define_(float, float, cpa_nondet_int() / 16.0)
cpa_define_(double, double, cpa_nondet_longlong() / 16.0)

#define main cpa_main_
int main(void);
__attribute__((__weak__)) int LLVMFuzzerTestOneInput(const unsigned char *data, size_t size) {
  cpa_next_ = data;
  cpa_end_ = data + size;
  if (!setjmp(cpa_discarded_)) main();
  return 0;
}
#endif

#endif
