// expect: FALSE
// output: use-after-scope
// A jump to before the declaration of an array of variable length ends its lifetime.
#include <setjmp.h>

static jmp_buf on_error;
static char *volatile message;

static void step(void) {
  if (message) longjmp(on_error, 1);
}

int main(int argc, char **argv) {
  if (setjmp(on_error)) return message[0];
  step();
  char text[(argc & 7) + 1];
  text[0] = 0;
  message = text;
  step();
}
