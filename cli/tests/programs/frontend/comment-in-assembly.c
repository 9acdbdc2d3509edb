// expect: UNKNOWN
// output: uses 'syscall'
void __VERIFIER_assert(int);
int main(void) {
  __asm__ volatile("/* leave */ syscall");
  __VERIFIER_assert(1);
}
