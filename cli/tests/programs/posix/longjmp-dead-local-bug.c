// expect: FALSE
#include <setjmp.h>
static jmp_buf buffer;
static int *kept;
static void fail(void) { int local = 1; kept = &local; longjmp(buffer, 1); }
int main(void) { if (setjmp(buffer)) return *kept; fail(); }
