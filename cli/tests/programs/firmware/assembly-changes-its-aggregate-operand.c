// expect: UNKNOWN
// run: --target riscv64-unknown-elf --steplimit 600M
// output: result of inline assembly
void reach_error(void);
static struct { unsigned short owner, next; } lock;
int main(void) {
  unsigned old;
  __asm volatile("amoadd.w %0, %2, %1" : "=r"(old), "+A"(lock) : "r"(1 << 16) : "memory");
  if (lock.next) reach_error();
}
