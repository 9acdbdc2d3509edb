// `work` returns at once if the handler that has interrupted it jumps.
// function: work
typedef long jmp_buf[50];
int setjmp(jmp_buf);
void longjmp(jmp_buf, int);
jmp_buf buffer;
void (*signal(int, void (*)(int)))(int);
void handler(int number) { longjmp(buffer, 1); }
int done;
void work(void) { done = 1; }
int main(void) {
  if (setjmp(buffer)) return done;
  signal(2, handler);
  work();
}
