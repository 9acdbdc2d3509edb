// expect: TRUE
#include <assert.h>
#include <setjmp.h>
int __VERIFIER_nondet_int(void);
struct handler { struct handler *previous; jmp_buf buffer; volatile int status; };
static struct handler *current;
static _Noreturn void fail(int status) { current->status = status; longjmp(current->buffer, 1); }
static int protect(void (*body)(int), int depth) {
  struct handler handler = {current};
  current = &handler;
  if (setjmp(handler.buffer) == 0) body(depth);
  current = handler.previous;
  return handler.status;
}
static void run(int depth) {
  if (depth > 0) assert(protect(run, depth - 1) == depth);
  fail(depth + 1);
}
int main(void) { assert(protect(run, __VERIFIER_nondet_int() & 3) > 0 && !current); }
