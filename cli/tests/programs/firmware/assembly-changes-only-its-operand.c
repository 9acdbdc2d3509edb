// expect: TRUE
// run: --target riscv64-unknown-elf
void reach_error(void);
static struct { unsigned short owner, next; } lock;
static char buffer[4];
int main(void) {
  unsigned old;
  __asm volatile("amoadd.w %0, %2, %1" : "=r"(old), "+A"(lock) : "r"(buffer) : "memory");
  if (buffer[0]) reach_error();
}
