// expect: FALSE
// run: --64
// output: out-of-bounds-write
// output: *to++
// The bounds of a member array follow its pointer into a parameter.
struct job { char name[8]; long priority; };
static void clear(char *to, int count) {
  while (count--) *to++ = 0;
}
int main(void) {
  struct job job;
  clear(job.name, 9);
}
