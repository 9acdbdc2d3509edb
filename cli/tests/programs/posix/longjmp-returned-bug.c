// expect: FALSE
#include <setjmp.h>
static jmp_buf buffer;
static int prepare(void) { if (setjmp(buffer)) return 1; return 0; }
int main(void) { if (!prepare()) longjmp(buffer, 1); }
