/* SPDX-License-Identifier: Apache-2.0 */
/* What is linked with a program whose test case is confirmed. */

#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>

/* With handle_segv=2, the program's own signal handler cannot hide a crash. */
const char *__asan_default_options(void) {
  return "detect_stack_use_after_return=1:detect_leaks=0:allocator_may_return_null=1:"
         "detect_odr_violation=0:"
         "max_allocation_size_mb=16384:handle_segv=2:handle_sigill=1";
}

/* The functions of the sanitizer and of the system, whose calls do not count as those of the program. */
void *__interceptor_calloc(size_t count, size_t size);
FILE *__interceptor_fopen(const char *name, const char *mode);
long syscall(long number, ...);

/* The process may not write to /tmp, so a temporary file is made in the folder of its test case. */
static char folder[4096];

__attribute__((constructor(101))) static void find_folder(void) {
  if (syscall(SYS_getcwd, folder, sizeof folder) < 0) abort();
}

__attribute__((weak)) FILE *tmpfile(void) {
  static unsigned count;
  char name[sizeof folder + 32];
  snprintf(name, sizeof name, "%s/../temporary-%u", folder, count++);
  return __interceptor_fopen(name, "w+");
}

__attribute__((weak)) FILE *tmpfile64(void) { return tmpfile(); }

typedef int fuzz_target(const unsigned char *data, size_t size);

/* Calls a fuzz target on the contents of an open file. */
static void call_on(fuzz_target *target, long file) {
  size_t size = syscall(SYS_lseek, file, 0L, SEEK_END);
  /* AddressSanitizer lets a program use one byte of an empty block, so the data lie at the end of a longer one. */
  size_t padding = size == 0 ? 8 : 0;
  /* MemorySanitizer does not see that the system call initialises the block. */
  unsigned char *block = __interceptor_calloc(padding + size, 1);
  if (syscall(SYS_pread64, file, block + padding, size, 0L) != size) abort();
  if (file != 0) syscall(SYS_close, file);
  target(block + padding, size);
  free(block);
}

/* Calls a fuzz target on the earlier inputs of the test case, and then on standard input. */
__attribute__((weak)) int LLVMFuzzerRunDriver(int *argc, char ***argv, fuzz_target *target) {
  for (unsigned number = 1;; number++) {
    char name[sizeof folder + 32];
    snprintf(name, sizeof name, "%s/../input.call%u", folder, number);
    long file = syscall(SYS_open, name, 0L);
    if (file < 0) break;
    call_on(target, file);
  }
  call_on(target, 0);
  exit(0);
}

#ifdef IS_FUZZ_TARGET
fuzz_target LLVMFuzzerTestOneInput;
int LLVMFuzzerInitialize(int *argc, char ***argv) __attribute__((weak));

int main(int argc, char **argv) {
  if (LLVMFuzzerInitialize) LLVMFuzzerInitialize(&argc, &argv);
  return LLVMFuzzerRunDriver(&argc, &argv, LLVMFuzzerTestOneInput);
}
#endif
